package lint

import (
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/rule/ruletype"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// warnOfOfferedLoop warns of a timer or a sweep whose offered action puts a card where the same trigger finds it.
func (r *Tenant) warnOfOfferedLoop(w *warnings, s *trigger.Subscription) {
	bot := r.Bots[tracker.NameOf(s.BotID)]
	repeats := s.Timed() || s.Type() == ruletype.Sweep
	if !repeats || bot == nil || !bot.ForMembers {
		return
	}
	card, input := r.cardOfInputs(s, bot.Inputs)
	if card != nil && r.finds(s, card) {
		w.add(match.FieldPath("args", input), "puts a card where this trigger finds it, so the trigger may repeat the action for that card, "+
			"again and again: choose another board or column, or add a condition")
	}
}

// cardOfInputs returns a new card as a trigger's args describe it, and the input that names its column. The card is nil
// unless the args name a column.
func (r *Tenant) cardOfInputs(s *trigger.Subscription, inputs []trigger.BotInput) (_ *tracker.Card, columnInput string) {
	card := &tracker.Card{TenantID: s.TenantID}
	board := r.board(s.On.BoardID)
	for _, in := range inputs {
		text := strings.TrimSpace(s.Args[in.Name])
		switch {
		case text == "":
		case in.Type == trigger.InputBoard:
			board = r.Boards[text]
		case in.Type == trigger.InputColumn:
			card.ColumnID = text
			columnInput = in.Name
		case in.Type == trigger.InputLabel:
			card.Labels = append(card.Labels, text)
		case in.Type == trigger.InputPerson:
			card.Assignees = append(card.Assignees, text)
		}
	}
	if board == nil || board.Column(card.ColumnID) == nil {
		return nil, ""
	}
	card.BoardID = board.ID
	return card, columnInput
}

// finds reports whether a timer or a sweep fires for a card once the card has been left alone.
func (r *Tenant) finds(s *trigger.Subscription, card *tracker.Card) bool {
	event := trigger.TimerEvent(s, card)
	event.At = time.Now()
	boards := map[string]*tracker.Board{card.BoardID: r.board(card.BoardID)}
	selected, err := match.Stored(s).WithBoards(boards).Selects(&event, card)
	return err == nil && selected
}
