package mirror

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
)

var (
	// ErrSent says that a change need not be written: the tracker has it already, or the card has changed.
	ErrSent = errors.New("the tracker has this change already, or the card has changed since")
	// ErrWriting says that the same field is being written, or was so less than a minute ago and the
	// answer is lost. Two requests could overtake each other. So try again a little later.
	ErrWriting = errors.New("the same field is being written to the tracker; retry in a minute")
)

const (
	// SentMax is how many writes a card remembers.
	SentMax = 20
)

// Unsent returns what the tracker lacks of the card: its column and its labels. If the answer to a write
// was lost, it is unknown what the tracker has, and the field is returned with its present value. So it is if a
// write waits for its turn, because it may have replaced such a one.
//
// To write a change:
//
//  1. Apply Sending to the card.
//  2. Send the request.
//  3. Apply Sent. If the tracker has certainly not made the change, apply Waits instead if it is tried again,
//     or else NotSent. If that is unknown, begin again.
//
// Then call Unsent again, because the card may have changed meanwhile.
func Unsent(m Mapping, card *tracker.Card) (out []provider.Write) {
	if card == nil || card.External == nil {
		return nil
	}
	out = append(out, m.Plan().UnsentMove(card)...)
	out = append(out, unsentList(card, provider.WriteLabel, card.Labels)...)
	for i := range card.Upstream.Sent {
		s := &card.Upstream.Sent[i]
		if !s.Until.IsZero() || !isMove(s.Field) || slices.ContainsFunc(out, func(w provider.Write) bool { return sameField(w, s) }) {
			continue
		}
		w := provider.Write{Field: s.Field, Value: s.Value}
		switch s.Field {
		case provider.WriteState:
			w.Value = cmp.Or(m.stateOf(card), stateOpen)
		default:
			f, ok := card.Upstream.Facts[m.statusKey()]
			if !ok { // it was written to another project
				continue
			}
			w.Value = f.Value
		}
		out = append(out, w)
	}
	slices.SortStableFunc(out, func(a, b provider.Write) int {
		return cmp.Or(-cmp.Compare(a.Field, b.Field), removalsFirst(a, b))
	})
	return out
}

// UnsentAssignees is Unsent for the card's assignees.
func UnsentAssignees(card *tracker.Card) []provider.Write {
	if card == nil || card.External == nil {
		return nil
	}
	out := unsentList(card, provider.WriteAssignee, card.Assignees)
	slices.SortFunc(out, removalsFirst)
	return out
}

// removalsFirst orders the writes of one list. A tracker may reject an entry while the issue has another.
func removalsFirst(a, b provider.Write) int {
	switch {
	case a.Off == b.Off:
		return cmp.Compare(a.Value, b.Value)
	case a.Off:
		return -1
	}
	return 1
}

func isList(field string) bool {
	return field == provider.WriteLabel || field == provider.WriteAssignee
}

func isMove(field string) bool { return field == provider.WriteState || field == provider.WriteStatus }

// unsentList returns what the tracker may lack of the card's labels or assignees.
func unsentList(card *tracker.Card, field string, values []string) (out []provider.Write) {
	var have []string
	for key, f := range card.Upstream.Facts {
		if !strings.HasPrefix(key, field+"/") || f.Value == "" {
			continue
		}
		if have = append(have, f.Value); !tracker.ContainsFold(values, f.Value) {
			out = append(out, provider.Write{Field: field, Value: f.Value, Off: true})
		}
	}
	for _, v := range values {
		if !tracker.ContainsFold(have, v) {
			out = append(out, provider.Write{Field: field, Value: v})
		}
	}
	for _, s := range card.Upstream.Sent {
		if s.Field == field && s.Until.IsZero() && !slices.ContainsFunc(out, func(w provider.Write) bool { return sameField(w, &s) }) {
			out = append(out, provider.Write{Field: field, Value: s.Value, Off: !tracker.ContainsFold(values, s.Value)})
		}
	}
	return out
}

// sameField reports whether both writes change the same label or assignee, or both the column.
func sameField(w provider.Write, s *tracker.Sent) bool {
	return w.Field == s.Field && (!isList(w.Field) || tracker.Fold(w.Value) == tracker.Fold(s.Value))
}

// Sending returns the tracker.Changer that notes a write on the card, before the request. It fails
// with ErrSent if Unsent no longer returns the write, and with ErrWriting. row is who writes.
// now is the time on the tracker's clock, because the tracker's reports have that.
func Sending(m Mapping, w provider.Write, row string, now time.Time) tracker.Changer {
	return func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if !slices.Contains(slices.Concat(Unsent(m, card), UnsentAssignees(card), UnsentLock(card)), w) {
			return nil, nil, ErrSent
		}
		up := &card.Upstream
		up.Sent = slices.DeleteFunc(up.Sent, func(s tracker.Sent) bool { return s.Waits && sameField(w, &s) })
		if slices.ContainsFunc(up.Sent, func(s tracker.Sent) bool { return holdsUp(&s, w, row, now) }) {
			return nil, nil, ErrWriting
		}
		for i := range up.Sent {
			if s := &up.Sent[i]; s.Until.IsZero() && sameField(w, s) {
				s.Until = now
			}
		}
		sent := sentOf(w)
		sent.Row = row
		sent.At = now
		up.Sent = append(up.Sent, sent)
		up.Sent = up.Sent[max(0, len(up.Sent)-SentMax):]
		return card, nil, nil
	}
}

// holdsUp reports whether a row's write has to wait for an earlier request without a response, which the tracker may
// still carry out. Such a request would reverse another value, and look like a person's change.
func holdsUp(earlier *tracker.Sent, w provider.Write, row string, now time.Time) bool {
	if isAnswered(earlier) || !sameField(w, earlier) || !now.Before(earlier.At.Add(window.Request)) {
		return false
	}
	byOtherRow := earlier.Until.IsZero() && earlier.Row != row
	return byOtherRow || !isWrite(w, earlier)
}

// NotSent returns the tracker.Changer that takes back what Sending has noted.
func NotSent(w provider.Write) tracker.Changer {
	return func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card == nil {
			return nil, nil, nil
		}
		card.Upstream.Sent = slices.DeleteFunc(card.Upstream.Sent, func(s tracker.Sent) bool { return s.Until.IsZero() && isWrite(w, &s) })
		return card, nil, nil
	}
}

// Waits returns the tracker.Changer that notes that the write has to wait for its turn.
func Waits(w provider.Write) tracker.Changer {
	return func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card == nil {
			return nil, nil, nil
		}
		for i := range card.Upstream.Sent {
			if s := &card.Upstream.Sent[i]; s.Until.IsZero() && isWrite(w, s) {
				s.Waits = true
			}
		}
		return card, nil, nil
	}
}

func isWrite(w provider.Write, s *tracker.Sent) bool {
	want := sentOf(w)
	sameValue := s.NotPlanned == want.NotPlanned && tracker.Fold(s.Value) == tracker.Fold(want.Value)
	return s.Field == w.Field && s.Off == w.Off && sameValue
}

// Sent returns the tracker.Changer that notes the tracker's response: the mirror has the change now.
func Sent(m Mapping, w provider.Write, result provider.Written) tracker.Changer {
	at := result.At
	return func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card == nil {
			return nil, nil, nil
		}
		up := &card.Upstream
		i := slices.IndexFunc(up.Sent, func(s tracker.Sent) bool { return s.Until.IsZero() && isWrite(w, &s) })
		if i < 0 {
			return nil, nil, nil // The tracker has reported the change already
		}
		up.Sent[i].At, up.Sent[i].Until = at, at
		key, value := factOf(w, &m, up, result.Added)
		if key != "" && !up.Facts[key].At.After(at) {
			noteFact(up, key, tracker.Fact{Value: value, At: at, Delivery: tracker.OwnWrite})
		}
		m.confirm(card, w)
		return card, m.dropReplaced(card, up.Sent[i], result.Replaced), nil
	}
}

// dropReplaced takes the labels or assignees that a write has replaced off the card, and returns the event, if it had any.
// They count as own writes, because the tracker reports their removal in the name of the token's owner.
func (m *Mapping) dropReplaced(card *tracker.Card, by tracker.Sent, replaced []provider.Named) *tracker.BoardEvent {
	before, up := card.Clone(), &card.Upstream
	remove := card.RemoveLabels
	if by.Field == provider.WriteAssignee {
		remove = card.RemoveAssignees
	}
	for _, l := range replaced {
		up.Sent = append(up.Sent, tracker.Sent{Field: by.Field, Value: l.Name, Off: true, Row: by.Row, At: by.At, Until: by.Until})
		if key := by.Field + "/" + l.ID; !up.Facts[key].At.After(by.At) {
			noteFact(up, key, tracker.Fact{At: by.At, Delivery: tracker.OwnWrite})
			remove([]string{l.Name})
		}
	}
	kind := tracker.KindOfChange(before, card)
	if kind == "" {
		return nil
	}
	event := tracker.EventOfChange(kind, before, card)
	event.Actor = provider.Person{Login: card.External.Provider, Bot: true}.Actor(m.HookID)
	event.WrittenFor = writtenFor(&by)
	return event
}

// writtenFor returns the id of the event whose row has made a write.
func writtenFor(s *tracker.Sent) string {
	eventID, _, _ := strings.Cut(s.Row, ">") // see trigger.HookEffectID
	return eventID
}

// factOf returns the field of the mirror that the write changes, and its new value. The key is empty
// if it is unknown.
func factOf(w provider.Write, m *Mapping, up *tracker.Upstream, added provider.Named) (key, value string) {
	switch {
	case w.Field == provider.WriteStatus:
		return m.statusKey(), w.Value
	case w.Field == provider.WriteState:
		return w.Field, strings.TrimPrefix(w.Value, stateOpen)
	case w.Field == provider.WriteLock:
		return fieldLock, lockValue(!w.Off)
	case w.Off:
		for key, f := range up.Facts {
			if strings.HasPrefix(key, w.Field+"/") && tracker.Fold(f.Value) == tracker.Fold(w.Value) {
				return key, ""
			}
		}
		return "", ""
	case added.ID == "":
		return "", ""
	}
	return w.Field + "/" + added.ID, added.Name
}

// writeOf returns the write that would change a field in this way.
func writeOf(key, from, to string) provider.Write {
	switch {
	case isLabel(key):
		return provider.Write{Field: provider.WriteLabel, Value: cmp.Or(to, from), Off: to == ""}
	case isListed(key):
		return provider.Write{Field: provider.WriteAssignee, Value: cmp.Or(to, from), Off: to == ""}
	case key == fieldState:
		return provider.Write{Field: provider.WriteState, Value: cmp.Or(to, stateOpen)}
	case key == fieldLock:
		return provider.Write{Field: provider.WriteLock, Off: to == ""}
	case isStatus(key):
		return provider.Write{Field: provider.WriteStatus, Value: to}
	}
	return provider.Write{Field: key, Value: to}
}

// isWritingStatus reports whether the card's status is being written to the tracker, or waits for that. Then a
// bot's move there does not move the card, because the write replaces it.
func (m *Mapping) isWritingStatus(card *tracker.Card, now time.Time) bool {
	return slices.ContainsFunc(card.Upstream.Sent, func(s tracker.Sent) bool {
		if s.Waits {
			return s.Field == provider.WriteStatus && now.Before(s.At.Add(window.WriteWait)) && len(m.Plan().UnsentMove(card)) > 0
		}
		return s.Field == provider.WriteStatus && s.Until.IsZero() && now.Before(s.At.Add(window.Request))
	})
}

// WasSent reports whether a change that was made at a time can be triggerd's own write. A closing may have either
// reason, because a history does not say.
func WasSent(card *tracker.Card, w provider.Write, at time.Time) bool {
	return sentAs(&card.Upstream, w, at) != nil
}

// sentAs returns the write that WasSent finds, or nil.
func sentAs(up *tracker.Upstream, w provider.Write, at time.Time) *tracker.Sent {
	sent := findSent(up, w, at, false)
	if sent == nil && w == writeOf(fieldState, "", stateClosed) {
		return findSent(up, writeOf(fieldState, "", stateNotPlanned), at, false)
	}
	return sent
}

// findSent returns triggerd's own write that a change can be, or nil. at is when the change was made,
// or, for a snapshot, by when.
func findSent(up *tracker.Upstream, w provider.Write, at time.Time, snapshot bool) *tracker.Sent {
	for i := range up.Sent {
		s := &up.Sent[i]
		until := cmp.Or(s.Until, s.At.Add(window.Request))
		if s.Until.IsZero() && snapshot {
			until = at
		}
		if !s.Waits && isWrite(w, s) && !at.Before(s.At.Add(-window.Skew)) && !at.After(until.Add(window.Skew)) {
			return s
		}
	}
	return nil
}

// StateKnownAt returns the time up to which the card's mirror knows whether its issue is closed.
func StateKnownAt(card *tracker.Card) time.Time {
	return duration.Later(card.Upstream.Facts[fieldState].At, card.Upstream.Seen).Truncate(time.Second)
}

// UnseenState returns the latest closing or reopening in a history if a person made it, and the card's
// mirror lacks it. Otherwise it returns nil.
func UnseenState(card *tracker.Card, history []provider.Action) *provider.Action {
	fact, since := card.Upstream.Facts[fieldState], StateKnownAt(card)
	history = slices.DeleteFunc(slices.Clone(history), func(a provider.Action) bool {
		return a.Kind != provider.Closed && a.Kind != provider.Reopened || a.At.Before(since)
	})
	if len(history) == 0 {
		return nil
	}
	last := &history[len(history)-1]
	w := provider.Write{Field: provider.WriteState, Value: stateOpen}
	if last.Kind == provider.Closed {
		w.Value = stateClosed
	}
	differs := w.Value != cmp.Or(fact.Value, stateOpen)
	undone := len(history) > 1 && last.At.After(fact.At.Add(window.Skew))
	if last.By.Bot || WasSent(card, w, last.At) || !differs && !undone {
		return nil
	}
	return last
}
