package rule

import (
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ReachesOwnCard reports whether an event of a linked pull request also reaches the pull request's own card, for
// the triggers whose on.cards asks for pull requests.
func ReachesOwnCard(kind tracker.Kind) bool {
	kinds := []tracker.Kind{tracker.KindApproved, tracker.KindChangesRequested, tracker.KindReviewed, tracker.KindPullClosed, tracker.KindMerged}
	return slices.Contains(kinds, kind)
}

// OnlyOfLinks reports whether an event of a pull request reaches only the cards that link it, whatever on.cards says.
func OnlyOfLinks(kind tracker.Kind) bool {
	return kind == tracker.KindChecksFailed || kind == tracker.KindConflicted || kind == tracker.KindPullLinked
}

// MissesOwnCards reports whether a filter lacks on.cards, and so accepts only the events of linked pull requests.
func MissesOwnCards(on *trigger.EventFilter) bool {
	isOther := func(kind tracker.Kind) bool { return !ReachesOwnCard(kind) && !OnlyOfLinks(kind) }
	return on.Cards == "" && len(on.Kinds) > 0 && !slices.ContainsFunc(on.Kinds, isOther)
}
