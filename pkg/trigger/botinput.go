package trigger

// InputType says what a person enters for a BotInput.
type InputType string

// The types of inputs. A column, a person or a label is one of the board input, or else of the trigger's board.
const (
	InputText   InputType = "text"
	InputBoard  InputType = "board"
	InputColumn InputType = "column"
	InputPerson InputType = "person"
	InputLabel  InputType = "label"
)

// BotInput is one of the args that a bot takes, for which the editor shows a field.
type BotInput struct {
	Name     string    `json:"name" maxLength:"63" doc:"the name of the arg"`
	Title    string    `json:"title,omitempty" maxLength:"100" doc:"the label of the rule editor's field; by default the name"`
	Type     InputType `json:"type,omitempty" enum:"text,board,column,person,label" doc:"text (the default) takes variables. A column, person or label is one of the board input, or else of the trigger's board"`
	Optional bool      `json:"optional,omitempty" doc:"a member's trigger may leave it out"`
}

// ActsOnCard reports whether the bot's launches need a card. An offered action without inputs has nothing else to act on.
func (b *Bot) ActsOnCard() bool {
	if b.NeedsCard != nil {
		return *b.NeedsCard
	}
	isOffered := b.Title != "" && b.ForMembers && !b.OfMembers()
	return isOffered && len(b.Inputs) == 0
}
