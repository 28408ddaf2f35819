package web

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// linkAge is how long a sign-in link works.
const linkAge = 10 * time.Minute

// signInLink is a code that makes an admin's session, once. It is in the memory of this
// process only, so it is for servers without other replicas.
type signInLink struct {
	mu    sync.Mutex
	code  string
	until time.Time
}

// renew returns a new code. It ends the one before.
func (l *signInLink) renew(now time.Time) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.code, l.until = rand.Text(), now.Add(linkAge)
	return l.code
}

// use runs do if the code is right. If do succeeds, the code is spent.
func (l *signInLink) use(code string, now time.Time, do func() error) (ok bool, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.code == "" || !now.Before(l.until) || subtle.ConstantTimeCompare([]byte(code), []byte(l.code)) != 1 {
		return false, nil
	}
	if err := do(); err != nil {
		return true, err
	}
	l.code = ""
	return true, nil
}

// SignInLink returns the path of a page that signs its visitor in as an admin. It works once,
// within ten minutes.
func (p *Pages) SignInLink() string { return "/sign-in/" + p.link.renew(time.Now()) }

func (p *Pages) signInByLink(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodGet { // HEAD, from programs that look at links
		w.WriteHeader(http.StatusMethodNotAllowed)
		return
	}
	token, err := p.useLink(r, r.PathValue("code"))
	next := "/"
	if token != "" {
		p.startSession(w, r, token, sessionAge)
		if first, err := firstPage(r.Context(), p.client(r, token)); err != nil {
			p.Logger.Warn().Err(err).Msg("the practice board could not be created; the start page offers it")
		} else {
			next = first
		}
	}
	switch {
	case isStatus(err, http.StatusTooManyRequests): // not logged, because anybody can cause it
		p.respond(p.newCall(w, r), errorPage(http.StatusTooManyRequests, "open the link again in a moment"))
	case err != nil:
		p.Logger.Error().Err(err).Msg("a sign-in link failed") // without its path, which signs in
		p.respond(p.newCall(w, r), errorPage(http.StatusServiceUnavailable, "open the link again in a moment"))
	case token != "" || p.session(r) != "":
		p.newCall(w, r).redirect(next)
	default:
		p.respond(p.newCall(w, r), p.usedLink())
	}
}

// useLink consumes the code of a sign-in link, and returns the session's token; "" if the code is not valid.
func (p *Pages) useLink(r *http.Request, code string) (token string, err error) {
	if strings.HasPrefix(code, api.TokenPrefix) {
		token, err = acceptSharedLink(r.Context(), p.client(r, code))
		if isStatus(err, http.StatusUnauthorized) {
			return "", nil
		}
		return token, err
	}
	_, err = p.link.use(code, time.Now(), func() (err error) {
		token, err = p.NewToken(r, api.TokenParams{Name: "admin", Role: trigger.RoleAdmin, TTL: sessionAge})
		return err
	})
	return token, err
}

// acceptSharedLink accepts an invitation to a session, which is how replicas share a sign-in link.
// It leaves a colleague's invitation alone: that must be confirmed, and shows its token.
func acceptSharedLink(ctx context.Context, invited *client.Client) (string, error) {
	var made api.MadeToken
	if _, err := invited.Get(ctx, client.Path("invitation"), nil, &made.Token); err != nil || !made.Session || made.Role == trigger.RoleMember {
		return "", err
	}
	err := invited.Post(ctx, client.Path("invitation", "accept"), nil, &made)
	return made.Text, err
}

// firstPage returns the page to begin with. On a new server it is a practice board, which
// firstPage makes.
func firstPage(ctx context.Context, admin *client.Client) (string, error) {
	var tenants api.Page[ops.TenantStatus]
	if _, err := admin.Get(ctx, client.Path("tenants"), url.Values{"limit": {"1"}}, &tenants); err != nil || len(tenants.Items) > 0 {
		return "/", err
	}
	if err := makeWorkspace(ctx, admin); err != nil {
		return "", err
	}
	return makePractice(ctx, admin, firstWorkspace)
}
