package follow

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (w *world) columns() (out []string) {
	w.t.Helper()
	board, err := w.store.Boards().Get(w.t.Context(), tenant, "b~1")
	require.NoError(w.t, err)
	for _, c := range board.Columns {
		out = append(out, c.ID+" "+c.Name)
	}
	return out
}

func TestAProjectIsTheBoard(t *testing.T) {
	inWorlds(t, func(t *testing.T, w *world) {
		repo, p := w.Repo("octo/hello"), w.Project("octo", "Plan", "Todo", "Ready", "Done")
		var issues []*githubtest.Issue
		for i, status := range []string{"Todo", "Ready", "Done", ""} {
			issue := repo.Open("mona", githubtest.IssueSpec{Title: fmt.Sprint("Issue ", i)})
			p.Add("mona", issue)
			p.Move("mona", issue, status)
			issues = append(issues, issue)
		}
		issues[2].Close("mona")
		repo.Open("mona", githubtest.IssueSpec{Title: "Not on the project"})
		w.pass(time.Minute)
		w.connect(func(h *trigger.HookSpec) { h.Project = p.URL })
		r := w.replica("r1", forever)
		r.rounds()
		require.Empty(t, w.follow().Problem)
		require.Zero(t, w.Count("repos/get"), "the items name their repository")
		require.Equal(t, []string{"open ", "todo Todo", "ready Ready", "done "}, w.columns())
		require.Equal(t, []string{"hello#1 todo", "hello#2 ready", "hello#3 done", "hello#4 open"}, w.cards())
		events, last := w.events(0)
		for _, e := range events {
			require.Equal(t, "card.imported", e[:13])
		}

		// Webhooks are lost: of a move, of an issue that was put on the project, and of a new status.
		w.pass(10 * time.Minute)
		p.Move("mona", issues[0], "Ready")
		w.pass(time.Minute)
		more := repo.Open("mona", githubtest.IssueSpec{Title: "More"})
		p.Add("mona", more)
		p.Move("mona", more, "Ready")
		p.AddStatus("Review")
		p.RenameStatus("Todo", "Next")
		p.Move("mona", issues[1], "Review")
		w.pass(provider.PollEveryDefault)
		r.rounds()
		require.Empty(t, w.follow().Problem)
		require.Equal(t, []string{"open ", "todo Next", "ready Ready", "done ", "review Review"}, w.columns())
		require.Equal(t, []string{"hello#1 ready", "hello#2 review", "hello#3 done", "hello#4 open", "hello#6 ready"}, w.cards())
		events, last = w.events(last)
		require.Contains(t, events, "card.moved by mona todo → ready")
		require.Contains(t, events, "card.moved by mona ready → review")
		for range 3 {
			w.pass(provider.PollEveryDefault)
			r.rounds()
		}
		events, _ = w.events(last)
		require.Empty(t, events)

		// Another project.
		q := w.Project("octo", "Other", "Ready", "Later")
		q.Add("mona", issues[3])
		q.Move("mona", issues[3], "Later")
		w.connect(func(h *trigger.HookSpec) { h.Project = q.URL })
		r.rounds()
		require.Contains(t, w.columns(), "later Later")
		require.Equal(t, q.ID, w.follow().ProjectID)
	})
}

// A webhook with a status that is new asks for it.
func TestColumnsAreAddedForAWebhook(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	p := w.Project("octo", "Plan", "Todo")
	w.connect(func(h *trigger.HookSpec) { h.Project = p.URL })
	r := w.replica("r1", forever)
	r.rounds()
	p.AddStatus("Ready")
	hook, err := w.store.Hooks().Get(t.Context(), tenant, hookID)
	require.NoError(t, err)
	follow, err := r.Columns(t.Context(), hook)
	require.NoError(t, err)
	require.Equal(t, "ready", follow.Statuses[1].Column)
	require.Equal(t, follow.Statuses, w.follow().Statuses)
	require.Contains(t, w.columns(), "ready Ready")

	require.NoError(t, w.store.Boards().Delete(t.Context(), tenant, "b~1", 3))
	w.pass(provider.PollEveryDefault)
	r.rounds()
	require.Contains(t, w.follow().Problem, "board was deleted")
	require.NoError(t, w.store.Boards().Save(t.Context(), &tracker.Board{TenantID: tenant, ID: "b~1", Revision: 1}))
}

// A server whose list of items never ends.
func TestItemsWithoutEnd(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	p := w.Project("octo", "Plan", "Todo")
	w.Intercept(func(q githubtest.Request) *githubtest.Answer {
		if text, _ := q.Body["query"].(string); !strings.Contains(text, "items(first: 100") {
			return nil
		}
		return &githubtest.Answer{Status: http.StatusOK, Body: map[string]any{"data": map[string]any{"project": map[string]any{"items": map[string]any{
			"totalCount": 1, "pageInfo": map[string]any{"hasNextPage": true, "endCursor": "x"}, "nodes": []any{},
		}}}}}
	})
	w.connect(func(h *trigger.HookSpec) { h.Project = p.URL })
	w.replica("r1", forever).rounds()
	require.Contains(t, w.follow().Problem, "too many pages")
}

// People put issues of others on their project, to wait for them. Strangers set labels there.
func TestAnIssueOfOthersOnTheProject(t *testing.T) {
	inWorlds(t, func(t *testing.T, w *world) {
		p := w.Project("octo", "Plan", "Todo", "Ready")
		issue := w.Repo("eve/lib").Open("eve", githubtest.IssueSpec{Title: "A bug upstream"})
		p.Add("mona", issue)
		p.Move("mona", issue, "Todo")
		w.pass(time.Minute)
		w.connect(func(h *trigger.HookSpec) { h.Project = p.URL })
		r := w.replica("r1", forever)
		r.rounds()
		w.pass(10 * time.Minute)
		issue.Label("eve", "agent")
		w.pass(provider.PollEveryDefault)
		r.rounds()
		require.Empty(t, w.cards())

		w.connect(repositories("eve/lib"))
		r.rounds()
		require.Equal(t, []string{"eve/lib#1 todo: agent"}, w.cards())
	})
}

// onProject returns a replica that has imported a project, whose issues are in Todo, and the last event.
func (w *world) onProject(issues int) (p *githubtest.Project, all []*githubtest.Issue, r *process, last int64) {
	w.t.Helper()
	w.Hook("octo", "http://127.0.0.1:1/", "s3cret")
	w.Hold()
	p = w.Project("octo", "Plan", "Todo", "Ready")
	all = w.Repo("octo/hello").Fill(issues, func(int) githubtest.IssueSpec {
		return githubtest.IssueSpec{Title: "Old", CreatedAt: w.now().Add(-time.Hour)}
	})
	p.Fill(all, func(int) string { return "Todo" })
	w.connect(func(h *trigger.HookSpec) { h.Project = p.URL })
	r = w.replica("r1", forever)
	r.rounds()
	_, last = w.events(0)
	w.pass(10 * time.Minute)
	r.rounds()
	w.Held()
	return p, all, r, last
}

// looks returns what the next looks find.
func (w *world) looks(r *process, last int64) []string {
	w.t.Helper()
	for range 4 {
		w.pass(provider.PollEveryDefault)
		r.rounds()
	}
	events, _ := w.events(last)
	return events
}

// A move whose webhook was lost is told, whatever else happens to the issue.
func TestALostMoveIsAlwaysFound(t *testing.T) {
	t.Parallel()
	t.Run("in a large project, which is read less often", func(t *testing.T) {
		t.Parallel()
		w := newWorld(t, newMem())
		p, all, r, last := w.onProject(620)
		w.pass(time.Minute)
		p.Move("mona", all[0], "Ready")
		w.pass(4 * time.Minute)
		r.rounds()
		w.pass(time.Minute)
		all[0].Comment("mona", "Soon")
		require.Equal(t, []string{"card.moved by mona todo → ready"}, w.looks(r, last))
	})
	t.Run("of an item that has just changed again", func(t *testing.T) {
		t.Parallel()
		w := newWorld(t, newMem())
		p, all, r, last := w.onProject(3)
		w.pass(time.Minute)
		p.Move("mona", all[0], "Ready")
		w.pass(provider.PollEveryDefault - 90*time.Second)
		p.Archive("mona", all[0])
		p.Restore("mona", all[0])
		w.pass(30 * time.Second)
		r.rounds()
		require.Equal(t, []string{"card.moved by mona todo → ready"}, w.looks(r, last))
	})
	t.Run("though a webhook from before it has shown it", func(t *testing.T) {
		t.Parallel()
		w := newWorld(t, newMem())
		p, _, r, last := w.onProject(3)
		w.connect(repositories("octo/hello"))
		issue := w.Repo("octo/hello").Open("mona", githubtest.IssueSpec{Title: "New"})
		w.deliver(w.Held()...)
		w.looks(r, last)
		_, last = w.events(last)
		p.Add("mona", issue)
		w.pass(time.Second)
		p.Move("mona", issue, "Ready")
		w.deliverItem(r, w.Held()[0])
		require.Contains(t, w.cards(), "hello#4 ready")
		require.Equal(t, []string{"card.imported by import open → ready", "card.moved by mona open → ready"}, w.looks(r, last))
	})
}

// The webhook that makes the card comes after the move, and one that shows the status after that.
func TestALostMoveFromBeforeTheCard(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	p, _, r, last := w.onProject(3)
	w.connect(repositories("octo/hello"))
	r.rounds()
	w.pass(time.Minute)
	issue := w.Repo("octo/hello").Open("mona", githubtest.IssueSpec{Title: "New"})
	p.Add("mona", issue)
	w.pass(time.Second)
	p.Move("mona", issue, "Ready")
	w.pass(time.Minute)
	held := w.Held()
	w.deliver(held[0])
	w.deliverItem(r, held[1])
	require.Contains(t, w.cards(), "hello#4 ready")
	require.Contains(t, w.looks(r, last), "card.moved by mona open → ready")
}

// deliverItem applies the webhook of an item, which the replica asks for.
func (w *world) deliverItem(r *process, sent *githubtest.Delivery) {
	w.t.Helper()
	change, err := githubsync.ParseItem(sent.Body)
	require.NoError(w.t, err)
	hook, err := w.store.Hooks().Get(w.t.Context(), tenant, hookID)
	require.NoError(w.t, err)
	client, err := r.Client(w.t.Context(), hook, "octo")
	require.NoError(w.t, err)
	item, err := client.ProjectItem(w.t.Context(), change.ItemID)
	require.NoError(w.t, err)
	err = r.deliver(w.t.Context(), hook, sent.ID, change.For(item, hook.ServerURL()))
	if !errors.Is(err, mirror.ErrNoCard) { // then it is as if it was lost
		require.NoError(w.t, err)
	}
}

// A card of an issue on the project that somebody has deleted here costs no request, and does not return.
func TestADeletedCardOfAProject(t *testing.T) {
	inWorlds(t, func(t *testing.T, w *world) {
		_, _, r, last := w.onProject(3)
		w.deleteCard(r, "hello#1 todo")
		w.looks(r, last)
		before := w.Count("issues/get")
		w.pass(60 * 24 * time.Hour) // the log has forgotten the deletion
		w.looks(r, last)
		require.Equal(t, []string{"hello#2 todo", "hello#3 todo"}, w.cards())
		require.Equal(t, before, w.Count("issues/get"))
	})
}

// deleteCard lets a person delete a card, named as cards does.
func (w *world) deleteCard(r *process, name string) {
	w.t.Helper()
	page, err := w.store.CardList(w.t.Context(), tracker.CardListParams{TenantID: tenant, BoardID: "b~1", Limit: 100})
	require.NoError(w.t, err)
	for _, card := range page.Cards {
		if fmt.Sprintf("hello#%d %s", card.External.Number, card.ColumnID) == name {
			_, err := r.Board.Delete(w.t.Context(), tenant, card.ID, tracker.Actor{Kind: tracker.ActorHuman, ID: "anna"})
			require.NoError(w.t, err)
			_, err = r.Board.Relay.Card(w.t.Context(), tenant, card.ID)
			require.NoError(w.t, err)
			return
		}
	}
	w.t.Errorf("there is no card %s", name)
}

// The project and a repository have different owners, so the GitHub App has two installations. That of the
// repository does not see the project.
func TestAnAppOfTwoOwners(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	p, repo := w.Project("octo", "Plan", "Todo", "Ready"), w.Repo("cats/lib")
	made := w.App("triggerd", "", "")
	made.Install("octo")
	made.Install("cats")
	issue := repo.Open("mona", githubtest.IssueSpec{Title: "A bug"})
	p.Move("mona", issue, "Todo")
	w.pass(time.Minute)
	w.connect(func(h *trigger.HookSpec) { h.Project, h.Repositories, h.AppID = p.URL, []string{"cats/lib"}, made.ID })
	r := w.replica("r1", forever)
	app, err := githubapi.NewApp(r, w.URL, made.ID, made.Key)
	require.NoError(t, err)
	r.Client = func(ctx context.Context, _ *trigger.Hook, owner string) (*githubapi.Client, error) {
		return app.Client(ctx, owner)
	}
	r.rounds()
	require.Equal(t, []string{"cats/lib#1 todo"}, w.cards())
	w.pass(10 * time.Minute)
	issue.Comment("mona", "Soon")
	w.looks(r, 0)
	require.Empty(t, w.follow().Problem)
	require.Equal(t, []string{"cats/lib#1 todo"}, w.cards())
}

// Another project changes where cards are. It does not import again what has been imported, and what was
// not compared yet still counts.
func TestAnotherProject(t *testing.T) {
	inWorlds(t, func(t *testing.T, w *world) {
		w.Hook("octo", "http://127.0.0.1:1/", "s3cret")
		w.Hold()
		repo, p, q := w.Repo("octo/hello"), w.Project("octo", "Plan", "Todo"), w.Project("octo", "Other", "Later")
		var issues []*githubtest.Issue
		for range 4 {
			issues = append(issues, repo.Open("mona", githubtest.IssueSpec{Title: "Old"}))
		}
		closed := repo.Open("mona", githubtest.IssueSpec{Title: "Closed"})
		closed.Close("mona")
		q.Add("mona", issues[1])
		q.Move("mona", issues[1], "Later")
		q.Add("mona", closed)
		w.pass(time.Minute)
		w.connect(func(h *trigger.HookSpec) { h.Project, h.Repositories = p.URL, []string{"octo/hello"} })
		r := w.replica("r1", forever)
		r.rounds()
		w.pass(provider.PollEveryDefault)
		r.rounds()
		w.deleteCard(r, "hello#3 open")
		_, last := w.events(0)
		w.pass(time.Minute)
		issues[0].Label("mona", "ready")
		w.pass(time.Minute)
		imported := w.follow().Import
		w.connect(func(h *trigger.HookSpec) { h.Project = q.URL })
		r.rounds()
		require.Equal(t, imported, w.follow().Import)
		require.Contains(t, w.looks(r, last), "card.labeled by mona +ready")
		require.Equal(t, []string{"hello#1 open: ready", "hello#2 later", "hello#4 open", "hello#5 done"}, w.cards())
		require.EqualValues(t, 1, w.follow().Missed)
	})
}

// Somebody else may take over the name of an organization, with a project of the same number.
func TestAnotherProjectAtTheSameAddress(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	p, _, r, _ := w.onProject(1)
	state, err := w.store.HookStates().Get(t.Context(), tenant, trigger.HookFollowID(hookID))
	require.NoError(t, err)
	state.Follow.ProjectID, state.Revision = "PVT_of_before", state.Revision+1
	require.NoError(t, w.store.HookStates().Save(t.Context(), state))
	w.pass(provider.PollEveryDefault)
	r.rounds()
	require.Contains(t, w.follow().Problem, "/projects/1 is a different project than before: if that is intended, remove it from the connection")
	require.Equal(t, "PVT_of_before", w.follow().ProjectID)

	w.connect(func(h *trigger.HookSpec) { h.Project, h.Repositories = "", []string{"octo/hello"} })
	r.rounds()
	w.connect(func(h *trigger.HookSpec) { h.Project = p.URL })
	r.rounds()
	require.Empty(t, w.follow().Problem)
	require.Equal(t, p.ID, w.follow().ProjectID)
}

// The hooks of a tenant have a limit together, because their servers can be anybody's.
func TestAHookThatFollowsTooMuch(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	_, _, r, _ := w.onProject(150)
	r.keptMax = 120
	w.pass(provider.PollEveryDefault)
	r.rounds()
	require.Contains(t, w.follow().Problem, "follow more than 120 repositories and project items")
	require.Len(t, w.cards(), 150)
	r.keptMax = 1000
	w.pass(provider.PollEveryDefault)
	r.rounds()
	require.Empty(t, w.follow().Problem)
}

// The hook no longer makes cards of pull requests. Those that exist follow them.
func TestACardOfAPullRequestStaysInItsColumn(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	p := w.Project("octo", "Plan", "Todo")
	pull := w.Repo("octo/hello").OpenPull("mona", githubtest.IssueSpec{Title: "A mend"})
	p.Move("mona", pull, "Todo")
	w.pass(time.Minute)
	w.connect(func(h *trigger.HookSpec) {
		h.Project, h.Repositories, h.PullRequests = p.URL, []string{"octo/hello"}, true
	})
	r := w.replica("r1", forever)
	r.rounds()
	w.pass(time.Hour)
	w.connect(func(h *trigger.HookSpec) { h.PullRequests = false })
	pull.Label("mona", "bug")
	w.looks(r, 0)
	require.Equal(t, []string{"hello#1 todo: bug"}, w.cards())
}

// The token gets access to a repository long after its issues were put on the project.
func TestIssuesOfAProjectThatAreShownLater(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	p := w.Project("octo", "Plan", "Todo")
	p.Move("mona", w.Repo("octo/hello").Open("mona", githubtest.IssueSpec{Title: "Old"}), "Todo")
	var hidden atomic.Bool
	hidden.Store(true)
	w.Intercept(func(q githubtest.Request) *githubtest.Answer {
		if text, _ := q.Body["query"].(string); !hidden.Load() || !strings.Contains(text, "items(first: 100") {
			return nil
		}
		return &githubtest.Answer{Status: http.StatusOK, Body: map[string]any{"data": map[string]any{"project": map[string]any{"items": map[string]any{
			"pageInfo": map[string]any{"hasNextPage": false, "endCursor": nil}, "nodes": []any{nil},
		}}}}}
	})
	w.connect(func(h *trigger.HookSpec) { h.Project = p.URL })
	r := w.replica("r1", forever)
	r.rounds()
	w.looks(r, 0)
	require.Empty(t, w.cards())
	hidden.Store(false)
	w.looks(r, 0)
	require.Equal(t, []string{"hello#1 todo"}, w.cards())
}

// The hook also follows a repository. The cards stay where they were.
func TestAProjectThatIsGoneLeavesTheRepositories(t *testing.T) {
	t.Parallel()
	project := func(is any) any {
		return map[string]any{"data": map[string]any{"owner": map[string]any{"project": is}}}
	}
	for name, answer := range map[string]func(p *githubtest.Project) *githubtest.Answer{
		"GitHub does not show this": func(*githubtest.Project) *githubtest.Answer {
			return &githubtest.Answer{Status: http.StatusOK, Body: project(nil)}
		},
		"the project Plan has no field Status": func(p *githubtest.Project) *githubtest.Answer {
			return &githubtest.Answer{Status: http.StatusOK, Body: project(map[string]any{"id": p.ID, "title": "Plan"})}
		},
		"returned 502 Bad Gateway": func(*githubtest.Project) *githubtest.Answer {
			return &githubtest.Answer{Status: http.StatusBadGateway, Body: map[string]any{"message": "Something went wrong"}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, newMem())
			p, all, r, last := w.onProject(2)
			w.connect(repositories("octo/hello"))
			r.rounds()
			var gone atomic.Bool
			gone.Store(true)
			w.Intercept(func(q githubtest.Request) *githubtest.Answer {
				if text, _ := q.Body["query"].(string); gone.Load() && strings.Contains(text, "projectV2(number") {
					return answer(p)
				}
				return nil
			})
			w.pass(provider.PollEveryDefault)
			all[0].Label("mona", "ready")
			p.Move("mona", all[1], "Ready")
			require.Equal(t, []string{"card.labeled by mona +ready"}, w.looks(r, last))
			require.Equal(t, []string{"hello#1 todo: ready", "hello#2 todo"}, w.cards())
			require.Contains(t, w.follow().Problem, name)
			gone.Store(false)
			_, last = w.events(last)
			require.Equal(t, []string{"card.moved by mona todo → ready"}, w.looks(r, last))
			require.Empty(t, w.follow().Problem)
		})
	}
}

// slips lets an issue be on no page when the project's items are read: somebody archives an item of the first page,
// so that the others move up.
func (w *world) slips(p *githubtest.Project, first *githubtest.Issue) {
	var once sync.Once
	w.Intercept(func(q githubtest.Request) *githubtest.Answer {
		text, _ := q.Body["query"].(string)
		if vars, _ := q.Body["variables"].(map[string]any); strings.Contains(text, "items(first: 100") && vars["after"] != nil {
			once.Do(func() { p.Archive("mona", first) })
		}
		return nil
	})
}

func TestAnItemBetweenTwoPages(t *testing.T) {
	t.Parallel()
	t.Run("keeps its column", func(t *testing.T) {
		t.Parallel()
		w := newWorld(t, newMem())
		p, all, r, _ := w.onProject(150)
		w.pass(provider.PollEveryDefault - time.Minute)
		all[100].Comment("mona", "Hi")
		w.pass(2 * time.Minute)
		w.slips(p, all[0])
		r.rounds()
		require.Contains(t, w.cards(), "hello#101 todo")
	})
	t.Run("is imported", func(t *testing.T) {
		t.Parallel()
		w := newWorld(t, newMem())
		p := w.Project("octo", "Plan", "Todo")
		all := w.Repo("octo/hello").Fill(150, func(int) githubtest.IssueSpec {
			return githubtest.IssueSpec{Title: "Old", CreatedAt: w.now().Add(-time.Hour)}
		})
		p.Fill(all, func(int) string { return "Todo" })
		w.pass(time.Hour)
		w.connect(func(h *trigger.HookSpec) { h.Project = p.URL })
		r := w.replica("r1", forever)
		w.slips(p, all[0])
		r.rounds()
		require.NotContains(t, w.cards(), "hello#101 todo")
		w.looks(r, 0)
		require.Contains(t, w.cards(), "hello#101 todo")
	})
}

// While GitHub hides a repository, one of its issues is put on the project.
func TestAnIssueOnTheProjectOfAHiddenRepository(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	p, _, r, last := w.onProject(2)
	other := w.Repo("octo/other")
	p.Move("mona", other.Open("mona", githubtest.IssueSpec{Title: "One"}), "Todo")
	w.looks(r, last)
	var hidden atomic.Bool
	hidden.Store(true)
	w.Intercept(func(q githubtest.Request) *githubtest.Answer {
		if hidden.Load() && q.Path["repo"] == "other" {
			return &githubtest.Answer{Status: http.StatusNotFound, Body: map[string]any{"message": "Not Found"}}
		}
		return nil
	})
	p.Move("mona", other.Open("mona", githubtest.IssueSpec{Title: "Two"}), "Ready")
	w.looks(r, last)
	require.Equal(t, []string{"hello#1 todo", "hello#2 todo", "other#1 todo"}, w.cards())
	hidden.Store(false)
	w.looks(r, last)
	require.Equal(t, []string{"hello#1 todo", "hello#2 todo", "other#1 todo", "other#2 ready"}, w.cards())
}

// The hook gets another project while the items of the first one are read.
func TestAnotherProjectWhileTheItemsAreRead(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	repo, p, q := w.Repo("octo/hello"), w.Project("octo", "Plan", "Todo"), w.Project("octo", "Other", "Later")
	old := func(int) githubtest.IssueSpec {
		return githubtest.IssueSpec{Title: "Old", CreatedAt: w.now().Add(-time.Hour)}
	}
	p.Fill(repo.Fill(250, old), func(int) string { return "Todo" })
	q.Fill(repo.Fill(150, old), func(int) string { return "Later" })
	w.connect(func(h *trigger.HookSpec) { h.Project = p.URL })
	r := w.replica("r1", forever)
	pages := 0
	w.Intercept(func(is githubtest.Request) *githubtest.Answer {
		if text, _ := is.Body["query"].(string); strings.Contains(text, "items(first: 100") {
			if pages++; pages == 2 {
				w.connect(func(h *trigger.HookSpec) { h.Project = q.URL })
				w.pass(time.Minute) // so it is the next turn that sees that
			}
		}
		return nil
	})
	r.rounds()
	cards := w.cards()
	require.Len(t, cards, 150)
	for _, card := range cards {
		require.Contains(t, card, "later")
	}
}

// The first issue of a repository is put on the project, and no webhook comes.
func TestANewIssueOfANewRepositoryOnTheProject(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	p, _, r, last := w.onProject(2)
	w.pass(provider.PollEveryDefault)
	r.rounds()
	w.pass(time.Minute)
	issue := w.Repo("octo/other").Open("mona", githubtest.IssueSpec{Title: "New"})
	p.Move("mona", issue, "Ready")
	w.pass(10 * time.Second)
	issue.Label("mona", "agent")
	require.Equal(t, []string{"card.created by mona", "card.moved by mona", "card.labeled by mona +agent"}, trim(w.looks(r, last)))
}
