package ops

import (
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// pollLateAfter is longer than a replica needs to replace a dead one, and than one turn of an import.
const pollLateAfter = 45 * time.Second

// SyncProblem says why a hook's cards may be behind its tracker: a poll is overdue, or the latest one had a
// problem. It is "" if neither. A problem from before the hook's latest edit does not count.
func SyncProblem(hook *trigger.Hook, follow *trigger.HookFollow, now time.Time) string {
	problem, due := follow.Problem, follow.NextAt
	if follow.Revision != hook.Revision {
		problem = ""
		due = slices.MaxFunc([]time.Time{hook.UpdatedAt, follow.AskedAt}, time.Time.Compare)
	}
	if hook.IsSocket() || follow.NextAt.IsZero() || now.Sub(due) < pollLateAfter {
		return problem
	}
	late := "polling is " + wording.Span(now.Sub(due)) + " late"
	if problem != "" {
		return late + "; " + problem
	}
	return late + ": check that a server is running, and that " + hook.Title() + " responds quickly"
}

// syncTroubles returns a hook's outage, if it has one, and a trouble for each of its notes.
func syncTroubles(hook *trigger.Hook, follow trigger.HookFollow, now time.Time) (out []Trouble) {
	if follow.OnlyNotes {
		follow.Problem = ""
	}
	t := Trouble{Kind: TroubleHook, Tenant: hook.TenantID, Hook: hook.Name(), Cause: SyncProblem(hook, &follow, now), Socket: hook.IsSocket()}
	if t.Cause != "" {
		out = append(out, t)
	}
	if follow.Revision != hook.Revision {
		return out
	}
	for _, note := range follow.Notes {
		t.Partial = true
		t.Repository = note.Repository
		t.Cause = note.Text
		out = append(out, t)
	}
	return out
}
