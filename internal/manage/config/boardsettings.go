package config

import (
	"maps"
	"slices"

	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// This file applies a declared board's time_zone, one_assignee and label groups to a trigger that is saved.

// takeZone gives a trigger its board's time zone when the trigger first needs a zone, and names none. The trigger then
// keeps that zone, so that applying its file again changes nothing.
func (r *References) takeZone(was, s *trigger.Subscription, namesZone bool) {
	switch {
	case !s.UsesZone():
		s.ZoneFromBoard = false
	case namesZone:
		s.ZoneFromBoard = was.ZoneFromBoard && s.On.Zone == was.On.Zone
	case was.ZoneFromBoard:
		s.On.Zone = was.On.Zone
	case !was.UsesZone():
		if zone := declared.Zone(r.boardsOf(s)); zone != "" && zone != "UTC" {
			s.On.Zone = zone
			s.ZoneFromBoard = true
		}
	}
}

// boardsOf returns a trigger's board, or all boards if the trigger names none. It leaves out the retired ones.
func (r *References) boardsOf(s *trigger.Subscription) []*tracker.Board {
	return slices.DeleteFunc(slices.Collect(maps.Values(r.Boards)), func(b *tracker.Board) bool {
		return b.IsRetired() || (s.On.BoardID != "" && b.ID != s.On.BoardID)
	})
}

// checkOneAssignee rejects an action that assigns several people, if each of the trigger's boards allows only one. A
// list from before the board's change stays, so that it blocks no file and no other edit.
func (r *References) checkOneAssignee(was, s *trigger.Subscription) (found []tracker.FieldError) {
	stored := maps.Collect(was.Actions())
	allowsSeveral := func(b *tracker.Board) bool { return !b.HasOneAssignee() }
	for path, a := range s.Actions() {
		isStored := stored[path] != nil && slices.Equal(stored[path].Assign, a.Assign) && was.On.BoardID == s.On.BoardID
		if len(a.Assign) <= 1 || isStored {
			continue
		}
		if boards := r.boardsOf(s); len(boards) > 0 && !slices.ContainsFunc(boards, allowsSeveral) {
			found = append(found, tracker.FieldError{Field: path + ".assign", Want: "a card can have only one assignee: choose one person"})
		}
	}
	return found
}

// checkLabelGroups rejects an action that adds several labels of one group, of which a card would keep only the last.
// A stored list stays, as in checkOneAssignee.
func (r *References) checkLabelGroups(was, s *trigger.Subscription) (found []tracker.FieldError) {
	stored := maps.Collect(was.Actions())
	boards := r.boardsOf(s)
	for path, a := range s.Actions() {
		isStored := stored[path] != nil && slices.Equal(stored[path].AddLabels, a.AddLabels) && was.On.BoardID == s.On.BoardID
		dropsOne := func(b *tracker.Board) bool {
			return len(b.WithGroups(tracker.Edit{AddLabels: a.AddLabels}).AddLabels) < len(a.AddLabels)
		}
		if !isStored && slices.ContainsFunc(boards, dropsOne) {
			found = append(found, tracker.FieldError{Field: path + ".add_labels", Want: "a card can have only one label of a group: choose one of them"})
		}
	}
	return found
}
