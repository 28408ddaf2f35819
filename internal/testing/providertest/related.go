package providertest

import (
	"slices"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Related is an optional interface of an Issue. Its Subject needs a token, Blockers and LinkPullRequests.
type Related interface {
	// BlockBy adds a blocker, without a webhook.
	BlockBy(Issue)
	// Merge merges a pull request that closes the issue.
	Merge(url string)
	// Trash deletes the issue in a way that polling can find.
	Trash()
	// Restore undoes Trash.
	Restore()
}

func (w *world) relates() {
	blocker, issue := w.Open("blocker"), w.Open("blocked")
	related, ok := issue.(Related)
	if !ok {
		return
	}
	// deliver sends the new webhooks, and returns their events of a kind.
	deliver := func(kind tracker.Kind) []trigger.Event {
		w.send(w.Webhooks()...)
		w.fired()
		return slices.DeleteFunc(w.Events(w.t), func(e trigger.Event) bool { return e.Kind != kind })
	}
	require.Len(w.t, deliver(tracker.KindCreated), 2)

	related.BlockBy(blocker)
	issue.Move(Ready)
	require.Len(w.t, deliver(tracker.KindMoved), 1)
	w.poll(map[string]int{"blocked: moved": 1})
	require.Len(w.t, w.card("blocked").BlockedBy, 1)

	related.Merge("https://github.com/octo/hello/pull/1")
	require.Len(w.t, deliver(tracker.KindMerged), 1)

	related.Merge("https://github.com/octo/hello/pull/2")
	blocker.(Related).Trash()
	w.Webhooks() // they are lost
	w.poll(map[string]int{"blocked: moved": 1})
	require.Len(w.t, deliver(tracker.KindMerged), 2)
	require.Len(w.t, deliver(tracker.KindDeleted), 1)

	blocker.(Related).Restore()
	blocker.Move(Ready)
	require.Len(w.t, deliver(tracker.KindMoved), 2, "a restored issue gets its card again")
}
