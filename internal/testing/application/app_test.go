package application

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"
)

// This file is the application. It knows triggerd only by the JSON of changes and launches.

// values are what both copies of a card have.
type values struct {
	Column    string   `json:"column"`
	Labels    []string `json:"labels,omitempty"`
	Assignees []string `json:"assignees,omitempty"`
	Due       string   `json:"due,omitempty"`
}

// sorted returns the values with sorted sets, which are nil if they are empty.
func (v values) sorted() values {
	v.Labels = edited(v.Labels, nil, nil)
	v.Assignees = edited(v.Assignees, nil, nil)
	return v
}

type wholeCard struct {
	Board       string `json:"board"`
	Title       string `json:"title"`
	DisplayName string `json:"display_name,omitempty"`
	values
	Locked *bool `json:"locked,omitempty"`
	// ActiveAt is set in the import of a repair.
	ActiveAt time.Time `json:"active_at,omitzero"`
}

// sentState is the application's card after a change.
type sentState struct {
	values
	Locked bool `json:"locked,omitempty"`
}

type change struct {
	Key          string     `json:"key"`
	Version      int64      `json:"version"`
	Actor        string     `json:"actor,omitempty"`
	Create       *wholeCard `json:"create,omitempty"`
	Import       *wholeCard `json:"import,omitempty"`
	Delete       bool       `json:"delete,omitempty"`
	Board        string     `json:"board,omitempty"`
	Move         string     `json:"move,omitempty"`
	AddLabels    []string   `json:"add_labels,omitempty"`
	RemoveLabels []string   `json:"remove_labels,omitempty"`
	Assign       []string   `json:"assign,omitempty"`
	Unassign     []string   `json:"unassign,omitempty"`
	Title        string     `json:"title,omitempty"`
	Comment      string     `json:"comment,omitempty"`
	Due          string     `json:"due,omitempty"`
	RemoveDue    bool       `json:"remove_due,omitempty"`
	Locked       *bool      `json:"locked,omitempty"`
	Bulk         string     `json:"bulk,omitempty"`
	State        *sentState `json:"state,omitempty"`
}

// passesGaps reports whether the change applies at any higher version.
func (c *change) passesGaps() bool { return c.Import != nil || c.Delete }

// repairs reports whether the change is the import of a repair.
func (c *change) repairs() bool { return c.Import != nil && !c.Import.ActiveAt.IsZero() }

// lockAfter returns whether a card is locked after the change.
func (c *change) lockAfter(locked bool) bool {
	switch {
	case c.Locked != nil:
		return *c.Locked
	case c.Import != nil && c.Import.Locked != nil:
		return *c.Import.Locked
	}
	return locked
}

type state struct {
	Key          string
	Version, Rev int64
	Locked       bool
	values
}

type card struct {
	state
	board  string
	title  string
	exists bool
	// updatedAt is the time of the latest change, apart from results and repairs.
	updatedAt time.Time
}

type feedLaunch struct {
	State   *state
	Comment *struct {
		ID, By, Text string
		Mentions     []string
	}
}

type app struct {
	mu sync.Mutex
	// cards also has the versions of deleted cards.
	cards map[string]card
	// comments has the texts that the feed has sent, by id.
	comments map[string]string
	// boards is nil unless the application declares its boards. Such an application also sends `state`, and refuses
	// results that don't fit its boards.
	boards map[string]boardChange
	// refusals are committed, and have yet to be sent.
	refusals []change
}

func newApp() *app { return &app{cards: make(map[string]card), comments: make(map[string]string)} }

func (a *app) card(key string) card {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.cards[key]
}

// receive stores a launch of the feed.
func (a *app) receive(body string) error {
	var launch feedLaunch
	if err := json.Unmarshal([]byte(body), &launch); err != nil || launch.State == nil {
		return err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if launch.Comment != nil {
		a.comments[launch.Comment.ID] = launch.Comment.Text
	}
	if have := a.cards[launch.State.Key]; have.Version == launch.State.Version && have.Rev < launch.State.Rev {
		own := have.state
		have.state = *launch.State
		a.cards[have.Key] = have
		if refusal, refuses := a.refusal(own, have); refuses {
			a.refusals = append(a.refusals, a.commitLocked(refusal))
		}
	}
	return nil
}

// commit applies a change to the application's card, and gives the change its version. An import gets the card's values.
func (a *app) commit(c change) change {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.commitLocked(c)
}

func (a *app) commitLocked(c change) change {
	next := a.cards[c.Key]
	c.Version = max(c.Version, next.Version+1)
	updatedAt := time.Now()
	if c.repairs() {
		updatedAt = next.updatedAt
	}
	switch {
	case c.Create != nil:
		next = card{state: state{values: c.Create.values}, board: c.Create.Board, title: c.Create.Title}
	case c.Import != nil && next.Column == "":
		next = card{state: state{values: c.Import.values}, board: c.Import.Board, title: c.Import.Title}
	case c.Import != nil:
		c.Import = &wholeCard{Board: next.board, Title: next.title, values: next.values, Locked: c.Import.Locked, ActiveAt: c.Import.ActiveAt}
	}
	if c.Board != "" {
		next.board = c.Board
	}
	if c.Move != "" {
		next.Column = c.Move
	}
	if c.Title != "" {
		next.title = c.Title
	}
	if c.Due != "" || c.RemoveDue {
		next.Due = c.Due
	}
	next.Locked = c.lockAfter(next.Locked)
	next.Labels = edited(next.Labels, c.AddLabels, slices.Concat(c.RemoveLabels, a.boards[next.board].rivalsOf(c.AddLabels)))
	next.Assignees = edited(next.Assignees, c.Assign, c.Unassign)
	next.Key = c.Key
	next.Version = c.Version
	next.Rev = 0
	next.exists = !c.Delete
	next.updatedAt = updatedAt
	a.cards[c.Key] = next
	if a.boards != nil {
		c.State = &sentState{values: next.values, Locked: next.Locked}
	}
	return c
}

// repair commits the import of a card after a restore, or its deletion. Its version is above those of both sides.
func (a *app) repair(key string) change {
	have := a.card(key)
	c := change{Key: key, Version: time.Now().UnixMilli(), Delete: !have.exists}
	if have.exists {
		c.Import = &wholeCard{Locked: &have.Locked, ActiveAt: have.updatedAt}
	}
	return a.commit(c)
}

// backUp returns a function that restores the cards as they are now.
func (a *app) backUp() (restore func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	cards := maps.Clone(a.cards)
	return func() {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.cards = cards
	}
}

// edited returns a new sorted set, which is nil if it is empty.
func edited(names, added, removed []string) []string {
	kept := slices.DeleteFunc(slices.Concat(names, added), func(name string) bool { return slices.Contains(removed, name) })
	return slices.Compact(slices.Sorted(slices.Values(kept)))
}

func newCard(column string, labels ...string) *wholeCard {
	return &wholeCard{Board: "work", Title: "Fix the login", values: values{Column: column, Labels: labels}}
}

func pick(r *rand.Rand, choices ...string) string { return choices[r.IntN(len(choices))] }

// work commits something that a person or a job does to a card.
func (a *app) work(r *rand.Rand, key string) change {
	c := change{Key: key, Actor: pick(r, "u1", "u2", "", "bot:sync")}
	have := a.card(key)
	column := pick(r, "todo", "ready", "review", "done")
	switch n := r.IntN(20); {
	case have.Version == 0 && n < 14:
		c.Create = newCard(column)
	case !have.exists, n == 0:
		c.Import = newCard(column, "bug")
	case n == 1:
		c.Delete = true
	case n == 2: // an empty change
	case n == 3:
		c.Title = fmt.Sprint("Title ", have.Version)
	case n == 4:
		c.Assign = []string{pick(r, "u1", "u2")}
	case n == 5:
		c.Unassign = []string{pick(r, "u1", "u2")}
	case n < 8:
		c.RemoveLabels = []string{pick(r, "ai", "bug", "stale")}
	case n < 11:
		c.Comment = fmt.Sprint(pick(r, "/go ", "Comment "), have.Version)
	case n < 14:
		c.AddLabels = []string{pick(r, "ai", "bug")}
	case n < 15:
		c.Move = column
		c.AddLabels = []string{"ai"}
	default:
		c.Move = column
	}
	return a.commit(c)
}
