package web

import (
	"cmp"
	"slices"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/api/apinames"
	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// names returns the display names of the workspace's boards, columns, labels, people and cards.
func (c *call) names() *apinames.Source {
	if c.shown == nil {
		c.shown = apinames.New(c.Context(), c.api, c.Tenant)
	}
	return c.shown
}

// foreseeNames lets the names of the triggers' people and labels be read together, once the page needs one.
func (c *call) foreseeNames(triggers []api.Subscription) {
	for i := range triggers {
		c.names().Foresee(&triggers[i].SubscriptionSpec)
	}
}

// who is the function who, with the name that an application has declared for that person.
func (c *call) who(by string) string { return wording.WhoOn(who(by), c.names().On("")) }

// BoardTitle returns what people call the board with a name.
func (v *view) BoardTitle(name string) string { return v.call.names().On(name).Board() }

// cardLink returns the address of a card, given its name or id. A member's link leads to the application, and is
// empty if that has deleted the card.
func (c *call) cardLink(card string) string {
	if !c.isMember() {
		return c.to("cards", card)
	}
	shown := c.names().Card(card)
	if shown == apinames.Deleted {
		return ""
	}
	return cmp.Or(shown.URL, c.to("cards", card))
}

// cardName returns what a text calls a card, if the card's title may be missing from that text.
func (c *call) cardName(card string) string {
	shown := c.names().Card(card)
	return cmp.Or(shown.Name, shown.Title)
}

// expectCards reads the display names of a list's cards at once.
func expectCards[T any](c *call, list []T, card func(*T) string) {
	texts := make([]string, len(list))
	for i := range list {
		texts[i] = card(&list[i])
	}
	c.names().ExpectCards(texts...)
}

// boardOptions returns boards in the order of their display names.
func boardOptions(boards []api.Board) []option {
	options := make([]option, len(boards))
	for i := range boards {
		options[i] = option{boards[i].Name, apinames.Title(&boards[i])}
	}
	slices.SortStableFunc(options, func(a, b option) int { return compareShown(a.Text, b.Text) })
	return options
}

// shownCard returns what display names need of a card.
func shownCard(card *api.CardHead) *tracker.Card {
	return &tracker.Card{BoardID: card.Board, AppKey: card.Key, DisplayName: card.DisplayName, AppURL: card.URL, Title: card.Title}
}

// besideTitle returns what stands beside a card's title. It is empty if the title stands alone.
func besideTitle(card *api.CardHead, names display.Names) string {
	if card.External != nil || !names.Declared() {
		return card.Name
	}
	return names.Card(shownCard(card))
}

// namedChange returns a copy of a change for display. Only its columns keep their ids, unless the card has left one
// on another board.
func namedChange(e *ops.TimelineEntry, names display.Names) *ops.TimelineEntry {
	shown := *e
	shown.Actor = names.Actor(e.Actor)
	if !names.Declared() && display.IsOpaque(e.Actor.Name) { // a person of the application has acted on another board
		shown.Actor = names.Other("").Actor(e.Actor)
	}
	shown.Added = names.Changed(e.Kind, e.Added)
	shown.Removed = names.Changed(e.Kind, e.Removed)
	shown.Also = nil
	for _, c := range e.Also {
		shown.Also = append(shown.Also, ops.TimelineChange{Kind: c.Kind, Added: names.Changed(c.Kind, c.Added), Removed: names.Changed(c.Kind, c.Removed)})
	}
	if left := names.Other(e.FromBoard); e.FromBoard != "" && left.Declared() {
		shown.FromColumn = left.Column(e.FromColumn)
		shown.FromBoard = left.Board()
	}
	return &shown
}

// namePreview replaces the ids of the labels, and the stored names, that a preview's verdict shows.
func (c *call) namePreview(p *ops.Preview, names display.Names) {
	if c.isMember() {
		c.previewForMember(p)
	}
	for i := range p.Starts {
		p.Starts[i].Spends = names.Labels(p.Starts[i].Spends)
	}
	for i := range p.Lacks {
		p.Lacks[i].Condition.Lacks = names.Labels(p.Lacks[i].Condition.Lacks)
	}
}

// previewForMember has a preview say what a trigger does with its bot, instead of naming a launch.
func (c *call) previewForMember(p *ops.Preview) {
	for _, list := range [][]ops.Foreseen{p.Starts, p.Waits} {
		for i := range list {
			f := &list[i]
			f.Title = c.called().Mention(f.Subscription)
			f.Wait = "" // Short is plain already
			if f.Does == "" {
				f.Does = c.called().Sends(f.Bot)
			}
		}
	}
	for i := range p.Ends {
		p.Ends[i].Bot = ""
		p.Ends[i].Title = c.called().Mention(p.Ends[i].Subscription)
	}
}

// Beside returns what stands beside the title of the card with a name. It may be empty.
func (v *view) Beside(card string) string { return v.call.names().Card(card).Name }

// CardName returns what a text without the card's title calls the card with a name.
func (v *view) CardName(card string) string { return v.call.cardName(card) }

// CardLink returns the address of the card with a name or an id.
func (v *view) CardLink(card string) string { return v.call.cardLink(card) }

// Who names a person who did something.
func (v *view) Who(by string) string { return v.call.who(by) }

// MyName returns what the header calls the visitor. A member's token may have the application's id of that person.
func (v *view) MyName() string {
	switch {
	case !v.Member:
		return v.Me.Name
	case v.Tenant == v.Me.Tenant:
		return v.call.who("token:" + v.Me.Name)
	}
	return wording.WhoOn(v.Me.Name, apinames.New(v.call.Context(), v.call.api, v.Me.Tenant).On(""))
}

// BoardOptions returns the entries of a menu of boards.
func (*view) BoardOptions(boards []api.Board) []option { return boardOptions(boards) }
