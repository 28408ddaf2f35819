package editor

import (
	"github.com/triggerd/triggerd/internal/rule/phrasebook"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// OutsidersWords says what a trigger does with an outsider's event.
var OutsidersWords = map[trigger.Outsiders]string{
	trigger.OutsidersHold:   "Hold the launch",
	trigger.OutsidersAllow:  "Launch",
	trigger.OutsidersIgnore: "Ignore it",
}

// Outsiders returns the visitor's choice for outsiders. It is empty for "Automatic".
func (b *Builder) Outsiders() trigger.Outsiders {
	if b.Spec.Outsiders == "" {
		return ""
	}
	return b.Draft.Outsiders
}

// applyOutsiders allows outsiders for a new trigger that is only for them, and would otherwise never fire.
func (b *Builder) applyOutsiders() {
	s := &b.Spec
	undecided := s.Outsiders == "" && b.IsNew && b.Draft.CopyOf == ""
	ignored := s.OutsidersPolicy(b.kindOfBot(b.Draft.Bot)) == trigger.OutsidersIgnore
	if undecided && ignored && b.hasPhrase(phrasebook.Outsider, false) {
		s.Outsiders = trigger.OutsidersAllow
	}
}

// outsidersText says what a value of `outsiders` means for this trigger.
func (b *Builder) outsidersText(o trigger.Outsiders) string {
	switch {
	case b.ByMember && o == trigger.OutsidersHold:
		return "Wait for approval"
	case (b.ordinary() || b.ByMember) && o == trigger.OutsidersAllow:
		return "Allow it"
	case b.ordinary() && o == trigger.OutsidersHold:
		return "Hold it for approval"
	}
	return OutsidersWords[o]
}

// OutsidersWords says what the trigger does with an outsider's event.
func (b *Builder) OutsidersWords() string {
	kind := trigger.BotHTTP
	if b.isChannel(b.Draft.Bot) {
		kind = trigger.BotSlack
	}
	var event trigger.Event
	if b.onComments() || b.Event == eventActivity {
		event.Kind = tracker.KindCommented
	}
	m := match.Stored(&trigger.Subscription{SubscriptionSpec: b.Spec})
	return b.outsidersText(m.OutsidersFor(&event, kind))
}

// onComments reports whether only comments fire the trigger.
func (b *Builder) onComments() bool { return b.Event == eventCommand || b.Event == eventCommented }

// outsidersChoice is a radio button.
type outsidersChoice struct {
	Value trigger.Outsiders
	Text  string
}

// OutsidersMenu returns the choices for outsiders.
func (b *Builder) OutsidersMenu() []outsidersChoice {
	out := []outsidersChoice{{"", "Automatic"}}
	for _, o := range []trigger.Outsiders{trigger.OutsidersHold, trigger.OutsidersIgnore, trigger.OutsidersAllow} {
		out = append(out, outsidersChoice{o, b.outsidersText(o)})
	}
	return out
}
