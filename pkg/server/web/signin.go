package web

import (
	"cmp"
	"net/http"
	"net/url"

	"github.com/triggerd/triggerd/internal/service/client"
	"github.com/triggerd/triggerd/pkg/server/api"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (p *Pages) signInRoutes() {
	p.mux.HandleFunc("GET /sign-in", func(w http.ResponseWriter, r *http.Request) { p.show(p.newCall(w, r), p.signIn) })
	p.mux.HandleFunc("POST /sign-in", func(w http.ResponseWriter, r *http.Request) { p.do(p.newCall(w, r), p.signIn, p.signInByToken) })
	p.mux.HandleFunc("GET /sign-in/{code}", p.signInByLink)
	p.mux.HandleFunc("POST /sign-out", p.signOut)
	p.mux.HandleFunc("POST /theme", p.setTheme)
}

// signIn shows the sign-in page.
func (p *Pages) signIn(c *call) (*page, error) {
	d := signInPage{To: cmp.Or(c.FormValue("to"), "/")}
	if p.openID != nil {
		d.OpenID = openIDPath + "?to=" + url.QueryEscape(d.To)
	}
	return &page{Template: "sign-in", Title: "Sign in", Class: "door", Data: d}, nil
}

type signInPage struct {
	// To is where the visitor wants to go.
	To string
	// OpenID is the address that leads to the identity provider, if there is one.
	OpenID string
}

// signOut ends the session, and the token that was made for it.
func (p *Pages) signOut(w http.ResponseWriter, r *http.Request) {
	p.endToken(r, p.session(r))
	p.endSession(w)
	p.newCall(w, r).redirect("/sign-in")
}

// signInByToken signs in with the token that was typed.
func (p *Pages) signInByToken(c *call) (string, error) {
	refuse := func(why string) (string, error) {
		delete(c.PostForm, "token") // a page never shows it again
		return "", wrong("token", why)
	}
	token := c.PostForm.Get("token")
	var me api.Me
	_, err := p.client(c.Request, token).Get(c.Context(), client.Path("me"), nil, &me)
	switch {
	case isStatus(err, http.StatusUnauthorized):
		return refuse("is unknown, expired or revoked")
	case err != nil:
		return "", err
	case me.Role == trigger.RoleBot:
		return refuse("belongs to a bot, and bots can't sign in")
	}
	p.startSession(c.w, c.Request, token, sessionAge)
	return pageOrRoot(c.PostForm.Get("to")), nil
}

const themeCookie = "theme"

// setTheme keeps the theme in a cookie; the browser's own without one.
func (p *Pages) setTheme(w http.ResponseWriter, r *http.Request) {
	switch theme := r.PostFormValue("theme"); theme {
	case "light", "dark":
		p.setCookie(w, themeCookie, theme, 365*24*3600)
	default:
		p.setCookie(w, themeCookie, "", -1)
	}
	c := p.newCall(w, r)
	c.redirect(c.back())
}
