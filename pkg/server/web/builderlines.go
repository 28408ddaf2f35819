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
	// Add shows the menu of further conditions.
	Add []option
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
		return append([]line{when}, append(b.times(), b.effectLine())...)
	case b.Event == eventEnters:
		when.Parts = append(when.Parts, b.column("on.to", "", "Column", s.On.To, 0))
	case b.Event == eventMoves:
		when.Parts = append(when.Parts, b.column("on.from", "from", "From column", s.On.From, 0), b.column("on.to", "to", "To column", s.On.To, 0))
	case aboutCards(b.Event) || len(s.If.Columns) > 0:
		columns := s.If.Columns
		if len(columns) == 0 || b.addsColumn {
			columns = append(slices.Clone(columns), "")
		}
		for i, id := range columns {
			when.Parts = append(when.Parts, b.column("if.columns", before(i, "in"), "Column", id, i))
		}
	}
	// The only board goes without saying, unless it excludes events.
	if board := s.On.BoardID; len(b.Boards) > 1 || board != "" && (cardless(b.Event) || !offers(b.boardMenu(""), board)) {
		out = append(out, line{Word: "On", Parts: []control{{Name: "on.board", Label: "Board", Value: board, Options: withValue(b.boardMenu("any board"), board), Wrong: b.wrong("on.board", 0)}}})
		when.Word = "when"
	}
	out = append(append(out, when), b.conditions()...)
	out[len(out)-1].Add = b.addMenu()
	if b.ForInSentence() {
		out = append(out, line{Word: "for", Parts: []control{{Name: "for", Label: "Duration", Value: s.For, Hint: "how long?", Wrong: b.wrong("for", 0)}}})
	}
	out = append(out, b.effectLine())
	if b.offersLabel() || len(asked(&b.draft.SubscriptionSpec)) > 0 {
		out = append(out, line{Word: "then", Parts: []control{b.spendControl()}})
	}
	return out
}

// ForInSentence reports whether the sentence shows `for`.
func (b *builder) ForInSentence() bool { return b.draft.Timed && b.Shows("for") }

// offersLabel reports whether the sentence has an input for a label even if the trigger requires none.
func (b *builder) offersLabel() bool {
	return b.Event == "labeled" || b.Event == "is" && !b.ForInSentence()
}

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
	first := map[bool]string{true: "namely", false: "and has"}[b.Event == "labeled"]
	for i, l := range all {
		out = append(out, line{Word: first, Parts: []control{input("if.labels_all", "", "Label", l, "labels", i)}})
		first = "and has"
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
	either(first, "", "if.labels_any", "One of these labels", "labels", anyOf)
	for i, l := range c.LabelsNone {
		out = append(out, line{Word: "but not", Parts: []control{input("if.labels_none", "", "Label that it must not have", l, "labels", i)}})
	}
	either("and is", "assigned to", "if.assignees", "Assigned to", "", c.Assignees)
	return out
}

// before returns the word before the i-th of several alternatives.
func before(i int, first string) string {
	if i > 0 {
		return "or"
	}
	return first
}

func (b *builder) effectLine() line {
	bots := []option{}
	value := b.draft.Bot
	if value == "" {
		bots = append(bots, option{"", "which bot?"})
	}
	for i := range b.Bots {
		bots = append(bots, option{b.Bots[i].Name, b.Bots[i].Name})
	}
	bots = append(bots, option{noBot, "no bot, but apply an action"})
	word := "launch"
	if b.Spec.Mode == trigger.ModePromote {
		word = "assign"
	} else if b.isChannel(b.Spec.BotID) {
		word = "notify"
	}
	return line{Word: word, Parts: []control{{Name: "bot", Label: "Bot", Value: value, Options: withValue(bots, value), Wrong: b.wrong("bot", 0)}}}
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
	zone := control{Name: "on.zone", Label: "Time zone", Value: cmp.Or(on.Zone, "UTC"), List: "zones", Wrong: b.wrong("on.zone", 0)}
	return []line{every, {Word: "in", Parts: []control{zone}}}
}

// wrong returns the error of a field, or of the i-th entry of a list.
func (b *builder) wrong(name string, i int) string {
	return cmp.Or(b.Wrong[name], b.Wrong[fmt.Sprintf("%s[%d]", name, i)])
}

func (b *builder) startMenu() []option {
	var out []option
	for _, s := range starts {
		out = append(out, option{s.value, s.words})
	}
	if on := &b.draft.On; eventOf(&b.draft.SubscriptionSpec) == eventOther {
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
	if aboutCards(b.Event) || len(b.Spec.If.Columns) > 0 && !hasTarget(b.Event) {
		menu = append(menu, option{"if.columns", "or it is in another column"})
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
		return []option{{"*", "consume the label"}, {"", "keep the label"}}
	}
	menu := []option{{"*", "consume all these labels"}, {"", "keep the labels"}}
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
