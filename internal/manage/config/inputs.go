package config

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/rule/listed"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// inputName is the form of the name of an arg.
var inputName = lazyregexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]{0,62}$`)

// checkInputs normalizes a bot's title and inputs, and returns what is wrong with them.
func checkInputs(bot *trigger.BotSpec) (found []tracker.FieldError) {
	oneLine := func(text string) string { return strings.Join(strings.Fields(text), " ") }
	bot.Title = oneLine(bot.Title)
	bot.Inputs = append([]trigger.BotInput(nil), bot.Inputs...) // other copies of the spec share the list
	hasBoard := false
	for i := range bot.Inputs {
		in := &bot.Inputs[i]
		in.Title = oneLine(in.Title)
		if in.Type == trigger.InputText {
			in.Type = ""
		}
		reject := func(field, want string) {
			found = append(found, tracker.FieldError{Field: fmt.Sprintf("inputs[%d].%s", i, field), Want: want})
		}
		switch {
		case !inputName.MatchString(in.Name):
			reject("name", "must have only letters, digits and _, and not begin with a digit")
		case slices.ContainsFunc(bot.Inputs[:i], func(other trigger.BotInput) bool { return other.Name == in.Name }):
			reject("name", "is given twice")
		case in.Type == trigger.InputBoard && hasBoard:
			reject("type", "can be board for only one input, to which the columns, people and labels refer")
		}
		hasBoard = hasBoard || in.Type == trigger.InputBoard
	}
	return found
}

// resolveInputs replaces the names in a trigger's args by ids, and returns the args that don't fit its bot's inputs.
func (r *References) resolveInputs(s *trigger.Subscription) (found []tracker.FieldError) {
	bot := r.Bots[tracker.NameOf(s.BotID)]
	if bot == nil || len(bot.Inputs) == 0 {
		return nil
	}
	s.Args = maps.Clone(s.Args) // other copies of the spec share the map
	reject := func(name, want string) {
		found = append(found, tracker.FieldError{Field: match.FieldPath("args", name), Want: want})
	}
	var names []string
	for _, in := range bot.Inputs {
		names = append(names, in.Name)
	}
	for _, name := range slices.Sorted(maps.Keys(s.Args)) {
		if s.ByMember && !slices.Contains(names, name) {
			reject(name, fmt.Sprintf("is not an input of %s, which takes %s", bot.Name(), strings.Join(names, ", ")))
		}
	}
	board, boardKnown := r.boardOfInputs(s, bot.Inputs)
	for _, in := range bot.Inputs {
		switch text := s.Args[in.Name]; {
		case strings.TrimSpace(text) == "":
			if s.ByMember && !in.Optional {
				reject(in.Name, "is required")
			}
		case in.Type == "":
		case match.HasExpression(text):
			if s.ByMember {
				reject(in.Name, fmt.Sprintf("must be a %s: in a member's trigger, only a text takes variables", in.Type))
			}
		case in.Type == trigger.InputBoard || boardKnown:
			if id, want := r.inputID(in.Type, board, text); want != "" {
				reject(in.Name, want)
			} else {
				s.Args[in.Name] = id
			}
		}
	}
	return found
}

// boardOfInputs returns the board to which a trigger's columns, people and labels refer; nil if it has none. known is
// false if an expression chooses that board, or if the board doesn't exist.
func (r *References) boardOfInputs(s *trigger.Subscription, inputs []trigger.BotInput) (board *tracker.Board, known bool) {
	for _, in := range inputs {
		if text := s.Args[in.Name]; in.Type == trigger.InputBoard && strings.TrimSpace(text) != "" {
			board, _ = r.findBoard(text)
			return board, board != nil
		}
	}
	board = r.Board(s.On.BoardID)
	return board, s.On.BoardID == "" || (board != nil && !board.IsRetired())
}

// findBoard returns the board with a name, or the only one with a title. Otherwise it says what is wrong.
func (r *References) findBoard(text string) (board *tracker.Board, want string) {
	if board = r.Boards[text]; board.IsRetired() {
		return nil, "was deleted by the application: choose another board"
	} else if board != nil {
		return board, ""
	}
	for _, other := range r.Boards {
		if other.IsRetired() || tracker.Fold(other.Title()) != tracker.Fold(text) {
			continue
		}
		if board != nil {
			return nil, "is the title of several boards: use the board's id"
		}
		board = other
	}
	if board == nil {
		return nil, "is not the id or the title of a board"
	}
	return board, ""
}

// inputID returns the id for the text of an input, or says what is wrong with the text. board may be nil.
func (r *References) inputID(inputType trigger.InputType, board *tracker.Board, text string) (id, want string) {
	switch inputType {
	case trigger.InputBoard:
		if board, want = r.findBoard(text); board == nil {
			return "", want
		}
		return board.Name(), ""
	case trigger.InputColumn:
		if board == nil {
			return "", "needs a board: set on.board, or the bot's board input"
		}
		column, err := board.FindColumn("", text)
		if err != nil {
			return "", faults(err)[0].Want
		}
		return column.ID, ""
	case trigger.InputPerson:
		return r.listedID(board, listed.Name{Kind: listed.Person, Text: tracker.ParsePerson(text)})
	case trigger.InputLabel:
		return r.listedID(board, listed.Name{Kind: listed.Label, Text: text})
	}
	return text, ""
}

func (r *References) listedID(board *tracker.Board, name listed.Name) (id, want string) {
	boardID := ""
	if board != nil {
		boardID = board.ID
	}
	switch m, restricted := r.lists.Find(boardID, []listed.Name{name}, listed.Somewhere, listed.Everywhere)[name]; {
	case !restricted:
		return name.Text, ""
	case m.ID != "":
		return m.ID, ""
	case len(m.Named) == 1:
		return m.Named[0], ""
	case len(m.Named) == 0 && r.lists.Restriction(boardID, name.Kind) == listed.Somewhere:
		return name.Text, ""
	case r.onlyMarks: // the suggestions would read the lists
		return "", "is not listed"
	default:
		return "", r.lists.Explain(boardID, name, m)
	}
}

// inputMarks returns the args of a stored trigger that no longer fit its bot's inputs. An arg that is not an id is
// among them, because the bot would get it as it is.
func (r *References) inputMarks(v any) (fields []string) {
	stored, ok := v.(*trigger.Subscription)
	if !ok {
		return nil
	}
	resolved := *stored
	marking := *r
	marking.onlyMarks = true
	for _, fault := range marking.resolveInputs(&resolved) {
		fields = append(fields, fault.Field)
	}
	for _, name := range slices.Sorted(maps.Keys(stored.Args)) {
		if tracker.Fold(resolved.Args[name]) != tracker.Fold(stored.Args[name]) {
			fields = append(fields, match.FieldPath("args", name))
		}
	}
	return fields
}

// checkHasCard rejects a schedule without cards whose bot acts on a card. A stored one stays, so that it blocks no
// file and no other edit.
func (r *References) checkHasCard(was, s *trigger.Subscription) []tracker.FieldError {
	bot := r.Bots[tracker.NameOf(s.BotID)]
	isStored := was.ScheduledOnce() && was.BotID == s.BotID
	if bot == nil || !bot.ActsOnCard() || !s.ScheduledOnce() || isStored {
		return nil
	}
	return []tracker.FieldError{{Field: "bot", Want: "needs a card, and this schedule has none: run the schedule for each card of a board"}}
}
