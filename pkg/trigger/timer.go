package trigger

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Timer identifies the conditions and the duration of a subscription with `for` or idle. An edit of them starts
// a new timer, which takes over the waiting rows. Enabling the subscription starts one that takes over none.
type Timer struct {
	ID     string    `json:"id"`
	Digest string    `json:"digest"`
	Since  time.Time `json:"since"`
	// First is the ID of the earliest timer whose rows this one takes over; "" if there is none.
	First string `json:"first,omitempty"`
	// Previous has the conditions before the edit, if all cards that met them had got a row.
	Previous *SubscriptionSpec `json:"previous,omitempty"`
	// Restored is set if a policy had dropped the subscription. The timer skips the cards for which it had fired.
	Restored bool `json:"restored,omitempty"`
	// FiredUpTo says that it had then fired for all cards that have met its conditions since this time.
	FiredUpTo time.Time `json:"fired_up_to,omitempty,omitzero"`
}

// next returns the timer for another digest. It is zero if the digest is empty.
func (t Timer) next(digest string, revision int64, now time.Time) Timer {
	if digest == "" {
		return Timer{}
	}
	if t.Previous != nil && (&Subscription{SubscriptionSpec: *t.Previous}).timerDigest() != t.Digest {
		t.Previous = nil // it is left from an earlier edit
	}
	return Timer{ID: fmt.Sprintf("%d-%d", now.UnixMilli(), revision), Digest: digest, Since: now, First: cmp.Or(t.First, t.ID), Previous: t.Previous}
}

// SaveGrace is how long a timer waits if saving its trigger has made it due. A person can correct a mistake meanwhile.
const SaveGrace = 10 * time.Minute

// DueAt returns when a row of the timer is due, given the time at which its duration ends.
func (t Timer) DueAt(end time.Time) time.Time {
	if end.After(t.Since) {
		return end
	}
	return t.Since.Add(SaveGrace)
}

// TimerStart returns the time from which the duration of a timer's row counts, unless activity postpones the row.
func (e *Effect) TimerStart(s *Subscription) time.Time {
	event := &e.Event
	importedIdle := s.Idle != "" && event.Before == nil && !event.Change.ActiveAt.IsZero()
	if importedIdle && event.Change.ActiveAt.Before(event.At) {
		return event.Change.ActiveAt
	}
	return cmp.Or(event.StartedAt, event.At)
}

// Owns reports whether a row belongs to this timer, or to one that this timer takes over.
func (t Timer) Owns(row *Effect) bool {
	if t.First == "" || row.Timer == "" {
		return row.Timer == t.ID
	}
	return revisionOfTimer(row.Timer) >= revisionOfTimer(t.First)
}

// Retimed reports whether a later timer has taken the row over, so that its event predates the conditions.
func (e *Effect) Retimed() bool { return revisionOfTimer(e.Timer) > e.SubscriptionRevision }

// revisionOfTimer returns the revision of the subscription with which a timer began; 0 for no timer.
func revisionOfTimer(id string) int64 {
	revision, _ := strconv.ParseInt(id[strings.LastIndexByte(id, '-')+1:], 10, 64)
	return revision
}

// Replaces records what an edit replaces. Call it before each Edited that follows a change of the spec. Otherwise a
// card whose timer has already fired gets another one, and a launch that an earlier edit has ended may be sent.
func (s *Subscription) Replaces(was *Subscription) {
	s.recordEnded(was)
	if s.Timer.ID == "" || s.timerDigest() == s.Timer.Digest {
		return
	}
	s.Timer.Previous = nil
	if was.Schedule.Backfill.Done {
		s.Timer.Previous = &SubscriptionSpec{On: was.On, If: was.If, When: was.When, For: was.For, Idle: was.Idle}
	}
}
