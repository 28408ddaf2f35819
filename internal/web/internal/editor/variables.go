package editor

import (
	"cmp"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/internal/rule/phrasebook"
	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// variable is an expression that the editor offers.
type variable struct {
	About, Expression string
	// Scopes are the kinds of inputs that may use it.
	Scopes []scope
}

// Mentions reports whether the variable needs an @ before it. That is the only way in which a text can have a list.
func (v variable) Mentions() bool {
	return slices.Contains(v.Scopes, inText) && exprtext.ListsAssignees(v.Expression)
}

// scope is a kind of input that takes expressions.
type scope = string

const (
	inWhen scope = "when"
	inText scope = "text"
	inList scope = "list"
	// inPeople is a list of people, such as those to assign.
	inPeople scope = "people"
	// inThen is a text or a list of an action that follows a run.
	inThen scope = "then"
)

// Scopes returns the kinds of input that the control belongs to.
func (c Control) Scopes() []scope {
	scopes := []scope{cmp.Or(c.scope, inText)}
	if strings.HasPrefix(c.Path, "then.") {
		scopes = append(scopes, inThen)
	}
	return scopes
}

// Variables returns the common expressions that have a value for the trigger's event.
func (b *Builder) Variables() []variable { return append(b.cardVariables(), b.eventVariables()...) }

func (b *Builder) cardVariables() (out []variable) {
	offer := func(about, expression string, scopes ...scope) {
		if b.Spec.Feed { // it has no condition
			scopes = slices.DeleteFunc(scopes, func(s scope) bool { return s == inWhen })
		}
		if b.HasCard() {
			out = append(out, variable{about, expression, scopes})
		} else if b.Type() == ruletype.Digest && slices.Contains(scopes, inWhen) { // only its condition has a card
			out = append(out, variable{about, expression, []scope{inWhen}})
		}
	}
	offer("Title", "card.title", inText, inWhen)
	offer("Link", "card.url", inText, inList)
	has := b.Has()
	if has.DeclaredBoards {
		offer("Name", "card.display_name", inText)
		offer("Board", "card.board_title", inText)
		offer("Author", "card.author_name", inText)
		offer("Author", "card.author", inPeople, inWhen)
	} else {
		offer("Name", "card.name", inText, inList)
		offer("Number", "card.number", inText, inList, inWhen)
		offer("Author", "card.author", inText, inList, inPeople, inWhen)
	}
	offer("Mention the assignees", "card.assignees", inText)
	offer("Description", "card.body", inText)
	if b.Event == "created" || b.Event == eventSweep {
		offer("Description", "card.body", inWhen)
	}
	offer("Column", "card.column_name", inText)
	offer("Column", "card.column", inList, inWhen)
	offer("Due date", "card.due", inText, inWhen)
	if has.Connection {
		offer("Milestone", "card.milestone", inText, inList, inWhen)
		offer("Type", "card.type", inText, inList, inWhen)
		offer("Priority", "card.priority", inText, inList, inWhen)
	}
	if b.seesPulls() {
		offer("Base branch", "card.pull_request.base", inText, inList, inWhen)
		offer("Head branch", "card.pull_request.head", inText, inWhen)
	}
	offer("Time of creation", "card.created_at", inWhen)
	if has.DeclaredBoards {
		offer("Labels", "card.labels", inWhen)
		offer("Labels", "card.ungrouped_labels", inList)
	} else {
		offer("Labels", "card.labels", inList, inWhen)
	}
	offer("Assignees", "card.assignees", inList, inPeople, inWhen)
	if has.DeclaredBoards {
		offer("Labels", `card.label_names.join(", ")`, inText)
		offer("Assignees", `card.assignee_names.join(", ")`, inText)
	} else {
		offer("Labels", `card.labels.join(", ")`, inText)
		offer("Assignees", `card.assignees.join(", ")`, inText)
	}
	return out
}

func (b *Builder) eventVariables() (out []variable) {
	sub := &trigger.Subscription{SubscriptionSpec: b.Spec}
	scopes := []scope{inText, inList}
	if t := b.Type(); !t.OnEdge() && t.Allows(ruletype.Conditions) { // a condition on a state can't read the event
		scopes = append(scopes, inWhen)
	}
	offer := func(about, expression string) { out = append(out, variable{about, expression, scopes}) }
	withPeople := append(slices.Clone(scopes), inPeople)
	offerPerson := func(about, expression string) { out = append(out, variable{about, expression, withPeople}) }
	if b.Shows("on.actors") {
		if b.Has().DeclaredBoards {
			out = append(out, variable{"Who did it", "actor.display_name", []scope{inText}}, variable{"Who did it", "actor.login", withPeople[1:]})
		} else {
			offerPerson("Who did it", "actor.login")
		}
		if slices.Contains(scopes, inWhen) && b.Has().Connection {
			out = append(out, variable{"They are no outsider", "actor.trusted", []scope{inWhen}})
		}
	}
	switch kinds := match.KindsOf(sub); {
	case b.Event == eventCommand:
		offerPerson("The rest of the command", "event.command.line")
	case slices.Contains(kinds, tracker.KindCommented):
		offer("The comment", "event.comment.text")
	case b.Event == EventCustom:
		offerPerson("The event’s data", "event.data")
	case b.Spec.Alerts():
		offer("The problem", "event.problem.summary")
		offer("The problem’s link", "event.problem.url")
	case slices.ContainsFunc(kinds, trigger.IsEffectEvent):
		if b.ByMember {
			offer("What the run reported", "event.effect.text")
			break
		}
		offer("The bot", "event.effect.bot")
		offer("What the bot said", "event.effect.text")
	}
	offer("Date", phrasebook.Date("%F", b.Spec.On.Zone))
	offer("Week", phrasebook.Date("%V", b.Spec.On.Zone))
	offer("Month", phrasebook.Date("%B", b.Spec.On.Zone))
	return append(out, variable{"The run’s result", "run.text", []scope{inThen}}, variable{"The run’s link", "run.url", []scope{inThen}})
}

// Control returns the input for an argument's value.
func (a arg) Control() Control {
	return Control{Name: "value", Label: "Text", Value: a.Value, Hint: "such as: Fix ${card.title}", Multiline: true, Path: "args." + a.Name}
}

// WhenControl returns the input for the extra condition.
func (b *Builder) WhenControl() Control {
	label := "In CEL"
	if b.ByMember {
		label = "As an expression"
	}
	return Control{Name: "when", Label: label, Value: b.code(), Hint: `such as: card.title.startsWith("Fix")`, Multiline: true, Path: "when", scope: inWhen}
}

// Placeholder returns what the menu inserts for a variable into an action's text or a message.
func (b *Builder) Placeholder(v variable) string { return b.shorten("${" + v.Expression + "}") }

// shorten returns a text of Spec as its input shows it.
func (b *Builder) shorten(text string) string { return phrasebook.Shorten(text, b.Spec.On.Zone) }

// expand returns what the draft keeps for such an input. Its dates have the zone that the trigger was opened with.
func (d *Draft) expand(typed string) string { return phrasebook.Expand(typed, d.On.Zone) }

// expandText is expand for a text that people read. On a declared board, its placeholders yield names in place of ids.
func (b *Builder) expandText(typed string) string {
	if b.Has().DeclaredBoards {
		typed = phrasebook.ForPeople(typed)
	}
	return b.Draft.expand(typed)
}

// expandFor is expand for a field of an action.
func (b *Builder) expandFor(f *actionField, typed string) string {
	switch {
	case f.Multiline, strings.HasSuffix(f.Name, stepCreate):
		return b.expandText(typed)
	case strings.HasSuffix(f.Name, "remove_labels") && b.Has().DeclaredBoards:
		typed = phrasebook.SparingGroups(typed)
	}
	return b.Draft.expand(typed)
}

// applyZone gives the dates in Spec's texts the trigger's zone, if the visitor has changed that.
func (b *Builder) applyZone() {
	s := &b.Spec
	opened := b.Draft.On.Zone
	if s.On.Zone == opened {
		return
	}
	move := func(text string) string { return phrasebook.Expand(phrasebook.Shorten(text, opened), s.On.Zone) }
	for _, a := range s.Actions() {
		for _, text := range a.Texts() {
			*text = move(*text)
		}
	}
	inSentence, _ := b.splitPairs()
	for _, pair := range inSentence {
		if text, ok := s.Args[pair.Name]; ok {
			s.Args[pair.Name] = move(text)
		}
	}
}
