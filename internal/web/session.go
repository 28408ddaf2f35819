package web

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
)

// A session is an API token in a cookie that scripts can't read. So there is one way to find
// out who calls and what he may do, and a token that is revoked or has expired ends its session
// immediately, on every replica. Who signs in with a token of his own uses that. For others (by
// a link of the command line, or by OpenID Connect) triggerd makes a token that expires.

// sessionAge is how long a session lasts, unless it began with OpenID Connect.
const sessionAge = 30 * 24 * time.Hour

func (p *Pages) sessionCookie() string { return p.hostCookie("triggerd") }

// hostCookie returns the name of a cookie. Browsers accept either prefix only over https. __Host- also
// excludes other hosts, but requires the path /, which would send the session to every application
// beside a sub-path.
func (p *Pages) hostCookie(name string) string {
	switch {
	case !p.Secure:
		return name
	case p.public.Prefix != "":
		return "__Secure-" + name
	}
	return "__Host-" + name
}

// session returns the token of the visitor's session; "" if there is none.
func (p *Pages) session(r *http.Request) string {
	cookie, err := r.Cookie(p.sessionCookie())
	if err != nil {
		return ""
	}
	if ended, err := r.Cookie(p.endedCookie()); err == nil && ended.Value == digestOfSession(cookie.Value) {
		return ""
	}
	return cookie.Value
}

// endedCookie names the session whose token the API has rejected, so that it is not tried again. Deleting the session's
// cookie instead could end a newer session, because the response may arrive after the next sign-in.
func (p *Pages) endedCookie() string { return p.hostCookie("triggerd-ended") }

func digestOfSession(token string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(token))) }

// startSession signs the visitor in with a valid token, for at most age. It ends the session before.
func (p *Pages) startSession(w http.ResponseWriter, r *http.Request, token string, age time.Duration) {
	if old := p.session(r); old != token {
		p.endToken(r, old)
	}
	if _, err := r.Cookie(p.endedCookie()); err == nil {
		p.setCookie(w, p.endedCookie(), "", -1)
	}
	p.setCookie(w, p.sessionCookie(), token, int(age/time.Second))
}

// endToken revokes a token that was made for a session, if it is valid.
func (p *Pages) endToken(r *http.Request, token string) {
	if token == "" {
		return
	}
	_, err := p.client(r, token).Get(r.Context(), client.Path("me"), nil, nil)
	if err != nil && !client.HasCode(err, api.CodePrivateBoard) {
		return // an unknown one is looked up only as often as the API allows
	}
	if err := p.EndToken(r.Context(), token); err != nil {
		p.Logger.Warn().Err(err).Msg("the token of a session could not be revoked; it expires")
	}
}

func (p *Pages) endSession(w http.ResponseWriter) { p.setCookie(w, p.sessionCookie(), "", -1) }

func (p *Pages) setCookie(w http.ResponseWriter, name, value string, maxAge int) {
	http.SetCookie(w, &http.Cookie{ //nolint:gosec // Secure is set where people come by https
		Name: name, Value: value, Path: cmp.Or(p.public.Prefix, "/"), MaxAge: maxAge, HttpOnly: true, Secure: p.Secure, SameSite: http.SameSiteLaxMode,
	})
}

// askToSignIn sends the visitor to the sign-in page, and from there back. It keeps a form that the visitor has sent.
func (p *Pages) askToSignIn(c *call) {
	if token := p.session(c.Request); token != "" {
		p.setCookie(c.w, p.endedCookie(), digestOfSession(token), int(sessionAge/time.Second))
	}
	switch {
	case c.fromScript():
		c.w.WriteHeader(http.StatusUnauthorized)
	case c.Method == http.MethodPost:
		p.keepForm(c, c.here())
	case c.URL.Path == "/" || strings.HasPrefix(c.URL.Path, "/sign-"):
		c.redirect("/sign-in")
	default:
		c.redirect("/sign-in?to=" + url.QueryEscape(c.here()))
	}
}
