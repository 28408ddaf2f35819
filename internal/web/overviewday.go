package web

import (
	"cmp"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// Did says what a trigger's latest change or launch was.
func (*overviewData) Did(e *ops.LogEntry) string {
	return deedText(cmp.Or(e.Changed, e.Short), e.Write)
}

// deedText words what a trigger did, and whether that has reached the tracker.
func deedText(what string, write *ops.WriteResult) string {
	if write != nil {
		what += "; " + write.Text
	}
	return wording.Capital(what)
}
