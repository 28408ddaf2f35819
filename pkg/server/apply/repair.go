package apply

import (
	"context"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/plan/repair"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// planRepair notes what the edit of a trigger does to its unfinished launches, and plans those writes.
func (t *tenantPlan) planRepair(ctx context.Context, c *Change, was, next *trigger.Subscription) {
	c.warnIfUpdated(repair.OtherOwner(t.file.policy, next))
	showsResult := len(t.errs) == 0 && !t.file.skipsSecrets
	if c.Action != Updated || !showsResult {
		return
	}
	c.Notes = append(c.Notes, repair.Foresee(ctx, t.Store, was, next)...)
	t.last = append(t.last, step{write: func(ctx context.Context) error {
		repair.Withdraw(ctx, t.Store, zerolog.Nop(), was, next)
		if was.BotID == next.BotID {
			return nil
		}
		return repair.Redirect(ctx, t.Store, next)
	}})
}

// warnOfSharedBots warns if the file changes a bot that the triggers of another policy launch.
func (t *tenantPlan) warnOfSharedBots(stored []trigger.Subscription) {
	for _, c := range t.botChanges {
		c.warnIfUpdated(repair.OtherUsers(t.file.policy, t.refs.Bots[c.Name], stored))
	}
}

func (c *Change) warnIfUpdated(messages []string) {
	if c.Action != Updated {
		return
	}
	for _, message := range messages {
		c.Warnings = append(c.Warnings, match.Warning{Field: "name", Message: message})
	}
}
