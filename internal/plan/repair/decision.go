// Package repair connects the edits of triggers and bots with their unfinished launches (W37, a repair loses nothing).
// It only anticipates the worker, whose checks apply the same functions before each attempt.
package repair

import (
	"context"
	"errors"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// Decider applies people's decisions. All fields are required.
type Decider struct {
	Board  *engine.Board
	Outbox trigger.EffectOutbox
	Store  trigger.Store
}

// Decide is trigger.Decide. The same write gives a launch its trigger's present bot, or holds a launch that a worker
// would hold. So the returned row says whether the launch is sent.
func (r Decider) Decide(ctx context.Context, d trigger.Decision) (*trigger.Effect, error) {
	return trigger.DecideWith(ctx, r.Outbox, d, func(row *trigger.Effect) (trigger.Step, error) {
		step, err := d.Step(row)
		queuesAgain := step.To() == trigger.StatePending && row.State != trigger.StatePending
		if err != nil || !queuesAgain || !passesChecks(row) || row.Damaged != "" {
			return step, err
		}
		return r.complete(ctx, row, step)
	})
}

func (r Decider) complete(ctx context.Context, row *trigger.Effect, step trigger.Step) (trigger.Step, error) {
	sub, subErr := find(ctx, r.Store.Subscriptions(), row.TenantID, row.SubscriptionID)
	bot, botErr := find(ctx, r.Store.Bots(), row.TenantID, row.BotID)
	if err := errors.Join(subErr, botErr); err != nil {
		return step, err
	}
	step = row.RepairStep(step, sub, bot)
	next := step.Apply(*row)
	if next.MayWriteCard() {
		return step, nil // only a worker can find out what became of that write
	}
	fates, err := r.fates(ctx, sub, []trigger.Effect{next})
	if err != nil || fates[0].State != trigger.StateHeld {
		return step, err
	}
	return step.Held(fates[0].Reason), nil
}

// fates uses a new evaluator, because an evaluator would mistake a draft for its stored revision.
func (r Decider) fates(ctx context.Context, sub *trigger.Subscription, rows []trigger.Effect) ([]trigger.Fate, error) {
	v := &engine.Evaluator{Board: r.Board, Store: r.Store, Config: r.Store, Logger: zerolog.Nop()}
	return v.Fates(ctx, sub, rows)
}

// passesChecks reports whether a worker checks the row against its trigger.
func passesChecks(row *trigger.Effect) bool { return row.Job().ForBot() || row.Job() == trigger.JobDo }

// find returns nil for a deleted resource.
func find[T any](ctx context.Context, table trigger.Table[T], tenantID, id string) (*T, error) {
	if id == "" {
		return nil, nil
	}
	v, err := table.Get(ctx, tenantID, id)
	if errors.Is(err, tracker.ErrNotFound) {
		return nil, nil
	}
	return v, err
}

// Corrected returns the ids of those of a tenant's rows for which Effect.Corrected holds.
func Corrected(ctx context.Context, tables trigger.Tables, rows []*trigger.Effect) (map[string]bool, error) {
	if view, ok := tables.(member.View); ok {
		return correctedForMembers(ctx, view.Store, rows)
	}
	type target struct{ tenantID, subscriptionID, botID string }
	failed := make(map[target][]*trigger.Effect)
	for _, row := range rows {
		if row.NeedsRetry() && row.Job().ForBot() {
			key := target{row.TenantID, row.SubscriptionID, row.BotID}
			failed[key] = append(failed[key], row)
		}
	}
	corrected := make(map[string]bool)
	for key, alike := range failed {
		sub, subErr := find(ctx, tables.Subscriptions(), key.tenantID, key.subscriptionID)
		bot, botErr := find(ctx, tables.Bots(), key.tenantID, key.botID)
		if err := errors.Join(subErr, botErr); err != nil {
			return nil, err
		}
		for _, row := range alike {
			corrected[row.ID] = row.Corrected(sub, bot)
		}
	}
	return corrected, nil
}

// correctedForMembers is Corrected for one tenant's rows in a member's view, which lacks others' templates and errors.
func correctedForMembers(ctx context.Context, store trigger.Store, shown []*trigger.Effect) (map[string]bool, error) {
	var q trigger.EffectQuery
	for _, row := range shown {
		if row.Members != "" && row.NeedsRetry() {
			q.TenantID = row.TenantID
			q.IDs = append(q.IDs, row.ID)
		}
	}
	if len(q.IDs) == 0 {
		return map[string]bool{}, nil
	}
	stored, err := store.EffectList(ctx, q.Select(trigger.ViewSummary))
	if err != nil {
		return nil, err
	}
	rows := make([]*trigger.Effect, len(stored))
	for i := range stored {
		rows[i] = &stored[i]
	}
	return Corrected(ctx, store, rows)
}
