package match

import (
	"strings"

	"github.com/triggerd/triggerd/internal/model/lockstate"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// checkLock checks the lock and lock_reason of the action at a path.
func (f *faults) checkLock(path string, a *trigger.CardAction, cardless bool) {
	switch {
	case a.Lock != nil && cardless:
		f.add(path+".lock", needsCard)
	case a.LockReason == "":
	case a.Lock == nil || !*a.Lock:
		f.add(path+".lock_reason", "needs lock: true")
	case lockstate.ParseReason(a.LockReason) == "":
		f.add(path+".lock_reason", "must be one of: %s", strings.Join(lockstate.Reasons(), ", "))
	}
}
