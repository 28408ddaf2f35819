package engine

import (
	"context"
	"errors"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// fullWait is how long a lane whose bot has no free slot is left alone at most. Usually the end
// of a run wakes it earlier.
const fullWait = time.Minute

// slotsPerRound is how many rows of a bot with slots are claimed in a round. Each takes a claim of its
// own, and the other lanes wait meanwhile.
const slotsPerRound = 4

// slotFields are the fields of rows that say what becomes of their slots.
var slotFields = append([]string{"slot", "not_before", "doubt_until"}, comparedFields...)

// freeAttempts is how often botSlots tries to free a slot, whose row may change at the same time.
const freeAttempts = 3

// botSlots returns the slots of a bot. It frees those that rows have kept for long enough. One that
// can't be freed stays taken, and the others are used.
func botSlots(ctx context.Context, outbox trigger.EffectOutbox, log *zerolog.Logger, bot *trigger.Bot, now time.Time) (trigger.Slots, error) {
	for attempts := 0; ; attempts++ {
		holders, err := outbox.EffectList(ctx, trigger.EffectQuery{TenantID: bot.TenantID, SlotsOf: bot.ID, Fields: slotFields})
		if err != nil {
			return trigger.Slots{}, err
		}
		slots := bot.SlotsOf(holders, now)
		if len(slots.Over) == 0 {
			return slots, nil
		}
		if attempts == freeAttempts {
			log.Warn().Str("tenant", bot.TenantID).Str("bot", bot.ID).Str("effect", slots.Over[0].ID).Msg("worker: a launch's slot could not be freed; will retry")
			return slots, nil
		}
		if _, err := outbox.EffectUpdateMany(ctx, slots.Over, trigger.FreeSlotStep(now)); err != nil {
			return trigger.Slots{}, err
		}
	}
}

// claimSlots claims rows of a bot that runs a limited number of launches. Each row gets a slot
// (W13, limits). If none is free, it also returns when to look again.
func (w *EffectWorker) claimSlots(ctx context.Context, p trigger.ClaimParams, bot *trigger.Bot) (rows []trigger.Effect, again time.Time, err error) {
	slots, err := botSlots(ctx, w.Outbox, &w.Logger, bot, p.Now)
	if err != nil {
		return nil, time.Time{}, err
	}
	limit := p.Limit
	if slots.Waiting { // their bot may have started already
		p.Slotted = true
		if rows, err = w.Outbox.EffectClaim(ctx, p); err != nil {
			return rows, time.Time{}, err
		}
		p.Slotted = false
	}
	for _, p.Slot = range slots.Free {
		if len(rows) == limit {
			return rows, time.Time{}, nil
		}
		got, err := w.Outbox.EffectClaim(ctx, p)
		if errors.Is(err, trigger.ErrSlotTaken) {
			continue
		}
		rows = append(rows, got...)
		if err != nil || len(got) == 0 {
			return rows, time.Time{}, err
		}
	}
	// If a slot should be free already, its row waits for a takeover.
	return rows, p.Now.Add(min(fullWait, max(reclaimEvery, slots.Next.Sub(p.Now)))), nil
}
