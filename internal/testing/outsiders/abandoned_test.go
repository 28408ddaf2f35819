package outsiders

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// abandonments open a card, and return a function that closes it: as completed, or else in the tracker's way for
// abandoned work.
var abandonments = map[string]struct {
	newIssue func(*world) issue
	open     func(*world) (end func(completed bool))
}{
	"an issue on GitHub": {newGitHub, func(w *world) func(bool) {
		w.Open(mona, "todo")
		i := w.issue.(*gitHubIssue)
		return func(completed bool) {
			i.do(func() { i.issue.CloseAs(mona, map[bool]string{true: "completed", false: "not_planned"}[completed]) })
		}
	}},
	"a pull request on GitHub": {newGitHub, func(w *world) func(bool) {
		i := w.issue.(*gitHubIssue)
		i.do(func() { i.pull = i.repo.OpenPull(mona, githubtest.IssueSpec{Title: "A fix"}) })
		return func(completed bool) {
			if completed {
				i.Merge()
				return
			}
			i.do(func() { i.pull.Close(mona) })
		}
	}},
	"an issue on Jira": {newJira, func(w *world) func(bool) {
		w.Open(mona, "todo")
		return func(completed bool) {
			w.issue.(*jiraIssue).resolve(map[bool]string{true: "Done", false: "Won't Do"}[completed])
		}
	}},
}

func (i *jiraIssue) resolve(resolution string) {
	move := object{"field": "status", "from": i.status, "fromString": i.status, "to": "done", "toString": "done"}
	i.status = "done"
	i.deliver("", object{
		"webhookEvent": "jira:issue_updated", "user": jiraUser(mona), "changelog": object{"items": []object{move}},
		"issue": object{"id": "1", "key": "ENG-1", "fields": object{
			"summary": i.title, "created": i.created, "updated": i.tick(), "resolution": object{"name": resolution},
			"status": object{"id": "done", "name": "done", "statusCategory": object{"key": "done"}},
		}},
	})
}

// Abandoned work deploys nothing and holds what it has blocked, whether or not the connection has a column for it.
func TestW17_AbandonedWorkIsNotCompleted(t *testing.T) {
	t.Parallel()
	for name, a := range abandonments {
		for variant, c := range map[string]struct {
			completed          bool
			notPlanned, column string
		}{
			"completed":          {true, "", "done"},
			"completed, beside":  {true, "dropped", "done"},
			"without the column": {false, "", "done"},
			"with the column":    {false, "dropped", "dropped"},
		} {
			t.Run(name+", "+variant, func(t *testing.T) {
				t.Parallel()
				w := newWorld(t, a.newIssue)
				w.setNotPlanned(c.notPlanned)
				end := a.open(w)
				w.trigger("deploy", `"bot":"agent","on":{"board":"work","cards":"all","to":"done"}`)
				w.trigger("closed", `"bot":"agent","on":{"board":"work","cards":"all"},"when":"card.finished"`)
				w.trigger("next", `"bot":"agent","on":{"board":"mirror","to":"ready"},"wait_for_blockers":true`)
				w.post("cards", `{"board":"mirror","column":"ready","title":"Next","blocked_by":[%q]}`, w.card().ID)
				require.Equal(t, trigger.ReasonBlocked, w.rows("next")[0].Reason)

				end(c.completed)
				require.Equal(t, c.column, w.card().ColumnID)
				require.Equal(t, launched, w.result("closed"))
				require.Equal(t, c.completed, len(w.rows("deploy")) > 0)
				require.Equal(t, map[bool]string{true: launched, false: "not_planned"}[c.completed], w.result("next"))
			})
		}
	}
}

// On Linear, each state has its own column.
func TestW17_ACanceledIssueOnLinearIsNotCompleted(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newLinear)
	w.Open(mona, "todo")
	w.trigger("deploy", `"bot":"agent","on":{"board":"work","to":"done"}`)
	w.trigger("next", `"bot":"agent","on":{"board":"mirror","to":"ready"},"wait_for_blockers":true`)
	w.post("cards", `{"board":"mirror","column":"ready","title":"Next","blocked_by":[%q]}`, w.card().ID)
	w.Move(mona, "canceled")
	require.Empty(t, w.rows("deploy"))
	require.Equal(t, "not_planned", w.result("next"))
}

func TestW17_ReopenedWorkCanBeCompleted(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"an issue on GitHub", "an issue on Jira"} {
		for _, notPlanned := range []string{"", "dropped"} {
			t.Run(name+" "+notPlanned, func(t *testing.T) {
				t.Parallel()
				w := newWorld(t, abandonments[name].newIssue)
				w.setNotPlanned(notPlanned)
				w.trigger("deploy", `"bot":"agent","on":{"board":"work","to":"done"}`)
				end := abandonments[name].open(w)
				end(false)
				w.Move(mona, "todo")
				require.Equal(t, "todo", w.card().ColumnID)
				require.False(t, w.card().Upstream.NotPlanned)
				end(true)
				require.Len(t, w.rows("deploy"), 1)
			})
		}
	}
}

// setNotPlanned gives the board the column dropped, and the connection cards for pull requests and a columns.not_planned.
func (w *world) setNotPlanned(column string) {
	ctx := w.t.Context()
	board, err := w.Mem.Boards().Get(ctx, tenantID, "work")
	require.NoError(w.t, err)
	board.Columns = append(board.Columns, tracker.Column{ID: "dropped", Terminal: true})
	board.Revision++
	require.NoError(w.t, w.Mem.Boards().Save(ctx, board))
	hook, err := w.Mem.Hooks().Get(ctx, tenantID, "tracker")
	require.NoError(w.t, err)
	hook.Columns.NotPlanned = column
	hook.PullRequests = hook.IsGitHub()
	hook.Revision++
	require.NoError(w.t, w.Mem.Hooks().Save(ctx, hook))
}
