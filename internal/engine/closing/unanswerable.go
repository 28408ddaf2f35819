package closing

import (
	"slices"
	"strings"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ClearedBy returns the labels that a closing trigger names in its conditions, and that another trigger may remove
// from the same cards in response to an event.
func ClearedBy(closer, other *trigger.Subscription) []string {
	a, b := &closer.On, &other.On
	otherBoard := a.BoardID != "" && b.BoardID != "" && a.BoardID != b.BoardID
	cards := []trigger.Cards{closer.CardsSeen(), other.CardsSeen()}
	otherCards := slices.Contains(cards, trigger.CardsIssues) && slices.Contains(cards, trigger.CardsPullRequests)
	if otherBoard || otherCards {
		return nil
	}
	labels := slices.Concat(closer.If.LabelsAll, closer.If.LabelsAny)
	removed := other.Consume
	if other.Do != nil {
		removed = slices.Concat(removed, other.Do.RemoveLabels)
	}
	when := tracker.Fold(strings.ReplaceAll(closer.When, `'`, `"`))
	for _, label := range removed {
		if strings.Contains(when, `"`+tracker.Fold(label)+`"`) {
			labels = append(labels, label)
		}
	}
	return slices.DeleteFunc(tracker.UniqueFold(labels), func(label string) bool { return !mayClear(other, label) })
}
