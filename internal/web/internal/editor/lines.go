package editor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/internal/rule/phrasebook"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// line is a line of the sentence.
type line struct {
	Word  string
	Parts []Control
	// Add shows the menu of further conditions or steps, whose id is AddID.
	Add   []Option
	AddID string
	// Notifies adds the offer of a second trigger to that menu.
	Notifies bool
	// Remove is the button that removes the line, if it has one.
	Remove *Option
	// Code is an expression that no phrase says.
	Code string
	// unfilled is the fault of a required line whose input is empty.
	unfilled *client.Field
}

// Option is an entry of a menu.
type Option struct{ Value, Text string }

// Control is a menu, or an input if it has no options. Without a name, it has only its words.
type Control struct {
	// Before and After are the words around it.
	Before, After string
	Name, Label   string
	Value         string
	Options       []Option
	Hint          string // stands in an empty input
	List          string // the id of a list of suggestions
	Wrong         string
	// Multiline makes it a text area, and Captioned shows its label.
	Multiline, Captioned bool
	// Secret marks the address of a new bot. No page repeats its value, and a button tests it.
	Secret bool
	// Plain says that the input has no menu of variables, although it takes expressions.
	Plain bool
	// Path is the trigger's field, if that takes expressions.
	Path  string
	scope scope
}

// Lines returns the sentence. All names are those of Read.
func (b *Builder) Lines() []line {
	lines := b.lines()
	for _, l := range lines {
		for i, c := range l.Parts {
			if !strings.HasPrefix(c.Name, inputField) { // those may be of another board
				l.Parts[i].Value = b.named(b.board(), c.List, c.Value)
			}
		}
	}
	return lines
}

// lines is Lines with the ids of people and labels.
func (b *Builder) lines() []line {
	s := &b.Spec
	when := line{Word: "When", Parts: []Control{{Name: "event", Label: "What happens", Value: b.startChoice(), Options: b.startMenu()}}}
	out := []line{}
	if b.Event == eventCommand {
		when.Parts = append(when.Parts, Control{Name: "on.command", Label: "Command", Value: "/" + strings.TrimPrefix(s.On.Command, "/"), Wrong: b.wrong("on.command", 0)})
	}
	if b.Event == EventCustom {
		when.Parts = append(when.Parts, b.kindsControl())
	}
	switch {
	case s.Feed:
		return []line{when, b.feedLine()}
	case !b.Type().Allows(ruletype.Conditions):
		return slices.Concat([]line{when}, b.times(), b.effectLines())
	case b.Event == eventProblem:
		return slices.Concat([]line{when}, b.phraseLines("and"), b.effectLines())
	case b.Event == eventSweep: // its columns follow the times
	case b.Event == eventEnters:
		when.Parts = append(when.Parts, b.column("on.to", "", "Column", s.On.To, 0))
	case b.Event == eventMoves:
		when.Parts = append(when.Parts, b.column("on.from", "from", "From column", s.On.From, 0), b.column("on.to", "to", "To column", s.On.To, 0))
	case aboutCards(b.Event) || len(s.If.Columns) > 0:
		when.Parts = append(when.Parts, b.columnControls()...)
	}
	if board := s.On.BoardID; b.showsBoard() {
		out = append(out, line{Word: "On", Parts: []Control{{Name: "on.board", Label: "Board", Value: board, Options: b.withValue(b.boardMenu("any board"), board), Wrong: b.wrong("on.board", 0)}}})
		out = append(out, b.cardsLines("for")...)
	} else {
		out = b.cardsLines("For")
	}
	if len(out) > 0 {
		when.Word = "when"
	}
	out = append(out, when)
	if b.Event == eventSweep {
		out = append(append(out, b.times()...), b.sweptLine())
	}
	conditions := b.conditions()
	first := "and"
	if b.ByClock() && len(conditions) == 0 {
		first = "if"
	}
	out = slices.Concat(out, conditions, b.phraseLines(first))
	out[len(out)-1].AddID = "and"
	out[len(out)-1].Add = b.addMenu()
	if b.ForInSentence() {
		duration := line{Word: "for", Parts: []Control{{Name: "for", Label: "Duration", Value: s.For, Hint: "how long?", Wrong: b.wrong("for", 0)}}}
		out = append(out, duration.required("for", "the duration", strings.TrimSpace(s.For) != ""))
	}
	if b.showsIdle() {
		out = append(out, b.idleLine())
	}
	return append(out, b.effectLines()...)
}

// columnControls returns the menus of the columns that the card must be in.
func (b *Builder) columnControls() (out []Control) {
	columns := b.Spec.If.Columns
	if len(columns) == 0 || b.addsColumn {
		columns = append(slices.Clone(columns), "")
	}
	for i, id := range columns {
		c := b.column("if.columns", before(i, "in"), "Column", id, i)
		if b.ByClock() && !exprtext.ReadsAny(b.Spec.When, "card.finished") {
			c.Options[0].Text = "any open column"
		}
		out = append(out, c)
	}
	return out
}

// sweptLine says which cards a schedule checks, and whether it sends one list of them.
func (b *Builder) sweptLine() line {
	columns := b.columnControls()
	if b.Draft.namesTarget() {
		columns = []Control{b.column("on.to", "in", "Column", b.Spec.On.To, 0)}
	}
	if b.Draft.acts() {
		columns[0].Before = b.withNoun("each card in")
		return line{Word: "for", Parts: columns}
	}
	digest := Control{Name: "digest", Label: "One by one, or a digest", Value: flagText(b.Spec.Digest), Wrong: b.wrong("digest", 0)}
	digest.Options = []Option{{"", b.withNoun("each card")}, {flagText(true), b.withNoun("a digest of the cards")}}
	return line{Word: "for", Parts: append([]Control{digest}, columns...)}
}

func (b *Builder) idleLine() line {
	c := Control{Name: "idle", Label: "Time without activity", Value: b.Spec.Idle, Hint: "such as 30 days", Wrong: b.wrong("idle", 0)}
	if b.Event == eventIdle {
		return line{Word: "for", Parts: []Control{c}}
	}
	c.Before = "no activity for"
	return line{Word: "with", Parts: []Control{c}}.required("idle", "the time without activity", strings.TrimSpace(c.Value) != "")
}

func (b *Builder) zoneControl() Control {
	return Control{Name: "on.zone", Label: "Time zone", Value: cmp.Or(b.Spec.On.Zone, "UTC"), List: "zones", Wrong: b.wrong("on.zone", 0)}
}

// onLabel reports whether the sentence begins with an added label.
func (b *Builder) onLabel() bool { return b.Event == eventLabeled || b.Event == eventRelabeled }

// ForInSentence reports whether the sentence shows `for`.
func (b *Builder) ForInSentence() bool { return b.Draft.Timed && b.Shows("for") }

// offersLabel reports whether the sentence has an input for a label even if the trigger requires none.
func (b *Builder) offersLabel() bool {
	return b.onLabel() || (b.Event == "is" && !b.ForInSentence())
}

// conditionWords begin the lines about labels and people.
type conditionWords struct{ has, lacks, is, label string }

// conditions returns the lines about labels and people.
func (b *Builder) conditions() (out []line) {
	c := &b.Draft.If // with blank entries
	input := func(name, before, label, value, list string, i int) Control {
		return Control{Before: before, Name: name, Label: label, Value: value, Hint: map[string]string{"labels": "which label?"}[list], List: list, Wrong: b.wrong(name, i)}
	}
	words := conditionWords{has: "and has", lacks: "but not", is: "and is"}
	if b.ByClock() { // the card is no subject there
		words = conditionWords{has: "with", lacks: "without", is: "if", label: "the label"}
	}
	first := words.has
	if b.onLabel() {
		first = "namely"
	}
	if b.offersLabel() && len(c.LabelsAll)+len(c.LabelsAny) == 0 { // nobody has added this line, so it may stay empty
		optional := input("if.labels_all", words.label, "Label", "", "labels", 0)
		optional.Hint = "a label (optional)"
		out = append(out, line{Word: first, Parts: []Control{optional}})
	}
	for i, label := range c.LabelsAll {
		l := line{Word: first, Parts: []Control{input("if.labels_all", words.label, "Label", label, "labels", i)}}
		out = append(out, b.requiredEntries(l, "if.labels_all", i))
		first = words.has
	}
	either := func(word, first, name, label, list string, values []string) {
		l := line{Word: word}
		for i, v := range values {
			l.Parts = append(l.Parts, input(name, before(i, first), label, v, list, i))
		}
		if len(l.Parts) > 0 {
			out = append(out, b.requiredEntries(l, name, -1))
		}
	}
	anyOf := slices.Clone(c.LabelsAny)
	if len(anyOf) == 1 {
		anyOf = append(anyOf, "")
	}
	either(first, words.label, "if.labels_any", "One of these labels", "labels", anyOf)
	for i, label := range c.LabelsNone {
		l := line{Word: words.lacks, Parts: []Control{input("if.labels_none", words.label, "Label that it must not have", label, "labels", i)}}
		out = append(out, b.requiredEntries(l, "if.labels_none", i))
	}
	either(words.is, "assigned to", "if.assignees", "Assigned to", "people", c.Assignees)
	return out
}

// before returns the word before the i-th of several alternatives.
func before(i int, first string) string {
	if i > 0 {
		return "or"
	}
	return first
}

// times returns the lines about a schedule.
func (b *Builder) times() []line {
	on := &b.Spec.On
	every := line{Word: "every", Parts: b.Draft.menus(dayMenu)}
	switch b.Draft.Days {
	case otherTimes:
		every.Parts = append(every.Parts, Control{Name: "on.schedule", Label: "Minute, hour, day, month and weekday", Value: on.Schedule, Wrong: b.wrong("on.schedule", 0)})
	case everyHour:
		every.Parts = append(every.Parts, Control{Before: "at minute", Name: "minute", Label: "Minute", Value: b.Draft.Minute, Wrong: b.wrong("time", 0)})
	default:
		every.Parts = append(every.Parts, Control{Before: "at", Name: "time", Label: "Time", Value: b.Draft.Time, List: "times", Wrong: cmp.Or(b.wrong("time", 0), b.wrong("on.schedule", 0))})
	}
	return []line{every, {Word: "in", Parts: []Control{b.zoneControl()}}}
}

// wrong returns the error of a field, or of the i-th entry of a list.
func (b *Builder) wrong(name string, i int) string {
	return cmp.Or(b.Wrong[name], b.Wrong[fmt.Sprintf("%s[%d]", name, i)])
}

func (b *Builder) startMenu() []Option {
	var out []Option
	for _, s := range starts {
		forEditors := s.value == EventCustom || s.value == eventFeed || !member.MayUseKinds(s.kinds)
		if b.ByMember && forEditors {
			continue
		}
		offered := b.Has().HasKinds(s.kinds) && !slices.Contains(formerStarts, s.value)
		if offered || s.value == b.Draft.Opened || s.value == b.Draft.Event {
			out = append(out, Option{s.value, b.withNoun(b.startWords(s.value, s.words))})
			out = append(out, b.shortcutsTo(s.value)...)
		}
	}
	if on := &b.Draft.On; b.Draft.Opened == eventOther {
		kinds := trigger.SubscriptionSpec{On: trigger.EventFilter{Kinds: on.Kinds, From: on.From, To: on.To, BoardID: on.BoardID}}
		out = append(out, Option{eventOther, b.Rule(&kinds).Events().String()})
	}
	return out
}

// startWords returns the words of a start as the visitor reads them.
func (b *Builder) startWords(start, words string) string {
	if b.ByMember && start == eventAsks {
		return "a run has a question, or waits for approval"
	}
	return words
}

func (b *Builder) column(name, before, label, value string, i int) Control {
	return Control{Before: before, Name: name, Label: label, Value: value, Options: b.withValue(b.columnMenu("any column"), value), Wrong: b.wrong(name, i)}
}

// columnMenu returns the columns of the trigger's board.
func (b *Builder) columnMenu(none string) []Option {
	return append([]Option{{"", none}}, b.columnsOf(b.board())...)
}

func (b *Builder) boardMenu(none string) []Option {
	return append([]Option{{"", none}}, b.BoardOptions()...)
}

// Offers reports whether a menu has a value.
func Offers(menu []Option, value string) bool {
	return slices.ContainsFunc(menu, func(o Option) bool { return o.Value == value })
}

// withValue adds what was deleted, if the trigger still names it.
func (b *Builder) withValue(menu []Option, value string) []Option {
	if Offers(menu, value) {
		return menu
	}
	if match.HasExpression(value) {
		return append(menu, Option{value, value})
	}
	if strings.HasPrefix(value, missingColumn) {
		return append(menu, Option{value, "choose a column"})
	}
	if b.Features.DeclaredBoards || b.Called.ForMembers() { // their ids mean nothing to people
		return append(menu, Option{value, removedEntry})
	}
	return append(menu, Option{value, value + " (deleted)"})
}

func (b *Builder) addMenu() []Option {
	var menu []Option
	for _, name := range []string{"if.labels_all", "if.labels_any", "if.labels_none", "if.assignees"} {
		menu = append(menu, Option{name, listWords[name]})
	}
	if b.onLabel() { // a label in `if` would be one that is added
		menu[0].Value = phraseField + string(phrasebook.Label)
	}
	if (aboutCards(b.Event) || len(b.Spec.If.Columns) > 0) && !b.Draft.namesTarget() {
		menu = append(menu, Option{"if.columns", "or it is in another column"})
	}
	if b.Type().Allows(ruletype.IdleTime) && !b.showsIdle() {
		menu = append(menu, Option{"idle", "it has had no activity for a while"})
	}
	return append(menu, b.phraseMenu()...)
}

func (b *Builder) spendControl() Control {
	c := Control{Name: "spend", Label: "The label", Value: b.Draft.Spend, Options: b.spendMenu(), Wrong: b.wrong("consume", 0)}
	if !Offers(c.Options, c.Value) {
		c.Value = spendOf(&b.Spec)
	}
	return c
}

func (b *Builder) spendMenu() []Option {
	labels := asked(&b.Spec)
	verb := "consume "
	if b.ByMember {
		verb = "remove "
	}
	if len(labels) < 2 {
		return []Option{{"", "keep the label"}, {"*", verb + "the label"}}
	}
	menu := []Option{{"", "keep the labels"}, {"*", verb + "all these labels"}}
	for _, l := range labels {
		if tracker.Fold(l) == tracker.Fold(b.Draft.Spend) {
			l = b.Draft.Spend // as it was written
		}
		menu = append(menu, Option{l, "take " + b.named(b.board(), LabelList, l) + " off"})
	}
	if some := only(b.Draft.Consume, tracker.InFold(labels)); len(b.Draft.Consume) > 1 && len(some) > 0 && len(some) < len(labels) {
		menu = append(menu, Option{"=", verb + strings.Join(b.labelNames(some), " and ")})
	}
	return menu
}
