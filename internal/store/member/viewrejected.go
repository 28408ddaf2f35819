package member

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// This file has the methods that a View rejects: the writes, and the reads that only the engine or the operator needs.

// CardPendingRemove implements tracker.CardStore.
func (View) CardPendingRemove(context.Context, string, []*tracker.Card) error { return errView }

// CardsPending implements tracker.CardStore.
func (View) CardsPending(context.Context, time.Time, int) ([]tracker.PendingCard, error) {
	return nil, errView
}

// CardPendingTouch implements tracker.CardStore.
func (View) CardPendingTouch(context.Context, tracker.PendingCard, time.Time) (bool, error) {
	return false, errView
}

// CardPendingEIDs implements tracker.CardStore.
func (View) CardPendingEIDs(context.Context, string, []string) ([]string, error) { return nil, errView }

// CardNumbersTake implements tracker.CardStore.
func (View) CardNumbersTake(context.Context, string, int) (int64, error) { return 0, errView }

// SeqAllocate implements trigger.EventLog.
func (View) SeqAllocate(context.Context, string, int, bool) (int64, error) { return 0, errView }

// EventInsertMany implements trigger.EventLog.
func (View) EventInsertMany(context.Context, string, []trigger.Event) error { return errView }

// EventFillVoids implements trigger.EventLog.
func (View) EventFillVoids(context.Context, string, []int64) error { return errView }

// EventRemoveMany implements trigger.EventLog.
func (View) EventRemoveMany(context.Context, string, []int64) error { return errView }

// HeadsDirty implements trigger.Heads.
func (View) HeadsDirty(context.Context, time.Time, int) ([]trigger.Head, error) { return nil, errView }

// HeadList implements trigger.Heads.
func (View) HeadList(context.Context, string, int) ([]trigger.Head, error) { return nil, errView }

// HeadLift implements trigger.Heads.
func (View) HeadLift(context.Context, string) (trigger.Lifted, error) {
	return trigger.Lifted{}, errView
}

// HeadUpdate implements trigger.Heads.
func (View) HeadUpdate(context.Context, *trigger.Head, *trigger.Head, time.Duration) (bool, error) {
	return false, errView
}

// EffectsDue implements trigger.DueIndex.
func (View) EffectsDue(context.Context, time.Time, []string, int) ([]trigger.Effect, error) {
	return nil, errView
}

// TenantsSurvey implements trigger.FleetIndex.
func (View) TenantsSurvey(context.Context, trigger.SuspectQuery) (trigger.Survey, error) {
	return trigger.Survey{}, errView
}

// EffectsOfFleet implements trigger.FleetIndex.
func (View) EffectsOfFleet(context.Context, trigger.EffectFilter, string, int) ([]trigger.Effect, error) {
	return nil, errView
}

// RunOutputPut implements trigger.RunOutputs.
func (View) RunOutputPut(context.Context, *trigger.RunOutput) error { return errView }

// EffectMaterialize implements trigger.EffectOutbox.
func (View) EffectMaterialize(context.Context, string, []trigger.Effect) ([]trigger.EffectRef, error) {
	return nil, errView
}

// EffectClaim implements trigger.EffectOutbox.
func (View) EffectClaim(context.Context, trigger.ClaimParams) ([]trigger.Effect, error) {
	return nil, errView
}

// EffectReclaim implements trigger.EffectOutbox.
func (View) EffectReclaim(context.Context, trigger.ClaimParams) (*trigger.Effect, error) {
	return nil, errView
}

// EffectSettleMany implements trigger.EffectOutbox.
func (View) EffectSettleMany(context.Context, []trigger.Settle) ([]bool, error) { return nil, errView }

// EffectUpdate implements trigger.EffectOutbox.
func (View) EffectUpdate(context.Context, trigger.Fence, trigger.Step) error { return errView }

// EffectUpdateMany implements trigger.EffectOutbox.
func (View) EffectUpdateMany(context.Context, []trigger.Effect, trigger.Step) (int, error) {
	return 0, errView
}

// EffectsHeld implements trigger.EffectOutbox.
func (View) EffectsHeld(context.Context) ([]trigger.SubscriptionKey, error) { return nil, errView }

// TenantsParked implements trigger.EffectOutbox.
func (View) TenantsParked(context.Context, int) ([]string, error) { return nil, errView }

// EffectsUnannounced implements trigger.EffectOutbox.
func (View) EffectsUnannounced(context.Context, time.Time, int) ([]trigger.Effect, error) {
	return nil, errView
}

// EffectsOver implements trigger.EffectOutbox.
func (View) EffectsOver(context.Context, string, string, int64, int) ([]trigger.EffectSeq, error) {
	return nil, errView
}

// EffectRemoveMany implements trigger.EffectOutbox.
func (View) EffectRemoveMany(context.Context, string, []string, time.Time) error { return errView }

// LaneMarkMany implements trigger.Lanes.
func (View) LaneMarkMany(context.Context, []trigger.LaneMark) error { return errView }

// LanesDue implements trigger.Lanes.
func (View) LanesDue(context.Context, time.Time, int) ([]trigger.Lane, error) { return nil, errView }

// LaneReschedule implements trigger.Lanes.
func (View) LaneReschedule(context.Context, trigger.Lane, time.Time) (bool, error) {
	return false, errView
}

// LanesLate implements trigger.Lanes.
func (View) LanesLate(context.Context) ([]trigger.LaneMark, error) { return nil, errView }

// SchedulesDue implements trigger.Schedules.
func (View) SchedulesDue(context.Context, time.Time, int) ([]trigger.SubscriptionKey, error) {
	return nil, errView
}

// ScheduleMove implements trigger.Schedules.
func (View) ScheduleMove(context.Context, *trigger.Subscription, trigger.ScheduleStatus) (bool, error) {
	return false, errView
}

// TokenByHash implements trigger.Tables.
func (View) TokenByHash(context.Context, string) (*trigger.Token, error) { return nil, errView }

// TokensGet implements trigger.Tables.
func (View) TokensGet(context.Context, []string) ([]trigger.Token, error) { return nil, errView }

// TokensRevoke implements trigger.Tables.
func (View) TokensRevoke(context.Context, string, time.Time) error { return errView }

// HooksWithToken implements trigger.Tables.
func (View) HooksWithToken(context.Context) ([]trigger.HookRef, error) { return nil, errView }

// TenantsDeleting implements trigger.Tables.
func (View) TenantsDeleting(context.Context) ([]trigger.Tenant, error) { return nil, errView }

// ClockSync implements trigger.Epochs.
func (View) ClockSync(context.Context) error { return errView }

// OperatorSurvey implements trigger.OperatorIndex.
func (View) OperatorSurvey(context.Context) (trigger.Survey, error) { return trigger.Survey{}, errView }

// OperatorCount implements trigger.OperatorIndex.
func (View) OperatorCount(context.Context, int) (trigger.FailureCounts, error) {
	return trigger.FailureCounts{}, errView
}

// TenantsSuspect implements trigger.SuspectIndex.
func (View) TenantsSuspect(context.Context, trigger.SuspectQuery) (trigger.Suspects, error) {
	return trigger.Suspects{}, errView
}

// TenantPurge implements trigger.Store.
func (View) TenantPurge(context.Context, string, int) (int, error) { return 0, errView }

// FleetCount implements trigger.Store.
func (View) FleetCount(context.Context, time.Time, []trigger.Pause, int) (trigger.FleetNumbers, error) {
	return trigger.FleetNumbers{}, errView
}

// Dump implements trigger.Store.
func (View) Dump(context.Context, func(collection string, doc []byte) error) (bool, error) {
	return false, errView
}

// HooksConnected implements trigger.ConnectedHooks.
func (View) HooksConnected(context.Context) ([]trigger.HookRef, error) { return nil, errView }

// TenantsAlerted implements trigger.AlertIndex.
func (View) TenantsAlerted(context.Context) ([]string, error) { return nil, errView }
