package waiting

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A sweep and the start of a timer append an event for each card, and the tenant's later changes wait behind those
// events. So under runs_per_month, a tenant's members go through their cards at a fixed pace (W9, fair shares).

const (
	// memberCardCost is the budget that an appended event uses: 25 cards a second.
	memberCardCost = time.Second / 25
	memberPageSize = 50
	// memberPageCostMin pays for reading a page on which few cards match.
	memberPageCostMin = 5 * memberCardCost
	// memberTurnWait is about how long a trigger waits if other triggers have used up the budget.
	memberTurnWait = 8 * time.Second
)

// pageTurn is the permission to append the events of one page of cards.
type pageTurn struct {
	// size is the most cards of the page. If it is 0, the trigger continues at retryAt.
	size    int
	retryAt time.Time
	paced   bool
}

// takeTurn asks whether a trigger may go through another page. hadTurn says that it has just finished one.
func (w *Waits) takeTurn(ctx context.Context, sub *trigger.Subscription, hadTurn bool) (pageTurn, error) {
	if paced, err := w.Meter.Restricts(ctx, sub); !paced {
		return pageTurn{size: rows.PageSize}, err
	}
	retryAt, ok := w.memberPages.Reserve(sub.TenantID, w.Store.Now(), memberPageSize*memberCardCost)
	switch {
	case ok:
		return pageTurn{size: memberPageSize, paced: true}, nil
	case hadTurn:
		return pageTurn{retryAt: retryAt}, nil
	}
	return pageTurn{retryAt: retryAt.Add(loop.Jitter(memberTurnWait))}, nil
}

// endTurn corrects the reserved budget by the number of events that the page has had.
func (w *Waits) endTurn(sub *trigger.Subscription, turn pageTurn, events int) {
	if turn.paced {
		cost := max(time.Duration(events)*memberCardCost, memberPageCostMin)
		w.memberPages.Spend(sub.TenantID, w.Store.Now(), cost-memberPageSize*memberCardCost)
	}
}

// awaitTurn postpones a trigger's schedule until its next turn, so that the wait doesn't count as a lag.
func (w *Waits) awaitTurn(ctx context.Context, sub *trigger.Subscription, status trigger.ScheduleStatus, turn pageTurn) error {
	status.DueAt = turn.retryAt
	_, err := moveSchedule(ctx, w.Store, sub, status)
	return err
}
