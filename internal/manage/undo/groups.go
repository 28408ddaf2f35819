package undo

import (
	"maps"
	"slices"

	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The labels of a group are one value. So a change of any of them covers the earlier changes of all (A5, undo).
// The same holds for the assignees on a board that allows only one.

// split is splitLatest for a value of a card on a board. coveredBy is the origin of the latest change that is not
// selected; it may be nil.
func (l ledger) split(k key, on *tracker.Board, selected selection) (rest, own []change, coveredBy *trigger.Event) {
	changes := l[k]
	rest, _ = splitLatest(changes, selected)
	var latest change
	if len(rest) > 0 {
		latest = rest[len(rest)-1]
	}
	for _, other := range l.groupOf(k, on) {
		others, _ := splitLatest(l[other], selected)
		if n := len(others); n > 0 && (latest.event == nil || others[n-1].event.CardRev > latest.event.CardRev) {
			latest = others[n-1]
		}
	}
	n := len(rest)
	for latest.event != nil && n < len(changes) && changes[n].event.CardRev < latest.event.CardRev {
		n++
	}
	return changes[:n], changes[n:], latest.origin
}

// groupOf returns the changed labels or assignees of a value's group.
func (l ledger) groupOf(k key, on *tracker.Board) (keys []key) {
	if k.Field == history.Assignee && on.HasOneAssignee() {
		return slices.DeleteFunc(slices.Collect(maps.Keys(l)), func(other key) bool { return other.Field != history.Assignee })
	}
	if k.Field != history.Label {
		return nil
	}
	group := on.GroupOf(k.Name)
	for other := range l {
		if other.Field == history.Label && tracker.ContainsFold(group, other.Name) {
			keys = append(keys, other)
		}
	}
	return keys
}
