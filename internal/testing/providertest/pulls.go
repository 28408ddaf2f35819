package providertest

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Pull is a pull request of a stand-in. A trusted person other than its author makes the changes.
type Pull struct {
	URL                              string
	RequestChanges, FailCheck, Merge func()
}

// Fixable is an Issue of a provider with Info.Pulls.
type Fixable interface {
	// OpenPull opens a pull request whose text closes the issue by its URL.
	OpenPull() Pull
}

// followsPulls plays a pull request from its opening to its merge. Its webhooks are lost, or else repeated.
func followsPulls(t *testing.T, s Subject, lost bool) {
	t.Helper()
	if !providers.Of(&s.Spec).Info().Pulls {
		return
	}
	s.Spec.LinkPullRequests = true
	w := newWorld(t, s, false)
	w.subscribe("linked", trigger.SubscriptionSpec{BotID: servertest.BotID, On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindPullLinked}}})
	w.subscribe("has-pull", trigger.SubscriptionSpec{BotID: servertest.BotID, When: "card.open_pull_requests > 0"})
	issue, ok := w.Open("fixable").(Fixable)
	require.True(t, ok, "the issues of a provider with pull requests must be Fixable")
	w.send(w.Webhooks()...)
	w.await(func() bool { return w.card("fixable") != nil })
	if lost {
		w.replica.Stop()
		w.start(time.Second)
	}
	count := func(kind tracker.Kind) int {
		return len(slices.DeleteFunc(w.Events(t), func(e trigger.Event) bool { return e.Kind != kind }))
	}
	var all []Webhook
	expect := func(kind tracker.Kind) {
		webhooks := w.Webhooks()
		all = append(all, webhooks...)
		if !lost {
			w.send(slices.Concat(webhooks, webhooks)...)
		}
		w.await(func() bool { return count(kind) > 0 })
	}
	pull := issue.OpenPull()
	expect(tracker.KindLinksChanged)
	expect(tracker.KindPullLinked)
	w.fired()
	pull.RequestChanges()
	expect(tracker.KindChangesRequested)
	pull.FailCheck()
	expect(tracker.KindChecksFailed)
	pull.Merge()
	expect(tracker.KindMerged)

	slices.Reverse(all)
	w.send(all...)
	require.Equal(t, map[string]int{"fixable: linked": 1, "fixable: has-pull": 1}, w.fired())
	for _, kind := range []tracker.Kind{tracker.KindChangesRequested, tracker.KindChecksFailed, tracker.KindMerged} {
		require.Equal(t, 1, count(kind), kind)
	}
	card := w.card("fixable")
	require.Equal(t, []string{pull.URL}, card.LinkValues())
	require.Equal(t, tracker.PullMerged, card.Link(pull.URL+"/files").State)
}
