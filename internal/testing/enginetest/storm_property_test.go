package enginetest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest/intercept"
	"github.com/triggerd/triggerd/internal/testing/exceptions"
	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// shaky is a store whose writes fail at random, before or after they are applied.
type shaky struct {
	trigger.Store
	r  *rand.Rand
	on bool
}

var errShaken = errors.New("shaken")

func (s *shaky) do(write func() error) error {
	switch {
	case !s.on || s.r.IntN(6) > 0:
		return write()
	case s.r.IntN(2) == 0:
		return errShaken
	}
	return errors.Join(write(), errShaken)
}

func (s *shaky) EffectMaterialize(ctx context.Context, tenantID string, rows []trigger.Effect) (refs []trigger.EffectRef, err error) {
	err = s.do(func() (err error) { refs, err = s.Store.EffectMaterialize(ctx, tenantID, rows); return err })
	return refs, err
}

func (s *shaky) EffectUpdateMany(ctx context.Context, rows []trigger.Effect, step trigger.Step) (n int, err error) {
	err = s.do(func() (err error) { n, err = s.Store.EffectUpdateMany(ctx, rows, step); return err })
	return n, err
}

func (s *shaky) Subscriptions() trigger.Table[trigger.Subscription] {
	return intercept.Table(s.Store.Subscriptions(), func(_ context.Context, call, _ string, do func() error) error {
		if call != "Save" {
			return do()
		}
		return s.do(do)
	})
}

func (s *shaky) HeadUpdate(ctx context.Context, have, next *trigger.Head, wait time.Duration) (ok bool, err error) {
	err = s.do(func() (err error) { ok, err = s.Store.HeadUpdate(ctx, have, next, wait); return err })
	return ok, err
}

// history is one random history of a subscription under the storm guard.
type history struct {
	*Replica
	store   *shaky
	tails   [2]*engine.Tail
	r       *rand.Rand
	events  int64
	givenUp int64 // the seq up to which a discard was asked for
	said    []string
}

func newHistory(t *testing.T, seed uint64) *history {
	t.Helper()
	r := rand.New(rand.NewPCG(seed, 7))
	store := &shaky{Store: boardmem.New(), r: r}
	h := &history{Replica: NewReplica(store, "r1", nil), store: store, r: r}
	_, err := store.HeadLift(t.Context(), Tenant)
	require.NoError(t, err)
	limit := 1 + r.IntN(4)
	h.Subscribe(t, Tenant, "s1", "bot", "bug", func(s *trigger.Subscription) { s.MaxPerMinute = &limit })
	for i := range h.tails {
		h.newTail(i)
	}
	return h
}

// newTail has a process die and another one start.
func (h *history) newTail(i int) {
	h.tails[i] = NewReplica(h.store, "r1", nil).Tail
	h.tails[i].Batch = 1 + h.r.IntN(5)
}

func (h *history) emit(t *testing.T) {
	t.Helper()
	seq, err := h.store.SeqAllocate(t.Context(), Tenant, 1, false)
	require.NoError(t, err)
	h.events = seq
	e := trigger.Event{TenantID: Tenant, Seq: seq, Source: trigger.SourceBoard, BoardEvent: tracker.BoardEvent{
		EID: fmt.Sprint("board:", seq), Kind: tracker.KindCreated, At: time.Unix(1_800_000_000+int64(h.r.IntN(3))*60, 0), Actor: Mona,
		BoardID: "b1", CardID: fmt.Sprint("c", seq), CardRev: 1, After: &tracker.Snapshot{BoardID: "b1", ColumnID: "open", Labels: []string{"bug"}},
	}}
	require.NoError(t, h.store.EventInsertMany(t.Context(), Tenant, []trigger.Event{e}))
}

func (h *history) step(t *testing.T, discards bool) {
	t.Helper()
	ctx := t.Context()
	var did string
	var err error
	switch k := h.r.IntN(20); {
	case k < 7:
		h.emit(t)
		did = fmt.Sprint("event ", h.events)
	case k < 13:
		i := h.r.IntN(2)
		did = fmt.Sprint("tail ", i)
		_, err = h.tails[i].Drain(ctx, Tenant)
	case k < 14:
		did = "a tail dies"
		h.newTail(h.r.IntN(2))
	case k < 16:
		did = "resume"
		_, _, err = h.Dead.SubscriptionResume(ctx, Tenant, "s1", "mona")
	case k < 17:
		did = "pause"
		_, err = h.Dead.SubscriptionPause(ctx, Tenant, "s1", "mona", "")
	case k < 18 && discards:
		did = fmt.Sprint("discard up to ", h.events)
		_, _, err = h.Dead.SubscriptionDiscard(ctx, Tenant, "s1", "mona")
		h.givenUp = h.events // also if its answer was lost
	default:
		did = "release"
		err = engine.NewReleaser(h.store, zerolog.Nop()).ReleaseAll(ctx)
	}
	h.said = append(h.said, fmt.Sprintf("%s: %v", did, err))
}

// Whatever operators, crashes and replicas do to a subscription under the storm
// guard: in the end each event that fires it has a row that may launch, unless it
// was given up, and none is held.
func TestStorm_NothingIsLost(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	tally := exceptions.Enforce(t)
	first := random.Seed(t)
	for seed := first; seed < first+random.Longer(uint64(tier.Count(60, 300))); seed++ {
		h := newHistory(t, seed)
		h.store.on = true
		for range 60 {
			h.step(t, seed%2 == 1)
		}
		h.store.on = false
		for range 100 { // to rest: operators resume it as often as it is paused
			_, _, err := h.Dead.SubscriptionResume(t.Context(), Tenant, "s1", "mona")
			require.NoError(t, err)
			d, err := h.tails[0].Drain(t.Context(), Tenant)
			require.NoError(t, err)
			if !d.More && !d.Moved {
				break
			}
		}
		rows := h.Rows(t, Tenant)
		for seq := int64(1); seq <= h.events; seq++ {
			i := slices.IndexFunc(rows, func(e trigger.Effect) bool { return e.EventSeq == seq })
			require.GreaterOrEqual(t, i, 0, "seed %d: event %d has no row\n%v", seed, seq, h.said)
			if !tally.Excepts("mayBeDiscarded", seq <= h.givenUp) {
				require.Equal(t, trigger.StatePending, rows[i].State, "seed %d: event %d, given up to %d\n%v", seed, seq, h.givenUp, h.said)
			}
		}
	}
}
