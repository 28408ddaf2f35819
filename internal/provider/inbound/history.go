package inbound

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// A report's events follow the order of the item's history (T12, comments in order). The changes of the issue's fields are
// in that order already. This file puts all other entries between them.

// entry is a comment, a part of a pull request, or minor activity.
type entry struct {
	tracker.Entry
	// apply may be repeated. It returns the card as it is afterwards.
	apply func(context.Context, *tracker.Card) (*tracker.Card, error)
	// beforeClose is as in mirror.PullEntry.
	beforeClose bool
	// needsClose is set if the entry has no effect until the card is closed. It is repeated after each change.
	needsClose bool
	// beforeSnapshot is set if the entry is no news once the card has the report's snapshot.
	beforeSnapshot bool
	// needsSnapshot is set if the entry's conditions have to see a new body. No history says when a body was edited.
	needsSnapshot bool
}

// precedes reports whether the entry is applied before a change. What only a snapshot shows has no time, and comes as
// early as it can, so that conditions on the entry see it.
func (e *entry) precedes(d *mirror.Change) bool {
	switch {
	case e.At.IsZero():
		return true
	case d.Action == "":
		return e.beforeClose || e.beforeSnapshot
	case d.Action == provider.Closed && e.beforeClose:
		return true
	}
	return d.Follows(e.Entry)
}

// inOrder merges lists of entries. Entries with the same place keep their order.
func inOrder(lists ...[]entry) []entry {
	all := slices.Concat(lists...)
	slices.SortStableFunc(all, func(x, y entry) int { return mirror.CompareEntries(x.Entry, y.Entry) })
	return all
}

// otherEntries returns the parts of a pull request and the minor activity, as far as they overtake nothing that is left
// to a later report. The arguments are those of a plan, and its result.
func (a *applier) otherEntries(card *tracker.Card, deleted time.Time, changes []*mirror.Change) []entry {
	withheld := a.withheldSince(changes)
	ofPull := a.pullEntries
	closes := a.report.Issue.Closed && len(changes) > 0 // which needs to know of the merge
	if a.news != nil && !closes {
		ofPull = entriesBefore(entriesBefore(ofPull, withheld), a.news.Withheld)
	}
	return slices.Concat(ofPull, entriesBefore(a.minorActivity(card, deleted), withheld))
}

// applyEntriesBefore applies the entries that precede a change in a history. Their events stay on the card, so that
// nothing acts before the card has the later changes. card may be nil.
func (a *applier) applyEntriesBefore(ctx context.Context, card *tracker.Card, d *mirror.Change) error {
	if card == nil || a.news == nil {
		return nil
	}
	count := len(a.entries)
	for count > 0 && !a.entries[count-1].precedes(d) {
		count--
	}
	waiting := slices.IndexFunc(a.entries[:count], func(e entry) bool { return e.needsSnapshot })
	if waiting >= 0 && !slices.ContainsFunc(a.entries[waiting:count], func(e entry) bool { return e.beforeClose }) {
		count = waiting
	}
	due := a.entries[:count]
	a.entries = a.entries[count:]
	for _, e := range due {
		if e.needsClose {
			a.entries = slices.Concat([]entry{e}, a.entries)
		}
	}
	a.amidChanges = true
	defer func() { a.amidChanges = false }()
	return applyEntries(ctx, card, due)
}

// applyEntries stops if the card is nil, or is deleted meanwhile.
func applyEntries(ctx context.Context, card *tracker.Card, entries []entry) (err error) {
	for _, e := range entries {
		if card == nil || card.Deleted {
			break
		}
		if card, err = e.apply(ctx, card); err != nil {
			return err
		}
	}
	return nil
}

// withheldSince returns the time of the first change that a poll leaves to its webhook or to the next poll, or zero.
func (a *applier) withheldSince(changes []*mirror.Change) time.Time {
	if a.news == nil || a.news.Until.IsZero() || len(changes) > 0 {
		return time.Time{}
	}
	for _, action := range a.history {
		if action.At.After(a.news.Until) {
			return action.At
		}
	}
	return time.Time{}
}

// entriesBefore returns the entries before a time; all if the time is zero.
func entriesBefore(entries []entry, limit time.Time) []entry {
	return slices.DeleteFunc(entries, func(e entry) bool { return !limit.IsZero() && !e.At.Before(limit) })
}

// momentAfter returns the moment of an entry that, without an id, counts as the last of its second.
func (a *applier) momentAfter(place tracker.Entry) mirror.Moment {
	if place.Seq == 0 && !place.At.IsZero() {
		place.At = place.At.Truncate(time.Second).Add(time.Second - time.Nanosecond)
	}
	return mirror.Moment{Entry: place, History: a.history, Mapping: a.m}
}

// writeEntry writes what next makes of a card. The event gets the card as it was at a moment, unless that is zero.
func (a *applier) writeEntry(ctx context.Context, cardID string, moment mirror.Moment, next tracker.Changer) (tracker.Changed, error) {
	write := a.Board.Edit
	if a.amidChanges {
		write = a.Board.Change
	}
	changed, err := write(ctx, a.Hook.TenantID, cardID, func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card, event, err := next(card, now)
		if event == nil {
			return card, nil, err
		}
		event.FollowsMinor = !event.OccurredAt.IsZero() && event.OccurredAt.Before(a.oldUntil)
		if event.Actor.Kind == tracker.ActorBot { // the change may have followed from a launch
			event.Cause, err = rows.InheritedCause(ctx, a.Store, card.TenantID, card.BoardID, card.ID, now)
		}
		if err == nil && !moment.At.IsZero() {
			err = a.rewind(ctx, card, event, moment)
		}
		return card, event, err
	})
	a.unrelayed = a.unrelayed || (a.amidChanges && changed.Event != nil)
	return changed, err
}
