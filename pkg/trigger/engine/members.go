package engine

import (
	"context"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// checkMembers fails a row whose trigger or stored body may not use its bot (T13, members). A preview reports that
// as it does other failures.
func (c *candidate) checkMembers(context.Context) (*rows.Obstacle, error) {
	if c.Row.Job().IsAction() || c.Foreseen {
		return nil, nil
	}
	if err := member.CheckAttempt(c.Row, c.Sub, c.Bot); err != nil {
		return nil, rows.Permanent("%v", err)
	}
	return nil, nil
}

// recordMemberUse stores whose bot a row uses, before a body is built from that bot's settings.
func (v *Evaluator) recordMemberUse(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription, bot *trigger.Bot) error {
	use := member.NextUse(row, sub, bot)
	if use == row.Members {
		return nil
	}
	if err := v.Store.EffectUpdate(ctx, row.Fence(), trigger.MemberUseStep(use)); err != nil {
		return rows.Lookup(err)
	}
	row.Members = use
	return nil
}
