package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/engine/actions"
	"github.com/triggerd/triggerd/internal/engine/outsiders"
	"github.com/triggerd/triggerd/internal/engine/rounds"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// checks lists what must hold before a launch, a promotion or a `do`. The first check that fails decides.
// The worker stores its obstacle, a preview predicts it, and explain reports it.
//
// Checks only read, apart from storing what a tracker responds. The limits that need a write are therefore not listed. The claim
// that precedes the checks enforces pauses and max_running. The token and the count that follow them enforce rate and launches_per_day.
var checks = []check{
	// With actor.trusted: `when` holds for the access that the tracker confirms.
	{run: (*candidate).checkTrust},
	// The trigger exists, is neither disabled nor paused, and needs no approval.
	{run: (*candidate).checkTrigger},
	// No earlier conditions of the trigger have excluded the row.
	{run: (*candidate).checkFormerConditions},
	// This version supports all features of the event.
	{run: (*candidate).checkFeatures},
	// A manual run of a schedule over cards has its cards.
	{run: (*candidate).checkManualRun},
	// The bot exists, and is the one that gets the launch. From here on, the candidate has a trigger.
	{run: (*candidate).checkBot},
	// Members' triggers and bots are combined only with what is open to them.
	{run: (*candidate).checkMembers},
	// For a state trigger's action: the rest of an edit on a tracker has had time to arrive.
	forDo((*actions.Checks).CheckPieces),
	// The card has not left, if on_leave cancels the launch for that.
	{run: (*candidate).checkOnLeave},
	// The card exists, unless the launch is a message.
	{run: (*candidate).checkCard},
	// For an action that creates a card: the candidate learns whether an earlier attempt has done so.
	forDo((*actions.Checks).ReadCreated),
	// For a keyed card's timer or sweep: no restore's pause is in force.
	{run: (*candidate).checkRestorePause},
	// For a keyed card's timer or sweep: the application has had time to catch up since this replica's start.
	{run: (*candidate).checkCatchUp},
	// For a sweep or a delayed timer: the keyed card's changes in the outbox are applied and matched.
	{run: (*candidate).checkChanges},
	// For a timer or a sweep: the card's tracker has a connection, and a `do` was claimed in that connection's lane.
	{run: (*candidate).checkConnection},
	// For a state trigger's action: an issue that a poll may have read inside an edit was read again.
	forDo((*actions.Checks).CompleteEdit),
	// The planning fields that the trigger reads are known. This may ask the tracker, and store its response.
	{run: (*candidate).completePlanning},
	// One of the one-shot labels is still unused.
	{run: (*candidate).checkLabels},
	// The event matches the trigger as it is now.
	{run: (*candidate).checkConditions},
	// For work: the issue was not closed since, or the trigger holds for the finished card too.
	{run: (*candidate).checkClosed},
	// With card.activity: the conditions held before the whole edit.
	{run: (*candidate).checkActivity},
	// With a timer: no edit of the trigger has changed when the row is due, and the card's repository is active.
	{run: (*candidate).checkTimer},
	// With a timer: the card's board is not retired, and has not returned since the timer began.
	{run: (*candidate).checkSwitch},
	// With a timer: the card has not left and returned since the timer was due.
	{run: (*candidate).checkBreak},
	// With a timer: the card is not finished. With idle, it has had no activity since its timer was due.
	{run: (*candidate).checkIdle},
	// In a sweep: the card's earlier launch has ended, and the card still matches.
	{run: (*candidate).checkOverlap},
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
	{run: (*candidate).checkRounds},
	// The trigger has not reached max_per_card.
	{run: (*candidate).checkCardLimit},
	// No earlier row in the line is unsent.
	{run: (*candidate).checkOrder, initialWait: trigger.ReasonOrder},
	// No action of the same event comes first, and none of an earlier event is about to set a value differently.
	forDo((*actions.Checks).CheckOpposed),
	// No row with a better rank wants the same one-shot label.
	{run: (*candidate).checkRank},
	// For an offered action: the keyed card's other results have reached the application.
	{run: (*candidate).checkResults},
	// The bot has not reached its daily budget, or the launch has begun.
	{run: (*candidate).checkBudget},
	// The tracker lists no unfinished blocker either. This comes last, so that no other wait repeats the request.
	{run: (*candidate).confirmBlockers},
	// For a timer or a sweep that closes an issue: the issue has had its warning, and still matches when it is read.
	forDo((*actions.Checks).CheckClosing),
}

type check struct {
	// run returns nil if the row passes.
	run func(c *candidate, ctx context.Context) (*rows.Obstacle, error)
	// initialWait is set if new rows wait with this reason until they pass the check, before any other applies.
	initialWait trigger.Reason
}

// candidate runs the checks of a row.
type candidate struct {
	rows.Candidate
	v *Evaluator
	// eventRows is given in a preview.
	eventRows []trigger.Effect
	// acceptedText is set once the card's text has passed checkOutsiders.
	acceptedText *outsiders.TextCheck
	// awaited is set if checkChanges postpones the row.
	awaited *trigger.Postponement
}

// firstObstacle runs the checks in order, and returns nil if all pass.
func (c *candidate) firstObstacle(ctx context.Context) (*rows.Obstacle, error) {
	for _, check := range c.checks() {
		if obstacle, err := check.run(c, ctx); obstacle != nil || err != nil {
			return obstacle, err
		}
	}
	return nil, nil
}

func (c *candidate) checkTrigger(context.Context) (*rows.Obstacle, error) {
	return rows.UnlessPending(c.Row.Fate(c.Sub)), nil
}

func (c *candidate) checkFeatures(context.Context) (*rows.Obstacle, error) {
	return nil, rows.Lookup(trigger.CheckFeatures("event "+c.Row.Event.ID(), c.Row.Event.Requires))
}

// checkOnLeave passes a row that an earlier attempt may have sent.
func (c *candidate) checkOnLeave(ctx context.Context) (*rows.Obstacle, error) {
	row, sub := c.Row, c.Sub
	if sub == nil || sub.LeavePolicy() == trigger.LeaveKeep && row.Retries == 0 {
		return nil, nil
	}
	row.MayBeStopped = sub.LeavePolicy() == trigger.LeaveStop
	// A pull bot begins only after its first report. Actions and promotions are recorded on the card.
	if sub.Launches() && c.Bot.Kind != trigger.BotPull && mayBeSent(row, false) {
		return nil, nil
	}
	departure, err := rows.ReadDeparture(ctx, c.v.Board, c.v.Config.Boards(), c.v.matcher(sub), row)
	if err != nil || departure == nil {
		return nil, rows.Lookup(err)
	}
	obstacle := rows.EndAs(trigger.OutcomeCardLeft)
	obstacle.Departure = departure
	return obstacle, nil
}

func (c *candidate) checkCard(ctx context.Context) (_ *rows.Obstacle, err error) {
	if c.Foreseen {
		return nil, nil
	}
	c.Card, err = c.v.card(ctx, c.Row)
	switch e := &c.Row.Event; {
	case err == nil && c.Card != nil && c.Card.BoardID != e.BoardID: // the matcher lacks the card's new board
		c.Matcher, err = c.v.conditions(ctx, c.Sub, c.Row, c.Card)
		return nil, err
	case !errors.Is(err, tracker.ErrNotFound):
		return nil, rows.Lookup(err)
	case e.Kind == tracker.KindDeleted && e.After != nil: // the launch is about the deletion
		c.Card = rows.CardOf(c.Row)
		return nil, nil
	}
	return c.WithoutCard(), nil
}

func (c *candidate) checkLabels(context.Context) (*rows.Obstacle, error) {
	if outcome := withoutLabel(c.Row, c.Card); outcome != "" {
		return rows.EndAs(outcome), nil
	}
	return nil, nil
}

// recheckCardAfter is the age of an event from which the conditions must also hold for the current card.
const recheckCardAfter = time.Hour

// checkConditions matches the event again, and the current card if the event is old and the launch is no message
// (W6, conditions).
func (c *candidate) checkConditions(ctx context.Context) (*rows.Obstacle, error) {
	row := c.Row
	if row.LaunchAnyway {
		return nil, nil
	}
	age, err := c.eventAge(ctx)
	if err != nil {
		return nil, rows.Lookup(err)
	}
	matches, err := rows.EventMatches(c.Matcher.WithFiles(c.Card), row)
	old := row.Timer != "" || age > recheckCardAfter
	exempt := c.Card == nil || c.IsMessage() || rows.ByPerson(row) || row.Retries > 0
	switch {
	case err != nil, !matches:
	case c.retriesUnderOtherConditions():
		matches, err = c.stillHolds(ctx)
	case exempt:
	case old:
		matches, err = c.stillHolds(ctx)
	case c.wasBlocked():
		matches, err = c.holdsAfterBlockers(ctx)
	}
	switch {
	case err != nil:
		return nil, fmt.Errorf("evaluate trigger %s: %w", c.Sub.ID, err)
	case matches:
		return nil, nil
	case row.Owed(): // as in Effect.Fate
		return rows.Suspend(trigger.ReasonChanged), nil
	}
	return rows.EndAs(trigger.OutcomeNoLongerMatches), nil
}

// wasBlocked reports whether the row may have waited for its card's blockers.
func (c *candidate) wasBlocked() bool {
	if c.Foreseen || c.Card == nil || !c.Row.AwaitsBlockers(c.Sub) {
		return false
	}
	then := c.Row.Event.After
	return len(c.Card.BlockedBy) > 0 || (then != nil && len(then.BlockedBy) > 0)
}

// holdsAfterBlockers tests the current card without what the event's other triggers have changed. Those changes would
// cancel no launch of a card without blockers either.
func (c *candidate) holdsAfterBlockers(ctx context.Context) (bool, error) {
	if holds, _, err := c.Matcher.StillHolds(c.Row, c.Card); holds {
		return true, err
	}
	all, err := history.Read(bytelimit.Bare(ctx), c.v.Board.Log, c.Card)
	if err != nil {
		return false, rows.Lookup(err)
	}
	_, since := all.Split(c.Row.CardRev)
	return actions.HoldsUnaffected(c.Matcher, c.Row, c.Card, since)
}

func (c *candidate) stillHolds(ctx context.Context) (bool, error) {
	if actions.NeedsState(c.Row, c.Sub) {
		ended, err := c.v.actions().StateEnded(ctx, c.Row, c.Sub, c.Card)
		return !ended, err
	}
	holds, _, err := c.Matcher.StillHolds(c.Row, c.Card)
	return holds, err
}

// checkManualRun fails a run without cards whose trigger has since become a schedule over cards.
func (c *candidate) checkManualRun(context.Context) (*rows.Obstacle, error) {
	cardless := c.Row.Event.Kind == trigger.KindSubscriptionRun && c.Row.CardID == ""
	if cardless && c.Sub != nil && c.Sub.Sweeps() {
		return nil, rows.Permanent("this run has no cards, because it was requested before an edit: run the trigger again")
	}
	return nil, nil
}

func (c *candidate) checkBlockers(ctx context.Context) (*rows.Obstacle, error) {
	if c.Card == nil || !c.Row.AwaitsBlockers(c.Sub) {
		return nil, nil
	}
	blockers, err := board.ReadBlockers(ctx, c.v.Store, 1, c.Card)
	if err == nil && len(blockers.Open(c.Card)) == 0 && blockers.NotPlanned(c.Card) {
		return rows.Suspend(trigger.ReasonNotPlanned), nil
	}
	if err != nil || len(blockers.Open(c.Card)) == 0 {
		return nil, rows.Lookup(err)
	}
	return rows.Suspend(trigger.ReasonBlocked), nil
}

func (c *candidate) checkLane(context.Context) (*rows.Obstacle, error) {
	if !c.Row.Screening(c.Sub) {
		return nil, nil
	}
	// An approval is requested only now, so that nobody is asked about an ignored event.
	moved := *c.Row
	moved.Lane = trigger.LaneBot(c.Bot.ID)
	obstacle := cmp.Or(rows.UnlessPending(moved.Fate(c.Sub)), rows.Requeue())
	obstacle.Screened = true
	return obstacle, nil
}

func (c *candidate) checkRounds(ctx context.Context) (*rows.Obstacle, error) {
	verdict, err := rounds.Check(ctx, c.v.Store, c.Row, c.Sub, c.Foreseen)
	if err != nil || verdict.State == "" {
		return nil, rows.Lookup(err)
	}
	now := c.v.Board.Clock.Now()
	if verdict.Behind == nil {
		return cmp.Or(rows.UnlessPending(verdict.Fate), rows.AwaitEarlier(c.Row, now)), nil
	}
	obstacle := rows.Postpone(waitcause.SameCard, rows.TurnWait(c.Row, now))
	obstacle.Behind = verdict.Behind
	return obstacle, nil
}

func (c *candidate) checkCardLimit(ctx context.Context) (*rows.Obstacle, error) {
	if c.Row.ConsumeMarked {
		return nil, nil
	}
	switch over, undecided, err := rows.CountForCard(ctx, c.v.Store, c.Row, c.Sub, c.Bot); {
	case err != nil:
		return nil, rows.Lookup(err)
	case over:
		return rows.Suspend(trigger.ReasonCardLimit), nil
	case undecided && !c.Foreseen:
		return rows.Postpone(waitcause.EarlierWork, cardLimitWait), nil
	}
	return nil, nil
}

// checkOrder is the only guard of the order. Waiting rows merely save attempts (W18, order).
func (c *candidate) checkOrder(ctx context.Context) (*rows.Obstacle, error) {
	row := c.Row
	if !row.Ordered(c.Sub) {
		return nil, nil
	}
	if !c.Foreseen {
		if c.v.borrowed().heads == nil {
			return nil, rows.Lookup(errors.New("ordered launches need an evaluator with a tail"))
		}
		if c.v.knownFirst(ctx, row) {
			return nil, nil
		}
		// The rows of a batch are inserted in any order, so the line is complete only up to the cursor.
		head, err := c.v.head(ctx, row.TenantID)
		if err != nil {
			return nil, rows.Lookup(err)
		}
		if head.Cursor < row.EventSeq-1 {
			return rows.AwaitEarlier(row, c.v.Board.Clock.Now()), nil
		}
	}
	line, err := rows.ReadLine(ctx, c.v.Store, row.TenantID, row.OrderKey)
	if err == nil && len(line) > 0 && line[0].ID < row.ID {
		return rows.Suspend(trigger.ReasonOrder), nil
	}
	return nil, rows.Lookup(err)
}

// outrankedWait is the longest wait for a row with a better rank. The end of that row usually wakes the
// others earlier.
const outrankedWait = 10 * time.Minute

func (c *candidate) checkRank(ctx context.Context) (_ *rows.Obstacle, err error) {
	row := c.Row
	if row.ConsumeMarked || c.v.unrivaled(row) || len(WantedLabels(row)) == 0 {
		return nil, nil
	}
	ofEvent := c.eventRows
	if !c.Foreseen {
		if ofEvent, err = c.v.Store.EffectList(ctx, trigger.EffectQuery{TenantID: row.TenantID, EventID: trigger.EffectEventID(row.ID)}); err != nil {
			return nil, rows.Lookup(err)
		}
	}
	for i := range ofEvent {
		if rows.Outranked(ctx, c.v.Config.Subscriptions(), row, ofEvent[i:i+1]) {
			obstacle := rows.Postpone(waitcause.Label, outrankedWait)
			obstacle.Rival = &ofEvent[i]
			return obstacle, nil
		}
	}
	return nil, nil
}
