package outbound_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// withServices adds triggers that advice must ignore beside an agent. Their names come first.
func (w *world) withServices() {
	w.t.Helper()
	w.post("bots", `{"name":"deploy","url":"http://bot.invalid/"}`)
	w.trigger("a-command", `"on":{"board":"work","command":"deploy"},"bot":"deploy"`)
	w.trigger("a-label", `"on":{"board":"work"},"if":{"labels_all":["live"]},"bot":"deploy"`)
	w.trigger("a-release", `"on":{"board":"work","to":"done"},"bot":"agent"`)
}

func TestWhyPrefersAnAgentAndNeverFinishesTheIssue(t *testing.T) {
	w := newWorld(t, true)
	w.trigger("a-finish", `"on":{"board":"work","to":"done"},"bot":"agent"`)
	issue := w.repo.Open(t, writer, "A bug")
	issue.Comment(t, writer, "/triggerd why")
	require.Contains(t, w.says(issue, "Next step"), "Next step: add or enable a trigger that launches an agent.")

	w.withServices()
	issue = w.repo.Open(t, writer, "Another bug")
	issue.Comment(t, writer, "/triggerd why")
	require.Contains(t, w.says(issue, "Next step"), "Next step: add the label live to the issue, if you want to start **deploy**.")

	w.trigger("start", onLabel+`,"bot":"agent"`)
	issue = w.labelled()
	w.launch(trigger.StateDone)
	issue.Comment(t, writer, "/triggerd why")
	require.Contains(t, w.says(issue, "Next step"), "Next step: run the trigger **start** for this issue in triggerd.")
}

func TestFollowingTheAdviceFiresTheTrigger(t *testing.T) {
	w := newWorld(t, true, func(w *world) { w.repo.Label(t, "ios") })
	w.withServices()
	w.trigger("other", `"on":{"board":"work","command":"other"},"when":"card.title == 'private'","bot":"agent"`)
	w.trigger("start", `"on":{"board":"work","command":"go","actors":["writer"]},"if":{"labels_any":["ios","web"],"labels_none":["agent"]},
		"when":"card.title != 'private'","bot":"remote"`)
	issue := w.labelled()
	issue.Comment(t, writer, "/triggerd why")
	reply := w.says(issue, "Next step")
	require.Contains(t, reply, "Next step: remove the label agent from the issue, then add the label ios to the issue, then comment `/go`.")
	require.NotContains(t, reply, "private")

	issue.Unlabel(t, writer, "agent")
	issue.Label(t, writer, "ios")
	issue.Comment(t, writer, "/go")
	require.Equal(t, "start", tracker.NameOf(w.launch(trigger.StatePending).SubscriptionID))
	require.Len(t, w.rows(func(row *trigger.Effect) bool { return row.Job().ForBot() }), 1)
}

func TestWhyAdvisesTheEarliestStartDespiteATimer(t *testing.T) {
	w := newWorld(t, true)
	w.trigger("a-later", `"on":{"board":"work","to":"doing"},"bot":"agent"`)
	w.trigger("expire", onLabel+`,"for":"90d","do":{"move":"done"}`)
	w.trigger("start", onLabel+`,"bot":"agent"`)
	issue := w.repo.Open(t, writer, "A bug")
	issue.Comment(t, writer, "/triggerd why")
	require.Contains(t, w.says(issue, "Next step"), "Next step: add the label agent to the issue.")
}
