package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/engine/maintenance"
	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// quiesceFor is how long after a deletion began another delete call still stops the
// tenant's activity. Later only the reaper does. It must be far shorter than
// maintenance.ReapAfterDefault.
const quiesceFor = time.Minute

// countMax is where the count of effects before a deletion stops.
const countMax = 1_000

// TenantView is a tenant as the API shows it.
type TenantView struct {
	ID         string     `json:"id"`
	Name       string     `json:"name"`
	PerDay     int        `json:"launches_per_day,omitempty" doc:"the maximum number of launches per day (UTC); further ones wait for the next day"`
	Rev        int64      `json:"rev"`
	Status     string     `json:"status" enum:"active,deleting"`
	UpdatedAt  time.Time  `json:"updated_at"`
	DeletingAt *time.Time `json:"deleting_at,omitempty" doc:"when the deletion began"`

	MemberLimits trigger.MemberLimits `json:"member_limits,omitzero" required:"false" doc:"the limits that an admin has set for the tenant's members"`
	Usage        *TenantUsage         `json:"usage,omitempty" doc:"only in the response to a deletion: the members' runs, which are deleted with the tenant"`
}

func newTenant(t *trigger.Tenant) TenantView {
	out := TenantView{ID: t.ID, Name: t.Name, PerDay: t.LaunchesPerDay, Rev: t.Revision, Status: "active", UpdatedAt: t.UpdatedAt, MemberLimits: t.MemberLimits}
	if !t.DeletingAt.IsZero() {
		out.Status, out.DeletingAt = "deleting", &t.DeletingAt
	}
	return out
}

// inFleetAudit marks an operation whose audit entries belong to the installation, so that
// they outlive the tenant.
func inFleetAudit(o *huma.Operation) { mark(o, "fleet_audit", true) }

// whileDeleting marks an operation that also works on a tenant that is being deleted.
func whileDeleting(o *huma.Operation) { mark(o, "while_deleting", true) }

// NewTenantBody is a tenant to create.
type NewTenantBody struct {
	ID   string `json:"id" minLength:"1" maxLength:"64" pattern:"^[A-Za-z0-9_-]+$"`
	Name string `json:"name" minLength:"1" maxLength:"4000" doc:"the display name, which is cut at 200 characters"`

	MemberLimits trigger.MemberLimits `json:"member_limits,omitzero" required:"false" doc:"limits for the tenant's members; a missing field has the server's default"`
}

// TenantBody has the fields of a tenant that can change. An omitted field keeps its stored value.
type TenantBody struct {
	Name   string `json:"name,omitempty" minLength:"1" maxLength:"4000" doc:"the display name, which is cut at 200 characters. If omitted, the stored one is kept"`
	PerDay *int   `json:"launches_per_day,omitempty" minimum:"0" maximum:"1000000" doc:"the maximum number of launches per day (UTC); 0 means no limit. If omitted, the stored one is kept"`

	MemberLimits *trigger.MemberLimits `json:"member_limits,omitempty" doc:"replaces the limits of the tenant's members; {} restores the server's defaults. If omitted, the stored ones are kept"`
}

func (a *API) registerTenants(api *routeTable) {
	onGet(api, "/v1/tenants", func(ctx context.Context, in *struct {
		After string `query:"after" maxLength:"64" pattern:"^[A-Za-z0-9_-]*$" doc:"only tenants with ids after this"`
		Limit int    `query:"limit" minimum:"1" maximum:"100" default:"50"`
	},
	) (*one[Page[ops.TenantStatus]], error) {
		return a.tenantPage(ctx, in.After, in.Limit)
	}, named("list-tenants", "List the tenants, the state of their logs, and this month's runs of their members. For admins."), forAdmins)

	onGet(api, "/v1/tenants/{tenant}", func(ctx context.Context, in *struct{ TenantInput }) (*tagged[ops.TenantStatus], error) {
		tenant, err := a.Store.Tenants().Get(ctx, "", in.Tenant)
		if err != nil {
			return nil, a.fail(err)
		}
		head, err := a.Store.HeadGet(ctx, in.Tenant)
		if errors.Is(err, tracker.ErrNotFound) {
			head, err = &trigger.Head{TenantID: in.Tenant}, nil
		}
		if err != nil {
			return nil, a.fail(err)
		}
		paused, err := a.tenantsPaused(ctx)
		if err != nil {
			return nil, a.fail(err)
		}
		status, err := ops.Status(ctx, a.Store, a.Store, head)
		if err != nil {
			return nil, a.fail(err)
		}
		status.PerDay = tenant.LaunchesPerDay
		a.showMemberLimits(&status, tenant.MemberLimits)
		status.Name, status.Status, status.Paused = tenant.Name, newTenant(tenant).Status, paused[in.Tenant]
		return &tagged[ops.TenantStatus]{etag(tenant.Revision), status}, nil
	}, named("get-tenant", "Get a tenant and the state of its log."), whileDeleting)

	onPost(api, "/v1/tenants", func(ctx context.Context, in *struct{ Body NewTenantBody }) (*made[TenantView], error) {
		_, again := newID(ctx)
		noteNewName(ctx, in.Body.ID)
		t := &trigger.Tenant{ID: in.Body.ID, Name: display.TenantName(in.Body.Name), MemberLimits: in.Body.MemberLimits, Revision: 1, UpdatedAt: a.Store.Now()}
		err := a.Store.Tenants().Save(ctx, t)
		if errors.Is(err, tracker.ErrConflict) {
			have, gerr := a.Store.Tenants().Get(ctx, "", in.Body.ID)
			if gerr != nil || !again || have.Revision != 1 || have.Name != t.Name {
				return nil, huma.Error409Conflict("a tenant with this id exists or is being deleted: choose another id")
			}
			t, err = have, nil // an earlier call with this Idempotency-Key created it
		} else if err == nil {
			noteChange(ctx, "tenant", t.ID, nil, newTenant(t))
		}
		if err != nil {
			return nil, a.fail(err)
		}
		return &made[TenantView]{Status: http.StatusCreated, ETag: etag(t.Revision), Location: "/v1/tenants/" + t.ID, Body: newTenant(t)}, nil
	}, named("create-tenant", "Create a tenant. For admins."), smallBody, creates, forAdmins, inFleetAudit)

	onPut(api, "/v1/tenants/{tenant}", func(ctx context.Context, in *struct {
		TenantInput
		MatchInput
		Body TenantBody
	},
	) (*tagged[TenantView], error) {
		t, err := a.tenantChange(ctx, in.Tenant, &in.MatchInput, true, func(t *trigger.Tenant) {
			t.Name = cmp.Or(display.TenantName(in.Body.Name), t.Name)
			if in.Body.PerDay != nil {
				t.LaunchesPerDay = *in.Body.PerDay
			}
			if in.Body.MemberLimits != nil {
				t.MemberLimits = *in.Body.MemberLimits
			}
		})
		if err != nil {
			return nil, err
		}
		return &tagged[TenantView]{ETag: etag(t.Revision), Body: newTenant(t)}, nil
	}, named("replace-tenant", "Replace those of the tenant's fields that the body has. For admins."), smallBody, forAdmins, inFleetAudit)

	onDelete(api, "/v1/tenants/{tenant}", func(ctx context.Context, in *struct {
		TenantInput
		MatchInput
		Discard bool `query:"discard" doc:"true: delete the tenant even if it has unfinished effects"`
	},
	) (*tagged[TenantView], error) {
		t, err := a.tenantDelete(ctx, in.Tenant, &in.MatchInput, in.Discard)
		if err != nil {
			return nil, err
		}
		deleted := newTenant(t)
		if deleted.Usage, err = a.usage(ctx, in.Tenant); err != nil {
			return nil, a.fail(err)
		}
		return &tagged[TenantView]{ETag: etag(t.Revision), Body: deleted}, nil
	}, named("delete-tenant", "Delete the tenant with all its data. It stops immediately; the data is deleted within minutes. For admins."),
		forAdmins, inFleetAudit, whileDeleting, func(o *huma.Operation) { o.DefaultStatus = http.StatusAccepted })
}

// tenantChange applies change to a tenant and saves it. required makes If-Match required.
func (a *API) tenantChange(ctx context.Context, id string, match *MatchInput, required bool, change func(*trigger.Tenant)) (*trigger.Tenant, error) {
	var next trigger.Tenant
	err := a.retryConflicts(ctx, func() error {
		before, err := a.Store.Tenants().Get(ctx, "", id)
		if err != nil {
			return err
		}
		if err := match.check(etag(before.Revision), required); err != nil {
			return err
		}
		next = *before
		change(&next)
		next.Revision, next.UpdatedAt = next.Revision+1, a.Store.Now()
		if err := a.Store.Tenants().Save(ctx, &next); err != nil {
			return err
		}
		noteChange(ctx, "tenant", id, newTenant(before), newTenant(&next))
		return nil
	})
	return &next, err
}

// tenantDelete marks a tenant as deleted and stops its activity. The reaper deletes the
// data.
func (a *API) tenantDelete(ctx context.Context, id string, match *MatchInput, discard bool) (*trigger.Tenant, error) {
	t, err := a.Store.Tenants().Get(ctx, "", id)
	if err != nil {
		return nil, a.fail(err)
	}
	if t.DeletingAt.IsZero() {
		if !discard {
			if err := a.checkNoOpenEffects(ctx, id); err != nil {
				return nil, err
			}
		}
		t, err = a.tenantChange(ctx, id, match, false, func(t *trigger.Tenant) {
			if t.DeletingAt.IsZero() {
				t.DeletingAt = a.Store.Now()
			}
		})
		if err != nil {
			return nil, err
		}
	}
	// Later the reaper may delete the tenant at any moment. If the id was then used for a
	// new tenant, this call would stop that one.
	if a.Store.Now().Sub(t.DeletingAt) > quiesceFor {
		return t, nil
	}
	// If this fails, the reaper does it.
	if err := maintenance.TenantQuiesce(ctx, a.Store, t); err != nil {
		return nil, a.fail(err)
	}
	return t, nil
}

// checkNoOpenEffects returns an error if the tenant has unmatched events, or effects that
// have not ended.
func (a *API) checkNoOpenEffects(ctx context.Context, id string) error {
	var open []string
	// The log comes first: an event that is matched meanwhile is then counted as effects.
	head, err := a.Store.HeadGet(ctx, id)
	if err != nil && !errors.Is(err, tracker.ErrNotFound) {
		return a.fail(err)
	}
	if head != nil && head.Seq > head.Cursor {
		open = append(open, fmt.Sprintf("those of %d events that are not matched yet", head.Seq-head.Cursor))
	}
	for _, state := range []trigger.State{trigger.StatePending, trigger.StateClaimed, trigger.StateRunning, trigger.StateHeld, trigger.StateWaiting, trigger.StateFailed, trigger.StateReconcile} {
		rows, err := a.Store.EffectList(ctx, trigger.EffectQuery{TenantID: id, EffectFilter: trigger.EffectFilter{State: state}, Limit: countMax}.Select(trigger.ViewStatus))
		if err != nil {
			return a.fail(err)
		}
		if n := len(rows); n == countMax {
			open = append(open, fmt.Sprintf("%d or more %s", n, state))
		} else if n > 0 {
			open = append(open, fmt.Sprintf("%d %s", n, state))
		}
	}
	if len(open) > 0 {
		lost := "the tenant has launches that would be lost (" + strings.Join(open, ", ") + ")"
		return huma.Error409Conflict(lost+": resolve them first, or delete it with discard=true", tracker.Fieldf("query.discard", "is required, because %s", lost))
	}
	return nil
}

// tenantPage returns a page of all tenants. It includes ids that have only a head, for
// example after a restore of the log alone. Tenants and heads are read from the same id on
// with the same limit, so the first limit ids of both together are complete.
func (a *API) tenantPage(ctx context.Context, after string, limit int) (*one[Page[ops.TenantStatus]], error) {
	tenants, err := a.Store.Tenants().Page(ctx, "", after, limit+1)
	if err != nil {
		return nil, a.fail(err)
	}
	heads, err := a.Store.HeadList(ctx, after, limit+1)
	if err != nil {
		return nil, a.fail(err)
	}
	paused, err := a.tenantsPaused(ctx)
	if err != nil {
		return nil, a.fail(err)
	}
	found, is := map[string]*trigger.Head{}, map[string]TenantView{}
	for i := range tenants {
		t := newTenant(&tenants[i])
		found[t.ID], is[t.ID] = &trigger.Head{TenantID: t.ID}, t
	}
	for i := range heads {
		found[heads[i].TenantID] = &heads[i]
	}
	page := Page[ops.TenantStatus]{Items: []ops.TenantStatus{}}
	for i, id := range slices.Sorted(maps.Keys(found)) {
		if i == limit {
			page.Next = page.Items[i-1].TenantID
			break
		}
		status, err := ops.Status(ctx, a.Store, a.Store, found[id])
		if err != nil {
			return nil, a.fail(err)
		}
		status.Name, status.Status, status.Paused = is[id].Name, is[id].Status, paused[id]
		a.showMemberLimits(&status, is[id].MemberLimits)
		page.Items = append(page.Items, status)
	}
	return &one[Page[ops.TenantStatus]]{page}, nil
}

// tenantsPaused returns the tenants whose launches are paused.
func (a *API) tenantsPaused(ctx context.Context) (map[string]bool, error) {
	pauses, err := trigger.ReadPauses(ctx, a.Store.Pauses(), a.Store.Now())
	paused := make(map[string]bool)
	for _, p := range pauses {
		if p.TenantID != "" && p.BotID == "" {
			paused[p.TenantID] = true
		}
	}
	return paused, err
}
