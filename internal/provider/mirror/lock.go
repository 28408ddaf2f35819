package mirror

import (
	"slices"

	"github.com/triggerd/triggerd/internal/model/lockstate"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// The mirror has a lock without its reason, which Gitea's snapshots lack.
const (
	fieldLock   = editplan.FactLock
	valueLocked = "locked"
)

func lockValue(locked bool) string {
	if locked {
		return valueLocked
	}
	return ""
}

// setLock gives a card the mirror's value of the lock.
func (g *merge) setLock(c *tracker.Card, value string) {
	c.Locked = value != ""
	c.LockReason = ""
	if c.Locked {
		c.LockReason = lockstate.ParseReason(g.d.Issue.LockReason)
	}
}

// isFirstLock reports whether key is a lock of which the mirror knows nothing. Version 0.7.0 did not read that field,
// so a snapshot's lock may be old. A webhook or the issue's history reports a new one.
func (g *merge) isFirstLock(key string) bool {
	_, known := g.card.Upstream.Facts[key]
	return key == fieldLock && !known
}

// UnsentLock is Unsent for the card's lock. It returns at most one write.
func UnsentLock(card *tracker.Card) []provider.Write {
	if card == nil || card.External == nil {
		return nil
	}
	unanswered := slices.ContainsFunc(card.Upstream.Sent, func(s tracker.Sent) bool { return s.Field == provider.WriteLock && s.Until.IsZero() })
	if !unanswered && card.Upstream.Facts[fieldLock].Value == lockValue(card.Locked) {
		return nil
	}
	return []provider.Write{{Field: provider.WriteLock, Value: card.LockReason, Off: !card.Locked}}
}
