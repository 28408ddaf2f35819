package outsiders

import (
	"cmp"
	"context"

	"github.com/triggerd/triggerd/internal/text/visible"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Visible returns an event and its card, which may be nil, as a bot gets them. An outsider's texts lose their hidden
// parts, which the person who approved them has not seen (W15, outsiders). It changes neither argument.
func (s Screen) Visible(ctx context.Context, event *trigger.Event, card *tracker.Card) (*trigger.Event, *tracker.Card) {
	seen := *event
	if seen.Comment != nil && seen.Account.Presumed == tracker.Outsider {
		seen.Comment = new(*seen.Comment)
		seen.Comment.Text = visible.Markdown(seen.Comment.Text)
	}
	if card == nil || !hidesText(event, card) { // that saves the look-up of the author
		return &seen, card
	}
	author := s.AuthorOf(ctx, card)
	if author == nil {
		return &seen, card
	}
	for _, snapshot := range []**tracker.Snapshot{&seen.Before, &seen.After} {
		if *snapshot != nil {
			*snapshot = new(**snapshot)
			(*snapshot).Title = author.VisibleTitle((*snapshot).Title)
		}
	}
	shown := card.Clone()
	shown.Title = author.VisibleTitle(card.Title)
	shown.Body = author.Visible(card.Body)
	return &seen, shown
}

// KeepVisible removes the hidden text from a card that an action creates, if the action may have copied them from an
// outsider's card. The copy of an approved text has no author, so Visible would keep it.
func KeepVisible(source, created *tracker.Card) {
	if source.TextAuthor().Presumed == tracker.Outsider && hidesText(&trigger.Event{}, source) {
		created.Title = cmp.Or(visible.Title(created.Title), source.Name())
		created.Body = visible.Markdown(created.Body)
	}
}

// hidesText reports whether the card's text has hidden parts that may be an outsider's, now or at the time of the event.
func hidesText(event *trigger.Event, card *tracker.Card) bool {
	if card.Author.IsZero() && card.AuthorEdit.By.IsZero() {
		return false
	}
	for _, snapshot := range []*tracker.Snapshot{event.Before, event.After} {
		if snapshot != nil && visible.Title(snapshot.Title) != snapshot.Title {
			return true
		}
	}
	return visible.Title(card.Title) != card.Title || visible.Markdown(card.Body) != card.Body
}
