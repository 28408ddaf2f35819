package tenants

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/input"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/trigger"
)

type tokenInviteCmd struct {
	Name   string        `arg:"" help:"The colleague's name, which appears beside their changes. With a connected tracker, use their login there."`
	Role   string        `help:"Their role: ${enum}. An admin reads and changes every tenant, an editor one tenant, and a viewer reads one. A member uses its cards, and adds triggers that can change any card." enum:"admin,editor,member,viewer" default:"viewer"`
	Tenant string        `help:"Their tenant; by default that of the login, or the only one. An admin has none." placeholder:"ID"`
	TTL    time.Duration `help:"How long the link is valid, such as 12h. The token that it gives expires only with --session-ttl." default:"7d" placeholder:"DURATION"`

	SessionTTL string `name:"session-ttl" env:"-" help:"With --role member: the access ends this long after acceptance, such as 1h. The link opens Triggers, and shows no token." placeholder:"DURATION"`
	call.APIFlags
}

func (*tokenInviteCmd) CreatesTenant() {}

// CreatesToken lets an admin who has no token for the server get a link from the database.
func (*tokenInviteCmd) CreatesToken() {}

// Help implements kong.HelpProvider.
func (tokenInviteCmd) Help() string {
	return `Your colleague opens the link in a browser, or passes it to triggerd login.

    triggerd tokens invite maria --role editor

If you are locked out of the web UI, invite yourself on the server's machine. The server keeps running.

    triggerd tokens invite NAME --role admin`
}

func (c *tokenInviteCmd) UsualTenant() *string {
	if c.Role == string(trigger.RoleAdmin) {
		return nil
	}
	return &c.Tenant
}

// Run creates an invitation, and prints its link.
func (c *tokenInviteCmd) Run(ctx context.Context, std output.Streams) error {
	return c.With(ctx, std, func(a *call.APIClient) error {
		var made api.MadeToken
		body := api.NewTokenBody{Name: c.Name, Role: c.Role, Tenant: c.Tenant, TTL: c.TTL.String(), Invitation: true, SessionTTL: c.SessionTTL}
		body.AllBoards = c.Role == string(trigger.RoleMember)
		if err := a.Create(ctx, client.Path("tokens"), body, &made); err != nil {
			return call.Missing(err, adminOnly)
		}
		if strings.HasPrefix(made.Link, "/") {
			made.Link = strings.TrimRight(c.Server, "/") + made.Link
		}
		noteMemberRights(a, c.Role)
		a.Note("Send this link to %s (%s). It works once, until %s:", c.Name, c.Role, made.ExpiresAt.Local().Format("2 Jan 15:04"))
		err := a.Say("%s", made.Link)
		if link, _ := url.Parse(made.Link); link == nil || link.Host == "" {
			a.Note("Put the server's URL before it.")
		} else if input.Loopback(link.Hostname()) {
			a.Note("This address works only on this machine. For others, start the server with --public-url.")
		}
		return err
	})
}

// acceptInvitation returns the token for an invitation's code. It also prints it, because the web UI
// asks for it.
func acceptInvitation(ctx context.Context, std output.Streams, flags call.APIFlags, code string) (string, error) {
	if flags.OwnToken() {
		return "", fmt.Errorf("an invitation gives you a new token: unset %s and omit --token-file", call.TokenEnv)
	}
	if call.CheckToken("", code) != nil {
		return "", errors.New("the invitation's link is incomplete: copy all of it")
	}
	flags.Fallback.Token = code
	var made api.MadeToken
	err := flags.With(ctx, std, func(a *call.APIClient) error {
		return a.Post(ctx, client.Path("invitation", "accept"), nil, &made)
	})
	if call.IsStatus(err, http.StatusUnauthorized) { // not wrapped, because the usual advice is about tokens
		return "", errors.New(err.Error())
	}
	if err != nil {
		return "", err
	}
	return made.Text, std.Say("your token for the web UI, shown only once: %s", made.Text)
}
