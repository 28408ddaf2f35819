package actions

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/triggerd/triggerd/internal/engine/closing"
	"github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/engine/outsiders"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/engine/writestate"
	"github.com/triggerd/triggerd/internal/rule/actionfield"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Apply applies the action of a row of KindAction. It first creates the action's new card, if any, and
// then edits the row's card. Each of the two writes is made once.
func (x *Executor) Apply(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription) Result {
	if sub == nil { // the trigger of a `then` was deleted
		return Result{Outcome: trigger.OutcomeSubscriptionGone, Declined: true}
	}
	action := sub.ActionOf(row)
	if action == nil {
		return Result{Outcome: trigger.OutcomeNoLongerMatches, Declined: true}
	}
	if row.Job() == trigger.JobThen { // it has passed no checks of its own
		if err := x.Screen.ResolveTrust(ctx, row, sub); err != nil {
			return Result{Err: err}
		}
	}
	if action.Create != nil {
		if result := x.create(ctx, row, sub, action); result.Outcome == "" || result.Outcome == trigger.OutcomeNoLongerMatches || !action.EditsCard() {
			return result
		}
	}
	result := x.writeOnce(ctx, row, row.CardID, func(card *tracker.Card) (cardWrite, error) {
		if card == nil || rows.CardRecreated(row, card) {
			outcome, err := x.AppliedBeforeDeletion(ctx, row)
			return cardWrite{outcome: cmp.Or(outcome, trigger.OutcomeCardGone)}, err
		}
		if outcome := WrittenBy(row, card); outcome != "" {
			return cardWrite{outcome: outcome}, nil
		}
		if action.Create == nil { // otherwise the state was tested before the creation
			if ended, err := x.StateEnded(ctx, row, sub, card); ended || err != nil {
				return cardWrite{outcome: trigger.OutcomeNoLongerMatches}, err
			}
		}
		return x.planEdit(ctx, row, sub, action, card)
	})
	result.Declined = result.Outcome == trigger.OutcomeNoLongerMatches
	return result
}

// create creates the action's new card, unless it would be a duplicate.
func (x *Executor) create(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription, action *trigger.CardAction) Result {
	if action.Create.Issue || beganIssue(row) {
		return x.openIssue(ctx, row, sub, action)
	}
	if result := x.skipDuplicate(ctx, row, sub); result != nil {
		return *result
	}
	return x.writeOnce(ctx, row, row.CreatedID(), func(created *tracker.Card) (cardWrite, error) {
		if created != nil {
			return cardWrite{outcome: trigger.OutcomeApplied}, nil
		}
		return x.planCreate(ctx, row, sub, action)
	})
}

// render evaluates the expressions of a row's action. card may be nil.
func (x *Executor) render(row *trigger.Effect, sub *trigger.Subscription, action *trigger.CardAction, card *tracker.Card) (*trigger.CardAction, error) {
	rendered, err := x.Evaluator.Matcher(sub).Action(action, x.Evaluator.EventFor(row, sub, card), card, runOf(row))
	if unread := rows.NamesRead(row); unread != nil {
		return nil, unread
	}
	if err == nil {
		err = sub.ResolveDue(rendered, row, card)
	}
	if err != nil {
		return nil, rows.Permanent("%v", err)
	}
	return rendered, nil
}

// runOf returns what the expressions of a `then` know of their run; nil for any other row.
func runOf(row *trigger.Effect) *trigger.RunFacts {
	if row.Job() != trigger.JobThen {
		return nil
	}
	return &row.Cue.Run
}

// planEdit applies an action to the row's card, together with the mark that records it. The mark is
// written even if nothing else changes: a retry must not undo what a person does in between.
func (x *Executor) planEdit(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription, action *trigger.CardAction, card *tracker.Card) (w cardWrite, err error) {
	// Checked after the card was read, so that a later action that is applied meanwhile causes a conflict.
	if late, err := x.superseded(ctx, row, card); late || err != nil {
		return cardWrite{outcome: trigger.OutcomeSuperseded}, err
	}
	mentions := x.Evaluator.Matcher(sub).Mentions(action, x.Evaluator.EventFor(row, sub, card), card, runOf(row))
	shown := x.Evaluator.Matcher(sub).ShownComment(action, x.Evaluator.EventFor(row, sub, card), card, runOf(row))
	allowed, err := x.allowed(ctx, row, sub, action, card)
	if err != nil {
		return w, err
	}
	if action, err = x.withoutDecided(ctx, row, sub, allowed.CardAction, card); err != nil {
		return w, err
	}
	if action, err = x.withoutOvertaken(ctx, row, sub, action, card); err != nil {
		return w, err
	}
	action, allowed.Undeclared = editplan.WithinRoom(sub, card, action, allowed.Undeclared)
	action = allowed.declared.WithoutSplitGroups(allowed.CardAction, action)
	edit, skipped, err := x.editOf(ctx, row, sub, action, card, allowed.board)
	if err != nil {
		return w, err
	}
	w.skipped = cmp.Or(skipped, allowed.Skipped)
	w.undeclared = allowed.Undeclared
	skipsClosing, err := x.skipsClosing(ctx, row, sub, w.skipped, card)
	if err != nil {
		return w, err
	}
	if skipsClosing { // the comment and the lock belong to the move
		action = action.Clone()
		action.Comment = ""
		edit.Lock = nil
		edit.LockReason = ""
	}
	had := slices.Clone(card.Labels)
	if w.event, err = edit.Apply(card); err != nil {
		return w, rows.Permanent("the card can't take the change: %v", err)
	}
	if action.Comment == "" {
		closing.NoteCause(card, had, row)
	}
	if action.Comment != "" { // it fits even if the tracker's comments have filled the card
		comment := tracker.Comment{ID: row.CreatedID(), Actor: actionActor(row), At: x.Board.Clock.Now(), Body: action.Comment}
		if shown != comment.Body {
			comment.Markdown = shown
		}
		commented := card.TakeComment(comment)
		w.event = cmp.Or(w.event, commented)
		w.event.CommentID = commented.CommentID
		w.event.Comment = &tracker.CommentText{Text: action.Comment, Markdown: x.Evaluator.Matcher(sub).TrackerComment(sub.ActionOf(row), row, card)}
		w.event.Comment.Mentions = mentions
		w.event.NewComment = commented.NewComment
	}
	if w.event != nil {
		Attribute(w.event, row, card)
		w.event.NamesPulls = edit.Column != "" && card.External.IsPullRequest() && sub.On.Cards.NamesPulls()
	}
	if err := x.pruneMarks(ctx, row, card); err != nil {
		return w, err
	}
	unchanged := w.event == nil && action.Create == nil
	card.ActionMarks = append(card.ActionMarks, tracker.ActionMark{Effect: row.ID, Generation: row.Generation, MoveSkipped: w.skipped != nil, Unchanged: unchanged})
	w.card = card
	w.outcome = WrittenBy(row, card)
	return w, nil
}

// editOf returns the effective edit of an evaluated action. Its Column is empty if the card stays. board is the
// card's, or nil if the caller has not read it.
func (x *Executor) editOf(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription, action *trigger.CardAction, card *tracker.Card, board *tracker.Board) (edit tracker.Edit, skipped *trigger.SkippedMove, _ error) {
	offBoard, err := x.skipOffBoard(ctx, row, sub, action, card)
	if err != nil {
		return edit, nil, err
	}
	if offBoard != nil {
		action = action.Clone()
		action.Move = ""
	}
	planner, err := x.plannerFor(ctx, action, card, board)
	if err != nil {
		return edit, nil, err
	}
	if edit, err = planner.EditOf(card, action); err != nil || edit.Column == "" {
		return edit, offBoard, err
	}
	board = planner.Boards[card.BoardID]
	edit.Column, skipped, err = x.planMove(ctx, row, sub, board.Column(edit.Column), card, board)
	return edit, skipped, err
}

// plannerFor reads what the effective edit of an evaluated action depends on.
func (x *Executor) plannerFor(ctx context.Context, action *trigger.CardAction, card *tracker.Card, board *tracker.Board) (*editplan.Planner, error) {
	planner, err := writestate.NewReader(x.Store, card.TenantID).PlannerFor(ctx, card, actionfield.EditOf(action))
	if err != nil {
		return nil, err
	}
	if board != nil {
		planner.Boards[card.BoardID] = board
	}
	if action.Move != "" && planner.Boards[card.BoardID] == nil {
		planner.Boards[card.BoardID], err = x.board(ctx, card.TenantID, card.BoardID)
	}
	return planner, err
}

// planMove returns the id of the column that an action moves the card to, or why it does not (A3,
// people win).
func (x *Executor) planMove(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription, column *tracker.Column, card *tracker.Card, board *tracker.Board) (_ string, _ *trigger.SkippedMove, err error) {
	if column.ID == card.ColumnID {
		return "", nil, nil
	}
	m := sub.OverridingMove(row, card, board)
	if m == nil && !column.Terminal {
		if m, err = x.laterClose(ctx, row, sub, card, board); err != nil {
			return "", nil, err
		}
	}
	if m != nil {
		skipped, err := x.skippedFor(ctx, m, column.Title(), board)
		return "", skipped, err
	}
	if later, err := x.laterRunStarted(ctx, row); later || err != nil {
		return "", &trigger.SkippedMove{To: column.Title(), Reason: trigger.SkipLaterRun}, err
	}
	return column.ID, nil, nil
}

// planCreate returns the card that an action creates, unless an earlier attempt created it and a
// person has deleted it since.
func (x *Executor) planCreate(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription, action *trigger.CardAction) (cardWrite, error) {
	w := cardWrite{outcome: trigger.OutcomeApplied}
	id := row.CreatedID()
	if created, err := x.createdBefore(ctx, row); created || err != nil {
		return w, err
	}
	source, err := rows.ReadCard(ctx, x.Board.CardGet, row) // as it is now, and not as the claim has read it
	if errors.Is(err, tracker.ErrNotFound) && row.Event.After != nil {
		source, err = rows.CardOf(row), nil
	}
	if err != nil {
		return w, err
	}
	if late, err := x.superseded(ctx, row, source); late || err != nil {
		return cardWrite{outcome: trigger.OutcomeSuperseded}, err
	}
	if ended, err := x.StateEnded(ctx, row, sub, source); ended || err != nil {
		return cardWrite{outcome: trigger.OutcomeNoLongerMatches}, err
	}
	if action, err = x.render(row, sub, action, source); err != nil {
		return w, err
	}
	create := action.Create
	board, err := x.board(ctx, row.TenantID, cmp.Or(create.BoardID, sub.On.BoardID))
	if err != nil {
		return w, err
	}
	if err := editplan.CheckCreation(board); err != nil {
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
	if err := links.Resolve(ctx, x.Store, row.TenantID, w.card, nil); err != nil {
		return w, err
	}
	w.event = &tracker.BoardEvent{Kind: tracker.KindCreated, ToColumn: column.ID}
	Attribute(w.event, row, source)
	w.card.Author = w.event.Account                            // for timers, which start without this event
	w.event.Cause = w.event.Cause.With(row.SubscriptionID, id) // the new card must not fire the same trigger
	if source != nil {
		outsiders.PassOn(row, x.Evaluator.Matcher(sub), source, w.card)
		outsiders.KeepVisible(source, w.card)
	}
	return w, nil
}

// actionActor returns the actor of the changes that a row's action makes.
func actionActor(row *trigger.Effect) tracker.Actor {
	return tracker.Actor{Kind: tracker.ActorSystem, ID: row.SubscriptionID, Name: tracker.NameOf(row.SubscriptionID)}
}

// Attribute marks an event as the change of a row's action. card is the row's, or nil.
func Attribute(e *tracker.BoardEvent, row *trigger.Effect, card *tracker.Card) {
	rows.Attribute(e, row, actionActor(row))
	e.Action = &tracker.ActionRef{Effect: row.ID, Launch: row.LaunchID}
	if row.Job() == trigger.JobThen {
		e.Action.Then = string(row.Cue.Moment)
	}
	rows.InheritAuthor(e, row, card)
}

// board returns a board, or a permanent error if it was deleted.
func (x *Executor) board(ctx context.Context, tenantID, boardID string) (*tracker.Board, error) {
	board, err := x.Config.Boards().Get(ctx, tenantID, boardID)
	if errors.Is(err, tracker.ErrNotFound) {
		return nil, rows.Permanent("the board %s does not exist", tracker.NameOf(boardID))
	}
	return board, err
}
