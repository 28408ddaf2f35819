package engine

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/engine/admission"
	"github.com/triggerd/triggerd/internal/engine/gate"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/engine/runs"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// attempt is one attempt at a claimed row.
type attempt struct {
	lane      rows.Lane
	row       trigger.Effect
	evaluator *Evaluator
	claimedAt time.Time     // when the claim began: the lease counts from then
	noSlot    bool          // no slot was free in time: hand the row back
	wait      time.Duration // hand the row back for so long
	bot       *trigger.Bot  // known for a launch that is fetched
	within    time.Duration // the attempt's deadline, if it is not the worker's
	// unprepared says why there is no evaluator.
	unprepared error
	// ctx, if set, replaces that of the worker's attempts. gathered says that a cohort has inserted the row.
	ctx      context.Context
	gathered bool
}

// execute makes an attempt and settles its row. It releases the slot when the settle
// begins. If too many settles are under way, it keeps the slot until there are fewer, except
// for a launch that is fetched.
func (w *EffectWorker) execute(run *workerRun, a attempt) {
	release := sync.OnceFunc(func() {
		if !a.noSlot {
			w.release(admission.Reservation{Lane: a.lane, Slots: 1})
		}
	})
	defer release()
	row := &a.row
	log := w.Logger.With().Str("tenant", row.TenantID).Str("effect", row.ID).Str("worker", w.Name).Int("attempt", row.Attempts).Logger()
	deadline := a.claimedAt.Add(cmp.Or(a.within, w.AttemptDeadline, AttemptDeadlineDefault))
	ctx, cancel := context.WithDeadline(cmp.Or(a.ctx, run.attempts), deadline)
	defer cancel()
	var ev Evaluation
	switch {
	case !time.Now().Before(deadline): // hand the row back (W3, deadline before lease; W4, lost leases)
		log.Warn().Msg("worker: the claim took too long and was dropped; the effect will be claimed again")
		ev = Evaluation{Wait: time.Millisecond}
	case a.noSlot || run.loop.Err() != nil: // (W10, clean stop)
		ev = Evaluation{Wait: time.Millisecond}
	case a.wait > 0:
		ev = Evaluation{Wait: a.wait}
	case row.Damaged != "":
		log.Warn().Str("error", row.Damaged).Msg("worker: the stored row is damaged; it fails until an operator repairs it")
		ev = permanent("the stored row is damaged")
	case a.unprepared != nil:
		ev = Evaluation{Err: a.unprepared}
	default:
		loop.Lag(ctx)
		w.measureStart(row)
		start := time.Now()
		ev = evaluateSafely(ctx, a.evaluator, row, &log)
		ev.Took = time.Since(start) - ev.tokenWait
		w.pool.RecordDuration(a.lane, ev.Took)
	}
	switch {
	case ev.HandedOut:
	case a.bot != nil:
		// Whoever fetches launches does not wait for the result. While the store fails, that can
		// take minutes.
		w.background(func() { w.settle(run, a, ev, release, log) })
	default:
		w.settle(run, a, ev, release, log)
	}
}

// settle stores the result of an attempt.
func (w *EffectWorker) settle(run *workerRun, a attempt, ev Evaluation, release func(), log zerolog.Logger) {
	row := &a.row
	ev.Bot = cmp.Or(ev.Bot, a.bot)
	if errors.Is(ev.Err, trigger.ErrFenceLost) {
		w.stats.refused.Add(1)
		log.Warn().Msg("effect write rejected, claim no longer held")
		return
	}
	run.gate.Record(ev.response(a.lane, row, &log))
	s := w.settleFor(run, row, ev)
	w.settles <- struct{}{}
	defer func() { <-w.settles }()
	release()
	heard := w.reportRunEnd(context.WithoutCancel(run.attempts), row, &ev, log)
	// The settle may take longer than the attempt's deadline, and than its lease. It still
	// applies if no other worker has taken over the row, or if the row went to reconcile
	// (W2, fencing; W8, unsafe bots).
	lease := cmp.Or(w.Lease, LeaseDefault)
	leaseEnd := a.claimedAt.Add(lease)
	loop.Lag(run.attempts)
	applied, err := w.settler.Settle(context.WithoutCancel(cmp.Or(a.ctx, run.attempts)), &rows.SettleRequest{
		Settle: s, Lane: row.Lane, Deadline: leaseEnd.Add(lease), Hurry: run.attempts.Done(), Patient: rows.CanWait(row, &s),
	})
	switch {
	case err != nil:
		log.Error().Err(err).Msg("worker: the result of an attempt could not be saved; the effect is reclaimed when its lease expires")
	case !applied:
		w.stats.refused.Add(1)
		log.Warn().Msg("effect settle rejected, claim no longer held")
	default:
		w.stats.settled.Add(1)
		if !a.gathered || !s.To.Over() { // like the tail, the worker polls no more often for the outbox's changes
			w.stats.stirring.Add(1)
		}
		w.measureEnd(row, &s, heard)
		if time.Now().After(leaseEnd) {
			w.stats.late.Add(1)
		}
		w.afterSettle(context.WithoutCancel(run.attempts), row, ev.rival, s, a.evaluator.unrivaled(row), log)
		w.wakeIfProgressed(context.WithoutCancel(run.attempts), ev.PostedLaunch)
	}
}

// reportRunEnd applies the end of a run from the response to its launch, and reports whether
// there was one. The settle would not store it if the run had begun with a report before.
func (w *EffectWorker) reportRunEnd(ctx context.Context, row *trigger.Effect, ev *Evaluation, log zerolog.Logger) bool {
	if w.Runs == nil || ev.Said == nil {
		return false
	}
	if !ev.Bot.Reports || !(&trigger.Run{State: ev.Said.State}).Ended() {
		if err := runs.LinkReported(ctx, w.Runs, row, ev.Said); err != nil {
			log.Warn().Err(err).Msg("worker: the pull request in a bot's response could not be linked to its card")
		}
		return false
	}
	var err error
	for range retry.Attempts(ctx) {
		if _, err = w.Runs.Report(ctx, row.TenantID, row.ID, row.Generation, ev.Said); err == nil || errors.Is(err, trigger.ErrStop) {
			return true
		}
	}
	if err != nil {
		log.Warn().Err(err).Msg("worker: the end of a run could not be saved; the run counts as lost if its bot does not report it again")
	}
	return false
}

// evaluateSafely turns a panic into a failed attempt.
func evaluateSafely(ctx context.Context, v *Evaluator, row *trigger.Effect, log *zerolog.Logger) (ev Evaluation) {
	err := task.Run(log, func() error {
		ev = v.Evaluate(ctx, row)
		return nil
	})
	if err != nil {
		return Evaluation{Err: err}
	}
	return ev
}

// settleFor returns the settle that follows from the result of an attempt (W5, retries; W8,
// unsafe bots).
func (w *EffectWorker) settleFor(run *workerRun, row *trigger.Effect, ev Evaluation) trigger.Settle {
	now := w.Clock.Now()
	s := trigger.Settle{Fence: row.Fence(), At: now, To: trigger.StateDone, Outcome: ev.Outcome, RunID: ev.RunID}
	if ev.Said == nil && ev.Outcome == trigger.OutcomeLaunched && row.ResumesDeferred() { // the deferral is over
		ev.Said = &trigger.Report{RunID: ev.RunID}
	}
	switch {
	case ev.Said != nil:
		h := row.Hear(ev.Said, &ev.Bot.BotSpec, now)
		s.Heard, s.To, s.Outcome, s.Reason, s.RunID = &h, h.To, h.Outcome, h.Reason, h.RunID
		if h.To == trigger.StatePending {
			s.NotBefore = h.Run.Deferral.Until
		}
	case ev.To != "":
		s.To, s.Reason = ev.To, ev.Reason
	case ev.Reconcile:
		s.To = trigger.StateReconcile
	case ev.Wait > 0:
		s.To, s.NotBefore, s.HandBack = trigger.StatePending, now.Add(ev.Wait), true
		s.Postponed = ev.postponed
		if ev.keepsPlace {
			s.NotBefore = cmp.Or(row.CreatedAt, now)
		}
	case ev.Again > 0:
		s.To, s.NotBefore, s.Anew = trigger.StatePending, now.Add(ev.Again), true
	case ev.Err != nil:
		w.settleFailure(row, ev, &s)
	}
	if hasResponse := s.Error != nil || ev.Outcome == trigger.OutcomeLaunched; hasResponse && row.Busy.Count > 0 {
		s.Busy = &trigger.BusyStreak{}
	}
	assignBlame(row, &ev, &s)
	if row.Damaged != "" {
		s.Error = nil // the list of errors may be what is damaged
	}
	if x := ev.exchange; x != nil && (x.Accepted || s.Error != nil) { // a busy bot's response is no attempt
		x.At = now
		s.Exchanges = new(row.ExchangesWith(x))
	}
	if row.Slot != "" {
		if ev.Bot == nil {
			ev.Bot = w.bots.of(context.Background(), w.Evaluator, rows.LaneOf(row))
		}
		run.gate.SettleSlot(run.attempts, gate.Response{Row: row, Bot: ev.Bot, Err: ev.Err}, mayHaveBegun(row, ev, &s), &s)
	}
	if s.Heard != nil || !s.To.Over() { // a launch that ends without a run neither fails nor makes a failure good
		s.ArgsDigest = row.ArgsDigest
		s.TemplateDigest = row.TemplateDigest
	}
	s.MaybeSent = row.Job().ForBot() && !s.To.Over() && s.Heard == nil && mayHaveBegun(row, ev, &s)
	mayOweStop := row.MayBeStopped && s.To == trigger.StateRunning
	owesEarlierRun := len(row.News()) > 0 // the settle replaces the mark that the earlier run has left
	s.Announce = mayOweStop || owesEarlierRun
	return s
}

// mayHaveBegun reports whether the attempt, or one whose lease was lost, may have started the bot
// without a clear response.
func mayHaveBegun(row *trigger.Effect, ev Evaluation, s *trigger.Settle) bool {
	if ev.Bot != nil && ev.Bot.Kind == trigger.BotPull { // such a bot begins when it has reported
		return false
	}
	var le *trigger.LaunchError
	unclear := ev.Err != nil && !ev.Uncounted && (!errors.As(ev.Err, &le) || !le.Definite)
	return s.To == trigger.StateReconcile || lostAfterSending(row) || unclear
}

// settleFailure completes the settle of a failed attempt: retry the row, fail it, or have
// it reconciled.
func (w *EffectWorker) settleFailure(row *trigger.Effect, ev Evaluation, s *trigger.Settle) {
	base, limit := w.retries()
	if row.OrderKey != "" { // its line waits for it, and makes no attempts that would show that the bot is back
		limit = min(base, limit)
		base /= 15
	}
	s.Rendered = ev.Rendered
	le := &trigger.LaunchError{}
	errors.As(ev.Err, &le)
	s.Error = &trigger.AttemptError{
		At: s.At, Attempt: row.Attempts, Message: tracker.Clip(ev.Err.Error(), 1024),
		Status: le.Status, Said: le.Said, Host: le.Host, TookMS: ev.Took.Milliseconds(),
	}
	if le.Busy {
		gate.SettleBusy(row, le, s)
		return
	}
	wait := backoff(row.Attempts, base, limit)
	if ev.Uncounted { // the attempts don't add up, so the wait grows with the time for which they have failed
		wait = retry.Growing(s.At.Sub(cmp.Or(row.FailingSince, s.At)), time.Second, time.Minute)
	}
	started := !row.DeliveryStartedAt.IsZero()
	if s.FailingSince = row.FailingSince; s.FailingSince.IsZero() || row.Attempts <= 1 && !ev.Uncounted {
		s.FailingSince = s.At
	} else if down := w.running.Load().gate.DowntimeSinceFailure(row); down >= rows.DowntimeMin {
		s.FailingSince = s.FailingSince.Add(down)
	} else {
		s.FailingSince = s.FailingSince.Add(rateWait(row, ev.Bot, backoffMax(row.Attempts-1, base, limit)))
	}
	switch {
	case ev.Uncounted && started:
		s.To, s.Uncount, s.NotBefore = trigger.StatePending, true, s.At.Add(wait)
	case started && !le.Definite: // even if no attempt is left
		s.To = trigger.StateReconcile
	case le.Permanent, row.Replay == trigger.ReplayUnsafe && rejected(le):
		s.To, s.Reason = trigger.StateFailed, trigger.ReasonPermanent
		if row.Job() == trigger.JobEvent { // it was poison before its replay, and still is
			s.Reason = trigger.ReasonPoison
		}
	case ev.Uncounted:
		s.To, s.HandBack, s.NotBefore = trigger.StatePending, true, s.At.Add(wait)
	case !row.Feed && row.Attempts >= trigger.AttemptsMin && s.At.Sub(s.FailingSince) >= ev.retryFor(row):
		s.To, s.Reason = trigger.StateFailed, trigger.ReasonExhausted
	default:
		s.To, s.NotBefore = trigger.StatePending, s.At.Add(max(wait, min(le.RetryAfter, gate.RetryAfterMax)))
	}
}

// afterSettle logs an applied settle, and wakes the rows and loops that waited for it. They
// would notice it later without that. unrivaled says that no other row of the event wants a label.
// rival is Evaluation.rival.
func (w *EffectWorker) afterSettle(ctx context.Context, row, rival *trigger.Effect, s trigger.Settle, unrivaled bool, log zerolog.Logger) {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(w.storeTimeout, trigger.StoreTimeoutDefault))
	defer cancel()
	message := ""
	if s.Error != nil {
		message = s.Error.Message
	}
	switch s.To {
	case trigger.StatePending:
		if s.Error != nil {
			log.Warn().Str("error", message).Time("not_before", s.NotBefore).Msg("effect attempt failed, will retry")
		}
	case trigger.StateFailed:
		log.Error().Str("reason", string(s.Reason)).Str("error", message).Msg("effect failed")
	case trigger.StateReconcile:
		log.Error().Str("error", message).Time("delivery_started_at", row.DeliveryStartedAt).
			Msg("effect unconfirmed: it is unknown whether its bot was launched")
	case trigger.StateHeld:
		log.Debug().Str("subscription", row.SubscriptionID).Str("reason", string(s.Reason)).Msg("effect held")
	case trigger.StateDone, trigger.StateDiscarded:
		log.Debug().Str("outcome", string(s.Outcome)).Str("run", s.RunID).Msg("effect done")
	}
	if s.FreesSlot || s.To == trigger.StatePending && !s.NotBefore.After(w.Clock.Now()) {
		w.Wake()
	}
	w.wakeForSibling(row, &s)
	w.wakeNextAction(ctx, row, &s)
	w.wakeOffered(ctx, row, &s)
	if (s.To != trigger.StatePending || s.Error == nil) && (!unrivaled || !row.ConsumeMarked) {
		// A rival that has ended meanwhile could not wake the row, which was still claimed.
		w.waker().Outranked(ctx, cmp.Or(rival, row))
	}
	if s.To != trigger.StatePending {
		w.waker().Next(ctx, *row)
		w.waker().Progress(ctx, row)
	}
	if w.Runs != nil && (s.Heard != nil || s.To == trigger.StateFailed) {
		runs.QueueThen(ctx, w.Runs, row)
	}
	if s.To.Parked() || s.To == trigger.StateWaiting || s.Announce && row.Left != nil {
		w.notifyParked()
	}
	if w.Settled != nil {
		w.Settled(*row, s)
	}
}

// backoff returns a random wait of up to base·2^(attempt-1), and of up to limit (W5,
// retries).
func backoff(attempt int, base, limit time.Duration) time.Duration {
	return rand.N(backoffMax(attempt, base, limit) + 1) //nolint:gosec // jitter is no secret
}

func backoffMax(attempt int, base, limit time.Duration) time.Duration {
	if shift := max(attempt, 1) - 1; shift < 62 && base <= limit>>shift {
		return base << shift
	}
	return limit
}

// rejected reports whether the bot has definitely rejected the launch: 4xx except 429. A
// launch of an unsafe bot is not retried then (W8, unsafe bots).
func rejected(e *trigger.LaunchError) bool { return e.Status/100 == 4 && e.Status != 429 }

// lender is the Launcher and the Outward for the rows of one lane. While a request waits for its response,
// the attempt lends its slot to others (admission.Pool.Lend).
type lender struct {
	worker *EffectWorker
	pool   *admission.Pool
	lane   rows.Lane
	onWait func()
	probe  bool // the claim has passed an open circuit breaker
}

// Launch implements trigger.Launcher.
func (l *lender) Launch(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	defer l.pool.Lend(l.lane, len(r.Body), l.onWait)()
	return l.worker.Evaluator.Launcher.Launch(ctx, r)
}

// Write implements trigger.Outward.
func (l *lender) Write(ctx context.Context, row, launch *trigger.Effect) (trigger.Outcome, time.Duration, error) {
	defer l.pool.Lend(l.lane, 0, l.onWait)()
	return l.worker.Evaluator.Outward.Write(ctx, row, launch)
}

// siblingAlarmMax is the longest wait whose end wakes the worker. After a longer wait, a poll adds little.
const siblingAlarmMax = time.Second

// wakeForSibling wakes the worker when an action has waited for the earlier actions of its event (A2, in order).
// Otherwise each of them would delay the next by a poll, and the actions of later events would overtake them.
// It does the same for an offered action that has waited for its card's results.
func (w *EffectWorker) wakeForSibling(row *trigger.Effect, s *trigger.Settle) {
	if (!row.Preceded && !awaitsResults(s)) || !s.HandBack {
		return
	}
	if wait := s.NotBefore.Sub(w.Clock.Now()); wait > 0 && wait <= siblingAlarmMax {
		time.AfterFunc(wait+time.Millisecond, w.Wake) // the stores' clocks round down
	}
}
