package rows

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Waker wakes the rows that wait for a row which has changed. They would notice the change later
// without it, so it only logs errors.
type Waker struct {
	Outbox trigger.EffectOutbox
	Lanes  trigger.Lanes
	Config interface {
		Subscriptions() trigger.Table[trigger.Subscription]
	}
	Clock  trigger.Clock
	Logger *zerolog.Logger
	// WakeWorker, if set, is called when rows have become due.
	WakeWorker func()
	// Retry, if set, repeats a failed wake-up in the background.
	Retry func(try func(context.Context) error)
	// Continue, if set, may claim the next row in the line that a row has left. It reports whether the line needs nothing more.
	Continue func(ctx context.Context, left *trigger.Effect) bool
}

// Outranked wakes the rows that waited for the row's one-shot labels.
func (w Waker) Outranked(ctx context.Context, row *trigger.Effect) {
	if len(row.Consume) == 0 {
		return
	}
	w.wakeBehind(ctx, row, func(ctx context.Context) (bool, error) {
		return WakeOutranked(ctx, w.Outbox, w.Lanes, w.Config.Subscriptions(), w.Clock, row)
	})
}

// Follower wakes the postponed row that find returns, if any. That row gets its first place in the lane back, so that
// work which has begun ends before a backlog begins.
func (w Waker) Follower(ctx context.Context, row *trigger.Effect, find func(context.Context) (*trigger.Effect, error)) {
	w.wakeBehind(ctx, row, func(ctx context.Context) (bool, error) {
		next, err := find(ctx)
		if next == nil || err != nil {
			return false, err
		}
		due := duration.Later(next.CreatedAt, next.DueAt)
		// The update may be applied even if it returns an error, so the lane is marked in any case.
		_, err = w.Outbox.EffectUpdateMany(ctx, []trigger.Effect{*next}, trigger.DueStep(due))
		return true, errors.Join(err, MarkLanes(ctx, w.Lanes, trigger.LaneMark{TenantID: next.TenantID, Lane: next.Lane, Due: w.Clock.Now()}))
	})
}

// wakeBehind is wake for the rows that have waited for a row. It logs an error.
func (w Waker) wakeBehind(ctx context.Context, row *trigger.Effect, wake func(context.Context) (woke bool, err error)) {
	if err := w.wake(ctx, wake); err != nil {
		w.Logger.Warn().Err(err).Str("tenant", row.TenantID).Str("effect", row.ID).Msg("worker: effects that waited for this one could not be woken; will retry")
	}
}

// Next releases the next rows in the lines that the rows, all of one tenant, have joined or left.
func (w Waker) Next(ctx context.Context, rows ...trigger.Effect) {
	i := slices.IndexFunc(rows, func(row trigger.Effect) bool { return row.OrderKey != "" })
	if i < 0 {
		return
	}
	if len(rows) == 1 && w.Continue != nil && w.Continue(ctx, &rows[0]) {
		return
	}
	if err := w.wake(ctx, func(ctx context.Context) (bool, error) {
		_, woke, err := AdvanceLines(ctx, w.Outbox, w.Lanes, w.Clock, rows)
		return woke, err
	}); err != nil {
		w.Logger.Warn().Err(err).Str("tenant", rows[i].TenantID).Str("effect", rows[i].ID).Msg("worker: the next launch in order could not be released; will retry")
	}
}

// Progress wakes the progress row of a launch.
func (w Waker) Progress(ctx context.Context, launch *trigger.Effect) {
	if err := w.wake(ctx, func(ctx context.Context) (bool, error) {
		return WakeProgress(ctx, w.Outbox, w.Lanes, w.Clock, launch)
	}); err != nil {
		w.Logger.Warn().Err(err).Str("tenant", launch.TenantID).Str("effect", launch.ID).Msg("worker: posting a launch's progress is delayed")
	}
}

// wake calls a function that makes rows due, and retries it in the background after an error.
func (w Waker) wake(ctx context.Context, wake func(context.Context) (woke bool, err error)) error {
	try := func(ctx context.Context) error {
		woke, err := wake(ctx)
		if woke && w.WakeWorker != nil {
			w.WakeWorker()
		}
		return err
	}
	err := try(ctx)
	if err != nil && w.Retry != nil {
		w.Retry(try)
	}
	return err
}

// If several rows of an event want the same one-shot label, the best-ranked row comes
// first and the others wait for its end (W7, one-shot labels). Each settle of a row wakes
// the rows that need not wait any more, and so does a worker after it has made a row
// wait. If both happen concurrently, at least one of them sees what the other wrote.

// RanksBefore reports whether o comes before row if both want the same label.
func RanksBefore(o, row *trigger.Effect) bool {
	return cmp.Or(cmp.Compare(o.Rank, row.Rank), cmp.Compare(o.SubscriptionID, row.SubscriptionID)) < 0
}

// Outranked reports whether the row has to wait for one of its event's rows. It does not
// wait for a pending row whose subscription was stopped, because that row won't launch.
func Outranked(ctx context.Context, subs trigger.Table[trigger.Subscription], row *trigger.Effect, ofEvent []trigger.Effect) bool {
	wanted := tracker.InFold(row.Consume)
	return slices.ContainsFunc(ofEvent, func(o trigger.Effect) bool {
		if !o.State.Live() && !o.AwaitsTurn() || !RanksBefore(&o, row) || !slices.ContainsFunc(o.Consume, wanted) {
			return false
		}
		if o.State == trigger.StateClaimed {
			return true
		}
		sub, err := Subscription(ctx, subs, &o)
		return err != nil || o.Fate(sub).State == trigger.StatePending
	})
}

// WakeOutranked makes rows of the same event due that waited for a better-ranked row and
// need not wait any more. It reports whether there were any.
func WakeOutranked(
	ctx context.Context, outbox trigger.EffectOutbox, lanes trigger.Lanes, subs trigger.Table[trigger.Subscription], clock trigger.Clock, row *trigger.Effect,
) (woke bool, err error) {
	if len(row.Consume) == 0 {
		return false, nil
	}
	rows, err := outbox.EffectList(ctx, trigger.EffectQuery{TenantID: row.TenantID, EventID: trigger.EffectEventID(row.ID)})
	if err != nil {
		return false, err
	}
	now := clock.Now()
	marks := LaneMarks{}
	var due []trigger.Effect
	for i := range rows {
		o := &rows[i]
		waits := o.ID != row.ID && o.State == trigger.StatePending && len(o.Consume) > 0 && !o.ConsumeMarked && o.NotBefore.After(now)
		if waits && !backsOff(o) && !Outranked(ctx, subs, o, rows) {
			due = append(due, *o)
			marks.Due(o.TenantID, o.Lane, now)
		}
	}
	if len(due) == 0 {
		return false, nil
	}
	// The update may be applied even if it returns an error, so the lanes are marked in any case.
	_, err = UpdateAsRead(ctx, outbox, due, trigger.DueStep(now))
	return true, errors.Join(err, MarkLanes(ctx, lanes, marks.List()...))
}

// backsOff reports whether the row waits after a failed attempt, and not for another row.
func backsOff(row *trigger.Effect) bool {
	n := len(row.Errors)
	return n > 0 && !row.Errors[n-1].At.Before(row.UpdatedAt)
}

// A progress row is due when its launch has changed. The replica that changes the launch wakes the row. In
// case that replica dies in between, the row also reads its launch after a while. A claimed row can't be
// woken, so a worker that has posted the progress of a launch reads it once more after its settle.

// Progressed reports whether a launch has changed so much that it is posted immediately.
func Progressed(was, is *trigger.Effect) bool {
	return was.State != is.State || was.Generation != is.Generation || was.LatestRun().State != is.LatestRun().State
}

// WakeProgress makes a launch's progress row due, if there is one. Call it after the launch has changed.
// It reports whether the row is due now.
func WakeProgress(ctx context.Context, outbox trigger.EffectOutbox, lanes trigger.Lanes, clock trigger.Clock, launch *trigger.Effect) (woke bool, err error) {
	id := launch.ProgressID()
	if id == "" || launch.Reason.AwaitsTime() { // nothing is posted about a timer
		return false, nil
	}
	for range retry.Attempts(ctx) {
		row, err := outbox.EffectGet(ctx, launch.TenantID, id)
		if errors.Is(err, tracker.ErrNotFound) {
			row, err = insertProgress(ctx, outbox, clock, launch)
		}
		if err != nil {
			return false, err
		}
		switch {
		case row.State == trigger.StateClaimed: // its worker reads the launch again
			return false, nil
		case row.State != trigger.StatePending && row.State != trigger.StateDone, row.State == trigger.StatePending && backsOff(row):
			return false, nil // it waits for a person, or for its next attempt
		}
		now := clock.Now()
		at := now
		if !at.After(row.UpdatedAt) {
			at = row.UpdatedAt.Add(time.Millisecond)
		}
		step := trigger.PostStep(now, at)
		if row.Bulk && launch.Question() != "" { // a question is for a person, and its run waits
			row.Lane = trigger.LaneHook(row.HookID)
			step = step.InLane(row.Lane)
		}
		n, err := outbox.EffectUpdateMany(ctx, []trigger.Effect{*row}, step)
		if n > 0 || err != nil { // perhaps only the response is lost
			return true, errors.Join(err, MarkLanes(ctx, lanes, trigger.LaneMark{TenantID: row.TenantID, Lane: row.Lane, Due: now}))
		}
	}
	return false, fmt.Errorf("wake %s: %w", id, tracker.ErrConflict)
}

// insertProgress inserts the progress row of a launch that has none: it was removed after its retention, or
// the launch had been discarded from the start.
func insertProgress(ctx context.Context, outbox trigger.EffectOutbox, clock trigger.Clock, launch *trigger.Effect) (*trigger.Effect, error) {
	launch, err := outbox.EffectGet(ctx, launch.TenantID, launch.ID) // with all of its event
	if err != nil {
		return nil, err
	}
	row := NewProgress(launch, clock)
	// An earlier row may have written the posts.
	row.Posted.Comment.Began = launch.CreatedAt
	row.Posted.Check.Began = launch.CreatedAt
	if _, err := outbox.EffectMaterialize(ctx, row.TenantID, []trigger.Effect{row}); err != nil {
		return nil, err
	}
	return outbox.EffectGet(ctx, row.TenantID, row.ID)
}
