package web

import (
	"net/http"
	"net/netip"
	"net/url"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (p *Pages) invitationRoutes() {
	p.form("/w/{tenant}/settings/invite", p.settings, p.invite)
	p.get("/w/{tenant}/welcome", p.firstPage)
	p.mux.HandleFunc("GET /sign-in/invitation", p.invited(func(c *call) {
		shown, err := p.invitation(c)
		p.showInvited(c, shown, err)
	}))
	p.mux.HandleFunc("POST /sign-in/invitation", p.invited(p.invitationAccept))
}

// invite creates an invitation, and shows its link.
func (p *Pages) invite(c *call) (string, error) {
	made, err := p.createInvitation(c, trigger.Role(c.PostForm.Get("access")))
	if err == nil {
		c.answer, err = p.settingsShown(c, made)
	}
	return "", err
}

// createInvitation invites the person whom the form names.
func (p *Pages) createInvitation(c *call, role trigger.Role) (*api.MadeToken, error) {
	name, err := c.personName("person")
	if err != nil {
		return nil, err
	}
	body := api.NewTokenBody{Name: name, Role: string(role), Invitation: true, SessionTTL: strings.TrimSpace(c.PostForm.Get("session_ttl"))}
	if role != trigger.RoleAdmin {
		body.Tenant = c.Tenant
	}
	body.AllBoards = role == trigger.RoleMember
	var made api.MadeToken
	if err := c.api.Create(c.Context(), client.Path("tokens"), body, &made); err != nil {
		return nil, err
	}
	made.Link = p.server(c) + api.InvitationPath + made.Text
	return &made, nil
}

// InvitedRole returns the role of the new invitation, which the form keeps for the next one; "" if there is none.
func (d *settingsData) InvitedRole() string {
	if d.New == nil || !d.New.Invitation {
		return ""
	}
	return string(d.New.Role)
}

// LinkIsLocal reports whether the new invitation's link leads to the machine of whoever opens it.
func (d *settingsData) LinkIsLocal() bool {
	link, err := url.Parse(d.New.Link)
	if err != nil {
		return false
	}
	address, _ := netip.ParseAddr(link.Hostname())
	return address.IsLoopback() || link.Hostname() == "localhost"
}

// invited serves a page that calls the API with an invitation's code.
func (p *Pages) invited(serve func(*call)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Referrer-Policy", "strict-origin") // the address has the code
		c := p.newCall(w, r)
		c.api = p.client(r, r.FormValue("code"))
		serve(c)
	}
}

// showInvited responds with the page of an invitation, or says why the invitation no longer works.
func (p *Pages) showInvited(c *call, shown *page, err error) {
	switch {
	case isStatus(err, http.StatusUnauthorized) && p.Application != nil:
		p.respond(c, p.usedLink())
	case isStatus(err, http.StatusUnauthorized):
		p.respond(c, errorPage(http.StatusGone, "an invitation works once, until it expires or is revoked. If you have accepted it, sign in with your token. Otherwise ask for a new one, or open a new link from your application"))
	case err != nil:
		p.fail(c, err)
	default:
		p.respond(c, shown)
	}
}

// usedLink returns the page for a sign-in link that no longer works.
func (p *Pages) usedLink() *page {
	data := p.signInPage("/")
	data.LinkEnded = true
	return &page{Template: "sign-in", Title: "This link no longer works", Class: "door", Data: data, Status: http.StatusGone}
}

// hasOtherSession reports whether the browser has a session that is not the invited person's.
func (p *Pages) hasOtherSession(c *call, invited *api.Token) bool {
	token := p.session(c.Request)
	if token == "" {
		return false
	}
	var me api.Me
	if _, err := p.client(c.Request, token).Get(c.Context(), client.Path("me"), nil, &me); err != nil {
		return !isStatus(err, http.StatusUnauthorized) && !client.HasCode(err, api.CodePrivateBoard)
	}
	return me.Name != invited.Name || me.Role != invited.Role || me.Tenant != invited.Tenant
}

// invitationPage is an invitation, or once that is accepted, its token.
type invitationPage struct {
	api.MadeToken
	Server string
	// SignedIn is set if accepting ends another person's session.
	SignedIn bool
	// FromApplication is set for the link with which the application signs its member in.
	FromApplication bool
	// Next is the page after the one that shows the token.
	Next string
}

// invitation only shows the invitation, because chat programs and mail scanners open links.
func (p *Pages) invitation(c *call) (*page, error) {
	data := &invitationPage{}
	if _, err := c.api.Get(c.Context(), client.Path("invitation"), nil, &data.Token); err != nil {
		return nil, err
	}
	data.Text = c.FormValue("code")
	data.SignedIn = p.hasOtherSession(c, &data.Token)
	isMemberSession := data.Session && data.Role == trigger.RoleMember
	data.FromApplication = isMemberSession && (p.Application != nil || api.IsApplicationLink(data.Text))
	shown := &page{Template: "invitation", Title: "Invitation", Class: "door", Data: data}
	if data.FromApplication {
		shown.Title = "Sign in"
	}
	if data.FromApplication && !data.SignedIn {
		shown.Scripts = []string{"enter.js"}
	}
	return shown, nil
}

// invitationAccept checks the code first, because a form's receipt is stored only for a visitor whom the server knows.
func (p *Pages) invitationAccept(c *call) {
	if _, err := c.api.Get(c.Context(), client.Path("invitation"), nil, nil); err != nil {
		if !isStatus(err, http.StatusUnauthorized) || !p.repeatSignIn(c) {
			p.showInvited(c, nil, err)
		}
		return
	}
	p.once(c, func() {
		shown, err := p.accept(c, c.api, "/")
		p.showInvited(c, shown, err)
	})
}

// accept accepts the invitation whose code a client has, signs the visitor in, and shows the new token.
func (p *Pages) accept(c *call, invited *client.Client, next string) (*page, error) {
	data := &invitationPage{Server: p.server(c), Next: next}
	if err := invited.Post(c.Context(), client.Path("invitation", "accept"), nil, &data.MadeToken); err != nil {
		return nil, err
	}
	p.startSession(c.w, c.Request, data.Text, sessionAge)
	if api.IsApplicationLink(c.FormValue("code")) {
		return redirect(pageURL(data.Tenant, "welcome")), nil
	}
	if data.Session && data.Role == trigger.RoleMember {
		return redirect(pageURL(data.Tenant, "triggers")), nil
	}
	return &page{Template: "invitation", Title: "Welcome", Class: "door", Data: data}, nil
}
