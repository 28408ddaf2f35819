package match

import (
	"cmp"
	"slices"
	"strings"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"

	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// This file has the variables with display names. Only templates have them, so that a rename changes no condition.

// names returns the display names of the card's board.
func (c *cardFacts) names() display.Names { return display.On(c.event.Names, c.s.BoardID) }

func (c *cardFacts) columnName() string {
	if c.event.CurrentBoard != nil {
		return display.Of(c.event.CurrentBoard).Column(c.s.ColumnID)
	}
	return c.names().Column(c.s.ColumnID)
}

// namesField is the names of a list of the card's ids.
func namesField(ids func(*tracker.Snapshot) []string, named func(display.Names, []string) []string) *types.FieldType {
	return listField(func(c *cardFacts) ref.Val {
		names := named(c.names(), ids(c.s))
		return new(lazyList).of(names, func() []string { return foldAll(names) })
	}, func(c *cardFacts) bool { return len(ids(c.s)) > 0 })
}

// ungroupedLabelsField is the card's labels without those of its board's groups, such as a priority.
func ungroupedLabelsField() *types.FieldType {
	ungrouped := func(c *cardFacts) []string { return c.names().Ungrouped(c.s.Labels) }
	return listField(func(c *cardFacts) ref.Val {
		labels := ungrouped(c)
		return new(lazyList).of(labels, func() []string { return foldAll(labels) })
	}, func(c *cardFacts) bool { return len(ungrouped(c)) > 0 })
}

func actorDisplayName(e *trigger.Event) string {
	names := display.On(e.Names, e.BoardID)
	actor := names.Actor(e.Actor)
	byTrigger := e.Action != nil && actor.Kind == tracker.ActorSystem
	if byTrigger && names.Declared() {
		actor.Name = triggerName(e)
	}
	return cmp.Or(actor.Name, actor.Login(), tracker.NameOf(actor.ID))
}

// triggerName returns what an application's customers call the trigger whose action made a change.
func triggerName(e *trigger.Event) string {
	if source, ok := e.Names.(interface{ TriggerName(id string) string }); ok {
		return source.TriggerName(e.Actor.ID)
	}
	return "a trigger"
}

// mentioned returns the names with which a text for people mentions a list of assignees. One without a name is left out.
func mentioned(ids ref.Val, names display.Names) ref.Val {
	var named []string
	for _, id := range stringsOf(ids) {
		if name, ok := names.Mention(id); ok {
			named = append(named, name)
		}
	}
	return types.NewStringList(types.DefaultTypeAdapter, named)
}

// stringsOf returns the entries of a list of strings.
func stringsOf(v ref.Val) (texts []string) {
	list, ok := v.(traits.Lister)
	if !ok {
		return nil
	}
	for it := list.Iterator(); it.HasNext() == types.True; {
		if text, ok := it.Next().(types.String); ok {
			texts = append(texts, string(text))
		}
	}
	return texts
}

// Mentions returns the ids of the people whom an action's comment mentions with @${card.assignees}; nil unless the
// card's board is declared. Its parameters are those of Action.
func (m *Matcher) Mentions(a *trigger.CardAction, e *trigger.Event, card *tracker.Card, run *trigger.RunFacts) *[]string {
	templates, _ := m.actions() // Action reports each error
	f := actionFacts(e, card, run)
	var ids []string
	for _, p := range templates[a.Comment] {
		if !p.mentions {
			continue
		}
		people, _ := p.x.value(f, &f.after)
		for _, id := range stringsOf(people) {
			if !slices.Contains(ids, id) {
				ids = append(ids, id)
			}
		}
	}
	if len(ids) == 0 || !f.after.names().Declared() {
		return nil
	}
	return &ids
}

// displayNameInCondition returns the message for CEL's error about a variable that only templates have; "" for any
// other error.
func displayNameInCondition(issue string) string {
	for _, name := range []string{"display_name", "assignee_names", "author_name", "label_names", "board_title"} {
		if strings.HasPrefix(issue, "undefined field '"+name+"'") {
			return name + " can be used only in ${…}, as a field of card or actor: a condition compares ids, so that a rename doesn't change it"
		}
	}
	return ""
}

// verdictNames returns the display names for a verdict on an event. boards is indexed by id.
func verdictNames(e *trigger.Event, boards map[string]*tracker.Board) display.Names {
	if e.Names != nil {
		return display.On(e.Names, e.BoardID)
	}
	return display.On(display.Boards(boards), e.BoardID)
}

// asked returns the names for the subscription's own lists, given those of a card's board.
func (m *Matcher) asked(names display.Names) display.Names { return names.Other(m.sub.On.BoardID) }
