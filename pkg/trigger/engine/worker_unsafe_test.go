package engine_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// unsafe sets the bot's replay to unsafe.
func (b *bundle) unsafe(t *testing.T) {
	t.Helper()
	b.editBot(t, func(bot *trigger.Bot) { bot.Replay = trigger.ReplayUnsafe })
}

func (b *bundle) editBot(t *testing.T, edit func(*trigger.Bot)) {
	t.Helper()
	bot, err := b.store.Bots().Get(t.Context(), "acme", "bot")
	require.NoError(t, err)
	edit(bot)
	bot.UpdatedAt = b.store.Now()
	bot.Revision++
	require.NoError(t, b.store.Bots().Save(t.Context(), bot))
}

// GitHub starts a second run for a second request, whatever the bot's replay says.
func TestW8_GitHubBotsAreUnsafe(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b := setup(t, 1, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
			return trigger.Launched{}, &trigger.LaunchError{Message: "no answer"}
		})
		b.editBot(t, func(bot *trigger.Bot) { bot.Kind = trigger.BotGitHub })
		require.NoError(t, b.worker.Start(t.Context()))
		s := <-b.settles
		b.worker.Stop()
		require.Equal(t, trigger.StateReconcile, s.To)
	})
}

// TestW8_UnsafeBotsAnswers: after a definite answer the row is done, retried or failed.
// Otherwise it is to be reconciled. The row has the body before the body is sent.
func TestW8_UnsafeBotsAnswers(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		answer error
		to     trigger.State
		reason trigger.Reason
	}{
		"2xx":                {nil, trigger.StateDone, ""},
		"connection refused": {&trigger.LaunchError{Message: "refused", Definite: true}, trigger.StatePending, ""},
		"429":                {&trigger.LaunchError{Message: "429", Definite: true, Status: 429}, trigger.StatePending, ""},
		"503":                {&trigger.LaunchError{Message: "503", Definite: true, Status: 503}, trigger.StatePending, ""},
		"404":                {&trigger.LaunchError{Message: "404", Definite: true, Status: 404, Permanent: true}, trigger.StateFailed, trigger.ReasonPermanent},
		"408":                {&trigger.LaunchError{Message: "408", Definite: true, Status: 408}, trigger.StateFailed, trigger.ReasonPermanent},
		"500":                {&trigger.LaunchError{Message: "500", Status: 500}, trigger.StateReconcile, ""},
		"redirect":           {&trigger.LaunchError{Message: "307", Status: 307, Permanent: true}, trigger.StateReconcile, ""},
		"timeout":            {&trigger.LaunchError{Message: "no answer"}, trigger.StateReconcile, ""},
		"not a launch error": {errors.New("what"), trigger.StateReconcile, ""},
		"panic":              {errPanic, trigger.StateReconcile, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				var b *bundle
				b = setup(t, 1, func(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
					row, err := b.store.EffectGet(t.Context(), "acme", r.Key)
					require.NoError(t, err)
					require.False(t, row.DeliveryStartedAt.IsZero(), "marked before it is sent")
					require.Equal(t, r.Body, row.Rendered)
					if errors.Is(c.answer, errPanic) {
						panic("boom")
					}
					return trigger.Launched{RunID: "r"}, c.answer
				})
				b.unsafe(t)
				require.NoError(t, b.worker.Start(t.Context()))
				s := <-b.settles
				b.worker.Stop()
				require.Equal(t, c.to, s.To)
				row := b.rows(t)[0]
				full, err := b.store.EffectGet(t.Context(), "acme", row.ID)
				require.NoError(t, err)
				require.Equal(t, c.to, full.State)
				require.Equal(t, c.reason, full.Reason)
				require.Equal(t, c.to == trigger.StateReconcile, !full.DeliveryStartedAt.IsZero(), "a definite answer takes the mark off")
				require.Equal(t, trigger.ReplayUnsafe, full.Replay)
				if c.to == trigger.StateReconcile {
					require.Contains(t, b.log.String(), "effect unconfirmed")
				}
			})
		})
	}
}

var errPanic = errors.New("panics")

// TestW8_LastAttemptInDoubtIsReconciledToo: the row is not failed as exhausted.
func TestW8_LastAttemptInDoubtIsReconciledToo(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := 0
		b := setup(t, 1, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
			if n++; n == trigger.AttemptsMin {
				return trigger.Launched{}, &trigger.LaunchError{Message: "reset"}
			}
			return trigger.Launched{}, &trigger.LaunchError{Message: "503", Definite: true, Status: 503}
		})
		b.unsafe(t)
		require.NoError(t, b.worker.Start(t.Context()))
		var last trigger.Settle
		for range trigger.AttemptsMin {
			last = <-b.settles
		}
		b.worker.Stop()
		require.Equal(t, trigger.StateReconcile, last.To)
		require.Equal(t, trigger.AttemptsMin, n)
	})
}

// TestW8_StopCutsAnUnsafeLaunch: a launch that is not answered by the end of the grace
// period is to be reconciled, and not sent again.
func TestW8_StopCutsAnUnsafeLaunch(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		sent := make(chan struct{})
		b := setup(t, 1, func(ctx context.Context, _ trigger.LaunchRequest) (trigger.Launched, error) {
			close(sent)
			<-ctx.Done()
			return trigger.Launched{}, &trigger.LaunchError{Message: "cancelled", Cause: ctx.Err()}
		})
		b.unsafe(t)
		require.NoError(t, b.worker.Start(t.Context()))
		<-sent
		b.worker.Stop()
		require.Equal(t, trigger.StateReconcile, b.rows(t)[0].State)
	})
}

// epochs simulates changes of the primary.
type epochs struct{ n atomic.Int64 }

func (e *epochs) Epoch() int64 { return e.n.Load() }

func (e *epochs) ClockSync(context.Context) error { return nil }

// TestW11_NothingIsReclaimedForALeaseAfterANewPrimary: the new primary's clock may differ.
func TestW11_NothingIsReclaimedForALeaseAfterANewPrimary(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var e epochs
		b := setup(t, 2, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) { return trigger.Launched{}, nil })
		b.worker.Epochs = &e
		now := b.store.Now()
		lane := trigger.LaneBot("bot")
		rows, err := b.store.EffectClaim(t.Context(), trigger.ClaimParams{
			TenantID: "acme", Lane: lane, Worker: "dead", ClaimID: "dead", Now: now, LeaseEnd: now.Add(10 * time.Second), Limit: 1,
		})
		require.NoError(t, err)
		require.Len(t, rows, 1)
		require.NoError(t, b.worker.Start(t.Context()))
		require.Equal(t, trigger.StateDone, (<-b.settles).To, "the other row is claimed as ever")
		time.Sleep(5 * time.Second)
		e.n.Add(1)
		began := time.Now()
		require.Equal(t, trigger.StateDone, (<-b.settles).To)
		b.worker.Stop()
		require.GreaterOrEqual(t, time.Since(began), engine.LeaseDefault)
		require.Less(t, time.Since(began), engine.LeaseDefault+5*time.Second)
	})
}

// lane makes due rows in a bot's lane, all for one card.
func (b *bundle) lane(t *testing.T, tenant, bot string, n int) {
	t.Helper()
	ctx := t.Context()
	require.NoError(t, b.store.Bots().Save(ctx, &trigger.Bot{TenantID: tenant, ID: bot, BotSpec: trigger.BotSpec{URL: "http://" + bot + ".invalid"}, Secret: "s", Revision: 1}))
	require.NoError(t, b.store.Subscriptions().Save(ctx, &trigger.Subscription{
		TenantID: tenant, ID: "s-" + bot, Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{BotID: bot, If: trigger.Conditions{LabelsAll: []string{"bug"}}},
	}))
	_, err := b.board.Change(ctx, tenant, "a", func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		return &tracker.Card{Title: "a", BoardID: "b1", ColumnID: "open"}, nil, nil
	})
	require.NoError(t, err)
	card, err := b.board.CardGet(ctx, tenant, "a")
	require.NoError(t, err)
	source, err := b.store.EffectGet(ctx, "acme", b.rows(t)[0].ID)
	require.NoError(t, err)
	after := *source.Event.After
	after.Incarnation = card.Incarnation
	source.Event.After = &after
	rows := make([]trigger.Effect, n)
	for i := range rows {
		row := *source
		row.Event.TenantID, row.Event.Seq = tenant, int64(i+1)
		row.ID = trigger.EffectID(trigger.EventID(tenant, int64(i+1)), "s-"+bot)
		row.TenantID, row.Lane, row.SubscriptionID, row.BotID, row.State = tenant, trigger.LaneBot(bot), "s-"+bot, bot, trigger.StatePending
		row.Outcome, row.ClaimID, row.Attempts, row.NotBefore = "", "", 0, b.store.Now()
		rows[i] = row
	}
	_, err = b.store.EffectMaterialize(ctx, tenant, rows)
	require.NoError(t, err)
	require.NoError(t, b.store.LaneMarkMany(ctx, []trigger.LaneMark{{TenantID: tenant, Lane: trigger.LaneBot(bot), Due: b.store.Now()}}))
}

// TestW9_BotsThatNeverAnswerLeaveRoom: several bots of a tenant hang, with many rows. The
// rows of another tenant, and of a healthy bot of the same tenant, are still executed
// within a second.
func TestW9_BotsThatNeverAnswerLeaveRoom(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var hanging atomic.Int64
		b := setup(t, 1, func(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
			if !strings.Contains(r.Bot.URL, "hang") {
				return trigger.Launched{}, nil
			}
			hanging.Add(1)
			defer hanging.Add(-1)
			select {
			case <-time.After(30 * time.Second):
			case <-ctx.Done():
			}
			return trigger.Launched{}, &trigger.LaunchError{Message: "no answer"}
		})
		for i := range 4 {
			b.lane(t, "loud", fmt.Sprint("hang", i), 200)
		}
		require.NoError(t, b.worker.Start(t.Context()))
		time.Sleep(5 * time.Second)
		require.EqualValues(t, 4*24, hanging.Load(), "24 of each bot")
		busy, _ := b.worker.InUse()
		require.Zero(t, busy, "they gave their slots back")
		<-b.settles // the row of setup
		began := time.Now()
		b.lane(t, "quiet", "fine", 100)
		quiet := 0
		for s := range b.settles {
			if s.TenantID == "quiet" {
				if quiet++; quiet == 100 {
					break
				}
			}
		}
		require.Less(t, time.Since(began), time.Second)
		// The tenant's other lanes are served, too.
		began = time.Now()
		b.lane(t, "loud", "fine", 100)
		own := 0
		for s := range b.settles {
			if s.TenantID == "loud" && s.To == trigger.StateDone {
				if own++; own == 100 {
					break
				}
			}
		}
		require.Less(t, time.Since(began), time.Second)
		go func() {
			for range b.settles { // discard the others
			}
		}()
		time.Sleep(2 * time.Minute)
		require.LessOrEqual(t, hanging.Load(), int64(4), "open breakers let one row through")
		b.worker.Stop()
		close(b.settles)
		require.Contains(t, b.log.String(), "a bot's circuit breaker is open")
	})
}

// TestW9_OneHangingLaneLeavesItsTenantRoom: a bot hangs from its first launch on. It
// leaves slots for another bot of the tenant.
func TestW9_OneHangingLaneLeavesItsTenantRoom(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var hanging atomic.Int64
		b := setup(t, 1, func(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
			if strings.Contains(r.Bot.URL, "hang") {
				hanging.Add(1)
				<-ctx.Done()
				return trigger.Launched{}, &trigger.LaunchError{Message: "no answer"}
			}
			return trigger.Launched{}, nil
		})
		b.worker.Grace = time.Millisecond
		b.lane(t, "loud", "hang", 200)
		require.NoError(t, b.worker.Start(t.Context()))
		<-b.settles // the row of setup
		time.Sleep(time.Second)
		require.EqualValues(t, 24, hanging.Load(), "three eighths of the slots")
		began := time.Now()
		b.lane(t, "loud", "fine", 100)
		for range 100 {
			require.Equal(t, trigger.StateDone, (<-b.settles).To)
		}
		require.Less(t, time.Since(began), 10*time.Second)
		b.worker.Stop()
	})
}

// TestW9_BreakerClosesWithTheFirstSuccess: no row runs out of attempts during a bot's
// outage.
func TestW9_BreakerClosesWithTheFirstSuccess(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		asked := 0
		b := setup(t, 1, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
			asked++
			if time.Since(began) < 20*time.Minute {
				return trigger.Launched{}, &trigger.LaunchError{Message: "503", Status: 503, Definite: true}
			}
			return trigger.Launched{}, nil
		})
		b.worker.Slots = 1
		b.lane(t, "acme2", "down", 500)
		require.NoError(t, b.worker.Start(t.Context()))
		done := 0
		for s := range b.settles {
			if s.TenantID != "acme2" || s.To == trigger.StatePending {
				continue
			}
			require.Equal(t, trigger.StateDone, s.To)
			if done++; done == 500 {
				break
			}
		}
		b.worker.Stop()
		const probes = 20 * 60 / 4 // one untried row in four seconds (W35)
		require.Less(t, asked-probes, 700, "the breaker spares the bot, and the rows their attempts")
	})
}

// away is a store whose settles fail for a while.
type away struct {
	*boardmem.Store
	until time.Time
}

func (s *away) EffectSettleMany(ctx context.Context, settles []trigger.Settle) ([]bool, error) {
	if time.Now().Before(s.until) {
		return nil, errors.New("no connection")
	}
	return s.Store.EffectSettleMany(ctx, settles)
}

// TestW8_AnAnswerIsToldAfterTheLeaseToo: the bot accepted the launch, but the store was
// down until the row went to reconcile. The late settle still makes the row done.
func TestW8_AnAnswerIsToldAfterTheLeaseToo(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		launched := 0
		b := setup(t, 1, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
			launched++
			return trigger.Launched{RunID: "r1"}, nil
		})
		b.unsafe(t)
		b.worker.Outbox = &away{Store: b.store, until: time.Now().Add(engine.LeaseDefault + 20*time.Second)}
		require.NoError(t, b.worker.Start(t.Context()))
		defer b.worker.Stop()
		time.Sleep(engine.LeaseDefault + 10*time.Second)
		require.Equal(t, trigger.StateReconcile, b.rows(t)[0].State)
		time.Sleep(time.Minute)
		row := b.rows(t)[0]
		require.Equal(t, []any{trigger.StateDone, "r1", 1}, []any{row.State, row.RunID, launched})
		require.EqualValues(t, 1, b.worker.Stats().Late)
	})
}

// unsure is a store that saves the start of a delivery and loses the answer, once.
type unsure struct {
	*boardmem.Store
	lost bool
}

func (s *unsure) EffectUpdate(ctx context.Context, f trigger.Fence, step trigger.Step) error {
	err := s.Store.EffectUpdate(ctx, f, step)
	if !s.lost {
		s.lost = true
		return errors.New("connection reset")
	}
	return err
}

// TestW8_AStartWhoseAnswerWasLostIsNoDoubt: if the start of a delivery may not be saved,
// nothing is sent. So the row is retried, and not reconciled.
func TestW8_AStartWhoseAnswerWasLostIsNoDoubt(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		launched := 0
		b := setup(t, 1, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
			launched++
			return trigger.Launched{RunID: "r1"}, nil
		})
		b.unsafe(t)
		store := &unsure{Store: b.store}
		b.worker.Outbox, b.worker.Evaluator.Store = store, store
		require.NoError(t, b.worker.Start(t.Context()))
		defer b.worker.Stop()
		require.Equal(t, trigger.StatePending, (<-b.settles).To)
		require.True(t, b.rows(t)[0].DeliveryStartedAt.IsZero())
		require.Zero(t, b.rows(t)[0].Attempts, "the bot was not asked")
		require.Equal(t, trigger.StateDone, (<-b.settles).To)
		require.Equal(t, 1, launched)
	})
}

// TestW8_BotThatBecomesUnsafeIsNotAskedAgain: the bot was safe and may have accepted an
// earlier request, whose answer was lost. Then it was changed to unsafe, so the row is to
// be reconciled.
func TestW8_BotThatBecomesUnsafeIsNotAskedAgain(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		launched := 0
		b := setup(t, 1, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
			launched++
			return trigger.Launched{}, &trigger.LaunchError{Message: "no answer"}
		})
		require.NoError(t, b.worker.Start(t.Context()))
		defer b.worker.Stop()
		require.Equal(t, trigger.StatePending, (<-b.settles).To)
		b.unsafe(t)
		require.Equal(t, trigger.StateReconcile, (<-b.settles).To)
		require.Equal(t, 1, launched)
	})
}
