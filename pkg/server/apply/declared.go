package apply

import (
	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// keepDeclared lists a declared board as unchanged, and warns if the file differs from it.
func (t *tenantPlan) keepDeclared(stored *tracker.Board, spec *tracker.BoardSpec) {
	c := t.change(config.Boards.Name, stored.Name(), stored.ID, false, nil)
	note(c, stored, stored)
	described := *stored
	described.BoardSpec = *spec
	if stored.IsRetired() || len(diff(&config.Boards, stored, &described)) > 0 {
		c.Warnings = []match.Warning{{Field: "columns", Message: "differ from the application's, and are ignored, because only board changes edit a declared board: remove the board from the file"}}
	}
}

// markWarnings returns a warning for each marked field of a resource that the file leaves unchanged.
func markWarnings(fields []string) (warnings []match.Warning) {
	for _, field := range fields {
		warnings = append(warnings, match.Warning{Field: field, Message: "refers to something deleted, or to a board that an application has taken over: choose another value"})
	}
	return warnings
}
