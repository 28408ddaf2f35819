package engine

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
)

// A rate or the daily limit can keep a launch from its claim for hours. If its trigger is paused, disabled or deleted
// meanwhile, the launch moves to the lane without limits, where its checks hold or end it (W6, conditions).

// withdrawEvery is how often a lane with such a limit reads its triggers.
const withdrawEvery = 15 * time.Second

// triggerSwitches is what Effect.Fate reads of a trigger.
type triggerSwitches struct {
	disabled, paused, approve bool
	discardedAtMS             int64
}

// withdrawal is a lane's latest reading of its bot's triggers.
type withdrawal struct {
	at time.Time
	// switches is by trigger id. It is nil until the lane's rows were compared with it.
	switches map[string]triggerSwitches
}

// withdrawSoon calls withdraw in the background, if a limit applies to the lane and that was not done lately.
func (w *EffectWorker) withdrawSoon(run *workerRun, lane rows.Lane, bot *trigger.Bot) {
	limited := bot != nil && run.gate.NeedsVisit(lane, bot)
	latest, _ := w.withdrawals.Get(lane)
	if !limited || time.Since(latest.at) < withdrawEvery {
		return
	}
	latest.at = time.Now()
	w.withdrawals.Put(lane, latest, recentMax)
	w.background(func() {
		switches, err := w.withdraw(run.loop, bot, latest.switches)
		w.warnOfRound(run, err)
		w.withdrawals.Put(lane, withdrawal{at: time.Now(), switches: switches}, recentMax)
	})
}

// withdraw moves the launches that their triggers don't allow. It reads no row while the switches are as before.
func (w *EffectWorker) withdraw(ctx context.Context, bot *trigger.Bot, before map[string]triggerSwitches) (map[string]triggerSwitches, error) {
	all, err := w.Evaluator.Config.Subscriptions().List(ctx, bot.TenantID)
	if err != nil {
		return nil, err
	}
	subs := make(map[string]*trigger.Subscription, len(all))
	switches := make(map[string]triggerSwitches)
	for i := range all {
		s := &all[i]
		subs[s.ID] = s
		if s.BotID == bot.ID {
			switches[s.ID] = triggerSwitches{disabled: s.Disabled, paused: s.Paused, approve: s.Approve, discardedAtMS: s.Guard.DiscardedAt.UnixMilli()}
		}
	}
	if before != nil && maps.Equal(before, switches) {
		return switches, nil
	}
	stays := func(row trigger.Effect) bool {
		return row.Lane != trigger.LaneBot(bot.ID) || row.Slot != "" || row.Fate(subs[row.SubscriptionID]).State == trigger.StatePending
	}
	filter := trigger.EffectFilter{State: trigger.StatePending, BotID: bot.ID}
	q := trigger.EffectQuery{TenantID: bot.TenantID, EffectFilter: filter, Limit: rows.PageSize}.Select(trigger.ViewTile)
	for {
		page, err := w.Outbox.EffectList(ctx, q)
		if err != nil {
			return nil, err
		}
		if len(page) == 0 {
			return switches, nil
		}
		q.AfterID = page[len(page)-1].ID
		if page = slices.DeleteFunc(page, stays); len(page) == 0 {
			continue
		}
		if _, err := rows.UpdateAsRead(ctx, w.Outbox, page, trigger.RescreenStep()); err != nil {
			return nil, err
		}
		if err := rows.MarkLanes(ctx, w.Lanes, trigger.LaneMark{TenantID: bot.TenantID, Lane: trigger.LanePromotions, Due: w.Clock.Now()}); err != nil {
			return nil, err
		}
		w.Wake()
	}
}
