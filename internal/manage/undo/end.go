package undo

import (
	"context"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// tailPatience is how long an undo waits for the tail to match the caused events.
	tailPatience = time.Minute
	// heartbeatMax is a long interval of a replica's heartbeats.
	heartbeatMax = 10 * time.Second
)

// ending is what the undo does with an unfinished row.
type ending int

const (
	keepRow ending = iota
	discardRow
	// cancelRow ends a row as its trigger's on_leave does.
	cancelRow
	// holdRow leaves a row that has consumed a label to an operator (W6, conditions).
	holdRow
	// withdrawComment lets a write-back continue without its comment.
	withdrawComment
)

// endingOf decides about a row of the trace's card.
func (t *trace) endingOf(row *trigger.Effect) ending {
	c, caused := t.causeOf(row)
	switch {
	case !caused, row.State.Over(), row.Feed:
		return keepRow
	case row.Job() == trigger.JobWriteBack:
		return t.endingOfWrite(row)
	case t.ByMember && row.Members == "":
		return keepRow
	case row.LaunchAnyway, row.Generation > 0: // a person has asked for it, or it has run before
		return keepRow
	case row.Job() == trigger.JobDo, t.neverBegan(row):
		return t.endingOfReaction(row, c)
	}
	return keepRow
}

// neverBegan reports whether the row is a launch that no finished attempt can have sent.
func (u *Undo) neverBegan(row *trigger.Effect) bool {
	abandoned := row.State == trigger.StateClaimed && !u.inFlight(row)
	began := abandoned || row.State == trigger.StateRunning || !row.Unsent()
	return row.Job().ForBot() && !began
}

func (t *trace) endingOfReaction(row *trigger.Effect, c consequence) ending {
	var consumed []string
	if row.ConsumeMarked {
		consumed = row.Consume
	}
	m := t.matcher(row.SubscriptionID)
	labelReturns := t.Reactions && row.Job() == trigger.JobDo
	switch {
	case !t.losesCause(row.SubscriptionID, c, consumed):
		return keepRow
	case row.ConsumeMarked && !labelReturns:
		if row.Reason == trigger.ReasonChanged {
			return keepRow
		}
		return holdRow
	case m != nil && m.Subscription().LeavePolicy() != trigger.LeaveKeep:
		return cancelRow
	}
	return discardRow
}

// endingOfWrite discards a write-back if that of the undo covers its values. A write-back sends the values that the
// card has by then, so one that continues sends nothing that was undone.
func (t *trace) endingOfWrite(row *trigger.Effect) ending {
	needless := len(t.edit.left[row.CardRev]) == 0 || row.State == trigger.StateFailed
	uncovered := slices.Concat(t.edit.offset[row.CardRev], t.offsetEarlier(t.caused[row.CardRev].event))
	switch {
	case needless && !slices.ContainsFunc(uncovered, t.mayBeUnwritten):
		return discardRow
	case hasUnpostedComment(row):
		return withdrawComment
	}
	return keepRow
}

// offsetEarlier returns the values of a change that an earlier undo has reverted without an edit. The write-back of
// that undo lacks them.
func (t *trace) offsetEarlier(e *trigger.Event) (offset []key) {
	isChange := func(r tracker.Reverted) bool { return r.Rev == e.CardRev }
	for i := range t.events {
		if undo := &t.events[i]; slices.ContainsFunc(undo.Reverts, isChange) {
			edited := changedKeys(undo)
			offset = append(offset, slices.DeleteFunc(changedKeys(e), func(k key) bool { return slices.Contains(edited, k) })...)
		}
	}
	return offset
}

func changedKeys(e *trigger.Event) (keys []key) {
	for _, d := range history.Differences(e.Before, e.After) {
		keys = append(keys, key(d.Key))
	}
	return keys
}

// mayBeUnwritten reports whether the card's issue may differ in a value.
func (t *trace) mayBeUnwritten(k key) bool {
	if k.Name == "" { // it is no label or assignee
		return true
	}
	unsent := slices.Concat(mirror.Unsent(mirror.Mapping{}, t.card), mirror.UnsentAssignees(t.card))
	return slices.ContainsFunc(unsent, func(w provider.Write) bool { return tracker.Fold(w.Value) == k.Name })
}

func hasUnpostedComment(write *trigger.Effect) bool {
	return write.Event.Comment != nil && !mayHavePosted(write)
}

// mayHavePosted reports whether a write-back has posted its comment, or has lost the response.
func mayHavePosted(write *trigger.Effect) bool { return !write.Posted.Comment.Began.IsZero() }

// endCaused ends the unsent rows that the undone changes have caused. If the engine is working on some of them, it
// returns false, and the page has to be read again.
func (p *page) endCaused(ctx context.Context, out *Summary) (settled bool, _ error) {
	settled = true
	// Writes come last, because bulk actions continue as soon as few writes are pending.
	for _, writes := range []bool{false, true} {
		for _, t := range p.traces {
			rows := p.rows[t.card.ID]
			for i := range rows {
				if rows[i].Job().ForHook() != writes {
					continue
				}
				ended, err := t.endAndCount(ctx, &rows[i], out)
				if err != nil {
					return false, err
				}
				settled = settled && ended
			}
		}
	}
	if !settled || p.DryRun {
		return settled, nil
	}
	waits, err := p.waitsForTail(ctx, !slices.ContainsFunc(p.traces, (*trace).hasUnmatched))
	return !waits, err
}

// endAndCount returns false if the undo has to wait for the row.
func (t *trace) endAndCount(ctx context.Context, row *trigger.Effect, out *Summary) (bool, error) {
	how := t.endingOf(row)
	if how == keepRow {
		_, caused := t.causeOf(row)
		writing := caused && row.Job() == trigger.JobWriteBack && t.inFlight(row) // it may have read an undone value
		return t.DryRun || !writing, nil
	}
	if !t.DryRun {
		if ended, err := t.end(ctx, row, how); !ended {
			return false, err
		}
	}
	out.Ended.count(row, how)
	return true, nil
}

// hasUnmatched reports whether a caused event may still get rows.
func (t *trace) hasUnmatched() bool {
	for _, c := range t.caused {
		if c.event.Seq == 0 || c.event.Seq > t.cursor {
			return true
		}
	}
	return false
}

// waitsForTail reports whether to wait for events that are not matched yet. That needs a running replica.
func (u *Undo) waitsForTail(ctx context.Context, matched bool) (bool, error) {
	now := u.Store.Now()
	switch {
	case matched:
		u.WaitsSince = time.Time{}
		return false, nil
	case u.WaitsSince.IsZero():
		u.WaitsSince = now
	case now.Sub(u.WaitsSince) > tailPatience:
		return false, nil
	}
	replicas, err := u.Store.Replicas().List(ctx, "")
	return slices.ContainsFunc(replicas, func(r trigger.Replica) bool { return r.Alive(now, heartbeatMax) }), err
}

// end applies an ending. It returns false if a worker has the row, or the row has changed since it was read.
func (u *Undo) end(ctx context.Context, row *trigger.Effect, how ending) (bool, error) {
	if u.inFlight(row) {
		return false, nil
	}
	step, err := u.stepOf(ctx, *row, how)
	if err != nil {
		return false, err
	}
	if n, err := u.Store.EffectUpdateMany(ctx, []trigger.Effect{*row}, step); n == 0 || err != nil {
		return false, err
	}
	err = u.afterEnd(ctx, new(step.Apply(*row)))
	return err == nil, err
}

// stepOf returns the step of an ending. Unlike an operator's decision, it also applies to a row whose lease has ended.
func (u *Undo) stepOf(ctx context.Context, row trigger.Effect, how ending) (step trigger.Step, err error) {
	now := u.Store.Now()
	from := row.State
	switch how {
	case cancelRow:
		step = row.CancelStep(trigger.Departure{How: trigger.LeftByChange, By: u.By, At: now}, now)
	case holdRow:
		step = trigger.WaitResult{Fate: trigger.Fate{State: trigger.StateHeld, Reason: trigger.ReasonChanged}}.Step(now)
	case withdrawComment:
		whole, err := u.Store.EffectGet(ctx, row.TenantID, row.ID)
		if err != nil {
			return step, err
		}
		step = trigger.WithdrawCommentStep(whole)
	default:
		if row.State == trigger.StateClaimed {
			row.State = trigger.StatePending
		}
		decision := trigger.Decision{ID: uuid.NewString(), Action: trigger.ActionDiscard, By: u.By.ID, Note: note, At: now}
		step, err = decision.Step(&row)
	}
	step.From = []trigger.State{from}
	return step, err
}

// afterEnd fences a stalled worker's write to the row's card, and wakes the rows that wait for this one.
func (u *Undo) afterEnd(ctx context.Context, row *trigger.Effect) error {
	if row.Plan != nil {
		if err := u.Dead.Board.Touch(ctx, row.TenantID, row.CardID); err != nil {
			return err
		}
	}
	if _, _, err := rows.AdvanceLines(ctx, u.Store, u.Store, u.Store, []trigger.Effect{*row}); err != nil || row.ProgressID() == "" {
		return err
	}
	whole, err := u.Store.EffectGet(ctx, row.TenantID, row.ID) // a new progress row copies the event
	if err == nil {
		_, err = rows.WakeProgress(ctx, u.Store, u.Store, u.Store, whole)
	}
	return err
}
