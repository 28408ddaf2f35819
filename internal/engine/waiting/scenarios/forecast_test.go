package scenarios_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func (w *waitWorld) forecast(draft *trigger.Subscription) []string {
	out, err := ops.NewExplainer(w.Store).DryRun(w.t.Context(), enginetest.Tenant, draft, ops.DryRunParams{})
	require.NoError(w.t, err)
	return out.Forecast
}

func TestForecast(t *testing.T) {
	t.Parallel()
	playAll(t, map[string]func(*testing.T, *waitWorld){
		"a shorter wait counts from the timers that exist": func(t *testing.T, w *waitWorld) {
			w.save(func(s *trigger.Subscription) { s.For = "10h" })
			w.after(time.Minute)
			w.create("a", "b1", "ready")
			w.create("b", "b1", "ready")
			w.create("closed", "b1", "done")
			w.after(0)
			w.after(3 * time.Hour)
			draft := w.Subscription(t, "s")
			require.Contains(t, w.forecast(draft)[0], "timers: 2 cards wait, the first are due Sat 2000-01-01 10:01 UTC")
			w.create("c", "b1", "ready")
			w.after(0)
			draft.For = "2h"
			require.Contains(t, w.forecast(draft)[0], "timers: 3 cards wait, the first are due Sat 2000-01-01 03:11 UTC")
			require.Contains(t, w.forecast(draft)[1], "2 cards have already waited long enough")
		},
		"cards of 0.6.0 may match a condition on their milestone": func(t *testing.T, w *waitWorld) {
			enginetest.CreateHook(t, w.Store)
			w.Change(t, enginetest.Tenant, "old", enginetest.Issue("old"))
			w.create("local", "b1", "ready")
			w.after(0)
			w.save(func(s *trigger.Subscription) {
				s.On = trigger.EventFilter{BoardID: "b1", Schedule: "0 0 29 2 *"}
				s.When = `card.milestone == "v1"`
			})
			draft := w.Subscription(t, "s")
			require.Regexp(t, `: 1 of 2 open cards; .*; 1 of these may not match`, w.forecast(draft)[0])
			w.ranFor("r1", 1)

			draft.When = `card.milestone != "v1"`
			require.Regexp(t, `: 2 of 2 open cards; .*; 1 of these may not match`, w.forecast(draft)[0])
			draft.Digest = true
			require.NotContains(t, w.forecast(draft)[0], "may not match", "a digest does not ask the tracker")
		},
		"paths that are not read yet": func(t *testing.T, w *waitWorld) {
			for id, files := range map[string]*tracker.PullFiles{"unread": nil, "read": {Paths: []string{"main.go"}}} {
				w.Change(t, enginetest.Tenant, id, func(was *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
					card, event, err := enginetest.Issue(id)(was, now)
					card.External.PullRequest = true
					card.PullRequest.Base = "main"
					card.Files = files
					return card, event, err
				})
			}
			w.after(0)
			w.save(func(s *trigger.Subscription) {
				s.On = trigger.EventFilter{BoardID: "b1", Schedule: "0 0 29 2 *"}
				s.When = `card.pull_request.files.exists(f, glob(f, "*.go"))`
			})
			draft := w.Subscription(t, "s")
			require.Regexp(t, `1 of 2 open cards.*paths of 1 pull request are not known yet`, w.forecast(draft))
			draft.On = trigger.EventFilter{BoardID: "b1", Kinds: []tracker.Kind{tracker.KindPushed}}
			require.Regexp(t, `would take 1 card today.*paths of 1 pull request are not known yet`, w.forecast(draft))
		},
		"a run for all cards needs the state that the event implies": func(_ *testing.T, w *waitWorld) {
			w.create("assigned", "b1", "ready")
			w.create("nobody's", "b1", "ready")
			w.do("assigned", tracker.Edit{Assign: []string{"ana"}})
			w.after(0)
			w.save(func(s *trigger.Subscription) { s.On = trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindAssigned}} })
			w.ranFor("r1", 1)
		},
	})
}
