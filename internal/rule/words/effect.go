package words

import (
	"cmp"

	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/internal/rule"
	"github.com/triggerd/triggerd/internal/rule/phrasebook"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Effect says what the trigger does when it fires.
func (r *Rule) Effect() Phrase {
	s := r.spec
	out := r.deed()
	if s.Rounds > 0 {
		out = say("{} for up to {}", out, strong(wording.Plural(s.Rounds, "round")))
	}
	switch s.Order {
	case trigger.OrderCard:
		out = say("{} in order for each card", out)
	case trigger.OrderTrigger:
		out = say("{} in order", out)
	}
	if s.WaitForBlockers {
		out = say("{} once the card’s blockers are finished", out)
	}
	if s.Approve {
		out = say("after approval, {}", out)
	}
	switch {
	case len(s.Consume) == 0:
		return out
	case r.names.Receiver != nil:
		return say("{} and remove {}", out, r.theLabels(s.Consume))
	case len(s.Consume) == 1 && len(r.required(r.Clauses)) == 1:
		return say("{} and consume the label", out)
	}
	return say("{} and consume {}", out, join(each(s.Consume, r.label), "and"))
}

// botName returns what the words call the trigger's bot; "" if it has none.
func (r *Rule) botName() string {
	if to := r.names.Receiver; to != nil {
		return to.Name
	}
	return cmp.Or(r.names.BotName, r.spec.BotID)
}

// deed is Effect without its options.
func (r *Rule) deed() Phrase {
	s := r.spec
	receiver := r.botName()
	bot := strong(receiver)
	isNamedSlack := r.names.Channel && receiver == "slack"
	switch {
	case s.Do != nil:
		return plain(r.Does(s.Do))
	case r.Type == ruletype.Digest:
		to := strong(cmp.Or(receiver, "a bot"))
		if r.names.Receiver != nil {
			to = r.names.Receiver.mention
		}
		return say("send {} a digest of the {}{}", to, plain(NounFor(s.On.Cards).Many), r.swept())
	case r.Type == ruletype.Feed:
		return say("send its state to {}", strong(cmp.Or(receiver, "a bot")))
	case s.BotID == "":
		return plain("launch a bot")
	case s.Mode == trigger.ModePromote && s.ToColumn != "":
		return say("assign {} to the card and move it to {}", bot, r.column(s.ToColumn))
	case s.Mode == trigger.ModePromote:
		return say("assign {} to the card", bot)
	case r.names.Receiver != nil:
		return r.names.Receiver.deed
	case r.names.BotTitle != "":
		return strong(r.names.BotTitle)
	case isNamedSlack:
		return say("notify {}", strong("Slack"))
	case r.names.Channel:
		return say("notify {} on Slack", bot)
	case r.names.Webhook:
		return say("call the webhook {}", bot)
	}
	return say("launch {}", bot)
}

// Does says what one of the trigger's actions does.
func (r *Rule) Does(a *trigger.CardAction) string {
	a = wording.Named(a, r.shown)
	for i, assignee := range a.Assign {
		if people := phrasebook.ReadTurns(assignee); people != nil {
			a.Assign[i] = join(each(r.shown.People(people), plain), "or").String()
		}
	}
	for _, text := range a.Texts() {
		*text = phrasebook.Shorten(*text, r.spec.On.Zone)
	}
	return wording.Does(a, nil)
}

// Then says what each action of `then` does: "; when it starts, move the card to Doing".
func (r *Rule) Then() (out []Phrase) {
	for m, a := range r.spec.Then.All() {
		out = append(out, plain("; "+wording.Moments[m]+", "+r.Does(a)))
	}
	return out
}

func (r *Rule) onLeave() Phrase {
	switch r.spec.OnLeave {
	case trigger.LeaveCancel:
		return plain("; cancel it if the card leaves first")
	case trigger.LeaveStop:
		return plain("; stop it if the card is taken back")
	}
	return nil
}

// dueZone names the time zone of a trigger without a schedule.
func (r *Rule) dueZone() Phrase {
	if r.Type.Scheduled() || !r.Clauses.Has(rule.Zone) {
		return nil
	}
	if r.spec.ReadsLocalTime() {
		return plain("; dates follow the time in " + zoneName(r.spec.On.Zone))
	}
	if do := r.spec.Do; do != nil && do.Create == nil {
		if _, postpones := phrasebook.ReadPostponed(do.Due); postpones { // it counts from the card's date
			return nil
		}
	}
	return plain("; due dates follow the time in " + zoneName(r.spec.On.Zone))
}
