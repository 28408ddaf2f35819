package words

import (
	"maps"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/internal/rule"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Events says what has to happen, without the conditions on the card and its board: "a card enters Ready".
func (r *Rule) Events() Phrase { return r.events(nil) }

// events says what has to happen to a card that the clauses describe: "a card with bug enters Ready".
func (r *Rule) events(cs rule.Clauses) Phrase {
	cs = cs.Without(rule.From, rule.To) // the verbs name them
	kinds := r.kinds()
	if labels, rest := r.added(cs); labels != nil {
		return say("{} is added to {}{}", labels, r.aCard(), r.described(rest))
	}
	verbs := r.verbs(cs)
	switch {
	case !r.Clauses.Has(rule.To) && r.firesOnlyOn(tracker.KindCreated):
		verbs[tracker.KindCreated] = say("is created{}", r.place(cs.Without(rule.Board)))
		cs = cs.Without(rule.Columns)
	case r.Clauses.Has(rule.To) && r.firesOnlyOn(tracker.KindCreated, tracker.KindMoved):
		return say("{}{} enters {}", r.aCard(), r.described(cs), r.column(r.spec.On.To))
	}
	described := r.described(cs)
	var forCard Phrase
	if len(described) > 0 || cs.Has(rule.Cards) {
		forCard = say(" for {}{}", r.aCard(), described)
	}
	var all []Phrase
	for _, subject := range []string{wording.ACard, "something", "a launch", "a run", "a bot", "a problem"} {
		var does []Phrase
		for _, h := range wording.Happenings {
			if h.Subject != subject || !containsAll(kinds, h.Kinds) {
				continue
			}
			kinds = slices.DeleteFunc(kinds, func(k tracker.Kind) bool { return slices.Contains(h.Kinds, k) })
			if verb := verbs[h.Kinds[0]]; verb != nil && len(h.Kinds) == 1 {
				does = append(does, verb)
			} else {
				does = append(does, plain(h.Words))
			}
		}
		switch {
		case len(does) == 0:
		case subject == wording.ACard:
			all = append(all, say("{}{} {}", r.aCard(), described, join(does, "or")))
		default:
			all = append(all, say("{} {}{}", plain(subject), join(does, "or"), forCard))
		}
	}
	if len(kinds) > 0 {
		names := each(kinds, func(k tracker.Kind) Phrase { return code(string(k)) })
		all = append(all, say("the event {} arrives{}", join(names, "or"), forCard))
	}
	return join(all, "or")
}

// verbs returns the words of the kinds about which the trigger says more than their name.
func (r *Rule) verbs(cs rule.Clauses) map[tracker.Kind]Phrase {
	on := &r.spec.On
	verbs := make(map[tracker.Kind]Phrase)
	if on.Cards == trigger.CardsPullRequests {
		maps.Copy(verbs, ownPullVerbs)
	}
	if labels := r.required(cs); len(labels) > 0 {
		verbs[tracker.KindLabeled] = say("gets {}", join(labels, "or"))
	}
	if r.Type == ruletype.Command {
		verbs[tracker.KindCommented] = say("gets the command {}", r.command(on.Command))
	}
	switch {
	case on.From != "" && on.To != "":
		verbs[tracker.KindMoved] = say("moves from {} to {}", r.column(on.From), r.column(on.To))
	case on.From != "":
		verbs[tracker.KindMoved] = say("leaves {}", r.column(on.From))
		verbs[tracker.KindDeleted] = say("is deleted from {}", r.column(on.From))
	case on.To != "":
		verbs[tracker.KindMoved] = say("moves to {}", r.column(on.To))
		verbs[tracker.KindCreated] = say("is created in {}", r.column(on.To))
	}
	return verbs
}

// required returns the labels that the clauses ask for.
func (r *Rule) required(cs rule.Clauses) []Phrase {
	return each(slices.Concat(cs.Values(rule.LabelsAll), cs.Values(rule.LabelsAny)), r.label)
}

// added returns the labels of which one must be added, and the clauses that this leaves unsaid. labels is nil if
// other events fire the trigger too.
func (r *Rule) added(cs rule.Clauses) (labels Phrase, rest rule.Clauses) {
	if !r.firesOnlyOn(tracker.KindLabeled) && !r.firesOnlyOn(tracker.KindLabeled, tracker.KindCreated) {
		return nil, cs
	}
	required := r.required(cs)
	if oneIsEnough := len(required) == 1 || !cs.Has(rule.LabelsAll); oneIsEnough {
		cs = cs.Without(rule.LabelsAll, rule.LabelsAny)
	}
	return join(required, "or"), cs
}

// kinds returns the kinds of events that can fire the trigger. It is empty if any change of a card can.
func (r *Rule) kinds() []tracker.Kind {
	on := &r.spec.On
	return slices.DeleteFunc(match.KindsOf(&trigger.Subscription{SubscriptionSpec: *r.spec}), func(k tracker.Kind) bool {
		switch {
		case len(on.Sources) > 0 && !slices.Contains(on.Sources, trigger.SourceOf(k)):
			return true
		case k == tracker.KindMoved, r.Type.ToIsState():
			return false
		case on.From != "" && k != tracker.KindDeleted:
			return true
		}
		return on.To != "" && k != tracker.KindCreated
	})
}

// firesOnlyOn reports whether exactly these kinds can fire the trigger.
func (r *Rule) firesOnlyOn(kinds ...tracker.Kind) bool {
	own := r.kinds()
	return len(own) == len(kinds) && containsAll(own, kinds)
}

func containsAll(kinds, wanted []tracker.Kind) bool {
	return !slices.ContainsFunc(wanted, func(k tracker.Kind) bool { return !slices.Contains(kinds, k) })
}

// happens lists events as alternatives: "the card fails its checks or has a merge conflict".
func happens(kinds []tracker.Kind) string {
	var events []string
	previous := ""
	for _, kind := range kinds {
		subject := "the event " + string(kind)
		words := "arrives"
		for _, h := range wording.Happenings {
			if slices.Equal(h.Kinds, []tracker.Kind{kind}) {
				subject = strings.Replace(h.Subject, wording.ACard, "the card", 1)
				words = h.Words
			}
		}
		if subject != previous {
			words = subject + " " + words
		}
		previous = subject
		events = append(events, words)
	}
	return strings.Join(events, " or ")
}
