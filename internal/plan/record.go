package plan

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/engine/pace"
	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/rule/actionfield"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

func (p *play) record(step CardStep) {
	step.At = p.box.now.UTC().Truncate(time.Second)
	names := display.On(p.names, p.box.card.BoardID)
	shown := step
	shown.AddLabels = names.GroupedLabels(step.AddLabels)
	shown.RemoveLabels = names.GroupedLabels(step.RemoveLabels)
	shown.Assign = names.People(step.Assign)
	shown.Unassign = names.People(step.Unassign)
	step.Text = shown.words()
	if p.Called.ForMembers() {
		step.Text = shown.wordsForMembers(p.Called)
	}
	p.steps = append(p.steps, step)
}

// recordCreated records a new row that gets no attempt.
func (p *play) recordCreated(row *trigger.Effect) {
	switch {
	case row.Outcome == trigger.OutcomeLoopCut:
		// Many triggers match their own change, and nobody takes that for a loop.
		if row.SubscriptionID != row.Event.Actor.ID {
			p.loopEnd = cmp.Or(p.loopEnd, p.Called.Mention(row.SubscriptionID))
		}
	case row.Job() == trigger.JobProjection:
		row.State = trigger.StateDone
		p.record(CardStep{Projection: tracker.NameOf(row.ProjectionID)})
	case row.Reason == trigger.ReasonPoison:
		failure := row.Errors[0]
		p.record(CardStep{Trigger: tracker.NameOf(failure.Subscription), Error: cmp.Or(failure.Evaluation, failure.Message)})
	case row.State == trigger.StateHeld:
		p.recordHold(row)
	}
}

// recordHold records a row if it now waits for a person, another card or a connection.
func (p *play) recordHold(row *trigger.Effect) {
	waits := row.State == trigger.StateWaiting && !row.Reason.AwaitsTime()
	if (waits || row.State == trigger.StateHeld) && !slices.Contains(p.held, row) {
		p.held = append(p.held, row)
		p.record(CardStep{Trigger: tracker.NameOf(row.SubscriptionID), Hold: string(row.Reason)})
	}
}

// recordDone records what a finished row has done, if anything. events are its changes of the card.
func (p *play) recordDone(ctx context.Context, r *rule, row *trigger.Effect, before *tracker.Card, events []*trigger.Event) error {
	s := r.saved
	step := CardStep{Trigger: s.Name()}
	switch {
	case row.Outcome.Launched() && s.Mode != trigger.ModePromote:
		step.Launch = tracker.NameOf(row.BotID)
	case row.Outcome.Launched() && before.BotID != row.BotID:
		step.Promote = tracker.NameOf(row.BotID)
		p.box.card = p.box.card.Clone()
		p.box.card.BotID = row.BotID
	case s.Do != nil && s.Do.Create != nil:
		step.Creates = row.Outcome.Applied() || row.Outcome == trigger.OutcomeUnchanged
		if err := p.tryCreate(r, row, before); err != nil && step.Creates {
			step.Creates = false
			step.Error = err.Error()
		}
	}
	if len(events) > 0 {
		step.Comment = slices.ContainsFunc(events, func(e *trigger.Event) bool { return e.CommentID != "" })
		p.addChanges(&step, before)
		if err := p.writeBack(ctx, r, before, &step); err != nil {
			return err
		}
		step.OldWarning = (step.Closes || step.MayClose) && hasOldWarning(r, row, before)
	}
	if step.words() != "" {
		p.record(step)
	}
	return nil
}

// tryCreate evaluates the expressions of a new card, which the sandbox does not create.
func (p *play) tryCreate(r *rule, row *trigger.Effect, card *tracker.Card) error {
	if r.whole == nil {
		r.whole = match.Stored(r.saved).WithBoards(p.box.boards.byID)
	}
	event := row.Event
	event.CurrentBoard = p.box.boards.byID[card.BoardID]
	_, err := r.whole.Action(r.saved.Do, &event, card, nil)
	return err
}

// recordCleared records that the check before a closing has removed an answered warning, in the name of the trigger
// that clears it. events are the changes of the postponed attempt.
func (p *play) recordCleared(ctx context.Context, closer *rule, before *tracker.Card, events []*trigger.Event) error {
	if len(events) == 0 {
		return nil
	}
	step := CardStep{Trigger: events[0].Actor.Name}
	p.addChanges(&step, before)
	err := p.writeBack(ctx, closer, before, &step)
	if step.words() != "" {
		p.record(step)
	}
	return err
}

func (p *play) isFinished(card *tracker.Card) bool {
	return p.planner.Boards[card.BoardID].IsFinished(card.ColumnID, card.Labels)
}

// addChanges adds how the card differs from an earlier state.
func (p *play) addChanges(step *CardStep, before *tracker.Card) {
	after := p.box.card
	step.AddLabels = without(after.Labels, before.Labels)
	step.RemoveLabels = without(before.Labels, after.Labels)
	step.Assign = without(after.Assignees, before.Assignees)
	step.Unassign = without(before.Assignees, after.Assignees)
	step.Locks = after.Locked && !before.Locked
	step.Unlocks = before.Locked && !after.Locked
	if after.ColumnID != before.ColumnID {
		step.Move = display.Of(p.planner.Boards[after.BoardID]).Column(after.ColumnID)
	}
	step.Finishes = after.External == nil && p.isFinished(after) && !p.isFinished(before)
	if after.Due != before.Due {
		step.Due = cmp.Or(after.Due, noDue)
	}
}

// writeBack adds what a step does to the card's issue, and updates the card as if the tracker had accepted that.
func (p *play) writeBack(ctx context.Context, r *rule, before *tracker.Card, step *CardStep) error {
	if before.External == nil {
		return nil
	}
	done := &trigger.CardAction{AddLabels: step.AddLabels, RemoveLabels: step.RemoveLabels, Assign: step.Assign, Unassign: step.Unassign}
	if step.Move != "" {
		done.Move = p.box.card.ColumnID
	}
	if step.Locks {
		done.Lock = new(true)
	}
	if step.Comment {
		done.Comment = r.saved.Do.Comment
	}
	if p.hook == nil {
		p.hook = editplan.HookOf(p.planner.Hooks, before.Snapshot())
	}
	hook := p.hook
	if step.Move != "" || step.Locks {
		written, err := p.planner.Plan(before, &trigger.CardAction{Move: done.Move, Lock: done.Lock}, r.saved.On.Cards)
		if err != nil {
			return err
		}
		step.Closes = written.Move.Closes
		step.MayClose = written.Move.MayClose && !step.Closes
		step.Reopens = written.Move.Reopens
		step.LocksCardOnly = step.Locks && !written.Locks
		step.Locks = written.Locks
		if len(written.Move.Writes) > 0 {
			p.planner.MirrorMove(p.box.card, r.saved.On.Cards.NamesPulls())
		}
	}
	work := pace.Work{Hook: hook, Action: done, Cards: 1, Pulls: p.box.card.External.IsPullRequest(), Begun: true}
	if takes := pace.Estimate(work); takes > 0 {
		p.load = append(p.load, Load{Connection: hook.Name(), At: p.box.now.UTC().Truncate(time.Hour), Seconds: takes.Seconds()})
	}
	return p.dropReplaced(ctx, hook, p.connections.replaced(hook, before, done), step)
}

// dropReplaced removes the labels and assignees that the tracker replaces, as its report would.
func (p *play) dropReplaced(ctx context.Context, hook *trigger.Hook, lost *trigger.CardAction, step *CardStep) error {
	if !lost.EditsCard() {
		return nil
	}
	step.RemoveLabels = append(step.RemoveLabels, lost.RemoveLabels...)
	step.Unassign = append(step.Unassign, lost.Unassign...)
	_, err := board.New(p.box, zerolog.Nop()).EditFrom(ctx, p.box.card, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		event, err := actionfield.EditOf(lost).Apply(card)
		if event != nil {
			event.Actor = tracker.Actor{Kind: tracker.ActorBot, ID: hook.Name()}
		}
		return card, event, err
	})
	return err
}

// hasOldWarning reports whether a timer or sweep requires a label with which the card was imported. triggerd has not
// seen what followed that label, and reads it only before the closing.
func hasOldWarning(r *rule, row *trigger.Effect, card *tracker.Card) bool {
	if !r.startsByItself() || card.Upstream.Floor.IsZero() {
		return false
	}
	event := row.Event
	event.After = card.Snapshot()
	return slices.ContainsFunc(card.Labels, func(label string) bool {
		return event.After.LabelRev(label) <= 1 && r.m.WithFiles(card).Requires(&event, tracker.Setting{Label: tracker.Fold(label)})
	})
}

// addGaps adds the fields that the card lacks.
func (p *play) addGaps(gaps *Gaps) {
	var lacks []GapReason
	for _, r := range p.rules {
		reason := r.needs.Lacking(p.card)
		reacts := len(p.box.log) > 0 && !r.needs.files // no action is a push
		if reason == "" || slices.Contains(lacks, reason) || (!r.startsByItself() && !reacts) {
			continue
		}
		if r.m.MayHold(p.card) || r.m.MayHold(p.box.card) {
			lacks = append(lacks, reason)
			gaps.Add(reason, "", 1)
		}
	}
}

func (p *play) result() CardPlan {
	card := p.card
	return CardPlan{
		ID: card.ID, Name: card.Name(), Title: card.Title, Board: tracker.NameOf(card.BoardID), PullRequest: card.External.IsPullRequest(),
		Steps: append([]CardStep{}, p.steps...), Cut: p.cut,
	}
}
