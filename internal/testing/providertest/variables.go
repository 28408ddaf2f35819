package providertest

import (
	"strings"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// suppliesVariables checks the variables of which saving a trigger does not warn on a connected board.
func (w *world) suppliesVariables() {
	const common = `card.title card.name card.url card.number card.author card.column card.board card.labels
		card.external.repo card.external.number card.external.url event.at event.card event.before actor.id actor.login`
	report := func(name string, on trigger.EventFilter, own string) {
		var text strings.Builder
		for variable := range strings.FieldsSeq(common + " " + own) {
			text.WriteString("${has(" + variable + ") ? '' : ' " + variable + "'}")
		}
		w.subscribe(name, trigger.SubscriptionSpec{On: on, Do: &trigger.CardAction{Comment: "empty:" + text.String()}})
	}
	report("of-a-move", trigger.EventFilter{BoardID: boardID, To: "ready"}, "event.from event.to")
	report("of-a-command", trigger.EventFilter{Command: "fix"}, "event.comment.text event.comment.url event.command.line")
	issue := w.Open("variables")
	// One at a time: a look-up that overtakes a webhook may not know the actor.
	for _, change := range []func(){func() { issue.Label("agent") }, func() { issue.Move(Ready) }, func() { issue.Comment("/fix it") }} {
		change()
		w.send(w.Webhooks()...)
		w.fired()
	}
	var reports []string
	for _, e := range w.Events(w.t) {
		if e.Action != nil {
			reports = append(reports, e.Comment.Text)
		}
	}
	require.Equal(w.t, []string{"empty:", "empty:"}, reports)
}
