package web

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/pkg/server/api"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// line is a line of the sentence.
type line struct {
	Word  string
	Parts []control
	// Add shows the menu of further conditions or steps, whose id is AddID.
	Add   []option
	AddID string
}

// control is a menu, or an input if it has no options.
type control struct {
	Before      string // words before it
	Name, Label string
	Value       string
	Options     []option
	Hint        string // stands in an empty input
	List        string // the id of a list of suggestions
	Wrong       string
	// Multiline makes it a text area, and Captioned shows its label.
	Multiline, Captioned bool
	// Path is the trigger's field, if that takes expressions.
	Path  string
	scope scope
}

// lines returns the sentence. All names are those of read.
func (b *builder) lines() []line {
	s := &b.Spec
	when := line{Word: "When", Parts: []control{{Name: "event", Label: "What happens", Value: b.Event, Options: b.startMenu()}}}
	out := []line{}
	if b.Event == eventCommand {
		when.Parts = append(when.Parts, control{Name: "on.command", Label: "Command", Value: "/" + strings.TrimPrefix(s.On.Command, "/"), Wrong: b.wrong("on.command", 0)})
	}
	if b.Event == eventCustom {
		when.Parts = append(when.Parts, b.kindsControl())
	}
	switch {
	case b.Event == eventSchedule:
		return slices.Concat([]line{when}, b.times(), b.effectLines())
	case b.Event == eventProblem:
		return append([]line{when}, b.effectLines()...)
	case b.Event == eventSweep: // its columns follow the times
	case b.Event == eventEnters:
		when.Parts = append(when.Parts, b.column("on.to", "", "Column", s.On.To, 0))
	case b.Event == eventMoves:
		when.Parts = append(when.Parts, b.column("on.from", "from", "From column", s.On.From, 0), b.column("on.to", "to", "To column", s.On.To, 0))
	case aboutCards(b.Event) || len(s.If.Columns) > 0:
		when.Parts = append(when.Parts, b.columnControls()...)
	}
	// The only board goes without saying, unless it excludes events.
	board := s.On.BoardID
	excludes := board != "" && (cardless(b.Event) || !offers(b.boardMenu(""), board))
	if len(b.Boards) > 1 || excludes {
		out = append(out, line{Word: "On", Parts: []control{{Name: "on.board", Label: "Board", Value: board, Options: withValue(b.boardMenu("any board"), board), Wrong: b.wrong("on.board", 0)}}})
		when.Word = "when"
	}
	out = append(out, when)
	if b.Event == eventSweep {
		out = append(append(out, b.times()...), b.sweptLine())
	}
	out = append(out, b.conditions()...)
	out[len(out)-1].AddID = "and"
	out[len(out)-1].Add = b.addMenu()
	if b.ForInSentence() {
		out = append(out, line{Word: "for", Parts: []control{{Name: "for", Label: "Duration", Value: s.For, Hint: "how long?", Wrong: b.wrong("for", 0)}}})
	}
	if b.showsIdle() {
		out = append(out, b.idleLine())
	}
	return append(out, b.effectLines()...)
}

// columnControls returns the menus of the columns that the card must be in.
func (b *builder) columnControls() (out []control) {
	columns := b.Spec.If.Columns
	if len(columns) == 0 || b.addsColumn {
		columns = append(slices.Clone(columns), "")
	}
	for i, id := range columns {
		c := b.column("if.columns", before(i, "in"), "Column", id, i)
		if b.byClock() {
			c.Options[0].Text = "any open column"
		}
		out = append(out, c)
	}
	return out
}

// sweptLine says which cards a schedule checks, and whether it sends one list of them.
func (b *builder) sweptLine() line {
	columns := b.columnControls()
	if b.draft.namesTarget() {
		columns = []control{b.column("on.to", "in", "Column", b.Spec.On.To, 0)}
	}
	if b.draft.acts() {
		columns[0].Before = "each card in"
		return line{Word: "for", Parts: columns}
	}
	digest := control{Name: "digest", Label: "One by one, or a digest", Value: flagText(b.Spec.Digest), Wrong: b.wrong("digest", 0)}
	digest.Options = []option{{"", "each card"}, {flagText(true), "a digest of the cards"}}
	return line{Word: "for", Parts: append([]control{digest}, columns...)}
}

func (b *builder) idleLine() line {
	c := control{Name: "idle", Label: "Time without activity", Value: b.Spec.Idle, Hint: "such as 30 days", Wrong: b.wrong("idle", 0)}
	if b.Event == eventIdle {
		return line{Word: "for", Parts: []control{c}}
	}
	c.Before = "no activity for"
	return line{Word: "with", Parts: []control{c}}
}

func (b *builder) zoneControl() control {
	return control{Name: "on.zone", Label: "Time zone", Value: cmp.Or(b.Spec.On.Zone, "UTC"), List: "zones", Wrong: b.wrong("on.zone", 0)}
}

// onLabel reports whether the sentence begins with an added label.
func (b *builder) onLabel() bool { return b.Event == eventLabeled || b.Event == eventRelabeled }

// ForInSentence reports whether the sentence shows `for`.
func (b *builder) ForInSentence() bool { return b.draft.Timed && b.Shows("for") }

// offersLabel reports whether the sentence has an input for a label even if the trigger requires none.
func (b *builder) offersLabel() bool {
	return b.onLabel() || (b.Event == "is" && !b.ForInSentence())
}

// conditionWords begin the lines about labels and people.
type conditionWords struct{ has, lacks, is, label string }

// conditions returns the lines about labels and people.
func (b *builder) conditions() (out []line) {
	c := &b.draft.If // with blank entries
	input := func(name, before, label, value, list string, i int) control {
		return control{Before: before, Name: name, Label: label, Value: value, Hint: map[string]string{"labels": "which label?"}[list], List: list, Wrong: b.wrong(name, i)}
	}
	all := c.LabelsAll
	if b.offersLabel() && len(all)+len(c.LabelsAny) == 0 {
		all = []string{""}
	}
	words := conditionWords{has: "and has", lacks: "but not", is: "and is"}
	if b.byClock() { // the card is no subject there
		words = conditionWords{has: "with", lacks: "without", is: "if", label: "the label"}
	}
	first := words.has
	if b.onLabel() {
		first = "namely"
	}
	for i, l := range all {
		out = append(out, line{Word: first, Parts: []control{input("if.labels_all", words.label, "Label", l, "labels", i)}})
		first = words.has
	}
	either := func(word, first, name, label, list string, values []string) {
		l := line{Word: word}
		for i, v := range values {
			l.Parts = append(l.Parts, input(name, before(i, first), label, v, list, i))
		}
		if len(l.Parts) > 0 {
			out = append(out, l)
		}
	}
	anyOf := slices.Clone(c.LabelsAny)
	if len(anyOf) == 1 {
		anyOf = append(anyOf, "")
	}
	either(first, words.label, "if.labels_any", "One of these labels", "labels", anyOf)
	for i, l := range c.LabelsNone {
		out = append(out, line{Word: words.lacks, Parts: []control{input("if.labels_none", words.label, "Label that it must not have", l, "labels", i)}})
	}
	either(words.is, "assigned to", "if.assignees", "Assigned to", "", c.Assignees)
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
func (b *builder) times() []line {
	on := &b.Spec.On
	days := b.draft.Days
	every := line{Word: "every", Parts: []control{{Name: "days", Label: "Days", Value: days, Options: dayMenu}}}
	switch days {
	case otherTimes:
		every.Parts = append(every.Parts, control{Name: "on.schedule", Label: "Minute, hour, day, month and weekday", Value: on.Schedule, Wrong: b.wrong("on.schedule", 0)})
	case "hour":
		every.Parts = append(every.Parts, control{Before: "at minute", Name: "minute", Label: "Minute", Value: b.draft.Minute, Wrong: b.wrong("time", 0)})
	default:
		every.Parts = append(every.Parts, control{Before: "at", Name: "time", Label: "Time", Value: b.draft.Time, List: "times", Wrong: cmp.Or(b.wrong("time", 0), b.wrong("on.schedule", 0))})
	}
	return []line{every, {Word: "in", Parts: []control{b.zoneControl()}}}
}

// wrong returns the error of a field, or of the i-th entry of a list.
func (b *builder) wrong(name string, i int) string {
	return cmp.Or(b.Wrong[name], b.Wrong[fmt.Sprintf("%s[%d]", name, i)])
}

func (b *builder) startMenu() []option {
	var out []option
	for _, s := range starts {
		if s.value == b.draft.Opened || !slices.Contains(formerStarts, s.value) {
			out = append(out, option{s.value, s.words})
		}
	}
	if on := &b.draft.On; b.draft.Opened == eventOther {
		kinds := trigger.SubscriptionSpec{On: trigger.EventFilter{Kinds: on.Kinds, From: on.From, To: on.To, BoardID: on.BoardID}}
		// The board has its own control, and sentences name it only if there are several.
		own := slices.DeleteFunc(slices.Clone(b.Boards), func(board api.Board) bool { return board.Name != kinds.On.BoardID })
		out = append(out, option{eventOther, teller{&vocabulary{Boards: own}, &kinds}.events().text()})
	}
	return out
}

func (b *builder) column(name, before, label, value string, i int) control {
	return control{Before: before, Name: name, Label: label, Value: value, Options: withValue(b.columnMenu("any column"), value), Wrong: b.wrong(name, i)}
}

// columnMenu returns the columns of the trigger's board.
func (b *builder) columnMenu(none string) []option {
	out := []option{{"", none}}
	for i := range b.Boards {
		if board := &b.Boards[i]; board.Name == *b.draft.board() || len(b.Boards) == 1 {
			for _, c := range board.Columns {
				out = append(out, option{c.ID, c.Title()})
			}
		}
	}
	return out
}

func (b *builder) boardMenu(none string) []option {
	out := []option{{"", none}}
	for i := range b.Boards {
		out = append(out, option{b.Boards[i].Name, b.Boards[i].Name})
	}
	return out
}

// offers reports whether a menu has a value.
func offers(menu []option, value string) bool {
	return slices.ContainsFunc(menu, func(o option) bool { return o.Value == value })
}

// withValue adds what was deleted, if the trigger still names it.
func withValue(menu []option, value string) []option {
	if offers(menu, value) {
		return menu
	}
	if match.HasExpression(value) {
		return append(menu, option{value, value})
	}
	return append(menu, option{value, value + " (deleted)"})
}

func (b *builder) addMenu() []option {
	menu := []option{
		{"if.labels_all", "it has a label"},
		{"if.labels_any", "it has one of several labels"},
		{"if.labels_none", "it does not have a label"},
		{"if.assignees", "it is assigned to someone"},
	}
	if (aboutCards(b.Event) || len(b.Spec.If.Columns) > 0) && !b.draft.namesTarget() {
		menu = append(menu, option{"if.columns", "or it is in another column"})
	}
	if b.Event == eventSweep && !b.showsIdle() {
		menu = append(menu, option{"idle", "it has had no activity for a while"})
	}
	return menu
}

func (b *builder) spendControl() control {
	c := control{Name: "spend", Label: "The label", Value: b.draft.Spend, Options: b.spendMenu(), Wrong: b.wrong("consume", 0)}
	if !offers(c.Options, c.Value) {
		c.Value = spendOf(&b.Spec)
	}
	return c
}

func (b *builder) spendMenu() []option {
	labels := asked(&b.Spec)
	if len(labels) < 2 {
		return []option{{"", "keep the label"}, {"*", "consume the label"}}
	}
	menu := []option{{"", "keep the labels"}, {"*", "consume all these labels"}}
	for _, l := range labels {
		if tracker.Fold(l) == tracker.Fold(b.draft.Spend) {
			l = b.draft.Spend // as it was written
		}
		menu = append(menu, option{l, "take " + l + " off"})
	}
	if some := only(b.draft.Consume, tracker.InFold(labels)); len(b.draft.Consume) > 1 && len(some) > 0 && len(some) < len(labels) {
		menu = append(menu, option{"=", "consume " + strings.Join(some, " and ")})
	}
	return menu
}
