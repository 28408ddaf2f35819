package manycards

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// settle is more than a change needs to reach a tracker.
const settle = 10 * time.Second

func items[T any](w *world, path string) []T {
	w.t.Helper()
	var page api.Page[T]
	require.NoError(w.t, json.Unmarshal([]byte(w.call(http.MethodGet, path, nil)), &page))
	return page.Items
}

// reconnect gives the connection further options.
func (w *world) reconnect(options string) {
	w.apply("connections:\n  - {name: tracker, board: team, secret: {env: SECRET}, token: {env: TOKEN}, " + w.connection + ", " + options + "}")
	time.Sleep(settle)
}

const (
	usualColumns = "columns: {open: todo, closed: done}"
	withParked   = "boards:\n  - {name: team, columns: [{id: todo, name: Backlog}, {id: parked, name: Parked}, {id: done, name: Done, terminal: true}, {id: dropped, name: Dropped, terminal: true}]}"
)

func (w *world) firstCard() string {
	return "cards/" + url.PathEscape(items[api.ListedCard](w, "cards")[0].ID)
}

// latestWrite returns what a card's history says of its latest change in triggerd, once that has ended.
func (w *world) latestWrite(card string) string {
	time.Sleep(settle)
	for _, entry := range items[api.TimelineEntry](w, card+"/timeline") {
		if entry.Write != nil {
			return string(entry.Write.State) + ": " + entry.Write.Text
		}
	}
	return ""
}

func onEachTracker(t *testing.T, issues int, test func(t *testing.T, w *world, title string)) {
	t.Helper()
	t.Parallel()
	giteaSite := func(t *testing.T, issues int) *site {
		t.Helper()
		s, _ := gitea(t, issues)
		return s
	}
	for title, open := range map[string]newSite{"GitHub": gitHub, "Linear": linear, "Gitea": giteaSite} {
		t.Run(title, func(t *testing.T) {
			virtual(t, func(t *testing.T) { test(t, newWorld(t, boardmem.New(), open(t, issues)), title) })
		})
	}
}

func TestW32_TheHistorySaysHowEachChangeEnded(t *testing.T) {
	onEachTracker(t, 1, func(t *testing.T, w *world, title string) {
		card := w.firstCard()
		require.Empty(t, w.latestWrite(card), "the import")
		w.apply(withParked)
		w.call(http.MethodPost, card+"/move", api.MoveBody{Column: "parked"})
		require.Equal(t, "board_only: the move is only on the board: no status on "+title+" stands for this column", w.latestWrite(card))
		w.call(http.MethodPost, card+"/comments", api.CommentBody{Body: "Hello"})
		require.Contains(t, w.latestWrite(card), "board_only: the comment is only on the board")
		w.call(http.MethodPatch, card, api.CardEditBody{Body: new("New")})
		require.Contains(t, w.latestWrite(card), "board_only: the new text is only on the board")
		w.call(http.MethodPost, card+"/labels", api.NamesBody{Add: []api.NameText{"bug"}})
		require.Equal(t, "written: written to "+title, w.latestWrite(card))

		w.reconnect(usualColumns + `, writes: {labels: "off"}`)
		require.Equal(t, "written: written to "+title, w.latestWrite(card), "an edit does not change the past")
		const off = "the change of labels is only on the board: the connection tracker has writes.labels: off"
		require.Contains(t, w.call(http.MethodPost, "apply", api.ApplyBody{File: sweepRule}), off, "the forecast")
		w.sweep()
		partly := "partly written to " + title + "; " + off
		require.Equal(t, "board_only: "+partly, w.latestWrite(card))
		require.Equal(t, partly, items[ops.LogEntry](w, "subscriptions/stale/log")[0].Write.Text)
		require.Contains(t, items[ops.Explanation](w, card+"/explain")[0].Short, off)
		require.Equal(t, 1, w.writes(), "the comment")
		w.reconnect(usualColumns)
		require.Contains(t, w.latestWrite(card), "only on the board: the connection did not write it at that time")

		w.call(http.MethodPost, card+"/move", api.MoveBody{Column: "done"})
		require.Equal(t, "written: written to "+title, w.latestWrite(card))
	})
}

func TestW32_ARejectedWriteIsItsTriggersFailure(t *testing.T) {
	onEachTracker(t, 1, func(t *testing.T, w *world, title string) {
		w.apply(strings.Replace(sweepRule, "add_labels: [stale]", "assign: [nobody]", 1))
		w.call(http.MethodPost, "subscriptions/stale/run", api.RunBody{All: true})
		require.Regexp(t, "^failed: the write to "+title+" failed: .*nobody", w.latestWrite(w.firstCard()))
		require.Equal(t, ops.WriteFailed, items[ops.LogEntry](w, "subscriptions/stale/log")[0].Write.State)
		require.Equal(t, 1, items[ops.SubscriptionStats](w, "stats/subscriptions")[0].Failed)
		require.Contains(t, items[ops.Explanation](w, w.firstCard()+"/explain")[0].Sentence, "The write to "+title+" failed")
		problem := w.status().Troubles[0]
		require.Equal(t, "1 change not written back by the connection tracker (trigger stale)", problem.Title())

		w.call(http.MethodPost, "effects/"+url.PathEscape(problem.Effect)+"/discard", api.NoteBody{})
		require.Equal(t, "board_only: the change is only on the board: its write was discarded", w.latestWrite(w.firstCard()))
	})
}

func TestW32_APartlyRejectedWriteSaysSo(t *testing.T) {
	onEachTracker(t, 1, func(t *testing.T, w *world, _ string) {
		for i, other := range []string{"", ", add_labels: [stale]", ", comment: Hello"} {
			w.apply(strings.Replace(sweepRule, "add_labels: [stale], comment: Inactive.", fmt.Sprintf("assign: [nobody%d]%s", i, other), 1))
			w.call(http.MethodPost, "subscriptions/stale/run", api.RunBody{Card: api.CardText(items[api.ListedCard](w, "cards")[0].ID)})
			result := w.latestWrite(w.firstCard())
			require.Regexp(t, fmt.Sprintf("^failed: .*nobody%d", i), result)
			require.Equal(t, other != "", strings.Contains(result, "other parts of the change were written"), result)
		}
	})
}

func TestW32_ClosingAPullRequestStaysOnTheBoard(t *testing.T) {
	virtual(t, func(t *testing.T) {
		s := gitHub(t, 0)
		s.connection += ", pull_requests: true"
		s.transport.(*githubtest.GitHub).Repo("octo/hello").OpenPull("bob", githubtest.IssueSpec{Title: "Old"})
		w := newWorld(t, boardmem.New(), s)
		const stays = "the move is only on the board: the connection tracker has writes.close_pull_requests: off"
		rule := strings.NewReplacer("add_labels: [stale]", "move: done", "on: {", "on: {cards: all, ").Replace(sweepRule)
		require.Contains(t, w.call(http.MethodPost, "apply", api.ApplyBody{File: rule}), "for a pull request, "+stays)
		onlyPulls := w.call(http.MethodPost, "apply", api.ApplyBody{File: strings.Replace(rule, "cards: all", "cards: pull_requests", 1)})
		require.Contains(t, onlyPulls, stays)
		require.NotContains(t, onlyPulls, "for a pull request, ", "the trigger sees no issue")
		w.apply(rule)
		w.call(http.MethodPost, "subscriptions/stale/run", api.RunBody{All: true})
		require.Equal(t, "board_only: partly written to GitHub; "+stays, w.latestWrite(w.firstCard()))
		require.Equal(t, trigger.OutcomePartlyWritten, w.rows(trigger.JobWriteBack, trigger.StateDone)[0].Outcome)
	})
}

func TestW32_AMissingStatusLabelIsCreatedOnce(t *testing.T) {
	virtual(t, func(t *testing.T) {
		s, repo := gitea(t, 14)
		w := newWorld(t, boardmem.New(), s)
		w.apply(withParked)
		w.reconnect("status_labels: status, columns: {open: todo, closed: done, not_planned: dropped}")
		for _, column := range []string{"Parked", "Dropped"} {
			before := len(repo.Labels(t))
			w.apply(strings.Replace(sweepRule, "add_labels: [stale], comment: Inactive.", "move: "+strings.ToLower(column), 1))
			w.call(http.MethodPost, "subscriptions/stale/run", api.RunBody{All: true})
			w.await(fmt.Sprintf("the label of %s on all issues", column), time.Minute, func() bool {
				return !slices.ContainsFunc(w.issues, func(i issue) bool {
					labels, _ := i.read()
					return !slices.Equal(labels, []string{"status/" + column})
				})
			})
			require.Equal(t, "written: written to Gitea", w.latestWrite(w.firstCard()))
			require.Len(t, repo.Labels(t), before+1)
		}
	})
}

func TestAReopenedIssueLosesItsReasonAfterArchiving(t *testing.T) {
	virtual(t, func(t *testing.T) {
		s, repo := gitea(t, 0)
		issue := repo.Open(t, giteatest.Writer, "Old")
		w := newWorld(t, boardmem.New(), s)
		w.apply(strings.Replace(withParked, "name: Parked", "name: Parked, terminal: true", 1))
		w.reconnect("status_labels: status, columns: {open: todo, closed: done, not_planned: dropped}")
		for _, move := range []api.MoveBody{{Column: "dropped"}, {Column: "parked"}} {
			w.call(http.MethodPost, w.firstCard()+"/move", move)
			time.Sleep(settle)
		}
		require.Equal(t, []string{"status/Dropped"}, issue.State(t).Labels)

		issue.Edit(t, giteatest.Writer, giteatest.Object{"state": "open"})
		time.Sleep(2 * settle)
		require.Empty(t, issue.State(t).Labels, "the next closing would count as not planned")
	})
}
