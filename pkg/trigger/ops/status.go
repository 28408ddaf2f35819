package ops

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/engine/maintenance"
	"github.com/triggerd/triggerd/internal/model/problemkind"
	"github.com/triggerd/triggerd/internal/store/shards"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// statusWindow is the number of seqs after the cursor in which holes are counted.
const statusWindow = 1000

// TenantStatus shows how far a tenant's log was read, and what holds it up.
type TenantStatus struct {
	TenantID string `json:"tenant_id"`
	// Name and Status ("active" or "deleting") are the tenant's. Both are empty if only the
	// log is left.
	Name   string `json:"name,omitempty"`
	Status string `json:"status,omitempty"`
	Paused bool   `json:"paused,omitempty" doc:"its launches are paused"`
	PerDay int    `json:"launches_per_day,omitempty"`
	Seq    int64  `json:"seq"`
	Cursor int64  `json:"cursor"`
	// LagEvents is the number of unread events, LagSeconds how long the first has waited.
	LagEvents  int64   `json:"lag_events"`
	LagSeconds float64 `json:"lag_seconds"`
	// OpenHoles counts the seqs without an event among the 1000 after the
	// cursor.
	OpenHoles int        `json:"open_holes"`
	HoleSince *time.Time `json:"hole_since,omitempty" doc:"since when holes are watched"`
	// Poison counts failures of the next event, if there are any.
	Poison *trigger.PoisonWatch `json:"poison,omitempty"`
	// MemberLimits are the tenant's own. EffectiveMemberLimits add the server's defaults.
	MemberLimits          trigger.MemberLimits `json:"member_limits,omitzero" required:"false" doc:"the limits that an admin has set for the tenant's members"`
	EffectiveMemberLimits trigger.MemberLimits `json:"effective_member_limits,omitzero" required:"false" doc:"member_limits, with the server's default for each field that they lack"`
	// MemberRuns is this month's part of the tenant's usage.
	MemberRuns int `json:"member_runs" required:"false" doc:"the runs of its members in this calendar month (UTC)"`
	// RetryAt is when the log is read again, after an error.
	RetryAt *time.Time `json:"retry_at,omitempty"`
}

// Status returns the status of a tenant's log, given its head.
func Status(ctx context.Context, log trigger.EventLog, clock trigger.Clock, h *trigger.Head) (TenantStatus, error) {
	s := TenantStatus{TenantID: h.TenantID, Seq: h.Seq, Cursor: h.Cursor, LagEvents: max(h.Seq-h.Cursor, 0)}
	now := clock.Now()
	s.MemberRuns = h.MemberUsage.Of(trigger.MonthOf(now)).Runs
	if s.LagEvents == 0 {
		return s, nil
	}
	upTo := min(h.Seq, h.Cursor+statusWindow)
	taken, err := log.EventRefs(ctx, h.TenantID, h.Cursor, upTo, statusWindow)
	if err != nil {
		return s, err
	}
	s.OpenHoles = int(upTo-h.Cursor) - len(taken)
	waiting := h.DrainAfter
	if h.HoleUpTo > h.Cursor {
		s.HoleSince, waiting = &h.HoleSince, h.HoleSince
	}
	if len(taken) > 0 && taken[0].Seq == h.Cursor+1 {
		waiting = taken[0].LoggedAt
	}
	if !waiting.IsZero() {
		s.LagSeconds = max(now.Sub(waiting).Seconds(), 0)
	}
	if h.Poison.Seq == h.Cursor+1 && h.Poison.Tries > 0 {
		s.Poison = &h.Poison
	}
	if h.DrainAfter.After(now) {
		s.RetryAt = &h.DrainAfter
	}
	return s, nil
}

// replicasRunning returns the heartbeats of the replicas that run.
func replicasRunning(ctx context.Context, store trigger.Store) ([]trigger.Replica, error) {
	replicas, err := store.Replicas().List(ctx, "")
	now := store.Now()
	return slices.DeleteFunc(replicas, func(r trigger.Replica) bool { return !r.Alive(now, maintenance.BeatEveryDefault) }), err
}

// Severity says how urgent a Trouble is. The status command marks problems by it, and the alert rules select by it.
type Severity string

// The severities.
const (
	// SeverityCritical means that triggerd is not doing its work, or can't tell whether it did.
	SeverityCritical Severity = "critical"
	// SeverityWarning means that a bot, trigger or connection has failed.
	SeverityWarning Severity = "warning"
	// SeverityInfo means that something waits for a person or a limit, as configured.
	SeverityInfo Severity = "info"
)

// sortBySeverity puts the most urgent first, and otherwise keeps the order.
func sortBySeverity(troubles []Trouble) {
	order := []Severity{SeverityCritical, SeverityWarning, SeverityInfo}
	slices.SortStableFunc(troubles, func(a, b Trouble) int { return slices.Index(order, a.Severity) - slices.Index(order, b.Severity) })
}

// Totals runs Check for all tenants, and returns its result as numbers for the metrics.
func (c *Health) Totals(ctx context.Context) (trigger.FleetHealth, error) {
	h := c.newRepeatedHealth()
	h.forMetrics = true
	c.kept.checking.Lock()
	defer c.kept.checking.Unlock()
	if err := h.run(ctx, ""); err != nil {
		return trigger.FleetHealth{}, err
	}
	h.fleet.Partial = h.fleet.Partial || h.out.MoreTenants
	h.fleet.Problems = noProblems()
	h.fleet.MemberProblems = noProblems()
	for i := range h.out.Troubles {
		t := &h.out.Troubles[i]
		counts := h.fleet.Problems[string(t.Kind)]
		ofMembers := h.fleet.MemberProblems[string(t.Kind)]
		severity := string(t.Severity)
		counts[severity]++
		if t.ByMember {
			ofMembers[severity]++
			continue
		}
		isFirst := counts[severity]-ofMembers[severity] == 1
		if isFirst && t.Severity != SeverityInfo && t.Tenant != "" {
			h.fleet.Check.Alerting = append(h.fleet.Check.Alerting, t.Tenant)
		}
	}
	return h.fleet, nil
}

// noProblems returns a zero for each kind and severity.
func noProblems() map[string]map[string]int64 {
	problems := make(map[string]map[string]int64)
	for _, kind := range problemkind.Table {
		counts := make(map[string]int64)
		for _, severity := range kind.Severities {
			counts[severity] = 0
		}
		problems[kind.Code] = counts
	}
	delete(problems, string(TroubleNoMajority)) // the gauges need a write
	delete(problems, shards.DownCode)           // the gauges read all shards
	return problems
}
