package waitcause

import "time"

// OfPause returns the cause for the fields of a trigger.Pause.
func OfPause(tenantID, botID string, until time.Time) Code {
	switch {
	case tenantID == "":
		return AllPaused
	case botID == "":
		return TenantPaused
	case until.IsZero():
		return BotPaused
	}
	return CircuitOpen
}

// LaneShare returns how many attempts one lane may have in flight on a replica with that many slots (W9, fair shares).
func LaneShare(slots int) int { return max(1, slots*3/8) }
