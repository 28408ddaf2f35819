package ops

import (
	"slices"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/history"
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
	if fields := history.Refused(&events[at].BoardEvent, later); len(fields) > 0 {
		e.Refused = true
		e.Changed += ", but the application " + wording.Refused(fields)
	}
}
