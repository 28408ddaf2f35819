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
	// ByMember follows the owner of what is broken, so the failure of a bot with for_members is the operator's.
	ByMember bool `json:"by_member,omitempty" doc:"a members' trigger or bot is broken, so the members can fix it"`
}

// ProblemLedger records what has been announced about a tenant's problems (W30, alerts).
type ProblemLedger struct {
	// Triggers has the ids of the subscriptions that receive the events.
	Triggers []string `json:"triggers,omitempty"`
	// Problems has the open ones, and those that were cleared within the last hour.
	Problems []AnnouncedProblem `json:"problems,omitempty"`
	// Openings has the times of the openings that count towards the hourly limit.
	Openings []time.Time `json:"openings,omitempty"`
	// OwnerOpenings says whose problems they were. It lacks those of replicas up to version 0.6.0.
	OwnerOpenings []OwnerOpening `json:"owner_openings,omitempty"`
	// MemberOpenings has the openings of members' problems, which have their own hourly limit.
	MemberOpenings []OwnerOpening `json:"member_openings,omitempty"`
	// Pending has the events that may not be in the log yet.
	Pending []Event `json:"pending,omitempty"`
	// CheckAt is when the tenant needs its next check, even if nothing is written before.
	CheckAt time.Time `json:"check_at,omitempty,omitzero"`
}

// OwnerOpening records that a problem of a bot, trigger, projection or connection was opened.
type OwnerOpening struct {
	// Owner is a text such as "bot billing", or empty for a problem of the tenant itself.
	Owner string    `json:"owner,omitempty"`
	At    time.Time `json:"at"`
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

// AlertIndex finds the tenants that ask for problems.
type AlertIndex interface {
	// TenantsAlerted returns the tenants that have an enabled subscription which requires FeatureProblems, each
	// once and in any order. Its cost must not depend on the other subscriptions.
	TenantsAlerted(ctx context.Context) ([]string, error)
}

// SuspectIndex spares the alerts a check of every tenant in each round.
type SuspectIndex interface {
	// TenantsSuspect returns the tenants that may have a problem. It may name others too. Its cost must not depend
	// on idle tenants, or on the length of a backlog.
	TenantsSuspect(ctx context.Context, q SuspectQuery) (Suspects, error)
}

// SuspectQuery has the times for a SuspectIndex.
type SuspectQuery struct {
	// Since is the time from which a write is recent.
	Since time.Time
	// OverdueBefore is the time before which a hook's next poll is overdue.
	OverdueBefore time.Time
	// EditedSince is the time from which Suspects has Edits, and DueBy the time up to which it has Due. Each may be zero.
	EditedSince, DueBy time.Time
}

// Suspects has the ids of tenants that may have a problem. Each list has a tenant once, in any order.
type Suspects struct {
	// Troubled has the tenants with any of these:
	//   - a row that is pending, claimed, running, unconfirmed, blocked, held by max_per_card, or failed and not made good
	//   - a subscription that is failing, or that the storm guard has paused
	//   - a problem in their ProblemLedger
	Troubled []string
	// Changed has the tenants whose configuration may have become wrong, by any of these:
	//   - a recent audit entry; "" stands for one without a tenant
	//   - a done row with a run that was written recently, whose usage a budget may fail to count
	//   - a hook whose latest poll had a problem, or whose next poll is overdue
	//   - a recently written hook state with a vanished label, a rejected delivery or an omitted payload
	//   - more rows than their version covers
	Changed []string
	// Versions has a text for the tenants with a row or a subscription that Troubled names. The text changes when such a
	// row or subscription is added or removed, and when such a row is attempted. A store that leaves Versions nil needs
	// no Edits, Due and Live. A server then checks each troubled tenant in every round, and takes "" in Changed for all.
	Versions map[string]string
	// Edits has texts for the tenants, boards, bots, subscriptions, projections and hooks whose UpdatedAt is at least
	// EditedSince, by tenant. Saving such a document with another UpdatedAt gives its tenant a text that is new.
	Edits map[string][]string
	// Due has the tenants whose ProblemLedger has a CheckAt up to DueBy.
	Due []string
	// Live has the tenants with a row that is pending or claimed.
	Live []string
}
