package convert

import (
	"cmp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

var (
	today  = time.Date(2027, time.March, 1, 0, 0, 0, 0, time.UTC)
	boards = map[string]*tracker.Board{"work": {ID: "work", BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "open"}, {ID: "done", Terminal: true}}}}}
)

// item is an issue or a pull request. By default, it is an open issue of 2025 that has been quiet for 400 days.
type item struct {
	pull, draft, locked, closed             bool
	labels, assignee, milestone, kind, repo string
	quietDays, movedDaysAgo                 float64
}

func (i item) card() *tracker.Card {
	card := &tracker.Card{
		ID: "card", BoardID: "work", ColumnID: "open", Locked: i.locked,
		External:  &tracker.External{Repo: cmp.Or(i.repo, "octo/HELLO"), PullRequest: i.pull},
		Labels:    strings.Fields(i.labels),
		Assignees: strings.Fields(i.assignee),
		Planning:  tracker.Planning{Milestone: i.milestone, Type: i.kind},
		OpenedAt:  today.AddDate(-2, 0, 0),
		ActiveAt:  today.Add(-lengthOf(cmp.Or(i.quietDays, 400))),
	}
	if i.pull {
		card.PullRequest = tracker.PullFields{Base: "main", Draft: i.draft}
	}
	if i.closed {
		card.ColumnID = "done"
	}
	if i.movedDaysAgo > 0 {
		card.Moves = []tracker.Move{{Column: card.ColumnID, At: today.Add(-lengthOf(i.movedDaysAgo))}}
	}
	return card
}

// selects reports whether a sweep or a timer whose name has a prefix acts on an item today.
func (o outcome) selects(t *testing.T, prefix string, i item) bool {
	t.Helper()
	card := i.card()
	for _, name := range o.names {
		if !strings.HasPrefix(name, prefix) || o.specs[name].Disabled {
			continue
		}
		e := &trigger.Event{BoardEvent: tracker.BoardEvent{At: today, After: card.Snapshot()}}
		selected, err := o.matcher(t, name).WithBoards(boards).Selects(e, card)
		require.NoError(t, err)
		if selected {
			return true
		}
	}
	return false
}

func TestStale_SelectsTheItemsOfTheAction(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		version, with, trigger string
		taken, spared          item
	}{
		{"v9", "", "warn", item{quietDays: 61, pull: true, draft: true}, item{quietDays: 59}},
		{"v9", "", "warn", item{milestone: "a", assignee: "ana"}, item{labels: "stale"}},
		{"v9", "", "warn", item{}, item{repo: "octo/other"}},
		{"v9", "", "warn", item{}, item{closed: true}},
		{"v9", "", "warn", item{}, item{locked: true}},
		{"v9", "days-before-stale: -1, days-before-pr-stale: 1.5", "warn", item{pull: true, quietDays: 1.6}, item{}},
		{"v7", "days-before-stale: 1.5", "warn", item{quietDays: 1.6}, item{quietDays: 1.4}},
		{"v6", "days-before-stale: 1.5", "warn", item{quietDays: 1.4}, item{quietDays: 0.9}},
		{"v3", "stale-pr-message: a", "warn", item{pull: true}, item{}},
		{"v1", "stale-issue-message: a, exempt-issue-label: 'a,b'", "warn", item{labels: "a"}, item{labels: "a,b"}},
		{"v9", "exempt-issue-labels: 'a, B'", "warn", item{pull: true, labels: "b"}, item{labels: "b"}},
		{"v9", "only-labels: 'a,b', only-pr-labels: c", "warn", item{pull: true, labels: "c"}, item{labels: "a c"}},
		{"v9", "any-of-labels: 'a,b'", "warn", item{labels: "b"}, item{}},
		{"v9", "exempt-milestones: a, exempt-issue-milestones: B", "warn", item{milestone: "a"}, item{milestone: "b"}},
		{"v9", "exempt-all-milestones: true, exempt-all-pr-milestones: false", "warn", item{pull: true, milestone: "a"}, item{milestone: "a"}},
		{"v9", "exempt-assignees: 'Ana,cy'", "warn", item{assignee: "bo"}, item{assignee: "ana"}},
		{"v9", "exempt-all-assignees: true", "warn", item{}, item{assignee: "ana"}},
		{"v9", "include-only-assigned: true", "warn", item{assignee: "ana"}, item{}},
		{"v9", "exempt-draft-pr: true", "warn", item{pull: true}, item{pull: true, draft: true}},
		{"v9", "ignore-issue-updates: true, start-date: 2025-01-01", "warn", item{quietDays: 1}, item{pull: true, quietDays: 1}},
		{"v10.3.0", "only-issue-types: Bug", "warn", item{kind: "bug"}, item{pull: true}},
		{"v10.4.0", "only-issue-types: Bug", "warn", item{pull: true}, item{kind: "task"}},
		{"v9", "days-before-close: 2.9", "close", item{labels: "stale", quietDays: 2.1}, item{labels: "stale", quietDays: 1.9}},
		{"v9", "days-before-stale: -1", "close", item{labels: "stale"}, item{}},
		{"v9", "days-before-close: 0, days-before-pr-close: -1", "close", item{labels: "stale"}, item{labels: "stale", pull: true}},
		{"v9", "exempt-issue-labels: a", "close", item{labels: "stale"}, item{labels: "stale a"}},
		{"v9", "close-issue-label: gone", "reopened", item{labels: "gone"}, item{labels: "gone", closed: true}},
		{"v6", "exempt-issue-labels: a", "exempt", item{labels: "stale a"}, item{labels: "stale"}},
	} {
		o := runStep(t, "actions/stale@"+c.version, c.with)
		require.True(t, o.selects(t, "stale-"+c.trigger, c.taken), "%+v", c)
		require.False(t, o.selects(t, "stale-"+c.trigger, c.spared), "%+v", c)
	}
}

func TestStale_ClearsAndClosesAsItsVersionDoes(t *testing.T) {
	t.Parallel()
	clears := func(version string, kind tracker.Kind, before, after string) bool {
		o := runStep(t, "actions/stale@"+version, "exempt-issue-labels: pinned")
		fires, err := o.matcher(t, "stale-clear-issues").Match(&trigger.Event{Source: trigger.SourceBoard, BoardEvent: tracker.BoardEvent{
			Kind: kind, CardID: "card", BoardID: "work", Actor: tracker.Actor{Kind: tracker.ActorHuman},
			Before: item{labels: before}.card().Snapshot(), After: item{labels: after}.card().Snapshot(),
		}})
		require.NoError(t, err)
		return fires
	}
	require.True(t, clears("v4", tracker.KindCommented, "stale", "stale"))
	require.False(t, clears("v4", tracker.KindEdited, "stale", "stale"))
	require.True(t, clears("v5", tracker.KindEdited, "stale", "stale"))
	require.False(t, clears("v9", tracker.KindLabeled, "", "stale"))
	require.False(t, clears("v9", tracker.KindLabeled, "stale", "stale pinned"))
	require.True(t, clears("v9", tracker.KindUnlabeled, "stale pinned", "stale"))

	require.Equal(t, []string{"stale-warn-issues", "stale-close-issues"}, runStep(t, "actions/stale@v2", "stale-issue-message: a").names)
	require.Equal(t, "done", runStep(t, "actions/stale@v5", "").specs["stale-close-issues"].Do.Move)
	require.Equal(t, "dropped", runStep(t, "actions/stale@v6", "").specs["stale-close"].Do.Move)
}

func TestLock_SelectsTheItemsOfTheAction(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		version, with string
		taken, spared item
	}{
		{"v6", "", item{pull: true}, item{locked: true}},
		{"v6", "issue-inactive-days: 9", item{quietDays: 10}, item{pull: true, quietDays: 364}},
		{"v6", "issue-lock-inactive-days: 9", item{quietDays: 366}, item{quietDays: 10}},
		{"v2", "issue-lock-inactive-days: 9, issue-exclude-labels: a", item{quietDays: 10}, item{labels: "a"}},
		{"v6", "process-only: 'prs, discussions'", item{pull: true}, item{}},
		{"v6", `exclude-any-issue-labels: 'a, "b"'`, item{}, item{labels: "b"}},
		{"v6", "include-all-issue-labels: 'a,b', include-any-issue-labels: c", item{labels: "a b"}, item{labels: "a c"}},
		{"v6", "exclude-issue-created-before: 2025-01-01, exclude-pr-created-before: 2026-01-01", item{}, item{pull: true}},
		{"v6", "exclude-issue-created-after: 2026-01-01, exclude-pr-created-after: 2025-01-01", item{}, item{pull: true}},
		{"v6", "exclude-issue-created-between: 2020/2021, exclude-pr-created-between: 2025/2026", item{}, item{pull: true}},
	} {
		o := runStep(t, "dessant/lock-threads@"+c.version, c.with)
		require.False(t, o.selects(t, "lock", c.taken), "it is open: %+v", c)
		c.taken.closed = true
		c.spared.closed = true
		require.True(t, o.selects(t, "lock", c.taken), "%+v", c)
		require.False(t, o.selects(t, "lock", c.spared), "%+v", c)
	}
}

func TestEachScheduleGetsItsSweep(t *testing.T) {
	t.Parallel()
	o := run(t, "", workflowOf(`{schedule: [{cron: "0 1 * * MON"}, {cron: "*/30 2 * * *", timezone: Europe/Berlin}]}`, "actions/stale@v9", ""))
	require.Equal(t, []string{"stale-warn", "stale-warn-2", "stale-clear", "stale-close"}, o.names)
	require.Equal(t, "*/30 2 * * *", o.specs["stale-warn-2"].On.Schedule)
	require.Equal(t, "Europe/Berlin", o.specs["stale-warn-2"].On.Zone)
}

// The action counts from the last update, which a stale rule's close is.
func TestLock_WaitsAfterARuleHasClosed(t *testing.T) {
	t.Parallel()
	o := runStep(t, "dessant/lock-threads@v6", "issue-inactive-days: 30")
	require.False(t, o.selects(t, "lock", item{closed: true, movedDaysAgo: 29}))
	require.True(t, o.selects(t, "lock", item{closed: true, movedDaysAgo: 31}))
}
