package ops

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Limits of the health check of a fleet.
const (
	// healthTenants is how many tenants it checks. Failing tenants may take all these places, so it adds busy
	// tenants until it has healthBusyMin of those.
	healthTenants = 50
	healthBusyMin = 10
	// healthLanes is how many lanes and heads it reads, and healthHorizon how far in the future they may be due.
	healthLanes   = 50_000
	healthHorizon = time.Hour
	// healthRecent is how long a rejected webhook or a vanished label makes its tenant a candidate.
	healthRecent = 15 * time.Minute
	// healthBusyFor is how long a tenant of a large fleet is busy before the check for the metrics reads it. Work that
	// is younger than healthPatience is no problem.
	healthBusyFor = healthPatience / 2
	// healthAlwaysWhole is the size of a fleet up to which that check reads every tenant every time. Up to healthTenants,
	// it reads an unchanged tenant again after healthRestsFor.
	healthAlwaysWhole = 10
	healthRestsFor    = 5 * time.Minute
	// healthAtOnce is how many tenants it checks concurrently for a caller who waits.
	healthAtOnce = 8
	// healthMembersFor is how long after its start the check for the metrics still begins a tenant for its members'
	// sake. A slow check rests, so their backlogs would delay the operator's alerts.
	healthMembersFor = 2 * time.Second
)

// worstTenants checks the tenants that are most likely to have a serious problem.
func (h *health) worstTenants(ctx context.Context) error {
	began := time.Now()
	if h.forMetrics {
		h.found = h.kept.searchChanges(ctx, h.Store)
	}
	first, ofMembers, err := h.chooseTenants(ctx)
	ids := slices.Concat(first, ofMembers)
	if h.forMetrics { // also after an error, because the next search won't repeat these changes
		h.kept.forgetChanged(h.found, ids)
	}
	if err != nil {
		return err
	}
	slots := make(chan struct{}, healthAtOnce)
	if h.forMetrics {
		slots = make(chan struct{}, 1)
	}
	parts, spared := h.spareTenants(ctx, ids)
	var checks sync.WaitGroup
	for i, id := range ids {
		if spared[i] {
			continue
		}
		slots <- struct{}{}
		if h.forMetrics && i >= len(first) && time.Since(began) > healthMembersFor {
			h.out.MoreTenants = true
			<-slots
			continue
		}
		checks.Go(func() {
			defer func() { <-slots }()
			part := *h
			part.out = &HealthReport{}
			part.changesAt = h.mayChangeBy
			err := task.Run(nil, func() error { return part.tenant(ctx, id) })
			parts[i] = part.finishTenant(id, err)
		})
	}
	checks.Wait()
	for i, part := range parts {
		if part == nil {
			continue
		}
		h.checked = append(h.checked, ids[i])
		h.out.Troubles = append(h.out.Troubles, part.troubles...)
		h.withBulk = append(h.withBulk, part.withBulk...)
		h.withQueue = append(h.withQueue, part.withQueue...)
		h.fleet.Limited = append(h.fleet.Limited, part.limited...)
	}
	return ctx.Err()
}

// finishTenant returns the result of one tenant's check. Its error becomes a trouble, because it must not hide the
// other tenants.
func (h *health) finishTenant(id string, err error) *tenantCheck {
	if err != nil {
		h.out.Troubles = append(h.out.Troubles, Trouble{Kind: TroubleLog, Tenant: id, Cause: err.Error()})
	}
	result := &tenantCheck{h.out.Troubles, h.withBulk, h.withQueue, h.fleet.Limited, h.now, h.steadyUntil()}
	if h.forMetrics {
		h.kept.update(id, func(k *keptCheck) {
			k.whole = result
			k.outdated = false
		})
	}
	return result
}

// fleetCandidates has the tenants that may have something to report. Each list has the most urgent first, and no
// tenant of an earlier list.
type fleetCandidates struct {
	// failing tenants are known to have a problem that raises an alert.
	failing []string
	// busy tenants have work in progress. Only a check can tell whether that work is late.
	busy []string
	// quiet tenants have only holds, or belong to a fleet that is small enough to be checked whole.
	quiet []string
	// members has the tenants that would be failing or busy, but only because of their members.
	members []string
	// partial is set if a list stopped at a limit.
	partial bool
}

// chooseTenants returns the tenants to check, and counts the omitted ones (W30, alerts). ofMembers only fills the
// room that the others leave.
func (h *health) chooseTenants(ctx context.Context) (chosen, ofMembers []string, _ error) {
	c, err := h.readCandidates(ctx)
	if err != nil {
		return nil, nil, err
	}
	all := slices.Concat(c.failing, c.busy, c.quiet)
	if len(all)+len(c.members) <= healthTenants && !c.partial {
		return slices.Concat(all, c.members), nil, nil
	}
	previous, err := h.previousCheck(ctx)
	if err != nil {
		return nil, nil, err
	}
	chosen = firstTenants(otherTenants(slices.Concat(previous.Alerting, c.failing)), healthTenants)
	room := max(healthTenants-len(chosen), healthBusyMin)
	chosen = append(chosen, h.chooseBusy(otherTenants(c.busy, chosen), room, previous.After)...)
	chosen = append(chosen, firstTenants(otherTenants(c.quiet, chosen), healthTenants-len(chosen))...)
	ofMembers = firstTenants(otherTenants(c.members, chosen), healthTenants-len(chosen))

	h.out.OmittedTenants = len(otherTenants(all, chosen))
	h.out.OmittedFailing = len(otherTenants(c.failing, chosen))
	h.out.OmittedAtLeast = c.partial
	h.out.MoreTenants = c.partial || h.out.OmittedTenants > 0 || len(otherTenants(c.members, chosen, ofMembers)) > 0
	return chosen, ofMembers, nil
}

// chooseBusy returns the busy tenants that have waited longest. Those may all wait for a harmless limit, so the check
// for the metrics uses most of its room to go through all busy tenants by id.
func (h *health) chooseBusy(busy []string, room int, after string) []string {
	if !h.forMetrics || len(busy) <= room {
		return firstTenants(busy, room)
	}
	longest := busy[:room/10]
	rest := slices.Sorted(slices.Values(busy[len(longest):]))
	start := max(0, slices.IndexFunc(rest, func(id string) bool { return id > after }))
	chosen := slices.Concat(longest, rest[start:], rest[:start])[:room]
	h.fleet.Check.After = chosen[room-1]
	return chosen
}

// previousCheck returns what the latest check for the metrics has left, on whichever replica it ran.
func (h *health) previousCheck(ctx context.Context) (*trigger.FleetCheck, error) {
	fleet, err := h.Fleet().Get(ctx, "", trigger.FleetID)
	switch {
	case errors.Is(err, tracker.ErrNotFound):
		return &trigger.FleetCheck{}, nil
	case err != nil:
		return nil, err
	}
	return cmp.Or(fleet.Numbers.Check, &trigger.FleetCheck{}), nil
}

func (h *health) readCandidates(ctx context.Context) (c fleetCandidates, err error) {
	tenants, err := h.Tenants().Page(ctx, "", "", healthTenants+1)
	if err != nil {
		return c, err
	}
	survey, err := h.survey(ctx)
	if err != nil {
		return c, err
	}
	lanes, err := h.LanesDue(ctx, h.now.Add(healthHorizon), healthLanes)
	if err != nil {
		return c, err
	}
	lanesCut := len(lanes) == healthLanes
	heads, err := h.HeadsDirty(ctx, h.now.Add(healthHorizon), healthLanes)
	if err != nil {
		return c, err
	}
	operator, err := h.operatorSurvey(ctx, &survey)
	if err != nil {
		return c, err
	}
	late := lateTenants(lanes, heads, h.now.Add(-healthBusyFor))
	lanes, busyMembers, err := h.withoutMemberLanes(ctx, slices.DeleteFunc(lanes, h.isLeftover))
	if err != nil {
		return c, err
	}
	h.troubledMembers = membersIn(&survey, operator)
	var alwaysBusy, due, postponed, behind, few, recent []string
	if h.outages != nil {
		alwaysBusy = otherTenants(h.outages.alwaysBusy)
	}
	for _, lane := range lanes {
		if lane.DueAt.After(h.now) { // as after a failed attempt
			postponed = append(postponed, lane.TenantID)
		} else {
			due = append(due, lane.TenantID)
		}
	}
	for i := range heads {
		behind = append(behind, heads[i].TenantID)
	}
	if len(tenants) <= healthTenants {
		for i := range tenants {
			few = append(few, tenants[i].ID)
		}
	}
	working := slices.Concat(behind, due, postponed)
	if h.forMetrics && len(tenants) > healthTenants {
		recent = h.kept.recentlyBusy(h.now, slices.Concat(working, busyMembers), late)
	}
	c.failing = otherTenants(interleave(operator.Unconfirmed, mostFailed(operator), operator.Triggers, survey.Connections))
	c.busy = otherTenants(interleave(alwaysBusy, otherTenants(behind, recent), otherTenants(due, recent), otherTenants(postponed, recent), survey.Unclear), c.failing)
	c.members = otherTenants(interleave(h.troubledMembers, otherTenants(busyMembers, recent)), c.failing, c.busy)
	c.quiet = otherTenants(slices.Concat(survey.Held, few), c.failing, c.busy, c.members)
	switch {
	case len(tenants) > healthTenants:
		h.resting = otherTenants(slices.Concat(c.failing, c.members), working)
		h.onlyBusy = otherTenants(slices.Concat(c.busy, c.members), h.troubledMembers, survey.Unclear, survey.Held)
		h.overdueWork = late
		h.behind = behind
	case len(tenants) > healthAlwaysWhole:
		h.resting = otherTenants(few, working, busyMembers, survey.Held, survey.Unclear)
		h.mayChangeBy = h.now.Add(healthRestsFor)
	}
	c.partial = survey.Partial || lanesCut || len(heads) == healthLanes
	return c, nil
}

// lateTenants returns the tenants with a lane or a log that has been due since before a time.
func lateTenants(lanes []trigger.Lane, heads []trigger.Head, before time.Time) (ids []string) {
	for _, lane := range lanes {
		if lane.DueAt.Before(before) {
			ids = append(ids, lane.TenantID)
		}
	}
	for i := range heads {
		if at := heads[i].DrainAfter; !at.IsZero() && at.Before(before) {
			ids = append(ids, heads[i].TenantID)
		}
	}
	return ids
}

// mostFailed returns the tenants with failed rows, those with the most first.
func mostFailed(survey *trigger.Survey) []string {
	return slices.SortedFunc(maps.Keys(survey.Failed), func(a, b string) int {
		return cmp.Or(survey.Failed[b]-survey.Failed[a], cmp.Compare(a, b))
	})
}

func (h *health) survey(ctx context.Context) (trigger.Survey, error) {
	return h.TenantsSurvey(ctx, trigger.SuspectQuery{Since: h.now.Add(-healthRecent), OverdueBefore: h.now.Add(-healthPatience)})
}

// interleave takes one tenant from each list, then the next, so that many problems of one kind don't hide another kind.
func interleave(lists ...[]string) (ids []string) {
	longest := slices.MaxFunc(lists, func(a, b []string) int { return len(a) - len(b) })
	for i := range longest {
		for _, list := range lists {
			if i < len(list) {
				ids = append(ids, list[i])
			}
		}
	}
	return ids
}

// otherTenants returns the ids that are in none of the lists, each once and in their order.
func otherTenants(ids []string, lists ...[]string) (others []string) {
	seen := make(map[string]bool)
	for _, id := range slices.Concat(lists...) {
		seen[id] = true
	}
	for _, id := range ids {
		if !seen[id] {
			seen[id] = true
			others = append(others, id)
		}
	}
	return others
}

// firstTenants returns up to n ids; none if n is negative.
func firstTenants(ids []string, n int) []string { return ids[:max(0, min(len(ids), n))] }
