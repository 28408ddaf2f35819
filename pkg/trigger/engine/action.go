package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/rule/actionfield"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
)

// act applies the action of a row of KindAction. It first creates the action's new card, if any, and
// then edits the row's card. Each of the two writes is made once.
func (v *Evaluator) act(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription) Evaluation {
	if sub == nil { // a person released the row after it had consumed its label
		return v.close(ctx, row, Evaluation{Outcome: trigger.OutcomeSubscriptionGone})
	}
	action := sub.ActionOf(row)
	if action == nil {
		return v.close(ctx, row, Evaluation{Outcome: trigger.OutcomeNoLongerMatches})
	}
	if row.Job() == trigger.JobThen { // it has passed no checks of its own
		if err := v.resolveTrust(ctx, row, sub); err != nil {
			return Evaluation{Err: err}
		}
	}
	if action.Create != nil {
		if ev := v.create(ctx, row, sub, action); ev.Outcome == "" || ev.Outcome == trigger.OutcomeNoLongerMatches || !action.EditsCard() {
			return ev
		}
	}
	ev := v.writeOnce(ctx, row, row.CardID, func(card *tracker.Card) (cardWrite, error) {
		if card == nil || rows.CardRecreated(row, card) {
			outcome, err := v.appliedBeforeDeletion(ctx, row)
			return cardWrite{outcome: cmp.Or(outcome, trigger.OutcomeCardGone)}, err
		}
		if outcome := writtenBy(row, card); outcome != "" {
			return cardWrite{outcome: outcome}, nil
		}
		if action.Create == nil { // otherwise the state was tested before the creation
			if ended, err := v.stateEnded(ctx, row, sub, card); ended || err != nil {
				return cardWrite{outcome: trigger.OutcomeNoLongerMatches}, err
			}
		}
		return v.planEdit(ctx, row, sub, action, card)
	})
	if ev.Outcome == trigger.OutcomeNoLongerMatches {
		return v.close(ctx, row, ev)
	}
	return ev
}

// create creates the action's new card, unless it would be a duplicate.
func (v *Evaluator) create(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription, action *trigger.CardAction) Evaluation {
	if action.Create.Issue || beganIssue(row) {
		return v.openIssue(ctx, row, sub, action)
	}
	if ev := v.skipDuplicate(ctx, row, sub); ev != nil {
		return *ev
	}
	return v.writeOnce(ctx, row, derivedID(row), func(created *tracker.Card) (cardWrite, error) {
		if created != nil {
			return cardWrite{outcome: trigger.OutcomeApplied}, nil
		}
		return v.planCreate(ctx, row, sub, action)
	})
}

// derivedID returns the id of the card or the comment that a row's action creates.
func derivedID(row *trigger.Effect) string {
	return uuid.NewSHA1(uuid.NameSpaceURL, []byte(row.IdempotencyKey())).String()
}

// render evaluates the expressions of a row's action. card may be nil.
func (v *Evaluator) render(row *trigger.Effect, sub *trigger.Subscription, action *trigger.CardAction, card *tracker.Card) (*trigger.CardAction, error) {
	var run *trigger.RunFacts
	if row.Job() == trigger.JobThen {
		run = &row.Cue.Run
	}
	rendered, err := v.matcher(sub).Action(action, v.eventFor(row, sub, card), card, run)
	if err == nil {
		err = sub.ResolveDue(rendered, row, card)
	}
	if err != nil {
		return nil, rows.Permanent("%v", err)
	}
	return rendered, nil
}

// planEdit applies an action to the row's card, together with the mark that records it. The mark is
// written even if nothing else changes: a retry must not undo what a person does in between.
func (v *Evaluator) planEdit(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription, action *trigger.CardAction, card *tracker.Card) (w cardWrite, err error) {
	// Checked after the card was read, so that a later action that is applied meanwhile causes a conflict.
	if late, err := v.superseded(ctx, row, card); late || err != nil {
		return cardWrite{outcome: trigger.OutcomeSuperseded}, err
	}
	if action, err = v.render(row, sub, action, card); err != nil {
		return w, err
	}
	if action, err = v.withoutDecided(ctx, row, sub, action, card); err != nil {
		return w, err
	}
	edit := actionfield.EditOf(action)
	if tables, ok := v.root().Config.(trigger.Tables); ok {
		if edit, err = LabelsAsMove(ctx, tables, card, edit); err != nil {
			return w, err
		}
	}
	if to := cmp.Or(action.Move, edit.Column); to != "" {
		if edit.Column, w.skipped, err = v.planMove(ctx, row, sub, to, card); err != nil {
			return w, err
		}
	}
	if w.event, err = edit.Apply(card); err != nil {
		return w, rows.Permanent("the card can't take the change: %v", err)
	}
	if action.Comment != "" { // it fits even if the tracker's comments have filled the card
		commented := card.TakeComment(tracker.Comment{ID: derivedID(row), Actor: actionActor(row), At: v.Board.Clock.Now(), Body: action.Comment})
		w.event = cmp.Or(w.event, commented)
		w.event.CommentID = commented.CommentID
		w.event.Comment = &tracker.CommentText{Text: action.Comment, Markdown: v.matcher(sub).TrackerComment(sub.ActionOf(row), row, card)}
		w.event.NewComment = commented.NewComment
	}
	if w.event != nil {
		attributeAction(w.event, row, card)
		w.event.NamesPulls = edit.Column != "" && card.External.IsPullRequest() && sub.On.Cards.NamesPulls()
	}
	if err := v.pruneMarks(ctx, row, card); err != nil {
		return w, err
	}
	unchanged := w.event == nil && action.Create == nil
	card.ActionMarks = append(card.ActionMarks, tracker.ActionMark{Effect: row.ID, Generation: row.Generation, MoveSkipped: w.skipped != nil, Unchanged: unchanged})
	w.card = card
	w.outcome = writtenBy(row, card)
	return w, nil
}

// planMove returns the id of the column that an action moves the card to, or why it does not (A3,
// people win).
func (v *Evaluator) planMove(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription, to string, card *tracker.Card) (string, *trigger.SkippedMove, error) {
	board, err := v.board(ctx, row.TenantID, card.BoardID)
	if err != nil {
		return "", nil, err
	}
	column, err := board.FindColumn("move", to)
	if err != nil || column.ID == card.ColumnID {
		return "", nil, err
	}
	m := sub.OverridingMove(row, card, board)
	if m == nil && !column.Terminal {
		if m, err = v.laterClose(ctx, row, sub, card, board); err != nil {
			return "", nil, err
		}
	}
	if m != nil {
		skipped := &trigger.SkippedMove{To: column.Title(), Reason: trigger.SkipFinished, By: m.Actor, Column: board.ColumnTitle(m.Column)}
		if m.ByPerson {
			skipped.Reason = trigger.SkipPersonMoved
		}
		return "", skipped, nil
	}
	if later, err := v.laterRunStarted(ctx, row); later || err != nil {
		return "", &trigger.SkippedMove{To: column.Title(), Reason: trigger.SkipLaterRun}, err
	}
	return column.ID, nil, nil
}

// pruneMarks removes the marks of rows that have ended, as part of the next action's write. Such a row
// is only attempted again in a new generation.
func (v *Evaluator) pruneMarks(ctx context.Context, row *trigger.Effect, card *tracker.Card) error {
	if len(card.ActionMarks) == 0 {
		return nil
	}
	ids := make([]string, len(card.ActionMarks))
	for i, m := range card.ActionMarks {
		ids[i] = m.Effect
	}
	rows, err := v.Outbox.EffectList(ctx, trigger.EffectQuery{TenantID: row.TenantID, IDs: ids}.Select(trigger.ViewStatus))
	if err != nil {
		return err
	}
	card.ActionMarks = slices.DeleteFunc(card.ActionMarks, func(m tracker.ActionMark) bool {
		return !slices.ContainsFunc(rows, func(o trigger.Effect) bool {
			return o.ID == m.Effect && o.Generation <= m.Generation && !o.State.Over()
		})
	})
	if len(card.ActionMarks) >= tracker.ActionMarksMax {
		return fmt.Errorf("card %s has %d actions whose result is not saved yet", card.ID, len(card.ActionMarks))
	}
	return nil
}

// planCreate returns the card that an action creates, unless an earlier attempt created it and a
// person has deleted it since.
func (v *Evaluator) planCreate(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription, action *trigger.CardAction) (cardWrite, error) {
	w := cardWrite{outcome: trigger.OutcomeApplied}
	id := derivedID(row)
	if row.Plan != nil {
		// A deleted card stays until its events are in the log, so the order of these reads matters.
		if cards, err := v.Board.Cards.CardsGet(ctx, row.TenantID, []string{id}); len(cards) > 0 || err != nil {
			return w, err
		}
		if events, err := v.Board.Log.EventListByCard(ctx, row.TenantID, id, rows.LaterSeq, 1); len(events) > 0 || err != nil {
			return w, err
		}
	}
	source, err := v.root().card(ctx, row) // as it is now, and not as the claim has read it
	if errors.Is(err, tracker.ErrNotFound) && row.Event.After != nil {
		source, err = cardOf(row), nil
	}
	if err != nil {
		return w, err
	}
	if late, err := v.superseded(ctx, row, source); late || err != nil {
		return cardWrite{outcome: trigger.OutcomeSuperseded}, err
	}
	if ended, err := v.stateEnded(ctx, row, sub, source); ended || err != nil {
		return cardWrite{outcome: trigger.OutcomeNoLongerMatches}, err
	}
	if action, err = v.render(row, sub, action, source); err != nil {
		return w, err
	}
	create := action.Create
	board, err := v.board(ctx, row.TenantID, cmp.Or(create.BoardID, sub.On.BoardID))
	if err != nil {
		return w, err
	}
	column, err := board.FindColumn("create.column", cmp.Or(create.Column, board.Columns[0].ID))
	if err != nil {
		return w, err
	}
	w.card = &tracker.Card{BoardID: board.ID, ColumnID: column.ID, Title: create.Title, Body: create.Body, Labels: tracker.UniqueFold(create.Labels)}
	if _, err := (tracker.Edit{Links: &create.Links, Assign: create.Assignees, Due: &create.Due}).Apply(w.card); err != nil {
		return w, rows.Permanent("the new card can't take its links or assignees: %v", err)
	}
	for i := range w.card.Links {
		w.card.Links[i].EventSeq = row.EventSeq
	}
	if tables, ok := v.root().Config.(trigger.Tables); ok {
		if err := ResolveLinks(ctx, tables, row.TenantID, w.card, nil); err != nil {
			return w, err
		}
	}
	w.event = &tracker.BoardEvent{Kind: tracker.KindCreated, ToColumn: column.ID}
	attributeAction(w.event, row, source)
	w.card.Author = w.event.Account                            // for timers, which start without this event
	w.event.Cause = w.event.Cause.With(row.SubscriptionID, id) // the new card must not fire the same trigger
	if source != nil {
		v.newTextCheck(row, v.matcher(sub), source).passOn(w.card)
	}
	return w, nil
}

// actionActor returns the actor of the changes that a row's action makes.
func actionActor(row *trigger.Effect) tracker.Actor {
	return tracker.Actor{Kind: tracker.ActorSystem, ID: row.SubscriptionID, Name: tracker.NameOf(row.SubscriptionID)}
}

// attributeAction marks an event as the change of a row's action. card is the row's, or nil.
func attributeAction(e *tracker.BoardEvent, row *trigger.Effect, card *tracker.Card) {
	attribute(e, row, actionActor(row))
	e.Action = &tracker.ActionRef{Effect: row.ID, Launch: row.LaunchID}
	if row.Job() == trigger.JobThen {
		e.Action.Then = string(row.Cue.Moment)
	}
	rows.InheritAuthor(e, row, card)
}

// promote assigns the bot and its arguments to the row's card, and moves the card if the
// promotion has a column, with one write. It changes nothing if the card has the
// bot already, or if this row or the row of a later event has promoted it: people may
// have changed it since.
func (v *Evaluator) promote(ctx context.Context, row *trigger.Effect, bot *trigger.Bot, p trigger.Promotion) Evaluation {
	return v.writeOnce(ctx, row, row.CardID, func(card *tracker.Card) (cardWrite, error) {
		w := cardWrite{outcome: trigger.OutcomePromoted, plan: trigger.LaunchPlan{BotID: bot.ID, Promote: &p}}
		if card == nil || rows.CardRecreated(row, card) {
			return cardWrite{outcome: trigger.OutcomeCardGone}, nil
		}
		later := row.Generation == 0 && card.PromotedSeq > row.EventSeq
		switch {
		case writtenBy(row, card) != "", card.BotID == bot.ID && cmp.Or(p.ToColumn, card.ColumnID) == card.ColumnID:
			return w, nil
		case card.BotID == bot.ID:
			return cardWrite{outcome: trigger.OutcomeAlreadyPromoted}, nil
		case later && row.Plan != nil: // the later promotion may have replaced this row's record
			return w, nil
		case later:
			return cardWrite{outcome: trigger.OutcomeSuperseded}, nil
		}
		if p.ToColumn != "" && p.ToColumn != card.ColumnID {
			board, err := v.board(ctx, row.TenantID, card.BoardID)
			if err != nil {
				return w, err
			}
			if board.Column(p.ToColumn) == nil {
				return w, rows.Permanent("board %s has no column %s", card.BoardID, p.ToColumn)
			}
		}
		event, err := tracker.Edit{Column: p.ToColumn}.Apply(card)
		w.card = card
		w.event = cmp.Or(event, &tracker.BoardEvent{Kind: tracker.KindPromoted})
		attribute(w.event, row, tracker.Actor{Kind: tracker.ActorBot, ID: bot.ID, Name: bot.Name()})
		card.BotID, card.BotArgs = bot.ID, maps.Clone(p.Args)
		card.PromotedBy, card.PromotedSeq = row.IdempotencyKey(), row.EventSeq
		return w, err
	})
}

// cardWrite is the result of planning a row's write to a card.
type cardWrite struct {
	// outcome is the row's outcome.
	outcome trigger.Outcome
	// card is the card to write, or nil if there is nothing to write. event may be nil.
	card  *tracker.Card
	event *tracker.BoardEvent
	// plan and skipped are saved on the row before the card is written.
	plan    trigger.LaunchPlan
	skipped *trigger.SkippedMove
}

// writeOnce makes the write of an action or a promotion. plan gets the card as it is now, or nil,
// and is called again after a conflict. It must put a record into the card from which it can
// recognize its write (A1, exactly once).
//
// The plan is saved on the row after the card was read and before it is written. So a worker that
// has lost its claim fails at the plan, or at the card, which its successor has changed (W2,
// fencing).
func (v *Evaluator) writeOnce(ctx context.Context, row *trigger.Effect, cardID string, plan func(card *tracker.Card) (cardWrite, error)) Evaluation {
	var w cardWrite
	_, err := v.Board.Edit(ctx, row.TenantID, cardID, func(card *tracker.Card, _ time.Time) (_ *tracker.Card, _ *tracker.BoardEvent, err error) {
		if w, err = plan(card); err != nil || w.card == nil {
			return nil, nil, err
		}
		if err := v.Outbox.EffectUpdate(ctx, row.Fence(), trigger.CardWriteStep(&w.plan, w.skipped)); err != nil {
			return nil, nil, err
		}
		row.Plan = &w.plan
		return w.card, w.event, nil
	})
	if err != nil {
		return failedPlan(err)
	}
	return Evaluation{Outcome: w.outcome}
}

// failedPlan returns the result of an attempt whose write could not be planned or made.
func failedPlan(err error) Evaluation {
	if le, ok := errors.AsType[*trigger.LaunchError](err); ok {
		return Evaluation{Err: le}
	}
	if invalid, ok := errors.AsType[*tracker.FieldError](err); ok {
		return permanent("%v", invalid)
	}
	return Evaluation{Err: rows.Lookup(err)}
}

// writtenBy returns the row's outcome if the card records the row's write; otherwise "". card may
// be nil.
func writtenBy(row *trigger.Effect, card *tracker.Card) trigger.Outcome {
	if card == nil {
		return ""
	}
	switch mark := card.ActionMark(row.ID, row.Generation); {
	case mark != nil && mark.MoveSkipped:
		return trigger.OutcomeMoveSkipped
	case mark != nil && mark.Unchanged:
		return trigger.OutcomeUnchanged
	case mark != nil:
		return trigger.OutcomeApplied
	case card.PromotedBy == row.IdempotencyKey():
		return trigger.OutcomePromoted
	}
	return ""
}

// appliedBeforeDeletion is writtenBy for a row whose card was deleted, and its marks with it. It looks for
// the event of the row's action instead (A1, exactly once).
func (v *Evaluator) appliedBeforeDeletion(ctx context.Context, row *trigger.Effect) (trigger.Outcome, error) {
	if row.Plan == nil || !row.Job().IsAction() {
		return "", nil
	}
	sub, err := rows.Subscription(ctx, v.Config.Subscriptions(), row)
	if err != nil {
		return "", err
	}
	cardID := row.CardID
	if sub != nil && sub.ActionOf(row) != nil && !sub.ActionOf(row).EditsCard() {
		cardID = derivedID(row)
	}
	// A deleted card stays until its events are in the log, so the order of these reads matters.
	cards, err := v.Board.Cards.CardsGet(ctx, row.TenantID, []string{cardID})
	if err != nil {
		return "", err
	}
	logged, err := v.Board.Log.EventListByCard(ctx, row.TenantID, cardID, rows.LaterSeq, historyMax)
	byAction := func(e tracker.BoardEvent) bool {
		consumption := e.Kind == tracker.KindUnlabeled && e.CommentID == "" && slices.ContainsFunc(e.Removed, tracker.InFold(row.Consume))
		rerunSince := slices.ContainsFunc(row.History, func(h trigger.HistoryEntry) bool { return h.Action == trigger.ActionRerun && h.At.After(e.At) })
		return e.Action != nil && e.Action.Effect == row.ID && !consumption && !rerunSince
	}
	applied := len(cards) > 0 && slices.ContainsFunc(cards[0].Pending, byAction) ||
		slices.ContainsFunc(logged, func(e trigger.Event) bool { return byAction(e.BoardEvent) })
	switch {
	case !applied:
		return "", err
	case row.Skipped != nil:
		return trigger.OutcomeMoveSkipped, nil
	}
	return trigger.OutcomeApplied, nil
}

// attribute makes an event the consequence of a row: it continues the row's chain of causes, and
// has the trust of the row's actor.
func attribute(e *tracker.BoardEvent, row *trigger.Effect, actor tracker.Actor) {
	e.Actor = actor
	e.Cause = row.Event.Cause.Then(row.SubscriptionID, row.CardID)
	rows.InheritAccount(e, row)
	rows.InheritOccurrence(e, row)
}

// board returns a board, or a permanent error if it was deleted.
func (v *Evaluator) board(ctx context.Context, tenantID, boardID string) (*tracker.Board, error) {
	board, err := v.Config.Boards().Get(ctx, tenantID, boardID)
	if errors.Is(err, tracker.ErrNotFound) {
		return nil, rows.Permanent("the board %s does not exist", tracker.NameOf(boardID))
	}
	return board, err
}
