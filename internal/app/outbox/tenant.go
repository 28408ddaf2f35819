package outbox

import (
	"context"
	"errors"
	"time"

	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// tenantPatience is how long a change waits for its tenant. An application creates a tenant through the API, and so
// outside the transaction that has the tenant's first changes.
const tenantPatience = 10 * time.Minute

// tenantState says whether a tenant takes documents.
type tenantState struct {
	id string
	// viewer is the tenant that may see rejections; empty if it does not exist.
	viewer string
	// unusable says why the tenant takes no documents.
	unusable error
	missing  bool
}

func (r *Reader) checkTenant(ctx context.Context, tenantID string) (tenantState, error) {
	state := tenantState{id: tenantID}
	if !tracker.ValidID(tenantID) { // its documents are invalid
		return state, nil
	}
	tenant, err := r.events.Store.Tenants().Get(ctx, "", tenantID)
	switch {
	case errors.Is(err, tracker.ErrNotFound):
		state.missing = true
		state.unusable = tracker.Fieldf("tenant_id", "there is no tenant %s", tenantID)
		return state, nil
	case err == nil && !tenant.DeletingAt.IsZero():
		state.unusable = tracker.Fieldf("tenant_id", "the tenant is being deleted")
	}
	state.viewer = tenantID
	return state, err
}

// waitForTenant returns the next wait of a change whose tenant may still be created.
func (r *Reader) waitForTenant(tenant tenantState, last cardoutbox.Wait) (next cardoutbox.Wait, waits bool) {
	if !tenant.missing {
		return next, false
	}
	now := r.events.Store.Now()
	next = nextWait(last, now, tenant.unusable.Error(), retryPlaceMax)
	next.Transient = true
	return next, now.Sub(next.Since) < tenantPatience
}
