package mirror

import (
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// RevealedMove applies only a closing or reopening that the webhook of another change reveals, if the author
// may have made it. That webhook's event must not fire for the move in its sender's name (W15, outsiders), and the
// move's own webhook will be no news. So the move gets an event of its own, by an unknown person.
//
// The results are nil if there is no such move. Otherwise store them, and then apply Merge.
func RevealedMove(m Mapping, d *Change, card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent) {
	if card == nil || card.Author.IsZero() || d.Partial {
		return nil, nil
	}
	if d.ByBot() || d.Sender.Login == card.Author.Login {
		return nil, nil
	}
	g := &merge{Mapping: m, d: d, card: card, now: now}
	fields, own := g.fields()
	state, reported := fields[fieldState]
	_, ownMove := own[fieldState]
	aboutOtherField := len(own) > 0 && !ownMove
	if !aboutOtherField || !reported || len(card.Upstream.Facts) == 0 {
		return nil, nil
	}
	g.card = card.Clone()
	g.before = card.Clone()
	g.applySnapshot(fieldState, state)
	event := g.changeEvent()
	if event == nil {
		return nil, nil
	}
	event.Account = card.Author
	event.OccurredAt = g.occurredAt(card)
	event.Entry = d.entry()
	return g.card, event
}
