package words

import (
	"cmp"
	"slices"
	"unicode/utf8"

	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/internal/rule"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// subjectMax is the number of characters that a caption may have before its verb.
const subjectMax = 40

// Caption says in few words what the trigger starts: "ship-it starts implementer". It stands below each column in
// which the trigger applies, or follows "In every column, " if the trigger names none.
//
// A caption has either all other clauses or none. If they don't fit, the trigger's name replaces them. For an action
// that would leave only the name, and the result is nil.
func (r *Rule) Caption(name string) Phrase {
	subject := r.subject()
	fits := subject != nil && utf8.RuneCountInString(subject.String()) <= subjectMax
	repeatsName := tracker.NameFor(subject.String()) == name
	switch {
	case r.spec.Do != nil && (!fits || repeatsName):
		return nil
	case !fits:
		subject = plain(name)
	case r.namesColumn():
		subject = capital(subject)
	}
	verb := "start"
	switch {
	case r.spec.Do != nil:
		verb = "fire"
	case r.spec.Mode == trigger.ModePromote:
		verb = "assign"
	}
	pattern := "{} {}s {}"
	if r.spec.Approve {
		pattern = "{} needs approval to {} {}"
	}
	return say(pattern, subject, plain(verb), strong(cmp.Or(r.botName(), name)))
}

// subject says what fires the trigger. It is nil if a clause has no words for a caption.
func (r *Rule) subject() Phrase {
	// The caption's position says where the card is, and the zone only concerns the action. `when` follows the occasion.
	cs := r.Clauses.Without(rule.Board, rule.To, rule.Columns, rule.Zone, rule.When)
	cs = cs.Without(rule.Cards) // the noun says it
	if !r.Type.Timed() {
		cs = cs.Without(rule.Kinds, rule.Command) // occasion says them
	}
	delays, cs := r.inPosition(cs, asDelay)
	_, unsaid := r.inPosition(cs, asAttribute)
	occasion := r.occasion(cs)
	phrases, hasWords := r.whenAttributes()
	if len(unsaid) > 0 || occasion == nil || !hasWords {
		return nil
	}
	if len(phrases) > 0 {
		occasion = say("{} {}", occasion, separated(phrases, " and "))
	}
	return separated(append([]Phrase{occasion}, delays...), " ")
}

// occasion names the event and the card that the clauses describe. It is nil for events without a short name.
func (r *Rule) occasion(cs rule.Clauses) Phrase {
	onCard := func(event Phrase, cs rule.Clauses) Phrase {
		if len(cs) == 0 && !r.Clauses.Has(rule.Cards) {
			return event
		}
		return say("{} on {}{}", event, r.aCard(), r.described(cs))
	}
	enters := r.firesOnlyOn(tracker.KindCreated, tracker.KindMoved)
	switch labels, rest := r.added(cs); {
	case r.Type == ruletype.Command:
		return onCard(r.command(r.spec.On.Command), cs)
	case r.firesOnlyOn(tracker.KindCommented):
		return onCard(plain("a comment"), cs)
	case r.firesOnlyOn(tracker.KindActivity):
		return onCard(plain("any activity"), cs)
	case labels != nil:
		return onCard(say("adding {}", labels), rest)
	case r.firesOnlyOn(tracker.KindCreated):
		return say("a new {}{}", r.card(), r.described(cs))
	case r.firesOnlyOn(tracker.KindMoved) && cs.Has(rule.From):
		return say("{}{}", r.aCard(), r.described(cs))
	case r.firesOnlyOn(tracker.KindMoved):
		return say("a moved {}{}", r.card(), r.described(cs))
	case r.Type.OnEdge(), enters && r.namesColumn():
		return r.matchingCard(cs)
	}
	return nil
}

// matchingCard describes a card as briefly as possible.
func (r *Rule) matchingCard(cs rule.Clauses) Phrase {
	switch {
	case r.Type == ruletype.Idle && !r.namesColumn(): // it skips terminal columns
		return say("an open {}{}", r.card(), r.described(cs))
	case len(cs) == 0 && r.Type != ruletype.Idle:
		return say("any {}", r.card())
	case r.Clauses.Has(rule.Cards): // it needs the noun
	case len(cs) == 1 && cs.Has(rule.LabelsAll):
		return join(r.required(cs), "and")
	case len(cs) == 1 && cs.Has(rule.LabelsAny):
		return join(r.required(cs), "or")
	}
	return say("{}{}", r.aCard(), r.described(cs))
}

func (r *Rule) namesColumn() bool { return r.Clauses.Has(rule.To) || r.Clauses.Has(rule.Columns) }

// Delay says how long the trigger's timer takes: "after 3d". It is empty for a trigger without timers.
func (r *Rule) Delay() string {
	if !r.Type.Timed() {
		return ""
	}
	delays, _ := r.inPosition(r.Clauses, asDelay)
	return join(delays, "and").String()
}

// FiresOnMoveTo reports whether a move to a column can fire the trigger, or start its timer.
func (r *Rule) FiresOnMoveTo(column string) bool {
	anyChange := r.Type.OnEdge() && !r.Clauses.Has(rule.Kinds)
	byMove := anyChange || slices.Contains(r.kinds(), tracker.KindMoved)
	return byMove && r.AppliesIn(column) && r.spec.On.From != column
}
