package engine

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The rows with one order key form a line, in the order of their ids (W18, order). The order rests on one
// check: before each attempt, the worker verifies that its row is the first. Everything else is about
// waking. Rows begin in the state waiting, and whoever takes a row out of a line releases the next one.
// In case that is lost, the announcer looks at the second row of each line often, and at the others seldom.

const (
	// lineCheckMin and lineCheckMax bound the interval at which the announcer looks at the second row.
	lineCheckMin = 2 * time.Second
	lineCheckMax = time.Minute
	// lineCheckRest is the interval for the rows behind it.
	lineCheckRest = 10 * time.Minute
)

// ReadLine returns the first two rows of a line.
func ReadLine(ctx context.Context, outbox trigger.EffectOutbox, tenantID, orderKey string) ([]trigger.Effect, error) {
	index, ok := outbox.(trigger.QueueIndex)
	if !ok {
		return nil, errors.New("order needs a store that implements trigger.QueueIndex")
	}
	return index.EffectsInLine(ctx, tenantID, orderKey, 2)
}

// joinLine makes a new row that would be pending wait for its turn.
func joinLine(row *trigger.Effect) {
	if row.OrderKey != "" && row.State == trigger.StatePending && !row.CreatesAwaitedCard() {
		row.State = trigger.StateWaiting
		row.Reason = trigger.ReasonOrder
		row.AnnounceAt = row.CreatedAt.Add(lineCheckMin)
	}
}

// WakeNext releases the first row in the line of each given row, if it waits. Call it after rows have
// joined or left their lines. It reports whether it released one.
func WakeNext(ctx context.Context, outbox trigger.EffectOutbox, lanes trigger.Lanes, clock trigger.Clock, rows ...trigger.Effect) (woke bool, err error) {
	_, woke, err = advanceLines(ctx, outbox, lanes, clock, rows)
	return woke, err
}

// advanceLines is WakeNext. It also returns the first two rows of each line as it read them, by order key.
// All rows are of one tenant.
func advanceLines(
	ctx context.Context, outbox trigger.EffectOutbox, lanes trigger.Lanes, clock trigger.Clock, rows []trigger.Effect,
) (lines map[string][]trigger.Effect, woke bool, err error) {
	for range retry.Attempts(ctx) {
		lines = make(map[string][]trigger.Effect)
		var first, second []trigger.Effect
		now := clock.Now()
		marks := LaneMarks{}
		for i := range rows {
			key := rows[i].OrderKey
			if _, read := lines[key]; read || key == "" {
				continue
			}
			line, err := ReadLine(ctx, outbox, rows[i].TenantID, key)
			if err != nil {
				return nil, woke, err
			}
			lines[key] = line
			if len(line) > 0 && line[0].AwaitsTurn() {
				first = append(first, line[0])
				marks.at(line[0].TenantID, line[0].Lane, now)
			}
			if len(line) > 1 && line[1].AwaitsTurn() && line[1].AnnounceAt.Sub(now) > lineCheckMax {
				second = append(second, line[1])
			}
		}
		// Before the release: after a crash in between, the first row is still looked at.
		if len(second) > 0 {
			if _, err := updateAsRead(ctx, outbox, second, *lookStep(now.Add(lineCheckMin))); err != nil {
				return nil, woke, err
			}
		}
		if len(first) == 0 {
			return lines, woke, nil
		}
		n, err := outbox.EffectUpdateMany(ctx, first, verdict{Fate: trigger.Fate{State: trigger.StatePending}}.step(now))
		woke = true // the update may be applied even if it returns an error
		if err = errors.Join(err, markLanes(ctx, lanes, marks.List())); err != nil || n == len(first) {
			return lines, woke, err
		}
	}
	return nil, woke, fmt.Errorf("release the next launch: %w", tracker.ErrConflict)
}

// wakeNext is WakeNext for a row that the worker has changed.
func (w *EffectWorker) wakeNext(ctx context.Context, row *trigger.Effect) {
	if row.OrderKey == "" {
		return
	}
	wake := func(ctx context.Context) (bool, error) { return WakeNext(ctx, w.Outbox, w.Lanes, w.Clock, *row) }
	if err := w.wakeRows(ctx, wake); err != nil {
		w.Logger.Warn().Err(err).Str("tenant", row.TenantID).Str("effect", row.ID).Msg("worker: the next launch in order could not be released; will retry")
	}
}

// wakeNext is WakeNext for rows that were just inserted or released from a pause.
func (r *Releaser) wakeNext(ctx context.Context, rows []trigger.Effect) {
	woke, err := WakeNext(ctx, r.Outbox, r.Lanes, r.Clock, rows...)
	if err != nil {
		r.Logger.Warn().Err(err).Str("tenant", rows[0].TenantID).Msg("release: the next launch in order could not be released; the announcer will release it")
	}
	if woke && r.Wake != nil {
		r.Wake()
	}
}

// turnVerdict says when to look again at a row that awaits its turn. line has been advanced.
func turnVerdict(row *trigger.Effect, sub *trigger.Subscription, line []trigger.Effect, now time.Time) verdict {
	if !row.Ordered(sub) {
		return verdict{Fate: trigger.Fate{State: trigger.StatePending}}
	}
	wait := lineCheckRest
	if len(line) < 2 || row.ID <= line[1].ID {
		wait = min(max(now.Sub(row.CreatedAt)/10, lineCheckMin), lineCheckMax)
	}
	return verdict{Fate: trigger.Fate{State: trigger.StateWaiting, Reason: trigger.ReasonOrder}, lookAt: now.Add(wait)}
}
