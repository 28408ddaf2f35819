package enginetest

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// judgeLeave: a cancelled launch never started its bot, each departure is a later change by somebody
// else, and no run goes on unstopped after a person took its card back.
func (s *simulation) judgeLeave(row *trigger.Effect) error {
	later := func(is func(e *tracker.BoardEvent) bool) bool {
		return slices.ContainsFunc(s.store.ledger.changes, func(d durable) bool {
			e := &d.event
			return d.card == row.CardID && e.After.Incarnation == row.Event.After.Incarnation && e.CardRev > row.CardRev && is(e)
		})
	}
	if sent := s.bots.sent[row.IdempotencyKey()]; row.Outcome == trigger.OutcomeCardLeft && sent != nil && sent.started > 0 {
		return fmt.Errorf("W6: %s was cancelled, and its bot has started", row.ID)
	}
	if row.Left != nil && row.Left.How != trigger.LeftByDeletion && !later(func(e *tracker.BoardEvent) bool {
		return e.At.Equal(row.Left.At) && e.Actor == row.Left.By && (e.Actor.Kind == tracker.ActorHuman || e.Actor.ID == "tidy")
	}) {
		return fmt.Errorf("W6: the card of %s has not left as it says: %+v", row.ID, row.Left)
	}
	goesOn := row.SubscriptionID == "flow" && row.State == trigger.StateRunning && row.Run.StopAt.IsZero()
	if goesOn && !s.disabled["flow"] && len(row.History) == 0 && later(func(e *tracker.BoardEvent) bool {
		return e.Actor.Kind == tracker.ActorHuman && (e.Kind == tracker.KindDeleted || e.Kind == tracker.KindMoved && (e.ToColumn == "open" || e.ToColumn == "done"))
	}) {
		return fmt.Errorf("W6: %s was not stopped, and its card was taken back", row.ID)
	}
	return nil
}

// missingStops is a store whose search for due rows misses each row that owes a stop, until that row is old enough.
type missingStops struct {
	trigger.Store
	missedFor time.Duration
}

func (s missingStops) EffectsUnannounced(ctx context.Context, due time.Time, limit int) ([]trigger.Effect, error) {
	rows, err := s.Store.EffectsUnannounced(ctx, due, limit)
	isMissed := func(row trigger.Effect) bool { return row.OwesStop() && s.Now().Sub(row.UpdatedAt) < s.missedFor }
	return slices.DeleteFunc(rows, isMissed), err
}

// W6 promises that a run is told to stop, but names no time. The announcer sends the stop in its next round, and a read
// may miss the row once. So a simulation has to wait for a stop that is owed, and fails only if that stop never comes.
func TestW6_ASimulationWaitsForAStopThatIsOwed(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	missStops := func(missedFor time.Duration) func(*simulation) {
		return func(s *simulation) { s.store.Store = missingStops{s.store.Store, missedFor} }
	}
	const firstSeed uint64 = 6245184841505887860 // its card is taken back in the last second
	for seed := firstSeed; seed < firstSeed+200; seed++ {
		history := drawHistory(seed)
		_, err := simulate(t, history)
		require.NoError(t, err, "seed %d", seed)
		if _, err = simulate(t, history, missStops(365*24*time.Hour)); err == nil {
			continue // no running card is taken back
		}
		require.ErrorContains(t, err, "does not come to rest", "seed %d", seed)
		_, err = simulate(t, history, missStops(10*time.Second))
		require.NoError(t, err, "seed %d", seed)
		return
	}
	t.Fatal("no history takes a running card back")
}
