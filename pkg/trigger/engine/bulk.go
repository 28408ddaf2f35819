package engine

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/bulkwork"
	"github.com/triggerd/triggerd/internal/service/pace"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/backlog"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
)

// Bulk work waits before its claim, as a whole lane (W31, people go first). So the wait uses no attempt, and its cost
// does not depend on the number of rows.

// passedMax is how many claims in a row may pass the bulk rows of a lane.
const passedMax = 9

// claimRows claims ordinary rows before bulk rows. So that those are not starved, it sometimes claims the oldest.
func (w *EffectWorker) claimRows(ctx context.Context, p trigger.ClaimParams) ([]trigger.Effect, error) {
	lane := rows.Lane{TenantID: p.TenantID, Name: p.Lane}
	passed, _ := w.passed.Get(lane)
	p.BulkLast = passed < passedMax && !bulkwork.IsLane(p.Lane)
	claimed, err := w.Outbox.EffectClaim(ctx, p)
	switch {
	case len(claimed) == 0:
	case p.BulkLast && !slices.ContainsFunc(claimed, func(row trigger.Effect) bool { return row.Bulk }):
		w.passed.Put(lane, passed+1, recentMax)
	default:
		w.passed.Delete(lane)
	}
	return claimed, err
}

// isPaced reports whether each claim in a lane has to be admitted.
func isPaced(lane string) bool { return bulkwork.ParseLane(lane).HookID != "" }

// pacesMessages reports whether a bot, which may be nil, gets bulk launches one at a time.
func pacesMessages(bot *trigger.Bot) bool { return bot != nil && bot.KindOf() == trigger.BotSlack }

// admitBulk returns how many rows of a paced lane may begin now, up to most. If none may, it returns when to look again.
func (w *EffectWorker) admitBulk(ctx context.Context, key rows.Lane, most int) (n int, again time.Time, err error) {
	store := w.store()
	if store == nil {
		return most, time.Time{}, nil
	}
	lane := bulkwork.ParseLane(key.Name)
	if lane.Kind == bulkwork.Actions {
		room, wait, err := backlog.Room(ctx, store, key.TenantID, lane)
		switch {
		case err != nil:
			return 0, time.Time{}, err
		case room <= 0:
			return 0, w.Clock.Now().Add(wait/2 + jitter(wait)), nil
		}
		most = min(room, most)
	}
	hook, err := store.Hooks().Get(ctx, key.TenantID, lane.HookID)
	if errors.Is(err, tracker.ErrNotFound) { // the rows end without a request
		return most, time.Time{}, nil
	}
	if err != nil {
		return 0, time.Time{}, err
	}
	if n, again, err = admitAtPace(ctx, store, hook, lane, most); n == 0 {
		again = again.Add(jitter(PollDefault / 4))
	}
	return n, again, err
}

// admitAtPace is the part of admitBulk that depends on the tracker's allowance.
func admitAtPace(ctx context.Context, store trigger.Store, hook *trigger.Hook, lane bulkwork.Lane, most int) (n int, again time.Time, err error) {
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

// jitter gives the lanes that wait for one connection equal chances.
func jitter(most time.Duration) time.Duration { return rand.N(most) } //nolint:gosec // not a secret

// keepAdmitted hands back the claimed bulk actions for which there is no room after all, because another replica has
// claimed some at the same time. It returns the other rows. After the claim of a bulk write, it chooses the next one.
func (w *EffectWorker) keepAdmitted(run *workerRun, key rows.Lane, claimed []trigger.Effect, claimedAt time.Time) []trigger.Effect {
	store := w.store()
	lane := bulkwork.ParseLane(key.Name)
	if store != nil && lane.Kind == bulkwork.Writes && len(claimed) == 1 {
		_ = backlog.AdvanceLoneWrite(run.loop, store, &claimed[0]) // after an error, the oldest write comes next
	}
	if store == nil || lane.Kind != bulkwork.Actions || len(claimed) == 0 {
		return claimed
	}
	kept := 0 // after an error, which the next round reports
	if room, _, err := backlog.Room(run.loop, store, key.TenantID, lane); err == nil {
		kept = max(0, len(claimed)+min(room, 0))
	}
	for _, row := range claimed[kept:] {
		w.background(func() { w.execute(run, attempt{lane: key, row: row, claimedAt: claimedAt, noSlot: true}) })
	}
	return claimed[:kept]
}

// claimMessage claims the oldest row of a Slack bot if a bulk message may be sent, and otherwise returns when one may.
func (w *EffectWorker) claimMessage(run *workerRun, lane trigger.Lane, bot *trigger.Bot) (again time.Time, err error) {
	if store := w.store(); store != nil {
		if n, again, err := pace.AdmitMessage(run.loop, store, bot); n == 0 {
			return again, err
		}
	}
	p, known := w.claimParams(lane)
	if !known {
		return time.Time{}, nil
	}
	_, again, err = w.claimAndExecute(run, p, bot, false)
	return again, err
}
