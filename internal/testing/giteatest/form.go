package giteatest

import (
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// SubmitForm opens an issue with a label in the web form of a real Gitea. Unlike the API, the form sets labels
// for anyone.
func (r *Repo) SubmitForm(tb testing.TB, by, title, label string) *Issue {
	tb.Helper()
	jar, err := cookiejar.New(nil)
	require.NoError(tb, err)
	browser := &http.Client{Jar: jar}
	send := func(method, page string, form url.Values) {
		req, err := http.NewRequestWithContext(tb.Context(), method, page, strings.NewReader(form.Encode()))
		require.NoError(tb, err)
		req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		for _, cookie := range jar.Cookies(req.URL) {
			if cookie.Name == "_csrf" {
				req.Header.Set("X-Csrf-Token", cookie.Value)
			}
		}
		resp, err := browser.Do(req)
		require.NoError(tb, err)
		defer func() { _ = resp.Body.Close() }()
		text, _ := io.ReadAll(resp.Body)
		require.Equal(tb, http.StatusOK, resp.StatusCode, "%s: %s", page, text)
	}
	send(http.MethodPost, r.URL+"/user/login", url.Values{"user_name": {by}, "password": {password}})
	send(http.MethodGet, r.Page()+"/issues/new", nil)
	send(http.MethodPost, r.Page()+"/issues/new", url.Values{"title": {title}, "label_ids": {strconv.FormatInt(r.Label(tb, label), 10)}})
	var newest []*Issue
	r.Do(tb, by, http.MethodGet, r.Path("issues?type=issues&created_by="+by), nil, &newest)
	require.NotEmpty(tb, newest)
	newest[0].Repo = r
	return newest[0]
}
