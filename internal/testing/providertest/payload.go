package providertest

import (
	"slices"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// carriesPayloads checks that an event has the bytes of its webhook, also after a look-up, and that polling
// finds events without any.
func (w *world) carriesPayloads() {
	w.send(w.step(func() { w.Open("before") })...)
	w.fired()
	for _, e := range w.Events(w.t) {
		require.Empty(w.t, e.Data, "the connection has no payload yet")
	}
	hook, err := w.Mem.Hooks().Get(w.t.Context(), tenantID, hookID)
	require.NoError(w.t, err)
	hook.Payload = true
	hook.Revision++
	require.NoError(w.t, w.Mem.Hooks().Save(w.t.Context(), hook))
	w.awaitPollAfterEdit(hook)
	w.subscribe("data", trigger.SubscriptionSpec{
		BotID: servertest.BotID, On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindLabeled}}, When: `has(event.data) || event.data.missing == 1`,
	})

	var issue Issue
	carries := func(kind tracker.Kind, change func()) {
		seen := len(w.Events(w.t))
		var bodies []string
		for _, webhook := range w.step(change) {
			w.send(webhook)
			bodies = append(bodies, string(webhook.Body))
		}
		w.fired()
		events := slices.DeleteFunc(w.Events(w.t)[seen:], func(e trigger.Event) bool { return e.Kind != kind })
		require.Len(w.t, events, 1, kind)
		require.Contains(w.t, bodies, string(events[0].Data), kind)
	}
	carries(tracker.KindCreated, func() { issue = w.Open("sent") })
	carries(tracker.KindLabeled, func() { issue.Label("agent") })
	carries(tracker.KindMoved, func() { issue.Move(Ready) })
	carries(tracker.KindCommented, func() { issue.Comment("/fix it") })
	if related, ok := issue.(Related); ok {
		carries(tracker.KindMerged, func() { related.Merge("https://github.com/octo/hello/pull/1") })
	}
	want := once(map[string]int{"sent: data": 1}, "sent")
	require.Equal(w.t, want, w.fired())
	if w.Token == "" {
		return
	}
	_, late := w.play("polled")
	w.poll(once(want, "polled"))
	w.send(slices.Concat(late...)...)
	require.Equal(w.t, want, w.fired(), "a webhook after the poll makes no second event")
}

// awaitPollAfterEdit waits for the poll that an edit of the hook causes, which could otherwise overtake a webhook.
func (w *world) awaitPollAfterEdit(hook *trigger.Hook) {
	if w.Token == "" {
		return
	}
	w.replica.Stop()
	w.start(time.Hour) // a replica reads the hooks when it starts
	w.await(func() bool {
		follow := w.state(trigger.HookFollowID(hookID)).Follow
		return follow.Revision == hook.Revision && follow.NextAt.After(w.Mem.Now())
	})
}

// step makes a change, and returns its webhooks.
func (w *world) step(change func()) []Webhook {
	change()
	return w.Webhooks()
}
