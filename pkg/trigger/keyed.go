package trigger

import (
	"fmt"
	"slices"
)

// featureKeyedCards is required by the events of keyed cards, and by triggers that read card.key. Older versions
// would launch without the key.
const featureKeyedCards = "keyed_cards"

// RequireKeyed leaves the event of a keyed card to replicas that know such cards. Other events stay as they are.
func (e *Event) RequireKeyed() {
	if e.OfKeyedCard() && !slices.Contains(e.Requires, featureKeyedCards) {
		e.Requires = append(slices.Clip(e.Requires), featureKeyedCards)
	}
}

// VersionError rejects a tracker.CardChange because of its version (E9, card changes).
type VersionError struct {
	// Version is the change's, and Expected the card's next one. If Version is lower, it was used for other content.
	Version, Expected int64
}

func (e *VersionError) Error() string {
	if e.Version < e.Expected {
		return fmt.Sprintf("version: another change has already used this version; expected version %d", e.Expected)
	}
	return fmt.Sprintf("version: an earlier change is missing; expected version %d", e.Expected)
}
