package undo

import (
	"slices"

	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// unknownSetter has set a value that an earlier release has removed. The account has no hook, so no look-up makes it trusted.
var unknownSetter = tracker.Account{Login: "unknown", Presumed: tracker.Outsider, ChoosesColumn: true}

// restoreSetter gives a restored value the setter that it had before a change (W15, outsiders). The setter also gets
// its former place in the list, because the latest setter is the cause of a sweep.
func restoreSetter(card *tracker.Card, k key, c change) {
	var setting tracker.Setting
	switch {
	case k.Field == history.Due, k.Field == history.Lock, c.was == "":
		return
	case k.Field == history.Column:
		setting.Column = c.was
	case k.Field == history.Label:
		setting.Label = k.Name
	default:
		setting.Assignee = k.Name
	}
	if c.event.FormerSetters == nil {
		if card.External != nil {
			card.Setters = append(card.Setters, tracker.Setter{Setting: setting, Account: unknownSetter})
		}
		return
	}
	former := *c.event.FormerSetters
	i := slices.IndexFunc(former, func(s tracker.Setter) bool { return s.Setting == setting })
	if i < 0 {
		return // the card's author counts again
	}
	place := 0
	for _, earlier := range former[:i] {
		place = max(place, slices.Index(card.Setters, earlier)+1)
	}
	// A trusted setter must not pass one that has come since.
	isLater := func(s tracker.Setter) bool { return !slices.Contains(former[:i], s) }
	if later := slices.IndexFunc(card.Setters, isLater); later >= 0 && former[i].Account.IsZero() {
		place = min(place, later)
	}
	card.Setters = slices.Insert(card.Setters, place, former[i])
}
