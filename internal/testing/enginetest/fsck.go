package enginetest

import (
	"context"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// InAnHour is a store as it is an hour later, if nothing happens.
type InAnHour struct {
	trigger.Store
	notDirty bool  // the heads are not dirty
	damaged  int64 // the event that can't be read
}

func (s InAnHour) Now() time.Time { return s.Store.Now().Add(time.Hour) }

func (s InAnHour) HeadList(ctx context.Context, after string, limit int) ([]trigger.Head, error) {
	heads, err := s.Store.HeadList(ctx, after, limit)
	for i := range heads {
		heads[i].Dirty = heads[i].Dirty && !s.notDirty
	}
	return heads, err
}

func (s InAnHour) EventList(ctx context.Context, tenantID string, after, upTo int64) ([]trigger.Event, error) {
	events, err := s.Store.EventList(ctx, tenantID, after, upTo)
	for i := range events {
		if e := &events[i]; e.Seq == s.damaged {
			*e = trigger.Event{TenantID: e.TenantID, Seq: e.Seq, Undecodable: "not a document"}
		}
	}
	return events, err
}

// inClear is a secret that is not encrypted.
const inClear = "in clear"

// Fsck checks a store on which a replica runs, and does nothing.
func Fsck(t *testing.T, s trigger.Store) []ops.Finding {
	t.Helper()
	name := uuid.NewString()
	for revision := range int64(5) {
		require.NoError(t, s.Replicas().Save(t.Context(), &trigger.Replica{Name: name, Revision: revision + 1, At: s.Now()}))
	}
	report, err := (&ops.Fsck{
		Store: s, StuckAfter: time.Second, LookAgain: time.Millisecond, IsSealed: func(s trigger.Sealed) bool { return s != inClear },
	}).Check(t.Context())
	require.NoError(t, err)
	require.True(t, report.Running)
	return report.Findings
}

// Each kind of damage is found, with what it is about.
func (b *Bundle) TestFsck(t *testing.T) {
	emits := func(t *testing.T, b *Bundle) {
		t.Helper()
		b.Create(t, "c1", "open", "bug")
		b.Relayed(t, "c1")
	}
	for problem, damage := range map[ops.Problem]func(t *testing.T, b *Bundle, later *InAnHour) (id string){
		ops.ProblemEventMissing: func(t *testing.T, b *Bundle, _ *InAnHour) string {
			b.Create(t, "c1", "open")
			b.Create(t, "c2", "open")
			lost := b.Relayed(t, "c1")
			b.Relayed(t, "c2")
			b.Drain(t)
			seqs := slices.Collect(maps.Values(lost))
			require.Len(t, seqs, 1)
			require.NoError(t, b.Real.EventRemoveMany(t.Context(), Tenant, seqs))
			return trigger.EventID(Tenant, seqs[0])
		},
		ops.ProblemEventDamaged: func(t *testing.T, b *Bundle, later *InAnHour) string {
			later.damaged = b.Head(t).Cursor
			return trigger.EventID(Tenant, later.damaged)
		},
		ops.ProblemNoEffect: func(t *testing.T, b *Bundle, _ *InAnHour) string {
			emits(t, b)
			have := b.Head(t)
			next := *have
			next.Cursor = have.Seq
			moved, err := b.Real.HeadUpdate(t.Context(), have, &next, 0)
			require.NoError(t, err)
			require.True(t, moved)
			return trigger.EffectID(trigger.EventID(Tenant, have.Seq), "s1")
		},
		ops.ProblemNotLogged: func(t *testing.T, b *Bundle, _ *InAnHour) string {
			b.Create(t, "c1", "open", "bug")
			return "c1"
		},
		ops.ProblemLogNotRead: func(t *testing.T, b *Bundle, _ *InAnHour) string {
			emits(t, b)
			return trigger.EventID(Tenant, b.Head(t).Seq)
		},
		ops.ProblemLogHidden: func(t *testing.T, b *Bundle, later *InAnHour) string {
			emits(t, b)
			later.notDirty = true
			return trigger.EventID(Tenant, b.Head(t).Seq)
		},
		ops.ProblemLease: func(t *testing.T, b *Bundle, _ *InAnHour) string {
			emits(t, b)
			b.Drain(t)
			return b.ClaimOne(t, Lane, time.Minute).ID
		},
		ops.ProblemClaim: func(t *testing.T, b *Bundle, _ *InAnHour) string {
			row := Effect(1, Lane, b.Real.Now())
			row.ID, row.State = trigger.EffectID(trigger.EventID(Tenant, 1), "gone"), trigger.StateClaimed
			b.Materialize(t, row)
			return row.ID
		},
		ops.ProblemLaneNotServed: func(t *testing.T, b *Bundle, _ *InAnHour) string {
			emits(t, b)
			b.Drain(t)
			return Lane
		},
		ops.ProblemLaneNotMarked: func(t *testing.T, b *Bundle, _ *InAnHour) string {
			emits(t, b)
			b.Drain(t)
			lanes, err := b.Real.LanesDue(t.Context(), b.Real.Now().Add(time.Hour), 10)
			require.NoError(t, err)
			for _, l := range lanes {
				_, err := b.Real.LaneReschedule(t.Context(), l, time.Time{})
				require.NoError(t, err)
			}
			return Lane
		},
		ops.ProblemHeld: func(t *testing.T, b *Bundle, _ *InAnHour) string {
			pause := func(paused bool) {
				s, err := b.Real.Subscriptions().Get(t.Context(), Tenant, "s1")
				require.NoError(t, err)
				s.Paused = paused
				s.Edited(b.Real.Now())
				require.NoError(t, b.Real.Subscriptions().Save(t.Context(), s))
			}
			pause(true)
			emits(t, b)
			b.Drain(t)
			require.Empty(t, Fsck(t, later(b)))
			pause(false)
			return trigger.EffectID(trigger.EventID(Tenant, b.Head(t).Seq), "s1")
		},
		ops.ProblemNotTold: func(t *testing.T, b *Bundle, _ *InAnHour) string {
			emits(t, b)
			b.Drain(t)
			row := b.ClaimOne(t, Lane, time.Minute)
			s := b.Done(row)
			s.To, s.Outcome, s.Reason = trigger.StateFailed, "", trigger.ReasonPermanent
			require.True(t, b.Settle(t, s))
			return row.ID
		},
		ops.ProblemSpent: func(t *testing.T, b *Bundle, _ *InAnHour) string {
			row := b.Row(t, trigger.EffectID(trigger.EventID(Tenant, b.Fired(t, "c1").EventSeq), "once"))
			b.Change(t, "c1", func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
				card.UseLabel("ship-it", row.Event.After.LabelRev("ship-it"), row.ID)
				card.RemoveLabels([]string{"ship-it"})
				return card, nil, nil
			})
			for _, claimed := range []trigger.Effect{b.ClaimOne(t, Lane, time.Minute), b.ClaimOne(t, Lane, time.Minute)} {
				s := b.Done(claimed)
				if claimed.ID == row.ID {
					s.Outcome = trigger.OutcomeNoLongerMatches
				}
				require.True(t, b.Settle(t, s))
			}
			return row.ID
		},
		ops.ProblemSpentLost: func(t *testing.T, b *Bundle, _ *InAnHour) string {
			id := trigger.EffectID(trigger.EventID(Tenant, 1), "once") // of card c0
			require.NoError(t, b.Real.EffectRemoveMany(t.Context(), Tenant, []string{id}, b.Real.Now().Add(time.Hour)))
			return id
		},
		ops.ProblemSecret: func(t *testing.T, b *Bundle, _ *InAnHour) string {
			bot, err := b.Real.Bots().Get(t.Context(), Tenant, "bot1")
			require.NoError(t, err)
			bot.NextSecret, bot.Revision, bot.UpdatedAt = inClear, bot.Revision+1, b.Real.Now()
			require.NoError(t, b.Real.Bots().Save(t.Context(), bot))
			return bot.ID
		},
	} {
		t.Run(string(problem), func(t *testing.T) {
			for n := 100; n == 100; { // a database for each would take long
				var err error
				n, err = b.Real.TenantPurge(t.Context(), Tenant, 100)
				require.NoError(t, err)
			}
			b := newBundle(t, b.Real)
			b.Bot(t, "bot1")
			b.Subscribe(t, "s1", "bug")
			b.Subscribe(t, "once", "ship-it", OneShot("ship-it"))
			b.Fired(t, "c0")
			for _, row := range b.Rows(t) {
				_, err := b.Attempt(t, row.ID)
				require.NoError(t, err)
			}
			b.Relayed(t, "c0")
			b.Drain(t)
			store := later(b)
			require.Empty(t, Fsck(t, store))
			id := damage(t, b, &store)
			found := Fsck(t, store)
			require.Len(t, found, 1)
			require.Equal(t, []any{Tenant, problem, id}, []any{found[0].TenantID, found[0].Problem, found[0].ID})
			require.NotEmpty(t, found[0].Do)
			require.WithinRange(t, found[0].Since, store.Now().Add(-2*time.Hour), store.Now().Add(-time.Minute))
		})
	}
}

func later(b *Bundle) InAnHour { return InAnHour{Store: b.Real} }
