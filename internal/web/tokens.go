package web

import (
	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// tokenRow is a token or an invitation, with its purpose.
type tokenRow struct {
	api.Token
	// Origin says where it comes from, unless somebody created it as a token.
	Origin string
	// CutsOff says what revoking it does.
	CutsOff string
}

func tokenRowOf(t *api.Token) tokenRow {
	admin := t.Role == trigger.RoleAdmin
	switch {
	case t.Invitation:
		return tokenRow{*t, "Invited, and has not accepted yet.", "Its link stops working."}
	case t.ID == "local":
		return tokenRow{
			*t, "Created by triggerd, for commands and runners on the server’s own machine.",
			"Commands and runners on the server’s machine that have no login of their own stop working. Restarting the server, and then the runners, gives them a new token.",
		}
	case t.Session && admin && t.Name == "admin":
		return tokenRow{*t, "Created by triggerd, for the browser that opened the server’s sign-in link.", "That browser is signed out."}
	case t.Session && t.Role == trigger.RoleMember:
		return tokenRow{*t, "Signed in with an invitation, for a limited time.", "That browser is signed out."}
	case t.Session:
		return tokenRow{*t, "Created by triggerd, for a browser that signed in through your organisation.", "That browser is signed out. The person can sign in again while your identity provider allows it."}
	case t.Role == trigger.RoleBot:
		return tokenRow{*t, "", "Runners that use it can no longer fetch the launches of " + t.Bot + "."}
	}
	row := tokenRow{*t, "", "Every browser, command, script and runner that uses it loses access at once."}
	if admin && t.Name == "first" {
		row.Origin = "Created by triggerd, and printed when the server first started."
	}
	return row
}

// tokenRevokeAsk says what revoking a token cuts off.
func (p *Pages) tokenRevokeAsk(c *call) (*page, error) {
	var token api.Token
	if _, err := c.api.Get(c.Context(), client.Path("tokens", c.FormValue("token")), nil, &token); err != nil {
		return nil, err
	}
	ask := &confirmation{
		Question: "Revoke the token “" + token.Name + "”?", Button: "Revoke",
		Hidden: map[string]string{"token": token.ID}, Back: c.peoplePage(),
	}
	if token.Invitation {
		ask.Question = "Revoke the invitation of " + token.Name + "?"
	}
	row := tokenRowOf(&token)
	if row.Origin != "" {
		ask.Effects = append(ask.Effects, row.Origin)
	}
	ask.Effects = append(ask.Effects, row.CutsOff+" This can’t be undone.")
	if token.ID == c.Me.TokenID {
		ask.Effects = append(ask.Effects, "You are signed in with this token, so you will be signed out.")
	}
	return c.confirm(ask), nil
}

func (p *Pages) tokenRevoke(c *call) (string, error) {
	var token api.Token
	err := c.api.Post(c.Context(), client.Path("tokens", c.PostForm.Get("token"), "revoke"), nil, &token)
	c.say("The access of " + token.Name + " was revoked.")
	return c.peoplePage(), err
}
