package mirror

import "github.com/triggerd/triggerd/pkg/tracker"

// ShowsColumn reports whether the status and the state that are known of a card's issue stand for the card's column.
func ShowsColumn(m Mapping, card *tracker.Card) bool {
	state := m.stateOf(card)
	if m.isNotPlanned(card.ColumnID) && state != "" && !card.PullRequest.Merged { // without a status, closing is all that the column asks for
		return true
	}
	return card.ColumnID == m.column(card.Upstream.Facts[m.statusKey()].Value, state)
}
