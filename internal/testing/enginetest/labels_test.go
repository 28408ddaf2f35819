package enginetest

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// launchCounts counts what subscriptions launched.
type launchCounts struct {
	mu sync.Mutex
	n  map[string]int
}

func (l *launchCounts) bots(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.n == nil {
		l.n = make(map[string]int)
	}
	l.n[r.SubscriptionID]++
	return trigger.Launched{RunID: "run"}, nil
}

func (l *launchCounts) require(t *testing.T, want map[string]int) {
	t.Helper()
	l.mu.Lock()
	defer l.mu.Unlock()
	require.Equal(t, want, l.n)
}

func (r *Replica) setLabel(t *testing.T, card, label string) {
	t.Helper()
	r.Change(t, Tenant, card, func(c *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		c.SetLabel(label)
		return c, &tracker.BoardEvent{Kind: tracker.KindLabeled, Actor: Mona, Added: []string{label}}, nil
	})
}

func (r *Replica) takeOff(t *testing.T, card, label string) {
	t.Helper()
	r.Change(t, Tenant, card, func(c *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		removed := c.RemoveLabels([]string{label})
		require.NotEmpty(t, removed)
		return c, &tracker.BoardEvent{Kind: tracker.KindUnlabeled, Actor: Mona, Removed: removed}, nil
	})
}

func (r *Replica) move(t *testing.T, card, column string) {
	t.Helper()
	r.Change(t, Tenant, card, func(c *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		e := &tracker.BoardEvent{Kind: tracker.KindMoved, Actor: Mona, FromColumn: c.ColumnID, ToColumn: column}
		c.ColumnID = column
		return c, e, nil
	})
}

// paused pauses a bot; the returned function resumes it.
func (r *Replica) paused(t *testing.T, bot string) (resume func()) {
	t.Helper()
	require.NoError(t, r.Store.Pauses().Save(t.Context(), &trigger.Pause{Revision: 1, TenantID: Tenant, BotID: bot, By: "mona", At: r.Store.Now()}))
	return func() {
		_, err := r.Dead.Resume(t.Context(), Tenant, bot)
		require.NoError(t, err)
	}
}

// outcomes returns how each subscription's rows ended, in the order of their events.
func (r *Replica) outcomes(t *testing.T) map[string][]trigger.Outcome {
	t.Helper()
	out := make(map[string][]trigger.Outcome)
	for _, row := range r.Rows(t, Tenant) {
		out[row.SubscriptionID] = append(out[row.SubscriptionID], row.Outcome)
	}
	return out
}

// Several events of a card want its one label. One of them launches, whether the
// label stays on the card or a person takes it off while they wait.
func TestW7_OneSettingLaunchesOnceForAllEvents(t *testing.T) {
	t.Parallel()
	for name, takenOff := range map[string]bool{"the label stays": false, "a person takes it off": true} {
		t.Run(name, func(t *testing.T) {
			launched := &launchCounts{}
			Virtual(t, launched.bots, func(t *testing.T, r *Replica) {
				r.Bot(t, Tenant, "bot")
				r.Subscribe(t, Tenant, "s1", "bot", ShipIt, ConsumesLabel, func(s *trigger.Subscription) { s.On.Kinds = []tracker.Kind{tracker.KindMoved} })
				resume := r.paused(t, "bot")
				r.StartCore(t)
				r.CreateCard(t, Tenant, "c", ShipIt)
				for _, column := range []string{"ready", "open", "ready"} {
					r.move(t, "c", column)
				}
				if takenOff {
					r.takeOff(t, "c", ShipIt)
				}
				Pass(time.Second)
				resume()
				Pass(time.Minute)
				launched.require(t, map[string]int{"s1": 1})
				require.ElementsMatch(t, []trigger.Outcome{trigger.OutcomeLaunched, trigger.OutcomeOneShotSpent, trigger.OutcomeOneShotSpent}, r.outcomes(t)["s1"])
			})
		})
	}
}

// Two subscriptions want the label of one event. The second one launches while
// the first is paused; once resumed, the first goes without.
func TestW7_OneSettingLaunchesOneOfTwoSubscriptions(t *testing.T) {
	t.Parallel()
	for name, takenOff := range map[string]bool{"the label stays": false, "a person takes it off": true} {
		t.Run(name, func(t *testing.T) {
			launched := &launchCounts{}
			Virtual(t, launched.bots, func(t *testing.T, r *Replica) {
				r.Bot(t, Tenant, "bot")
				r.Subscribe(t, Tenant, "first", "bot", ShipIt, ConsumesLabel)
				r.Subscribe(t, Tenant, "second", "bot", ShipIt, ConsumesLabel, Ranked(1))
				_, err := r.Dead.SubscriptionPause(t.Context(), Tenant, "first", "mona", "")
				require.NoError(t, err)
				r.CreateCard(t, Tenant, "c", ShipIt)
				if takenOff {
					r.takeOff(t, "c", ShipIt)
				}
				r.StartCore(t)
				Pass(time.Minute)
				launched.require(t, map[string]int{"second": 1})
				_, _, err = r.Dead.SubscriptionResume(t.Context(), Tenant, "first", "mona")
				require.NoError(t, err)
				Pass(time.Minute)
				launched.require(t, map[string]int{"second": 1})
				require.Equal(t, trigger.OutcomeOneShotSpent, r.outcomes(t)["first"][0])
			})
		})
	}
}

// A person takes the label off and sets it again while the first launch waits.
// These are two labelings, and each one launches, whichever row is first.
func TestW7_EachSettingHasItsLaunch(t *testing.T) {
	t.Parallel()
	for name, firstBot := range map[string]string{"in order": "bot", "the later labeling first": "slow"} {
		t.Run(name, func(t *testing.T) {
			launched := &launchCounts{}
			Virtual(t, launched.bots, func(t *testing.T, r *Replica) {
				r.Bot(t, Tenant, "bot")
				r.Bot(t, Tenant, "slow")
				r.Subscribe(t, Tenant, "created", firstBot, ShipIt, ConsumesLabel, func(s *trigger.Subscription) { s.On.Kinds = []tracker.Kind{tracker.KindCreated} })
				r.Subscribe(t, Tenant, "labeled", "bot", ShipIt, ConsumesLabel, func(s *trigger.Subscription) { s.On.Kinds = []tracker.Kind{tracker.KindLabeled} })
				resume, resumeSlow := r.paused(t, "bot"), r.paused(t, "slow")
				r.StartCore(t)
				r.CreateCard(t, Tenant, "c", ShipIt)
				r.takeOff(t, "c", ShipIt)
				r.setLabel(t, "c", ShipIt)
				Pass(time.Second)
				resume()
				Pass(30 * time.Second)
				resumeSlow()
				Pass(time.Minute)
				launched.require(t, map[string]int{"created": 1, "labeled": 1})
				card, err := r.Board.CardGet(t.Context(), Tenant, "c")
				require.NoError(t, err)
				require.Empty(t, card.Labels)
			})
		})
	}
}

// A label that is set again after its launch launches again.
func TestW7_ALabelSetAnewLaunchesAgain(t *testing.T) {
	launched := &launchCounts{}
	Virtual(t, launched.bots, func(t *testing.T, r *Replica) {
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", ShipIt, ConsumesLabel)
		r.StartCore(t)
		r.CreateCard(t, Tenant, "c", ShipIt)
		for n := 1; n <= 3; n++ {
			Pass(time.Minute)
			launched.require(t, map[string]int{"s1": n})
			r.setLabel(t, "c", ShipIt)
		}
	})
}

// A card is deleted while its launch waits, and made again with the label. The
// new card's label launches; the old card's row does not take it.
func TestW7_ACardMadeAgainKeepsItsLabel(t *testing.T) {
	launched := &launchCounts{}
	Virtual(t, launched.bots, func(t *testing.T, r *Replica) {
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", ShipIt, ConsumesLabel)
		resume := r.paused(t, "bot")
		r.StartCore(t)
		r.CreateCard(t, Tenant, "c", ShipIt)
		_, err := r.Board.Delete(t.Context(), Tenant, "c", Mona)
		require.NoError(t, err)
		r.CreateCard(t, Tenant, "c", ShipIt)
		Pass(time.Second)
		resume()
		Pass(time.Minute)
		launched.require(t, map[string]int{"s1": 1})
		require.Equal(t, []trigger.Outcome{trigger.OutcomeCardGone, trigger.OutcomeLaunched}, r.outcomes(t)["s1"])
	})
}

// A person takes the label off while the launch waits. Within a minute after it
// was set that changes nothing; later it cancels the launch.
func TestW7_TakingTheLabelOffCancelsTheLaunch(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, c := range []struct {
		name  string
		after time.Duration
		// down: the first attempt has used the label, and its bot did not answer.
		down bool
		want trigger.Outcome
	}{
		{"soon", 50 * time.Second, false, trigger.OutcomeLaunched},
		{"late", 70 * time.Second, false, trigger.OutcomeLabelTakenOff},
		{"soon, after an attempt", 50 * time.Second, true, trigger.OutcomeLaunched},
		{"late, after an attempt", 70 * time.Second, true, trigger.OutcomeLabelTakenOff},
	} {
		t.Run(c.name, func(t *testing.T) {
			bot := &flakyBot{down: c.down}
			Virtual(t, bot.Launch, func(t *testing.T, r *Replica) {
				r.Bot(t, Tenant, "bot")
				r.Subscribe(t, Tenant, "s1", "bot", ShipIt, ConsumesLabel)
				resume := func() {}
				if !c.down {
					resume = r.paused(t, "bot")
				}
				r.StartCore(t)
				r.CreateCard(t, Tenant, "c", ShipIt)
				Pass(time.Second)
				if c.down {
					resume = r.paused(t, "bot")
				}
				require.Equal(t, c.down, r.Rows(t, Tenant)[0].ConsumeMarked)
				Pass(c.after)
				r.Change(t, Tenant, "c", func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
					card.CancelLabel(ShipIt, now) // as a person does on GitHub, where it still is
					card.Labels = nil
					return card, nil, nil
				})
				bot.down = false
				resume()
				Pass(time.Hour)
				row := r.Rows(t, Tenant)[0]
				require.Equal(t, c.want, row.Outcome)
				require.Equal(t, c.want == trigger.OutcomeLaunched, len(bot.launched) == 1)

				// A person may have it launched all the same.
				_, err := r.Dead.Decide(t.Context(), trigger.Decision{TenantID: Tenant, EffectID: row.ID, Action: trigger.ActionRerun, By: "mona"})
				require.NoError(t, err)
				Pass(time.Minute)
				require.Equal(t, trigger.OutcomeLaunched, r.Rows(t, Tenant)[0].Outcome)
			})
		})
	}
}

// A launch that has waited for more than an hour asks for the card as it is now,
// with the label that the launch itself has used.
func TestW6_AfterAnHourTheCardMustStillMatch(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, c := range []struct {
		name        string
		after       time.Duration
		spendsLabel bool
		move        string
		want        trigger.Outcome
	}{
		{"moved, soon", 50 * time.Minute, false, "done", trigger.OutcomeLaunched},
		{"moved", 70 * time.Minute, false, "done", trigger.OutcomeNoLongerMatches},
		{"one-shot, moved", 70 * time.Minute, true, "done", ""}, // held, since the label is spent
		{"one-shot, stays", 70 * time.Minute, true, "open", trigger.OutcomeLaunched},
	} {
		t.Run(c.name, func(t *testing.T) {
			bot := &flakyBot{down: true}
			Virtual(t, bot.Launch, func(t *testing.T, r *Replica) {
				r.Bot(t, Tenant, "bot")
				Offer(t, r.Store, Tenant, "bot")
				r.Subscribe(t, Tenant, "s1", "bot", ShipIt, func(s *trigger.Subscription) {
					s.If.Columns = []string{"open"}
					if c.spendsLabel {
						ConsumesLabel(s)
					}
				})
				r.StartCore(t)
				r.CreateCard(t, Tenant, "c", ShipIt)
				Pass(time.Second)
				resume := r.paused(t, "bot")
				r.move(t, "c", c.move)
				bot.down = false
				Pass(c.after)
				resume()
				Pass(time.Minute)
				row := r.Rows(t, Tenant)[0]
				require.Equal(t, c.want, row.Outcome)
				require.Equal(t, c.want == "", row.State == trigger.StateHeld)
			})
		})
	}
}

// The second subscription waits for the first one, whose bot is paused. It costs
// next to nothing meanwhile, and goes on at once when the first row has ended.
func TestW7_AWaitingRowIsWokenAndDoesNotPoll(t *testing.T) {
	launched := &launchCounts{}
	Virtual(t, launched.bots, func(t *testing.T, r *Replica) {
		r.Bot(t, Tenant, "a")
		r.Bot(t, Tenant, "b")
		r.Subscribe(t, Tenant, "first", "a", ShipIt, ConsumesLabel)
		r.Subscribe(t, Tenant, "second", "b", ShipIt, ConsumesLabel, Ranked(1))
		r.StartCore(t)
		resume := r.paused(t, "a")
		Pass(10 * time.Second) // the worker may have read the pauses right before
		for i := range 20 {
			r.CreateCard(t, Tenant, fmt.Sprint("c", i), ShipIt)
		}
		Pass(time.Hour)
		require.LessOrEqual(t, r.Worker.Stats().Settled, int64(20*7), "settles in an hour")
		r.Edit(t, "first", func(s *trigger.Subscription) { s.Disabled = true })
		resume()
		Pass(time.Second)
		launched.require(t, map[string]int{"second": 20})
	})
}

// A row that failed once and then waits for a better-ranked one is woken too.
func TestW7_AWaitingRowThatFailedBeforeIsWoken(t *testing.T) {
	launched := &launchCounts{}
	Virtual(t, launched.bots, func(t *testing.T, r *Replica) {
		r.Bot(t, Tenant, "a")
		r.Bot(t, Tenant, "b")
		r.Subscribe(t, Tenant, "first", "a", ShipIt, ConsumesLabel)
		r.Subscribe(t, Tenant, "second", "b", ShipIt, ConsumesLabel, Ranked(1))
		resumeA, resumeB := r.paused(t, "a"), r.paused(t, "b")
		r.StartCore(t)
		r.CreateCard(t, Tenant, "c", ShipIt)
		Pass(time.Second)
		r.Edit(t, "second", func(s *trigger.Subscription) { s.When = "int(card.title) == 1" })
		resumeB()
		Pass(time.Second)
		r.Edit(t, "second", func(s *trigger.Subscription) { s.When = "" })
		Pass(2 * time.Minute)
		got, err := ops.NewExplainer(r.Store).Explain(t.Context(), Tenant, "c", "second")
		require.NoError(t, err)
		require.Contains(t, got.Sentence, "the trigger first has priority for the label ship-it")
		require.NotEmpty(t, got.Row.LastError)
		listed, err := ops.NewExplainer(r.Store).LogEntries(t.Context(), Tenant, []string{got.Row.ID})
		require.NoError(t, err)
		require.Equal(t, got.Sentence, listed[0].Sentence, "a list has the cause that the worker has stored")
		r.Edit(t, "first", func(s *trigger.Subscription) { s.Disabled = true })
		resumeA()
		Pass(time.Second)
		launched.require(t, map[string]int{"second": 1})
	})
}

// The third row waits for two others. The second one was stopped, and stays pending
// because its bot is paused. When the first one ends, the third goes on immediately.
func TestW7_AWaitingRowIsWokenPastAStoppedOne(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(t *testing.T, r *Replica, resume func()){
		"a worker ends the first": func(t *testing.T, r *Replica, resume func()) {
			r.Edit(t, "first", func(s *trigger.Subscription) { s.Disabled = true })
			resume()
		},
		"an operator ends the first": func(t *testing.T, r *Replica, _ func()) {
			_, err := r.Dead.Decide(t.Context(), trigger.Decision{TenantID: Tenant, EffectID: r.Rows(t, Tenant)[0].ID, Action: trigger.ActionDiscard, By: "mona"})
			require.NoError(t, err)
		},
	} {
		t.Run(name, func(t *testing.T) {
			launched := &launchCounts{}
			Virtual(t, launched.bots, func(t *testing.T, r *Replica) {
				for i, sub := range []string{"first", "second", "third"} {
					r.Bot(t, Tenant, "bot-"+sub)
					r.Subscribe(t, Tenant, sub, "bot-"+sub, ShipIt, ConsumesLabel, Ranked(i))
				}
				resume := r.paused(t, "bot-first")
				r.paused(t, "bot-second")
				r.StartCore(t)
				r.CreateCard(t, Tenant, "c", ShipIt)
				Pass(time.Second)
				r.Edit(t, "second", func(s *trigger.Subscription) { s.Disabled = true })
				end(t, r, resume)
				Pass(time.Second)
				launched.require(t, map[string]int{"third": 1})
			})
		})
	}
}

// When a row ends, the rows that waited for it become due. A row that backs off after a
// failed attempt keeps its time.
func TestW5_ARowThatBacksOffIsNotWoken(t *testing.T) {
	b := Embedded(t)
	now := b.Real.Now()
	later := now.Add(time.Hour)
	row := func(sub string, rank int, labels ...string) trigger.Effect {
		e := Effect(1, Lane, later)
		e.ID, e.SubscriptionID, e.Rank, e.Consume, e.UpdatedAt = trigger.EffectID(trigger.EventID(Tenant, 1), sub), sub, rank, labels, now
		return e
	}
	first, waits, backsOff := row("first", 0, "bug", "ship-it"), row("waits", 1, "bug"), row("backs-off", 2, "ship-it")
	first.State = trigger.StateFailed
	waits.Errors = []trigger.AttemptError{{At: now.Add(-time.Minute), Attempt: 1, Message: "status 503"}} // and was tried again since
	backsOff.Errors = []trigger.AttemptError{{At: now, Attempt: 1, Message: "status 503"}}
	b.Materialize(t, first, waits, backsOff)
	b.Decide(t, first, trigger.ActionDiscard)
	require.Less(t, b.Row(t, waits.ID).NotBefore, later)
	require.Equal(t, later, b.Row(t, backsOff.ID).NotBefore)
}

// What fails before anything is sent uses up no attempt. It is tried less and less
// often, down to once a minute.
func TestW5_WhatUsesNoAttemptWaitsByItsAge(t *testing.T) {
	tier.Slow(t)
	launched := &launchCounts{}
	Virtual(t, launched.bots, func(t *testing.T, r *Replica) {
		sealer := &brokenSealer{}
		r.Worker.Evaluator.Sealer = sealer
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", ShipIt)
		r.StartCore(t)
		r.CreateCard(t, Tenant, "c", ShipIt)
		Pass(10 * time.Second)
		require.InDelta(t, 10, sealer.tries.Swap(0), 2)
		Pass(time.Hour)
		sealer.tries.Store(0)
		Pass(time.Hour)
		require.InDelta(t, 60, sealer.tries.Load(), 2)
		require.Zero(t, r.Rows(t, Tenant)[0].Attempts)
	})
}

// brokenSealer has the seal key of another installation.
type brokenSealer struct {
	plainSealer
	tries atomic.Int64
}

func (s *brokenSealer) Open(string, trigger.Sealed) ([]byte, error) {
	s.tries.Add(1)
	return nil, errors.New("sealed with another key")
}
