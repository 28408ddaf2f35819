package waiting

import (
	"context"
	"errors"
	"fmt"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/fair"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/store/shards"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Releaser releases held rows after the pause of their subscription. It is safe for
// concurrent use.
type Releaser struct {
	Outbox trigger.EffectOutbox
	Lanes  trigger.Lanes
	Config trigger.Tables
	Clock  trigger.Clock
	Logger zerolog.Logger
	// Wake, if set, tells the worker of this process that a lane is due.
	Wake func()
}

// ReleaseAll releases all held rows whose pause is over. There are some after a resume
// that failed halfway, or if a replica held rows before it saw the resume. Any number of
// replicas may call it at any time.
func (r *Releaser) ReleaseAll(ctx context.Context) error {
	search, _ := shards.AllowPartial(ctx)
	subs, err := r.Outbox.EffectsHeld(search)
	round := new(fair.Pool).Begin(ctx)
	for _, key := range subs {
		round.Go(key.TenantID, key.TenantID, func() error {
			if _, err := r.Release(ctx, key); err != nil {
				return fmt.Errorf("release held rows of %s/%s: %w", key.TenantID, key.SubscriptionID, err)
			}
			return nil
		})
	}
	return errors.Join(err, round.Wait())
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
		held, err := r.Outbox.EffectList(ctx, trigger.EffectQuery{
			TenantID: key.TenantID, EffectFilter: trigger.EffectFilter{SubscriptionID: key.SubscriptionID}, HeldForPause: true, Limit: rows.PageSize,
		})
		if err != nil || len(held) == 0 {
			return released, err
		}
		// If none was moved, another replica releases them.
		if moved, err := r.releasePage(ctx, sub, held, released); err != nil || moved == 0 {
			return released, err
		}
	}
}

// releasePage releases held rows of a subscription, which may be nil. It returns how many, and adds them to
// the counts.
func (r *Releaser) releasePage(ctx context.Context, sub *trigger.Subscription, held []trigger.Effect, released map[trigger.State]int) (moved int, err error) {
	type release struct {
		to             trigger.State
		tried, ordered bool
	}
	var groups rows.Groups[release]
	marks := rows.LaneMarks{}
	now := r.Clock.Now()
	for i := range held {
		row := &held[i]
		if row.Fate(sub).State == trigger.StateDiscarded {
			groups.Add(release{to: trigger.StateDiscarded}, row)
		} else { // a worker may still end or hold it
			groups.Add(release{to: trigger.StatePending, tried: row.Attempts > 0, ordered: row.OrderKey != ""}, row)
			marks.Due(row.TenantID, row.Lane, now)
		}
	}
	for group, alike := range groups.All() {
		to := group.to
		if group.ordered {
			to = trigger.StateWaiting
		}
		n, err := rows.UpdateAsRead(ctx, r.Outbox, alike, trigger.ReleaseStep(to, group.tried, now))
		if err != nil {
			r.Mark(ctx, marks.List()) // perhaps only the response is lost
			return moved, err
		}
		released[group.to] += n
		moved += n
	}
	r.Mark(ctx, marks.List())
	r.wakeNext(ctx, held)
	return moved, nil
}

// wakeNext releases the next rows in the lines of changed rows. After an error, the announcer does that.
func (r *Releaser) wakeNext(ctx context.Context, changed []trigger.Effect) {
	rows.Waker{Outbox: r.Outbox, Lanes: r.Lanes, Clock: r.Clock, Logger: &r.Logger, WakeWorker: r.Wake}.Next(ctx, changed...)
}

// Mark marks lanes and wakes the worker. Errors are only logged: the lane sweeper marks
// the lanes later.
func (r *Releaser) Mark(ctx context.Context, list []trigger.LaneMark) {
	if len(list) == 0 {
		return
	}
	if err := rows.MarkLanes(context.WithoutCancel(ctx), r.Lanes, list...); err != nil {
		r.Logger.Warn().Err(err).Int("lanes", len(list)).Msg("release: lanes could not be marked; the lane sweeper will mark them")
		return
	}
	if r.Wake != nil {
		r.Wake()
	}
}
