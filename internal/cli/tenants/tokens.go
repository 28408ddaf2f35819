package tenants

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// TokensCmd is `triggerd tokens`.
type TokensCmd struct {
	Create tokenCreateCmd `cmd:"" help:"Create a token. It is printed only once."`
	Invite tokenInviteCmd `cmd:"" help:"Invite a colleague: print a link that gives them a token, once."`
	Ls     tokenLsCmd     `cmd:"" help:"List tokens, without their secret values."`
	Revoke tokenRevokeCmd `cmd:"" help:"Revoke a token or an invitation."`
}

const adminOnly = "an admin's token is required to manage tokens. An editor manages members, with `tokens invite --role member` and `people`"

type tokenCreateCmd struct {
	Name   string        `arg:"" help:"What the token is for."`
	Role   string        `help:"Its role: ${enum}. An admin reads and changes every tenant, an editor one tenant, and a viewer reads one. A member uses its cards, and adds triggers that can change any card. A bot reads its own data and fetches its launches." enum:"admin,editor,member,viewer,bot" default:"viewer"`
	Tenant string        `help:"The only tenant that the token is for; an admin's token has none." placeholder:"ID"`
	Bot    string        `env:"-" help:"With --role bot: the bot that uses the token." placeholder:"BOT"`
	TTL    time.Duration `help:"How long it is valid, such as 30d or 12h; 0 means that it never expires." default:"0s" placeholder:"DURATION"`
	call.APIFlags
}

func (c *tokenCreateCmd) UsualTenant() *string {
	if c.Role == string(trigger.RoleAdmin) {
		return nil
	}
	return &c.Tenant
}

func (*tokenCreateCmd) CreatesTenant() {}

// CreatesToken lets the command use the database if there is no token for the server yet.
func (*tokenCreateCmd) CreatesToken() {}

// Run makes a token.
func (c *tokenCreateCmd) Run(ctx context.Context, std output.Streams) error {
	if c.Tenant != "" {
		if err := call.CheckTenant(c.Tenant); err != nil {
			return err
		}
	}
	a, err := c.Open(ctx, std, true)
	if err != nil {
		return err
	}
	defer a.Close()
	body := output.Item{"name": c.Name, "role": c.Role}
	output.Given(body, "tenant", c.Tenant, c.Tenant != "")
	output.Given(body, "ttl", c.TTL.String(), c.TTL != 0)
	output.Given(body, "bot", c.Bot, c.Bot != "")
	var made struct {
		ID    string `json:"id"`
		Token string `json:"token"`
	}
	if err := a.Create(ctx, client.Path("tokens"), body, &made); err != nil {
		return call.Missing(err, adminOnly)
	}
	noteMemberRights(a, c.Role)
	a.Note("token %s (%s); save it, it is not shown again:", made.ID, c.Role)
	return a.Say("%s", made.Token)
}

type tokenLsCmd struct {
	call.ListFlags
	call.APIFlags
}

// Run lists tokens.
func (c *tokenLsCmd) Run(ctx context.Context, std output.Streams) error {
	if err := c.Check(); err != nil {
		return err
	}
	return c.With(ctx, std, func(a *call.APIClient) error {
		cols := slices.Concat(
			output.Columns("ID:id", "NAME:name", "ROLE:role", "TENANT:tenant", "BOT:bot"),
			[]output.Column{{Head: "STATE", Show: tokenState}}, output.Columns("CREATED:created_at", "EXPIRES:expires_at"))
		return call.Missing(c.List(ctx, a, client.Path("tokens"), nil, cols), adminOnly)
	})
}

func tokenState(token output.Item) string {
	if token["invitation"] == true && token.Str("status") == "active" {
		return "invited"
	}
	return token.Str("status")
}

type tokenRevokeCmd struct {
	Token string `arg:"" help:"The token's name, or its id from tokens ls. The name of a person with a session or an invitation revokes all their tokens."`
	call.APIFlags
}

// Run revokes a token.
func (c *tokenRevokeCmd) Run(ctx context.Context, std output.Streams) error {
	return c.With(ctx, std, func(a *call.APIClient) error {
		if editorsTenant(ctx, a) != "" {
			return revokeMember(ctx, a, c.Token)
		}
		id, err := tokenID(ctx, a, c.Token)
		if errors.Is(err, errIsPerson) {
			return revokePerson(ctx, a, c.Token)
		}
		if err != nil {
			return err
		}
		if err := a.Post(ctx, client.Path("tokens", id, "revoke"), nil, nil); err != nil {
			return err
		}
		return a.Say("token %s revoked", c.Token)
	})
}

var (
	errIsPerson    = errors.New("the name is that of a person with several tokens")
	errTokenItself = errors.New("nothing was revoked: pass the token's name or id, not the token itself; `triggerd tokens ls` lists them")
)

// tokenID returns the id of the token with that id, or of the only one with that name that is
// not revoked. It returns errIsPerson if several have the name, and one is a session or an invitation.
func tokenID(ctx context.Context, a *call.APIClient, text string) (string, error) {
	list := client.Path("tokens")
	page, err := a.Pages(ctx, list, nil, 10_000)
	if err != nil {
		return "", call.Missing(err, adminOnly)
	}
	var named []string
	revoked := ""
	isPerson := false
	for _, of := range page.Items {
		token, err := output.DecodeItem(of)
		if err != nil || token.Str("id") == text {
			return text, err
		}
		switch {
		case token.Str("name") != text:
		case token.Str("status") == "revoked":
			revoked = token.Str("id")
		default:
			named = append(named, token.Str("id"))
			isPerson = isPerson || token["session"] == true || token["invitation"] == true
		}
	}
	switch {
	case len(named) == 1:
		return named[0], nil
	case isPerson:
		return "", errIsPerson
	case len(named) == 0 && revoked != "":
		return revoked, nil // to revoke it again changes nothing
	case len(named) == 0 && strings.HasPrefix(text, api.TokenPrefix):
		return "", errTokenItself
	case len(named) == 0:
		return "", &call.MissingError{What: fmt.Sprintf("there is no token %s: `triggerd tokens ls` lists them", text), Name: text, List: list}
	}
	return "", fmt.Errorf("%d tokens are named %s: revoke all with `triggerd people revoke`, or pass the id of one: %s", len(named), text, strings.Join(named, ", "))
}

// AuditCmd is `triggerd audit`.
type AuditCmd struct {
	Ls auditLsCmd `cmd:"" default:"withargs" help:"List who changed what, newest first."`
}

const adminForAudit = "an admin's token is required to read the audit log"

type auditLsCmd struct {
	Tenant string `help:"Only this tenant's log; by default the log of tokens, tenants and the fleet." placeholder:"ID"`
	Fleet  bool   `env:"-" help:"The log of tokens, tenants and the fleet, even if TRIGGERD_TENANT names a tenant."`
	Person string `env:"-" help:"Only this person's or token's changes." placeholder:"NAME"`
	Object string `env:"-" help:"Only changes of this: a name such as ship or work-7, a kind such as trigger, or trigger/ship." placeholder:"NAME"`
	Since  string `env:"-" help:"Only from this time on: an age such as 7d, a date, or a time. The default zone is UTC." placeholder:"TIME"`
	Until  string `env:"-" help:"Only up to this time. A date includes its day." placeholder:"TIME"`
	Steps  bool   `env:"-" help:"List each request of a bulk action, as JSON and YAML do without a filter."`
	call.ListFlags
	call.APIFlags
}

// Run lists the audit log.
func (c *auditLsCmd) Run(ctx context.Context, std output.Streams) error {
	if err := c.Check(); err != nil {
		return err
	}
	path := client.Path("audit")
	if c.Tenant != "" && !c.Fleet {
		if err := call.CheckTenant(c.Tenant); err != nil {
			return err
		}
		path = call.TenantPath(c.Tenant, "audit")
	}
	query := url.Values{"person": {c.Person}, "object": {c.Object}, "since": {c.Since}, "until": {c.Until}}
	maps.DeleteFunc(query, func(_ string, v []string) bool { return v[0] == "" })
	if len(query) > 0 && c.Tenant != "" && !c.Fleet {
		std.Note("(in the log of %s; an admin's apply may be in that of --fleet)", c.Tenant)
	}
	if c.Steps {
		query.Set("steps", "true")
	}
	return c.With(ctx, std, func(a *call.APIClient) error {
		if c.Tenant == "" && !c.Fleet {
			only, err := a.OnlyTenant(ctx) // without one, the note has a placeholder
			if call.IsStatus(err, http.StatusNotFound) {
				return call.Missing(err, adminForAudit)
			}
			a.Note("(in the log of tokens, tenants and the fleet; for a tenant's edits, retries, undos and deletions, pass --tenant %s)", cmp.Or(only, "ID"))
		}
		if !c.Steps && c.ForPeople() {
			query.Set("steps", "false")
		}
		err := c.List(ctx, a, path, query, []output.Column{
			{Head: "WHEN", Path: "at"},
			{Head: "WHO", Path: "token_name", Cut: true},
			{Head: "DID", Path: "operation"},
			{Head: "OUTCOME", Path: "outcome"},
			{Head: "CHANGED", Show: changedThings, Cut: true},
			{Head: "ROLE", Path: "role", Wide: true},
			{Head: "STATUS", Path: "status", Wide: true},
		})
		if c.Tenant == "" || c.Fleet {
			return call.Missing(err, adminForAudit)
		}
		return call.NoTenant(c.Tenant, err)
	})
}

func changedThings(i output.Item) string {
	if name := i.Str("object.name"); name != "" { // the call has changed nothing
		return "(" + i.Str("object.kind") + " " + name + ")"
	}
	list, _ := i["changes"].([]any)
	out := ""
	for n, c := range list {
		if n == 3 {
			return out + ", …"
		}
		if n > 0 {
			out += ", "
		}
		c := output.Mapping(c)
		if name := c.Str("name"); name != "" && c.Str("kind") != "effect" { // a launch's name is its card's
			out += c.Str("kind") + " " + name
			continue
		}
		out += c.Str("kind") + " " + cmp.Or(c.Str("after.name"), c.Str("before.name"), trigger.ShortID(c.Str("id")))
	}
	return out
}
