package ops_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// A store in which much is going on has nothing wrong with it.
func TestFsck_ABusyStoreIsWell(t *testing.T) {
	tier.Slow(t)
	hangsOrFails := func(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
		switch rand.N(10) {
		case 0:
			<-ctx.Done()
			return trigger.Launched{}, ctx.Err()
		case 1, 2, 3:
			return trigger.Launched{}, errors.New("503")
		}
		return trigger.Launched{RunID: r.Key}, nil
	}
	enginetest.Virtual(t, hangsOrFails, func(t *testing.T, r *enginetest.Replica) {
		r.Bot(t, enginetest.Tenant, "bot")
		r.Subscribe(t, enginetest.Tenant, "once", "bot", enginetest.ShipIt, enginetest.ConsumesLabel)
		r.Subscribe(t, enginetest.Tenant, "twice", "bot", enginetest.ShipIt, enginetest.ConsumesLabel, enginetest.Ranked(1))
		r.Subscribe(t, enginetest.Tenant, "edited", "bot", "bug")
		for _, e := range []*enginetest.Replica{r, enginetest.NewReplica(r.Store, "r2", hangsOrFails)} {
			e.Tail.Poll, e.Worker.Poll = 5*time.Second, 5*time.Second
			e.Janitor.Events, e.Janitor.Rows = 10*time.Minute, 10*time.Minute
			require.NoError(t, e.Start(t.Context()))
			defer e.Stop()
		}
		ends := time.Now().Add(time.Hour)
		for i := 0; time.Now().Before(ends); i++ {
			id := fmt.Sprint("c", i%50)
			if _, err := r.Board.Delete(t.Context(), enginetest.Tenant, id, enginetest.Mona); err != nil {
				require.ErrorIs(t, err, tracker.ErrNotFound)
			}
			r.CreateCard(t, enginetest.Tenant, id, []string{enginetest.ShipIt, "bug", "other"}[rand.N(3)])
			time.Sleep(rand.N(10 * time.Second))
			if i%50 == 0 {
				sub, err := r.Store.Subscriptions().Get(t.Context(), enginetest.Tenant, "edited")
				require.NoError(t, err)
				sub.If.LabelsAll[0] = []string{"bug", "other"}[i/50%2]
				sub.Edited(r.Store.Now())
				require.NoError(t, r.Store.Subscriptions().Save(t.Context(), sub))
			}
			switch i % 100 {
			case 30:
				_, err := r.Dead.SubscriptionPause(t.Context(), enginetest.Tenant, "twice", "mona", "")
				require.NoError(t, err)
			case 60:
				_, _, err := r.Dead.SubscriptionResume(t.Context(), enginetest.Tenant, "twice", "mona")
				require.NoError(t, err)
			}
			if i%20 == 0 {
				report, err := (&ops.Fsck{Store: r.Store, StuckAfter: 5 * time.Minute}).Check(t.Context())
				require.NoError(t, err)
				require.Empty(t, report.Findings)
			}
		}
	})
}

// growing is a store that changes before the second look.
type growing struct {
	enginetest.InAnHour
	looks int
	grow  func()
}

func (s *growing) HeadList(ctx context.Context, after string, limit int) ([]trigger.Head, error) {
	if s.looks++; s.looks == 2 {
		s.grow()
	}
	return s.InAnHour.HeadList(ctx, after, limit)
}

// A log that nobody reads is found although it grows between the two looks. One that is read
// slowly is well.
func TestFsck_StuckAndBusy(t *testing.T) {
	t.Parallel()
	for read, findings := range map[bool]int{false: 1, true: 0} {
		t.Run(fmt.Sprint("read ", read), func(t *testing.T) {
			b := enginetest.Embedded(t)
			b.Create(t, "c1", "open", "bug")
			b.Relayed(t, "c1")
			s := &growing{InAnHour: enginetest.InAnHour{Store: b.Real}, grow: func() {
				if read {
					b.Drain(t)
				}
				b.Create(t, "c2", "open", "bug")
				b.Relayed(t, "c2")
			}}
			require.Len(t, enginetest.Fsck(t, s), findings)
		})
	}
}

// A one-shot launch whose bot reported success is well. A schedule and a run that no replica looks
// at are not.
func TestFsck_RunsAndSchedules(t *testing.T) {
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		r.ReportingBot(t, "bot")
		r.Subscribe(t, enginetest.Tenant, "once", "bot", enginetest.ShipIt, enginetest.ConsumesLabel)
		r.StartCore(t)
		require.NoError(t, r.Members.Start(t.Context()))
		defer r.Members.Stop()
		r.CreateCard(t, enginetest.Tenant, "c1", enginetest.ShipIt)
		r.CreateCard(t, enginetest.Tenant, "c2", enginetest.ShipIt)
		enginetest.Pass(time.Minute)
		r.Report(t, &r.Rows(t, enginetest.Tenant)[0], trigger.RunSucceeded, "")
		require.NoError(t, r.Announcer.Announce(t.Context(), r.Store.Now()))
		r.Schedule(t, "minutely", "bot", "* * * * *")
		enginetest.Pass(time.Minute)
		require.Empty(t, enginetest.Fsck(t, r.Store))
		enginetest.Pass(time.Hour)
		var problems []ops.Problem
		for _, f := range enginetest.Fsck(t, r.Store) {
			problems = append(problems, f.Problem)
		}
		require.Equal(t, []ops.Problem{ops.ProblemSchedule, ops.ProblemRun}, problems)
	})
}

// Numbers that an operator has skipped after a restore are not missing. Fewer are, also if they fill
// more than a page.
func TestFsck_SkippedNumbers(t *testing.T) {
	t.Parallel()
	for n, findings := range map[int]int{300: 1, 10_000: 0} {
		t.Run(strconv.Itoa(n), func(t *testing.T) {
			b := enginetest.Embedded(t)
			for _, card := range []string{"c1", "c2"} {
				b.Create(t, card, "open", "bug")
				b.Relayed(t, card)
				b.Drain(t)
				_, err := b.Allocate(t.Context(), enginetest.Tenant, n)
				require.NoError(t, err)
				have := b.Head(t)
				next := *have
				next.Cursor = have.Seq
				moved, err := b.Real.HeadUpdate(t.Context(), have, &next, 0)
				require.NoError(t, err)
				require.True(t, moved)
			}
			require.Len(t, enginetest.Fsck(t, enginetest.InAnHour{Store: b.Real}), 2*findings)
		})
	}
}

// What a hook has written is well after the hook is gone, although another hook would write it now.
func TestFsck_AHookIsGone(t *testing.T) {
	b := enginetest.Embedded(t)
	enginetest.CreateHook(t, b.Real, func(h *trigger.Hook) { h.Repositories = []string{"octo/other"} })
	enginetest.CreateHook(t, b.Real, func(h *trigger.Hook) { h.ID, h.Repositories = "hello", []string{"octo/hello"} })
	b.Change(t, "c1", enginetest.Issue("c1"))
	b.Change(t, "c1", func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card.ColumnID = "done"
		return card, &tracker.BoardEvent{Kind: tracker.KindMoved, Actor: enginetest.Mona, FromColumn: "open", ToColumn: "done"}, nil
	})
	b.Relayed(t, "c1")
	b.Drain(t)
	require.Len(t, b.Rows(t), 1)
	require.NoError(t, b.Real.Hooks().Delete(t.Context(), enginetest.Tenant, "hello", 1))
	for _, f := range enginetest.Fsck(t, enginetest.InAnHour{Store: b.Real}) {
		require.NotEqual(t, ops.ProblemNoEffect, f.Problem, f.What)
	}
}

// on_leave may cancel a launch after it has consumed its label.
func TestFsck_ACancelledLaunchMayHaveConsumedItsLabel(t *testing.T) {
	t.Parallel()
	for marked, findings := range map[bool]int{true: 0, false: 1} {
		t.Run(fmt.Sprint("marked ", marked), func(t *testing.T) {
			b := enginetest.Embedded(t)
			b.Bot(t, "bot1")
			b.Subscribe(t, "once", "ship-it", enginetest.OneShot("ship-it"))
			row := b.Fired(t, "c1")
			b.Change(t, "c1", func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
				card.UseLabel("ship-it", row.Event.After.LabelRev("ship-it"), row.ID)
				card.RemoveLabels([]string{"ship-it"})
				return card, nil, nil
			})
			claimed := b.ClaimOne(t, enginetest.Lane, time.Minute)
			if marked {
				require.NoError(t, b.Real.EffectUpdate(t.Context(), claimed.Fence(), trigger.ConsumeStep()))
			}
			s := b.Done(claimed)
			s.Outcome = trigger.OutcomeCardLeft
			require.True(t, b.Settle(t, s))

			require.Len(t, enginetest.Fsck(t, enginetest.InAnHour{Store: b.Real}), findings)
		})
	}
}
