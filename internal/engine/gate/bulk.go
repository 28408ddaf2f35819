package gate

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/engine/backlog"
	"github.com/triggerd/triggerd/internal/engine/pace"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/model/bulkwork"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Bulk work waits before its claim, as a whole lane (W31, people go first). So the wait uses no attempt, and its cost
// does not depend on the number of rows.

const (
	// passedMax is how many consecutive claims may pass the bulk rows of a lane, or its rejected rows.
	passedMax = 9
	// allowanceJitter gives the lanes that wait for one connection equal chances.
	allowanceJitter = 50 * time.Millisecond
)

// isBulkLane reports whether a lane's claims use the allowance of a connection.
func isBulkLane(lane rows.Lane) bool { return bulkwork.ParseLane(lane.Name).HookID != "" }

// PacesMessages reports whether a bot, which may be nil, gets bulk launches one at a time.
func PacesMessages(bot *trigger.Bot) bool { return bot != nil && bot.KindOf() == trigger.BotSlack }

// putsBulkLast reports whether the next claim takes ordinary rows first. So that bulk rows are not starved, some
// claims take the oldest rows.
func (g *Gate) putsBulkLast(lane rows.Lane) bool {
	passed, _ := g.passed.Get(lane)
	return passed < passedMax && !bulkwork.IsLane(lane.Name)
}

func (g *Gate) countPassedBulk(lane rows.Lane, bulkLast bool, claimed []trigger.Effect) {
	switch {
	case len(claimed) == 0:
	case bulkLast && !slices.ContainsFunc(claimed, func(row trigger.Effect) bool { return row.Bulk }):
		passed, _ := g.passed.Get(lane)
		g.passed.Put(lane, passed+1, rememberedMax)
	default:
		g.passed.Delete(lane)
	}
}

// applyBulkAllowance takes the rows' share of what a tracker or Slack allows for bulk work.
func (g *Gate) applyBulkAllowance(ctx context.Context, r Request, a *Admission) (err error) {
	if r.Path != ByBulkMessage && !isBulkLane(r.Lane) {
		return nil
	}
	store := g.p.Store
	var retryAt time.Time
	if r.Path == ByBulkMessage {
		a.Rows, retryAt, err = pace.AdmitMessage(ctx, store, r.Bot)
	} else {
		a.Rows, retryAt, err = admitBulk(ctx, store, r.Lane, a.Rows)
	}
	if a.Rows == 0 {
		a.deny(waitcause.Bulk, retryAt)
	}
	return err
}

// admitBulk returns how many rows of a connection's lane may begin now, up to most. If none may, it returns when to
// ask again.
func admitBulk(ctx context.Context, store trigger.Store, key rows.Lane, most int) (n int, retryAt time.Time, err error) {
	lane := bulkwork.ParseLane(key.Name)
	if lane.Kind == bulkwork.Actions {
		capacity, wait, err := backlog.Room(ctx, store, key.TenantID, lane)
		switch {
		case err != nil:
			return 0, time.Time{}, err
		case capacity <= 0:
			return 0, store.Now().Add(wait/2 + jitter(wait)), nil
		}
		most = min(capacity, most)
	}
	hook, err := store.Hooks().Get(ctx, key.TenantID, lane.HookID)
	if errors.Is(err, tracker.ErrNotFound) { // the rows end without a request
		return most, time.Time{}, nil
	}
	if err != nil {
		return 0, time.Time{}, err
	}
	if n, retryAt, err = admitAtPace(ctx, store, hook, lane, most); n == 0 {
		retryAt = retryAt.Add(jitter(allowanceJitter))
	}
	return n, retryAt, err
}

// admitAtPace is the part of admitBulk that depends on the tracker's allowance.
func admitAtPace(ctx context.Context, store trigger.Store, hook *trigger.Hook, lane bulkwork.Lane, most int) (n int, retryAt time.Time, err error) {
	if lane.Kind != bulkwork.Actions {
		return pace.AdmitWrites(ctx, store, hook, most)
	}
	sub, err := store.Subscriptions().Get(ctx, hook.TenantID, lane.SubscriptionID)
	switch {
	case errors.Is(err, tracker.ErrNotFound):
	case err != nil:
		return 0, time.Time{}, err
	case !sub.Disabled && !sub.Paused:
		return pace.AdmitActions(ctx, store, hook, sub, most)
	}
	return most, time.Time{}, nil // the rows are held or ended
}

// jitter returns a random duration below most, which must be positive.
func jitter(most time.Duration) time.Duration { return rand.N(most) } //nolint:gosec // not a secret

// splitSurplus separates the claimed bulk actions that exceed their connection's backlog, because another replica has
// claimed some at the same time. After the claim of a bulk write, it chooses the next one.
func (g *Gate) splitSurplus(ctx context.Context, key rows.Lane, claimed []trigger.Effect) (kept, surplus []trigger.Effect) {
	if !isBulkLane(key) || len(claimed) == 0 {
		return claimed, nil
	}
	store := g.p.Store
	lane := bulkwork.ParseLane(key.Name)
	if lane.Kind == bulkwork.Writes && len(claimed) == 1 {
		_ = backlog.AdvanceLoneWrite(ctx, store, &claimed[0]) // after an error, the oldest write comes next
	}
	if lane.Kind != bulkwork.Actions {
		return claimed, nil
	}
	n := 0 // after an error, which the next round reports
	if capacity, _, err := backlog.Room(ctx, store, key.TenantID, lane); err == nil {
		n = max(0, len(claimed)+min(capacity, 0))
	}
	return claimed[:n], claimed[n:]
}
