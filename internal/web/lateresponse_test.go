package web

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// An open page reads itself again when its session ends. The response may arrive after the next sign-in.
func TestALateResponseEndsNoNewerSession(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.visit(t)
	former := s.token(t, trigger.RoleAdmin)
	token := s.token(t, trigger.RoleAdmin)
	v.post(t, "/sign-in", "token", former)
	revoked := s.Send(t, token, http.MethodPost, "/v1/tokens/"+s.tokenID(t, former)+"/revoke", "", "")
	require.Equal(t, http.StatusOK, revoked.Status, revoked.Body)
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, s.URL+"/w/acme/runs", http.NoBody)
	require.NoError(t, err)
	for _, cookie := range v.http.Jar.Cookies(request.URL) {
		request.AddCookie(cookie)
	}
	withoutJar := *v.http
	withoutJar.Jar = nil
	withoutJar.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	late, err := withoutJar.Do(request)
	require.NoError(t, err)
	require.NoError(t, late.Body.Close())
	require.Contains(t, late.Header.Get("Location"), "/sign-in")

	sessionOf := func() string {
		next := &http.Request{Header: make(http.Header)}
		for _, cookie := range v.http.Jar.Cookies(request.URL) {
			next.AddCookie(cookie)
		}
		return s.pages.session(next)
	}
	v.http.Jar.SetCookies(request.URL, late.Cookies())
	require.Empty(t, sessionOf(), "the rejected token would be tried again")

	v.post(t, "/sign-in", "token", token)
	v.http.Jar.SetCookies(request.URL, late.Cookies())
	require.Equal(t, token, sessionOf())
}
