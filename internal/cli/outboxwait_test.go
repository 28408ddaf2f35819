package cli

import (
	"context"
	"errors"
	"html"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/cardoutbox"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// unreadableOutbox makes each saving of a trigger warn at once.
type unreadableOutbox struct{ *boardmem.Store }

func (unreadableOutbox) Backlog(context.Context, string) (cardoutbox.Backlog, error) {
	return nil, errors.New("unreachable")
}

// submit posts a form of the web UI, and returns the page that follows.
func (s *waitScene) submit(path string, form url.Values) string {
	req, err := http.NewRequestWithContext(s.t.Context(), http.MethodPost, s.URL+"/w/acme/"+path, strings.NewReader(form.Encode()))
	require.NoError(s.t, err)
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	jar, err := cookiejar.New(nil)
	require.NoError(s.t, err)
	jar.SetCookies(req.URL, []*http.Cookie{{Name: "triggerd", Value: s.token, Path: "/"}})
	response, err := (&http.Client{Jar: jar, Transport: s.Client.Transport}).Do(req)
	require.NoError(s.t, err)
	defer func() { _ = response.Body.Close() }()
	page, err := io.ReadAll(response.Body)
	require.NoError(s.t, err)
	require.Equal(s.t, http.StatusOK, response.StatusCode, path)
	return html.UnescapeString(string(page))
}

func TestT7_TheCLIAndTheWebUIShowTheWarningOfEarlierChanges(t *testing.T) {
	t.Parallel()
	const warning = "earlier changes have not been processed yet"
	s := newWaitSceneOn(t, func(b *servertest.Bundle) trigger.Store { return unreadableOutbox{b.Mem} })
	s.start()
	file := queueFile(t, "triggers: [{name: filed, on: {board: issues, to: todo}, do: {add_labels: [new]}}]")
	for _, args := range [][]string{
		{"triggers", "create", "typed", "--board", "issues", "--to", "todo", "--bot", "crm"},
		{"triggers", "edit", "typed", "--rank", "2"},
		{"triggers", "enable", "ship"},
		{"apply", "-f", file},
	} {
		s.cli.ok(t, "triggers", "disable", "ship")
		got := s.cli.run(t, args...)
		require.Zero(t, got.code, got.err)
		assert.Contains(t, withoutWraps(got.out+got.err), warning, args)
	}
	assert.Contains(t, s.submit("triggers/ship/enable", nil), warning)
	created := s.submit("triggers/new", url.Values{"event": {"enters"}, "on.board": {"issues"}, "on.to": {"todo"}, "bot": {"crm"}})
	assert.Contains(t, created, warning)
	assert.NotContains(t, created, "See the warning")
}
