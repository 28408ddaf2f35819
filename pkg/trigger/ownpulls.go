package trigger

import (
	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/tracker"
)

const (
	// FeatureLocks is required by triggers with lock or card.locked, and by the rows that write a lock.
	FeatureLocks = "locks"
)

// Cards says which cards a subscription sees. The zero value sees all.
type Cards string

// These are the values of on.cards.
const (
	CardsIssues       Cards = "issues"
	CardsPullRequests Cards = "pull_requests"
	CardsAll          Cards = "all"
)

// Sees reports whether the filter accepts the card that mirrors x. x is nil for a local card, which counts as an issue.
func (c Cards) Sees(x *tracker.External) bool {
	if x.IsPullRequest() {
		return c != CardsIssues
	}
	return c != CardsPullRequests
}

// NamesPulls reports whether the filter asks for pull requests. Only such a subscription closes one, and gets its
// reviews, its close and its merge on its own card.
func (c Cards) NamesPulls() bool { return c == CardsPullRequests || c == CardsAll }

// ReadsFiles reports whether the subscription needs the paths that a pull request changes. Only `when` can read them.
func (s *SubscriptionSpec) ReadsFiles() bool { return exprtext.ReadsAny(s.When, exprtext.PullFiles) }

func (s *SubscriptionSpec) setsLock() bool {
	for _, a := range s.Actions() {
		if a.Lock != nil {
			return true
		}
	}
	return false
}
