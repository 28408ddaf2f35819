package writeback

import (
	"slices"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// MarkLocks adds trigger.FeatureLocks to a new write-back row that writes a lock, or may meet one. Such a row is not
// merged with additions of labels. usesLocks says that one of the tenant's triggers uses locks.
func MarkLocks(row *trigger.Effect, usesLocks bool) {
	e := &row.Event
	writesLock := e.ChangesLock() && e.Actor.Via == ""
	mayMeetLock := e.Moved() && usesLocks
	if writesLock || mayMeetLock {
		e.Requires = append(slices.Clip(e.Requires), trigger.FeatureLocks)
	}
}
