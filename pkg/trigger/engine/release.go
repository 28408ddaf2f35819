package engine

import (
	"context"
	"errors"
	"fmt"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// heldPage is the most held rows that are released together.
const heldPage = 500

// Releaser releases held rows after the pause of their subscription. It is safe for
// concurrent use.
type Releaser struct {
	Outbox trigger.EffectOutbox
	Lanes  trigger.Lanes
	Config interface {
		Subscriptions() trigger.Table[trigger.Subscription]
	}
	Clock  trigger.Clock
	Logger zerolog.Logger
	// Wake, if set, tells the worker of this process that a lane is due.
	Wake func()
}

// NewReleaser returns the releaser of a store.
func NewReleaser(store trigger.Store, log zerolog.Logger) *Releaser {
	return &Releaser{Outbox: store, Lanes: store, Config: store, Clock: store, Logger: log}
}

// ReleaseAll releases all held rows whose pause is over. There are some after a resume
// that failed halfway, or if a replica held rows before it saw the resume. Any number of
// replicas may call it at any time.
func (r *Releaser) ReleaseAll(ctx context.Context) error {
	subs, err := r.Outbox.EffectsHeld(ctx)
	errs := []error{err}
	for _, key := range subs {
		if _, err := r.Release(ctx, key); err != nil {
			errs = append(errs, fmt.Errorf("release held rows of %s/%s: %w", key.TenantID, key.SubscriptionID, err))
		}
	}
	return errors.Join(errs...)
}

// Release releases the subscription's held rows page by page, until none is left or the
// subscription is paused again. It returns how many rows went to which state.
func (r *Releaser) Release(ctx context.Context, key trigger.SubscriptionKey) (released map[trigger.State]int, err error) {
	released = make(map[trigger.State]int)
	for {
		sub, err := r.Config.Subscriptions().Get(ctx, key.TenantID, key.SubscriptionID)
		if err != nil && !errors.Is(err, tracker.ErrNotFound) {
			return released, err
		}
		if sub != nil && sub.Paused {
			return released, nil
		}
		rows, err := r.Outbox.EffectList(ctx, trigger.EffectQuery{
			TenantID: key.TenantID, EffectFilter: trigger.EffectFilter{SubscriptionID: key.SubscriptionID}, HeldForPause: true, Limit: heldPage,
		})
		if err != nil || len(rows) == 0 {
			return released, err
		}
		type end struct {
			to      trigger.State
			tried   bool
			ordered bool
		}
		ends := make(map[end][]trigger.Effect)
		var order []end // of their first rows
		marks := LaneMarks{}
		now := r.Clock.Now()
		for i := range rows {
			to := end{to: trigger.StatePending, tried: rows[i].Attempts > 0} // a worker may still end or hold it
			if rows[i].Fate(sub).State == trigger.StateDiscarded {
				to = end{to: trigger.StateDiscarded}
			} else {
				marks.at(key.TenantID, rows[i].Lane, now)
				to.ordered = rows[i].OrderKey != ""
			}
			if ends[to] == nil {
				order = append(order, to)
			}
			ends[to] = append(ends[to], rows[i])
		}
		moved := 0
		for _, end := range order {
			to := end.to
			if end.ordered {
				to = trigger.StateWaiting
			}
			n, err := updateAsRead(ctx, r.Outbox, ends[end], trigger.ReleaseStep(to, end.tried, now))
			if err != nil {
				r.Mark(ctx, marks.List()) // perhaps only the answer is lost
				return released, err
			}
			released[end.to] += n
			moved += n
		}
		r.Mark(ctx, marks.List())
		r.wakeNext(ctx, rows)
		if moved == 0 {
			return released, nil // another replica releases them
		}
	}
}

// Mark marks lanes and wakes the worker. Errors are only logged: the lane sweeper marks
// the lanes later.
func (r *Releaser) Mark(ctx context.Context, list []trigger.LaneMark) {
	if len(list) == 0 {
		return
	}
	if err := markLanes(context.WithoutCancel(ctx), r.Lanes, list); err != nil {
		r.Logger.Warn().Err(err).Int("lanes", len(list)).Msg("release: lanes could not be marked; the lane sweeper will mark them")
		return
	}
	if r.Wake != nil {
		r.Wake()
	}
}
