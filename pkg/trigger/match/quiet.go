package match

import (
	"time"

	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// quietSince returns the time from which a sweep's idle counts. A sweep that locks also waits after a finished card's
// last move. That move is no activity if a rule or a bot closed the issue, and people need the time to object.
func (m *Matcher) quietSince(card *tracker.Card) time.Time {
	do := m.sub.Do
	locks := do != nil && do.Lock != nil && *do.Lock
	if !locks || len(card.Moves) == 0 || !m.isFinished(card.Snapshot()) {
		return m.activeOrRelabeled(card)
	}
	return duration.Later(m.activeOrRelabeled(card), card.Moves[len(card.Moves)-1].At)
}

// isQuiet reports whether a card meets a sweep's idle at a time.
func (m *Matcher) isQuiet(card *tracker.Card, at time.Time) bool {
	return !m.QuietAt(card).After(at)
}
