package ops

import (
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/rule/naming"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// memberSummary describes a problem of the members in words that an application can show to its customer. It quotes
// no error, because that may have an id, a secret of the webhook or advice for an operator.
func (t *Trouble) memberSummary(called naming.Names) string {
	rule := called.TheTrigger(t.Subscription)
	receiver := called.BotMention(t.Bot)
	fill := strings.NewReplacer("{rule}", rule, "{cause}", t.Cause).Replace
	switch {
	case t.Reason == trigger.ReasonPoison && t.Subscription == "":
		return "the condition of a trigger can't be evaluated"
	case t.Reason == trigger.ReasonPoison:
		return fill(TroubleSubscriptionFails.row().Member)
	case t.hasLostBoard():
		return called.TheBoard(t.Board) + " no longer exists, so its triggers do nothing"
	case t.Kind.row().Member != "":
		return fill(t.Kind.row().Member)
	case t.Subscription != "" && t.Kind == TroubleFailed:
		return rule + " could not change a card"
	case t.Subscription != "":
		return "changes by " + rule + " are delayed"
	case t.Bot == "":
		return "some of your triggers are delayed"
	case t.Kind == TroubleFailed && t.Status != 0:
		return "requests to " + receiver + " have failed with status " + strconv.Itoa(t.Status)
	case t.Kind == TroubleFailed:
		return "requests to " + receiver + " have failed"
	case t.Kind == TroubleReconcile:
		return "it is unknown whether " + receiver + " has received " + wording.Plural(t.Count, "request")
	case t.Kind == TroublePaused && t.Until == nil:
		return receiver + " is paused, and gets nothing until it is resumed"
	case t.Severity == SeverityInfo:
		return "requests to " + receiver + " are delayed"
	}
	return receiver + " keeps failing, so its requests are delayed"
}
