package editplan

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// connected returns a planner with one connection, and the card of an open issue in the column doing.
func connected(provider string) (*Planner, *tracker.Card) {
	columns := []tracker.Column{{ID: "todo"}, {ID: "doing"}, {ID: "done", Terminal: true}, {ID: "dropped", Terminal: true}}
	hook := trigger.Hook{ID: "issues", HookSpec: trigger.HookSpec{
		Provider: provider, BoardID: "work", Repositories: []string{"octo/hello"}, Columns: trigger.HookColumns{Open: "todo", Closed: "done", NotPlanned: "dropped"},
	}}
	*hook.TokenField() = "sealed"
	if provider == "gitea" {
		hook.StatusLabels = "status"
	}
	issue := &tracker.External{Provider: provider, Repo: "octo/hello", URL: hook.ServerURL() + "/octo/hello/issues/1"}
	boards := map[string]*tracker.Board{"work": {ID: "work", BoardSpec: tracker.BoardSpec{Columns: columns}}}
	return &Planner{Boards: boards, Hooks: []trigger.Hook{hook}}, &tracker.Card{BoardID: "work", ColumnID: "doing", External: issue}
}

func TestAPlanHasTheEffectiveEditAndLeavesTheCardAlone(t *testing.T) {
	t.Parallel()
	planner, card := connected("gitea")
	card.Upstream.Facts = map[string]tracker.Fact{}
	before := card.Clone()
	plan, err := planner.Plan(card, &trigger.CardAction{AddLabels: []string{"Status/Dropped", "kind/bug"}, Lock: new(true)}, "")
	require.NoError(t, err)
	assert.Equal(t, "dropped", plan.After.ColumnID)
	assert.Equal(t, []string{"kind/bug"}, plan.After.Labels)
	writes := []Write{{Field: WriteStatus, Value: createdStatus}, {Field: WriteState, Value: StateClosed}}
	assert.Equal(t, MovePlan{Writes: writes, Closes: true, MayClose: true}, plan.Move)
	assert.True(t, plan.Locks)
	assert.Equal(t, before, card)

	_, err = planner.Plan(card, &trigger.CardAction{AddLabels: []string{"status/done", "status/dropped"}}, "")
	require.ErrorContains(t, err, "only one")
}

func TestWhatThePlannerCannotSeeMayClose(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*Planner, *tracker.Card){
		"a project's workflow": func(p *Planner, _ *tracker.Card) {
			p.Hooks[0].Project = "https://github.com/orgs/octo/projects/1"
			p.Follows = map[string]*trigger.HookFollow{"issues": {Project: p.Hooks[0].Project, ProjectID: "1", Statuses: []trigger.HookStatus{{ID: "1", Column: "done"}}}}
		},
		"a repository that may be renamed": func(_ *Planner, card *tracker.Card) { card.External.Repo = "octo/other" },
	} {
		planner, card := connected("github")
		change(planner, card)
		plan, err := planner.Plan(card, &trigger.CardAction{Move: "Done"}, "")
		require.NoError(t, err)
		assert.False(t, plan.Move.Closes, name)
		assert.True(t, plan.Move.MayClose, name)
	}

	planner, card := connected("linear")
	assert.True(t, planner.Connections("")[0].PlanMove(card, "dropped", false).MayClose, "statuses that were not read")
}

func TestRewriteTurnsStatusLabelsIntoAMove(t *testing.T) {
	t.Parallel()
	planner, _ := connected("gitea")
	n := planner.Connections("work")[0]
	for _, c := range []struct {
		action trigger.CardAction
		want   Rewritten
	}{
		{trigger.CardAction{AddLabels: []string{"status/done"}}, Rewritten{CardAction: &trigger.CardAction{Move: "done"}, MoveField: "add_labels"}},
		{trigger.CardAction{Move: "doing", AddLabels: []string{"status/done"}}, Rewritten{CardAction: &trigger.CardAction{Move: "doing"}, MoveField: "move", Overridden: "done"}},
		{trigger.CardAction{RemoveLabels: []string{"status/doing"}}, Rewritten{CardAction: &trigger.CardAction{Move: "todo"}, MoveField: "remove_labels", From: []string{"doing"}}},
	} {
		assert.Equal(t, c.want, n.Rewrite(&c.action))
	}
	assert.Equal(t, "add_labels", n.Rewrite(&trigger.CardAction{AddLabels: []string{"status/${card.title}"}}).MoveField)
	plain := &trigger.CardAction{AddLabels: []string{"kind/done", "status/unknown"}}
	assert.Same(t, plain, n.Rewrite(plain).CardAction)
}

func TestAClosingStatusNeedsATerminalColumn(t *testing.T) {
	t.Parallel()
	planner, _ := connected("linear")
	n := planner.Connections("work")[0]
	require.Equal(t, n.Board.Columns, n.WithTerminals())
	n.Follow = &trigger.HookFollow{Statuses: []trigger.HookStatus{{ID: "1", Column: "todo", Reopens: true}, {ID: "2", Column: "doing"}}}
	marked := &tracker.Board{BoardSpec: tracker.BoardSpec{Columns: n.WithTerminals()}}
	require.True(t, marked.IsTerminal("doing"))
	require.False(t, marked.IsTerminal("todo"))
	require.False(t, n.Board.IsTerminal("doing"), "the board is not changed")
}

func TestACardsHookServesItsRepository(t *testing.T) {
	t.Parallel()
	planner, card := connected("github")
	writing := planner.Hooks[0]
	listening := writing
	listening.Token = ""
	elsewhere := writing
	elsewhere.Repositories = []string{"octo/other"}
	hooks := []trigger.Hook{elsewhere, listening, writing}
	for i := range hooks {
		assert.Same(t, &hooks[i], HookOf(hooks[:i+1], card.Snapshot()))
	}
	assert.Nil(t, HookOf(hooks, &tracker.Snapshot{BoardID: "work"}), "a local card")
}

func TestAPullRequestThatWasNotMergedGetsNoStatusLabel(t *testing.T) {
	t.Parallel()
	statuses := []trigger.HookStatus{{ID: "1", Column: "doing"}, {ID: "2", Column: "dropped"}}
	m := &Mapping{BoardID: "work", OpenColumn: "todo", ClosedColumn: "done", NotPlannedColumn: "dropped", StatusIsLabel: true}
	m.Project = &trigger.HookFollow{Statuses: statuses}
	for status, want := range map[string][]Write{"": nil, "2": nil, "1": {{Field: WriteStatus}}} {
		card := &tracker.Card{BoardID: "work", ColumnID: "dropped", External: &tracker.External{Provider: "gitea", PullRequest: true}}
		card.Upstream.Facts = map[string]tracker.Fact{FactState: {Value: StateClosed}, FactReason: {Value: StateNotPlanned}, m.StatusKey(): {Value: status}}
		assert.Equal(t, want, m.UnsentMove(card), status)
	}
}
