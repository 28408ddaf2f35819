package main

import (
	"slices"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// card is the application's own document.
type card struct {
	ID        bson.ObjectID   `bson:"_id"`
	Team      bson.ObjectID   `bson:"team"`
	Title     string          `bson:"title"`
	Column    string          `bson:"column"`
	Labels    []string        `bson:"labels,omitempty"`
	Assignees []bson.ObjectID `bson:"assignees,omitempty"`
	Due       time.Time       `bson:"due,omitempty"`
}

// state returns the card's values as triggerd has them: ids are text, and the due date is a day in UTC.
func (c *card) state() *tracker.CardState {
	state := &tracker.CardState{Column: c.Column, Labels: c.Labels}
	for _, person := range c.Assignees {
		state.Assignees = append(state.Assignees, person.Hex())
	}
	if !c.Due.IsZero() {
		state.Due = c.Due.UTC().Format(time.DateOnly)
	}
	return state
}

// updateFor returns the update that stores a result, and the assignees that the application refuses.
// The update has only the fields that differ, so the card's other values keep their types and their times.
func (c *card) updateFor(result *trigger.LaunchState) (update bson.M, refused []string, err error) {
	own := c.state()
	set := bson.M{}
	update = bson.M{"$set": set}
	if result.Column != own.Column {
		set["column"] = result.Column
	}
	if !sameItems(result.Labels, own.Labels) {
		set["labels"] = result.Labels
	}
	if !sameItems(result.Assignees, own.Assignees) {
		set["assignees"], refused = objectIDs(result.Assignees)
	}
	switch result.Due {
	case own.Due:
	case "":
		update["$unset"] = bson.M{"due": ""}
	default:
		set["due"], err = c.dueOn(result.Due)
	}
	return update, refused, err
}

// changeBetween returns the change that turns one state into another.
func changeBetween(from, to *tracker.CardState) (change tracker.CardChange, differs bool) {
	change = tracker.CardChange{
		AddLabels: without(to.Labels, from.Labels), RemoveLabels: without(from.Labels, to.Labels),
		Assign: without(to.Assignees, from.Assignees), Unassign: without(from.Assignees, to.Assignees),
	}
	if to.Column != from.Column {
		change.Move = to.Column
	}
	if to.Due != from.Due {
		change.Due = &to.Due
	}
	sameLists := sameItems(from.Labels, to.Labels) && sameItems(from.Assignees, to.Assignees)
	return change, !sameLists || change.Move != "" || change.Due != nil
}

func without(items, excluded []string) []string {
	return slices.DeleteFunc(slices.Clone(items), func(item string) bool { return slices.Contains(excluded, item) })
}

// dueOn returns the card's time of day on another day.
func (c *card) dueOn(day string) (time.Time, error) {
	midnight, err := time.Parse(time.DateOnly, day)
	timeOfDay := c.Due.Sub(c.Due.Truncate(24 * time.Hour))
	return midnight.Add(timeOfDay), err
}

func objectIDs(texts []string) (ids []bson.ObjectID, invalid []string) {
	ids = []bson.ObjectID{}
	for _, text := range texts {
		if id, err := bson.ObjectIDFromHex(text); err == nil {
			ids = append(ids, id)
		} else {
			invalid = append(invalid, text)
		}
	}
	return ids, invalid
}

func sameItems(a, b []string) bool {
	return slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
}
