package match

import (
	"encoding/json"
	"strconv"
	"strings"

	"cel.dev/cel-go/common/types/ref"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Facts is an event, prepared for many matchers: its texts are folded only once. Not
// safe for concurrent use.
type Facts struct {
	e             *trigger.Event
	after, before cardFacts
	actor         lazyText
	added         lazyTexts
	removed       lazyTexts
	// addedList and removedList are the CEL values of event.added and event.removed.
	addedList, removedList lazyList
	// row is the event's report of a row, once it was needed.
	row *trigger.EffectReport
	// parsed has the commands of the event's comment, once one was needed. commanded is that of the current subscription.
	parsed    []tracker.Command
	commanded string
	// lines has the results of commandLine, by command.
	lines map[string]string
	// dataValue is event.data, once it was needed.
	dataValue ref.Val
	// dataRead is set if the current evaluation has read it.
	dataRead bool
	// dataParts replaces dataValue while the current expression reads parts of it, which wantsDataParts says.
	dataParts      ref.Val
	wantsDataParts bool
	// seesCR is that of the current expression.
	seesCR bool
	// reads counts the comments that the current evaluation has read.
	reads textReads
	// headers are those of a request to a hook.
	headers map[string]string
	// launch is set for args and a bot's request.
	launch *Launch
	// run is set for the texts of an action.
	run *trigger.RunFacts
	// forPeople makes @${card.assignees} yield display names.
	forPeople bool
	// Whens counts the evaluations of `when`.
	Whens int
}

// cardFacts is the card before or after the event. s is never nil.
type cardFacts struct {
	s *tracker.Snapshot
	// reads counts the bodies that the current evaluation has read.
	reads textReads
	// event, seesCR, finished and files are those of the current evaluation.
	event    *trigger.Event
	seesCR   bool
	finished bool
	files    *tracker.PullFiles
	// inMarkdown is set while a text is rendered in which names must be disarmed.
	inMarkdown bool
	// now is the card at the launch, for args and a bot's request body.
	now                      *tracker.Card
	labels, assignees        lazyTexts
	labelsList, assigneeList lazyList
}

var noSnapshot = &tracker.Snapshot{}

// NewFacts prepares an event for any number of matchers.
func NewFacts(e *trigger.Event) *Facts {
	f := &Facts{e: e, commanded: e.Commanded}
	f.after.s, f.before.s = noSnapshot, noSnapshot
	if e.After != nil {
		f.after.s = e.After
	}
	if e.Before != nil {
		f.before.s = e.Before
	}
	return f
}

// Event returns the event that was prepared.
func (f *Facts) Event() *trigger.Event { return f.e }

// lazyTexts folds a list when it is first needed.
type lazyTexts struct {
	done bool
	list []string
}

func (l *lazyTexts) of(list []string) []string {
	if !l.done {
		l.list, l.done = foldAll(list), true
	}
	return l.list
}

type lazyText struct {
	done bool
	text string
}

func (l *lazyText) of(s string) string {
	if !l.done {
		l.text, l.done = tracker.Fold(s), true
	}
	return l.text
}

func (c *cardFacts) foldedLabels() []string    { return c.labels.of(c.s.Labels) }
func (c *cardFacts) foldedAssignees() []string { return c.assignees.of(c.s.Assignees) }
func (f *Facts) foldedActor() string           { return f.actor.of(f.e.Actor.ID) }
func (f *Facts) foldedAdded() []string         { return f.added.of(f.e.Added) }
func (f *Facts) foldedRemoved() []string       { return f.removed.of(f.e.Removed) }

func foldAll(list []string) []string {
	if len(list) == 0 {
		return nil
	}
	out := make([]string, len(list))
	for i, s := range list {
		out[i] = tracker.Fold(s)
	}
	return out
}

// command returns the subscription's command in the event's comment, or else the first. It is empty if there is none.
func (f *Facts) command() *tracker.Command {
	if f.parsed == nil {
		f.parsed = append(f.e.ParseCommands(), tracker.Command{})
	}
	own := tracker.CommandName(f.commanded)
	for i := range f.parsed {
		if own != "" && f.parsed[i].Name == own {
			return &f.parsed[i]
		}
	}
	return &f.parsed[0]
}

// commandLine returns the rest of the line on which that command stands.
func (f *Facts) commandLine() string {
	name := f.command().Name
	if _, known := f.lines[name]; !known && name != "" {
		if f.lines == nil {
			f.lines = make(map[string]string)
		}
		f.lines[name] = tracker.CommandLine(f.e.Comment.Text, name)
	}
	return f.lines[name]
}

// number returns the number of the card's issue, or else its own.
func (c *cardFacts) number() int64 {
	switch {
	case c.s.External != nil:
		return c.s.External.Number
	case c.s.Number != 0 || c.s == noSnapshot:
		return c.s.Number
	}
	// The events of earlier versions have the number only in the card's name.
	digits, _ := strings.CutPrefix(c.event.Card, tracker.NameOf(c.event.BoardID)+"-")
	number, _ := strconv.ParseInt(digits, 10, 64)
	return number
}

var noReport = &trigger.EffectReport{}

// report returns the event's report of a row; noReport if it has none.
func (f *Facts) report() *trigger.EffectReport {
	if f.row == nil {
		f.row = noReport
		if t := (trigger.EffectReport{}); trigger.IsEffectEvent(f.e.Kind) && json.Unmarshal([]byte(f.e.Payload), &t) == nil {
			f.row = &t
		}
	}
	return f.row
}
