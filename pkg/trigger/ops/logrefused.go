package ops

import (
	"slices"

	"github.com/triggerd/triggerd/internal/service/history"
	"github.com/triggerd/triggerd/internal/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// markRefused says which fields of the entry's change the application has refused. events are those of its card,
// newest first.
func (e *LogEntry) markRefused(events []trigger.Event) {
	at := slices.IndexFunc(events, func(change trigger.Event) bool { return change.Action != nil && change.Action.Effect == e.ID })
	if at < 0 {
		return
	}
	later := slices.Clone(events[:at])
	slices.Reverse(later)
	if e.Refused = history.Refused(&events[at].BoardEvent, later); len(e.Refused) > 0 {
		e.Changed += ", but the application " + wording.Refused(e.Refused)
	}
}
