package trigger

import (
	"fmt"
)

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
