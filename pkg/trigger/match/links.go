package match

import (
	"slices"

	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// DependsOnCard reports whether the card of a custom event decides if the event fires the subscription,
// or what its action does.
func (m *Matcher) DependsOnCard(e *trigger.Event) bool {
	return m.needsCard || m.sub.On.BoardID != "" || exprtext.ReadsAny(m.sub.When, "event.card") || m.CreatesNamedCard(e)
}

// CreatesLinks reports whether the subscription's `do` creates a card with links.
func (m *Matcher) CreatesLinks() bool {
	return m.sub.Do != nil && m.sub.Do.Create != nil && len(m.sub.Do.Create.Links) > 0
}

// CreatesNamedCard reports whether `do` creates a card with the link by which the event names its card.
func (m *Matcher) CreatesNamedCard(e *trigger.Event) bool {
	return e.CardRef != "" && m.CreatedLink(e) == tracker.LinkKey(e.CardRef)
}

// CreatedLink returns the tracker.LinkKey by which later events are expected to name the card that `do`
// creates for a custom event: the link that the event itself names, or else the first one with an
// expression. It returns "" if there is none.
func (m *Matcher) CreatedLink(e *trigger.Event) (key string) {
	if !m.CreatesLinks() || e.Source != trigger.SourceExternal {
		return ""
	}
	for _, link := range slices.Backward(m.sub.Do.Create.Links) {
		a, err := m.Action(&trigger.CardAction{Create: &trigger.NewCard{Links: []string{link}}}, e, nil, nil)
		if err != nil || len(a.Create.Links) == 0 { // the action itself reports the error
			continue
		}
		switch named := tracker.LinkKey(e.CardRef); {
		case slices.ContainsFunc(a.Create.Links, func(l string) bool { return tracker.LinkKey(l) == named }):
			return named
		case HasExpression(link):
			key = tracker.LinkKey(a.Create.Links[0])
		}
	}
	return key
}
