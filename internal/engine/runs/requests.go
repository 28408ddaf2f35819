package runs

import (
	"context"
	"fmt"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Ask polls the run of a bot that does not report (trigger.Follower), and applies the response. If
// a person wants the run to end, the bot is told so again. The bot of a discarded run is only told
// to stop.
func (r *Runs) Ask(ctx context.Context, row *trigger.Effect) (answered bool, err error) {
	if row.State == trigger.StateDiscarded {
		return r.sendStop(ctx, row), nil
	}
	if row.OwesStop() {
		return true, r.stopLeft(ctx, row)
	}
	if row.Stopping() && row.RunnerAbsent(r.Clock.Now()) {
		return true, r.stopAbsent(ctx, row)
	}
	request, err := r.request(ctx, row)
	if err != nil {
		return false, err
	}
	report := trigger.Report{Claim: row.ClaimID} // an empty report fails a run that has overrun
	if request.Bot.Followed() || !row.PastDeadline(r.Clock.Now()) {
		follower, ok := r.Launcher.(trigger.Follower)
		if !ok {
			return false, fmt.Errorf("get the run of %s: the launcher does not support this", row.ID)
		}
		if report, err = follower.Follow(ctx, request); err != nil {
			return false, err
		}
	}
	// The bot is told first, so that it is told again after a crash.
	if row.Overran(&request.Bot, r.Clock.Now()) && !(&trigger.Run{State: report.State}).Ended() {
		r.sendStop(ctx, row)
	}
	next, err := r.Report(ctx, row.TenantID, row.ID, row.Generation, &report)
	if err == nil && next.State == trigger.StateRunning && !next.Run.StopAt.IsZero() {
		r.sendStop(ctx, next)
	}
	return true, err
}

// request returns the request that launched the row's run, without its body.
func (r *Runs) request(ctx context.Context, row *trigger.Effect) (trigger.LaunchRequest, error) {
	bot, err := r.bot(ctx, row)
	if err != nil {
		return trigger.LaunchRequest{}, err
	}
	request := rows.Request(row, bot)
	request.RunID = row.RunID
	request.Answers = row.Answers()
	request.Stopping = row.Stopping()
	request.Secret, request.NextSecret, err = rows.OpenSecrets(r.Sealer, bot)
	return request, err
}

// Stop requests the end of a row's run. The request stays on the row, and each response to a report
// repeats it. told says that the bot was told immediately. The error is a *trigger.RefusedError if
// no run is known to be in progress, and the launch is not deferred.
func (r *Runs) Stop(ctx context.Context, tenantID, effectID, by string) (row *trigger.Effect, told bool, err error) {
	for range retry.Attempts(ctx) {
		row, err = r.Outbox.EffectGet(ctx, tenantID, effectID)
		switch {
		case err != nil:
			return nil, false, err
		case row.State != trigger.StateRunning && !row.Deferred():
			why := fmt.Sprintf("the launch is %s, and only a run in progress can be stopped", row.State)
			if row.Outcome == trigger.OutcomeLaunched {
				why = "the bot does not report its runs, so triggerd can't stop them: stop it where it runs"
			}
			return nil, false, &trigger.RefusedError{Op: "stop", ID: effectID, Why: why}
		case !row.LatestRun().StopAt.IsZero() && !row.RunnerAbsent(r.Clock.Now()):
			return row, r.sendStop(ctx, row), nil
		}
		switch next, err := r.deliverStep(ctx, row, row.StopStep(by, r.Clock.Now())); {
		case err != nil:
			return nil, false, err
		case next != nil && row.RunnerAbsent(next.UpdatedAt):
			return next, true, nil
		case next != nil: // after an exit or a deferral there is nobody to tell
			return next, next.Run.Exited || row.Deferred() && row.Unsent() || r.sendStop(ctx, next), nil
		}
	}
	return nil, false, tracker.ErrConflict
}

// AfterLeave wakes what waits for a row whose card has left. It would be noticed later without that.
func AfterLeave(ctx context.Context, r *Runs, row *trigger.Effect) {
	if row.State.Over() {
		r.afterChange(ctx, &trigger.Effect{State: trigger.StatePending}, row)
	}
	if row.OwesStop() && r.Announce != nil {
		r.Announce()
	}
}

// stopLeft tells the bot to stop a run whose card has left, and then records that. After a crash in
// between, the bot is told again.
func (r *Runs) stopLeft(ctx context.Context, row *trigger.Effect) error {
	if !row.LatestRun().Exited {
		r.sendStop(ctx, row)
	}
	for range retry.Attempts(ctx) {
		row, err := r.Outbox.EffectGet(ctx, row.TenantID, row.ID)
		if err != nil || !row.OwesStop() {
			return err
		}
		stop := row.StopStep(trigger.AuthorName(row.Left.By), r.Clock.Now())
		if next, err := r.deliverStep(ctx, row, stop); next != nil || err != nil {
			return err
		}
	}
	return tracker.ErrConflict
}

// deliverStep applies a step that the row's run has to learn of. It returns the row as it is then, or
// nil if it has changed since it was read.
func (r *Runs) deliverStep(ctx context.Context, row *trigger.Effect, step trigger.Step) (*trigger.Effect, error) {
	n, err := r.Outbox.EffectUpdateMany(ctx, []trigger.Effect{*row}, step)
	if err != nil || n == 0 {
		return nil, err
	}
	next := step.Apply(*row)
	if r.signals != nil { // reports about the row may be waiting on this replica
		r.signals.Send(rows.LaneOf(row))
	}
	r.afterChange(ctx, row, &next)
	return &next, nil
}

// sendStop tells the bot to stop the row's run, and reports whether it could. A bot that reports learns
// of it in any case.
func (r *Runs) sendStop(ctx context.Context, row *trigger.Effect) bool {
	stopper, ok := r.Launcher.(trigger.Stopper)
	if !ok {
		return false
	}
	request, err := r.request(ctx, row)
	if err == nil && !request.Bot.Stoppable() {
		return false
	}
	if err == nil {
		err = stopper.Stop(ctx, request)
	}
	if err != nil {
		r.Logger.Warn().Err(err).Str("tenant", row.TenantID).Str("effect", row.ID).Msg("run: the stop request could not be sent to the bot")
	}
	return err == nil
}
