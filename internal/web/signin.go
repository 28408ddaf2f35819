package web

import (
	"cmp"
	"net/http"
	"net/url"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (p *Pages) signInRoutes() {
	p.mux.HandleFunc("GET /sign-in", func(w http.ResponseWriter, r *http.Request) { p.show(p.newCall(w, r), p.signIn) })
	p.mux.HandleFunc("POST /sign-in", func(w http.ResponseWriter, r *http.Request) { p.do(p.newCall(w, r), p.signIn, p.signInByToken) })
	p.mux.HandleFunc("POST "+keptPath, p.resendForm)
	p.mux.HandleFunc("GET /sign-in/{code}", p.signInByLink)
	p.mux.HandleFunc("POST /sign-out", p.signOut)
	p.mux.HandleFunc("POST /theme", p.setTheme)
}

// signIn shows the sign-in page.
func (p *Pages) signIn(c *call) (*page, error) {
	if sentHere := c.URL.Query().Has("to"); sentHere {
		p.leadToApplication(c)
	}
	return &page{Template: "sign-in", Title: "Sign in", Class: "door", Data: p.signInPage(cmp.Or(c.FormValue("to"), "/"))}, nil
}

func (p *Pages) signInPage(to string) signInPage {
	d := signInPage{To: to}
	if p.openID != nil {
		d.OpenID = openIDPath + "?to=" + url.QueryEscape(to)
	}
	return d
}

type signInPage struct {
	// To is where the visitor wants to go.
	To string
	// OpenID is the address that leads to the identity provider, if there is one.
	OpenID string
	// LinkEnded is set if the visitor has opened a sign-in link that no longer works.
	LinkEnded bool
}

// signOut ends the session, and the token that was made for it.
func (p *Pages) signOut(w http.ResponseWriter, r *http.Request) {
	p.endToken(r, p.session(r))
	p.endSession(w)
	p.newCall(w, r).redirect("/sign-in")
}

// signInByToken signs in with the token that was typed.
func (p *Pages) signInByToken(c *call) (string, error) {
	token := c.PostForm.Get("token")
	why, err := p.rejectToken(c, token)
	if err != nil {
		return "", err
	}
	if why != "" {
		delete(c.PostForm, "token") // a page never shows it again
		return "", wrong("token", why)
	}
	p.startSession(c.w, c.Request, token, sessionAge)
	return pageOrRoot(c.PostForm.Get("to")), nil
}

// rejectToken returns why a token can't sign in; "" if it can.
func (p *Pages) rejectToken(c *call, token string) (why string, err error) {
	var me api.Me
	_, err = p.client(c.Request, token).Get(c.Context(), client.Path("me"), nil, &me)
	switch {
	case isStatus(err, http.StatusUnauthorized):
		return "is unknown, expired or revoked", nil
	case me.Role == trigger.RoleBot:
		return "belongs to a bot, and bots can't sign in", nil
	}
	return "", err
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
