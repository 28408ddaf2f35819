package keyed

import (
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// withRoom returns the edit with the removals that keep the card within its limits. The copy may have labels and
// assignees that actions have added, and that the application has not stored. If the application has filled its own
// card meanwhile, those give way, because a rejection would lose the whole change (E11, changes from PostgreSQL).
// state may be nil.
func withRoom(edit tracker.Edit, card *tracker.Card, state *tracker.CardState) tracker.Edit {
	if state == nil {
		return edit
	}
	labels := nameEdit{have: card.Labels, add: edit.AddLabels, remove: edit.RemoveLabels}
	people := nameEdit{have: card.Assignees, add: edit.Assign, remove: edit.Unassign}
	edit.RemoveLabels = slices.Concat(edit.RemoveLabels, labels.displaced(state.Labels, tracker.LabelsMax))
	edit.Unassign = slices.Concat(edit.Unassign, people.displaced(state.Assignees, tracker.AssigneesMax))
	return edit
}

// nameEdit is a change of a card's labels or assignees.
type nameEdit struct{ have, add, remove []string }

// displaced returns the newest names that the application lacks, as many as the result would have above the limit.
func (e nameEdit) displaced(theirs []string, limit int) []string {
	if len(e.have)+len(e.add) <= limit {
		return nil
	}
	kept := slices.DeleteFunc(slices.Clone(e.have), tracker.InFold(e.remove))
	added := slices.DeleteFunc(tracker.UniqueFold(slices.Clone(e.add)), tracker.InFold(kept))
	excess := max(len(kept)+len(added)-limit, 0)
	unstored := slices.DeleteFunc(kept, tracker.InFold(theirs))
	return unstored[max(len(unstored)-excess, 0):]
}
