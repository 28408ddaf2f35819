package editplan

import (
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// LostConnection reports whether a connection has created a card, and none of its tenant's hooks follows it any more.
func LostConnection(hooks []trigger.Hook, card *tracker.Card) bool {
	issue := card.External
	if issue == nil || card.Upstream.Seen.IsZero() { // a Go program can set External without any connection
		return false
	}
	return !slices.ContainsFunc(hooks, func(h trigger.Hook) bool {
		switch {
		case h.BoardID != card.BoardID:
			return h.Hosts(issue) && h.Serves(issue)
		case !h.HasToken() && h.Server == "": // it accepts the webhooks of any server
			return issue.Tracker() == h.Title()
		}
		return h.Hosts(issue) // the repository may have another name now
	})
}
