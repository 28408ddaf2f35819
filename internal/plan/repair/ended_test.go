package repair_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// limit keeps the launches of the trigger ship from their bot.
type limit struct {
	name string
	// impose returns the function that lifts the limit.
	impose func(*scene) (lift func())
	// usedUp is set if a first launch has to reach the limit.
	usedUp bool
}

func limits() []limit {
	ofBot := func(change func(*trigger.Bot)) func(*scene) func() {
		return func(s *scene) func() {
			var former trigger.BotSpec
			s.editBot("prod", func(b *trigger.Bot) {
				former = b.BotSpec
				change(b)
			})
			return func() { s.editBot("prod", func(b *trigger.Bot) { b.BotSpec = former }) }
		}
	}
	pause := func(tenantID, botID string) func(*scene) func() {
		return func(s *scene) func() {
			_, err := s.Dead.Pause(s.t.Context(), trigger.Pause{TenantID: tenantID, BotID: botID, By: "mona"})
			require.NoError(s.t, err)
			return func() {
				_, err := s.Dead.Resume(s.t.Context(), tenantID, botID)
				require.NoError(s.t, err)
			}
		}
	}
	responds := func(response *trigger.LaunchError) func(*scene) func() {
		return func(s *scene) func() {
			s.editBot("prod", func(b *trigger.Bot) { b.RetryFor = "24h" })
			s.respond(response)
			return func() { s.respond(nil) }
		}
	}
	unavailable := &trigger.LaunchError{Message: "unavailable", Status: 503, Definite: true, RetryAfter: 30 * time.Second}
	return []limit{
		{name: "rate", usedUp: true, impose: ofBot(func(b *trigger.Bot) { b.Rate = "1/m" })},
		{name: "max_running", usedUp: true, impose: ofBot(func(b *trigger.Bot) {
			b.Reports = true
			b.RunningMax = 1
		})},
		{name: "daily_budget", usedUp: true, impose: ofBot(func(b *trigger.Bot) {
			b.Reports = true
			b.DailyBudget = trigger.Budget{Cost: 1}
		})},
		{name: "launches_per_day", usedUp: true, impose: func(s *scene) func() {
			s.LimitPerDay(s.t, 1)
			return func() { s.LimitPerDay(s.t, 0) }
		}},
		{name: "absent runner", impose: ofBot(func(b *trigger.Bot) { b.Kind = trigger.BotPull })},
		{name: "bot's pause", impose: pause(tenant, "prod")},
		{name: "tenant's pause", impose: pause(tenant, "")},
		{name: "fleet's pause", impose: pause("", "")},
		{name: "trigger's pause", impose: func(s *scene) func() {
			s.PauseSub(s.t, "ship")
			return func() { s.ResumeSub(s.t, "ship") }
		}},
		{name: "back-off and breaker", impose: responds(unavailable)},
		{name: "busy bot", impose: responds(enginetest.ErrBusy)},
		{name: "order", impose: func(s *scene) func() {
			s.with("order: trigger")
			return responds(unavailable)(s)
		}},
		{name: "blockers", impose: func(s *scene) func() {
			s.with("wait_for_blockers: true")
			s.CreateCard(s.t, tenant, "blocker")
			s.blockers = []string{"blocker"}
			return func() {
				s.blockers = nil
				for i := range queued {
					s.Change(s.t, tenant, fmt.Sprint("c", i), enginetest.EditBy(enginetest.Mona, tracker.Edit{BlockedBy: &[]string{}}))
				}
			}
		}},
	}
}

// queued is how many launches wait behind a limit.
const queued = 6

func (s *scene) respond(response *trigger.LaunchError) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.response = response
}

func (s *scene) with(field string) {
	s.rule.more = append(s.rule.more, field)
	s.apply()
}

func (s *scene) disable() (undo func()) {
	s.with("disabled: true")
	return func() {
		s.rule.more = slices.DeleteFunc(s.rule.more, func(field string) bool { return field == "disabled: true" })
		s.apply()
	}
}

func (s *scene) narrow() (undo func()) {
	s.rule.label = "go, urgent"
	s.apply()
	return func() {
		s.rule.label = "go"
		s.apply()
	}
}

// queue fires the trigger for n cards.
func (s *scene) queue(n int) {
	for i := range n {
		id := fmt.Sprint("c", i)
		s.CreateCard(s.t, tenant, id)
		s.Change(s.t, tenant, id, enginetest.EditBy(enginetest.Mona, tracker.Edit{BlockedBy: &s.blockers}))
		s.Change(s.t, tenant, id, enginetest.AddLabel("go"))
	}
}

func (s *scene) start() {
	require.NoError(s.t, s.Start(context.WithoutCancel(s.t.Context())))
	s.t.Cleanup(s.Stop)
}

// reach starts the engine, and queues launches behind the limit.
func (s *scene) reach(l limit) (lift func()) {
	lift = l.impose(s)
	s.start()
	if l.usedUp {
		s.CreateCard(s.t, tenant, "first", "go")
		enginetest.Pass(time.Second)
		if row := s.row(); row.State == trigger.StateRunning {
			_, err := s.Runs.Report(s.t.Context(), tenant, row.ID, 0, &trigger.Report{State: trigger.RunGoing, Usage: &trigger.RunUsage{Cost: new(2.0)}})
			require.NoError(s.t, err)
		}
		enginetest.Pass(5 * time.Second)
	}
	s.queue(queued)
	enginetest.Pass(5 * time.Second)
	return lift
}

func (s *scene) ended() (n int) {
	for _, row := range s.Rows(s.t, tenant) {
		if row.Outcome == trigger.OutcomeSubscriptionDisabled || row.Outcome == trigger.OutcomeNoLongerMatches {
			n++
		}
	}
	return n
}

// noRowWrites stands for a crash between an edit and the writes to its rows.
type noRowWrites struct{ *boardmem.Store }

func (noRowWrites) EffectUpdateMany(context.Context, []trigger.Effect, trigger.Step) (int, error) {
	return 0, errors.New("the database is down")
}

func (s *scene) crashesAfterEdits() { s.editsIn = noRowWrites{s.Store.(*boardmem.Store)} }

func TestW6_EndedStaysEnded(t *testing.T) {
	t.Parallel()
	for _, l := range limits() {
		for name, edit := range map[string]func(*scene) func(){"disable": (*scene).disable, "narrow": (*scene).narrow} {
			for _, crash := range []bool{false, true} {
				t.Run(fmt.Sprint(l.name, "/", name, "/crash=", crash), func(t *testing.T) {
					t.Parallel()
					inScene(t, func(_ *testing.T, s *scene) { s.playEnding(l, edit, crash) })
				})
			}
		}
	}
}

func (s *scene) playEnding(l limit, edit func(*scene) func(), crash bool) {
	t := s.t
	lift := s.reach(l)
	if crash {
		s.crashesAfterEdits()
	}
	undo := edit(s)
	require.Contains(t, s.said, fmt.Sprint("ends ", queued, " queued launches"))
	if !crash {
		require.Equal(t, queued, s.ended(), "the launches end at once")
	}
	earlier := len(s.requests)
	undo()
	lift()
	s.CreateCard(t, tenant, "later", "go")
	enginetest.Pass(3 * time.Minute)
	require.Len(t, s.requests, earlier+1, "only the later launch is sent")
	require.Equal(t, queued, s.ended())
}

func TestW6_EndedStaysEndedOnMongoDB(t *testing.T) {
	t.Parallel()
	for name, edit := range map[string]func(*scene) func(){"disable": (*scene).disable, "narrow": (*scene).narrow} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newScene(t, testdb.Store(t), "order: trigger")
			s.queue(queued)
			s.Drain(t, tenant)
			s.CreateCard(t, tenant, "unmatched", "go")
			stale := s.Subscription(t, "ship")
			undo := edit(s)
			require.Equal(t, queued, s.ended())
			undo()
			s.matchLate(stale)
			s.settle()
			require.Empty(t, s.requests)
			require.Equal(t, queued+1, s.ended())
		})
	}
}

// matchLate inserts the row of the latest event, as a tail does that has yet to see an edit.
func (s *scene) matchLate(stale *trigger.Subscription) {
	events, err := s.Store.EventList(s.t.Context(), tenant, 0, 1000)
	require.NoError(s.t, err)
	row := rows.New(stale, &events[len(events)-1], s.Store)
	_, err = s.Store.EffectMaterialize(s.t.Context(), tenant, []trigger.Effect{row})
	require.NoError(s.t, err)
	require.NoError(s.t, s.Store.LaneMarkMany(s.t.Context(), rows.LaneMarks{}.Add(&row).List()))
}

func TestW6_ALimitDoesNotHideASwitchedTrigger(t *testing.T) {
	t.Parallel()
	for _, l := range limits() {
		if !l.usedUp || l.name == "daily_budget" {
			continue
		}
		t.Run(l.name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				s := newScene(t, boardmem.New())
				s.reach(l)
				s.PauseSub(t, "ship")
				require.Equal(t, queued, s.Count(t, trigger.StateHeld))
				s.ResumeSub(t, "ship")
				enginetest.Pass(time.Second)
				require.Equal(t, queued, s.Count(t, trigger.StatePending))
				_, _, err := s.Dead.SubscriptionDiscard(t.Context(), tenant, "ship", "mona")
				require.NoError(t, err)
				require.Equal(t, queued, s.Count(t, trigger.StateDiscarded))

				s.CreateCard(t, tenant, "unapproved", "go")
				enginetest.Pass(time.Second)
				s.with("approve: true")
				require.Equal(t, 1, s.Count(t, trigger.StateHeld))
				enginetest.Pass(10 * time.Second)
				require.Contains(t, s.Kinds(t), string(trigger.KindEffectHeld))
				require.Len(t, s.requests, 1)
			})
		})
	}
}
