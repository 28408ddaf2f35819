package trigger

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/model/bulkwork"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// StateWaiting rows wait for time, for their card's blockers or for an earlier row, as their Reason says (W17, waits).
// They are not in a lane's queue. The announcer looks at one when its AnnounceAt has come.
const StateWaiting State = "waiting"

// The reasons of waiting rows.
const (
	// ReasonNotDue rows wait until their DueAt (SubscriptionSpec.For).
	ReasonNotDue Reason = "not_due"
	// ReasonUnconnected rows are those of timers and sweeps, and wait until their card's tracker has a connection again.
	ReasonUnconnected Reason = "unconnected"
	// ReasonBlocked rows wait until their card's blockers are finished.
	ReasonBlocked Reason = "blocked"
	// ReasonUnwarned rows would close an issue, and wait until it has their trigger's required label, with its comment.
	ReasonUnwarned Reason = "unwarned"
	// ReasonAnswered rows have found an answer to their warning, and wait for the trigger that removes its label.
	ReasonAnswered Reason = "answered"
	// ReasonIssueOpen rows would lock a finished card, and wait until its issue is closed.
	ReasonIssueOpen Reason = "issue_open"
	// ReasonOrder rows wait until the earlier rows with their OrderKey have been sent.
	ReasonOrder Reason = "order"
)

// HoldingWaits returns the reasons of the waits that are reported like holds: a person has to end them, and they raise
// no alert.
func HoldingWaits() []Reason { return []Reason{ReasonAnswered, ReasonUnconnected} }

// AwaitsTime reports whether rows with this reason are timers, which wait only for their due time.
func (r Reason) AwaitsTime() bool { return waitcause.Of(r).EndedBy == waitcause.ByClock }

// AwaitsTurn reports whether the row waits for an earlier one.
func (e *Effect) AwaitsTurn() bool { return e.State == StateWaiting && e.Reason == ReasonOrder }

// Postponement says why a check has handed a claimed row back.
type Postponement struct {
	// Cause is a code of docs/reference/waits.md, and Args has the values for its texts.
	Cause string            `json:"cause"`
	Args  map[string]string `json:"args,omitempty"`
	// ClaimID is the claim that found the cause. Nothing clears a postponement: it is void once the row has another
	// claim id, which versions that don't know this field also set.
	ClaimID string `json:"claim_id"`
}

// BusyStreak describes the latest responses to a launch, all of which said that the bot is busy. Such a response
// is no attempt, so the launch has no error for it.
type BusyStreak struct {
	// Since is the time of the first response.
	Since time.Time `json:"since,omitempty,omitzero"`
	Count int       `json:"count,omitempty"`
}

// Wait describes what a row waits for, where its state and reason don't say so.
type Wait struct {
	Code string `json:"code" doc:"the cause, such as no_worker"`
	Text string `json:"text" doc:"the cause in a few words"`
	Next string `json:"next_step,omitempty" doc:"details, and what ends the wait"`
}

// ReasonNotPlanned rows are held, because a blocker of their card has ended as not planned.
const ReasonNotPlanned Reason = "not_planned"

// KindTimerStarted events report that a card already met the conditions of a subscription with
// `for` when that was saved. They fire that subscription alone.
const KindTimerStarted tracker.Kind = "timer.started"

// featureWaits is required by subscriptions whose rows may wait.
const featureWaits = "waits"

// BlockerIndex finds the cards that wait for blockers.
type BlockerIndex interface {
	// CardsBlockedBy returns the ids of the cards whose BlockedBy has one of the cards, in any order.
	CardsBlockedBy(ctx context.Context, tenantID string, cardIDs []string) ([]string, error)
}

// Backfill is how far the scheduler has come in starting a Timer for the existing cards, or in a Sweep.
type Backfill struct {
	Done bool `json:"done,omitempty"`
	// After is the last card that was listed, and Seq the end of the log at that time.
	After tracker.CardKey `json:"after,omitempty,omitzero"`
	Seq   int64           `json:"seq,omitempty"`
}

// Delay returns For or Idle as a duration, 0 if neither is set. The error is a *tracker.FieldError.
func (s *SubscriptionSpec) Delay() (time.Duration, error) {
	field := "for"
	if s.For == "" {
		field = "idle"
	}
	text := cmp.Or(s.For, s.Idle)
	if text == "" {
		return 0, nil
	}
	d, err := duration.Parse(text)
	switch {
	case err != nil:
		return 0, tracker.Fieldf(field, "%s", err)
	case d < time.Second || d > 999*duration.Day:
		return 0, tracker.Fieldf(field, "must be from 1s to 999d")
	}
	return d.Truncate(time.Millisecond), nil
}

// Waits reports whether the subscription's rows may wait for time, for blockers or for earlier rows.
func (s *SubscriptionSpec) Waits() bool { return s.Timed() || s.WaitForBlockers || s.Order != "" }

// retime is reschedule for any subscription. It also starts a new timer if the conditions have
// changed, and has the scheduler refresh the waiting rows. Requires must be as before the edit.
func (s *Subscription) retime(now time.Time) {
	sweep := s.Schedule.Sweep
	refresh := s.Schedule.Refresh || s.Waits() || slices.Contains(s.Requires, featureWaits)
	if s.Schedule.Refresh {
		s.Schedule = ScheduleStatus{Backfill: s.Schedule.Backfill}
	}
	s.reschedule(now)
	if digest := s.timerDigest(); digest != s.Timer.Digest {
		s.Timer = s.Timer.next(digest, s.Revision, now)
		s.Schedule.Backfill = Backfill{}
	}
	if refresh && !s.Type().Scheduled() {
		s.Schedule = s.Schedule.RefreshAt(now)
	}
	s.resumeSweep(sweep, now)
}

// timerDigest returns a digest of what has to hold and for how long; "" if no time is counted.
func (s *Subscription) timerDigest() string {
	if !s.Timed() || s.Disabled {
		return ""
	}
	parts := []any{s.On, s.If, s.When, Duration(s.For, 0)}
	if s.Idle != "" { // the digests of earlier versions stay valid
		parts = append(parts, Duration(s.Idle, 0))
	}
	text, _ := json.Marshal(parts) //nolint:errchkjson // only strings and numbers
	return fmt.Sprintf("%.8x", sha256.Sum256(text))
}

// RefreshAt returns the status that has the scheduler refresh the subscription's waiting rows.
// NextAt always changes, so that a refresh that is under way can't clear this request.
func (s ScheduleStatus) RefreshAt(at time.Time) ScheduleStatus {
	next := ScheduleStatus{Refresh: true, Backfill: s.Backfill, Sweep: s.Sweep, NextAt: at, DueAt: at}
	if s.Sweep.Active() {
		next.DueAt = s.DueAt
	}
	if !at.After(s.NextAt) {
		next.NextAt = s.NextAt.Add(time.Millisecond)
	}
	return next
}

// TimerEvent returns the event that starts the subscription's timer for a card. The storm guard
// counts all events of a timer as one.
func TimerEvent(s *Subscription, card *tracker.Card) Event {
	timer := fmt.Sprintf("%s:%s:%s:%s", SourceCustom, KindTimerStarted, s.ID, s.Timer.ID)
	return Event{
		TenantID: s.TenantID, Source: SourceCustom, Fires: s.ID,
		BoardEvent: tracker.BoardEvent{
			EID: timer + ":" + card.Incarnation + ":" + card.ID, Kind: KindTimerStarted, At: s.Timer.Since, Bulk: timer,
			Actor:   tracker.Actor{Kind: tracker.ActorSystem, ID: "timer"},
			BoardID: card.BoardID, CardID: card.ID, Card: card.Name(), CardRev: card.Rev, After: card.Snapshot(),
			Cause: card.OriginCause(),
		},
	}
}

// AwaitsBlockers reports whether the row may launch only when its card's blockers are finished.
// It need not if a person has started it by hand or released it from another wait than that for its turn,
// or from ReasonNotPlanned, or if it resumes after a deferral.
func (e *Effect) AwaitsBlockers(s *Subscription) bool {
	released := func(h HistoryEntry) bool {
		waited := h.From == StateWaiting && h.Reason != ReasonOrder
		return h.Action == ActionRelease && (waited || h.Reason == ReasonNotPlanned)
	}
	return s != nil && s.WaitForBlockers && !e.ConsumeMarked && !e.ResumesDeferred() && !slices.ContainsFunc(e.History, released) &&
		e.Event.Kind != KindSubscriptionRun && e.Event.Kind != tracker.KindDeleted
}

// WaitFate is Fate for a waiting row, whose timer may also have been replaced.
func (e *Effect) WaitFate(s *Subscription) Fate {
	fate := e.Fate(s)
	if !fate.State.Over() && s != nil && e.Timer != "" && !s.Timer.Owns(e) {
		return Fate{State: StateDone, Outcome: OutcomeNoLongerMatches}
	}
	return fate
}

// WaitResult is what becomes of a waiting row that the announcer has checked.
type WaitResult struct {
	Fate
	// CheckAt is when to check a row that still waits again; zero if only a RecheckStep says so.
	CheckAt time.Time
	// Postponed makes CheckAt the time at which the row is due.
	Postponed bool
	// FiredAt, if set, replaces the row's. A postponed row otherwise loses its own.
	FiredAt time.Time
	// Timer is set if another timer takes the row over. Idle is then that timer's.
	Timer, Idle string
	// Kind, Lane and BotID are set if an edit of the subscription has given the row another bot or an action, or if
	// the row becomes bulk work.
	Kind        EffectKind
	Lane, BotID string
	// Metered is set if the timer of a members' trigger counts with this result.
	Metered Metering
}

// Step returns the step that stores the result.
func (r WaitResult) Step(at time.Time) Step {
	set := map[string]any{"state": r.State, "reason": r.Reason, "outcome": r.Outcome, "announce_at": r.CheckAt, "updated_at": at}
	if r.Lane != "" {
		set["kind"] = r.Kind
		set["lane"] = r.Lane
		set["bot_id"] = r.BotID
	}
	if bulkwork.IsLane(r.Lane) {
		set["bulk"] = true
	}
	if r.Timer != "" {
		set["timer"] = r.Timer
		set["idle"] = r.Idle
	}
	if r.Metered != "" {
		set["metered"] = r.Metered
	}
	if r.Postponed || !r.FiredAt.IsZero() {
		set["fired_at"] = r.FiredAt
	}
	switch {
	case r.Postponed:
		set["due_at"] = r.CheckAt
		set["not_before"] = r.CheckAt
	case r.State.Over():
		set["done_at"] = at
	case r.Reason.AsksPerson():
		set["announce_at"] = at
		fallthrough
	case r.State != StateWaiting:
		set["due_at"] = at
		set["not_before"] = at
	}
	return Step{From: []State{StateWaiting}, Set: set}
}

// RecheckStep has the announcer check a waiting row at a time. The claim id must be new: it makes a
// concurrent write of the announcer fail, even if the times stay the same.
func RecheckStep(at time.Time, claimID string) Step {
	return Step{From: []State{StateWaiting}, Set: map[string]any{"announce_at": at, "claim_id": claimID}}
}

// WaitingInLine selects the rows that wait for an earlier launch of their line.
func WaitingInLine() EffectFilter { return EffectFilter{State: StateWaiting, Reason: ReasonOrder} }
