package web

import (
	"net/url"
	"strings"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// loginCookie has the visitor's logins on trackers, separated by commas. They only filter lists, and grant nothing.
const (
	loginCookie   = "login"
	loginMaxBytes = 200
)

// login returns the logins that this browser remembers.
func (c *call) login() string {
	cookie, err := c.Cookie(loginCookie)
	if err != nil {
		return ""
	}
	login, _ := url.QueryUnescape(cookie.Value)
	return login
}

// mine returns the filter for the visitor's own items.
func (c *call) mine(login string) string { return strings.TrimSuffix(c.Me.Name+","+login, ",") }

// rememberLogin stores the visitor's logins, and shows their items.
func (p *Pages) rememberLogin(c *call) (*page, error) {
	login := tracker.Clip(strings.TrimSpace(c.URL.Query().Get("login")), loginMaxBytes)
	p.setCookie(c.w, loginCookie, url.QueryEscape(login), int(sessionAge.Seconds()))
	return redirect(c.to("attention") + filter{}.With("person", c.mine(login))), nil
}
