package web

import (
	"cmp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestACardsPageShowsItsOwnPullRequest(t *testing.T) {
	t.Parallel()
	const pull = "https://git.example.com/octo/hello/pulls/7"
	s := setup(t)
	s.work(t)
	id := s.newCard(t, "ready", "A change").ID
	for kind, notice := range map[tracker.Kind]tracker.Notice{
		tracker.KindPlanningChanged: {URL: pull, Result: tracker.PullUpdated, Commit: "abc"},
		tracker.KindPushed:          {URL: pull, Result: tracker.PushRetargeted},
		tracker.KindApproved:        {URL: pull + "#issuecomment-9", Review: "9"},
	} {
		_, err := s.engine.Board.Edit(t.Context(), "acme", id, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			card.PullRequest = tracker.PullFields{Draft: true, Head: "<b>fix</b>", Base: "main", Additions: 10, Deletions: 2}
			return card, &tracker.BoardEvent{Kind: kind, Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}, Notice: &notice}, nil
		})
		require.NoError(t, err)
	}
	s.as(t, trigger.RoleEditor).get(t, "/w/acme/cards/"+id).shows(t,
		"Draft: &lt;b&gt;fix&lt;/b&gt; into main, +10 −2", "reported a new commit", resultName(pull)+" as retargeted", "mona approved "+resultName(pull))
}

func TestConnectingGiteaOffersItsOwnPullRequests(t *testing.T) {
	t.Parallel()
	s := setup(t)
	editor := s.as(t, trigger.RoleEditor)
	require.NotContains(t, editor.get(t, "/w/acme/trackers/linear").Body, `name="pull_requests"`)
	require.Contains(t, editor.get(t, "/w/acme/trackers/gitea").Body, `name="pull_requests"`)
	editor.post(t, "/w/acme/trackers/gitea", "follow", "https://git.example.com/octo/hello", "pull_requests", "on")
	hook, err := s.Mem.Hooks().Get(t.Context(), "acme", "gitea")
	require.NoError(t, err)
	require.True(t, hook.PullRequests)
}

func TestEditor_SaysThatTheLogMayLackPushes(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.effect(t, 1, trigger.StateDone, nil) // an empty log has no forecast
	editor := s.as(t, trigger.RoleEditor)
	editor.post(t, "/w/acme/trackers/gitea", "follow", "https://git.example.com/octo/hello", "pull_requests", "on")
	e := editor.edit(t, "new").set("on.board", "", "event", "pushed", "bot", noBot+"add_labels", "do.add_labels", "docs")
	e.page.shows(t, "Incomplete: the log has only the pushes")
}

func TestAPullRequestLooksLikeOneAndExplainsItsLabels(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.work(t)
	for name, pattern := range map[string]string{"area-docs": "docs/**", "area-go": "**/*.go"} {
		sub := &trigger.Subscription{TenantID: "acme", ID: name, Revision: 1}
		sub.On = trigger.EventFilter{BoardID: "work", Cards: trigger.CardsPullRequests, Kinds: []tracker.Kind{tracker.KindPushed}}
		sub.When = `fold(card.external.repo) == "octo/hello" && card.pull_request.files.exists(f, glob(f, "` + pattern + `"))`
		sub.Do = &trigger.CardAction{AddLabels: []string{name}}
		require.NoError(t, s.Mem.Subscriptions().Save(t.Context(), sub))
	}
	mona := tracker.Actor{Kind: tracker.ActorHuman, ID: "mona", Via: "hook:gitea"}
	files := &tracker.PullFiles{Paths: []string{"cmd/<i>main.go"}}
	for _, event := range []tracker.BoardEvent{
		{Kind: tracker.KindCreated, Actor: mona},
		{Kind: tracker.KindPushed, Actor: mona, OwnPull: true, Files: files, Notice: &tracker.Notice{Result: tracker.PushRetargeted}},
	} {
		_, err := s.engine.Board.Edit(t.Context(), "acme", "pull", func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			return cmp.Or(card, &tracker.Card{
				TenantID: "acme", ID: "pull", BoardID: "work", ColumnID: "backlog", Title: "A change", Files: files,
				External:    &tracker.External{Provider: "gitea", Repo: "octo/hello", Number: 7, PullRequest: true},
				PullRequest: tracker.PullFields{Draft: true, Head: "fix", Base: "main"},
			}), &event, nil
		})
		require.NoError(t, err)
	}
	viewer := s.as(t, trigger.RoleViewer)
	viewer.get(t, "/w/acme/boards/work").shows(t, "Draft pull request #7")
	page := viewer.get(t, "/w/acme/cards/pull")
	page.shows(t, "opened the pull request", "1 changed file", "cmd/&lt;i&gt;main.go", "no changed file matches docs/**")
	require.NotContains(t, page.Body, "extra condition")
}
