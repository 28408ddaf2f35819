package tenants

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// PeopleCmd is `triggerd people`.
type PeopleCmd struct {
	Ls     peopleLsCmd     `cmd:"" help:"List who has access, with one line for each name. An editor sees their tenant's members."`
	Revoke peopleRevokeCmd `cmd:"" help:"Revoke all tokens, sessions and invitations of a name, by default in all tenants. An editor revokes their tenant's members."`
}

type peopleLsCmd struct {
	call.ListFlags
	call.APIFlags
}

// Run lists people.
func (c *peopleLsCmd) Run(ctx context.Context, std output.Streams) error {
	if err := c.Check(); err != nil {
		return err
	}
	return c.With(ctx, std, func(a *call.APIClient) error {
		return call.Missing(c.List(ctx, a, client.Path("people"), peopleQuery(editorsTenant(ctx, a)), []output.Column{
			{Head: "NAME", Path: "name"},
			{Head: "ACCESS", Show: accessOf},
			{Head: "TOKENS", Show: func(person output.Item) string { return strconv.Itoa(len(itemsAt(person, "tokens"))) }},
		}), adminOnly)
	})
}

// accessOf lists a person's roles: "editor in acme, viewer in ops".
func accessOf(person output.Item) string {
	var roles []string
	for _, token := range itemsAt(person, "tokens") {
		for _, grant := range append(itemsAt(token, "other_tenants"), token) {
			role := grant.Str("role")
			if tenant := grant.Str("tenant"); tenant != "" {
				role += " in " + tenant
			}
			if token["invitation"] == true {
				role += " (invited)"
			}
			roles = append(roles, role)
		}
	}
	slices.Sort(roles)
	return strings.Join(slices.Compact(roles), ", ")
}

func itemsAt(i output.Item, field string) (items []output.Item) {
	list, _ := i[field].([]any)
	for _, v := range list {
		items = append(items, output.Mapping(v))
	}
	return items
}

type peopleRevokeCmd struct {
	Person string `arg:"" help:"The name, from people ls."`
	Tenant string `env:"-" help:"Only the tokens that give access to this tenant." placeholder:"ID"`
	call.APIFlags
}

// Run revokes a person's access.
func (c *peopleRevokeCmd) Run(ctx context.Context, std output.Streams) error {
	if c.Tenant != "" {
		if err := call.CheckTenant(c.Tenant); err != nil {
			return err
		}
	}
	return c.With(ctx, std, func(a *call.APIClient) error { return revokePersonIn(ctx, a, c.Person, c.Tenant) })
}

func revokePerson(ctx context.Context, a *call.APIClient, name string) error {
	return revokePersonIn(ctx, a, name, "")
}

// revokePersonIn revokes in one tenant. If only is empty, it revokes in an editor's tenant, or else in all.
func revokePersonIn(ctx context.Context, a *call.APIClient, name, only string) error {
	if strings.HasPrefix(name, api.TokenPrefix) {
		return errTokenItself
	}
	var person api.Person
	tenant := cmp.Or(only, editorsTenant(ctx, a))
	err := a.Post(ctx, client.Path("people", "revoke"), api.PersonBody{Name: name, Tenant: tenant}, &person)
	if call.IsStatus(err, http.StatusNotFound) {
		if _, err := a.Get(ctx, client.Path("people"), peopleQuery(tenant), nil); err != nil {
			return call.Missing(err, adminOnly)
		}
		if only != "" {
			return &call.MissingError{What: fmt.Sprintf("nobody is named %s in the tenant %s", name, only), Name: name}
		}
		if tenant != "" {
			return &call.MissingError{What: fmt.Sprintf("no member is named %s. For other roles, %s", name, adminOnly), Name: name}
		}
		return &call.MissingError{What: fmt.Sprintf("nobody is named %s: `triggerd people ls` lists who has access", name), Name: name, List: client.Path("people")}
	}
	if err != nil {
		return err
	}
	if slices.ContainsFunc(person.Tokens, func(t api.Token) bool { return t.Session && t.Role != trigger.RoleMember }) {
		a.Note("With single sign-on, %s can sign in again while your identity provider allows it.", name)
	}
	revoked := wording.Plural(len(person.Tokens), "token")
	if len(person.Tenants) > 1 {
		revoked += fmt.Sprintf(" in %d tenants (%s)", len(person.Tenants), strings.Join(person.Tenants, ", "))
		if tenant == "" {
			a.Note("A name can stand for different people in different tenants. --tenant revokes it in only one.")
		}
	}
	if err := a.Say("access of %s revoked: %s", name, revoked); err != nil {
		return err
	}
	return saySaved(a, &person)
}

// saySaved prints the commands that pause what a revoked person has left running.
func saySaved(a *call.APIClient, person *api.Person) error {
	if len(person.Saved) == 0 {
		return nil
	}
	if err := a.Say("%s last saved these members' bots and triggers, which keep running. To pause them:", person.Name); err != nil {
		return err
	}
	for _, r := range person.Saved {
		command := "triggers pause " + r.Name
		if r.Kind == api.SavedBot {
			command = "pause --bot " + r.Name
		}
		if err := a.Say("    triggerd %s --tenant %s", command, r.Tenant); err != nil {
			return err
		}
	}
	return nil
}
