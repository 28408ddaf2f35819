package providertest

import (
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// clearingRule removes the label "seen" from an unfinished card, and says so.
func clearingRule() trigger.SubscriptionSpec {
	return trigger.SubscriptionSpec{
		On: trigger.EventFilter{BoardID: boardID, Cards: trigger.CardsAll, Kinds: []tracker.Kind{tracker.KindActivity}},
		If: trigger.Conditions{LabelsAll: []string{"seen"}}, When: "!card.finished", Outsiders: trigger.OutsidersAllow,
		Do: &trigger.CardAction{RemoveLabels: []string{"seen"}, AddLabels: []string{"back"}},
	}
}

// addPolicy saves clearingRule, and a trigger that closes what has the label "seen".
func (w *virtualWorld) addPolicy(closer trigger.SubscriptionSpec) {
	w.subscribe("clear", clearingRule())
	closer.On.BoardID = boardID
	closer.On.Cards = trigger.CardsAll
	closer.If.LabelsAll = []string{"seen"}
	closer.Outsiders = trigger.OutsidersAllow
	closer.Do = &trigger.CardAction{Move: "done"}
	w.subscribe("close", closer)
}

// countRequests returns the function that sleeps, and counts the requests of that time. Call it before connect.
func (w *virtualWorld) countRequests() func(time.Duration) int64 {
	var count atomic.Int64
	next := w.transport
	w.transport = roundTripper(func(r *http.Request) (*http.Response, error) {
		count.Add(1)
		return next.RoundTrip(r)
	})
	return func(d time.Duration) int64 {
		before := count.Load()
		time.Sleep(d)
		return count.Load() - before
	}
}

func TestW33_TheRequestsOfAClosing(t *testing.T) {
	t.Parallel()
	type cost struct{ idleHour, closing int64 }
	for name, c := range map[string]struct {
		warnedFirst bool
		want        map[string]cost
	}{
		"warned before the connection": {true, map[string]cost{"gitea": {8, 17}, "github": {5, 6}, "linear": {7, 4}}},
		"warned afterwards":            {false, map[string]cost{"gitea": {8, 22}, "github": {5, 6}, "linear": {7, 4}}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			onEachTracker(t, byWebhooks, func(t *testing.T, w *virtualWorld) {
				issue := w.openOld("one")
				issue.comment("It crashes")
				time.Sleep(quietWait)
				if c.warnedFirst {
					issue.label("seen")
				}
				time.Sleep(5 * time.Minute)
				requestsIn := w.countRequests()
				w.timing.GitHubEvery = time.Hour
				w.connect()
				if !c.warnedFirst {
					issue.label("seen")
				}
				w.addPolicy(trigger.SubscriptionSpec{Idle: "151m"})
				time.Sleep(90 * time.Minute) // the first hour has the daily test of the token
				measured := cost{requestsIn(time.Hour), requestsIn(2 * time.Minute)}
				assert.Equal(t, c.want[w.spec.Provider], measured)
				require.True(t, issue.closed())
			})
		})
	}
}
