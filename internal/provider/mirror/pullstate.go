package mirror

import (
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// closedPullState is closedState for a pull request. No tracker records why one was closed, so the mirror keeps the
// state that it got first: the one that triggerd has written, or else "not planned".
func (m *Mapping) closedPullState(card *tracker.Card, d *Change) string {
	if card.PullRequest.Merged {
		return stateClosed
	}
	if state := m.stateOf(card); state != "" {
		return state
	}
	return m.firstPullState(card, d)
}

// firstPullState returns the state of a pull request that has just been closed, and is not known to be merged.
func (m *Mapping) firstPullState(card *tracker.Card, d *Change) string {
	for _, state := range []string{stateClosed, stateNotPlanned} {
		if findSent(&card.Upstream, writeOf(fieldState, "", state), d.changedAt(), true) != nil {
			return state
		}
	}
	// Only a report says whether a close was a merge. A merge is final, so a later report also rules one out, even if
	// the pull request is open again.
	isKnownUnmerged := card.OwnPull.Ended || card.OwnPull.UpdatedAt.After(d.changedAt())
	if isKnownUnmerged {
		return stateNotPlanned
	}
	return stateClosed
}

// attributeOwnClose makes the event of a close that triggerd has written a consequence of the card's move. The tracker
// names the token's account, which would look like a person. e may be nil.
func attributeOwnClose(card *tracker.Card, e *tracker.BoardEvent, hookID string) *tracker.BoardEvent {
	if e == nil || e.Kind != tracker.KindPullClosed {
		return e
	}
	sent := sentAs(&card.Upstream, writeOf(fieldState, "", stateClosed), e.OccurredAt)
	if sent == nil {
		return e
	}
	e.WrittenFor = writtenFor(sent)
	e.Cause.Chain = card.ColumnBy.Cause.Chain
	for _, move := range slices.Backward(card.Moves) {
		if move.Actor.Via == "" {
			e.Actor = move.Actor
			e.Actor.Via = Importer(hookID).Via
			e.Account = card.SetterOf(func(s tracker.Setting) bool { return s.Column == move.Column })
			break
		}
	}
	return e
}
