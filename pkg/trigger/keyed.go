package trigger

import (
	"fmt"
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// featureKeyedCards is required by the events of keyed cards, and by triggers that read card.key. Older versions
// would launch without the key.
const featureKeyedCards = "keyed_cards"

// featureDeclaredBoards is required by the events of keyed cards on declared boards. The actions of older versions
// would ignore the board's people, labels and label groups.
const featureDeclaredBoards = "declared_boards"

// RequireKeyed leaves the event of a keyed card to replicas that know such cards, and know declared boards if the card
// is or was on one. Other events stay as they are.
func (e *Event) RequireKeyed() {
	if !e.OfKeyedCard() {
		return
	}
	e.require(featureKeyedCards)
	if onDeclaredBoard(e.Before) || onDeclaredBoard(e.After) {
		e.require(featureDeclaredBoards)
	}
}

func onDeclaredBoard(card *tracker.Snapshot) bool { return card != nil && card.OnDeclaredBoard }

func (e *Event) require(feature string) {
	if !slices.Contains(e.Requires, feature) {
		e.Requires = append(slices.Clip(e.Requires), feature)
	}
}

// VersionError rejects a tracker.CardChange because of its version (E9, card changes).
type VersionError struct {
	// Version is the change's, and Expected the card's next one. If Version is lower, it was used for other content.
	Version, Expected int64
}

// Code classifies the error for programs: version_used, or version_gap if an earlier change is missing.
func (e *VersionError) Code() string {
	if e.Version < e.Expected {
		return "version_used"
	}
	return "version_gap"
}

func (e *VersionError) Error() string {
	if e.Version < e.Expected {
		return fmt.Sprintf("version: another change has already used this version; expected version %d", e.Expected)
	}
	return fmt.Sprintf("version: an earlier change is missing; expected version %d", e.Expected)
}
