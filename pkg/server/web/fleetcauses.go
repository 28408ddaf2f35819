package web

import (
	"net/url"
	"slices"

	"github.com/triggerd/triggerd/internal/service/client"
	"github.com/triggerd/triggerd/pkg/server/api"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// tenantsLinked is how many tenants of a cause the page names.
const tenantsLinked = 3

// fleetCauses has the causes of the failures in all tenants, and the decision about one of them.
type fleetCauses struct {
	ops.Failures
	Ask     *ask
	Bulk    *api.Bulk
	OwnBulk bool
	// HeldIn has some tenants in which an edit holds launches. A retry of a cause can leave those.
	HeldIn []string
}

// Number returns a count, with a plus if it was cut.
func (f *fleetCauses) Number(n int) string { return atLeast(n, f.AtLeast) }

// Linked returns the tenants of a cause that the page names.
func (*fleetCauses) Linked(c ops.FailureCause) []string {
	return c.Worst[:min(len(c.Worst), tenantsLinked)]
}

func (c *call) fleetCauses() (f *fleetCauses, err error) {
	f = &fleetCauses{}
	if f.Bulk, f.OwnBulk, err = c.runningBulk(); err != nil {
		return nil, err
	}
	if b := f.Bulk; b != nil && !b.Finished && !b.Stopped { // otherwise each step would count the fleet's rows again
		return f, nil
	}
	if _, err := c.api.Get(c.Context(), client.Path("effects", "failures"), nil, &f.Failures); err != nil {
		return nil, err
	}
	if f.HeldIn, err = c.tenantsHeldByEdits(); err != nil {
		return nil, err
	}
	body := c.wantedOfFleet()
	if body == nil {
		return f, nil
	}
	f.Ask = &ask{Action: trigger.Action(body.Action), Back: "/workspaces"}
	for i := range f.Causes {
		if f.Causes[i].ID == body.Causes[0] {
			f.Ask.Of = f.Causes[i].What
			f.Ask.Example = f.Causes[i].Error
		}
	}
	return f, c.previewBulk(f.Ask, body)
}

// wantedOfFleet returns the decision that the address asks for; nil if there is none.
func (c *call) wantedOfFleet() *api.BulkBody {
	for _, action := range []trigger.Action{trigger.ActionReplay, trigger.ActionRerun, trigger.ActionDiscard} {
		if cause := c.URL.Query().Get(string(action)); cause != "" {
			body := bulkOfFailures(action)
			body.Causes = []string{cause}
			return body
		}
	}
	return nil
}

// workspacesAct decides about a cause, or creates a tenant.
func (p *Pages) workspacesAct(c *call) (string, error) {
	if id := c.URL.Query().Get("bulk"); id != "" {
		return c.continueBulk(id, "/workspaces")
	}
	if body := c.wantedOfFleet(); body != nil {
		return c.decideBulk(body, "/workspaces")
	}
	return p.workspaceCreate(c)
}

func (c *call) tenantsHeldByEdits() (tenants []string, _ error) {
	for _, reason := range []trigger.Reason{trigger.ReasonDisabled, trigger.ReasonDeleted, trigger.ReasonChanged, trigger.ReasonBotDeleted, trigger.ReasonNoBody} {
		var held api.Page[api.FleetEffect]
		query := url.Values{"state": {string(trigger.StateHeld)}, "reason": {string(reason)}, "limit": {"20"}}
		if _, err := c.api.Get(c.Context(), client.Path("effects"), query, &held); err != nil {
			return nil, err
		}
		for i := range held.Items {
			tenants = append(tenants, held.Items[i].Tenant)
		}
	}
	slices.Sort(tenants)
	return slices.Compact(tenants), nil
}
