package providertest

import (
	"slices"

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
		require.NotContains(w.t, e.Requires, "payloads")
	}
	hook, err := w.Mem.Hooks().Get(w.t.Context(), tenantID, hookID)
	require.NoError(w.t, err)
	hook.Payload = true
	hook.Revision++
	require.NoError(w.t, w.Mem.Hooks().Save(w.t.Context(), hook))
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
		require.Contains(w.t, events[0].Requires, "payloads")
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

// step makes a change, and returns its webhooks.
func (w *world) step(change func()) []Webhook {
	change()
	return w.Webhooks()
}
