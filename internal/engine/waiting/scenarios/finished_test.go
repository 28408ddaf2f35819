package scenarios_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestCardFinished(t *testing.T) {
	t.Parallel()
	stories := make(map[string]func(*testing.T, *waitWorld))
	for name, wait := range map[string]func(*trigger.Subscription){
		"for":   func(s *trigger.Subscription) { s.For = "1d" },
		"idle":  func(s *trigger.Subscription) { s.Idle = "1d" },
		"sweep": func(s *trigger.Subscription) { s.On.Schedule = "1 0 2 1 *" },
	} {
		for when, card := range map[string]string{"card.finished": "closed", "!card.finished": "open"} {
			stories[name+" "+when] = func(t *testing.T, w *waitWorld) {
				w.create("open", "b1", "open")
				w.create("closed", "b1", "done")
				w.after(0)
				w.save(func(s *trigger.Subscription) {
					s.On = trigger.EventFilter{BoardID: "b1"}
					s.When = when
					wait(s)
				})
				require.Contains(t, w.forecast(w.Subscription(t, "s"))[0], "launches bot for 1")
				w.after(time.Minute)
				w.after(24*time.Hour + time.Second)
				w.are(card + " pending")
				w.work()
				w.are(card + " launched")
			}
		}
	}
	playAll(t, stories)
}

func TestAForecastCountsClosedAndReopenedIssues(t *testing.T) {
	t.Parallel()
	playAll(t, map[string]func(*testing.T, *waitWorld){"for": func(t *testing.T, w *waitWorld) {
		enginetest.CreateHook(t, w.Store, func(h *trigger.Hook) { h.Columns.Closed = "done" })
		w.Change(t, enginetest.Tenant, "open", enginetest.Issue("open"))
		w.Change(t, enginetest.Tenant, "closed", func(_ *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			card, event, err := enginetest.Issue("closed")(nil, now)
			card.ColumnID = "done"
			card.Upstream.Facts = map[string]tracker.Fact{"state": {Value: "closed"}}
			return card, event, err
		})
		w.create("local", "b1", "open")
		for column, want := range map[string]string{"done": "nothing on 1; closes 1 issue$", "ready": "; reopens 1 issue$"} {
			draft := trigger.SubscriptionSpec{On: trigger.EventFilter{BoardID: "b1"}, When: "card.finished || !has(card.labels)", For: "1d", Do: &trigger.CardAction{Move: column}}
			require.Regexp(t, want, w.forecast(&trigger.Subscription{TenantID: enginetest.Tenant, ID: "s", SubscriptionSpec: draft})[0])
		}
	}})
}
