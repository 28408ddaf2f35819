package web

import (
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The server's sign-in link starts a session named "admin" at once, and the board then asks for a name. Giving one
// is like accepting an invitation: the visitor gets a token of that name, and can sign in again with it.

func (p *Pages) nameRoutes() {
	p.form("/sign-in/name", p.name, p.nameSave)
	p.form("/w/{tenant}/name", p.name, p.nameSave)
}

// byLink reports whether the visitor has signed in with the server's link, and so has no token.
func byLink(me *api.Me) bool {
	return me.Role == trigger.RoleAdmin && me.Session && me.Name == "admin"
}

// nameless reports whether triggerd has chosen the visitor's name.
func nameless(me *api.Me) bool {
	byFirstToken := me.Role == trigger.RoleAdmin && me.Name == "first"
	return byFirstToken || byLink(me)
}

// LacksToken reports whether the visitor could not return after signing out.
func (v *view) LacksToken() bool { return byLink(v.Me) }

// NamePage returns the address of the page that asks for the visitor's name; "" if they have one.
func (v *view) NamePage() string {
	switch {
	case !nameless(v.Me):
		return ""
	case v.Tenant == "":
		return "/sign-in/name"
	}
	return v.To("name")
}

type namePage struct {
	Advice nameAdvice
	// Leaving is set if the visitor wanted to sign out.
	Leaving bool
}

func (p *Pages) name(c *call) (*page, error) {
	if !nameless(c.Me) {
		return redirect("/"), nil
	}
	data := namePage{Advice: c.nameAdvice(), Leaving: c.URL.Query().Has("leaving")}
	return &page{Template: "name", Title: "Your name", Main: "page narrow", Data: data}, nil
}

// nameSave replaces the visitor's session with a token of their name, and shows the token.
func (p *Pages) nameSave(c *call) (string, error) {
	if !nameless(c.Me) { // the browser has sent the form again
		return "/", nil
	}
	name, err := c.personName("name")
	if err != nil {
		return "", err
	}
	var invitation api.MadeToken
	body := api.NewTokenBody{Name: name, Role: string(trigger.RoleAdmin), TTL: linkAge.String(), Invitation: true}
	if err := c.api.Create(c.Context(), client.Path("tokens"), body, &invitation); err != nil {
		return "", err
	}
	next := "/"
	if c.Tenant != "" {
		next = c.to()
	}
	if c.answer, err = p.accept(c, p.client(c.Request, invitation.Text), next); err != nil {
		return "", err
	}
	c.Me = nil // the page has no top bar
	return "", nil
}

// personName returns the name in a field. It accepts a login as people copy it, such as @ana.
func (c *call) personName(field string) (string, error) {
	name := tracker.ParsePerson(strings.TrimSpace(c.PostForm.Get(field)))
	switch {
	case name == "":
		return "", wrong(field, "is required")
	case strings.HasPrefix(name, api.TokenPrefix):
		c.PostForm.Set(field, "")
		return "", wrong(field, "must be a name, not a token")
	}
	return name, nil
}
