package outsiders

import (
	"slices"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// editConcernsAction is rows.EditedSinceDecision for a `do`. An edit that triggerd only presumes counts only if the
// action copies the card's text (W15, outsiders).
func editConcernsAction(row *trigger.Effect, do *trigger.CardAction, card *tracker.Card) bool {
	if card.AuthorEdit.Presumed && card.AuthorEdit.Rev == 0 && !copiesText(do) {
		card = new(*card)
		card.AuthorEdit.At = card.AuthorEdit.KnownAt
	}
	return rows.EditedSinceDecision(row, card)
}

// copiesText reports whether an action, which may be nil, reads its card's title or body.
func copiesText(do *trigger.CardAction) bool {
	if do == nil {
		return false
	}
	readsText := func(source string) bool {
		return exprtext.ReadsAny(source, "card.title", "card.body", "event.before.title", "event.data")
	}
	for _, text := range do.Texts() {
		if slices.ContainsFunc(exprtext.All(*text), readsText) {
			return true
		}
	}
	return false
}
