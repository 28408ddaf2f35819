package web

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestSignInLink(t *testing.T) {
	t.Parallel()
	s := setup(t)
	old := s.pages.SignInLink()
	link := s.pages.SignInLink()
	s.Hidden = append(s.Hidden, link) // the log must not contain it

	v := s.visit(t)
	require.Equal(t, http.StatusGone, v.get(t, old).Status, "a new link ends the one before")
	require.Equal(t, http.StatusGone, v.get(t, "/sign-in/x").Status)
	head, err := http.NewRequestWithContext(t.Context(), http.MethodHead, s.URL+link, http.NoBody)
	require.NoError(t, err)
	require.Equal(t, http.StatusMethodNotAllowed, v.do(t, head).Status)

	s.Store.Fail("TokenSave")
	require.Equal(t, http.StatusServiceUnavailable, v.get(t, link).Status)
	s.Store.Heal()
	require.Equal(t, "/workspaces", v.get(t, link).Path, "a failure does not spend it")
	require.Equal(t, "/workspaces", v.get(t, link).Path, "who is signed in already gets on")
	require.Equal(t, http.StatusGone, s.visit(t).get(t, link).Status, "it works once")

	tokens, err := s.Mem.Tokens().List(t.Context(), "")
	require.NoError(t, err)
	require.Len(t, tokens, 1)
	require.Equal(t, "admin", tokens[0].Name)
	require.Equal(t, trigger.RoleAdmin, tokens[0].Role)
	require.WithinDuration(t, time.Now().Add(sessionAge), tokens[0].ExpiresAt, time.Minute)
}

// Once a visitor is signed in, the link is spent, also if no page can be shown yet.
func TestSignInLinkWithoutPage(t *testing.T) {
	t.Parallel()
	s := setup(t)
	link := s.pages.SignInLink()
	s.Hidden = append(s.Hidden, link)
	v := s.visit(t)
	s.Store.Fail("TenantPage")
	require.GreaterOrEqual(t, v.get(t, link).Status, http.StatusInternalServerError)
	s.Store.Heal()
	require.Equal(t, http.StatusGone, s.visit(t).get(t, link).Status)
	require.Equal(t, "/workspaces", v.get(t, "/").Path)
}

func TestSignInLinkExpires(t *testing.T) {
	t.Parallel()
	var l signInLink
	now := time.Now()
	code := l.renew(now)
	for after, want := range map[time.Duration]bool{linkAge - 1: true, linkAge: false} {
		ok, _ := l.use(code, now.Add(after), func() error { return http.ErrAbortHandler })
		require.Equal(t, want, ok, after)
	}
	ok, _ := (&signInLink{}).use("", now, func() error { return nil })
	require.False(t, ok, "without a link there is no code")
}
