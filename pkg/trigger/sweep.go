package trigger

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// KindRunAll events say that a person applies a subscription to all matching cards. Each card has its own event.
const KindRunAll tracker.Kind = "subscription.run_all"

// Sweep is one pass of a subscription over all matching cards: an occurrence of a schedule with a board, or a
// person's request. The scheduler appends an event for each card, whose id contains the sweep's (T11, sweeps).
type Sweep struct {
	ID string `json:"id"`
	// At and Actor are those of the events.
	At    time.Time     `json:"at"`
	Actor tracker.Actor `json:"actor"`
	// Conditions is a digest of the subscription's conditions. An edit of them ends the sweep.
	Conditions string   `json:"conditions"`
	Progress   Backfill `json:"progress,omitempty,omitzero"`
	// Deferred is set while a members' sweep has cards whose changes it awaits. Progress then stays before the first of
	// them, so that a replica of an earlier release omits none.
	Deferred *DeferredCards `json:"deferred,omitempty"`
}

// DeferredCards are the keyed cards that a sweep has passed, but not decided about. Sweeps share it, so never change one.
type DeferredCards struct {
	Cards []DeferredCard `json:"cards"`
	// Reached is how far the sweep has come with the other cards.
	Reached Backfill `json:"reached,omitempty,omitzero"`
}

// DeferredCard says which of a card's changes a sweep awaits, so that later changes don't prolong the wait.
type DeferredCard struct {
	Key string `json:"key"`
	// UpTo is the highest awaited version. It is final once Known is set.
	UpTo  int64 `json:"up_to,omitempty"`
	Known bool  `json:"known,omitempty"`
	// LastNote is the number of the last awaited note in PostgreSQL.
	LastNote int64 `json:"last_note,omitempty"`
}

// Reached returns how far the sweep has come, apart from its deferred cards.
func (w *Sweep) Reached() Backfill {
	if w.Deferred != nil && w.Active() {
		return w.Deferred.Reached
	}
	return w.Progress
}

// Active reports whether the scheduler has yet to finish the sweep.
func (w *Sweep) Active() bool { return w.ID != "" && !w.Progress.Done }

// ScheduledSweep returns the sweep for a time of the subscription's schedule.
func (s *Subscription) ScheduledSweep(at time.Time) Sweep {
	e := ScheduleEvent(s, at)
	return Sweep{ID: e.EID, At: at, Actor: e.Actor, Conditions: s.sweepConditions()}
}

// ManualSweep returns the sweep for a person's request.
func (s *Subscription) ManualSweep(requestID string, by tracker.Actor, now time.Time) Sweep {
	return Sweep{ID: ReportPrefix(KindRunAll) + requestID, At: now, Actor: by, Conditions: s.sweepConditions()}
}

func (s *Subscription) sweepConditions() string {
	text, _ := json.Marshal([]any{s.Disabled, s.ScheduledOnce(), s.On.BoardID, s.On.To, s.If, s.When, s.Idle}) //nolint:errchkjson // only strings and booleans
	return fmt.Sprintf("%.8x", sha256.Sum256(text))
}

// WithSweep returns the subscription's status with a sweep. The scheduler is due until that is finished.
func (s *Subscription) WithSweep(sweep Sweep, now time.Time) ScheduleStatus {
	status := s.Schedule
	status.Sweep = sweep
	switch {
	case sweep.Active():
		status.DueAt = now
	case s.Paused && !status.Refresh:
		status.DueAt = time.Time{}
	default:
		status.DueAt = status.NextAt
	}
	return status
}

// resumeSweep continues an active sweep after an edit, unless the edit has changed which cards match.
func (s *Subscription) resumeSweep(sweep Sweep, now time.Time) {
	if sweep.Active() {
		sweep.Progress.Done = sweep.Conditions != s.sweepConditions()
		s.Schedule = s.WithSweep(sweep, now)
	}
}

// Event returns the sweep's event for a card, or for nil that of its digest. The storm guard counts all events of a
// sweep as one.
func (w *Sweep) Event(s *Subscription, card *tracker.Card) Event {
	e := Event{
		TenantID: s.TenantID, Source: SourceCustom, Fires: s.ID,
		BoardEvent: tracker.BoardEvent{EID: w.ID, Kind: KindRunAll, At: w.At, Actor: w.Actor, Bulk: w.ID},
	}
	if s.Sweeps() {
		e.Kind = KindScheduleDue
	}
	if card != nil {
		e.EID += ":" + card.Incarnation + ":" + card.ID
		e.BoardID = card.BoardID
		e.CardID = card.ID
		e.Card = card.Name()
		e.CardRev = card.Rev
		e.After = card.Snapshot()
	}
	if card != nil && s.Sweeps() {
		e.Cause = card.OriginCause()
	}
	return e
}

// Swept reports whether the event is that of a sweep for one card.
func (e *Event) Swept() bool {
	return e.CardID != "" && (e.Kind == KindScheduleDue || e.Kind == KindRunAll)
}

// InProgress reports whether the row is a launch, a promotion or a `do` that is under way. A timer is not.
func (e *Effect) InProgress() bool {
	waits := e.State == StateWaiting && !e.Reason.AwaitsTime()
	return e.Job() != JobThen && (e.State.Live() || e.State == StateRunning || waits)
}

// DigestCardsMax is how many cards a digest lists.
const DigestCardsMax = 50

// LaunchDigest is what the launch of a subscription with `digest` says about the matching cards.
type LaunchDigest struct {
	Cards []DigestCard `json:"cards"`
	// Total also counts the cards that are not listed.
	Total int `json:"total"`
}

// DigestCard is a card in a digest.
type DigestCard struct {
	Name string `json:"name"`
	// Title is empty if it is an outsider's text that the bot must not get.
	Title string `json:"title"`
	URL   string `json:"url"`
	Due   string `json:"due"`
	// Assignees is nil in the launches of earlier releases. It is a pointer, so that the type stays comparable.
	Assignees *[]string `json:"assignees,omitempty"`
	// Key is the application's id of a keyed card.
	Key string `json:"key,omitempty"`
	// DisplayName is what people call a card of a declared board, if it has such a name.
	DisplayName string `json:"display_name,omitempty"`
}
