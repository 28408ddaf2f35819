package ops

import (
	"context"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// Waits says what an effect that is due waits for, until when, and who can change it; "" if it
// waits for a worker alone, or not at all. Held effects say it by their reason.
func Waits(ctx context.Context, store trigger.Store, row *trigger.Effect) (string, error) {
	w, err := WaitFor(ctx, store, row)
	return w.String(), err
}

// WaitFor is like Waits, but also returns the wait's code.
func WaitFor(ctx context.Context, store trigger.Store, row *trigger.Effect) (wording.Wait, error) {
	if err := NameWaits(ctx, store, row.TenantID, row); err != nil {
		return wording.Wait{}, err
	}
	_, err := predictWait(ctx, store, row)
	return wording.WaitOf(row), err
}

// NameWaits sets WaitsFor in a page of a tenant's rows, and does what NameBlockers does. Every view gets its causes
// from here. The rows need the fields of trigger.ViewSummary. Limits are read once for each bot, and not for each row.
func NameWaits(ctx context.Context, store trigger.Store, tenantID string, rows ...*trigger.Effect) error {
	return (&waitReader{store: store}).name(ctx, tenantID, rows)
}

// predictWait follows NameWaits in a view of one row. It returns the obstacle of the checks that compare the row with
// others. That becomes the row's wait if it has none: no worker has checked the row yet, or an older one stored no cause.
func predictWait(ctx context.Context, store trigger.Store, row *trigger.Effect) (*engine.Obstacle, error) {
	hasChecks := row.Job().ForBot() || row.Job() == trigger.JobDo
	if row.State != trigger.StatePending || !hasChecks {
		return nil, nil
	}
	sub, err := store.Subscriptions().Get(ctx, row.TenantID, row.SubscriptionID)
	if err != nil {
		return nil, ignoreNotFound(err)
	}
	obstacle, err := engine.NewChecker(store).Pending(ctx, row, sub)
	if obstacle != nil && row.WaitsFor == nil {
		setWait(row, postponedWait(obstacle.Postponed))
	}
	return obstacle, err
}

// waitReader finds the waits of one tenant's rows, and remembers what it has read.
type waitReader struct {
	store trigger.Store
	// pauses are read for the first pending row, unless hasPauses is set.
	pauses    []trigger.Pause
	hasPauses bool
	// capacities is by bot, or by lane for the rows without a bot.
	capacities map[string]*capacity
}

func (r *waitReader) name(ctx context.Context, tenantID string, rows []*trigger.Effect) error {
	cards, blockers, err := nameBlockers(ctx, r.store, tenantID, board.CycleDepth, rows...)
	if err != nil {
		return err
	}
	nameRows(ctx, r.store, tenantID, rows)
	cycles := make(map[string]string, len(cards))
	for _, card := range cards {
		cycles[card.ID] = wording.Cycle(blockers.Cycle(card))
	}
	for _, row := range rows {
		var wait wording.Wait
		switch cycle := cycles[row.CardID]; {
		case cycle != "" && len(row.Blockers) > 0:
			wait = wording.NewWait(waitcause.BlockerCycle, "blockers", strings.Join(row.Blockers, ", "), "cycle", cycle)
		case row.RunnerAbsent(r.store.Now()):
			wait = wording.AbsentWait(row.Worker)
		case row.State == trigger.StatePending:
			if wait, err = r.pending(ctx, row); err != nil {
				return err
			}
		}
		setWait(row, wait)
	}
	return nil
}

// pending returns the wait of a pending row.
func (r *waitReader) pending(ctx context.Context, row *trigger.Effect) (wording.Wait, error) {
	c, err := r.capacity(ctx, row)
	if err != nil {
		return wording.Wait{}, err
	}
	return c.wait(row, queue{postponed: currentPostponement(row, c.now)}), nil
}

// capacity returns the capacity of the row's bot, which it reads once.
func (r *waitReader) capacity(ctx context.Context, row *trigger.Effect) (c *capacity, err error) {
	key := row.Lane
	if row.Job().ForBot() {
		key = trigger.LaneBot(row.BotID)
	}
	if c = r.capacities[key]; c != nil {
		return c, nil
	}
	if !r.hasPauses {
		if r.pauses, err = readShownPauses(ctx, r.store.Pauses(), r.store.Now()); err != nil {
			return nil, err
		}
		r.hasPauses = true
	}
	if c, err = readCapacity(ctx, r.store, r.pauses, row); err != nil {
		return nil, err
	}
	if r.capacities == nil {
		r.capacities = make(map[string]*capacity)
	}
	r.capacities[key] = c
	return c, nil
}

// postponementGrace is how long a stored cause outlasts its row's due time, so that it lasts until the next check.
const postponementGrace = 10 * time.Second

// currentPostponement returns the cause that the row's latest claim has stored, or nil.
func currentPostponement(row *trigger.Effect, now time.Time) *trigger.Postponement {
	if row.Postponed == nil || row.Postponed.ClaimID != row.ClaimID || now.Sub(row.NotBefore) > postponementGrace {
		return nil
	}
	return row.Postponed
}

// postponedWait returns no wait for nil, and for a cause that only a newer version knows.
func postponedWait(p *trigger.Postponement) wording.Wait {
	if p == nil || !waitcause.Of(p.Cause).Stored {
		return wording.Wait{}
	}
	var args []string
	for name, value := range p.Args {
		args = append(args, name, value)
	}
	return wording.NewWait(p.Cause, args...)
}

func setWait(row *trigger.Effect, wait wording.Wait) {
	row.WaitsFor = nil
	wait = wait.For(row)
	if wait.Code != "" {
		row.WaitsFor = &trigger.Wait{Code: string(wait.Code), Text: wait.Text, Next: wait.More}
	}
}

func pointersTo(rows []trigger.Effect) []*trigger.Effect {
	pointers := make([]*trigger.Effect, len(rows))
	for i := range rows {
		pointers[i] = &rows[i]
	}
	return pointers
}

// RoundObstacle returns why a launch of a trigger with rounds would not start now; nil for any other row.
func RoundObstacle(ctx context.Context, store trigger.Store, row *trigger.Effect) (*engine.Obstacle, error) {
	if !row.Job().ForBot() {
		return nil, nil //nolint:nilnil // as documented
	}
	sub, err := store.Subscriptions().Get(ctx, row.TenantID, row.SubscriptionID)
	if err != nil || sub.Rounds == 0 {
		return nil, ignoreNotFound(err)
	}
	return engine.NewChecker(store).Pending(ctx, row, sub)
}
