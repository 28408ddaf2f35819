package engine

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Runs applies what bots report about their runs, asks for runs of bots that don't report, and
// tells bots to stop. It is safe for concurrent use.
type Runs struct {
	Outbox trigger.EffectOutbox
	Lanes  trigger.Lanes
	Config interface {
		Bots() trigger.Table[trigger.Bot]
		Subscriptions() trigger.Table[trigger.Subscription]
		Pauses() trigger.Table[trigger.Pause]
	}
	Clock  trigger.Clock
	Logger zerolog.Logger
	// Launcher and Sealer are needed to ask for runs, and to tell a bot immediately that it should
	// stop. Without them it is told when it reports.
	Launcher trigger.Launcher
	Sealer   trigger.Sealer
	// Wake, if set, wakes the worker of this process, and Announce its announcer.
	Wake, Announce func()

	worker  *EffectWorker // has the bots' breakers; nil outside an engine
	endings endings
	rereads batch.Group[string, *trigger.Effect]
	links   Links // zero unless NewRuns has set it
}

// Ended counts the changes of rows that followed from reports and from silence.
func (r *Runs) Ended() map[Ending]int64 { return r.endings.counts() }

// NewRuns returns the runs of a store, without a launcher.
func NewRuns(store trigger.Store, log zerolog.Logger) *Runs {
	return &Runs{Outbox: store, Lanes: store, Config: store, Clock: store, Logger: log, links: Links{Store: store, Board: NewBoard(store, log)}}
}

// Report applies a bot's report about the run of a row's generation, and returns the row. It
// returns trigger.ErrStop if the bot should stop, and trigger.ErrNews if it should repeat the
// report later. A report that comes twice changes nothing more.
func (r *Runs) Report(ctx context.Context, tenantID, effectID string, generation int, report *trigger.Report) (*trigger.Effect, error) {
	fail := func(err error) error { return fmt.Errorf("report about %s: %w", effectID, err) }
	for range retry.Attempts(ctx) {
		row, err := r.Outbox.EffectGet(ctx, tenantID, effectID)
		if errors.Is(err, tracker.ErrNotFound) {
			return nil, fail(trigger.ErrStop) // it ended so long ago that it was removed
		}
		if err != nil {
			return nil, fail(err)
		}
		if err := row.CheckClaim(report.Claim); err != nil {
			return nil, fail(err)
		}
		bot, err := r.bot(ctx, row)
		if err != nil {
			return nil, fail(err)
		}
		step, needsSlot, err := row.ReportStep(report, generation, &bot.BotSpec, r.Clock.Now())
		if err != nil {
			return row, err
		}
		// Before the row's write: if that fails, the bot repeats the report.
		if err := r.links.linkReported(ctx, row, report.Clean().URL); err != nil {
			return row, fail(err)
		}
		reported := step.Apply(*row)
		if step, err = r.orRetry(ctx, row, step, bot); err != nil {
			return nil, fail(err)
		}
		n, err := r.apply(ctx, row, step, bot, needsSlot && bot.MaxRunning() > 0)
		switch {
		case err != nil:
			return row, err
		case n > 0:
			next := step.Apply(*row)
			// The worker counts the attempts that it makes.
			accepted := row.State == trigger.StateClaimed && next.State == trigger.StateRunning && bot.Kind != trigger.BotPull
			if row.State != next.State && !accepted && next.Generation == generation {
				r.endings.addRow(&next)
			}
			// Before the worker is woken: it would defer the lane to the end of a pause that is about to be deleted.
			if row.LatestRun().State == "" || reported.Run.State == trigger.RunSucceeded || reported.Run.State == trigger.RunFailed {
				r.record(context.WithoutCancel(ctx), &reported)
			}
			r.after(ctx, row, &next)
			return &next, nil
		}
	}
	return nil, fail(tracker.ErrConflict)
}

// record updates the breaker of a bot whose run has started or ended. That proves that the bot
// accepts launches, which ends its automatic pause unless its runs keep failing.
func (r *Runs) record(ctx context.Context, row *trigger.Effect) {
	report := trigger.Report{State: row.Run.State, Text: row.Run.Text}
	failing := r.worker != nil && r.worker.recordRun(laneKey{row.TenantID, row.Lane}, report)
	if !failing && report.State != trigger.RunFailed {
		endPutOff(ctx, r.Config.Pauses(), row.TenantID, row.BotID)
	}
}

// bot returns the row's bot, without its spec if it was deleted.
func (r *Runs) bot(ctx context.Context, row *trigger.Effect) (*trigger.Bot, error) {
	bot, err := r.Config.Bots().Get(ctx, row.TenantID, row.BotID)
	if errors.Is(err, tracker.ErrNotFound) {
		return &trigger.Bot{TenantID: row.TenantID, ID: row.BotID}, nil
	}
	return bot, err
}

// apply writes the step, into a free slot if the row needs one. A bot that fetches its launches does
// not begin one, or go on with one that was lost, while another of the same card runs (W14, runs).
func (r *Runs) apply(ctx context.Context, row *trigger.Effect, step trigger.Step, bot *trigger.Bot, needsSlot bool) (int, error) {
	if bot.Kind == trigger.BotPull && row.CardID != "" && row.State != trigger.StateRunning && step.Set["state"] == trigger.StateRunning {
		holders, err := r.Outbox.EffectList(ctx, trigger.EffectQuery{TenantID: bot.TenantID, SlotsOf: bot.ID, Fields: []string{"state", "card_id"}})
		if err != nil {
			return 0, err
		}
		if slices.ContainsFunc(holders, func(o trigger.Effect) bool {
			return o.CardID == row.CardID && o.ID != row.ID && (needsSlot || o.State == trigger.StateRunning)
		}) {
			return 0, trigger.ErrStop
		}
	}
	if !needsSlot {
		return r.Outbox.EffectUpdateMany(ctx, []trigger.Effect{*row}, step)
	}
	slots, err := botSlots(ctx, r.Outbox, &r.Logger, bot, r.Clock.Now())
	if err != nil {
		return 0, err
	}
	for _, slot := range slots.Free {
		step.Set["slot"] = slot
		n, err := r.Outbox.EffectUpdateMany(ctx, []trigger.Effect{*row}, step)
		if !errors.Is(err, trigger.ErrSlotTaken) {
			return n, err
		}
	}
	return 0, trigger.ErrStop // the bot was given up, and others have taken its place
}

// after wakes what waited for a change of a run. It would be noticed later without that.
func (r *Runs) after(ctx context.Context, was, is *trigger.Effect) {
	ctx = context.WithoutCancel(ctx)
	log := r.Logger.With().Str("tenant", is.TenantID).Str("effect", is.ID).Logger()
	if is.Run != nil && (was.Run == nil || was.Run.State != is.Run.State) {
		log.Info().Str("run", is.RunID).Str("state", string(is.Run.State)).Msg("run changed")
	}
	if was.Slot != "" && is.Slot == "" || is.State == trigger.StatePending {
		if err := markLanes(ctx, r.Lanes, []trigger.LaneMark{{TenantID: is.TenantID, Lane: is.Lane, Due: r.Clock.Now()}}); err != nil {
			log.Warn().Err(err).Msg("run: the lane of a bot that has a free slot could not be marked; its next launch starts within a minute")
		} else if r.Wake != nil {
			r.Wake()
		}
	}
	if was.State == trigger.StatePending {
		wake := func(ctx context.Context) (bool, error) {
			return WakeOutranked(ctx, r.Outbox, r.Lanes, r.Config.Subscriptions(), r.Clock, is)
		}
		if err := r.worker.wakeRows(ctx, wake); err != nil {
			log.Warn().Err(err).Msg("run: effects that waited for this one could not be woken; will retry")
		}
	}
	if was.State != is.State {
		wake := func(ctx context.Context) (bool, error) { return WakeNext(ctx, r.Outbox, r.Lanes, r.Clock, *is) }
		if err := r.worker.wakeRows(ctx, wake); err != nil {
			log.Warn().Err(err).Msg("run: the next launch in order could not be released; will retry")
		}
	}
	if progressed(was, is) {
		wake := func(ctx context.Context) (bool, error) { return WakeProgress(ctx, r.Outbox, r.Lanes, r.Clock, is) }
		if err := r.worker.wakeRows(ctx, wake); err != nil {
			log.Warn().Err(err).Msg("run: posting a launch's progress is delayed")
		}
	}
	if is.HasThen && progressed(was, is) {
		r.startThen(ctx, is)
	}
	if len(is.News()) > 0 && r.Announce != nil {
		r.Announce()
	}
}

// Lose gives up the run of a row of which nothing was heard in time. It returns the row as it is
// then, or nil if it has changed since it was read.
func (r *Runs) Lose(ctx context.Context, row *trigger.Effect) (*trigger.Effect, error) {
	bot, err := r.bot(ctx, row)
	if err != nil {
		return nil, err
	}
	step, err := r.orRetry(ctx, row, row.LoseStep(r.Clock.Now()), bot)
	if err != nil {
		return nil, err
	}
	n, err := updateAsRead(ctx, r.Outbox, []trigger.Effect{*row}, step)
	if err != nil || n == 0 {
		return nil, err
	}
	next := step.Apply(*row)
	if next.RunFailed() {
		r.endings.addRow(&next)
	}
	r.after(ctx, row, &next)
	return &next, nil
}

// Ask asks for the run of a bot that does not report (trigger.Follower), and applies the answer. If
// a person wants the run to end, the bot is told so again. Of a run that was given up, the bot is
// only told.
func (r *Runs) Ask(ctx context.Context, row *trigger.Effect) (answered bool, err error) {
	if row.State == trigger.StateDiscarded {
		return r.tellStop(ctx, row), nil
	}
	if row.OwesStop() {
		return true, r.stopLeft(ctx, row)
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
		r.tellStop(ctx, row)
	}
	next, err := r.Report(ctx, row.TenantID, row.ID, row.Generation, &report)
	if err == nil && next.State == trigger.StateRunning && !next.Run.StopAt.IsZero() {
		r.tellStop(ctx, next)
	}
	return true, err
}

// request returns the request that launched the row's run, without its body.
func (r *Runs) request(ctx context.Context, row *trigger.Effect) (trigger.LaunchRequest, error) {
	bot, err := r.bot(ctx, row)
	if err != nil {
		return trigger.LaunchRequest{}, err
	}
	secret, next, err := openSecrets(r.Sealer, bot)
	return trigger.LaunchRequest{
		Key: row.IdempotencyKey(), Attempt: row.Attempts, Generation: row.Generation, Bot: bot.BotSpec, Secret: secret, NextSecret: next, RunID: row.RunID, Answers: row.Answers(),
		TenantID: row.TenantID, EffectID: row.ID, SubscriptionID: row.SubscriptionID, BotID: bot.ID, TraceParent: row.Event.TraceParent, Stopping: row.Stopping(),
	}, err
}

// Stop asks for the end of a row's run. The wish stays on the row, and each answer to a report
// repeats it. told says that the bot was told immediately. The error is a *trigger.RefusedError if
// no run goes on, as far as is known.
func (r *Runs) Stop(ctx context.Context, tenantID, effectID, by string) (row *trigger.Effect, told bool, err error) {
	for range retry.Attempts(ctx) {
		row, err = r.Outbox.EffectGet(ctx, tenantID, effectID)
		switch {
		case err != nil:
			return nil, false, err
		case row.State != trigger.StateRunning:
			why := fmt.Sprintf("the launch is %s, and only a run in progress can be stopped", row.State)
			if row.Outcome == trigger.OutcomeLaunched {
				why = "the bot does not report its runs, so triggerd can't stop them: stop it where it runs"
			}
			return nil, false, &trigger.RefusedError{Op: "stop", ID: effectID, Why: why}
		case !row.LatestRun().StopAt.IsZero():
			return row, r.tellStop(ctx, row), nil
		}
		switch next, err := r.deliverStep(ctx, row, row.StopStep(by, r.Clock.Now())); {
		case err != nil:
			return nil, false, err
		case next != nil: // after an exit there is nobody to tell
			return next, next.Run.Exited || r.tellStop(ctx, next), nil
		}
	}
	return nil, false, tracker.ErrConflict
}

// deliverStep applies a step that the row's run has to learn of. It returns the row as it is then, or
// nil if it has changed since it was read.
func (r *Runs) deliverStep(ctx context.Context, row *trigger.Effect, step trigger.Step) (*trigger.Effect, error) {
	n, err := r.Outbox.EffectUpdateMany(ctx, []trigger.Effect{*row}, step)
	if err != nil || n == 0 {
		return nil, err
	}
	next := step.Apply(*row)
	if r.worker != nil { // reports about the row may be waiting on this replica
		r.worker.pulls.send(laneKey{row.TenantID, row.Lane})
	}
	r.after(ctx, row, &next)
	return &next, nil
}

// tellStop tells the bot that a person wants the run to end. A bot that reports hears of it in any
// case.
func (r *Runs) tellStop(ctx context.Context, row *trigger.Effect) bool {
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
