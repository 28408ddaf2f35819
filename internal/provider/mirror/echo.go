package mirror

import (
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/model/order"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// A change that equals triggerd's own write, and has about its time, counts as that write's echo. But people react
// within seconds: triggerd reopens an issue, and its author closes it and reopens it again. This file tells those apart.

// echoOf returns the write whose echo a report can be, or nil. A report that is known to follow the field's last change
// is no echo of a write that this change has reverted.
func (g *merge) echoOf(key string, c change, at time.Time, snapshot bool) *tracker.Sent {
	up, f := g.card.Upstream, g.fact(key)
	revertedByOthers := differs(key, f.Value, c.to) && f.Delivery != tracker.OwnWrite
	w := writeOf(key, c.from, c.to)
	if g.followsOwnReversal(w, at) {
		return nil
	}
	if revertedByOthers && (snapshot || g.d.against(f, at) == order.After) {
		up.Sent = slices.DeleteFunc(slices.Clone(up.Sent), func(s tracker.Sent) bool {
			endedBefore := !s.Until.IsZero() && !f.At.Before(s.Until.Truncate(time.Second))
			// The mirror lacked the value after the response. So a later report has put it on the card, whatever its date.
			removedBefore := s.Off && isAnswered(&s) && isWrite(w, &s)
			return endedBefore || removedBefore
		})
	}
	return findSent(&up, w, at, snapshot)
}

// followsOwnReversal reports whether a change is known to be later than the write with which triggerd has reversed w.
func (g *merge) followsOwnReversal(w provider.Write, at time.Time) bool {
	reversed := reversedAt(&g.card.Upstream, w)
	if reversed.IsZero() {
		return false
	}
	// Linear dates an update in milliseconds, and responds to a write with that same time.
	if at.Nanosecond() != 0 && at.Equal(g.d.Issue.UpdatedAt) {
		return at.After(reversed)
	}
	// The same account's entry may be a further write of that second.
	return g.d.ownWrite.isSince(reversed) && g.d.ownWrite.by != g.d.Sender.Login
}

// isAnswered reports whether Sent has noted the write's response. A repetition ends the period later.
func isAnswered(s *tracker.Sent) bool { return !s.Until.IsZero() && s.Until.Equal(s.At) }

// reversedAt returns when triggerd's latest write of a field has given it another value than w, or zero. If the issue
// has the value of w after that, someone else has set it.
func reversedAt(up *tracker.Upstream, w provider.Write) time.Time {
	for _, s := range slices.Backward(up.Sent) {
		switch {
		case s.Waits || !sameField(w, &s):
		case isAnswered(&s) && !isWrite(w, &s):
			return s.Until
		default:
			return time.Time{}
		}
	}
	return time.Time{}
}

// ownEntry is the entry of a history that counts as a write of triggerd.
type ownEntry struct {
	at time.Time
	by string
}

// isSince reports whether there is such an entry, from the second of a time or later.
func (e ownEntry) isSince(t time.Time) bool {
	return !e.at.IsZero() && !e.at.Before(t.Truncate(time.Second))
}

// ownEntries notes, by field, triggerd's latest write in the part of a history that was read so far.
type ownEntries map[string]ownEntry

// pass returns the own write that precedes an entry in its field, and notes the entry. card may be nil.
func (own ownEntries) pass(card *tracker.Card, entry *provider.Action) (previous ownEntry) {
	if card == nil {
		return previous
	}
	key, w := writeOfAction(card, entry)
	previous = own[key]
	if WasSent(card, w, entry.At) {
		own[key] = ownEntry{at: entry.At, by: entry.By.Login}
	}
	return previous
}
