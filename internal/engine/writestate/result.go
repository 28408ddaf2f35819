package writestate

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Result says how a change has ended.
type Result struct {
	// Written is set if the tracker has the change, apart from what BoardOnly names.
	Written bool
	// Pending is set while a write is still to come, and Failed if it has failed.
	Pending, Failed bool
	// BoardOnly has a clause for each part that has stayed on the board.
	BoardOnly []string
}

// wholeChange and someOfChange stand for parts that a row does not tell apart.
const (
	wholeChange  editplan.Part = "the change"
	someOfChange editplan.Part = "a part of the change"
)

// formerReason is for a change that the connection would write today.
const formerReason = "the connection did not write it at that time"

// Result returns how an event's change has ended. write is the event's write-back row, if it has one. unmatched is
// set if the tail has yet to create that.
//
// The row says whether something was written. The connection only supplies the reason, because it may have been edited since.
func (r *Reader) Result(ctx context.Context, e *trigger.Event, write *trigger.Effect, unmatched bool) (out Result, _ error) {
	if e.Source != trigger.SourceBoard {
		return out, nil
	}
	change := editplan.ChangeOf(&e.BoardEvent)
	var writable []editplan.Part
	for _, part := range change.Parts {
		if why := change.WhyNeverWritten(part); why != "" {
			out.BoardOnly = append(out.BoardOnly, editplan.Note(part, why))
		} else {
			writable = append(writable, part)
		}
	}
	if len(writable) == 0 {
		return out, nil
	}
	if write != nil && (write.Outcome == trigger.OutcomeWritten || write.Outcome == trigger.OutcomeUpToDate) {
		out.Written = true
		return out, nil
	}
	change.Parts = writable
	n, moves, err := r.plan(ctx, e.After, &change, func(n editplan.Connection) []*tracker.Card { return n.Examples(change.From, change.Pull) })
	if err != nil {
		return out, err
	}
	if write != nil || !unmatched {
		moves = slices.DeleteFunc(moves, func(move editplan.MovePlan) bool { return contradicts(write, move, len(writable) == 1) })
	}
	notes := n.Notes(&change, moves)
	toWrite := len(writable) - len(notes)
	if slices.ContainsFunc(moves, editplan.MovePlan.IsHidden) && slices.ContainsFunc(moves, editplan.MovePlan.IsWritten) {
		toWrite++ // the move has both a note and a write
	}
	switch {
	case write == nil && unmatched:
		out.Pending = toWrite > 0
	case write == nil, write.Outcome == trigger.OutcomeBoardOnly:
		notes = orFormerReason(notes, wholeChange)
	case write.State.Parked():
		out.Failed = true
	case !write.State.Over():
		out.Pending = toWrite > 0
	case write.Outcome == trigger.OutcomePartlyWritten:
		out.Written = true
		notes = orFormerReason(notes, someOfChange)
	case write.Outcome == trigger.OutcomeNoComments:
		out.Written = toWrite > 1
		notes = append(notes, editplan.Note(editplan.Comment, "the tracker accepts no comments on this issue"))
	default:
		notes = []string{editplan.Note(wholeChange, whyUnsent(write))}
	}
	out.BoardOnly = slices.Concat(notes, out.BoardOnly)
	return out, nil
}

// contradicts reports whether a write-back row, or its absence, proves that a move has not gone as in a plan. alone is
// set if the row had nothing else to write.
func contradicts(write *trigger.Effect, move editplan.MovePlan, alone bool) bool {
	switch {
	case write == nil:
		return move.IsWritten()
	case write.Outcome == trigger.OutcomeBoardOnly:
		return move.IsWritten() || (alone && !move.IsHidden())
	case write.Outcome == trigger.OutcomePartlyWritten && alone:
		retried := write.Attempts > 1 // a retry always counts as written
		return !move.IsHidden() || (!move.IsWritten() && !retried)
	}
	return false
}

func orFormerReason(notes []string, part editplan.Part) []string {
	if len(notes) == 0 {
		return []string{editplan.Note(part, formerReason)}
	}
	return notes
}

// whyUnsent returns why a write has ended before it was complete.
func whyUnsent(write *trigger.Effect) string {
	switch {
	case write.State == trigger.StateDiscarded:
		return "its write was discarded"
	case write.Outcome == trigger.OutcomeCardGone:
		return "the card or its issue was deleted"
	case write.Outcome == trigger.OutcomeHookChanged:
		return "the connection no longer writes to this issue"
	}
	return "its write was canceled"
}

// TriggerOf returns the id of the trigger whose action a row writes to the tracker; "" for any other row.
func TriggerOf(row *trigger.Effect) string {
	e := &row.Event
	byAction := e.Action != nil && !e.IsUndo()
	if row.Job() != trigger.JobWriteBack || !byAction || len(e.Cause.Chain) == 0 {
		return ""
	}
	return e.Cause.Chain[len(e.Cause.Chain)-1].SubscriptionID
}
