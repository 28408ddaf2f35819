package web

import (
	"net/url"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/api/listing"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// tenantsLinked is how many tenants of a cause the page names.
const tenantsLinked = 3

// fleetCauses has the causes of the failed and waiting launches in all tenants, and the decision about one of them.
type fleetCauses struct {
	ops.Failures
	Ask *ask
	// HeldIn has some tenants in which an edit holds launches. A retry of a cause can leave those.
	HeldIn []string
	// Members counts the members' launches, if the page leaves out their causes.
	Members string
}

// Rows returns the causes of the waiting and of the failed launches.
func (f *fleetCauses) Rows() []listing.Cause { return listing.Causes(&f.Failures) }

// Heading gives the totals.
func (f *fleetCauses) Heading() string { return strings.Join(listing.Totals(&f.Failures), "; ") }

// Advice says what to do about waiting launches.
func (*fleetCauses) Advice() string { return listing.OutageAdvice }

// More returns how many causes the page leaves out.
func (f *fleetCauses) More() int { return listing.MoreCauses(&f.Failures) }

// Number returns a count, with a plus if it was cut.
func (*fleetCauses) Number(n int, cut bool) string { return atLeast(n, cut) }

// Linked returns those of a cause's worst tenants that the page names.
func (*fleetCauses) Linked(worst []string) []string { return worst[:min(len(worst), tenantsLinked)] }

func (c *call) fleetCauses() (f *fleetCauses, err error) {
	f = &fleetCauses{}
	if _, err := c.api.Get(c.Context(), client.Path("effects", "failures"), nil, &f.Failures); err != nil {
		return nil, err
	}
	if f.HeldIn, err = c.tenantsHeldByEdits(); err != nil {
		return nil, err
	}
	body := c.wantedOfFleet()
	if body == nil && !c.URL.Query().Has("members") {
		f.Members = listing.OfMembers(&f.Failures)
		f.Failures = f.OfOperator()
	}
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

// workspacesAct decides about a cause or a task, pauses or resumes all tenants, or creates one.
func (p *Pages) workspacesAct(c *call) (string, error) {
	switch {
	case c.PostForm.Has("task"):
		return p.taskAct(c, "/workspaces")
	case c.PostForm.Get("fleet") == "pause":
		return p.pauseFleet(c)
	case c.PostForm.Get("fleet") == "resume":
		return p.resumeFleet(c)
	}
	if body := c.wantedOfFleet(); body != nil {
		return p.decideBulk(c, body, "/workspaces")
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
