package enginetest

import (
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// SettleTo settles the claim that the row was read under.
func (b *Bundle) SettleTo(row trigger.Effect, to trigger.State) trigger.Settle {
	s := trigger.Settle{Fence: row.Fence(), At: b.Real.Now(), To: to}
	switch to {
	case trigger.StateDone:
		s.Outcome, s.RunID = trigger.OutcomeLaunched, "late"
	case trigger.StateFailed:
		s.Reason = trigger.ReasonPermanent
	case trigger.StatePending:
		s.NotBefore = b.Real.Now().Add(time.Hour)
	}
	return s
}
