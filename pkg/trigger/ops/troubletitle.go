package ops

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/triggerd/triggerd/internal/service/majority"
	"github.com/triggerd/triggerd/internal/wording"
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
func (t *Trouble) Title() string {
	least := ""
	if t.AtLeast {
		least = "at least "
	}
	of := func(thing string) string { return least + wording.Plural(t.Count, thing) }
	launches := least + wording.Effects(t.Count, t.Bot, t.shownTrigger(), t.Projection, t.Hook)
	switch t.Kind {
	case TroubleNoMajority:
		return majority.ErrMissing.Error()
	case TroubleNoReplica:
		return "no server is running, so nothing is launched"
	case TroubleSecret:
		return of("secret") + " of bots and connections can't be decrypted"
	case TroubleReference:
		return t.shownOwner() + " refers to something deleted"
	case TroubleLabel:
		return t.shownOwner() + " names a label that has vanished"
	case TroubleRepository:
		return t.shownOwner() + " names only repositories that are not connected"
	case TroubleReadOnly:
		return "the connection " + t.Hook + " can't write to its tracker"
	case TroubleLog:
		if t.Count == 0 {
			return "the tenant can't be read"
		}
		return of("event") + " not processed"
	case TroubleUnlogged:
		return of("event") + " not in the log yet"
	case TroubleOverdue:
		return of("check") + " of timers, schedules or runs overdue"
	case TroubleFailed:
		switch {
		case t.Reason == trigger.ReasonPoison && t.Subscription != "":
			return of("event") + " could not be processed by trigger " + t.shownTrigger()
		case t.Reason == trigger.ReasonPoison:
			return of("event") + " could not be processed"
		case t.Webhooks:
			return of("webhook") + " of the connection " + t.Hook + " not applied"
		case t.Hook != "":
			return of("change") + " not written back by the connection " + t.Hook + wording.OfTriggers(t.Triggers)
		}
		return launches + " failed"
	case TroubleReconcile:
		return launches + " unconfirmed: the bot may have started"
	case TroubleNeedsInput:
		return of("run") + " of " + t.Bot + " waiting for input"
	case TroubleRunLimit:
		return "members' triggers don't fire"
	case TroubleBudget:
		return "the daily budget of " + t.Bot + " has no effect"
	case TroubleRedBase:
		if t.Repository == "" {
			return launches + " waiting for the base branch"
		}
		return of("launch") + " waiting for the base branch of " + t.Repository
	case TroubleStranded:
		return "work is stranded on " + t.Instance + " in " + t.Dir
	case TroubleUnconnected:
		return "timers and sweeps wait for " + of("card") + " without a connection"
	case TroubleHook:
		if t.Partial {
			return "the connection " + t.Hook + " can't sync some issues"
		}
		if t.Socket {
			return "the connection " + t.Hook + " can't receive events from Slack"
		}
		return "the connection " + t.Hook + " can't sync with its tracker"
	case TroubleWebhook:
		return "the connection " + t.Hook + " rejected the latest webhook"
	case TroubleOutboxIndex:
		return "an outbox can't be read"
	case TroubleBoardChanges:
		return t.stuckBoardTitle(least)
	case TroubleCardChanges:
		return t.stuckCardTitle(least)
	case TroubleOutbox:
		return of("document") + " in event_outbox rejected, such as _id " + t.Document
	case TroublePayload:
		return "the connection " + t.Hook + " left out the payload of a webhook"
	case TroubleSubscriptionFails:
		return "trigger " + t.shownTrigger() + " can't be evaluated"
	case TroubleSubscriptionPaused:
		if t.Count > 0 {
			return "trigger " + t.shownTrigger() + " is paused, and " + of("launch") + " held"
		}
		return "trigger " + t.shownTrigger() + " is paused"
	case TroubleHeld:
		return fmt.Sprintf("%s of trigger %s held: %s", of("launch"), t.shownTrigger(), wording.Hold(t.Reason).Text)
	case TroubleBlockerCycle:
		return "blockers form a cycle, so launches wait forever"
	case TroubleAnswered:
		return of("issue") + " not closed, because somebody has answered the warning"
	case TroubleUnwarned:
		return of("issue") + " not closed, because the warning never reached the tracker"
	case TroubleBusy:
		if t.Count == 1 {
			return "launch " + trigger.ShortID(t.Effect) + " of " + t.Bot + " rejected for over an hour"
		}
		return launches + " rejected for over an hour, such as " + trigger.ShortID(t.Effect)
	case TroubleRetrying:
		return launches + " failing, and will be retried"
	case TroubleWaiting:
		if t.owner() == "" {
			return of("event") + " waiting"
		}
		return launches + " waiting"
	case TroublePaused:
		switch {
		case t.Tenant == "":
			return "all launches are paused"
		case t.Bot == "":
			return "the tenant's launches are paused"
		}
		return "launches of " + t.Bot + " are paused"
	}
	return cmp.Or(string(t.Kind), "problem")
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
