package web

import (
	"net/url"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// noBot is the choice in the menu of bots that gives a trigger `do` instead.
const noBot = "-"

// actionForm is the part of the builder for one action.
type actionForm struct {
	// Path is the action's field, such as "then.started".
	Path, Title, Does string
	Open              bool
	// Edits change the trigger's card, and NewCard describes a card to create.
	Edits, NewCard []actionField
	// Creates reports whether the fields for a new card are expanded.
	Creates bool
}

// actionField is a field of an action in the builder. It edits either a text or a list.
type actionField struct {
	control
	Multiline bool

	text *string
	list *[]string
}

// actionSlot is a field of the trigger that can have an action.
type actionSlot struct {
	path, title string
	action      **trigger.CardAction
}

// actionSlots returns the fields that the trigger can have an action in.
func (b *builder) actionSlots() (slots []actionSlot) {
	s := &b.Spec
	if s.Do != nil {
		return []actionSlot{{"do", "Action", &s.Do}}
	}
	reports := true
	for i := range b.Bots {
		if b.Bots[i].Name == s.BotID {
			reports = b.Bots[i].KnowsRuns()
		}
	}
	for _, m := range trigger.Moments() {
		if at := s.Then.At(m); *at != nil || s.Launches() && !b.isChannel(s.BotID) && (reports || !m.NeedsReports()) {
			slots = append(slots, actionSlot{"then." + string(m), wording.Capital(wording.Moments[m]), at})
		}
	}
	return slots
}

// actionFields returns the fields of an action. They edit a, which must have a Create.
func (b *builder) actionFields(path string, a *trigger.CardAction) (edits, creates []actionField) {
	field := func(name, hint string, f actionField) actionField {
		f.Name = path + "." + name
		f.Label = fieldLabel(f.Name)
		f.Hint = hint
		if f.list != nil {
			f.Value = strings.Join(*f.list, ", ")
		} else {
			f.Value = *f.text
		}
		if f.Options != nil {
			f.Options = withValue(f.Options, f.Value)
		}
		f.Wrong = b.Error(f.Name)
		return f
	}
	hint := "such as: Ready for review. ${run.url}"
	if path == "do" {
		hint = "such as: Please look at ${card.title}"
	}
	edits = []actionField{
		field("move", "", actionField{text: &a.Move, control: control{Options: b.columnMenu("don’t move it")}}),
		field("add_labels", "", actionField{list: &a.AddLabels}),
		field("remove_labels", "", actionField{list: &a.RemoveLabels}),
		field("assign", "", actionField{list: &a.Assign}),
		field("unassign", "", actionField{list: &a.Unassign}),
		field("comment", hint, actionField{text: &a.Comment, Multiline: true}),
	}
	c := a.Create
	return edits, []actionField{
		field("create.title", "", actionField{text: &c.Title}),
		field("create.board", "", actionField{text: &c.BoardID, control: control{Options: b.boardMenu("the trigger’s board")}}),
		field("create.column", "by default, the first", actionField{text: &c.Column}),
		field("create.labels", "", actionField{list: &c.Labels}),
		field("create.links", "", actionField{list: &c.Links}),
		field("create.body", "", actionField{text: &c.Body, Multiline: true}),
	}
}

// editable returns a copy of an action for actionFields. a may be nil.
func editable(a *trigger.CardAction) *trigger.CardAction {
	if a = a.Clone(); a == nil {
		a = &trigger.CardAction{}
	}
	if a.Create == nil {
		a.Create = &trigger.NewCard{}
	}
	return a
}

// Actions returns the forms of the trigger's actions.
func (b *builder) Actions() (forms []actionForm) {
	for _, slot := range b.actionSlots() {
		form := actionForm{Path: slot.path, Title: slot.title, Does: "Nothing"}
		form.Edits, form.NewCard = b.actionFields(slot.path, editable(*slot.action))
		form.Open = slot.path == "do" || b.Error(slot.path) != ""
		form.Creates = b.Event == eventSchedule || *slot.action != nil && (*slot.action).Create != nil
		if b.Event == eventSchedule {
			form.Edits = nil
		}
		if !form.Creates && slot.path != "do" {
			form.NewCard = nil
		}
		if *slot.action != nil {
			form.Does = wording.Capital(teller{b.vocabulary, &b.Spec}.does(*slot.action))
		}
		forms = append(forms, form)
	}
	return forms
}

// eachAction replaces each action that a trigger can have by what change makes of an editable copy.
func eachAction(s *trigger.SubscriptionSpec, change func(path string, a *trigger.CardAction)) {
	slots := map[string]**trigger.CardAction{"do": &s.Do}
	for _, m := range trigger.Moments() {
		slots["then."+string(m)] = s.Then.At(m)
	}
	for path, slot := range slots {
		a := editable(*slot)
		change(path, a)
		if c := a.Create; c.Title+c.Body+c.BoardID+c.Column == "" && len(c.Labels)+len(c.Links) == 0 {
			a.Create = nil
		}
		if *slot = a; !a.EditsCard() && a.Create == nil {
			*slot = nil
		}
	}
}

// fillActions copies the edits of actions to the draft.
func (b *builder) fillActions(edited url.Values) {
	eachAction(&b.draft.SubscriptionSpec, func(path string, a *trigger.CardAction) {
		edits, creates := b.actionFields(path, a)
		for _, f := range slices.Concat(edits, creates) {
			switch {
			case !edited.Has(f.Name):
			case f.list != nil:
				*f.list = splitList(edited.Get(f.Name))
			default:
				*f.text = strings.TrimSpace(edited.Get(f.Name))
			}
		}
	})
}

// applyActions removes from Spec's actions what does not go with its event and board.
func (b *builder) applyActions() {
	s := &b.Spec
	eachAction(s, func(_ string, a *trigger.CardAction) {
		if b.Event == eventSchedule {
			*a = trigger.CardAction{Create: a.Create}
		}
		a.Move = b.onBoard(a.Move)
	})
	if b.draft.Bot == noBot && s.Do == nil {
		s.Do = &trigger.CardAction{}
	}
}

// splitList returns the entries of a text with commas.
func splitList(text string) (list []string) {
	for entry := range strings.SplitSeq(text, ",") {
		if entry = strings.TrimSpace(entry); entry != "" {
			list = append(list, entry)
		}
	}
	return list
}

// does says what one of the trigger's actions does.
func (t teller) does(a *trigger.CardAction) string {
	var board *tracker.Board
	for i := range t.Boards {
		if t.Boards[i].Name == t.s.On.BoardID {
			board = &tracker.Board{BoardSpec: t.Boards[i].BoardSpec}
		}
	}
	return wording.Does(a, board)
}

// then says what the actions of `then` do: "; when it starts, move the card to Doing".
func (t teller) then() (out phrase) {
	for m, a := range t.s.Then.All() {
		out = append(out, "; "+wording.Moments[m]+", "+t.does(a))
	}
	return out
}
