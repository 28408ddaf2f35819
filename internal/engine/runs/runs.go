// Package runs follows launches after their bots have accepted them: it applies reports, delivers
// replies and stops, queues the actions of `then`, and announces changes of rows as events.
//
// Runs and Announcer are public as aliases in package engine. So what only the engine may call is a
// function here, and not a method.
package runs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// Worker is what Runs needs of the worker of the same process.
type Worker interface {
	// Running returns a context that ends when the worker stops; nil before its start.
	Running() context.Context
	// RecordRun counts the start or the end of a run towards its bot's circuit breaker, and reports
	// whether the bot's runs keep failing.
	RecordRun(lane rows.Lane, report trigger.Report) (failing bool)
	// ContinueLine is rows.Waker.Continue.
	ContinueLine(ctx context.Context, left *trigger.Effect) bool
	// Retry calls try in the background until it succeeds.
	Retry(try func(context.Context) error)
}

// Runs applies what bots report about their runs, polls the runs of bots that don't report, and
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
	// Launcher and Sealer are needed to poll runs, and to tell a bot immediately that it should
	// stop. Without them it is told when it reports.
	Launcher trigger.Launcher
	Sealer   trigger.Sealer
	// Wake, if set, wakes the worker of this process, and Announce its announcer.
	Wake, Announce func()

	// These are nil outside an engine.
	worker   Worker
	signals  *rows.Signals
	matchers *rows.Matchers
	trust    trigger.TrustChecker

	links   links.Links // zero unless New has set it
	endings rows.Counter
	rereads batch.Group[string, *trigger.Effect]
}

// Params are the parameters of New. Store and Board are required.
type Params struct {
	Store  trigger.Store
	Board  *board.Board
	Logger zerolog.Logger

	Launcher                  trigger.Launcher
	Sealer                    trigger.Sealer
	Trust                     trigger.TrustChecker
	WakeWorker, WakeAnnouncer func()
	// Worker, Signals and Matchers are set together, in an engine.
	Worker   Worker
	Signals  *rows.Signals
	Matchers *rows.Matchers
}

// New returns the runs of a store.
func New(p Params) *Runs {
	return &Runs{
		Outbox: p.Store, Lanes: p.Store, Config: p.Store, Clock: p.Store, Logger: p.Logger,
		Launcher: p.Launcher, Sealer: p.Sealer, Wake: p.WakeWorker, Announce: p.WakeAnnouncer,
		worker: p.Worker, signals: p.Signals, matchers: p.Matchers, trust: p.Trust, links: links.Links{Store: p.Store, Board: p.Board},
	}
}

// Ended counts the changes of rows that followed from reports and from silence.
func (r *Runs) Ended() map[rows.Ending]int64 { return r.endings.Counts() }

// Report applies a bot's report about the run of a row's generation, and returns the row. It
// returns trigger.ErrStop if the bot should stop, and trigger.ErrNews if it should repeat the
// report later. A report that comes twice changes nothing more.
func (r *Runs) Report(ctx context.Context, tenantID, effectID string, generation int, report *trigger.Report) (*trigger.Effect, error) {
	fail := func(err error) error { return fmt.Errorf("report about %s: %w", effectID, err) }
	for range retry.Attempts(ctx) {
		row, bot, err := r.readRun(ctx, tenantID, effectID)
		if err == nil {
			err = row.CheckClaim(report.Claim)
		}
		if err == nil && report.CardRev > 0 {
			err = r.noteEdit(ctx, row)
		}
		if err != nil {
			return nil, fail(err)
		}
		step, needsSlot, err := row.ReportStep(report, generation, &bot.BotSpec, r.Clock.Now())
		if errors.Is(err, trigger.ErrStop) {
			return row, cmp.Or(r.addLateUsage(ctx, row, bot, generation, report), err)
		}
		if err != nil {
			return row, err
		}
		// Before the row's write: if that fails, the bot repeats the report.
		if err := LinkReported(ctx, r, row, report); err != nil {
			return row, fail(err)
		}
		reported := step.Apply(*row)
		deferred := report.State == trigger.RunDeferred // it uses no retry, and is no failure of the bot (W20, deferrals)
		if !deferred {
			if step, err = r.orRetry(ctx, row, step, bot); err != nil {
				return nil, fail(err)
			}
		}
		n, err := r.apply(ctx, row, step, bot, needsSlot && bot.MaxRunning() > 0)
		switch {
		case errors.Is(err, trigger.ErrStop):
			return row, cmp.Or(r.addLateUsage(ctx, row, bot, generation, report), err)
		case err != nil:
			return row, err
		case n > 0:
			next := step.Apply(*row)
			// The worker counts the attempts that it makes.
			accepted := row.State == trigger.StateClaimed && next.State == trigger.StateRunning && bot.Kind != trigger.BotPull
			if row.State != next.State && !accepted && next.Generation == generation {
				r.endings.AddRow(&next)
			}
			// Before the worker is woken: it would defer the lane to the end of a pause that is about to be deleted.
			if !deferred && (row.LatestRun().State == "" || reported.Run.State == trigger.RunSucceeded || reported.Run.State == trigger.RunFailed) {
				r.updateBreaker(context.WithoutCancel(ctx), &reported)
			}
			r.afterChange(ctx, row, &next)
			if next.LatestRun().Exited { // its card may have been finished during the run
				return CloseQuestion(ctx, r, tenantID, effectID, tracker.Actor{})
			}
			return &next, nil
		}
	}
	return nil, fail(tracker.ErrConflict)
}

// lateUsageFor is how long after a row's last change usage is added, so that an old report URL can't use up a budget.
const lateUsageFor = 24 * time.Hour

// addLateUsage stores the usage of a report whose run is no longer wanted (W28, budget). After a conflict, the bot
// repeats the report.
func (r *Runs) addLateUsage(ctx context.Context, row *trigger.Effect, bot *trigger.Bot, generation int, report *trigger.Report) error {
	step, ok := row.LateUsageStep(report, generation, &bot.BotSpec, r.Clock.Now())
	if !ok || r.Clock.Now().Sub(row.UpdatedAt) > lateUsageFor {
		return nil
	}
	if row.State == trigger.StateClaimed && bot.Kind != trigger.BotPull { // the attempt's result would overwrite it
		return trigger.ErrNews
	}
	n, err := r.Outbox.EffectUpdateMany(ctx, []trigger.Effect{*row}, step)
	if err == nil && n == 0 {
		return trigger.ErrNews
	}
	return err
}

// LinkReported links the row's card to the pull request that a report names, if any.
func LinkReported(ctx context.Context, r *Runs, row *trigger.Effect, report *trigger.Report) error {
	return links.LinkReported(ctx, r.links, row, trigger.Report{URL: report.URL}.Clean().URL)
}

// readRun reads a row and its bot for a request of its run. It returns trigger.ErrStop if the row
// ended so long ago that it was removed.
func (r *Runs) readRun(ctx context.Context, tenantID, effectID string) (*trigger.Effect, *trigger.Bot, error) {
	row, err := r.Outbox.EffectGet(ctx, tenantID, effectID)
	if errors.Is(err, tracker.ErrNotFound) {
		return nil, nil, trigger.ErrStop
	}
	if err != nil {
		return nil, nil, err
	}
	bot, err := r.bot(ctx, row)
	return row, bot, err
}

// bot returns the row's bot, without its spec if it was deleted.
func (r *Runs) bot(ctx context.Context, row *trigger.Effect) (*trigger.Bot, error) {
	bot, err := r.Config.Bots().Get(ctx, row.TenantID, row.BotID)
	if errors.Is(err, tracker.ErrNotFound) {
		return &trigger.Bot{TenantID: row.TenantID, ID: row.BotID}, nil
	}
	return bot, err
}

// orRetry returns the step, or, if that fails a run that retry_runs starts again, the step for the
// retry. A run is not retried if its card has left, whatever on_leave says.
func (r *Runs) orRetry(ctx context.Context, row *trigger.Effect, step trigger.Step, bot *trigger.Bot) (trigger.Step, error) {
	again, ok := row.RetryStep(step, &bot.BotSpec)
	if !ok {
		return step, nil
	}
	sub, err := rows.Subscription(ctx, r.Config.Subscriptions(), row)
	if err != nil || sub == nil || row.Fate(sub).State.Over() {
		return step, err
	}
	if r.matchers != nil { // otherwise the next attempt checks it
		m := r.matchers.Of(sub)
		if m.ReadsFinished() {
			boards, err := declared.ReadBoards(ctx, r.links.Store.Boards(), row.TenantID, rows.BoardIDs(row, nil)...)
			if err != nil {
				return step, err
			}
			m = m.WithBoards(boards)
		}
		// An edit of the subscription would end the retry unsent, and nobody would hear of the failure.
		fires, failed := rows.EventMatches(m, row)
		fires = fires || rows.FiresWithOtherTrust(m, &row.Event) != nil
		if !fires && failed == nil && !row.LaunchAnyway {
			return step, nil
		}
		begun := again.Apply(*row)
		if left, err := rows.ReadDeparture(ctx, r.links.Board, r.links.Store.Boards(), m, &begun); left != nil || err != nil {
			return step, err
		}
	}
	return again, nil
}

// apply writes the step, into a free slot if the row needs one. A bot that fetches its launches does
// not begin one, or resume one that was lost, while another of the same card runs (W14, runs).
func (r *Runs) apply(ctx context.Context, row *trigger.Effect, step trigger.Step, bot *trigger.Bot, needsSlot bool) (int, error) {
	if bot.Kind == trigger.BotPull && row.CardID != "" && row.State != trigger.StateRunning && step.To() == trigger.StateRunning {
		holders, err := r.Outbox.EffectList(ctx, trigger.EffectQuery{TenantID: bot.TenantID, SlotsOf: bot.ID}.Select(trigger.ViewStatus))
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
	slots, err := rows.BotSlots(ctx, r.Outbox, &r.Logger, bot, r.Clock.Now())
	if err != nil {
		return 0, err
	}
	for _, slot := range slots.Free {
		step.TakeSlot(slot)
		n, err := r.Outbox.EffectUpdateMany(ctx, []trigger.Effect{*row}, step)
		if !errors.Is(err, trigger.ErrSlotTaken) {
			return n, err
		}
	}
	if !rows.MayOverflow(row) {
		return 0, trigger.ErrStop // the run was lost, and others have taken its slot
	}
	step.TakeSlot(rows.OverflowSlot(bot, row))
	return r.Outbox.EffectUpdateMany(ctx, []trigger.Effect{*row}, step)
}

// updateBreaker updates the circuit breaker of a bot whose run has started or ended. That proves that the
// bot accepts launches, which ends its automatic pause unless its runs keep failing.
func (r *Runs) updateBreaker(ctx context.Context, row *trigger.Effect) {
	if row.Run == nil { // the bot has declined the launch
		return
	}
	report := trigger.Report{State: row.Run.State, Text: row.Run.Text}
	failing := r.worker != nil && r.worker.RecordRun(rows.LaneOf(row), report)
	if !failing && report.State != trigger.RunFailed {
		now := r.Clock.Now()
		if rows.EndAutomaticPause(ctx, r.Config.Pauses(), row.TenantID, row.BotID, now) {
			// After an error, the lane is due when the pause would have ended.
			_ = rows.MarkLanes(ctx, r.Lanes, trigger.LaneMark{TenantID: row.TenantID, Lane: row.Lane, Due: now})
		}
	}
}

// Lose ends the run of a row of which nothing was heard in time. It returns the row as it is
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
	n, err := rows.UpdateAsRead(ctx, r.Outbox, []trigger.Effect{*row}, step)
	if err != nil || n == 0 {
		return nil, err
	}
	next := step.Apply(*row)
	if next.RunFailed() {
		r.endings.AddRow(&next)
	}
	r.afterChange(ctx, row, &next)
	return &next, nil
}

// nameRun adds to a log line the names by which people know a run.
func nameRun(row *trigger.Effect) func(*zerolog.Event) {
	return func(log *zerolog.Event) {
		if row.Event.Card != "" {
			log.Str("card", row.Event.Card)
		}
		if row.RunID != "" {
			log.Str("run", row.RunID)
		}
	}
}

// afterChange wakes what waited for a change of a run. It would be noticed later without that.
func (r *Runs) afterChange(ctx context.Context, was, is *trigger.Effect) {
	ctx = context.WithoutCancel(ctx)
	log := r.Logger.With().Str("tenant", is.TenantID).Str("effect", is.ID).Logger()
	if is.Deferred() && was.Generation != is.Generation {
		log.Info().Func(nameRun(was)).Str("state", string(trigger.RunDeferred)).Time("until", is.NotBefore).Msg("run changed")
	} else if is.Run != nil && (was.Run == nil || was.Run.State != is.Run.State) {
		log.Info().Func(nameRun(is)).Str("state", string(is.Run.State)).Msg("run changed")
	}
	if was.Slot != "" && is.Slot == "" || is.State == trigger.StatePending {
		if err := rows.MarkLanes(ctx, r.Lanes, trigger.LaneMark{TenantID: is.TenantID, Lane: is.Lane, Due: r.Clock.Now()}); err != nil {
			log.Warn().Err(err).Msg("run: the lane of a bot that has a free slot could not be marked; its next launch starts within a minute")
		} else if r.Wake != nil {
			r.Wake()
		}
	}
	wake := rows.Waker{Outbox: r.Outbox, Lanes: r.Lanes, Config: r.Config, Clock: r.Clock, Logger: &r.Logger, WakeWorker: r.Wake}
	if r.worker != nil {
		wake.Retry = r.worker.Retry
		wake.Continue = r.worker.ContinueLine
	}
	if was.State.Live() {
		wake.Outranked(ctx, is)
	}
	if was.State != is.State {
		wake.Next(ctx, *is)
	}
	if rows.Progressed(was, is) || is.Question() != was.Question() {
		wake.Progress(ctx, is)
		QueueThen(ctx, r, is)
	}
	if len(is.News()) > 0 && r.Announce != nil {
		r.Announce()
	}
}
