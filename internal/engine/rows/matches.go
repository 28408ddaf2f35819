package rows

import (
	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// EventMatches reports whether the row's event fires the subscription as it is now. The event of a timer always
// does: only its card's current state counts, and the timer may be older than the conditions.
func EventMatches(m *match.Matcher, row *trigger.Effect) (bool, error) {
	if row.Timer != "" && m.Subscription().Timed() {
		return true, nil
	}
	if m.LacksFiles(&row.Event) { // the attempt decides, once it has read the card
		return true, nil
	}
	return m.Match(&row.Event)
}

// TrustIsOpen reports whether actor.trusted needs a look-up for the event. A commenter was looked up on arrival.
func TrustIsOpen(e *trigger.Event) bool {
	personCommented := e.Kind == tracker.KindCommented && e.Actor.Kind == tracker.ActorHuman
	return !e.Account.IsZero() && !personCommented
}

// TrustDecides reports whether a look-up can change the result of the subscription's `when` for the event.
func TrustDecides(s *trigger.Subscription, e *trigger.Event) bool {
	return TrustIsOpen(e) && exprtext.ReadsAny(s.When, "actor.trusted")
}

// FiresWithOtherTrust returns the event as the subscription sees it, if it would fire the subscription after a
// look-up that contradicts the presumed trust. Otherwise the result is nil.
func FiresWithOtherTrust(m *match.Matcher, e *trigger.Event) *trigger.Event {
	if !TrustDecides(m.Subscription(), e) {
		return nil
	}
	other := *e
	other.Account.Presumed = tracker.Outsider
	if e.Account.Presumed == tracker.Outsider {
		other.Account.Presumed = tracker.Trusted
	}
	facts := match.NewFacts(&other)
	if fires, err := m.Fires(facts); !fires && err == nil {
		return nil
	}
	seen := m.Seen(facts).Event()
	seen.Account = e.Account
	return seen
}

// ReadsAny reports whether any expression of a subscription reads one of the paths. s may be nil.
func ReadsAny(s *trigger.Subscription, paths ...exprtext.Path) bool {
	if s == nil {
		return false
	}
	for _, source := range s.Expressions() {
		if exprtext.ReadsAny(source, paths...) {
			return true
		}
	}
	return false
}
