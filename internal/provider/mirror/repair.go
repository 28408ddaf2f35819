package mirror

import (
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// unknownSetter has set what a repair adds to a card. The account has no hook, so no look-up makes it trusted.
var unknownSetter = tracker.Account{Login: "unknown", Presumed: tracker.Outsider}

// Repair returns the tracker.Changer that merges a snapshot without reporting a person's change: its event is that of
// an import. Polls still list the issues that were updated from polledUntil on, so those are left to them.
func Repair(m Mapping, snapshot *Change, polledUntil time.Time) tracker.Changer {
	return func(was *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if was == nil || m.changedSince(was, snapshot, polledUntil) {
			return nil, nil, nil
		}
		return ImportAgain(m, snapshot, polledUntil)(was, now)
	}
}

// ImportAgain is Repair for a snapshot from before a new connection. It also applies if triggerd has just written to the
// issue, because a poll would report the snapshot's changes as news.
func ImportAgain(m Mapping, snapshot *Change, oldUntil time.Time) tracker.Changer {
	return func(was *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if was == nil || was.BoardID != m.BoardID {
			return nil, nil, nil
		}
		d := *snapshot
		d.Issue.Author.Presumed = was.Author.Presumed
		d.Issue.Attachments = nil
		card, _, err := Merge(m, &d)(was.Clone(), now)
		if err != nil {
			return nil, nil, err
		}
		if card == nil {
			card = was.Clone()
		}
		if len(m.Plan().UnsentMove(was)) > 0 {
			card.ColumnID = was.ColumnID
			card.Upstream.Confirmed.Move = was.Upstream.Confirmed.Move
		}
		if !m.changedSince(was, snapshot, oldUntil) {
			(&merge{Mapping: m, d: &d, card: card, now: now}).converge(oldUntil)
		}
		if reflect.DeepEqual(withoutTimes(was), withoutTimes(card)) {
			return nil, nil, nil
		}
		markAdditions(was, card)
		keepPlanningSetters(was, card)
		return card, m.repaired(was, card), nil
	}
}

// changedSince reports whether the snapshot or the card's mirror knows of a change at a time or later.
func (m *Mapping) changedSince(card *tracker.Card, snapshot *Change, since time.Time) bool {
	fields, _ := (&merge{Mapping: *m, d: snapshot, card: card}).fields()
	for key := range fields {
		if !card.Upstream.Facts[key].At.Before(since) {
			return true
		}
	}
	return !snapshot.Issue.UpdatedAt.Before(since)
}

// withoutTimes returns a copy of a card whose mirror has only values. A newer time is not worth a write.
func withoutTimes(card *tracker.Card) *tracker.Card {
	out := card.Clone()
	out.Upstream.Seen = time.Time{}
	out.Upstream.Facts = make(map[string]tracker.Fact)
	for key, f := range card.Upstream.Facts {
		if f.Value != "" {
			out.Upstream.Facts[key] = tracker.Fact{Value: f.Value}
		}
	}
	return out
}

// markAdditions records that nobody is known to have set the card's new labels and assignees (W15, outsiders). They
// are quiet, so that a late report of who set them still fires.
func markAdditions(was, card *tracker.Card) {
	for _, key := range slices.Sorted(maps.Keys(card.Upstream.Facts)) {
		f := card.Upstream.Facts[key]
		if !isListed(key) || f.Value == "" || was.Upstream.Facts[key].Value != "" || new(merge).hasValue(was, key, f.Value) {
			continue
		}
		markAddition(card, key)
	}
}

func markAddition(card *tracker.Card, key string) {
	f := card.Upstream.Facts[key]
	f.Quiet = true
	card.Upstream.Facts[key] = f
	card.Setters = append(card.Setters, tracker.Setter{Setting: settingOf(key, f.Value), Account: unknownSetter})
}

// keepPlanningSetters keeps the setter of a milestone, type or priority. Its issue was not updated, so it was renamed.
func keepPlanningSetters(was, card *tracker.Card) {
	for _, field := range tracker.PlanningFields() {
		if from, to := *was.Planning.Field(field), *card.Planning.Field(field); from != to {
			keepSetter(card, tracker.Setting{Field: field, Value: from}, tracker.Setting{Field: field, Value: to})
		}
	}
}

// repaired returns the event for a change that has updated no issue; nil if only the mirror has changed.
func (m *Mapping) repaired(was, card *tracker.Card) *tracker.BoardEvent {
	if was.LacksPlanning() { // learning those fields is no change, and timers that read them have their rows
		was = was.Clone()
		was.Planning = card.Planning
		was.OpenedAt = card.OpenedAt
	}
	if was.Body == card.Body && reflect.DeepEqual(was.Snapshot(), card.Snapshot()) {
		return nil
	}
	change := tracker.EventOfChange(tracker.KindImported, was, card)
	return &tracker.BoardEvent{
		Kind: tracker.KindImported, Actor: Importer(m.HookID), Before: was.Snapshot(),
		FromColumn: change.FromColumn, ToColumn: change.ToColumn, Added: change.Added, Removed: change.Removed,
	}
}

// Importer returns the actor of a hook's imports and repairs.
func Importer(hookID string) tracker.Actor {
	return tracker.Actor{Kind: tracker.ActorSystem, ID: "import", Via: "hook:" + hookID}
}

// IsOpen reports whether a card's issue was open when the tracker last reported it.
func IsOpen(card *tracker.Card) bool { return card.Upstream.Facts[fieldState].Value == "" }
