package editor

import (
	"net/url"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/model/lockstate"
	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/internal/rule/actionfield"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/trigger"
)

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

// actionField is a field of an action in the builder. It edits a text, a list, a flag or the lock.
type actionField struct {
	Control

	text *string
	list *[]string
	flag *bool
	lock *actionfield.Field
}

// set gives the field what was typed into its input.
func (f *actionField) set(typed string) {
	switch {
	case f.list != nil:
		*f.list = splitEntries(typed, *f.list)
	case f.flag != nil:
		*f.flag = typed != ""
	case f.lock != nil:
		f.lock.Set(typed)
	default:
		*f.text = strings.TrimSpace(typed)
	}
}

// flagText returns the value of a menu that stands for a flag.
func flagText(set bool) string {
	if set {
		return "on"
	}
	return ""
}

// actionSlot is a field of the trigger that can have an action.
type actionSlot struct {
	path, title string
	action      **trigger.CardAction
}

// actionSlots returns the fields of `then` that the trigger can have an action in.
func (b *Builder) actionSlots() (slots []actionSlot) {
	s := &b.Spec
	if s.Feed || (s.BotID == "" && s.Then.IsZero()) {
		return nil
	}
	reports := true
	for i := range b.Bots {
		if b.Bots[i].Name == s.BotID {
			reports = b.Bots[i].KnowsRuns()
		}
	}
	// A member's webhook or offered action has no run to follow.
	followsRuns := s.Launches() && !b.isChannel(s.BotID) && (reports || !b.ByMember)
	for _, m := range trigger.Moments() {
		if at := s.Then.At(m); *at != nil || (followsRuns && (reports || !m.NeedsReports())) {
			slots = append(slots, actionSlot{"then." + string(m), wording.Capital(wording.Moments[m]), at})
		}
	}
	return slots
}

// actionFields returns the fields of an action. They edit a, which must have a Create.
func (b *Builder) actionFields(path string, a *trigger.CardAction) (edits, creates []actionField) {
	field := func(name, hint string, f actionField) actionField {
		f.Name = path + "." + name
		f.Label = FieldLabel(f.Name)
		f.Hint = hint
		switch {
		case f.list != nil:
			f.Value = strings.Join(*f.list, ", ")
			f.scope = inList
			if f.List == PeopleList {
				f.scope = inPeople
			}
		case f.flag != nil:
			f.Value = flagText(*f.flag)
		case f.lock != nil:
			f.Value = strings.Join(f.lock.Values(), "")
		default:
			f.Value = *f.text
		}
		if f.Options != nil {
			f.Options = b.withValue(f.Options, f.Value)
		} else if name != "create.repository" {
			f.Path = f.Name
			takesListedLabels := f.List == LabelList && b.Directory(b.board(), LabelList).Complete
			f.Plain = strings.HasSuffix(name, "due") || takesListedLabels // no variable is such a date or label
			f.Value = b.shorten(f.Value)
		}
		f.Wrong = b.Error(f.Name)
		return f
	}
	hints := map[string]string{"due": "such as 3d", "comment": "such as: Ready for review."}
	lists := map[string]string{history.Label: "labels", history.Assignee: "people"}
	for _, f := range actionfield.Of(a) {
		input := actionField{text: f.Text, list: f.List, Control: Control{List: lists[f.Sets], Multiline: f.Text == &a.Comment}}
		if f.Sets == history.Column {
			input.Options = b.columnMenu("don’t move it")
		}
		if f.Sets == history.Lock {
			input.lock = &f
			input.Options = lockMenu()
		}
		edits = append(edits, field(f.Name, hints[f.Name], input))
	}
	c := a.Create
	creates = []actionField{
		field("create.title", "", actionField{text: &c.Title}),
		field("create.board", "", actionField{text: &c.BoardID, Control: Control{Options: b.newCardBoards()}}),
		field("create.column", "by default, the first", actionField{text: &c.Column}),
		field("create.labels", "", actionField{list: &c.Labels}),
		field("create.assignees", "", actionField{list: &c.Assignees, Control: Control{List: "people"}}),
		field("create.due", "such as 7d", actionField{text: &c.Due}),
		field("create.links", "", actionField{list: &c.Links}),
		field("create.body", "", actionField{text: &c.Body, Control: Control{Multiline: true}}),
	}
	if b.Type().Allows(ruletype.NewIssue) && !b.ByMember && (b.Features.Connection || c.Issue) {
		where := []Option{{"", "a card on the board only"}, {flagText(true), "an issue on the board’s tracker"}}
		creates = append(creates, field("create.issue", "", actionField{flag: &c.Issue, Control: Control{Options: where}}))
		if c.Issue {
			creates = append(creates, field("create.repository", "if the connection has several", actionField{text: &c.Repository}))
		}
	}
	return edits, creates
}

// newCardBoards returns the boards on which an action can create a card.
func (b *Builder) newCardBoards() []Option {
	own := "the trigger’s board"
	isAmbiguous := b.Spec.On.BoardID == "" && len(b.Boards) > 1
	if !b.Has().NewCards || isAmbiguous {
		own = "which board?"
	}
	return slices.DeleteFunc(b.boardMenu(own), func(o Option) bool { return o.Value != "" && !b.FeaturesOf(o.Value).NewCards })
}

// shownEdits returns the fields of an action in `then` as the page has them.
func (b *Builder) shownEdits(edits []actionField) []actionField {
	for i, f := range edits {
		edits[i].Value = b.named(b.board(), f.List, f.Value)
	}
	return slices.DeleteFunc(edits, func(f actionField) bool { return f.lock != nil && f.Value == "" && !b.offersStep(stepLock) })
}

// lockMenu returns the states that an action can give a conversation.
func lockMenu() []Option {
	menu := []Option{{"", "leave it as it is"}}
	for _, reason := range append([]string{""}, lockstate.Reasons()...) {
		state := lockstate.Text(true, reason)
		menu = append(menu, Option{state, state})
	}
	return append(menu, Option{lockstate.Unlocked, lockstate.Unlocked})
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

// Actions returns the forms for those parts of the trigger's actions that the sentence does not show.
func (b *Builder) Actions() (forms []actionForm) {
	if b.Spec.Do != nil && b.hasStep(stepCreate) {
		_, creates := b.actionFields("do", editable(b.Spec.Do))
		return []actionForm{{Path: "new-card", Title: "The new card", Open: true, Edits: creates[1:]}} // the sentence has the title
	}
	for _, slot := range b.actionSlots() {
		form := actionForm{Path: slot.path, Title: slot.title, Does: "Nothing"}
		form.Edits, form.NewCard = b.actionFields(slot.path, editable(*slot.action))
		form.Edits = b.shownEdits(form.Edits)
		form.Open = b.Error(slot.path) != ""
		form.Creates = (!b.HasCard() && b.offersStep(stepCreate)) || (*slot.action != nil && (*slot.action).Create != nil)
		if !b.HasCard() {
			form.Edits = nil
		}
		if !form.Creates {
			form.NewCard = nil
		}
		if *slot.action != nil {
			form.Does = wording.Capital(b.Rule(&b.Spec).Does(*slot.action))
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
		if c := a.Create; c.Title+c.Body+c.BoardID+c.Column+c.Due == "" && len(c.Labels)+len(c.Links)+len(c.Assignees) == 0 && !c.Issue {
			a.Create = nil
		}
		if *slot = a; !a.EditsCard() && a.Create == nil {
			*slot = nil
		}
	}
}

// fillActions copies the edits of actions to the draft.
func (b *Builder) fillActions(edited url.Values) {
	eachAction(&b.Draft.SubscriptionSpec, func(path string, a *trigger.CardAction) {
		edits, creates := b.actionFields(path, a)
		for _, f := range slices.Concat(edits, creates) {
			if !edited.Has(f.Name) {
				continue
			}
			f.set(b.expandFor(&f, edited.Get(f.Name)))
			if path == "do" {
				b.Draft.addStep(stepOf(f.Name))
			}
		}
	})
}

// applyActions removes from Spec's actions what does not go with its event and board, and the steps without a line.
func (b *Builder) applyActions() {
	s := &b.Spec
	eachAction(s, func(path string, a *trigger.CardAction) {
		edits, creates := b.actionFields(path, a)
		for _, f := range slices.Concat(edits, creates) {
			if path == "do" && !b.hasStep(stepOf(f.Name)) {
				f.set("")
			}
		}
		if !b.HasCard() {
			*a = trigger.CardAction{Create: a.Create}
		}
		if !b.Type().Allows(ruletype.NewIssue) || !a.Create.Issue {
			a.Create.Issue = false
			a.Create.Repository = ""
		}
	})
	if b.Draft.acts() && s.Do == nil {
		s.Do = &trigger.CardAction{}
	}
}

// SplitList returns the entries of a text with commas.
func SplitList(text string) (list []string) {
	for entry := range strings.SplitSeq(text, ",") {
		if entry = strings.TrimSpace(entry); entry != "" {
			list = append(list, entry)
		}
	}
	return list
}
