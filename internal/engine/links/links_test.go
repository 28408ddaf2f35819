package links_test

import (
	"context"
	"fmt"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// linkedFaults is a faults that finds cards by their links.
type linkedFaults struct{ *enginetest.Faults }

func (f linkedFaults) CardsLinked(ctx context.Context, tenantID, key string) ([]string, error) {
	return enginetest.UnlessDead(f.Faults, func() ([]string, error) { return f.Store.CardsLinked(ctx, tenantID, key) })
}

// monitoring returns a replica on which check.down creates a card with a link, and check.up finishes it.
// Its log has an event for each state.
func monitoring(t *testing.T, store trigger.Store, states ...string) *enginetest.Replica {
	t.Helper()
	r := enginetest.NewReplica(store, "r1", enginetest.AcceptsAll)
	require.NoError(t, store.Boards().Save(t.Context(), enginetest.WorkBoard()))
	for name, action := range map[string]*trigger.CardAction{
		"down": {Create: &trigger.NewCard{BoardID: "b1", Title: "${event.data}", Links: []string{"check:web"}}},
		"up":   {Move: "done"},
	} {
		r.Subscribe(t, enginetest.Tenant, name, "", "", func(s *trigger.Subscription) {
			s.If = trigger.Conditions{}
			s.On.Kinds = []tracker.Kind{tracker.Kind("check." + name)}
			s.Do = action
		})
	}
	for n, state := range states {
		event := trigger.CustomEvent{ID: strconv.Itoa(n), Kind: tracker.Kind("check." + state), Card: "check:web", Data: fmt.Append(nil, n)}
		_, err := r.Events.Send(t.Context(), engine.SendParams{TenantID: enginetest.Tenant, Event: event, Actor: enginetest.Mona, CardOptional: true})
		require.NoError(t, err)
	}
	return r
}

// columnsByTitle returns the column of each card that has the link of monitoring.
func columnsByTitle(t *testing.T, store trigger.Store) map[string]string {
	t.Helper()
	cards, err := links.Links{Store: store}.Cards(t.Context(), enginetest.Tenant, "check:web")
	require.NoError(t, err)
	columns := make(map[string]string)
	for _, card := range cards {
		require.NotContains(t, columns, card.Title)
		columns[card.Title] = card.ColumnID
	}
	return columns
}

// The first event precedes every card, so it must not finish one, however often its batch is repeated.
func TestE8_CrashAtEveryStep(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for n, died := 0, true; died; n++ {
		synctest.Test(t, func(t *testing.T) {
			store := boardmem.New()
			dying := linkedFaults{&enginetest.Faults{Store: store}}
			r := monitoring(t, dying, "up", "down", "down", "up", "down")
			seen := 0
			dying.SetCut(enginetest.DieAt(t, n, &seen))
			stop := r.StartAll(t)
			enginetest.Pass(10 * time.Second)
			stop()
			died = seen > n
			enginetest.NewReplica(store, "r2", enginetest.AcceptsAll).StartAll(t)
			enginetest.Pass(enginetest.TakenOver)
			require.Equal(t, map[string]string{"1": "done", "4": "open"}, columnsByTitle(t, store), "step %d", n)
		})
	}
}

// stalledHeads returns the head as it was, like a replica that has stalled since it read it.
type stalledHeads struct {
	trigger.Heads
	head trigger.Head
}

func (s stalledHeads) HeadGet(context.Context, string) (*trigger.Head, error) { return &s.head, nil }

func TestE8_AStalledTailFindsNoLaterCard(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		store := boardmem.New()
		r := monitoring(t, store, "up", "down")
		head, err := store.HeadGet(t.Context(), enginetest.Tenant)
		require.NoError(t, err)
		r.StartAll(t)
		enginetest.Pass(time.Minute)
		stalled := enginetest.NewReplica(store, "r2", enginetest.AcceptsAll)
		stalled.Tail.Heads = stalledHeads{store, *head}
		_, err = stalled.Tail.Drain(t.Context(), enginetest.Tenant)
		require.NoError(t, err)
		enginetest.Pass(time.Minute)
		require.Equal(t, map[string]string{"1": "open"}, columnsByTitle(t, store))
	})
}

// slowCreation is a store that takes a second to write a card.
type slowCreation struct{ *boardmem.Store }

func (s slowCreation) CardsWrite(ctx context.Context, writes ...tracker.CardWrite) []error {
	time.Sleep(time.Second)
	return s.Store.CardsWrite(ctx, writes...)
}

// No event waits for an action that awaits approval, so several of them can be released together.
func TestE8_ActionsThatAreReleasedTogetherCreateOneCard(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		store := slowCreation{boardmem.New()}
		r := monitoring(t, store, "down", "down", "down")
		r.Edit(t, "down", func(s *trigger.Subscription) { s.Approve = true })
		r.Drain(t, enginetest.Tenant)
		for _, row := range r.Rows(t, enginetest.Tenant) {
			_, err := r.Dead.Decide(t.Context(), trigger.Decision{TenantID: enginetest.Tenant, EffectID: row.ID, Action: trigger.ActionRelease, By: "mona"})
			require.NoError(t, err)
		}
		r.StartAll(t)
		enginetest.Pass(time.Minute)
		require.Equal(t, map[string]string{"0": "open"}, columnsByTitle(t, store))
		require.Equal(t, map[trigger.State]int{trigger.StateDone: 3}, r.States(t))
	})
}

func TestE8_AReleasedActionWaitsForNoPausedOne(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		store := boardmem.New()
		r := monitoring(t, store, "down", "down")
		r.PauseSub(t, "down")
		r.StartAll(t)
		enginetest.Pass(time.Second)
		second := trigger.EventID(enginetest.Tenant, 2)
		r.Decide(t, trigger.PoisonID(second), trigger.ActionRelease)
		r.Decide(t, trigger.EffectID(second, "down"), trigger.ActionRelease)
		require.Equal(t, map[string]string{"1": "open"}, columnsByTitle(t, store))
		r.ResumeSub(t, "down")
		enginetest.Pass(time.Minute)
		require.Equal(t, map[string]string{"1": "open"}, columnsByTitle(t, store))
	})
}

func TestE8_ASlowTailMakesNoEventInvalid(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := monitoring(t, boardmem.New(), "down")
		send := func(ctx context.Context, link string) error {
			event := trigger.CustomEvent{ID: link, Kind: "check.up", Card: link}
			_, err := r.Events.Send(ctx, engine.SendParams{TenantID: enginetest.Tenant, Event: event, Actor: enginetest.Mona})
			return err
		}
		var invalid *tracker.FieldError
		err := send(t.Context(), "check:web")
		require.ErrorContains(t, err, "not matched yet")
		require.NotErrorAs(t, err, &invalid)

		impatient, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		require.ErrorIs(t, send(impatient, "check:web"), context.DeadlineExceeded)

		r.Drain(t, enginetest.Tenant)
		require.ErrorAs(t, send(t.Context(), "check:mail"), &invalid)
		require.NoError(t, send(t.Context(), "check:web"))
	})
}
