package ops

import (
	"cmp"
	"strconv"

	"github.com/triggerd/triggerd/internal/service/member"
	"github.com/triggerd/triggerd/internal/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// memberSummary describes a problem of the members in words that an application can show to its customer. It quotes
// no error, because that may have an id, a secret of the webhook or advice for an operator.
func (t *Trouble) memberSummary() string {
	rule := t.membersTrigger()
	webhook := "the webhook “" + member.ShownName(t.Bot) + "”"
	switch {
	case t.Reason == trigger.ReasonPoison:
		return t.fill(TroubleSubscriptionFails.row().Member)
	case t.Kind.row().Member != "":
		return t.fill(t.Kind.row().Member)
	case t.Subscription != "" && t.Kind == TroubleFailed:
		return rule + " could not change a card"
	case t.Subscription != "":
		return "changes by " + rule + " are delayed"
	case t.Bot == "":
		return t.Title()
	case t.Kind == TroubleFailed && t.Status != 0:
		return "requests to " + webhook + " have failed with status " + strconv.Itoa(t.Status)
	case t.Kind == TroubleFailed:
		return "requests to " + webhook + " have failed"
	case t.Kind == TroubleReconcile:
		return "it is unknown whether " + webhook + " has received " + wording.Plural(t.Count, "request")
	case t.Kind == TroublePaused && t.Until == nil:
		return webhook + " is paused, and gets nothing until it is resumed"
	case t.Severity == SeverityInfo:
		return "requests to " + webhook + " are delayed"
	}
	return webhook + " keeps failing, so its requests are delayed"
}

func (t *Trouble) membersTrigger() string {
	return "the trigger “" + cmp.Or(t.SubscriptionTitle, member.ShownName(t.Subscription)) + "”"
}
