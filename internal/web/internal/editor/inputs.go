package editor

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// This file edits the args of a bot that declares its inputs. Each input has a line in the sentence.

const (
	// inputField begins the name of an input's control.
	inputField = "input."
	// ofInput ends the id of the suggestions for an input that refers to another board than the trigger's.
	ofInput = "-of-input"
)

// inputLists has the board's list for each type of input that refers to one.
var inputLists = map[trigger.InputType]string{trigger.InputPerson: PeopleList, trigger.InputLabel: LabelList}

// inputs returns those of the chosen bot.
func (b *Builder) inputs() []trigger.BotInput {
	if bot := b.botNamed(b.Draft.Bot); bot != nil && b.Draft.Event != eventFeed {
		return bot.Inputs
	}
	return nil
}

func (b *Builder) isInput(name string) bool {
	return slices.ContainsFunc(b.inputs(), func(in trigger.BotInput) bool { return in.Name == name })
}

// inputBoard returns the board that the other inputs refer to.
func (b *Builder) inputBoard() string {
	for _, in := range b.inputs() {
		if in.Type == trigger.InputBoard {
			return cmp.Or(b.Draft.arg(in.Name), b.board())
		}
	}
	return b.board()
}

func (d *Draft) arg(name string) string {
	if i := slices.IndexFunc(d.Pairs, func(pair arg) bool { return pair.Name == name }); i >= 0 {
		return d.Pairs[i].Value
	}
	return ""
}

// setArg replaces an argument. A blank text removes it.
func (d *Draft) setArg(name, text string) {
	d.Pairs = slices.DeleteFunc(d.Pairs, func(pair arg) bool { return pair.Name == name })
	if strings.TrimSpace(text) != "" {
		d.Pairs = append(d.Pairs, arg{name, text})
	}
}

func (b *Builder) fillInputs(edited url.Values) {
	for _, in := range b.inputs() {
		if !edited.Has(inputField + in.Name) {
			continue
		}
		text := edited.Get(inputField + in.Name)
		if isText(in) {
			b.Draft.setArg(in.Name, b.expandText(text))
		} else {
			b.Draft.setArg(in.Name, strings.TrimSpace(text))
		}
	}
}

// followInputBoard carries the inputs' columns, labels and people from the board that they referred to. A column that
// is missing becomes an empty input if that asks for a value.
func (b *Builder) followInputBoard(left string, edited url.Values) {
	board := b.inputBoard()
	if board == left || left == "" || board == "" {
		return
	}
	for _, in := range b.inputs() {
		value := b.Draft.arg(in.Name)
		isOfNewBoard := edited.Has(inputField+in.Name) && !Offers(b.columnsOf(left), value)
		switch {
		case in.Type != trigger.InputColumn:
			b.Draft.setArg(in.Name, b.carried(left, board, inputLists[in.Type], value))
		case isOfNewBoard:
		case in.Optional:
			b.Draft.setArg(in.Name, b.carryColumn(left, board, value))
		default:
			b.Draft.setArg(in.Name, b.Namesake(left, board, value))
		}
	}
}

func isText(in trigger.BotInput) bool { return in.Type == "" || in.Type == trigger.InputText }

// applyInputs gives Spec's args the ids of the inputs' choices. A member's trigger gets no other args.
func (b *Builder) applyInputs() {
	if len(b.inputs()) == 0 {
		return
	}
	pairs := slices.DeleteFunc(slices.Clone(b.Draft.Pairs), func(pair arg) bool { return b.ByMember || b.isInput(pair.Name) })
	for _, in := range b.inputs() {
		if value := b.inputValue(in); value != "" {
			pairs = append(pairs, arg{in.Name, value})
		}
	}
	b.Spec.Args = argsOf(pairs)
	needsBoard := func(in trigger.BotInput) bool { return !isText(in) && b.Spec.Args[in.Name] != "" }
	if b.HasCard() && len(b.Boards) == 1 && b.Spec.On.BoardID == "" && slices.ContainsFunc(b.inputs(), needsBoard) {
		b.Spec.On.BoardID = b.board()
	}
}

func (b *Builder) inputValue(in trigger.BotInput) string {
	value := b.Draft.arg(in.Name)
	switch {
	case isText(in), match.HasExpression(value):
		return value
	case in.Type == trigger.InputBoard && !in.Optional:
		return b.inputBoard()
	case in.Type == trigger.InputColumn && !Offers(b.columnsOf(b.inputBoard()), value) && b.isColumn(value):
		return "" // it was chosen for another board
	case value != "" && inputLists[in.Type] != "":
		value, _ = b.Directory(b.inputBoard(), inputLists[in.Type]).ID(value)
	}
	return value
}

// inputLines returns a line for each input.
func (b *Builder) inputLines() (out []line) {
	word := "with"
	for _, in := range b.inputs() {
		out = append(out, line{Word: word, Parts: []Control{b.inputControl(in)}})
		word = ""
	}
	return out
}

func inputTitle(in trigger.BotInput) string { return cmp.Or(in.Title, in.Name) }

func (b *Builder) inputControl(in trigger.BotInput) Control {
	path := "args." + in.Name
	c := Control{Name: inputField + in.Name, Label: inputTitle(in), Before: inputTitle(in), Value: b.Spec.Args[in.Name], Wrong: b.Error(path)}
	empty := "which?"
	if in.Optional {
		empty = "optional"
	}
	switch board := b.inputBoard(); in.Type {
	case trigger.InputBoard:
		c.Options = b.withValue(b.boardMenu(empty), c.Value)
	case trigger.InputColumn:
		c.Options = b.withValue(append([]Option{{"", empty}}, b.columnsOf(board)...), c.Value)
	case trigger.InputPerson, trigger.InputLabel:
		c.Hint = empty
		c.List = inputLists[in.Type]
		c.Value = b.named(board, c.List, c.Value)
		if board != b.board() {
			c.List += ofInput
		}
	default:
		c.Hint = strings.Replace(empty, "which?", "what?", 1)
		c.Path = path
		c.Value = b.shorten(c.Value)
		c.Multiline = strings.Contains(c.Value, "\n")
	}
	return c
}

// inputFaults returns the inputs that are missing, or that name nothing on their board.
func (b *Builder) inputFaults() (wrong []client.Field) {
	for _, in := range b.inputs() {
		field := "args." + in.Name
		switch value, list := b.Spec.Args[in.Name], inputLists[in.Type]; {
		case value == "" && !in.Optional && b.ByMember:
			wrong = append(wrong, client.Field{Field: field, Code: codeUnfinished, Message: "Fill in “" + inputTitle(in) + "”."})
		case in.Type == trigger.InputColumn && strings.HasPrefix(value, missingColumn):
			wrong = append(wrong, b.missingColumnFault(field, b.inputBoard(), value))
		case value != "" && list != "" && isLiteral(value):
			if fault := b.nameFault(field, b.inputBoard(), list, value); fault != nil {
				wrong = append(wrong, *fault)
			}
		}
	}
	return wrong
}
