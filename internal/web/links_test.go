package web

import (
	"net/http"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

func TestLinksInTheWebUI(t *testing.T) {
	t.Parallel()
	s := setup(t)
	hooks, err := s.Mem.Hooks().List(t.Context(), "acme")
	require.NoError(t, err)
	for i := range hooks {
		hooks[i].LinkPullRequests = true
		hooks[i].Revision++
		require.NoError(t, s.Mem.Hooks().Save(t.Context(), &hooks[i]))
	}
	editorPage, token := s.as(t, trigger.RoleEditor), s.token(t, trigger.RoleEditor)
	saved := editorPage.post(t, "/w/acme/triggers/new", "shaped", "enters", "event", "merged", "name", "finish", "bot", noBot, "do.move", "done")
	require.Equal(t, http.StatusOK, saved.Status)
	require.Contains(t, editorPage.get(t, "/w/acme/triggers").Body, "has its pull request merged")

	const url = "https://github.com/octo/hello/pull/7"
	created := s.Send(t, token, http.MethodPost, "/v1/tenants/acme/cards", "", `{"board":"issues","column":"todo","title":"Card","links":["`+url+`","javascript:<b>"]}`)
	require.Equal(t, http.StatusCreated, created.Status, created.Body)
	merge := &tracker.PullRequest{URL: url, State: tracker.PullMerged, MergedAt: time.Now(), MergedBy: tracker.Actor{Kind: tracker.ActorHuman, ID: "lisa"}}
	for _, pr := range []*tracker.PullRequest{{URL: url, State: tracker.PullOpen}, merge} {
		_, err := links.Links{Store: s.Mem, Board: engine.NewBoard(s.Mem, zerolog.Nop())}.TrackPull(t.Context(), "acme", pr)
		require.NoError(t, err)
	}
	s.run(t)
	servertest.Recv(t, s.Settled)

	for _, path := range []string{"boards/issues", "cards/issues-1"} {
		page := editorPage.get(t, "/w/acme/"+path).Body
		require.Regexp(t, `href="`+url+`"[^>]*>Pull request #7 .*?</a> <span class="soft">\(merged\)</span>`, page)
		require.Contains(t, page, `>javascript:&lt;b&gt;</span>`)
	}
	log := editorPage.get(t, "/w/acme/cards/issues-1").Body
	require.Contains(t, log, `<b>GitHub</b> reported <a href="`+url+`">Pull request #7</a> as open`)
	require.Contains(t, log, `<b>lisa</b> merged <a href="`+url+`">Pull request #7</a>`)
	require.Contains(t, s.Send(t, token, http.MethodGet, "/v1/tenants/acme/cards/issues-1/explain", "", "").Body, `"outcome":"applied"`)
}

func TestTheLogNamesTheHostOfAPullRequest(t *testing.T) {
	t.Parallel()
	issue := &tracker.External{Provider: "gitea", URL: "https://git.example.com/octo/hello/issues/1"}
	for _, c := range []struct {
		issue     *tracker.External
		url, want string
	}{
		{issue, "https://git.example.com/octo/hello/pulls/2", "Gitea"},
		{issue, "https://github.com/octo/hello/pull/2", "GitHub"},
		{nil, "https://git.example.com/octo/hello/pulls/2", "git.example.com"},
	} {
		log := &told{cardPage: &cardPage{titles: titles{call: &call{}}}}
		log.External = c.issue
		var e api.TimelineEntry
		e.Kind = tracker.KindLinksChanged
		e.Notices = []tracker.Notice{{URL: c.url, Result: "open"}}
		require.Contains(t, string(log.entry(&e).Did), "<b>"+c.want+"</b> reported")
	}
}
