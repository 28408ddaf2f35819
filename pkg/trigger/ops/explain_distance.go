package ops

import (
	"cmp"
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// The values of Explanation.Distance, nearest first.
const (
	// distanceActive: the trigger has fired, and its launch is in progress or needs a person.
	distanceActive = iota
	// DistanceMatches: the card has all that the trigger asks for, and yet nothing started.
	DistanceMatches
	_
	// DistanceFired: the trigger has done its work, or its timer runs.
	DistanceFired
	// DistanceMissesOne: the card has some of what the trigger asks for, or has had its event, and lacks one thing.
	DistanceMissesOne
	// distanceLacking grows by one with each thing that the card lacks.
	distanceLacking

	distanceDisabled  = 1000
	distanceUnrelated = 2000
)

// NearestFirst compares explanations of one card: by their distance, and then in the order in which a card meets
// their triggers.
func NearestFirst(a, b Explanation) int { return cmp.Or(a.Distance-b.Distance, a.Stage-b.Stage) }

// FiredFirst is the order for people: the triggers that have fired for the card precede all others.
func FiredFirst(a, b Explanation) int { return cmp.Compare(a.firedRank(), b.firedRank()) }

func (x *Explanation) firedRank() int {
	if x.Distance == distanceActive || x.Answer == AnswerFired {
		return 0
	}
	return 1
}

// distance says how far a card, which may be nil, is from firing the trigger.
func (x *Explanation) distance(s *trigger.Subscription, card *tracker.Card) int {
	switch {
	case x.Unrelated:
		return distanceUnrelated
	case x.Answer == AnswerFired, x.Answer == AnswerNotDue:
		return DistanceFired
	case x.Answer == AnswerNotRead, x.Row != nil && !x.Row.State.Over():
		return distanceActive
	case card == nil:
		return distanceLacking
	}
	has, lacks := compareCard(s, card)
	whenFails := func(c match.Condition) bool { return c.Name == "when" && !c.Held }
	if v := cmp.Or(x.Latest, x.Verdict); v != nil && slices.ContainsFunc(v.Conditions, whenFails) {
		lacks++
	}
	switch {
	case lacks == 0 && (x.Row != nil || x.Answer == AnswerActor):
		return DistanceMatches
	case lacks == 0 && has > 0 && followsState(s):
		return DistanceMatches
	case s.Disabled:
		return distanceDisabled
	case lacks <= 1 && x.eventHappened(s):
		return DistanceMissesOne
	case !followsState(s): // it also lacks its event
		return distanceLacking + lacks + 1
	case lacks == 1 && has > 0:
		return DistanceMissesOne
	}
	return distanceLacking + max(lacks, 1)
}

// eventHappened reports whether the trigger names an event, that event has happened to the card, and only conditions
// on the card kept it from firing.
func (x *Explanation) eventHappened(s *trigger.Subscription) bool {
	if x.Answer != AnswerCondition || x.Verdict == nil || !match.FiresOnEvent(s) {
		return false
	}
	return !slices.ContainsFunc(x.Verdict.Unmet(), func(c match.Condition) bool { return !c.OfCard() })
}

// compareCard counts the columns, labels and assignees that the trigger asks for and the card has, and the changes
// that the card would need.
func compareCard(s *trigger.Subscription, card *tracker.Card) (has, lacks int) {
	oneOf := func(found []string, wanted ...string) {
		if slices.ContainsFunc(wanted, tracker.InFold(found)) {
			has++
		} else if cmp.Or(wanted...) != "" {
			lacks++
		}
	}
	oneOf([]string{card.ColumnID}, s.On.To)
	oneOf([]string{card.ColumnID}, s.If.Columns...)
	oneOf(card.Labels, s.If.LabelsAny...)
	oneOf(card.Assignees, s.If.Assignees...)
	for _, label := range s.If.LabelsAll {
		oneOf(card.Labels, label)
	}
	if slices.ContainsFunc(s.If.LabelsNone, tracker.InFold(card.Labels)) {
		lacks++
	}
	return has, lacks
}

// followsState reports whether the trigger fires when a card gets its column, labels or assignees. The others
// wait for something else, such as a comment, a review or a schedule.
func followsState(s *trigger.Subscription) bool {
	setsState := []tracker.Kind{tracker.KindCreated, tracker.KindMoved, tracker.KindLabeled, tracker.KindAssigned}
	return !slices.ContainsFunc(match.KindsOf(s), func(k tracker.Kind) bool { return !slices.Contains(setsState, k) })
}
