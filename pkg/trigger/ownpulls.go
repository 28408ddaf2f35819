package trigger

import (
	"slices"

	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/tracker"
)

const (
	// FeatureLocks is required by triggers with lock or card.locked, and by the rows that write a lock.
	FeatureLocks = "locks"
)

// Cards says which cards a subscription sees. The zero value sees all: see SubscriptionSpec.CardsSeen for the default.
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

// CardsSeen returns on.cards, or its default: issues. It returns the zero value for a subscription that may be meant for
// pull requests too, because of its events or its expressions.
func (s *SubscriptionSpec) CardsSeen() Cards {
	if s.On.Cards != "" || slices.ContainsFunc(s.On.Kinds, reachesPulls) {
		return s.On.Cards
	}
	for _, source := range s.Expressions() {
		if slices.ContainsFunc(exprtext.Scan(source), func(t exprtext.Token) bool { return t.Text == "pull_request" }) {
			return ""
		}
	}
	return CardsIssues
}

// reachesPulls reports whether a kind of event is about a pull request, or about something other than its card: a
// launch that has failed needs attention on any card, and a custom event chooses its card.
func reachesPulls(k tracker.Kind) bool {
	return k != tracker.KindActivity && !slices.Contains(tracker.Kinds(), k)
}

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
