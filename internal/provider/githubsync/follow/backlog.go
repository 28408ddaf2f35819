package follow

import (
	"time"

	"github.com/triggerd/triggerd/internal/provider/inbound"
)

// backlogGap is the least wait for a turn that continues the backlog, because each turn also costs a poll.
const backlogGap = time.Minute

// mayReadBacklog reports whether polls and people have left enough of the rate limit for a read that nobody awaits.
// If not, it schedules a turn for when they may have. Ask before each page or item.
func (t *turn) mayReadBacklog() bool {
	if t.BacklogWait == nil {
		return true
	}
	wait := t.BacklogWait(t.Hook)
	if wait > 0 {
		t.Again = inbound.Sooner(t.Again, max(wait, backlogGap))
	}
	return wait <= 0
}
