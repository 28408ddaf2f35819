package ops

import (
	"cmp"
	"strings"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/majority"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// AfterTitle returns a cause as it follows the Title. The cause of a pause, such as "by mona", needs no colon.
func (t *Trouble) AfterTitle(cause string) string {
	if t.Kind == TroublePaused || t.Kind == TroubleSubscriptionPaused {
		return strings.TrimPrefix(wording.Colon(cause), ":")
	}
	return wording.Colon(cause)
}

// Title says what is wrong, without the cause, such as "3 launches of billing failed".
func (t *Trouble) Title() string { return cmp.Or(t.titleVariant(), t.fill(t.Kind.row().Title)) }

// fill replaces the placeholders in a text of the table of problems.
func (t *Trouble) fill(text string) string {
	return strings.NewReplacer(
		"{count}", t.counted(t.Kind.row().Counts), "{launches}", t.launches(), "{launch}", trigger.ShortID(t.Effect),
		"{owner}", t.shownOwner(), "{trigger}", t.shownTrigger(), "{bot}", t.Bot, "{connection}", t.Hook,
		"{cause}", t.Cause, "{hold}", wording.Hold(t.Reason).Text, "{document}", t.Document,
		"{repository}", t.Repository, "{instance}", t.Instance, "{dir}", t.Dir,
	).Replace(text)
}

func (t *Trouble) least() string {
	if t.AtLeast {
		return "at least "
	}
	return ""
}

func (t *Trouble) counted(noun string) string { return t.least() + wording.Plural(t.Count, noun) }

func (t *Trouble) launches() string {
	return t.least() + wording.Effects(t.Count, t.Bot, t.shownTrigger(), t.Projection, t.Hook)
}

// titleVariant returns the title of a trouble that its kind's title doesn't fit, and otherwise "".
func (t *Trouble) titleVariant() string {
	switch {
	case t.Kind == TroubleNoMajority:
		return majority.ErrMissing.Error()
	case t.Kind == TroubleLog && t.Count == 0:
		return "the tenant can't be read"
	case t.Kind == TroubleFailed && t.Reason == trigger.ReasonPoison && t.Subscription != "":
		return t.counted("event") + " could not be processed by trigger " + t.shownTrigger()
	case t.Kind == TroubleFailed && t.Reason == trigger.ReasonPoison:
		return t.counted("event") + " could not be processed"
	case t.Kind == TroubleFailed && t.Webhooks:
		return t.counted("webhook") + " of the connection " + t.Hook + " not applied"
	case t.Kind == TroubleFailed && t.Hook != "":
		return t.counted("change") + " not written back by the connection " + t.Hook + wording.OfTriggers(t.Triggers)
	case t.Kind == TroubleRedBase && t.Repository == "":
		return t.launches() + " waiting for the base branch"
	case t.Kind == TroubleHook && t.Partial:
		return "the connection " + t.Hook + " can't sync some issues"
	case t.Kind == TroubleHook && t.Socket:
		return "the connection " + t.Hook + " can't receive events from Slack"
	case t.Kind == TroubleBoardChanges:
		return t.stuckBoardTitle(t.least())
	case t.Kind == troublePostgresStuck:
		return t.postgresStuckTitle()
	case t.Kind == TroubleCardChanges:
		return t.stuckCardTitle(t.least())
	case t.Kind == TroubleSubscriptionPaused && t.Count > 0:
		return "trigger " + t.shownTrigger() + " is paused, and " + t.counted("launch") + " held"
	case t.Kind == TroubleBusy && t.Count == 1:
		return "launch " + trigger.ShortID(t.Effect) + " of " + t.Bot + " rejected for over an hour"
	case t.Kind == TroubleWaiting && t.owner() == "":
		return t.counted("event") + " waiting"
	case t.Kind == TroublePaused && t.Tenant == "":
		return "all launches are paused"
	case t.Kind == TroublePaused && t.Bot == "":
		return "the tenant's launches are paused"
	}
	return ""
}

// owner names the resource that the trouble is about, such as "bot billing"; "" if there is none.
func (t *Trouble) owner() string {
	switch {
	case t.Hook != "":
		return "connection " + t.Hook
	case t.Projection != "":
		return "projection " + t.Projection
	case t.Subscription != "":
		return "trigger " + t.Subscription
	case t.Bot != "":
		return "bot " + t.Bot
	}
	return ""
}

// shownOwner is owner for people, with a trigger's title instead of its name.
func (t *Trouble) shownOwner() string {
	shown := Trouble{Hook: t.Hook, Projection: t.Projection, Subscription: t.shownTrigger(), Bot: t.Bot}
	return shown.owner()
}

func (t *Trouble) shownTrigger() string { return wording.Trigger(t.Subscription, t.SubscriptionTitle) }

// addTitles gives a tenant's troubles the titles of their triggers.
func (h *health) addTitles(tenantID string, subs []trigger.Subscription) {
	titles := make(map[string]string)
	for i := range subs {
		titles[subs[i].Name()] = subs[i].Title
	}
	for i := range h.out.Troubles {
		if t := &h.out.Troubles[i]; t.Tenant == tenantID {
			t.SubscriptionTitle = titles[t.Subscription]
		}
	}
}
