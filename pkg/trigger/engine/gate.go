package engine

import (
	"cmp"
	"context"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/engine/gate"
	"github.com/triggerd/triggerd/internal/engine/limits"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// newGate returns the gate for a run of the worker, whose attempts end with the context.
func (w *EffectWorker) newGate(attempts context.Context) *gate.Gate {
	v := w.Evaluator
	return gate.New(gate.Params{
		Worker: w.Name, Outbox: w.Outbox, Lanes: w.Lanes, Pauses: w.Pauses, Clock: w.Clock, Logger: w.Logger,
		Store: v.Store, Daily: &v.root().daily, Pool: w.pool, Background: w.background, Wake: w.Wake,
		Limits: limits.Source{Outbox: w.Outbox, Tables: v.Config, Tenant: v.tenant},
		Append: func(ctx context.Context, e trigger.Event) error {
			_, err := v.Board.Relay.Append(ctx, e.TenantID, []trigger.Event{e}, loop.WallTime())
			return err
		},
		WriteContext: func() (context.Context, context.CancelFunc) {
			return context.WithTimeout(attempts, cmp.Or(w.storeTimeout, trigger.StoreTimeoutDefault))
		},
	})
}

// response returns the result of an attempt for the gate.
func (ev *Evaluation) response(lane rows.Lane, row *trigger.Effect, log *zerolog.Logger) gate.Response {
	r := gate.Response{Lane: lane, Row: row, Bot: ev.Bot, Token: ev.token, Err: ev.Err, Logger: log}
	r.Written = ev.Outcome == trigger.OutcomeWritten || ev.Outcome == trigger.OutcomePartlyWritten || ev.Again > 0
	r.Launched = ev.Outcome == trigger.OutcomeLaunched
	if r.Launched {
		r.RunStart = ev.runStart()
	}
	return r
}

// runStart returns how far the run of an accepted launch is. Without reports, acceptance is success.
func (ev *Evaluation) runStart() trigger.Report {
	if ev.Said == nil || (ev.Said.State == "" && !ev.Bot.KnowsRuns()) {
		return trigger.Report{State: trigger.RunSucceeded}
	}
	if ev.Bot.Reports && ev.Said.State == trigger.RunFailed { // it counts when reportRunEnd reports it
		return trigger.Report{State: trigger.RunGoing}
	}
	return *ev.Said
}
