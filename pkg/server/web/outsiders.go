package web

import (
	"net/url"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// outsidersWords says what a trigger does with an outsider's event.
var outsidersWords = map[trigger.Outsiders]string{
	trigger.OutsidersHold:   "Hold the launch",
	trigger.OutsidersAllow:  "Launch",
	trigger.OutsidersIgnore: "Ignore it",
}

// fillOutsiders reads the choice for outsiders. Without one, a new trigger that people fire holds
// their launches, unless it only notifies.
func (b *builder) fillOutsiders(form url.Values) {
	if form.Has("outsiders") {
		b.Outsiders = trigger.Outsiders(form.Get("outsiders"))
	}
	b.Spec.Outsiders = b.Outsiders
	if b.Outsiders != "" || !b.isNew || b.Event == eventSchedule || !b.ByPeople() {
		return
	}
	b.Spec.Outsiders = trigger.OutsidersHold
	if b.isChannel(b.Spec.BotID) {
		b.Spec.Outsiders = trigger.OutsidersAllow
	} else if b.onComments() {
		b.Spec.Outsiders = trigger.OutsidersIgnore
	}
}

// OutsidersWords says what the trigger does with an outsider's event.
func (b *builder) OutsidersWords() string {
	kind := trigger.BotHTTP
	if b.isChannel(b.Spec.BotID) {
		kind = trigger.BotSlack
	}
	var event trigger.Event
	if b.onComments() {
		event.Kind = tracker.KindCommented
	}
	m := match.Stored(&trigger.Subscription{SubscriptionSpec: b.Spec})
	onGitHub := m.OutsidersFor(&event, kind)
	event.Account.ChoosesColumn = true
	if m.OutsidersFor(&event, kind) != onGitHub {
		return "Launch on GitHub, and hold the launch on other trackers"
	}
	return outsidersWords[onGitHub]
}

// onComments reports whether only comments fire the trigger.
func (b *builder) onComments() bool { return b.Event == eventCommand || b.Event == "commented" }

// outsidersChoice is a radio button.
type outsidersChoice struct {
	Value trigger.Outsiders
	Text  string
}

// OutsidersMenu returns the choices for outsiders.
func (b *builder) OutsidersMenu() []outsidersChoice {
	out := []outsidersChoice{{"", "Automatic"}}
	for _, o := range []trigger.Outsiders{trigger.OutsidersHold, trigger.OutsidersIgnore, trigger.OutsidersAllow} {
		out = append(out, outsidersChoice{o, outsidersWords[o]})
	}
	return out
}
