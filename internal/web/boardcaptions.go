package web

import (
	"cmp"
	"html/template"
	"slices"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/rule"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// listening returns the triggers that a change on the board may fire. Others, such as those for a review or a
// run's end, would make a column promise what a move does not do.
func (b *boardPage) listening() (out []*api.BoardTrigger) {
	byChange := func(k tracker.Kind) bool {
		return k == tracker.KindActivity || (!trigger.InfoOf(k).OptIn && !trigger.IsCustomKind(k))
	}
	for i := range b.Triggers {
		if t := &b.Triggers[i]; len(t.On.Kinds) == 0 || slices.ContainsFunc(t.On.Kinds, byChange) {
			out = append(out, t)
		}
	}
	return out
}

// Everywhere says what starts in every column. The triggers without a caption come last, by name.
func (b *boardPage) Everywhere() template.HTML {
	var captions, names []phrase
	for _, t := range b.listening() {
		if !t.Everywhere {
			continue
		}
		if caption := b.caption(t); caption != nil {
			captions = append(captions, b.linkTo(t, caption))
		} else {
			names = append(names, b.linkTo(t, phrase{strong(b.titleOf(t))}))
		}
	}
	switch {
	case len(names) == 0:
		return join(captions, "and").html()
	case len(captions) > 0:
		return phrase{join(captions, "and"), ". Other triggers: ", join(names, "and")}.html()
	case len(names) == 1:
		return phrase{"the trigger ", names[0], " applies"}.html()
	}
	return phrase{"these triggers apply: ", join(names, "and")}.html()
}

// everywhereMax is how many triggers fit into the sentence of Everywhere.
const everywhereMax = 2

// EverywhereList has a line for each trigger of Everywhere; nil if they fit into its sentence.
func (b *boardPage) EverywhereList() (lines []template.HTML) {
	triggers := slices.DeleteFunc(b.listening(), func(t *api.BoardTrigger) bool { return !t.Everywhere })
	if len(triggers) <= everywhereMax {
		return nil
	}
	slices.SortStableFunc(triggers, func(x, y *api.BoardTrigger) int {
		return compareShown(b.titleOf(x), b.titleOf(y))
	})
	for _, t := range triggers {
		lines = append(lines, b.linkTo(t, b.captionOrName(t)).html())
	}
	return lines
}

// Listens says what each trigger of a column starts.
func (b *boardPage) Listens(column *api.BoardColumn) (out []template.HTML) {
	for _, t := range b.listening() {
		if !slices.Contains(column.Triggers, t.Name) || !rule.Of(&t.SubscriptionSpec).AppliesIn(column.ID) {
			continue
		}
		caption := b.captionOrName(t)
		out = append(out, b.linkTo(t, caption).html())
	}
	return out
}

// Line is the class of a column: what crosses the line under its name starts something (armed), or
// waits (held), or neither.
func (b *boardPage) Line(column *api.BoardColumn) string {
	line := ""
	for _, t := range b.listening() {
		if slices.Contains(column.Triggers, t.Name) && b.words.Rule(&t.SubscriptionSpec).FiresOnMoveTo(column.ID) {
			if !t.OnHold {
				return " armed"
			}
			line = " held"
		}
	}
	return line
}

// titleOf returns what the board calls a trigger.
func (b *boardPage) titleOf(t *api.BoardTrigger) string {
	if b.words.Called.ForMembers() {
		return b.words.Called.Trigger(t.Name)
	}
	return cmp.Or(t.Title, t.Name)
}

// caption says in few words what a trigger starts: "ship-it starts implementer". It is nil if only the name fits.
func (b *boardPage) caption(t *api.BoardTrigger) phrase {
	if t.OnHold {
		return phrase{template.HTML(`<span class="state held">`), icon("held"), " ", cmp.Or(b.words.Called.Bot(t.BotID), b.titleOf(t)), " is paused", template.HTML(`</span>`)}
	}
	return styled(b.words.Rule(&t.SubscriptionSpec).Caption(b.titleOf(t)))
}

// captionOrName is caption for a line of its own.
func (b *boardPage) captionOrName(t *api.BoardTrigger) phrase {
	if caption := b.caption(t); caption != nil {
		return caption
	}
	return phrase{"The trigger ", strong(b.titleOf(t)), " applies"}
}

// linkTo links a text to a trigger. The link's title is the trigger's sentence.
func (b *boardPage) linkTo(t *api.BoardTrigger, text phrase) phrase {
	href := template.HTMLEscapeString(b.To("triggers", t.Name))
	title := template.HTMLEscapeString(tracker.Clip(b.words.Rule(&t.SubscriptionSpec).Sentence().String(), captionTitleMax))
	return phrase{template.HTML(`<a href="` + href + `" title="` + title + `">`), text, template.HTML(`</a>`)} //nolint:gosec // escaped
}

// captionTitleMax bounds the size of a board whose triggers have long lists, and name many columns.
const captionTitleMax = 1000
