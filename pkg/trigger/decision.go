package trigger

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// Action is what an operator does with a row.
type Action string

// The actions. docs/reference/states.md shows where they lead.
const (
	// ActionReplay tries a failed row again, with the same idempotency key. If the run had
	// failed, it launches it again with a new key. It also ends the wait for a red base.
	ActionReplay Action = "replay"
	// ActionRerun launches for a done or failed row again, with a new idempotency key and a
	// new body.
	ActionRerun Action = "rerun"
	// ActionDiscard cancels a row that has not launched, or gives a run up. A bot that still
	// reports it is told to stop.
	ActionDiscard Action = "discard"
	// ActionConfirm ends a reconcile row: the bot did get the launch.
	ActionConfirm Action = "confirm"
	// ActionForce launches for a reconcile row again: the bot did not get it.
	ActionForce Action = "force"
	// ActionRelease launches a held or waiting row, even if its subscription is paused,
	// disabled or deleted.
	ActionRelease Action = "release"
)

// Actions lists all actions.
func Actions() []Action {
	return []Action{ActionReplay, ActionRerun, ActionDiscard, ActionConfirm, ActionForce, ActionRelease}
}

// HistoryKept is the number of decisions that a row remembers, the latest.
const HistoryKept = 50

// Decision is an operator's decision about one row.
type Decision struct {
	TenantID string
	EffectID string
	// ID identifies the decision. If it is sent twice, it is applied once.
	ID     string
	Action Action
	By     string
	Note   string
	At     time.Time
	// RunID is the bot's name for the run that ActionConfirm confirms, if known.
	RunID string
	// StartedAt is required by ActionForce: the row's DeliveryStartedAt as the
	// operator saw it. If the row has another, it was sent again meanwhile, and the
	// decision is refused (W8, unsafe bots).
	StartedAt time.Time
	// NotBefore is the earliest time of the launch; zero if it may begin immediately.
	NotBefore time.Time
	// ClaimID is a new claim id for a row that leaves reconcile. A late answer to the
	// old claim is then refused.
	ClaimID string
	// SeenAt, if set, is the row's UpdatedAt as the operator saw it. The decision is
	// refused if the row was written since.
	SeenAt time.Time
	// CardRev is the revision of the row's card that the operator saw. An approval covers the text
	// of that revision (W15, outsiders).
	CardRev int64
	// NoApproval is set if the decision approves no text, because its author may not have seen the card's.
	NoApproval bool
	// ByMember restricts the decision to what a member may decide (T13, members).
	ByMember bool
}

// HistoryEntry is a past decision about a row.
type HistoryEntry struct {
	ID     string    `json:"id"`
	Action Action    `json:"action"`
	By     string    `json:"by"`
	Note   string    `json:"note,omitempty"`
	At     time.Time `json:"at"`
	// CardRev is set if the decision approved the launch: the card's revision whose text it covers.
	CardRev int64 `json:"card_rev,omitempty"`
	// From is the state of the row before the decision. The fields below are also
	// from before.
	From      State     `json:"from"`
	Outcome   Outcome   `json:"outcome,omitempty"`
	Reason    Reason    `json:"reason,omitempty"`
	RunID     string    `json:"run_id,omitempty"`
	Attempts  int       `json:"attempts"`
	StartedAt time.Time `json:"started_at,omitempty,omitzero"`
}

// RefusedError says why an operation was refused. Nothing was changed. It wraps
// tracker.ErrConflict.
type RefusedError struct {
	Op string // such as an Action, or "pause"
	// ID is the id of the row, the subscription, the card or the bulk decision.
	ID  string
	Why string
}

func (e *RefusedError) Error() string {
	return fmt.Sprintf("%s %s: %s: %v", e.Op, e.ID, e.Why, tracker.ErrConflict)
}

// Unwrap returns tracker.ErrConflict.
func (e *RefusedError) Unwrap() error { return tracker.ErrConflict }

// decisionsFrom lists the states in which each action is allowed.
var decisionsFrom = map[Action][]State{
	ActionReplay:  {StateFailed},
	ActionRerun:   {StateDone, StateFailed},
	ActionDiscard: {StatePending, StateRunning, StateFailed, StateReconcile, StateHeld, StateWaiting},
	ActionConfirm: {StateReconcile},
	ActionForce:   {StateReconcile},
	ActionRelease: {StateHeld, StateWaiting},
}

// Decide applies a decision to its row and returns the row. A decision that was
// applied before succeeds and changes nothing. It returns tracker.ErrNotFound, or
// tracker.ErrConflict if the row does not allow the decision.
func Decide(ctx context.Context, rows EffectOutbox, d Decision) (*Effect, error) {
	return DecideWith(ctx, rows, d, d.Step)
}

// DecideWith is Decide with another source of the step, which must build on Decision.Step.
func DecideWith(ctx context.Context, rows EffectOutbox, d Decision, stepFor func(*Effect) (Step, error)) (*Effect, error) {
	var lastErr error
	for range retry.Attempts(ctx) {
		row, err := rows.EffectGet(ctx, d.TenantID, d.EffectID)
		if err != nil {
			return nil, errors.Join(lastErr, err)
		}
		if slices.ContainsFunc(row.History, func(h HistoryEntry) bool { return h.ID == d.ID }) {
			return row, nil
		}
		step, err := stepFor(row)
		if err != nil {
			return nil, err
		}
		n, err := rows.EffectUpdateMany(ctx, []Effect{*row}, step)
		if n > 0 && err == nil {
			next := step.Apply(*row)
			return &next, nil
		}
		if err != nil && lastErr != nil {
			break
		}
		lastErr = err // the next read shows whether it was applied
	}
	if lastErr == nil {
		lastErr = tracker.ErrConflict
	}
	return nil, fmt.Errorf("%s %s: %w", d.Action, d.EffectID, lastErr)
}

// Step returns the step that applies the decision to the row, or a *RefusedError.
func (d *Decision) Step(row *Effect) (Step, error) {
	refuse := func(format string, args ...any) (Step, error) {
		return Step{}, &RefusedError{Op: string(d.Action), ID: row.ID, Why: fmt.Sprintf(format, args...)}
	}
	from, ok := decisionsFrom[d.Action]
	rechecks := d.Action == ActionReplay && row.AwaitsBase()
	switch {
	case !ok:
		return Step{}, tracker.Fieldf("action", "must be one of %v", Actions())
	case row.Job() == JobUnknown:
		return refuse("the launch is of kind %q, which this version does not support", row.Kind)
	case row.State == StateClaimed && d.Action == ActionDiscard:
		return refuse("the launch is claimed: a replica is sending it right now; retry when that attempt has ended")
	case !slices.Contains(from, row.State) && !rechecks:
		return refuse("the launch is %s, it must be %s", row.State, oneOf(from))
	case !d.SeenAt.IsZero() && !d.SeenAt.Equal(row.UpdatedAt):
		return refuse("the launch has changed since it was read; read it again")
	case d.Action == ActionForce && !d.StartedAt.Equal(row.DeliveryStartedAt):
		return refuse("delivery_started_at is out of date: the latest delivery started at %s", row.DeliveryStartedAt.Format(time.RFC3339Nano))
	case d.Action == ActionRerun && row.Outcome == OutcomeLoopCut:
		return refuse("the launch was stopped to end a loop")
	case d.Action == ActionRerun && row.Job() == JobEvent && row.State == StateFailed:
		return refuse("this is an event that could not be matched, not a launch: retry it")
	}
	history := append(slices.Clone(row.History), HistoryEntry{
		ID: d.ID, Action: d.Action, By: d.By, Note: d.Note, At: d.At, From: row.State,
		Outcome: row.Outcome, Reason: row.Reason, RunID: row.RunID, Attempts: row.Attempts, StartedAt: row.DeliveryStartedAt,
	})
	if d.approves(row) {
		history[len(history)-1].CardRev = d.CardRev
	}
	history = history[max(0, len(history)-HistoryKept):]
	if rechecks {
		step := row.RecheckStep(d.At, d.At)
		step.Set["history"] = history
		return step, nil
	}
	set := map[string]any{
		"history": history, "updated_at": d.At,
		"announce_at": time.Time{}, // the operator knows of it already
		"slot":        "", "doubt_until": time.Time{},
	}
	if len(row.News()) > 0 || d.Action == ActionDiscard && row.Run.open() { // the bot is told to stop
		set["announce_at"] = d.At
	}
	if d.Action == ActionConfirm && row.HasThen { // then.started is owed
		set["announce_at"] = d.At
	}
	if row.State == StateReconcile {
		set["claim_id"] = d.ClaimID
	}
	// A bot that had the launch ignores its key. So it gets a new one.
	again := d.Action == ActionRerun || d.Action == ActionReplay && row.Reason.ofRun()
	if row.Slot != "" && !again && (d.Action == ActionReplay || d.Action == ActionRelease || d.Action == ActionConfirm) {
		delete(set, "slot") // the bot may have started
		delete(set, "doubt_until")
	}
	switch d.Action {
	case ActionReplay, ActionRelease, ActionForce, ActionRerun:
		set["state"], set["not_before"], set["reason"], set["outcome"] = StatePending, d.At, Reason(""), Outcome("")
		if d.NotBefore.After(d.At) {
			set["not_before"] = d.NotBefore
		}
		set["attempts"], set["lost"], set["failing_since"], set["run_id"] = 0, 0, time.Time{}, ""
		set["launch_anyway"] = d.Action == ActionRelease || row.LaunchAnyway && !again
		set["delivery_started_at"], set["done_at"] = time.Time{}, time.Time{}
		set["left"] = (*Departure)(nil)
		set["made_good_by"] = ""
		set["busy"] = BusyStreak{}
		set["maybe_sent"] = !again && d.Action != ActionForce && !row.Unsent()
		if row.Lane == "" && row.Job() == JobEvent {
			set["lane"] = LaneEvents
		}
		if d.Action == ActionRerun && d.approves(row) { // a retry, or a rerun in bulk, takes over nobody's launch
			set["person"] = tracker.PersonKey(d.By)
		}
		if again {
			set["generation"], set["run"] = row.Generation+1, row.Run.anew()
			set["counted_on"] = ""
			set["follow_up"] = row.MayFollowUp()
			set["retries"] = 0
			set["rendered"] = "" // a new launch renders its body again
		}
	case ActionConfirm:
		set["state"], set["outcome"], set["run_id"], set["done_at"] = StateDone, OutcomeLaunched, d.RunID, d.At
		set["delivery_started_at"] = time.Time{}
	case ActionDiscard:
		set["state"], set["done_at"] = StateDiscarded, d.At
	}
	return Step{From: from, Set: set}, nil
}

// CheckState returns a *tracker.FieldError if the action is not allowed in the state.
func (a Action) CheckState(s State) error {
	if from := decisionsFrom[a]; !slices.Contains(from, s) {
		return tracker.Fieldf("state", "must be %s to %s", oneOf(from), a)
	}
	return nil
}

func oneOf(states []State) string {
	words := make([]string, len(states))
	for i, state := range states {
		words[i] = string(state)
	}
	return strings.Join(words, " or ")
}
