package trigger

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// Kinds of events that report a problem. They have no card.
const (
	KindProblemOpened  tracker.Kind = "triggerd.problem_opened"
	KindProblemCleared tracker.Kind = "triggerd.problem_cleared"
)

// ProblemActor is the id of their actor.
const ProblemActor = "triggerd"

// FeatureProblems is required by those events, and by subscriptions that name their kinds or read event.problem.
const FeatureProblems = "problems"

// ProblemKinds lists the kinds of events that report a problem.
func ProblemKinds() []tracker.Kind { return []tracker.Kind{KindProblemOpened, KindProblemCleared} }

// IsProblemEvent reports whether events of the kind are among ProblemKinds.
func IsProblemEvent(k tracker.Kind) bool { return k == KindProblemOpened || k == KindProblemCleared }

// Alerts reports whether the subscription names one of ProblemKinds.
func (s *SubscriptionSpec) Alerts() bool { return slices.ContainsFunc(s.On.Kinds, IsProblemEvent) }

// ProblemReport describes an incident that needs an operator, such as all failed launches with one cause.
type ProblemReport struct {
	ID      string `json:"id" doc:"the same for each opening and clearing with this cause"`
	Kind    string `json:"kind" doc:"as in get-status, or more if the limit of openings was reached"`
	Summary string `json:"summary" doc:"what is wrong and why, on one line"`
	Count   int    `json:"count" doc:"how many launches or other things are affected; at least 1"`
	URL     string `json:"url,omitempty" doc:"the page that shows it"`
}

// ProblemLedger records what has been announced about a tenant's problems (W30, alerts).
type ProblemLedger struct {
	// Triggers has the ids of the subscriptions that receive the events.
	Triggers []string `json:"triggers,omitempty"`
	// Problems has the open ones, and those that were cleared within the last hour.
	Problems []AnnouncedProblem `json:"problems,omitempty"`
	// Openings has the times of the openings that count towards the hourly limit.
	Openings []time.Time `json:"openings,omitempty"`
	// Pending has the events that may not be in the log yet.
	Pending []Event `json:"pending,omitempty"`
}

// AnnouncedProblem is a problem in a ProblemLedger.
type AnnouncedProblem struct {
	// Problem is as it was at its highest count.
	Problem  ProblemReport `json:"problem"`
	OpenedAt time.Time     `json:"opened_at"`
	// Effect is the id of one of its failed or unconfirmed rows, if it has any.
	Effect string `json:"effect,omitempty"`
	// Ongoing is set while it is a lasting condition, such as a pause. Otherwise FailedAt is its latest failure.
	Ongoing  bool      `json:"ongoing,omitempty"`
	FailedAt time.Time `json:"failed_at,omitempty,omitzero"`
	// GoneAt is since when it has been absent. It is cleared once that is ClearAfter ago.
	GoneAt     time.Time     `json:"gone_at,omitempty,omitzero"`
	ClearAfter time.Duration `json:"clear_after"`
	ClearedAt  time.Time     `json:"cleared_at,omitempty,omitzero"`
}

// AlertIndex is an optional interface of a Store. Without it, a server reads the subscriptions of every tenant
// to find those that ask for problems.
type AlertIndex interface {
	// TenantsAlerted returns the tenants that have an enabled subscription which requires FeatureProblems, each
	// once and in any order. Its cost must not depend on the other subscriptions.
	TenantsAlerted(ctx context.Context) ([]string, error)
}
