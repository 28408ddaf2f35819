package api

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestBoardView(t *testing.T) {
	t.Parallel()
	b := start(t)
	for name, spec := range map[string]trigger.SubscriptionSpec{
		"ship":   {If: trigger.Conditions{Columns: []string{"done"}, LabelsAll: []string{"ship-it"}}, Consume: []string{"ship-it"}},
		"docs":   {If: trigger.Conditions{LabelsAll: []string{"docs"}}},
		"other":  {On: trigger.EventFilter{BoardID: "elsewhere", To: "todo"}},
		"off":    {On: trigger.EventFilter{To: "todo"}, Disabled: true},
		"clock":  {On: trigger.EventFilter{Schedule: "0 9 * * *"}},
		"failed": {On: trigger.EventFilter{Kinds: []tracker.Kind{trigger.KindEffectFailed}}},
	} {
		spec.BotID, spec.Args = servertest.BotID, map[string]string{"token": "s3cret"}
		require.NoError(t, b.Mem.Subscriptions().Save(t.Context(), &trigger.Subscription{TenantID: "acme", ID: name, Revision: 1, SubscriptionSpec: spec}))
	}
	require.NoError(t, b.Mem.Subscriptions().Save(t.Context(), &trigger.Subscription{
		TenantID: "acme", ID: "held", Revision: 1, Paused: true, SubscriptionSpec: trigger.SubscriptionSpec{BotID: servertest.BotID, On: trigger.EventFilter{To: "todo"}},
	}))
	editor := b.role(t, trigger.RoleEditor, "acme", "ed")
	label := func(labels ...string) func(*tracker.Card) { return func(c *tracker.Card) { c.Labels = labels } }
	b.newCard(t, "lacks", label("bug"), func(c *tracker.Card) { c.ColumnID = "done" })
	b.newCard(t, "ships", label("ship-it"))
	for i := range 120 {
		b.newCard(t, fmt.Sprintf("c%03d", i))
	}
	moved := as[Card](t, 200, b.post(t, editor, acme+"/cards/ships/move", `{"column":"done"}`))
	servertest.Recv(t, b.Launched)
	servertest.Recv(t, b.Settled)

	change := as[ChangeResult](t, 200, b.get(t, editor, fmt.Sprint(acme, "/cards/ships/changes/", moved.Rev)))
	require.True(t, change.Read)
	require.Len(t, change.Effects, 1)
	require.Equal(t, trigger.OutcomeLaunched, change.Effects[0].Outcome)
	require.False(t, as[ChangeResult](t, 200, b.get(t, editor, acme+"/cards/ships/changes/99")).Read)

	v := as[BoardView](t, 200, b.get(t, editor, acme+"/boards/issues/view"))
	todo, done := v.Columns[0], v.Columns[1]
	require.Equal(t, 120, todo.Count)
	require.Len(t, todo.Cards, 100)
	require.Equal(t, []string{"held"}, todo.Triggers)
	require.Equal(t, []string{"ship"}, done.Triggers)
	require.Len(t, v.Triggers, 3)
	for _, trigger := range v.Triggers {
		require.Equal(t, trigger.Name == "docs", trigger.Everywhere, trigger.Name)
		require.Equal(t, trigger.Name == "held", trigger.OnHold, trigger.Name)
		require.Empty(t, trigger.Args)
	}
	require.Len(t, done.Cards, 2)
	require.Equal(t, []string{"ship-it"}, done.Cards[0].Lacks.Condition.Lacks)
	require.Equal(t, "ship", done.Cards[1].Run.Subscription)
	require.Nil(t, done.Cards[1].Lacks)

	require.Len(t, as[BoardView](t, 200, b.get(t, editor, acme+"/boards/issues/view?long=todo")).Columns[0].Cards, 120)
	found := as[BoardView](t, 200, b.get(t, editor, acme+"/boards/issues/view?text=CARD+c11")).Columns[0]
	require.Len(t, found.Cards, 10)
	one := as[BoardView](t, 200, b.get(t, editor, acme+"/boards/issues/view?cards=ships"))
	require.Empty(t, one.Columns[0].Cards)
	require.Equal(t, done.Cards[1], one.Columns[1].Cards[0])
}

// A board whose cards have very much text shows fewer of them, and still counts all.
func TestBoardViewIsBounded(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	b := setup(t)
	labels := make([]string, tracker.LabelsMax)
	for i := range labels {
		labels[i] = fmt.Sprintf("%0*d", tracker.LabelMaxBytes, i)
	}
	const n = 250 // 6 MB
	for i := range n {
		b.newCard(t, fmt.Sprintf("c%03d", i), func(c *tracker.Card) { c.Labels = labels })
	}
	viewer := b.role(t, trigger.RoleViewer, "acme", "v")
	v := as[BoardView](t, 200, b.get(t, viewer, acme+"/boards/issues/view?long=todo"))
	require.Equal(t, n, v.Columns[0].Count)
	require.Len(t, v.Columns[0].Cards, 168, "4 MB")
	v = as[BoardView](t, 200, b.get(t, viewer, acme+"/boards/issues/view?text=card"))
	require.Len(t, v.Columns[0].Cards, 168, "4 MB")
	require.True(t, v.Partial)
	require.False(t, as[BoardView](t, 200, b.get(t, viewer, acme+"/boards/issues/view?text=nothing")).Partial)

	// The column that is asked for has its cards, however large those before it are.
	for i := range 5 {
		b.newCard(t, fmt.Sprint("a", i), func(c *tracker.Card) {
			c.Position, c.BotArgs = "01", map[string]string{"a": strings.Repeat("x", 1<<20)}
		})
	}
	second := v.Columns[1].ID
	b.newCard(t, "small", func(c *tracker.Card) { c.ColumnID = second })
	require.Empty(t, as[BoardView](t, 200, b.get(t, viewer, acme+"/boards/issues/view")).Columns[1].Cards)
	require.Len(t, as[BoardView](t, 200, b.get(t, viewer, acme+"/boards/issues/view?long="+second)).Columns[1].Cards, 1)
}

// A board reports what needs a person.
func TestBoardSums(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.newCard(t, "c1")
	for i, state := range []trigger.State{trigger.StateRunning, trigger.StateFailed, trigger.StateReconcile, trigger.StateHeld, trigger.StateRunning} {
		b.rowIn(t, int64(1+i), state, func(e *trigger.Effect) {
			e.CardID, e.Event.BoardID = "c1", "issues"
			e.UpdatedAt = time.Now()
			if i == 4 {
				e.Run = &trigger.Run{State: trigger.RunNeedsInput}
			}
			if state == trigger.StateHeld {
				e.Reason = trigger.ReasonApproval
			}
		})
	}
	b.rowIn(t, 9, trigger.StateFailed, func(e *trigger.Effect) { e.Event.BoardID = "another" })
	v := as[BoardView](t, 200, b.get(t, b.token(t, "acme"), acme+"/boards/issues/view"))
	require.Equal(t, 1, v.Sums.Running)
	require.Equal(t, 3, v.Sums.Asks)
	require.Equal(t, 1, v.Sums.Failed)
	require.Equal(t, trigger.RunNeedsInput, v.Columns[0].Cards[0].Run.Run.State, "what goes on comes first")
}
