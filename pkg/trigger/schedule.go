package trigger

import (
	"cmp"
	"context"
	"time"

	"github.com/triggerd/triggerd/internal/base/cron"
	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// Missed says what becomes of times that were missed.
type Missed string

// Overlap says what happens at a time when an earlier launch is still going on.
type Overlap string

// What can become of missed times.
const (
	// MissedOnce launches for the latest missed time.
	MissedOnce Missed = "once"
	// MissedSkip launches for none.
	MissedSkip Missed = "skip"
)

// What can happen while an earlier launch is still going on.
const (
	// OverlapSkip launches nothing.
	OverlapSkip Overlap = "skip"
	// OverlapQueue launches when the earlier launch has ended. Later times are skipped
	// until then.
	OverlapQueue Overlap = "queue"
)

// scheduleOnTime is how late a launch can be and still count as on time.
const scheduleOnTime = time.Minute

// ScheduleStatus is how far a subscription's schedule is. An edit sets it, and replicas move it
// without raising the revision. The event of a time is in the log before NextAt passes that
// time, so none is lost. Its EID contains the time, so none is there twice (T10, schedules).
type ScheduleStatus struct {
	// NextAt is the next time that the schedule names.
	NextAt time.Time `json:"next_at,omitempty,omitzero"`
	// DueAt is when replicas look at the schedule: at NextAt, or later if an earlier launch
	// is still going on. It is zero while the subscription is paused.
	DueAt time.Time `json:"due_at,omitempty,omitzero"`
	// LastSeq is the seq of the latest event.
	LastSeq int64 `json:"last_seq,omitempty"`
	// Skipped are the times that were skipped last.
	Skipped Skipped `json:"skipped,omitempty,omitzero"`
	// Refresh is set if the subscription has no schedule, and DueAt is for its waiting rows (RefreshAt).
	Refresh  bool     `json:"refresh,omitempty"`
	Backfill Backfill `json:"backfill,omitempty,omitzero"`
	// Sweep is the latest sweep. While it is active, DueAt is for its next page.
	Sweep Sweep `json:"sweep,omitempty,omitzero"`
}

// Skipped are times at which a schedule launched nothing: From, To, and all between them.
type Skipped struct {
	From time.Time  `json:"from"`
	To   time.Time  `json:"to"`
	Why  SkipReason `json:"why" enum:"missed,overlap,run_limit" doc:"missed: no replica was running, or the trigger was paused; overlap: an earlier launch was still in progress; run_limit: the members had reached runs_per_month, for some or all of the cards"`
}

// Text says in words what was skipped, and why.
func (s *Skipped) Text() string {
	const form = "2006-01-02 15:04 -07:00"
	text := s.From.Format(form)
	if s.To.After(s.From) {
		text += " to " + s.To.Format(form)
	}
	if s.Why == SkipRunLimit {
		return text + ": the month's runs were used up"
	}
	if s.Why == SkipOverlap {
		return text + ": the previous run was still in progress"
	}
	return text + ": the server was down, or the trigger was paused"
}

// SkipReason says why times were skipped.
type SkipReason string

const (
	// SkipMissed means that no replica ran, or the subscription was paused.
	SkipMissed SkipReason = "missed"
	// SkipOverlap means that an earlier launch was still going on.
	SkipOverlap SkipReason = "overlap"
	// SkipRunLimit means that the tenant's members had reached runs_per_month. A sweep may have reached some of its cards.
	SkipRunLimit SkipReason = "run_limit"
)

// Schedules stores how far the schedules are. They are part of the subscriptions.
type Schedules interface {
	// SchedulesDue returns up to limit subscriptions of all tenants whose Schedule.DueAt has
	// passed, in the order of DueAt. It needs an index.
	SchedulesDue(ctx context.Context, now time.Time, limit int) ([]SubscriptionKey, error)
	// ScheduleMove sets Schedule, and reports whether it did. It does nothing if the revision
	// or Schedule.NextAt are no longer as in s.
	ScheduleMove(ctx context.Context, s *Subscription, to ScheduleStatus) (bool, error)
}

// Cron returns the parsed schedule. The error is a *tracker.FieldError.
func (f *EventFilter) Cron() (*cron.Schedule, error) {
	zone, err := cron.Zone(cmp.Or(f.Zone, "UTC"))
	if err != nil {
		return nil, tracker.Fieldf("on.zone", "%s", err)
	}
	c, err := cron.Parse(f.Schedule, zone)
	if err != nil {
		return nil, tracker.Fieldf("on.schedule", "%s", err)
	}
	return c, nil
}

// Next returns the next n times after now that the subscription's schedule names; none if it
// has no schedule.
func (f *EventFilter) Next(now time.Time, n int) (times []time.Time) {
	if f.Schedule == "" {
		return nil
	}
	c, err := f.Cron()
	for err == nil && len(times) < n {
		if now = c.Next(now); now.IsZero() {
			break
		}
		times = append(times, now)
	}
	return times
}

// reschedule sets when the schedule is due, after an edit. What is due already stays so.
func (s *Subscription) reschedule(now time.Time) {
	next := &s.Schedule
	if !s.Type().Scheduled() || s.Disabled {
		next.NextAt, next.DueAt = time.Time{}, time.Time{}
		return
	}
	if next.NextAt.IsZero() || next.NextAt.After(now) {
		c, err := s.On.Cron()
		if err != nil {
			return // a newer version knows it
		}
		next.NextAt, next.DueAt = c.Next(now).UTC(), time.Time{}
	}
	switch {
	case s.Paused:
		next.DueAt = time.Time{}
	case next.DueAt.IsZero():
		next.DueAt = next.NextAt
	}
}

// ScheduleStep is what to do about a schedule that is due.
type ScheduleStep struct {
	// At is the time to launch for; zero if there is none.
	At time.Time
	// To is how far the schedule is after that. If an earlier launch is still going on, nothing
	// is launched, and Busy is how far it is.
	To, Busy ScheduleStatus
}

// ScheduleStep returns what to do about the subscription's schedule. At is zero if it is not due.
func (s *Subscription) ScheduleStep(now time.Time) (step ScheduleStep, err error) {
	is := *s
	is.reschedule(now) // it may have been disabled without an edit
	step.To = is.Schedule
	if step.To.DueAt.IsZero() || step.To.DueAt.After(now) {
		return step, nil
	}
	c, err := s.On.Cron()
	if err != nil {
		return step, err
	}
	first := step.To.NextAt
	at, last, why := first, first, SkipOverlap
	switch {
	case now.Sub(step.To.DueAt) > scheduleOnTime:
		last, why = c.Last(first, now.Add(-scheduleOnTime)), SkipMissed
		if at = last; s.Missed == MissedSkip || !c.Next(last).After(now) { // the next one is on time
			at = time.Time{}
		}
	case step.To.DueAt.After(first): // it has waited for an earlier launch
		last = c.Last(first, now)
	}
	step.Busy = step.To
	step.To.pass(c, first, last, at, why)
	if s.Overlap == OverlapQueue {
		step.Busy.DueAt = now.Add(retry.Growing(now.Sub(first), time.Second, time.Minute))
	} else {
		step.Busy.pass(c, first, last, time.Time{}, SkipOverlap)
	}
	step.At = at.UTC()
	return step, nil
}

// pass moves the schedule past the times from first to last. All but the launched one, which is
// the first or the last, were skipped.
func (s *ScheduleStatus) pass(c *cron.Schedule, first, last, launched time.Time, why SkipReason) {
	s.NextAt = c.Next(last).UTC()
	s.DueAt = s.NextAt
	switch {
	case launched.IsZero():
	case first.Equal(last):
		return
	case launched.Equal(first):
		first = c.Next(first)
	default:
		last = c.Last(first, last.Add(-time.Minute))
	}
	if s.Skipped.Why == why && c.Next(s.Skipped.To).Equal(first) {
		first = s.Skipped.From // it goes on
	}
	s.Skipped = Skipped{first.UTC(), last.UTC(), why}
}

// ScheduleEvent returns the event for a time of the subscription's schedule.
func ScheduleEvent(s *Subscription, at time.Time) Event {
	return Event{
		TenantID: s.TenantID, Source: SourceCustom, Fires: s.ID,
		BoardEvent: tracker.BoardEvent{
			EID:  string(SourceCustom) + ":" + string(KindScheduleDue) + ":" + s.ID + ":" + at.UTC().Format("2006-01-02T15:04Z"),
			Kind: KindScheduleDue, At: at, Actor: tracker.Actor{Kind: tracker.ActorSystem, ID: "schedule"},
		},
	}
}
