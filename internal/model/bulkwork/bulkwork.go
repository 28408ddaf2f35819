// Package bulkwork says which events are bulk work, and names the lanes of their rows (W31, people go first).
//
// Bulk actions and writes have lanes of their own, so that a worker can let thousands of rows wait by postponing one
// lane. Version 0.6.0 serves such a lane like any other. Launches stay in the lane of their bot, whose pause and
// slots that version finds by the lane's name.
package bulkwork

import (
	"slices"
	"strings"
)

// Repair begins the tracker.BoardEvent.Bulk of the changes that a comparison with the tracker makes.
const Repair = "repair:"

// Import is the tracker.BoardEvent.Bulk of an application's imports, and of the timers that any import starts.
const Import = "card.imported"

// Change begins the tracker.BoardEvent.Bulk of an application's changes that have a `bulk` id.
const Change = "change:"

// origins begin the tracker.BoardEvent.Bulk of sweeps, runs for all cards, the timers of backfills, imports, an
// application's bulk changes, repairs, and undo. Reactions inherit it. A change of several cards in triggerd's own API
// has another one.
var origins = []string{"custom:schedule.due:", "custom:subscription.run_all:", "custom:timer.started:", Import, Change, Repair, "undo:"}

// Is reports whether a card's event with this tracker.BoardEvent.Bulk is bulk work.
func Is(bulk string) bool {
	return bulk != "" && slices.ContainsFunc(origins, func(origin string) bool { return strings.HasPrefix(bulk, origin) })
}

// Kind is what the rows of a bulk lane do.
type Kind string

// The kinds of bulk lanes.
const (
	Actions  Kind = "actions"
	Writes   Kind = "writes"
	Progress Kind = "progress"
)

const (
	lanePrefix   = "bulk:"
	issuesPrefix = "issues:"
)

// Lane is a lane that has only bulk rows.
type Lane struct {
	Kind Kind
	// HookID is the connection that writes the rows' changes. It is empty for actions on local cards.
	HookID string
	// SubscriptionID is set for the actions of a `do`. Without it, the lane's name begins those of all triggers.
	SubscriptionID string
}

// Name returns the name that rows store.
func (l Lane) Name() string {
	return lanePrefix + string(l.Kind) + ":" + l.HookID + ":" + l.SubscriptionID
}

// ParseLane returns the bulk lane with a name; the zero value for any other lane.
func ParseLane(name string) (l Lane) {
	if rest, ok := strings.CutPrefix(name, lanePrefix); ok {
		kind, ids, _ := strings.Cut(rest, ":")
		l.Kind = Kind(kind)
		l.HookID, l.SubscriptionID, _ = strings.Cut(ids, ":")
	}
	return l
}

// IsLane reports whether a lane has only bulk rows.
func IsLane(name string) bool { return strings.HasPrefix(name, lanePrefix) }

// IssuesLane returns the lane of the actions that open issues through a connection. They are no bulk work, but
// pauses hold them likewise.
func IssuesLane(hookID string) string { return issuesPrefix + hookID }

// IsIssuesLane reports whether a lane is an IssuesLane.
func IsIssuesLane(name string) bool { return strings.HasPrefix(name, issuesPrefix) }

// HeldByPause reports whether a lane has actions that the pause of a tenant or of the fleet holds.
func HeldByPause(name string) bool {
	return ParseLane(name).Kind == Actions || IsIssuesLane(name)
}
