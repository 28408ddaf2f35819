package apply

import (
	"cmp"
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/rule/lint"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// warnOfHooks adds the warnings of each hook to its change, or to that of its board if the file lacks the hook. The
// warning about pull requests is given only when they are turned on.
func (t *tenantPlan) warnOfHooks(ctx context.Context) error {
	if len(t.hookChanges)+len(t.boardChanges) == 0 {
		return nil
	}
	stored, err := t.Store.Hooks().List(ctx, t.spec.ID)
	if err != nil {
		return err
	}
	hooks := slices.Clone(t.refs.PlannedHooks)
	hadPulls := make(map[string]bool)
	for i := range stored {
		hook := &stored[i]
		hadPulls[hook.ID] = hook.PullRequests
		if t.hookChanges[hook.ID] == nil && t.boardChanges[hook.BoardID] != nil {
			hooks = append(hooks, *hook)
		}
	}
	for i := range hooks {
		hook := &hooks[i]
		c := cmp.Or(t.hookChanges[hook.ID], t.boardChanges[hook.BoardID])
		if was := slices.IndexFunc(stored, func(h trigger.Hook) bool { return h.ID == hook.ID }); was >= 0 {
			c.Warnings = append(c.Warnings, lint.ServerWarnings(&stored[was], hook)...)
		}
		for _, warning := range t.refs.HookWarnings(hook) {
			if warning.Field == lint.ColumnsField || !hadPulls[hook.ID] {
				c.Warnings = append(c.Warnings, warning)
			}
		}
	}
	return nil
}
