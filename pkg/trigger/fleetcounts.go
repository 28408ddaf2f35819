package trigger

import (
	"context"
	"time"
)

// The groups in which FleetCount counts rows: by state, and live rows also by when
// they are due.
const (
	// FleetReady rows are pending and due.
	FleetReady = "ready"
	// FleetPaused rows are pending and due, but their launches are paused, or they are paced as bulk work.
	FleetPaused = "paused"
	// FleetRetrying rows are pending and not due yet: they failed before, wait for another row
	// that comes first for a one-shot label, or will tell about a launch that goes on.
	FleetRetrying = "retrying"
	// FleetInFlight rows are claimed. FleetExpired rows were, but their lease ran out.
	FleetInFlight = "in_flight"
	FleetExpired  = "expired"
	// FleetRunning rows have launched a bot whose run goes on.
	FleetRunning   = "running"
	FleetFailed    = "failed"
	FleetReconcile = "reconcile"
	FleetHeld      = "held"
	// FleetOrdered rows wait until an earlier launch is sent (ReasonOrder). Rows that wait for time or
	// for blockers are no backlog, and are in no group.
	FleetOrdered = "ordered"
)

// FleetLimited rows are pending and due, but wait for a limit or for a pull bot's fetch. Only the health
// check can tell them from ready rows, so FleetCount has no such group.
const FleetLimited = "limited"

// FleetStates lists the groups.
func FleetStates() []string {
	return []string{FleetReady, FleetPaused, FleetRetrying, FleetInFlight, FleetExpired, FleetRunning, FleetFailed, FleetReconcile, FleetHeld, FleetOrdered}
}

// Other numbers that can be capped (FleetNumbers.Capped).
const (
	FleetTenantsBehind       = "tenants_behind"
	FleetPausedSubscriptions = "paused_subscriptions"
	FleetProblems            = "problems"
)

// Keys of FleetNumbers.PausedSubscriptions and FleetNumbers.Pauses.
const (
	PausedByGuard  = "storm_guard"
	PausedByPerson = "person"
	PauseOfFleet   = "fleet"
	PauseOfTenant  = "tenant"
	PauseOfBot     = "bot"
)

// FleetID is the id of the only Fleet.
const FleetID = "numbers"

// Fleet has the latest totals over all tenants. The replicas take turns to count: one
// takes the turn by saving TakenAt and TakenBy, and saves the numbers later.
type Fleet struct {
	Revision int64 `json:"revision"`
	// TakenAt is when the latest turn began, TakenBy the replica that took it.
	TakenAt time.Time `json:"taken_at"`
	TakenBy string    `json:"taken_by"`
	// CountedAt is when the count of Numbers began; zero before the first one.
	CountedAt time.Time    `json:"counted_at,omitempty,omitzero"`
	Numbers   FleetNumbers `json:"numbers,omitempty,omitzero"`
}

// FleetNumbers are totals over all tenants. A key that is missing in a map was not
// counted, because the replica has another version.
type FleetNumbers struct {
	// Effects has the number of rows in each group of FleetStates.
	Effects map[string]int64 `json:"effects"`
	// OldestReadySeconds is how long the oldest ready row has been due; 0 if there is
	// none.
	OldestReadySeconds float64 `json:"oldest_ready_seconds"`
	// OverdueSeconds is how long the oldest timer, schedule or run event has been due. FleetCount leaves it 0.
	OverdueSeconds float64 `json:"overdue_seconds,omitempty"`
	// TenantsBehind is the number of tenants with unread events. Lag is the number of
	// these events, LagWorst the largest number of one tenant.
	TenantsBehind int64 `json:"tenants_behind"`
	Lag           int64 `json:"lag"`
	LagWorst      int64 `json:"lag_worst"`
	// PausedSubscriptions is by who paused them, Pauses by what is paused.
	PausedSubscriptions map[string]int64 `json:"paused_subscriptions"`
	Pauses              map[string]int64 `json:"pauses"`
	// Capped lists numbers that are minimums, because counting stopped at a limit.
	Capped []string `json:"capped,omitempty"`
	// UnloggedEvents is the number of events that are still on their cards.
	UnloggedEvents int64 `json:"unlogged_events,omitempty"`
	// Problems has the number of problems that the health check found, by kind and severity. It is nil
	// if the replica that counted does not check health.
	Problems map[string]map[string]int64 `json:"problems,omitempty"`
	// Check describes the health check that found the Problems. It is nil up to version 0.8.0.
	Check *FleetCheck `json:"check,omitempty"`
	// Members is nil up to version 0.10.0.
	Members *MemberShares `json:"members,omitempty"`
}

// MemberShares says how much of some FleetNumbers is due to members' triggers and bots. The rest is the operator's.
type MemberShares struct {
	// Effects has the groups FleetFailed and FleetReconcile.
	Effects map[string]int64 `json:"effects"`
	// Storms is the share of the subscriptions that are PausedByGuard.
	Storms int64 `json:"storms"`
	// Problems is by kind and severity.
	Problems map[string]map[string]int64 `json:"problems,omitempty"`
}

// FleetCheck is what one health check of the fleet leaves for the next. A check reads only some tenants.
type FleetCheck struct {
	// At is when the check began; zero if none has ended yet.
	At time.Time `json:"at,omitempty,omitzero"`
	// Alerting has one tenant for each kind and severity of problem that raises an alert. The next check reads
	// these tenants again, so that the alert continues.
	Alerting []string `json:"alerting,omitempty"`
	// After is the busy tenant after which the next check continues.
	After string `json:"after,omitempty"`
}

// FleetHealth is what the health check contributes to FleetNumbers.
type FleetHealth struct {
	Problems       map[string]map[string]int64
	UnloggedEvents int64
	// Limited covers the bots whose due rows all wait for a limit or for a fetch.
	Limited []Pause
	// Partial is set if the check stopped at one of its limits.
	Partial bool
	Check   FleetCheck
	// MemberProblems is the members' share of Problems.
	MemberProblems map[string]map[string]int64
}

// Alive reports whether the replica counts as running, given the interval of heartbeats.
func (r *Replica) Alive(now time.Time, interval time.Duration) bool {
	const missedHeartbeats = 3
	return now.Sub(r.At) <= missedHeartbeats*interval
}

// Cap adds what to Capped if n has reached the limit.
func (f *FleetNumbers) Cap(what string, n int64, most int) {
	if n >= int64(most) {
		f.Capped = append(f.Capped, what)
	}
}

// LaunchCount is a number of launches.
type LaunchCount struct {
	// Launches counts those that the bot accepted, and those that failed.
	Launches int
	// Failed counts those of them that wait for a person.
	Failed int
}

// Counts returns what the row adds to a count.
func (e *Effect) Counts() (c LaunchCount) {
	if e.Job().ForBot() && (e.State == StateFailed || !e.AcceptedAt().IsZero()) {
		c.Launches = 1
		if e.NeedsRetry() {
			c.Failed = 1
		}
	}
	return c
}

// LaunchCounter is an extra of the embedded store. On MongoDB, the overview and the health of bots
// count a tenant's latest 10,000 rows.
type LaunchCounter interface {
	// LaunchesCount adds up the Counts of the rows with after < CreatedAt <= until: those of a bot, or
	// all if botID is empty. It does not read the rows.
	LaunchesCount(ctx context.Context, tenantID, botID string, after, until time.Time) (LaunchCount, error)
}
