package match

import (
	"time"

	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// QuietAt returns the time from which a card meets a sweep's idle; zero without idle. It needs WithBoards.
func (m *Matcher) QuietAt(card *tracker.Card) time.Time {
	if m.sub.Idle == "" {
		return time.Time{}
	}
	wait, _ := duration.Parse(m.sub.Idle) // it was validated when it was saved
	return m.quietSince(card).Add(wait)
}
