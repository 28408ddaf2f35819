package closing

import (
	"cmp"
	"time"

	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// StoredHistory returns the part of an issue's history that its card's log has. A plan uses it, and asks no tracker.
func StoredHistory(changes history.Changes) *History {
	h := &History{Additions: make(map[string]Addition)}
	for i := range changes {
		e := &changes[i]
		entry := e.Entry
		entry.At = cmp.Or(entry.At, e.OccurredAt, e.At).Truncate(time.Second) // as precise as a tracker's times
		for _, label := range e.After.Labels {
			if !tracker.ContainsFold(e.Before.Labels, label) {
				h.Additions[tracker.Fold(label)] = Addition{Entry: entry, By: e.Actor.ID}
			}
		}
		if e.Actor.Via != "" && e.IsActivity() {
			h.Entries = append(h.Entries, Entry{Entry: entry, Actor: e.Actor, Account: e.Account, Events: []tracker.BoardEvent{e.BoardEvent}})
		}
	}
	return h
}

// knownAnswer returns Review.Known, if that is for the answer's trigger and no person has excused it.
func (r *Review) knownAnswer(answer Answer) []Answer {
	sub := answer.Clearer.Subscription()
	if r.Known.ClearedBy != sub.ID || !r.Known.At.After(r.Excused) {
		return nil
	}
	answer.At = r.Known.At
	answer.Held = sub.Paused || sub.Approve || r.Known.NeedsApproval
	return []Answer{answer}
}
