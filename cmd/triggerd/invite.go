package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/service/client"
	"github.com/triggerd/triggerd/pkg/server/api"
	"github.com/triggerd/triggerd/pkg/trigger"
)

type tokenInviteCmd struct {
	Name   string        `arg:"" help:"The colleague's name, which appears beside their changes."`
	Role   string        `help:"Their role: ${enum}. An admin reads and changes every tenant, an editor one tenant, and a viewer reads one." enum:"admin,editor,viewer" default:"viewer"`
	Tenant string        `help:"Their tenant; by default that of the login, or the only one. An admin has none." placeholder:"ID"`
	TTL    time.Duration `help:"How long the link is valid, such as 12h. The token that it gives does not expire." default:"7d" placeholder:"DURATION"`
	apiFlags
}

// Help implements kong.HelpProvider.
func (tokenInviteCmd) Help() string {
	return `Your colleague opens the link in a browser, or passes it to triggerd login.

    triggerd tokens invite maria --role editor`
}

func (c *tokenInviteCmd) usualTenant() *string {
	if c.Role == string(trigger.RoleAdmin) {
		return nil
	}
	return &c.Tenant
}

// Run creates an invitation, and prints its link.
func (c *tokenInviteCmd) Run(ctx context.Context, std streams) error {
	return c.with(ctx, std, func(a *apiClient) error {
		var made api.MadeToken
		body := api.NewTokenBody{Name: c.Name, Role: c.Role, Tenant: c.Tenant, TTL: c.TTL.String(), Invitation: true}
		if err := a.Create(ctx, client.Path("tokens"), body, &made); err != nil {
			return missing(err, adminOnly)
		}
		if strings.HasPrefix(made.Link, "/") {
			made.Link = strings.TrimRight(c.Server, "/") + made.Link
		}
		a.note("Send this link to %s (%s). It works once, until %s:", c.Name, c.Role, made.ExpiresAt.Local().Format("2 Jan 15:04"))
		err := a.say("%s", made.Link)
		if link, _ := url.Parse(made.Link); link == nil || link.Host == "" {
			a.note("Put the server's URL before it.")
		} else if loopback(link.Hostname()) {
			a.note("This address works only on this machine. For others, start the server with --public-url.")
		}
		return err
	})
}

// acceptInvitation returns the token for an invitation's code. It also prints it, because the web UI
// asks for it.
func acceptInvitation(ctx context.Context, std streams, flags apiFlags, code string) (string, error) {
	if flags.ownToken() {
		return "", fmt.Errorf("an invitation gives you a new token: unset %s and omit --token-file", tokenEnv)
	}
	if checkToken("", code) != nil {
		return "", errors.New("the invitation's link is incomplete: copy all of it")
	}
	flags.fallback.Token = code
	var made api.MadeToken
	err := flags.with(ctx, std, func(a *apiClient) error {
		return a.Post(ctx, client.Path("invitation", "accept"), nil, &made)
	})
	if isStatus(err, http.StatusUnauthorized) { // not wrapped, because the usual advice is about tokens
		return "", errors.New(err.Error())
	}
	if err != nil {
		return "", err
	}
	return made.Text, std.say("your token for the web UI, shown only once: %s", made.Text)
}
