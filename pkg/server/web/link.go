package web

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/service/client"
	"github.com/triggerd/triggerd/pkg/server/api"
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
	token := ""
	ok, err := p.link.use(r.PathValue("code"), time.Now(), func() (err error) {
		token, err = p.NewToken(r, api.TokenParams{Name: "admin", Role: trigger.RoleAdmin, TTL: sessionAge})
		return err
	})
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
	case err != nil:
		p.Logger.Error().Err(err).Msg("a sign-in link failed") // without its path, which signs in
		p.respond(p.newCall(w, r), errorPage(http.StatusServiceUnavailable, "open the link again in a moment"))
	case ok || p.session(r) != "":
		p.newCall(w, r).redirect(next)
	default:
		p.respond(p.newCall(w, r), errorPage(http.StatusGone, "a sign-in link works once, within ten minutes. Restart triggerd to get a new one, or sign in with a token"))
	}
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
