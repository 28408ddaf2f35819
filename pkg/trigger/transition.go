package trigger

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/model/bulkwork"
)

// Step is one change of a row by the engine: a condition, and the fields to set. A
// store in memory calls Allows and Apply. A store on a database translates the step
// into one conditional update, for all rows that change alike.
type Step struct {
	// From lists the states in which the step is allowed.
	From []State
	// Unsent forbids the step if DeliveryStartedAt is set.
	Unsent bool
	// Set has the new values, by JSON name. An empty value removes the field.
	Set map[string]any
	// Attempts is added to the row's attempts.
	Attempts int
	// Error, if set, is appended to the row's errors; only ErrorsKept remain.
	Error *AttemptError
}

// effectFields has the fields of a row by JSON name.
var effectFields = func() map[string]string {
	fields := make(map[string]string)
	for _, field := range reflect.VisibleFields(reflect.TypeFor[Effect]()) {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		fields[name] = field.Name
	}
	return fields
}()

// Allows reports whether the row meets the step's condition.
func (s *Step) Allows(row *Effect) bool {
	return slices.Contains(s.From, row.State) && (!s.Unsent || row.DeliveryStartedAt.IsZero())
}

// Apply returns the row as it is after the step.
func (s *Step) Apply(row Effect) Effect {
	next := reflect.ValueOf(&row).Elem()
	for name, value := range s.Set {
		next.FieldByName(effectFields[name]).Set(reflect.ValueOf(value))
	}
	row.Attempts += s.Attempts
	if s.Error != nil {
		row.Errors = append(slices.Clone(row.Errors), *s.Error)
		row.Errors = row.Errors[max(0, len(row.Errors)-ErrorsKept):]
	}
	return row
}

// To returns the state that the step sets; "" if it keeps the row's.
func (s *Step) To() State {
	to, _ := s.Set["state"].(State)
	return to
}

// TakeSlot makes the step give the row a slot of its bot (W13, limits).
func (s *Step) TakeSlot(slot string) { s.Set["slot"] = slot }

// WithPostponement returns a step that also stores why the row waits.
func (s Step) WithPostponement(p *Postponement) Step {
	s.Set = maps.Clone(s.Set)
	s.Set["postponed"] = p
	return s
}

// WithRevision returns a step that also sets the revision of the subscription that the row was made for.
func (s Step) WithRevision(revision int64) Step {
	s.Set = maps.Clone(s.Set)
	s.Set["subscription_revision"] = revision
	return s
}

// InLane returns a step that also moves the row to a lane.
func (s Step) InLane(lane string) Step {
	s.Set = maps.Clone(s.Set)
	s.Set["lane"] = lane
	if bulkwork.IsLane(lane) {
		s.Set["bulk"] = true
	}
	return s
}

// SetField returns the step that sets one field, by JSON name, of a row in one of the
// states. It checks neither the name nor the type, so prefer a typed constructor.
func SetField(name string, value any, from ...State) Step {
	return Step{From: from, Set: map[string]any{name: value}}
}

// StartStep returns the step that records that a request to an unsafe bot begins (W8,
// unsafe bots).
func StartStep(at time.Time, rendered string) Step {
	return Step{From: []State{StateClaimed}, Set: map[string]any{"delivery_started_at": at, "rendered": rendered, "replay": ReplayUnsafe}}
}

// PlanStep stores a claimed row's plan, before its one-shot label is consumed (W7, one-shot labels).
func PlanStep(plan *LaunchPlan) Step { return SetField("plan", plan, StateClaimed) }

// CardWriteStep stores a claimed row's plan, and why it skips its move, before it writes to its card.
func CardWriteStep(plan *LaunchPlan, skipped *SkippedMove) Step {
	return Step{From: []State{StateClaimed}, Set: map[string]any{"plan": plan, "skipped": skipped}}
}

// WithUndeclared returns a CardWriteStep that also stores what the action leaves out, which may be nil.
func (s Step) WithUndeclared(undeclared *Undeclared) Step {
	s.Set = maps.Clone(s.Set)
	s.Set["undeclared"] = undeclared
	return s
}

// ConsumeStep records that a claimed row has consumed its one-shot label.
func ConsumeStep() Step { return SetField("consume_marked", true, StateClaimed) }

// IgnoreBlockersStep stores a claimed row's IgnoredBlockers.
func IgnoreBlockersStep(names []string) Step {
	return SetField("ignored_blockers", names, StateClaimed)
}

// PostponeTimerStep stores a later time at which a claimed timer is due (W33, a mishap closes nothing).
func PostponeTimerStep(due time.Time) Step {
	return Step{From: []State{StateClaimed}, Set: map[string]any{"due_at": due, "fired_at": time.Time{}}}
}

// RenderStep stores a claimed row's request body (W12, same key, same bytes).
func RenderStep(body string) Step { return SetField("rendered", body, StateClaimed) }

// CountStep records the day on which a claimed row counts against its tenant's limit; "" for none.
func CountStep(day string) Step { return SetField("counted_on", day, StateClaimed) }

// EnableThenStep records that the subscription of a claimed launch has `then`.
func EnableThenStep() Step { return SetField("has_then", true, StateClaimed) }

// PostedStep records what a claimed progress row has written to its tracker.
func PostedStep(posted Posted) Step { return SetField("posted", posted, StateClaimed) }

// TouchStep changes only a claimed row's UpdatedAt, to check that the claim is still held (W2, fencing).
func TouchStep(at time.Time) Step { return SetField("updated_at", at, StateClaimed) }

// BotLaneStep moves a claimed launch from LanePromotions to its bot's lane.
func BotLaneStep(botID string) Step { return SetField("lane", LaneBot(botID), StateClaimed) }

// RescreenStep moves a pending launch to LanePromotions, to be checked for outsiders again.
func RescreenStep() Step { return SetField("lane", LanePromotions, StatePending) }

// EndDueTimerStep ends the unsent row of a due timer whose card has left.
func EndDueTimerStep(at time.Time) Step {
	return Step{From: []State{StatePending, StateHeld}, Set: map[string]any{
		"state": StateDone, "outcome": OutcomeNoLongerMatches, "reason": Reason(""),
		"updated_at": at, "done_at": at, "announce_at": time.Time{}, "slot": "", "doubt_until": time.Time{},
	}}
}

// DueStep sets the time of a pending row's next attempt.
func DueStep(at time.Time) Step { return SetField("not_before", at, StatePending) }

// ExtendRunStep sets the time at which a running row's silent run is lost.
func ExtendRunStep(until time.Time) Step { return SetField("not_before", until, StateRunning) }

// MadeGoodStep records on a failed row the id of the later row whose run has succeeded.
func MadeGoodStep(byID string) Step { return SetField("made_good_by", byID, StateFailed) }

// AnnounceAtStep sets when the announcer next reads a row; zero for never.
func AnnounceAtStep(at time.Time) Step { return SetField("announce_at", at, States()...) }

// AnnouncedStep is AnnounceAtStep, and records that events have reported the run up to a RunStep.N.
func AnnouncedStep(n int, next time.Time) Step {
	return Step{From: States(), Set: map[string]any{"told": n, "announce_at": next}}
}

// ExpireStep discards a row whose run failed long ago. n is as for AnnouncedStep.
func ExpireStep(n int, at time.Time) Step {
	return Step{From: []State{StateFailed}, Set: map[string]any{
		"state": StateDiscarded, "told": n, "announce_at": time.Time{}, "updated_at": at, "done_at": at,
	}}
}

// ReleaseStep returns the step for a held row whose pause is over: it is discarded, or
// pending with all its attempts, or waiting for its turn. tried says whether it ever had one (W8, unsafe bots).
func ReleaseStep(to State, tried bool, at time.Time) Step {
	step := Step{From: []State{StateHeld}, Set: map[string]any{"state": to, "updated_at": at}}
	if to == StateDiscarded {
		step.Set["done_at"] = at
		return step
	}
	step.Set["reason"], step.Set["not_before"] = Reason(""), at
	step.Set["attempts"], step.Set["lost"], step.Set["failing_since"] = 0, 0, time.Time{}
	if to == StateWaiting {
		step.Set["reason"] = ReasonOrder
		step.Set["announce_at"] = at
	}
	if tried {
		step.Set["attempts"] = 1
	}
	return step
}

// PostStep returns the step that makes a progress row due (Effect.LaunchID), because its launch has
// changed. at must be later than the row's UpdatedAt, so that concurrent writes
// are noticed.
func PostStep(due, at time.Time) Step {
	return Step{From: []State{StatePending, StateDone}, Set: map[string]any{
		"state": StatePending, "not_before": due, "updated_at": at, "outcome": Outcome(""), "done_at": time.Time{},
		"attempts": 0, "lost": 0, "failing_since": time.Time{},
	}}
}

// Claim returns the step that claims a pending row (W1, one worker at a time).
func (p *ClaimParams) Claim() Step {
	step := Step{From: []State{StatePending}, Attempts: 1, Set: map[string]any{
		"state": StateClaimed, "claim_id": p.ClaimID, "worker": p.Worker, "claimed_at": p.Now, "not_before": p.LeaseEnd, "updated_at": p.Now,
	}}
	if p.Slot != "" {
		step.TakeSlot(p.Slot)
	}
	return step
}

// Reclaim returns the step for a row whose lease ran out: it is claimed again. If an
// unsafe bot may have started, or too many leases were lost, the row is parked instead
// (W4, lost leases).
func (p *ClaimParams) Reclaim(row *Effect) Step {
	step := p.Claim()
	delete(step.Set, "slot") // the row keeps its own
	step.Set["lost"] = row.Lost + 1
	switch {
	case !row.DeliveryStartedAt.IsZero(): // the claim id stays, so that a late answer still counts
		lost := AttemptError{
			At: p.Now, Attempt: row.Attempts,
			Message: "the lease expired after the request may have been sent: the replica crashed or lost its connection, and the response is unknown",
		}
		step = Step{Error: &lost, Set: map[string]any{"state": StateReconcile, "updated_at": p.Now, "announce_at": p.Now}}
	case row.Lost+1 >= LostMax:
		step = Step{Set: map[string]any{
			"state": StateFailed, "reason": ReasonLeaseExhausted, "claim_id": p.ClaimID, "updated_at": p.Now, "announce_at": p.Now,
		}}
	}
	step.From = []State{StateClaimed}
	return step
}

// Step returns the step that settles a claimed row. A definite answer also settles a
// row that went to reconcile meanwhile (W8, unsafe bots).
func (s *Settle) Step() Step {
	step := Step{From: []State{StateClaimed}, Unsent: s.HandBack, Error: s.Error}
	step.Set = map[string]any{"state": s.To, "updated_at": s.At, "announce_at": time.Time{}}
	if s.To.Parked() || s.To == StateHeld && s.Reason.AsksPerson() {
		step.Set["announce_at"] = s.At
	}
	if s.definite() {
		step.From = append(step.From, StateReconcile)
		step.Set["delivery_started_at"] = time.Time{}
	}
	if s.Rendered != "" {
		step.Set["rendered"] = s.Rendered
	}
	if s.Exchanges != nil {
		step.Set["exchanges"] = *s.Exchanges
	}
	step = step.WithArgsDigest(s.ArgsDigest).withTemplateDigest(s.TemplateDigest)
	if s.FreesSlot {
		step.Set["slot"], step.Set["doubt_until"] = "", time.Time{}
	}
	if !s.DoubtUntil.IsZero() {
		step.Set["doubt_until"] = s.DoubtUntil
	}
	if s.MaybeSent {
		step.Set["maybe_sent"] = true
	}
	if s.Members != "" {
		step.Set["members"] = s.Members
	}
	if s.Busy != nil {
		step.Set["busy"] = *s.Busy
	}
	if s.Heard != nil {
		s.Heard.set(step.Set, s.At)
	}
	if s.Announce {
		step.Set["announce_at"] = s.At
	}
	if s.Heard != nil {
		return step
	}
	switch s.To {
	case StateDone:
		step.Set["outcome"], step.Set["run_id"], step.Set["done_at"] = s.Outcome, s.RunID, s.At
	case StateFailed, StateHeld:
		step.Set["reason"] = s.Reason
	case StateDiscarded:
		step.Set["done_at"] = s.At
	case StateWaiting: // the announcer checks whether the reason has ended meanwhile
		step.Set["reason"] = s.Reason
		step.Set["announce_at"] = s.At
		if s.Reason != ReasonOrder {
			step.Set["launch_anyway"] = false // an approval is requested again after the wait
		}
		step.Attempts = -1
	case StatePending:
		step.Set["not_before"] = s.NotBefore
		if s.Postponed != nil {
			step.Set["postponed"] = s.Postponed
		}
		if s.Error != nil {
			step.Set["failing_since"], step.Set["lost"] = s.FailingSince, 0
		}
		if s.HandBack || s.Uncount {
			step.Attempts = -1
		}
		if s.Anew {
			step.Set["attempts"], step.Set["lost"], step.Set["failing_since"] = 0, 0, time.Time{}
		}
	}
	return step
}

// Applied reports whether the settle was applied to the row, now or by an earlier
// call: the row has its claim id and is no longer claimed (W2, fencing).
func (s *Settle) Applied(row *Effect) bool {
	return row.ClaimID == s.ClaimID && row.TenantID == s.TenantID && row.State != StateClaimed &&
		(row.State != StateReconcile || s.To == StateReconcile)
}

// settlesTo lists the states in which a claim can end.
var settlesTo = []State{StateRunning, StateDone, StateFailed, StatePending, StateReconcile, StateHeld, StateDiscarded, StateWaiting}

// CheckSettles returns an error if a settle has an incomplete fence, or a state in
// which no claim can end. A store calls it before it writes anything.
func CheckSettles(settles []Settle) error {
	for _, s := range settles {
		if !s.Complete() {
			return fmt.Errorf("settle %q: the fence is incomplete", s.EffectID)
		}
		if !slices.Contains(settlesTo, s.To) {
			return fmt.Errorf("settle %q: a claim can't end in state %q", s.EffectID, s.To)
		}
	}
	return nil
}

// CheckUpdates returns an error if a row for EffectUpdateMany has no id or no tenant: it would match
// nothing, like a row that has changed. A store calls it before it writes anything.
func CheckUpdates(rows []Effect) error {
	for i := range rows {
		switch row := &rows[i]; {
		case row.ID == "":
			return fmt.Errorf("update a row of %q: the row has no id", row.TenantID)
		case row.TenantID == "":
			return fmt.Errorf("update %q: the row has no tenant_id", row.ID)
		}
	}
	return nil
}

// WithdrawStep ends or holds a row. The row keeps a slot that it has, because its bot may have started (W13, limits).
func WithdrawStep(from State, fate Fate, at time.Time) Step {
	set := map[string]any{"state": fate.State, "reason": fate.Reason, "outcome": fate.Outcome, "updated_at": at}
	if fate.State.Over() {
		set["done_at"] = at
	}
	if fate.Reason.AsksPerson() {
		set["announce_at"] = at
	} else if from == StateWaiting {
		set["announce_at"] = time.Time{}
	}
	return Step{From: []State{from}, Set: set}
}
