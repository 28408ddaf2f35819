package follow

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// otherHook saves a hook on the board "other~1", which has the card of each issue that it follows.
func (w *world) otherHook(edit func(h *trigger.HookSpec)) {
	w.t.Helper()
	require.NoError(w.t, w.store.Boards().Save(w.t.Context(), &tracker.Board{TenantID: tenant, ID: "other~1", Revision: 1, BoardSpec: tracker.BoardSpec{
		Columns: []tracker.Column{{ID: "backlog"}, {ID: "closed"}},
	}}))
	h := &trigger.Hook{TenantID: tenant, ID: "other~1", Revision: 1, UpdatedAt: w.now(), Token: "sealed", HookSpec: trigger.HookSpec{
		Provider: "github", BoardID: "other~1", Columns: trigger.HookColumns{Open: "backlog", Closed: "closed"}, Server: w.URL,
	}}
	edit(&h.HookSpec)
	require.NoError(w.t, w.store.Hooks().Save(w.t.Context(), h))
}

// A repository was connected first, and then the project that its issues are on. An issue has one card.
func TestAProjectWhoseIssuesHaveCardsOnAnotherBoard(t *testing.T) {
	inWorlds(t, func(t *testing.T, w *world) {
		repo, p := w.Repo("octo/hello"), w.Project("octo", "Plan", "Todo", "Ready", "Done")
		first := repo.Open("mona", githubtest.IssueSpec{Title: "On the project", Labels: []string{"bug"}})
		repo.Open("mona", githubtest.IssueSpec{Title: "Not on it"})
		p.Add("mona", first)
		p.Move("mona", first, "Ready")
		w.pass(time.Hour)
		w.otherHook(repositories("octo/hello"))
		r := w.replica("r1", forever)
		r.rounds()
		require.Empty(t, w.cards())
		w.pass(time.Hour)
		w.connect(func(h *trigger.HookSpec) { h.Project = p.URL })
		for range 2 {
			r.rounds()
			require.Empty(t, w.cards())
			require.Contains(t, w.follow().Problem, "1 issue of the project is on the board other, because the connection other follows the repository.")
			require.Contains(t, w.follow().Problem, "triggerd github connect "+p.URL+" --board other, and delete the connection github")
			w.pass(provider.PollEveryDefault)
		}

		t.Log("the other hook is deleted")
		_, last := w.events(0)
		require.NoError(t, w.store.Hooks().Delete(t.Context(), tenant, "other~1", 1))
		r.rounds()
		require.Empty(t, w.follow().Problem)
		require.Equal(t, []string{"hello#1 ready: bug"}, w.cards())
		events, last := w.events(last)
		for _, e := range events {
			require.Equal(t, "card.imported", e[:13], "it starts nothing")
		}

		t.Log("and a lost move counts")
		w.pass(provider.PollEveryDefault)
		p.Move("mona", first, "Todo")
		w.pass(provider.PollEveryDefault)
		r.rounds()
		events, _ = w.events(last)
		require.Equal(t, []string{"card.moved by mona ready → todo"}, events)
	})
}

// The first hook was deleted, and its cards have stayed. The next one has another board.
func TestCardsOfADeletedHookComeToTheNextOne(t *testing.T) {
	inWorlds(t, func(t *testing.T, w *world) {
		repo := w.Repo("octo/hello")
		repo.Open("mona", githubtest.IssueSpec{Title: "Open"})
		repo.Open("mona", githubtest.IssueSpec{Title: "Closed later"}).Close("mona")
		w.pass(time.Hour)
		w.otherHook(repositories("octo/*"))
		r := w.replica("r1", forever)
		r.rounds()
		require.NoError(t, w.store.Hooks().Delete(t.Context(), tenant, "other~1", 1))
		w.connect(repositories("octo/hello"))
		w.pass(time.Hour)
		r.rounds()
		require.Equal(t, []string{"hello#1 open"}, w.cards())
	})
}

// The same project was connected before, to another board. Its cards come with their statuses, or the next write
// would change those on GitHub.
func TestAProjectThatIsConnectedAgain(t *testing.T) {
	inWorlds(t, func(t *testing.T, w *world) {
		p := w.Project("octo", "Plan", "Todo", "Ready", "Done")
		issue := w.Repo("octo/hello").Open("mona", githubtest.IssueSpec{Title: "On the project"})
		p.Add("mona", issue)
		p.Move("mona", issue, "Ready")
		w.pass(time.Hour)
		w.otherHook(func(h *trigger.HookSpec) { h.Project = p.URL })
		r := w.replica("r1", forever)
		r.rounds()
		w.pass(time.Hour)
		require.NoError(t, w.store.Hooks().Delete(t.Context(), tenant, "other~1", 1))
		w.connect(func(h *trigger.HookSpec) { h.Project = p.URL })
		w.pass(time.Hour)
		r.rounds()
		require.Equal(t, []string{"hello#1 ready"}, w.cards())
	})
}

// Both hooks list the repository. The import says where its cards are.
func TestIssuesThatTwoHooksList(t *testing.T) {
	inWorlds(t, func(t *testing.T, w *world) {
		w.Repo("octo/hello").Open("mona", githubtest.IssueSpec{Title: "First"})
		w.Repo("octo/docs").Open("mona", githubtest.IssueSpec{Title: "Second"})
		w.otherHook(repositories("octo/hello"))
		r := w.replica("r1", forever)
		r.rounds()
		w.pass(time.Minute)
		w.connect(repositories("octo/*"))
		w.pass(time.Minute)
		r.rounds()
		require.Equal(t, []string{"docs#1 open"}, w.cards())
		require.Equal(t, [2]int{2, 1}, [2]int{w.follow().Import.Done, w.follow().Import.Elsewhere})
	})
}
