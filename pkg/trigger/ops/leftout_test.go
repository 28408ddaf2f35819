package ops_test

import (
	"context"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

type acceptAll struct{}

func (acceptAll) Launch(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
	return trigger.Launched{}, nil
}

// The bulk preview and the worker agree on whether the card of an old event still matches.
func TestW6_PreviewAndWorkerAgreeOnTheCard(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		usedRev int64
		when    string
		message bool
		matches bool
	}{
		"the event's label was consumed": {usedRev: 5, matches: true},
		"an earlier label was consumed":  {usedRev: 2},
		"a message needs no label":       {usedRev: 2, message: true, matches: true},
		"when reads the card before":     {usedRev: 5, when: `event.before.column == "todo"`, matches: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx := t.Context()
			w := &waiting{Store: boardmem.New()}
			require.NoError(t, w.Bots().Save(ctx, &trigger.Bot{TenantID: "acme", ID: "fixer~aaaaaa", Revision: 1, BotSpec: trigger.BotSpec{ForMembers: !c.message}}))
			require.NoError(t, w.Subscriptions().Save(ctx, &trigger.Subscription{
				TenantID: "acme", ID: "ship~aaaaaa", Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{
					BotID: "fixer~aaaaaa", On: trigger.EventFilter{To: "ready"}, If: trigger.Conditions{LabelsAll: []string{"docs"}}, When: c.when,
				},
			}))
			require.NoError(t, w.CardsWrite(ctx, tracker.CardWrite{Next: &tracker.Card{
				TenantID: "acme", ID: "card-1", Incarnation: "i", Rev: 1, LastWrite: "w", ColumnID: "ready",
				Labelings: []tracker.Labeling{{Label: "docs", Rev: c.usedRev, UsedBy: "another row"}},
			}})[0])
			id := w.row(t, trigger.StateFailed, 2*time.Hour, func(e *trigger.Effect) {
				then := tracker.Card{Incarnation: "i", ColumnID: "ready", Labels: []string{"docs"}, Labelings: []tracker.Labeling{{Label: "docs", Rev: 5}}}
				e.Event.Source = trigger.SourceBoard
				e.Event.BoardEvent = tracker.BoardEvent{
					Kind: tracker.KindMoved, At: e.UpdatedAt, CardID: "card-1", ToColumn: "ready", Before: &tracker.Snapshot{ColumnID: "todo"}, After: then.Snapshot(),
				}
			})
			board := engine.NewBoard(w, zerolog.Nop())

			preview, err := ops.NewDeadLetters(w, board, zerolog.Nop()).BulkDryRun(ctx, ops.BulkParams{
				TenantID: "acme", Action: trigger.ActionReplay, Filter: trigger.EffectFilter{State: trigger.StateFailed}, By: "ann", Matching: true,
			})
			require.NoError(t, err)
			require.Equal(t, c.matches, preview.LeftOut == 0)

			row, err := w.EffectGet(ctx, "acme", id)
			require.NoError(t, err)
			result := (&engine.Evaluator{Board: board, Store: w, Config: w, Launcher: acceptAll{}}).Evaluate(ctx, row)
			require.Equal(t, c.matches, result.Outcome != trigger.OutcomeNoLongerMatches, "%+v", result)
		})
	}
}
