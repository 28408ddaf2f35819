package trigger

import (
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// OnLeave says what happens to a launch whose card is taken back (W6, conditions).
type OnLeave string

const (
	// LeaveKeep lets launches and runs continue.
	LeaveKeep OnLeave = "keep"
	// LeaveCancel ends launches that are certainly unsent.
	LeaveCancel OnLeave = "cancel"
	// LeaveStop also stops runs.
	LeaveStop OnLeave = "stop"
)

// OutcomeCardLeft ends a launch that on_leave cancelled. Effect.Left has the details.
const OutcomeCardLeft Outcome = "card_left"

// LeavePolicy returns OnLeave, or its default.
func (s *SubscriptionSpec) LeavePolicy() OnLeave {
	switch {
	case s.OnLeave != "":
		return s.OnLeave
	case !s.Then.IsZero():
		return LeaveStop
	}
	return LeaveKeep
}

// LeftBy is the kind of change with which a card left.
type LeftBy string

// The ways to leave.
const (
	LeftByMove     LeftBy = "moved"
	LeftByChange   LeftBy = "changed" // it no longer meets the conditions
	LeftByDeletion LeftBy = "deleted"
)

// Departure is the change with which a row's card left.
type Departure struct {
	How    LeftBy        `json:"how" enum:"moved,changed,deleted"`
	By     tracker.Actor `json:"by" doc:"who changed the card"`
	At     time.Time     `json:"at"`
	Column string        `json:"column,omitempty" doc:"the name of the column that it was moved to"`
	Board  string        `json:"board,omitempty" doc:"the board of that column, if the card has changed boards"`
	Stops  bool          `json:"stops,omitempty" doc:"the change also stops the launch's run"`
}

// Unsent reports whether the bot has certainly not accepted the row's latest generation. For a
// claimed row, that covers only the earlier attempts.
func (e *Effect) Unsent() bool {
	return !e.MaybeSent && e.Lost == 0 && e.DeliveryStartedAt.IsZero() && e.LatestRun().StartedAt.IsZero()
}

// Continues reports whether the row's latest generation carries on the work of the one before,
// because a question was answered, a failed run is retried, or a run was deferred.
func (e *Effect) Continues() bool {
	for _, s := range slices.Backward(e.LatestRun().Steps) {
		if s.Generation < e.Generation {
			return s.State.goes() || s.State == RunRetried || e.Run.Deferral != nil
		}
	}
	return false
}

// Precedes reports whether the event changed the row's card after the row's own event, and after a
// person last asked for the launch.
func (e *Effect) Precedes(change *tracker.BoardEvent) bool {
	since := e.Since()
	for _, h := range e.History {
		if h.Action == ActionRelease && h.At.After(since.At) {
			since.At = h.At
		}
	}
	return e.follows(since, change.CardRev, change.At)
}

// Stopping reports whether the row's run has to stop, because a person or on_leave asked for that.
func (e *Effect) Stopping() bool {
	return !e.LatestRun().StopAt.IsZero() || e.Left != nil && e.Left.Stops
}

// OwesStop reports whether on_leave has asked to stop the row's run, and the announcer has yet to
// tell the bot.
func (e *Effect) OwesStop() bool {
	return e.State == StateRunning && e.Stopping() && e.LatestRun().StopAt.IsZero()
}

// CancelStep returns the step that ends an unsent row whose card has left. Work that the row was to
// continue counts as stopped.
func (e *Effect) CancelStep(left Departure, at time.Time) Step {
	set := map[string]any{
		"state": StateDone, "outcome": OutcomeCardLeft, "reason": Reason(""), "left": &left,
		"updated_at": at, "done_at": at, "announce_at": time.Time{},
		"slot": "", "doubt_until": time.Time{}, // its bot has not started (W13, limits)
	}
	if left.How == LeftByDeletion {
		set["outcome"] = OutcomeCardGone
	}
	if e.Continues() {
		set["outcome"] = OutcomeStopped
		run := e.Run.next(&Report{State: RunStopped}, "", e.Generation-1, at)
		run.StartedAt = time.Time{}
		set["run"] = run
	}
	if e.Run != nil {
		set["announce_at"] = at
	}
	return Step{From: []State{e.State}, Set: set}
}

// LeaveStep returns the step that records a departure on a row that may have been sent. The next
// attempt ends the row if it was not. Otherwise the announcer stops the run, if the departure says so.
func (e *Effect) LeaveStep(left Departure, at time.Time) Step {
	at = e.nextUpdate(at)
	step := Step{From: []State{e.State}, Set: map[string]any{"left": &left, "updated_at": at}}
	if e.State == StateRunning {
		step.Set["announce_at"] = e.UpdatedAt
	}
	return step
}
