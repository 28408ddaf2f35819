package engine

import (
	"slices"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// requireNotPlanned keeps older replicas from a new row if one of the hooks has columns.not_planned.
func requireNotPlanned(row *trigger.Effect, hooks ...trigger.Hook) {
	used := slices.ContainsFunc(hooks, func(h trigger.Hook) bool { return h.Columns.NotPlanned != "" })
	if used && !slices.Contains(row.Event.Requires, trigger.FeatureNotPlanned) {
		row.Event.Requires = append(slices.Clone(row.Event.Requires), trigger.FeatureNotPlanned)
	}
}
