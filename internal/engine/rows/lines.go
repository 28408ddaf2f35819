package rows

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The rows with one order key form a line, in the order of their ids (W18, order). The order rests on one
// check: before each attempt, the worker verifies that its row is the first. Everything else is about
// waking. Rows begin in the state waiting, and whoever takes a row out of a line releases the next one.
// In case that is lost, the announcer checks the second row of each line often, and the others seldom.

const (
	// lineCheckMin and lineCheckMax bound the interval at which the announcer checks the second row.
	lineCheckMin = 2 * time.Second
	lineCheckMax = time.Minute
	// lineCheckRest is the interval for the rows behind it.
	lineCheckRest = 10 * time.Minute
)

// ReadLine returns the first two rows of a line.
func ReadLine(ctx context.Context, outbox trigger.EffectOutbox, tenantID, orderKey string) ([]trigger.Effect, error) {
	lines, err := ReadLines(ctx, outbox, tenantID, []string{orderKey})
	return lines[orderKey], err
}

// ReadLines is ReadLine for several lines of a tenant, by order key.
func ReadLines(ctx context.Context, outbox trigger.EffectOutbox, tenantID string, orderKeys []string) (map[string][]trigger.Effect, error) {
	return outbox.EffectsInLines(ctx, tenantID, orderKeys, 2)
}

// OrderKeys returns the distinct order keys of some rows.
func OrderKeys(rows []trigger.Effect) (keys []string) {
	for i := range rows {
		if key := rows[i].OrderKey; key != "" {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// JoinLine makes a new row that would be pending wait for its turn.
func JoinLine(row *trigger.Effect) {
	if row.OrderKey != "" && row.State == trigger.StatePending && !row.CreatesAwaitedCard() {
		row.State = trigger.StateWaiting
		row.Reason = trigger.ReasonOrder
		row.AnnounceAt = row.CreatedAt.Add(lineCheckMin)
	}
}

// NextLineCheck returns when the announcer checks a row again that awaits its turn in an advanced line.
func NextLineCheck(row *trigger.Effect, line []trigger.Effect, now time.Time) time.Time {
	if len(line) < 2 || row.ID <= line[1].ID {
		return now.Add(retry.Growing(now.Sub(row.CreatedAt), lineCheckMin, lineCheckMax))
	}
	return now.Add(lineCheckRest)
}

// AdvanceLines releases the first row in the line of each given row, if it waits, and reports whether it
// released one. Call it after rows of one tenant have joined or left their lines. It also returns the
// first two rows of each line as it read them, by order key.
func AdvanceLines(
	ctx context.Context, outbox trigger.EffectOutbox, lanes trigger.Lanes, clock trigger.Clock, rows []trigger.Effect,
) (lines map[string][]trigger.Effect, woke bool, err error) {
	keys := OrderKeys(rows)
	if len(keys) == 0 {
		return nil, false, nil
	}
	for range retry.Attempts(ctx) {
		if lines, err = ReadLines(ctx, outbox, rows[0].TenantID, keys); err != nil {
			return nil, woke, err
		}
		var first, second []trigger.Effect
		now := clock.Now()
		marks := LaneMarks{}
		for _, key := range keys {
			line := lines[key]
			if len(line) > 0 && line[0].AwaitsTurn() {
				first = append(first, line[0])
				marks.Due(line[0].TenantID, line[0].Lane, now)
			}
			if len(line) > 1 && line[1].AwaitsTurn() && line[1].AnnounceAt.Sub(now) > lineCheckMax {
				second = append(second, line[1])
			}
		}
		// Before the release: after a crash in between, the first row is still checked.
		if len(second) > 0 {
			if _, err := UpdateAsRead(ctx, outbox, second, trigger.RecheckStep(now.Add(lineCheckMin), uuid.NewString())); err != nil {
				return nil, woke, err
			}
		}
		if len(first) == 0 {
			return lines, woke, nil
		}
		n, err := outbox.EffectUpdateMany(ctx, first, trigger.WaitResult{Fate: trigger.Fate{State: trigger.StatePending}}.Step(now))
		woke = true // the update may be applied even if it returns an error
		if err = errors.Join(err, MarkLanes(ctx, lanes, marks.List()...)); err != nil || n == len(first) {
			return lines, woke, err
		}
	}
	return nil, woke, fmt.Errorf("release the next launch: %w", tracker.ErrConflict)
}

// Bounds of the time for which a pending row waits before it checks again whether it is its turn.
const (
	turnWaitMin = 20 * time.Millisecond
	TurnWaitMax = 5 * time.Second
)

// TurnWait returns that time for a row. It grows with the row's age.
func TurnWait(row *trigger.Effect, now time.Time) time.Duration {
	return min(max(now.Sub(row.CreatedAt)/4, turnWaitMin), TurnWaitMax)
}
