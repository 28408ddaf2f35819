package ops

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/suspects"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The periodic checks read a tenant again after a write that package suspects sees. This file records when a tenant's
// problems can change without such a write, and keeps the results of the check for the metrics until then.

// mayChangeAt records a time at which a problem may open or end by itself. It ignores a time that has passed.
func (h *health) mayChangeAt(t time.Time) {
	isEarliest := h.changesAt.IsZero() || t.Before(h.changesAt)
	if isEarliest && !t.Before(h.now) {
		h.changesAt = t
	}
}

// mayChangeAnyTime records that the problems depend on runners, trackers or cards, whose changes no search sees.
func (h *health) mayChangeAnyTime() { h.mayChangeAt(h.now) }

// noteWaiting records when a queued row may become late, or stop to explain the delay of others.
func (h *health) noteWaiting(row *trigger.Effect) {
	if row.HookID != "" && !row.Job().ForBot() {
		h.mayChangeAnyTime()
	}
	h.mayChangeAt(row.NotBefore.Add(healthPatience))
	h.mayChangeAt(row.FailingSince.Add(healthPatience))
	h.mayChangeAt(row.Busy.Since.Add(busyPatience))
	h.mayChangeAt(wording.LastError(row.Errors).At.Add(failingFor))
}

// steadyUntil returns the time until which only a write changes the troubles that were found; zero if there is none.
func (h *health) steadyUntil() time.Time {
	if slices.ContainsFunc(h.out.Troubles, func(t Trouble) bool { return t.Kind.row().Polled }) {
		return h.now
	}
	return h.changesAt
}

// keptChecks has what the check for the metrics has read of the tenants that have not changed since.
type keptChecks struct {
	// checking is held for a whole check.
	checking sync.Mutex
	search   suspects.Search
	// busySince has the time since which each check has found a tenant busy. It is nil before the first check.
	busySince map[string]time.Time

	mu       sync.Mutex
	byTenant map[string]keptCheck
}

// keptCheck has a tenant's results. Each may be nil.
type keptCheck struct {
	config *[]Trouble
	whole  *tenantCheck
	// outdated is set if the tenant may have changed since whole was read.
	outdated bool
}

// tenantCheck is the result of the check of one tenant in a fleet.
type tenantCheck struct {
	troubles            []Trouble
	withBulk, withQueue []string
	limited             []trigger.Pause
	at, steadyUntil     time.Time
}

func (k *keptChecks) get(tenantID string) keptCheck {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.byTenant[tenantID]
}

func (k *keptChecks) update(tenantID string, change func(*keptCheck)) {
	k.mu.Lock()
	defer k.mu.Unlock()
	kept := k.byTenant[tenantID]
	change(&kept)
	k.byTenant[tenantID] = kept
}

// searchChanges returns what has changed since the previous check for the metrics. It returns nil if the search
// fails, and the check then reads each of its tenants.
func (k *keptChecks) searchChanges(ctx context.Context, store trigger.Store) *suspects.Found {
	if found, err := k.search.Next(ctx, store, store.Now(), nil); err == nil {
		return &found
	}
	return nil
}

// forgetChanged keeps only the results of the given tenants, and marks those that have changed. found may be nil.
func (k *keptChecks) forgetChanged(found *suspects.Found, tenants []string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	next := make(map[string]keptCheck)
	for _, id := range tenants {
		next[id] = k.byTenant[id]
		if found == nil || found.Changed(id) {
			next[id] = keptCheck{whole: next[id].whole, outdated: true}
		}
	}
	k.byTenant = next
}

// recentlyBusy records the busy tenants. It returns those that are not late, and that a check within the last
// healthBusyFor has found idle.
func (k *keptChecks) recentlyBusy(now time.Time, busy, late []string) (recent []string) {
	since := make(map[string]time.Time)
	for _, id := range busy {
		at, wasBusy := k.busySince[id]
		if !wasBusy && k.busySince != nil {
			at = now
		}
		since[id] = at
		if now.Sub(at) < healthBusyFor {
			recent = append(recent, id)
		}
	}
	k.busySince = since
	return otherTenants(recent, late)
}

// isLeftover reports whether a lane only awaits the end of a lease whose attempt is over. Each launch leaves such a
// lane, which doesn't make its tenant busy.
func (h *health) isLeftover(lane trigger.Lane) bool {
	return h.found != nil && lane.DueAt.After(h.now) && !h.found.MayHaveLiveRows(lane.TenantID)
}

// config is Config. The check for the metrics keeps the result, so that it doesn't list an idle tenant's boards. A
// tenant with connections is always read, because their problems come from trackers.
func (h *health) config(ctx context.Context, tenantID string) ([]Trouble, error) {
	if !h.forMetrics {
		return h.Config(ctx, tenantID)
	}
	if kept := h.kept.get(tenantID).config; kept != nil {
		return *kept, nil
	}
	troubles, err := h.Config(ctx, tenantID)
	if err != nil {
		return nil, err
	}
	hooks, err := h.Hooks().List(ctx, tenantID)
	if err == nil && len(hooks) == 0 {
		h.kept.update(tenantID, func(k *keptCheck) { k.config = &troubles })
	}
	return troubles, err
}
