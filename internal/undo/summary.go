package undo

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/service/history"
	"github.com/triggerd/triggerd/internal/wording"
)

// Summary is what one step of an undo has done, or would do. Add sums up the steps.
type Summary struct {
	Since     time.Time `json:"since" doc:"the beginning of the period. Use it to repeat the undo"`
	LogBegins time.Time `json:"log_begins,omitempty,omitzero" doc:"set if the events before this time have expired"`
	Next      string    `json:"next,omitempty" doc:"repeat the call with this in the parameter continue, until it is absent. Each response counts and lists only its own step"`
	Percent   int       `json:"percent" doc:"how much of the period is handled"`

	Paused    bool `json:"paused,omitempty" doc:"the undo pauses the trigger"`
	Discarded int  `json:"discarded" doc:"unsent actions, without those that a worker discarded first. A dry run counts none"`

	Cards     int         `json:"cards" doc:"the number of restored cards"`
	Restored  []CardValue `json:"restored,omitempty"`
	CardsLeft int         `json:"cards_left" doc:"the number of cards with a value that is left"`
	Left      []CardValue `json:"left,omitempty"`

	Comments  int        `json:"comments" doc:"the trigger's comments, which stay"`
	Created   int        `json:"created" doc:"the cards that the trigger created, which stay"`
	Launches  int        `json:"launches" doc:"the launches that its changes caused, which stay"`
	Reactions []Reaction `json:"reactions,omitempty" doc:"the other triggers that its changes fired"`
}

// CardValue is a value of a card that the trigger has changed.
type CardValue struct {
	Card   string `json:"card"`
	Field  string `json:"field" enum:"column,label,assignee,due,lock"`
	Before string `json:"before,omitempty" doc:"the value before the trigger's change, if there was one"`
	After  string `json:"after,omitempty" doc:"the value after the trigger's change, if there was one"`
	Why    string `json:"why,omitempty" doc:"why the value is left"`
}

// Reaction is what another trigger has done because of the changes.
type Reaction struct {
	Trigger  string `json:"trigger"`
	Actions  int    `json:"actions,omitempty"`
	Launches int    `json:"launches,omitempty"`
	Command  string `json:"command,omitempty" doc:"the command that undoes its actions"`
}

// Add adds the next step.
func (s *Summary) Add(step *Summary) {
	s.Since = step.Since
	s.LogBegins = cmp.Or(s.LogBegins, step.LogBegins)
	s.Next = step.Next
	s.Percent = step.Percent
	s.Paused = s.Paused || step.Paused
	s.Discarded += step.Discarded
	s.Comments += step.Comments
	s.Created += step.Created
	s.addCards(step)
	for _, r := range step.Reactions {
		s.addReaction(r)
	}
}

func (s *Summary) addCards(more *Summary) {
	s.Cards += more.Cards
	s.CardsLeft += more.CardsLeft
	s.Restored = append(s.Restored, more.Restored...)
	s.Left = append(s.Left, more.Left...)
}

// leave lists a value in the summary of one card.
func (s *Summary) leave(v CardValue, why string) {
	v.Why = why
	s.CardsLeft = 1
	s.Left = append(s.Left, v)
}

func (s *Summary) addReaction(r Reaction) {
	if r.Actions+r.Launches == 0 {
		return
	}
	i, found := slices.BinarySearchFunc(s.Reactions, r, func(a, b Reaction) int { return cmp.Compare(a.Trigger, b.Trigger) })
	if !found {
		s.Reactions = slices.Insert(s.Reactions, i, Reaction{Trigger: r.Trigger})
	}
	s.Launches += r.Launches
	s.Reactions[i].Launches += r.Launches
	s.Reactions[i].Actions += r.Actions
	if r.Actions > 0 {
		s.Reactions[i].Command = s.Command(r.Trigger)
	}
}

// Absolute returns the beginning of the period as a value of --since.
func (s *Summary) Absolute() string { return s.Since.UTC().Format(time.RFC3339Nano) }

// Command returns the command that undoes a trigger for the same period.
func (s *Summary) Command(name string) string {
	return "triggerd triggers undo " + name + " --since " + s.Absolute()
}

// Plan describes a dry run in sentences.
func (s *Summary) Plan(name string) []string {
	lines := []string{"Undo would restore " + wording.Plural(s.Cards, "card") + s.leftClause("leave") + "."}
	if s.Paused {
		lines = append(lines, "It first pauses "+name+", ends its sweep, and discards its due actions.")
	}
	return append(lines, s.limits()...)
}

// Result describes an undo in sentences.
func (s *Summary) Result(name string) []string {
	lines := []string{"Restored " + wording.Plural(s.Cards, "card") + s.leftClause("left") + "."}
	if s.Discarded > 0 {
		lines = append(lines, "Discarded "+wording.Plural(s.Discarded, "unsent action")+".")
	}
	if s.Paused {
		lines = append(lines, "The trigger "+name+" is paused. Correct it before you resume it.")
	}
	return append(lines, s.limits()...)
}

func (s *Summary) leftClause(verb string) string {
	if s.CardsLeft == 0 {
		return ""
	}
	return fmt.Sprintf(", and %s some changes on %s", verb, wording.Plural(s.CardsLeft, "card"))
}

func (s *Summary) limits() (lines []string) {
	if stay := slices.Concat(some(s.Comments, "comment"), some(s.Created, "created card"), some(s.Launches, "launch")); len(stay) > 0 {
		lines = append(lines, "These stay: "+strings.Join(stay, ", ")+".")
	}
	if !s.LogBegins.IsZero() {
		lines = append(lines, "Events before "+s.LogBegins.UTC().Format(time.RFC3339)+" have expired, so earlier changes can't be undone.")
	}
	return lines
}

// some returns a count with its noun, or nothing for zero.
func some(n int, noun string) []string {
	if n == 0 {
		return nil
	}
	return []string{wording.Plural(n, noun)}
}

// Sentence says what the trigger did.
func (r Reaction) Sentence() string {
	did := slices.Concat(some(r.Actions, "action"), some(r.Launches, "launch"))
	return "The trigger " + r.Trigger + " reacted with " + strings.Join(did, " and ") + "."
}

// Reversal says how the value is restored: "remove the label stale".
func (v CardValue) Reversal() string {
	noun := v.Field
	if v.Field == history.Due {
		noun = "due date"
	}
	switch {
	case v.Field == history.Column:
		return "move from " + v.After + " back to " + v.Before
	case v.Field == history.Lock:
		return wording.SetsLock(v.Before)
	case v.Before == "":
		return "remove the " + noun + " " + v.After
	}
	return "restore the " + noun + " " + v.Before
}
