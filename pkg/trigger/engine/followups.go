package engine

import (
	"context"
	"fmt"
	"slices"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// markFollowUps marks the new launches of cards whose work has begun. It reads a card's rows only for a comment,
// so that a move costs no further command.
func (t *Tail) markFollowUps(ctx context.Context, fresh []trigger.Effect) error {
	started := make(map[string]bool)
	for i := range fresh {
		row := &fresh[i]
		if !row.MayFollowUp() || row.State.Over() {
			continue
		}
		row.FollowUp = showsWork(&row.Event)
		if row.FollowUp || row.Event.Comment == nil {
			continue
		}
		if _, known := started[row.CardID]; !known {
			q := trigger.EffectQuery{TenantID: row.TenantID, CardIDs: []string{row.CardID}, Newest: true, Limit: rows.RecentMax}
			earlier, err := t.Outbox.EffectList(ctx, q.Select(trigger.ViewStatus))
			if err != nil {
				return fmt.Errorf("read the launches of card %s: %w", row.CardID, err)
			}
			started[row.CardID] = slices.ContainsFunc(earlier, func(o trigger.Effect) bool { return o.Run != nil })
		}
		row.FollowUp = started[row.CardID]
	}
	return nil
}

// showsWork reports whether the event shows that its card has had a run or a pull request.
func showsWork(e *trigger.Event) bool {
	switch {
	case e.Kind == tracker.KindCreated: // a run may have created it
		return false
	case e.FollowsRun(), e.Notice != nil && e.Notice.PullRequest != "":
		return true
	}
	return e.After != nil && e.After.OpenPulls > 0
}
