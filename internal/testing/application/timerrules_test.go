package application

import (
	"fmt"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

func TestW17_TimersSkipFinishedCards(t *testing.T) {
	for _, wait := range []string{"for", "idle"} {
		t.Run(wait, func(t *testing.T) {
			onStage(t, func(t *testing.T, s *stage) {
				s.create("before", `, "labels": ["urgent"]`)
				s.change("before", `"move": "done"`)
				s.save(`{name: urgent, if: {labels_all: [urgent]}, bot: agent, `+wait+`: 1h}`,
					`{name: column, on: {board: tasks, to: done}, bot: agent, `+wait+`: 1h}`,
					`{name: label, if: {labels_all: [completed]}, bot: agent, `+wait+`: 1h}`,
					`{name: any, when: card.finished, bot: agent, `+wait+`: 1h}`)
				for _, key := range []string{"open", "moved", "flagged"} {
					s.create(key, `, "labels": ["urgent"]`)
				}
				s.change("moved", `"move": "done"`)
				s.change("flagged", `"add_labels": ["completed"]`)
				require.ElementsMatch(t, []string{
					"urgent open", "column before", "column moved", "label flagged", "any before", "any moved", "any flagged",
				}, s.launched(2*time.Hour))
				require.Contains(t, s.call("GET cards/"+tracker.KeyedCardID("before")+"/explain?subscription=urgent", ""), "finished")

				s.change("moved", `"move": "todo"`)
				s.change("flagged", `"remove_labels": ["completed"]`)
				require.Empty(t, s.launched(59*time.Minute))
				require.ElementsMatch(t, []string{"urgent moved", "urgent flagged"}, s.launched(2*time.Minute))
			})
		})
	}
}

// importIdle imports a card that has had no activity for some time.
func (s *stage) importIdle(key string, idle time.Duration) {
	s.t.Helper()
	activeAt := time.Now().Add(-idle).Format(time.RFC3339)
	s.change(key, fmt.Sprintf(`"import": {"board": "tasks", "column": "todo", "active_at": %q}`, activeAt))
}

func TestW17_ANewIdleTriggerCountsFromTheLastActivity(t *testing.T) {
	onStage(t, func(t *testing.T, s *stage) {
		for _, key := range []string{"old", "warned", "noted", "moved"} {
			s.importIdle(key, 200*duration.Day)
		}
		s.importIdle("recent", 2*time.Hour)
		s.save(`{name: warn, on: {board: tasks, schedule: "@yearly"}, when: 'card.key == "warned"', do: {add_labels: [stale]}}`)
		s.call("POST subscriptions/warn/run", `{"all": true}`)
		s.changeAs("bot:sync", "noted", `"comment": "Synchronized.", "add_labels": ["urgent"]`)
		s.changeAs("bot:sync", "moved", `"move": "doing"`)
		time.Sleep(time.Minute)
		require.Equal(t, []string{"stale"}, s.labelsOf("warned"))

		response := s.save(`{name: close, on: {board: tasks}, idle: 3h, bot: agent}`)
		require.Contains(t, response, "2 cards have already waited long enough: the trigger fires for them ten minutes after the save")
		require.Empty(t, s.launched(9*time.Minute))
		require.ElementsMatch(t, []string{"close old", "close noted"}, s.launched(2*time.Minute))
		require.Empty(t, s.launched(45*time.Minute))
		require.Equal(t, []string{"close recent"}, s.launched(5*time.Minute))
		require.Empty(t, s.launched(115*time.Minute))
		require.ElementsMatch(t, []string{"close warned", "close moved"}, s.launched(5*time.Minute))
	})
}

func TestW17_TimersThatASaveMakesDueWaitTenMinutes(t *testing.T) {
	const overdue = "1 card has already waited long enough"
	spec := func(wait string) string {
		return `{"name": "close", "on": {"board": "tasks", "to": "todo"}, "bot": "agent", ` + wait + `}`
	}
	t.Run("a new trigger, which its author corrects", func(t *testing.T) {
		onStage(t, func(t *testing.T, s *stage) {
			s.importIdle("a", 200*duration.Day)
			require.Contains(t, s.call("POST subscriptions/dry-run", spec(`"idle": "30d"`)), `"overdue":1`)
			require.Contains(t, s.call("POST subscriptions", spec(`"idle": "30d"`)), overdue)
			require.Empty(t, s.launched(9*time.Minute))
			require.NotContains(t, s.call("PUT subscriptions/close", spec(`"idle": "4801h"`)), overdue)
			require.Empty(t, s.launched(45*time.Minute))
			require.Equal(t, []string{"close a"}, s.launched(10*time.Minute))
		})
	})
	t.Run("enabling", func(t *testing.T) {
		onStage(t, func(t *testing.T, s *stage) {
			s.importIdle("a", 200*duration.Day)
			require.NotContains(t, s.call("POST subscriptions", spec(`"idle": "30d", "disabled": true`)), overdue)
			require.Contains(t, s.call("POST subscriptions/close/enable", ""), overdue)
			require.Empty(t, s.launched(9*time.Minute))
			s.call("POST subscriptions/close/disable", "")
			require.Empty(t, s.launched(time.Hour))
		})
	})
	for _, wait := range []string{"for", "idle"} {
		t.Run("a shorter "+wait, func(t *testing.T) {
			onStage(t, func(t *testing.T, s *stage) {
				require.NotContains(t, s.call("POST subscriptions", spec(`"`+wait+`": "1d"`)), overdue)
				s.create("a", "")
				time.Sleep(time.Hour)
				s.create("b", "")
				require.Contains(t, s.call("PUT subscriptions/close", spec(`"`+wait+`": "5m"`)), overdue)
				require.Equal(t, []string{"close b"}, s.launched(9*time.Minute))
				require.Equal(t, []string{"close a"}, s.launched(2*time.Minute))
			})
		})
	}
}

func TestW17_ADueTimerEndsWhenItsCardLeaves(t *testing.T) {
	failing := func(err *trigger.LaunchError) func(*stage) { return func(s *stage) { s.failAgent(err) } }
	recovers := func(s *stage) { s.failAgent(nil) }
	for name, c := range map[string]struct {
		delay, resume func(*stage)
		endsAtOnce    bool
	}{
		"paused": {
			func(s *stage) { s.call("POST subscriptions/remind/pause", "{}") },
			func(s *stage) { s.call("POST subscriptions/remind/resume", "{}") },
			true,
		},
		"429": {failing(&trigger.LaunchError{Message: "busy", Status: 429, Busy: true, Definite: true, RetryAfter: 10 * time.Minute}), recovers, true},
		"500": {failing(&trigger.LaunchError{Message: "failed", Status: 500, RetryAfter: 10 * time.Minute}), recovers, false},
	} {
		for way, changes := range map[string][]string{
			"moved":    {`"move": "doing"`, `"move": "todo"`},
			"finished": {`"add_labels": ["completed"]`, `"remove_labels": ["completed"]`},
		} {
			t.Run(name+" "+way, func(t *testing.T) {
				onStage(t, func(t *testing.T, s *stage) {
					s.save(`{name: remind, on: {board: tasks, to: todo}, for: 1h, bot: agent}`)
					s.create("leaves", "")
					s.create("stays", "")
					c.delay(s)
					time.Sleep(time.Hour + time.Minute)
					s.change("stays", `"comment": "Soon."`)
					s.change("leaves", changes[0])
					if c.endsAtOnce {
						require.Contains(t, s.call("GET effects?state=done", ""), trigger.OutcomeNoLongerMatches)
					}
					s.change("leaves", changes[1])
					s.launched(0) // the attempts that were rejected
					c.resume(s)
					require.Equal(t, []string{"remind stays"}, s.launched(59*time.Minute))
					require.Equal(t, []string{"remind leaves"}, s.launched(2*time.Minute))
				})
			})
		}
	}
}

func TestA6_ARenamedTimerKeepsItsTime(t *testing.T) {
	for _, wait := range []string{"for", "idle"} {
		t.Run(wait, func(t *testing.T) {
			onStage(t, func(t *testing.T, s *stage) {
				named := func(name string) string {
					return "policy: mine\n" + triggerFile(`{name: `+name+`, on: {board: tasks, to: todo}, bot: agent, `+wait+`: 100m}`)
				}
				s.apply(named("first"))
				s.create("fired", "")
				time.Sleep(50 * time.Minute)
				s.create("waits", "")
				require.Equal(t, []string{"first fired"}, s.launched(time.Hour))
				s.apply(named("second"))
				time.Sleep(10 * time.Minute)
				s.apply(named("third"))
				require.Empty(t, s.launched(29*time.Minute))
				require.Equal(t, []string{"third waits"}, s.launched(2*time.Minute))
				require.Empty(t, s.launched(2*time.Hour))
			})
		})
	}
}

// Version 0.12.0 has counted the timers of existing cards from the save.
func TestW17_AnUpgradeRestartsNoTimerAndFiresNothing(t *testing.T) {
	onStage(t, func(t *testing.T, s *stage) {
		s.importIdle("idle", 200*duration.Day)
		s.create("open", `, "labels": ["urgent"]`)
		s.save(`{name: close, on: {board: tasks}, if: {labels_none: [urgent]}, idle: 21h, bot: agent, disabled: true}`,
			`{name: urgent, on: {board: tasks}, if: {labels_all: [urgent]}, for: 20h, bot: agent, disabled: true}`)
		s.stop()
		ctx := t.Context()
		stored := make(map[string]*trigger.Subscription)
		for name, key := range map[string]string{"close": "idle", "urgent": "open"} {
			sub, err := s.store.Subscriptions().Get(ctx, tenant, name)
			require.NoError(t, err)
			sub.Disabled = false
			sub.Edited(s.store.Now())
			sub.Schedule = trigger.ScheduleStatus{Backfill: trigger.Backfill{Done: true}}
			require.NoError(t, s.store.Subscriptions().Save(ctx, sub))
			card, err := tracker.CardGet(ctx, s.store, tenant, tracker.KeyedCardID(key))
			require.NoError(t, err)
			_, err = board.New(s.store, zerolog.Nop()).Relay.Append(ctx, tenant, []trigger.Event{trigger.TimerEvent(sub, card)}, loop.WallTime())
			require.NoError(t, err)
			stored[name] = sub
		}
		time.Sleep(19 * time.Hour)

		s.start()
		response := s.save(`{name: close, on: {board: tasks}, if: {labels_none: [urgent]}, idle: 21h, bot: agent}`,
			`{name: urgent, on: {board: tasks}, if: {labels_all: [urgent]}, for: 20h, bot: agent}`)
		require.NotContains(t, response, "updated")
		require.Empty(t, s.launched(59*time.Minute))
		require.Equal(t, []string{"urgent open"}, s.launched(2*time.Minute))
		require.Empty(t, s.launched(58*time.Minute))
		require.Equal(t, []string{"close idle"}, s.launched(2*time.Minute))
		for name, was := range stored {
			sub, err := s.store.Subscriptions().Get(ctx, tenant, name)
			require.NoError(t, err)
			require.Equal(t, was, sub)
		}
	})
}
