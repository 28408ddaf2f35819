package mirror

import "github.com/triggerd/triggerd/pkg/tracker"

// writesPullState reports whether a card is a pull request that its column closes and reopens.
func (m *Mapping) writesPullState(card *tracker.Card) bool {
	return m.ClosesPulls && card.External.PullRequest && !card.PullRequest.Merged
}

// KeepsState reports whether a card is a pull request that must be neither closed nor reopened.
func KeepsState(m Mapping, card *tracker.Card) bool {
	return card.External.PullRequest && !m.writesPullState(card)
}

// closedPullState is closedState for a pull request. No tracker records why one was closed, so the mirror keeps the
// state that it got first: the one that triggerd has written, or else "not planned".
func (m *Mapping) closedPullState(card *tracker.Card, d *Change) string {
	if card.PullRequest.Merged {
		return stateClosed
	}
	if state := m.stateOf(card); state != "" {
		return state
	}
	for _, state := range []string{stateClosed, stateNotPlanned} {
		if findSent(&card.Upstream, writeOf(fieldState, "", state), d.changedAt(), true) != nil {
			return state
		}
	}
	unmerged := card.PullRequest.Known()
	if m.ClosesPulls && unmerged {
		return stateNotPlanned
	}
	return stateClosed
}
