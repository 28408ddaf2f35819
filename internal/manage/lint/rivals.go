package lint

import (
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// warnOfRivals warns if another enabled subscription can consume one of the same labels, at the same rank.
func (r *Tenant) warnOfRivals(w *warnings, s *trigger.Subscription) {
	if s.Disabled || len(s.Consume) == 0 {
		return
	}
	for _, other := range r.others(s) {
		name := other.Name()
		if other.Disabled || other.Rank != s.Rank || !mayShareCard(s, other) {
			continue
		}
		if i := slices.IndexFunc(s.Consume, tracker.InFold(other.Consume)); i >= 0 {
			label := r.label(s, s.Consume[i])
			plain := "the trigger " + r.mention(s, other) + " also removes the label " + label + ", so only one of them fires"
			w.addFor(s, "consume", plain, "the trigger %s also consumes the label %s, at the same rank, so only one of them fires. "+
				"To fire both, remove consume. To choose one, give it a lower rank", name, label)
		}
	}
}

// scopesOverlap reports whether one card can pass the on.board and on.cards of both subscriptions.
func scopesOverlap(a, b *trigger.Subscription) bool {
	if a.On.BoardID != "" && b.On.BoardID != "" && a.On.BoardID != b.On.BoardID {
		return false
	}
	cards := []trigger.Cards{a.CardsSeen(), b.CardsSeen()}
	return !slices.Contains(cards, trigger.CardsIssues) || !slices.Contains(cards, trigger.CardsPullRequests)
}

// mayShareCard reports whether one card can meet the conditions of both subscriptions. It does not evaluate `when`.
func mayShareCard(a, b *trigger.Subscription) bool {
	if !scopesOverlap(a, b) {
		return false
	}
	if slices.ContainsFunc(a.If.LabelsAll, tracker.InFold(b.If.LabelsNone)) || slices.ContainsFunc(b.If.LabelsAll, tracker.InFold(a.If.LabelsNone)) {
		return false
	}
	ofA, ofB := requiredColumns(a), requiredColumns(b)
	return len(ofA) == 0 || len(ofB) == 0 || slices.ContainsFunc(ofA, func(column string) bool { return slices.Contains(ofB, column) })
}

// requiredColumns returns the columns in which a card can fire the subscription; none if it can in all.
func requiredColumns(s *trigger.Subscription) []string {
	if s.On.To != "" {
		return []string{s.On.To}
	}
	return s.If.Columns
}
