package gate

import (
	"context"
	"errors"
	"time"

	"github.com/triggerd/triggerd/internal/engine/admission"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// slotPatience is how long a launch without a clear response is retried while others wait for its slot.
const slotPatience = 10 * time.Minute

// applySlots reads the free slots of a bot with max_running.
func (g *Gate) applySlots(ctx context.Context, r Request, a *Admission, now time.Time) error {
	if r.Bot.MaxRunning() == 0 {
		return nil
	}
	if r.Path == Direct {
		a.Slots = &trigger.Slots{Free: rows.SpareSlots(ctx, g.p.Outbox, g.p.Clock, r.Bot)}
		a.Rows = min(a.Rows, len(a.Slots.Free))
		return nil
	}
	slots, err := rows.BotSlots(ctx, g.p.Outbox, &g.p.Logger, r.Bot, now)
	a.Slots = &slots
	if len(slots.Free) == 0 && !slots.Waiting {
		a.deny(waitcause.BotFull, nextFreeSlot(&slots, now))
	}
	return err
}

// nextFreeSlot returns when to visit a lane whose bot has no free slot. If a slot should be free already, its row
// waits for a takeover.
func nextFreeSlot(slots *trigger.Slots, now time.Time) time.Time {
	return now.Add(min(FullWait, max(admission.SearchEvery, slots.Next.Sub(now))))
}

// SettleSlot completes the settle of a row that has a slot. The row keeps the slot while its run lasts, and for a
// while if the bot may have started (W13, limits). mayHaveBegun says that the attempt, or one whose lease was lost, has
// no clear response.
func (g *Gate) SettleSlot(ctx context.Context, r Response, mayHaveBegun bool, s *trigger.Settle) {
	var spec trigger.BotSpec
	if r.Bot != nil {
		spec = r.Bot.BotSpec
	}
	until := r.Row.DoubtUntil
	switch {
	case !mayHaveBegun:
	case r.isClearError(): // only the earlier attempts count
		if r.Row.Lost > 0 && until.IsZero() {
			until = s.At.Add(spec.SilentFor())
		}
	case r.Err != nil || until.IsZero(): // an attempt that sent nothing does not extend it
		until = s.At.Add(spec.SilentFor())
	}
	switch {
	case s.To == trigger.StateRunning:
	case s.Heard != nil, !until.After(s.At):
		s.FreesSlot = true
	default:
		s.DoubtUntil = until
		g.yieldSlot(ctx, r.Row, r.Bot, s)
	}
}

// isClearError reports whether a bot that can be called twice has itself responded that the request has failed. After
// a timeout, a 502 or a 504, the bot may still be working.
func (r *Response) isClearError() bool {
	failure, failed := errors.AsType[*trigger.LaunchError](r.Err)
	return failed && failure.Status == rows.StatusFreesSlot && r.Bot != nil && !r.Bot.Unsafe()
}

// yieldSlot postpones the next attempt of a launch until its slot is free, if others wait for that. Each attempt
// without a clear response may have started the bot, and keeps the slot for longer. So a launch that always times out
// would hold up the others for as long as it is tried.
func (g *Gate) yieldSlot(ctx context.Context, row *trigger.Effect, bot *trigger.Bot, s *trigger.Settle) {
	retriesWithSlot := s.Error != nil && s.To == trigger.StatePending && s.NotBefore.Before(s.DoubtUntil)
	if bot == nil || !retriesWithSlot || s.At.Sub(s.FailingSince) < slotPatience {
		return
	}
	if slots, err := rows.BotSlots(ctx, g.p.Outbox, &g.p.Logger, bot, s.At); err != nil || len(slots.Free) > 0 {
		return
	}
	if due, ok, err := g.p.Outbox.EffectNextDue(ctx, row.TenantID, row.Lane); err == nil && ok && !due.After(s.At) {
		s.NotBefore = s.DoubtUntil
	}
}
