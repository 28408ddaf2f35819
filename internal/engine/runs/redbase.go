package runs

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// EndBaseWaits makes a bot's launches due that wait for one of some base commits. It may be repeated or delayed,
// because a later deferral names a later commit. A row that changes concurrently is left to the next fetch.
func EndBaseWaits(ctx context.Context, r *Runs, bot *trigger.Bot, waits []trigger.BaseWait) error {
	if len(waits) == 0 {
		return nil
	}
	q := trigger.EffectQuery{TenantID: bot.TenantID, States: []trigger.State{trigger.StatePending}}
	for _, wait := range waits {
		if !slices.Contains(q.CardIDs, wait.CardID) {
			q.CardIDs = append(q.CardIDs, wait.CardID)
		}
	}
	named := func(row *trigger.Effect) bool {
		return row.AwaitsBase() && slices.Contains(waits, trigger.BaseWait{CardID: row.CardID, RedBase: row.Run.Deferral.RedBase})
	}
	now := r.Clock.Now()
	for row, err := range rows.Each(ctx, r.Outbox, q) {
		if err == nil && row.BotID == bot.ID && named(row) {
			err = r.recheck(ctx, row, now)
		}
		if err != nil {
			return fmt.Errorf("resume the launches of %s that wait for their base: %w", bot.Name(), err)
		}
	}
	return nil
}

// recheck makes a row due at a time, if it would wait longer for its base.
func (r *Runs) recheck(ctx context.Context, row *trigger.Effect, due time.Time) error {
	if !row.AwaitsBase() || !row.NotBefore.After(r.Clock.Now()) {
		return nil
	}
	_, err := r.deliverStep(ctx, row, row.RecheckStep(due, r.Clock.Now()))
	return err
}
