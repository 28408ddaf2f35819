package ops

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// A tenant's whole check takes about 30 commands. This file bounds how many of those one check for the metrics makes.

const (
	// healthRereads is how many tenants with a recent result it reads again.
	healthRereads = 10
	// healthNewBusy is how many tenants without such a result it reads only because their work may be late.
	healthNewBusy = 10
)

// spareTenants says which tenants the check need not read, and returns their earlier results, which may be nil.
func (h *health) spareTenants(ctx context.Context, ids []string) (parts []*tenantCheck, spared []bool) {
	parts = make([]*tenantCheck, len(ids))
	spared = make([]bool, len(ids))
	if !h.forMetrics {
		return parts, spared
	}
	var recent []int
	newBusy := 0
	for i, id := range ids {
		kept := h.kept.get(id)
		onlyBusy := slices.Contains(h.onlyBusy, id)
		switch {
		case slices.Contains(h.resting, id) && kept.holdsAt(h.now):
			parts[i] = kept.whole
			spared[i] = true
		case onlyBusy && h.isPunctual(ctx, id):
			h.kept.update(id, func(k *keptCheck) { k.whole = nil })
			spared[i] = true
		case kept.whole != nil && h.now.Sub(kept.whole.at) < healthRestsFor:
			parts[i] = kept.whole
			recent = append(recent, i)
		case onlyBusy:
			newBusy++
			spared[i] = newBusy > healthNewBusy
			if newBusy == healthNewBusy+1 {
				h.stopAfter(ids[i-1])
			}
		}
	}
	slices.SortStableFunc(recent, func(a, b int) int { return parts[a].at.Compare(parts[b].at) })
	for rank, i := range recent {
		spared[i] = rank >= healthRereads
	}
	return parts, spared
}

// stopAfter records that the check omits busy tenants. If it goes through them by id, the next one continues there.
func (h *health) stopAfter(tenantID string) {
	h.out.MoreTenants = true
	if h.fleet.Check.After != "" {
		h.fleet.Check.After = tenantID
	}
}

// holdsAt reports whether neither a write nor the passing of time can have changed the tenant's result.
func (k keptCheck) holdsAt(now time.Time) bool {
	if k.whole == nil || k.outdated {
		return false
	}
	return k.whole.steadyUntil.IsZero() || now.Before(k.whole.steadyUntil)
}

// isPunctual reports whether none of a busy tenant's work can be late yet. After an error it returns false, so that
// the whole check reports the error.
func (h *health) isPunctual(ctx context.Context, tenantID string) bool {
	if slices.Contains(h.overdueWork, tenantID) {
		return false
	}
	if slices.Contains(h.behind, tenantID) {
		head, err := readHead(ctx, h, tenantID)
		if err != nil {
			return false
		}
		if log, err := Status(ctx, h, h, &head); err != nil || log.LagSeconds > healthBusyFor.Seconds() {
			return false
		}
	}
	rows, err := h.EffectList(ctx, trigger.EffectQuery{TenantID: tenantID, Live: true, Limit: notableBacklog}.Select(trigger.ViewSummary))
	if err != nil || len(rows) == notableBacklog {
		return false
	}
	since := h.now.Add(-healthBusyFor)
	return !slices.ContainsFunc(rows, func(row trigger.Effect) bool { return mayBeLate(&row, since) })
}

// mayBeLate reports whether a live row has failed, was rejected or deferred, or has waited since before a time.
func mayBeLate(row *trigger.Effect, since time.Time) bool {
	switch {
	case !row.FailingSince.IsZero(), !row.Busy.Since.IsZero(), row.Run != nil:
		return true
	case row.Job() == trigger.JobWriteBack && row.CreatedAt.Before(since):
		return true
	}
	return row.NotBefore.Before(since)
}
