package engine

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/service/history"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/actions"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/outsiders"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rounds"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// checks lists what must hold before a launch, a promotion or a `do`. The first check that fails decides.
// The worker stores its obstacle, a preview predicts it, and explain reports it.
//
// Checks only read, apart from storing what a tracker responds. Two limits need a write, and are therefore not listed: the claim that precedes the
// checks enforces pauses and max_running, and the count that follows them launches_per_day.
var checks = []check{
	// With actor.trusted: `when` holds for the access that the tracker confirms.
	{run: (*candidate).checkTrust},
	// The trigger exists, is neither disabled nor paused, and needs no approval.
	{run: (*candidate).checkTrigger},
	// This version supports all features of the event.
	{run: (*candidate).checkFeatures},
	// A manual run of a schedule over cards has its cards.
	{run: (*candidate).checkManualRun},
	// The bot exists.
	{run: (*candidate).checkBot},
	// For a state trigger's action: the rest of an edit on a tracker has had time to arrive.
	forDo((*actions.Candidate).CheckPieces),
	// The card has not left, if on_leave cancels the launch for that.
	{run: (*candidate).checkOnLeave},
	// The card exists.
	{run: (*candidate).checkCard},
	// For a timer or a sweep: the card's tracker has a connection, and a `do` was claimed in that connection's lane.
	{run: (*candidate).checkConnection},
	// For a state trigger's action: an issue that a poll may have read inside an edit was read again.
	forDo((*actions.Candidate).CompleteEdit),
	// The planning fields that the trigger reads are known. This may ask the tracker, and store its response.
	{run: (*candidate).completePlanning},
	// One of the one-shot labels is still unused.
	{run: (*candidate).checkLabels},
	// The event matches the trigger as it is now.
	{run: (*candidate).checkConditions},
	// For a launch: the issue was not closed since, or the trigger holds for the finished card too.
	{run: (*candidate).checkClosed},
	// With card.activity: the conditions held before the whole edit.
	{run: (*candidate).checkActivity},
	// With a timer: no edit of the trigger has changed when the row is due, and the card's repository is active.
	{run: (*candidate).checkTimer},
	// With idle: the card has had no activity since its timer was due.
	{run: (*candidate).checkIdle},
	// In a sweep: the card's earlier launch has ended, and the card still matches.
	{run: (*candidate).checkOverlap, unstored: true},
	{run: (*candidate).checkSwept},
	// A digest still has a card.
	{run: (*candidate).checkDigest},
	// The card's blockers are finished.
	{run: (*candidate).checkBlockers, initialWait: trigger.ReasonBlocked},
	// No outsider caused the event or wrote unapproved text.
	{run: (*candidate).checkOutsiders},
	// The row was claimed in its bot's lane, and not only to be screened for outsiders.
	{run: (*candidate).checkLane},
	// With rounds: the event still needs one, the bot has finished with the card, and a round is left.
	{run: (*candidate).checkRounds, unstored: true},
	// The trigger has not reached max_per_card.
	{run: (*candidate).checkCardLimit},
	// No earlier row in the line is unsent.
	{run: (*candidate).checkOrder, initialWait: trigger.ReasonOrder},
	// No action of an earlier event is about to set one of the same values differently.
	forDo((*actions.Candidate).CheckOpposed),
	// No row with a better rank wants the same one-shot label.
	{run: (*candidate).checkRank, unstored: true},
	// The bot has not reached its daily budget, or the launch has begun.
	{run: (*candidate).checkBudget},
	// The tracker lists no unfinished blocker either. This comes last, so that no other wait repeats the request.
	{run: (*candidate).confirmBlockers},
	// For a timer or a sweep that closes an issue: the issue has had its warning, and still matches when it is read.
	forDo((*actions.Candidate).CheckClosing),
}

type check struct {
	// run returns nil if the row passes.
	run func(c *candidate, ctx context.Context) (*Obstacle, error)
	// initialWait is set if new rows wait with this reason until they pass the check, before any other applies.
	initialWait trigger.Reason
	// unstored is set if the obstacle leaves the row pending without a reason, so that explain has to repeat
	// the check. Such a check can't rely on what earlier ones have read.
	unstored bool
}

// Obstacle says why a row does not launch now.
type Obstacle struct {
	// Fate is the row's next state. If that is pending, the row is checked again after Wait.
	trigger.Fate
	Wait time.Duration
	// Rival is the row that has priority for a one-shot label, if the row waits for that.
	Rival *trigger.Effect
	// Behind is the card's other launch of the bot, if a round or a sweep waits for that.
	Behind *trigger.Effect

	// departure is set if on_leave cancels the row.
	departure *trigger.Departure
	// screened is set if the row has to move into its bot's lane.
	screened bool
	// lane, if set, is the lane in which an action is checked again.
	lane string
	// restartsRetries resets the row's failed attempts and deferrals, so that retry_for starts again after the wait.
	restartsRetries bool
}

func endAs(outcome trigger.Outcome) *Obstacle {
	return &Obstacle{Fate: trigger.Fate{State: trigger.StateDone, Outcome: outcome}}
}

func suspend(state trigger.State, reason trigger.Reason) *Obstacle {
	return &Obstacle{Fate: trigger.Fate{State: state, Reason: reason}}
}

func postpone(wait time.Duration) *Obstacle {
	return &Obstacle{Fate: trigger.Fate{State: trigger.StatePending}, Wait: wait}
}

// unlessPending returns a fate as an obstacle, or nil if it lets the row launch.
func unlessPending(fate trigger.Fate) *Obstacle {
	if fate.State == trigger.StatePending {
		return nil
	}
	return &Obstacle{Fate: fate}
}

// candidate is a row that is being checked, with what the checks have read.
type candidate struct {
	v   *Evaluator
	row *trigger.Effect
	sub *trigger.Subscription // nil if it was deleted
	m   *match.Matcher
	// foreseen is set in a preview. The row is not stored, card and eventRows are given, and waits of a
	// moment are ignored.
	foreseen  bool
	eventRows []trigger.Effect

	bot  *trigger.Bot
	card *tracker.Card // nil if the event has none
	// acceptedText is set once the card's text has passed checkOutsiders.
	acceptedText *outsiders.TextCheck
}

// firstObstacle runs the checks in order, and returns nil if all pass.
func (c *candidate) firstObstacle(ctx context.Context) (*Obstacle, error) {
	for _, check := range checks {
		if obstacle, err := check.run(c, ctx); obstacle != nil || err != nil {
			return obstacle, err
		}
	}
	return nil, nil
}

func (c *candidate) checkTrigger(context.Context) (*Obstacle, error) {
	return unlessPending(c.row.Fate(c.sub)), nil
}

func (c *candidate) checkFeatures(context.Context) (*Obstacle, error) {
	return nil, rows.Lookup(trigger.CheckFeatures("event "+c.row.Event.ID(), c.row.Event.Requires))
}

func (c *candidate) checkBot(ctx context.Context) (_ *Obstacle, err error) {
	c.bot, err = rows.Bot(ctx, c.v.Config.Bots(), c.row)
	if errors.Is(err, tracker.ErrNotFound) {
		return endAs(trigger.OutcomeBotGone), nil
	}
	return nil, rows.Lookup(err)
}

// checkOnLeave passes a row that an earlier attempt may have sent.
func (c *candidate) checkOnLeave(ctx context.Context) (*Obstacle, error) {
	row, sub := c.row, c.sub
	if sub == nil || sub.LeavePolicy() == trigger.LeaveKeep && row.Retries == 0 {
		return nil, nil
	}
	row.MayBeStopped = sub.LeavePolicy() == trigger.LeaveStop
	// A pull bot begins only after its first report. Actions and promotions are recorded on the card.
	if !row.Unsent() && c.bot.Kind != trigger.BotPull && sub.Launches() {
		return nil, nil
	}
	departure, err := rows.ReadDeparture(ctx, c.v.Board, c.v.Config.Boards(), c.v.matcher(sub), row)
	if err != nil || departure == nil {
		return nil, rows.Lookup(err)
	}
	obstacle := endAs(trigger.OutcomeCardLeft)
	obstacle.departure = departure
	return obstacle, nil
}

func (c *candidate) checkCard(ctx context.Context) (_ *Obstacle, err error) {
	if c.foreseen {
		return nil, nil
	}
	c.card, err = c.v.card(ctx, c.row)
	switch e := &c.row.Event; {
	case !errors.Is(err, tracker.ErrNotFound):
		return nil, rows.Lookup(err)
	case e.Kind == tracker.KindDeleted && e.After != nil: // the launch is about the deletion
		c.card = rows.CardOf(c.row)
		return nil, nil
	}
	return endAs(trigger.OutcomeCardGone), nil
}

func (c *candidate) checkLabels(context.Context) (*Obstacle, error) {
	if outcome := withoutLabel(c.row, c.card); outcome != "" {
		return endAs(outcome), nil
	}
	return nil, nil
}

// recheckCardAfter is the age of an event from which the conditions must also hold for the current card.
const recheckCardAfter = time.Hour

// checkConditions matches the event again, and the current card if the event is old (W6, conditions).
func (c *candidate) checkConditions(ctx context.Context) (*Obstacle, error) {
	row := c.row
	if row.LaunchAnyway {
		return nil, nil
	}
	matches, err := rows.EventMatches(c.m.WithFiles(c.card), row)
	old := row.Timer != "" || c.v.Board.Clock.Now().Sub(row.Event.At) > recheckCardAfter || c.eventLacksDue()
	exempt := c.card == nil || rows.ByPerson(row) || row.Retries > 0
	switch {
	case err != nil, !matches, exempt:
	case old:
		matches, err = c.stillHolds(ctx)
	case c.wasBlocked():
		matches, err = c.holdsAfterBlockers(ctx)
	}
	switch {
	case err != nil:
		return nil, fmt.Errorf("evaluate trigger %s: %w", c.sub.ID, err)
	case matches:
		return nil, nil
	case row.ConsumeMarked: // as in Effect.Fate
		return suspend(trigger.StateHeld, trigger.ReasonChanged), nil
	}
	return endAs(trigger.OutcomeNoLongerMatches), nil
}

// wasBlocked reports whether the row may have waited for its card's blockers.
func (c *candidate) wasBlocked() bool {
	if c.foreseen || c.card == nil || !c.row.AwaitsBlockers(c.sub) {
		return false
	}
	then := c.row.Event.After
	return len(c.card.BlockedBy) > 0 || (then != nil && len(then.BlockedBy) > 0)
}

// holdsAfterBlockers tests the current card without what the event's other triggers have changed. Those changes would
// cancel no launch of a card without blockers either.
func (c *candidate) holdsAfterBlockers(ctx context.Context) (bool, error) {
	if holds, _, err := c.m.StillHolds(c.row, c.card); holds {
		return true, err
	}
	all, err := history.Read(ctx, c.v.Board.Log, c.card)
	if err != nil {
		return false, rows.Lookup(err)
	}
	_, since := all.Split(c.row.CardRev)
	return actions.HoldsUnaffected(c.m, c.row, c.card, since)
}

func (c *candidate) stillHolds(ctx context.Context) (bool, error) {
	if actions.NeedsState(c.row, c.sub) && !c.eventLacksDue() {
		ended, err := c.v.actions().StateEnded(ctx, c.row, c.sub, c.card)
		return !ended, err
	}
	holds, _, err := c.m.StillHolds(c.row, c.card)
	return holds, err
}

func (c *candidate) checkBlockers(ctx context.Context) (*Obstacle, error) {
	if c.card == nil || !c.row.AwaitsBlockers(c.sub) {
		return nil, nil
	}
	blockers, err := board.ReadBlockers(ctx, c.v.capabilities().cards, c.v.Config.Boards(), 1, c.card)
	if err == nil && len(blockers.Open(c.card)) == 0 && blockers.NotPlanned(c.card) {
		return suspend(trigger.StateHeld, trigger.ReasonNotPlanned), nil
	}
	if err != nil || len(blockers.Open(c.card)) == 0 {
		return nil, rows.Lookup(err)
	}
	return suspend(trigger.StateWaiting, trigger.ReasonBlocked), nil
}

func (c *candidate) checkLane(context.Context) (*Obstacle, error) {
	if !c.row.Screening(c.sub) {
		return nil, nil
	}
	// An approval is requested only now, so that nobody is asked about an ignored event.
	moved := *c.row
	moved.Lane = trigger.LaneBot(c.bot.ID)
	obstacle := &Obstacle{Fate: moved.Fate(c.sub), screened: true}
	if obstacle.State == trigger.StatePending {
		obstacle.Wait = time.Millisecond
	}
	return obstacle, nil
}

func (c *candidate) checkRounds(ctx context.Context) (*Obstacle, error) {
	verdict, err := rounds.Check(ctx, c.v.capabilities().store, c.row, c.sub, c.foreseen)
	if err != nil || verdict.State == "" {
		return nil, rows.Lookup(err)
	}
	return &Obstacle{Fate: verdict.Fate, Wait: rows.TurnWait(c.row, c.v.Board.Clock.Now()), Behind: verdict.Behind}, nil
}

func (c *candidate) checkCardLimit(ctx context.Context) (*Obstacle, error) {
	if c.row.ConsumeMarked || c.sub.PerCardFor(c.bot.Kind) == 0 {
		return nil, nil
	}
	switch over, undecided, err := rows.CountForCard(ctx, c.v.Outbox, c.row, c.sub); {
	case err != nil:
		return nil, rows.Lookup(err)
	case over:
		return suspend(trigger.StateHeld, trigger.ReasonCardLimit), nil
	case undecided && !c.foreseen:
		return postpone(cardLimitWait), nil
	}
	return nil, nil
}

// checkOrder is the only guard of the order. Waiting rows merely save attempts (W18, order).
func (c *candidate) checkOrder(ctx context.Context) (*Obstacle, error) {
	row := c.row
	if !row.Ordered(c.sub) {
		return nil, nil
	}
	if !c.foreseen {
		if c.v.Tail == nil {
			return nil, rows.Lookup(errors.New("ordered launches need an evaluator with a tail"))
		}
		// The rows of a batch are inserted in any order, so the line is complete only up to the cursor.
		head, err := c.v.head(ctx, row.TenantID)
		if err != nil {
			return nil, rows.Lookup(err)
		}
		if head.Cursor < row.EventSeq-1 {
			return postpone(rows.TurnWait(row, c.v.Board.Clock.Now())), nil
		}
	}
	line, err := rows.ReadLine(ctx, c.v.Outbox, row.TenantID, row.OrderKey)
	if err == nil && len(line) > 0 && line[0].ID < row.ID {
		return suspend(trigger.StateWaiting, trigger.ReasonOrder), nil
	}
	return nil, rows.Lookup(err)
}

// outrankedWait is the longest wait for a row with a better rank. The end of that row usually wakes the
// others earlier.
const outrankedWait = 10 * time.Minute

func (c *candidate) checkRank(ctx context.Context) (_ *Obstacle, err error) {
	row := c.row
	if row.ConsumeMarked || c.v.unrivaled(row) || len(WantedLabels(row)) == 0 {
		return nil, nil
	}
	ofEvent := c.eventRows
	if !c.foreseen {
		if ofEvent, err = c.v.Outbox.EffectList(ctx, trigger.EffectQuery{TenantID: row.TenantID, EventID: trigger.EffectEventID(row.ID)}); err != nil {
			return nil, rows.Lookup(err)
		}
	}
	for i := range ofEvent {
		if rows.Outranked(ctx, c.v.Config.Subscriptions(), row, ofEvent[i:i+1]) {
			obstacle := postpone(outrankedWait)
			obstacle.Rival = &ofEvent[i]
			return obstacle, nil
		}
	}
	return nil, nil
}

// Checker runs the worker's checks for a preview or an explanation. It writes nothing, and uses the trust
// that trackers have reported. It caches triggers and bots, so use one for a single request of one tenant.
type Checker struct {
	v *Evaluator
}

// NewChecker returns a checker that reads from the store.
func NewChecker(store trigger.Store) *Checker {
	cards := &Board{Cards: store, Log: store, Clock: store}
	return &Checker{&Evaluator{Board: cards, Outbox: store, Config: newClaimView(store, cards, nil)}}
}

// Pending returns what the worker lets a pending row wait for, or nil. Other obstacles show in a row's state.
func (k *Checker) Pending(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription) (*Obstacle, error) {
	c := &candidate{v: k.v, row: row, sub: sub}
	for _, check := range checks {
		if !check.unstored {
			continue
		}
		if obstacle, err := check.run(c, ctx); obstacle != nil || err != nil {
			return obstacle, err
		}
	}
	return nil, nil
}

// ForeseeParams are the parameters of Checker.Foresee. All but EventRows are required.
type ForeseeParams struct {
	// Row is from NewRow, for an event that is not stored. Card is the card before that event.
	Row          *trigger.Effect
	Card         *tracker.Card
	Subscription *trigger.Subscription
	Matcher      *match.Matcher
	// EventRows are the event's other rows that would have to wait.
	EventRows []trigger.Effect
	// Claimable reports whether a worker could claim the row in its current lane.
	Claimable func(*trigger.Effect) bool
}

// Foresee gives a new row the lane and state that the tail and the worker would. If the row stays pending
// because of a check, it returns the obstacle.
func (k *Checker) Foresee(ctx context.Context, p ForeseeParams) (*Obstacle, error) {
	row := p.Row
	c := &candidate{v: k.v, row: row, sub: p.Subscription, m: p.Matcher, card: p.Card, eventRows: p.EventRows, foreseen: true}
	outsiders.ScreenEarly(row, c.sub, c.m, func(botID string) *trigger.Bot {
		bot, _ := k.v.Config.Bots().Get(ctx, row.TenantID, botID) // checkBot reports an error
		return bot
	})
	rows.JoinLine(row)
	row.Repository = c.repository()
	enter := func(fate trigger.Fate) {
		row.State = fate.State
		row.Reason = fate.Reason
		row.Outcome = fate.Outcome
	}
	if i := slices.IndexFunc(checks, func(check check) bool { return check.initialWait == row.Reason }); i >= 0 && row.State == trigger.StateWaiting {
		if obstacle, err := checks[i].run(c, ctx); obstacle != nil || err != nil {
			if obstacle != nil {
				enter(obstacle.Fate)
			}
			return nil, err
		}
		enter(row.Fate(c.sub))
	}
	for row.State == trigger.StatePending && p.Claimable(row) {
		obstacle, err := c.firstObstacle(ctx)
		if obstacle == nil {
			return nil, err
		}
		enter(obstacle.Fate)
		if obstacle.screened {
			row.Lane = trigger.LaneBot(c.bot.ID)
		} else if row.State == trigger.StatePending {
			return obstacle, nil
		}
	}
	return nil, nil
}
