package undo

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Summary is what one step of an undo has done, or would do. Add sums up the steps.
type Summary struct {
	// ForMember selects the words of the sentences. The reader of the summary sets it.
	ForMember bool `json:"-"`

	Since        time.Time `json:"since" doc:"the beginning of the period. Use it to repeat the undo"`
	LogBegins    time.Time `json:"log_begins,omitempty,omitzero" doc:"set if the events before this time have expired"`
	LatestChange time.Time `json:"latest_change,omitempty,omitzero" doc:"if the trigger has changed nothing in the period: the time of its latest change"`
	Next         string    `json:"next,omitempty" doc:"repeat the call with this in the parameter continue, until it is absent. Each response counts and lists only its own step"`
	Percent      int       `json:"percent" doc:"how much of the period is handled"`

	Restricted bool  `json:"restricted,omitempty" doc:"the undo is only for some cards"`
	Paused     bool  `json:"paused,omitempty" doc:"the undo pauses the trigger"`
	OnlySends  bool  `json:"only_sends,omitempty" doc:"the trigger has a bot instead of a do, and an undo can't revert what a bot does"`
	Discarded  int   `json:"discarded" doc:"the trigger's unsent actions. A dry run counts none"`
	Ended      Ended `json:"ended,omitempty,omitzero" doc:"the unsent work that the undone changes have caused"`
	Unmatched  int   `json:"unmatched,omitempty" doc:"the cards whose changes no replica has matched yet. Triggers can still react to those: repeat the undo later"`

	Cards       int               `json:"cards" doc:"the number of restored cards"`
	Restored    []CardValue       `json:"restored,omitempty"`
	CardsLeft   int               `json:"cards_left" doc:"the number of cards with a value that is left"`
	Left        []CardValue       `json:"left,omitempty"`
	Titles      map[string]string `json:"titles,omitempty" doc:"the titles of the cards in restored, left and created_cards"`
	Corrections int               `json:"corrections,omitempty" doc:"the cards that get the comment"`

	Answered        int    `json:"answered,omitempty" doc:"the reopened cards that lose their warning's label, as after a person's reopening"`
	CloseAgain      int    `json:"close_again,omitempty" doc:"the reopened issues that still match the trigger"`
	CloseAgainAfter string `json:"close_again_after,omitempty" doc:"how long the trigger waits before it closes those again. Absent for a sweep"`

	CreatedCards []string `json:"created_cards,omitempty" doc:"the names of the cards that created counts"`

	Comments  int        `json:"comments" doc:"the trigger's posted comments, which stay"`
	Created   int        `json:"created" doc:"the cards that the trigger created, which stay"`
	Launches  int        `json:"launches" doc:"the launches that its changes caused, which stay"`
	Reactions []Reaction `json:"reactions,omitempty" doc:"the other triggers that its changes fired"`
	Canceled  []string   `json:"canceled,omitempty" doc:"the launches that the undone changes have canceled or stopped. They can be rerun"`
	Released  []string   `json:"released,omitempty" doc:"the launches that began because its changes finished a blocker. Several steps may list the same one"`
}

// Ended counts the unsent work that an undo ends.
type Ended struct {
	Actions      int `json:"actions,omitempty"`
	Launches     int `json:"launches,omitempty"`
	Comments     int `json:"comments,omitempty" doc:"comments that are on their cards, and are not posted to the tracker"`
	FailedWrites int `json:"failed_writes,omitempty"`
	Held         int `json:"held,omitempty" doc:"launches that have consumed a label, and are held for an operator instead"`
}

func (e *Ended) count(row *trigger.Effect, how ending) {
	switch {
	case how == holdRow:
		e.Held++
	case row.Job() == trigger.JobDo:
		e.Actions++
	case row.Job().ForBot():
		e.Launches++
	default:
		if hasUnpostedComment(row) {
			e.Comments++
		}
		if how == discardRow && row.State == trigger.StateFailed {
			e.FailedWrites++
		}
	}
}

func (e *Ended) add(more Ended) {
	e.Actions += more.Actions
	e.Launches += more.Launches
	e.Comments += more.Comments
	e.FailedWrites += more.FailedWrites
	e.Held += more.Held
}

// CardValue is a value of a card that the trigger has changed.
type CardValue struct {
	Card    string `json:"card"`
	Field   string `json:"field" enum:"column,label,assignee,due,lock"`
	Before  string `json:"before,omitempty" doc:"the value before the trigger's change, if there was one"`
	After   string `json:"after,omitempty" doc:"the value after the trigger's change, if there was one"`
	Why     string `json:"why,omitempty" doc:"why the value is left"`
	Trigger string `json:"trigger,omitempty" doc:"the trigger that has changed the value since, if that is why"`
}

// Reaction is what another trigger has done because of the changes.
type Reaction struct {
	Trigger  string `json:"trigger"`
	Actions  int    `json:"actions,omitempty"`
	Launches int    `json:"launches,omitempty"`
	Command  string `json:"command,omitempty" doc:"the command that undoes all its actions of the period, also those with another cause"`
	Reverted int    `json:"reverted,omitempty" doc:"those of the actions that this undo reverts"`
	Comments int    `json:"comments,omitempty" doc:"the posted comments of its actions, which stay"`
	Queued   int    `json:"queued,omitempty" doc:"those of the launches that can still start, because their cause stays"`
}

// Add adds the next step.
func (s *Summary) Add(step *Summary) {
	s.Since = step.Since
	s.LogBegins = cmp.Or(s.LogBegins, step.LogBegins)
	s.Next = step.Next
	s.Restricted = step.Restricted
	s.Percent = step.Percent
	s.Paused = s.Paused || step.Paused
	s.Discarded += step.Discarded
	s.Comments += step.Comments
	s.OnlySends = s.OnlySends || step.OnlySends
	s.Created += step.Created
	s.CreatedCards = append(s.CreatedCards, step.CreatedCards...)
	s.LatestChange = step.LatestChange
	s.Unmatched += step.Unmatched
	s.Corrections += step.Corrections
	s.Answered += step.Answered
	s.CloseAgain += step.CloseAgain
	s.CloseAgainAfter = cmp.Or(s.CloseAgainAfter, step.CloseAgainAfter)
	s.Canceled = append(s.Canceled, step.Canceled...)
	s.Ended.add(step.Ended)
	s.addCards(step)
	for card, title := range step.Titles {
		s.setTitle(card, title)
	}
	for _, id := range step.Released {
		s.addReleased(id)
	}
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

func (s *Summary) setTitle(card, title string) {
	if s.Titles == nil {
		s.Titles = make(map[string]string)
	}
	s.Titles[card] = title
}

func (s *Summary) addReleased(id string) {
	if i, found := slices.BinarySearch(s.Released, id); !found {
		s.Released = slices.Insert(s.Released, i, id)
	}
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
	s.Reactions[i].Reverted += r.Reverted
	s.Reactions[i].Comments += r.Comments
	s.Reactions[i].Queued += r.Queued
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
	lines := s.headline("Undo would restore ", "leave")
	switch {
	case s.Paused && s.ForMember:
		lines = append(lines, "It first pauses the trigger, and discards its due actions for these cards.")
	case s.Paused && s.Restricted:
		lines = append(lines, "It first pauses "+name+", and discards its due actions for the selected cards. Its work on other cards stays held.")
	case s.Paused:
		lines = append(lines, "It first pauses "+name+", ends its sweep, and discards its due actions.")
	}
	return append(lines, s.limits()...)
}

// Result describes an undo in sentences.
func (s *Summary) Result(name string) []string {
	lines := s.headline("Restored ", "left")
	if s.Discarded > 0 {
		lines = append(lines, "Discarded "+wording.Plural(s.Discarded, "unsent action")+".")
	}
	if s.Paused && s.ForMember {
		lines = append(lines, "The trigger is paused. Correct it before you resume it.")
	} else if s.Paused {
		lines = append(lines, "The trigger "+name+" is paused. Correct it before you resume it.")
	}
	return append(lines, s.limits()...)
}

// headline counts the cards. A trigger with a bot has some only if an earlier version of it had a `do`.
func (s *Summary) headline(restore, leave string) (lines []string) {
	if !s.OnlySends || s.Cards+s.CardsLeft > 0 {
		lines = append(lines, restore+wording.Plural(s.Cards, "card")+s.leftClause(leave)+".")
	}
	switch {
	case s.OnlySends && s.ForMember:
		lines = append(lines, "Undo can't revert what this trigger does: an action of your application, a message or a request can't be taken back.")
	case s.OnlySends:
		lines = append(lines, "Undo can't revert what this trigger does: an offered action, a message or a launch can't be taken back.")
	}
	return lines
}

func (s *Summary) leftClause(verb string) string {
	if s.CardsLeft == 0 {
		return ""
	}
	return fmt.Sprintf(", and %s some changes on %s", verb, wording.Plural(s.CardsLeft, "card"))
}

func (s *Summary) limits() (lines []string) {
	if stay := slices.Concat(some(s.Comments, "comment"), some(s.Created, "created card"), some(s.Launches, s.launch())); len(stay) > 0 {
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

// launch returns what the reader calls a launch.
func (s *Summary) launch() string {
	if s.ForMember {
		return "request"
	}
	return "launch"
}

// Sentence says what the trigger did, and calls it by a name or a title.
func (r Reaction) Sentence(name string) string { return new(Summary).Reacted(r, name) }

// Reacted is Reaction.Sentence for the reader of the summary.
func (s *Summary) Reacted(r Reaction, name string) string {
	did := slices.Concat(some(r.Actions, "action"), some(r.Launches, s.launch()))
	return "The trigger " + name + " reacted with " + strings.Join(did, " and ") + "."
}

// ChangedSince returns why a value is left that somebody has changed.
func ChangedSince(by string) string { return by + " has changed it since" }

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
