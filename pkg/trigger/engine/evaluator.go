package engine

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/engine/actions"
	"github.com/triggerd/triggerd/internal/engine/gate"
	"github.com/triggerd/triggerd/internal/engine/outsiders"
	"github.com/triggerd/triggerd/internal/engine/projections"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/engine/waiting"
	"github.com/triggerd/triggerd/internal/rule/naming"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/internal/store/restored"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Evaluation is the result of one attempt at a row.
type Evaluation struct {
	// Outcome is set when the row is done.
	Outcome trigger.Outcome
	RunID   string
	// Err is set if the attempt failed. A *trigger.LaunchError says whether the failure
	// is permanent. An error that wraps trigger.ErrFenceLost means that another worker
	// has taken over the row: nothing more may be written.
	Err error
	// Uncounted: the attempt failed before anything was sent, because of the store or this
	// replica's seal key. It is retried and does not count.
	Uncounted bool
	// Wait, if positive, hands the row back for this long without counting the attempt.
	Wait time.Duration
	// Again, if positive, says that the attempt succeeded, and when the row has more to do.
	Again time.Duration
	// PostedLaunch is the launch whose progress the row has posted, as it was then.
	PostedLaunch *trigger.Effect
	// To is set if the row's subscription does not let it launch: held, with the Reason, or
	// discarded.
	To     trigger.State
	Reason trigger.Reason
	// Reconcile: an earlier attempt may have launched the bot, and its response is unknown
	// (W8, unsafe bots).
	Reconcile bool
	// HandedOut: an instance of the bot has fetched the launch, and the claim of the row.
	HandedOut bool
	// Rendered is the body that was sent. Later attempts send it again (W12, same key, same
	// bytes).
	Rendered string
	// Bot is the bot that was asked, if one was.
	Bot *trigger.Bot
	// Said is what the bot said about its run when it accepted the launch, if it said anything.
	Said *trigger.Report
	// Took is how long the attempt took.
	Took time.Duration

	// exchange is the record of the request, if the launcher made one.
	exchange *trigger.Exchange
	// rival is the better-ranked row for which the row waits, if any.
	rival *trigger.Effect
	// postponed is the cause of Wait, if the settle has to store it.
	postponed *trigger.Postponement
	// keepsPlace hands the row back to the front of its lane, which waits as a whole.
	keepsPlace bool
	// token is that of the request, for which the attempt has waited for tokenWait.
	token     gate.Token
	tokenWait time.Duration
}

// retryFor returns how long after the first failed attempt the row is tried again.
func (ev *Evaluation) retryFor(row *trigger.Effect) time.Duration {
	switch {
	case ev.Bot != nil:
		return ev.Bot.RetriesFor()
	case row.Job().ForHook(), row.Posted.Issue != nil:
		return (&trigger.BotSpec{}).RetriesFor()
	}
	return 0
}

// Evaluator makes attempts at rows. It runs the checks in checks.go, and then does the row's job (W6,
// conditions).
type Evaluator struct {
	Board  *Board
	Store  trigger.Store
	Config EvaluatorConfig
	// Tail matches the events of replayed poison rows. Without it, such rows are postponed.
	Tail     *Tail
	Launcher trigger.Launcher
	// Outward executes the rows that call a card's tracker. Without it, they are postponed.
	Outward trigger.Outward
	// Trust asks trackers about people's access. Without it, tracker.Account.Presumed applies.
	Trust  trigger.TrustChecker
	Sealer trigger.Sealer
	// reports, if set, makes the URLs to which bots report.
	reports *trigger.ReportLinks
	Logger  zerolog.Logger

	// pages is Params.PagesURL.
	pages func() string
	// senders is nil unless the evaluator is an engine's.
	senders *waiting.Senders
	// handOut gets the launches of bots that fetch them. In a worker it is nil.
	handOut func(trigger.LaunchRequest)
	// routing is that of the instance that fetches.
	routing *trigger.Routing

	// lender is set for the rows of a worker's claim.
	lender *lender

	matchers Matchers
	queues   actions.Queues
	bots     rows.Compiled[*match.Bot]
	tenants  recent[string, trigger.Tenant]
	daily    gate.DailyLimits
	restore  restored.Watch
	// parent is the evaluator that made this one for a claim. view and changes have what the claim's rows
	// share. All are nil for other evaluators.
	parent  *Evaluator
	view    *claimView
	changes *waiting.ClaimChanges
}

// root returns the evaluator that has what all claims share.
func (v *Evaluator) root() *Evaluator { return cmp.Or(v.parent, v) }

// matcher returns the compiled subscription; for nil, an empty one.
func (v *Evaluator) matcher(s *trigger.Subscription) *match.Matcher {
	if s == nil {
		return match.Stored(&trigger.Subscription{})
	}
	return v.root().matchers.Of(s)
}

// conditions is matcher for evaluating `when`, which may need the boards of the row's event and of its card. card may be nil.
func (v *Evaluator) conditions(ctx context.Context, s *trigger.Subscription, row *trigger.Effect, card *tracker.Card) (*match.Matcher, error) {
	m := v.matcher(s)
	if !m.ReadsFinished() {
		return m, nil
	}
	boards, err := v.boards(ctx, s.TenantID, rows.BoardIDs(row, card)...)
	return m.WithBoards(boards), rows.Lookup(err)
}

// bot returns the compiled expressions of a bot.
func (v *Evaluator) bot(b *trigger.Bot) *match.Bot {
	return v.root().bots.Of(trigger.KeyOf(b), b.UpdatedAt, func() *match.Bot { return match.BudgetedBot(b) })
}

// EvaluatorConfig is the configuration that an Evaluator reads for each attempt.
type EvaluatorConfig interface {
	Subscriptions() trigger.Table[trigger.Subscription]
	Bots() trigger.Table[trigger.Bot]
	Projections() trigger.Table[trigger.Projection]
	Boards() trigger.Table[tracker.Board]
	Tenants() trigger.Table[trigger.Tenant]
	Usage() trigger.Table[trigger.Usage]
	Instances() trigger.Table[trigger.Instance]
}

// forClaim returns an evaluator for the rows of one claim, which shares what it reads
// among them.
func (v *Evaluator) forClaim(rows []trigger.Effect) *Evaluator {
	view := newClaimView(v.Config, v.Board, rows)
	return &Evaluator{
		Board: v.Board, Store: v.Store, Config: view, Tail: v.Tail, Launcher: v.Launcher, Outward: v.Outward, Sealer: v.Sealer, reports: v.reports,
		Logger: v.Logger, parent: v, view: view, changes: waiting.NewClaimChanges(rows),
	}
}

// card is rows.ReadCard with the claim's cache. The caller must not change the card.
func (v *Evaluator) card(ctx context.Context, row *trigger.Effect) (*tracker.Card, error) {
	if v.view != nil {
		return rows.ReadCard(ctx, v.view.cardGet, row)
	}
	return rows.ReadCard(ctx, v.Board.CardGet, row)
}

// Evaluate makes one attempt at a claimed row. It writes to the row and the card only
// while the row is claimed (W2, fencing). After a crash at any point, the next attempt
// finds what this one has done.
func (v *Evaluator) Evaluate(ctx context.Context, row *trigger.Effect) Evaluation {
	names := declared.NewNames(ctx, v.Config.Boards(), v.Store, row.TenantID)
	row.Event.Names = naming.WithTriggers(ctx, names, v.Config, row.TenantID)
	defer func() { row.Event.Names = nil }() // it belongs to this attempt
	ev := v.evaluate(tracker.WithTraceParent(ctx, row.Event.TraceParent), row)
	if lookup := (*rows.LookupError)(nil); errors.As(ev.Err, &lookup) {
		ev.Uncounted = true
	}
	return ev
}

func (v *Evaluator) evaluate(ctx context.Context, row *trigger.Effect) Evaluation {
	if !row.DeliveryStartedAt.IsZero() {
		return Evaluation{Reconcile: true} // (W8, unsafe bots)
	}
	switch job := row.Job(); {
	case job.ForHook():
		return v.writeOutward(ctx, row)
	case job == trigger.JobProjection:
		executor := projections.Executor{Board: v.Board, Outbox: v.Store, Config: v.Config}
		outcome, err := executor.Project(ctx, row)
		return Evaluation{Outcome: outcome, Err: err}
	case job == trigger.JobEvent:
		return v.rematch(ctx, row)
	case row.Lane == trigger.LaneActions && rows.IsBulk(&row.Event):
		return v.moveToBulkLane(ctx, row)
	case job == trigger.JobThen:
		return v.afterAction(ctx, row, v.actions().Then(ctx, row))
	}
	return v.checkAndPerform(ctx, row)
}

// recordApproval stores on the card the approval with which its text has passed the checks.
func (c *candidate) recordApproval(ctx context.Context) (err error) {
	if c.acceptedText != nil && !outsiders.DecidesNothing(c.Row, c.Bot) {
		c.Card, err = c.acceptedText.Record(ctx, c.Card)
	}
	return rows.Lookup(err)
}

// checkAndPerform makes an attempt at a launch, a promotion or a `do`.
func (v *Evaluator) checkAndPerform(ctx context.Context, row *trigger.Effect) Evaluation {
	if err := v.restoreConsumed(ctx, row); err != nil {
		return Evaluation{Err: rows.Lookup(err)}
	}
	sub, err := rows.Subscription(ctx, v.Config.Subscriptions(), row)
	switch {
	case err != nil:
		return Evaluation{Err: err}
	case row.Event.TenantID != row.TenantID:
		return permanent("the effect and its event belong to different tenants")
	}
	m, err := v.conditions(ctx, sub, row, nil)
	if err != nil {
		return Evaluation{Err: err}
	}
	c := &candidate{v: v, Candidate: rows.Candidate{Row: row, Sub: sub, Matcher: m}}
	obstacle, checkErr := c.firstObstacle(ctx)
	if err := c.recordApproval(ctx); err != nil {
		return Evaluation{Err: err}
	}
	if obstacle == nil && checkErr == nil {
		obstacle, checkErr = v.borrowed().runMeter.ClaimedTimer(ctx, row, sub)
	}
	if obstacle != nil {
		return v.applyObstacle(ctx, c, obstacle)
	}
	// Also after an error, which may fail the launch and so start then.failed.
	if err := cmp.Or(rows.Lookup(v.followThen(ctx, row, sub)), checkErr); err != nil {
		return Evaluation{Err: err}
	}
	if ev := c.checkRepository(ctx); ev != nil {
		return *ev
	}
	if err := rows.ReadColumnNames(ctx, v.Config.Boards(), row, sub); err != nil {
		return Evaluation{Err: err}
	}
	return c.retryFeed(c.performPaced(ctx))
}

// perform carries out a row that has passed all checks.
func (v *Evaluator) perform(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription, bot *trigger.Bot, card *tracker.Card) Evaluation {
	switch {
	case row.ConsumeMarked && row.Plan == nil:
		return v.replan(ctx, row, sub, bot, card)
	case row.ConsumeMarked:
		if row.Plan.Body != "" {
			if err := v.completeAddress(ctx, row, sub, bot); err != nil {
				return Evaluation{Err: err}
			}
		}
		return v.followPlan(ctx, row, sub, bot, row.Plan)
	case len(WantedLabels(row)) > 0:
		return v.consume(ctx, row, sub, bot, card)
	case row.Rendered != "" && !row.Job().IsAction() && sub.Mode != trigger.ModePromote:
		if err := v.completeAddress(ctx, row, sub, bot); err != nil {
			return Evaluation{Err: err}
		}
		return v.launch(ctx, row, bot, row.Rendered)
	}
	plan, err := v.newPlan(ctx, row, sub, bot, card)
	if err != nil {
		return Evaluation{Err: err}
	}
	if err := v.recordArgs(ctx, row, sub, bot, plan); err != nil {
		return Evaluation{Err: err}
	}
	return v.followPlan(ctx, row, sub, bot, &plan)
}

// newPlan returns what the row will do: promote the card, or launch the bot with a body.
func (v *Evaluator) newPlan(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription, bot *trigger.Bot, card *tracker.Card) (trigger.LaunchPlan, error) {
	if row.Job().IsAction() {
		return trigger.LaunchPlan{}, nil
	}
	if sub.Mode == trigger.ModePromote {
		args, err := v.args(ctx, row, sub, card)
		return trigger.LaunchPlan{BotID: bot.ID, Promote: &trigger.Promotion{Args: args, ToColumn: sub.ToColumn}}, err
	}
	if err := v.recordMemberUse(ctx, row, sub, bot); err != nil {
		return trigger.LaunchPlan{}, err
	}
	body, err := v.renderRequest(ctx, row, sub, bot, card)
	return trigger.LaunchPlan{BotID: bot.ID, Body: body}, err
}

// followPlan carries out a plan. A row that has consumed its labels follows its stored one (W7, one-shot labels).
func (v *Evaluator) followPlan(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription, bot *trigger.Bot, plan *trigger.LaunchPlan) Evaluation {
	switch {
	case row.Job().IsAction():
		return v.afterAction(ctx, row, v.actions().Apply(ctx, row, sub))
	case plan.Promote != nil:
		return v.afterAction(ctx, row, v.actions().Promote(ctx, row, bot, *plan.Promote))
	}
	return v.launch(ctx, row, bot, plan.Body)
}

// applyObstacle postpones, holds or ends a row that has failed a check.
func (v *Evaluator) applyObstacle(ctx context.Context, c *candidate, o *rows.Obstacle) Evaluation {
	row := c.Row
	if o.Redirects {
		return v.redirect(ctx, row, c.Sub)
	}
	if o.Lane != "" {
		return v.moveToLane(ctx, row, o.Lane)
	}
	if o.Screened {
		if err := v.Store.EffectUpdate(ctx, row.Fence(), trigger.BotLaneStep(c.Bot.ID)); err != nil {
			return Evaluation{Err: rows.Lookup(err)}
		}
		row.Lane = trigger.LaneBot(c.Bot.ID)
	}
	if o.RestartsRetries && row.DeferralsCount() {
		if err := v.Store.EffectUpdate(ctx, row.Fence(), row.AwaitBudgetStep()); err != nil {
			return Evaluation{Err: rows.Lookup(err)}
		}
	}
	if o.RestartsRetries && !row.FailingSince.IsZero() {
		return Evaluation{Again: o.Wait()}
	}
	if o.State == trigger.StatePending {
		ev := handBack(row, o)
		ev.postponed = cmp.Or(c.awaited, ev.postponed)
		return ev
	}
	if o.State != trigger.StateDone {
		return v.close(ctx, row, Evaluation{To: o.State, Reason: o.Reason})
	}
	ev := v.close(ctx, row, Evaluation{Outcome: o.Outcome})
	if o.Departure == nil || ev.Outcome != o.Outcome {
		return ev
	}
	// This ends the row. The worker's settle then counts as applied.
	step := row.CancelStep(*o.Departure, v.Board.Clock.Now())
	if err := v.Store.EffectUpdate(ctx, row.Fence(), step); err != nil {
		return Evaluation{Err: rows.Lookup(err)}
	}
	return Evaluation{Outcome: step.Apply(*row).Outcome}
}

// handBack returns the evaluation of a row that an obstacle postpones.
func handBack(row *trigger.Effect, o *rows.Obstacle) Evaluation {
	return Evaluation{Wait: o.Wait(), rival: o.Rival, postponed: o.Postponement(row)}
}

// close ends or holds a row that may not launch, and returns ev for it. If the row has a
// plan, an earlier attempt may still have a write to the card in flight. close then
// writes the card itself, which makes that write fail. If the write was faster, it
// counts: an action or a promotion makes the row done, and a used label makes it launch (W7,
// one-shot labels).
func (v *Evaluator) close(ctx context.Context, row *trigger.Effect, ev Evaluation) Evaluation {
	if row.Plan == nil || row.CardID == "" || row.ConsumeMarked && row.Job().ForBot() && row.Plan.Promote == nil {
		return ev
	}
	var used bool
	var written trigger.Outcome
	_, err := v.Board.Change(ctx, row.TenantID, row.CardID, func(card *tracker.Card, _ time.Time) (_ *tracker.Card, _ *tracker.BoardEvent, err error) {
		used = card != nil && !row.ConsumeMarked && card.UsedBy(row.ID)
		written = actions.WrittenBy(row, card)
		if written == "" && (card == nil || rows.CardRecreated(row, card)) {
			written, err = v.actions().AppliedBeforeDeletion(ctx, row)
		}
		if used || written != "" || err != nil {
			return nil, nil, err
		}
		return card, nil, nil
	})
	switch {
	case err != nil:
		return Evaluation{Err: rows.Lookup(err)}
	case written != "":
		return Evaluation{Outcome: written}
	case !used:
		return ev
	}
	if err := v.markConsumed(ctx, row); err != nil {
		return Evaluation{Err: rows.Lookup(err)}
	}
	return v.evaluate(ctx, row)
}

// permanent fails a row without another attempt (W5, retries).
func permanent(format string, args ...any) Evaluation {
	return Evaluation{Err: rows.Permanent(format, args...)}
}
