package api

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/manage/lint"
	"github.com/triggerd/triggerd/internal/provider/connection"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func (a *API) registerHealth(api *routeTable) {
	few := newCallLimit(2, false)
	onGet(api, "/v1/status", func(ctx context.Context, _ *struct{}) (*one[ops.HealthReport], error) {
		return a.health(ctx, "")
	}, named("get-fleet-status", "List what needs attention in all tenants. For admins."), forAdmins, few.apply)
	onGet(api, "/v1/tenants/{tenant}/status", func(ctx context.Context, in *struct{ TenantInput }) (*one[ops.HealthReport], error) {
		return a.health(ctx, in.Tenant)
	}, named("get-status", "List what needs attention in the tenant: what has failed, is waiting or is paused, by cause."), few.apply)
	onGet(api, "/v1/tenants/{tenant}/subscriptions/{name}/progress", a.progress,
		named("get-subscription-progress", "Get how far the trigger's bulk work is, such as a sweep, and how long the rest will take."), newCallLimit(4, false).apply)
}

// Health returns the health check behind the status operations.
func (a *API) Health() *ops.Health {
	return &ops.Health{Store: a.Store, Served: a.As == nil, Config: a.misconfigured, MemberLimits: a.MemberLimits}
}

func (a *API) health(ctx context.Context, tenantID string) (*one[ops.HealthReport], error) {
	health := a.Health()
	report, err := a.healthReport(ctx, health, health.Check, tenantID)
	if err == nil && tenantID == "" {
		err = a.omitDeletedTenants(ctx, report)
	}
	if err != nil {
		return nil, a.fail(err)
	}
	return &one[ops.HealthReport]{*report}, nil
}

// healthCheck is a method of an ops.Health.
type healthCheck func(ctx context.Context, tenantID string) (*ops.HealthReport, error)

// healthReport returns the problems that the caller may see. It is the source of both the status and Needs attention.
func (a *API) healthReport(ctx context.Context, health *ops.Health, check healthCheck, tenantID string) (*ops.HealthReport, error) {
	health.Admin = caller(ctx).Role == trigger.RoleAdmin
	report, err := a.checkHealth(ctx, health, check, tenantID)
	if err != nil {
		return nil, err
	}
	for i := range report.Troubles {
		if t := &report.Troubles[i]; t.Tenant == "" && !health.Admin {
			t.Cause = "" // only admins may see who paused all tenants
		}
	}
	return report, nil
}

// omitDeletedTenants removes the troubles of tenants that are being deleted, because no command works on those.
// A deletion begins with a pause of its tenant.
func (a *API) omitDeletedTenants(ctx context.Context, report *ops.HealthReport) error {
	pausesTenant := func(t ops.Trouble) bool { return t.Kind == ops.TroublePaused && t.Tenant != "" && t.Bot == "" }
	if !slices.ContainsFunc(report.Troubles, pausesTenant) {
		return nil
	}
	deleting, err := a.Store.TenantsDeleting(ctx)
	for i := range deleting {
		report.Troubles = slices.DeleteFunc(report.Troubles, func(t ops.Trouble) bool { return t.Tenant == deleting[i].ID })
	}
	return err
}

func (a *API) progress(ctx context.Context, in *ResourceInput) (*one[ops.Progress], error) {
	sub, err := a.Store.Subscriptions().Get(ctx, in.Tenant, in.Name)
	if err != nil {
		return nil, a.fail(err)
	}
	all, err := ops.ReadProgress(ctx, a.Store, in.Tenant)
	if err != nil {
		return nil, a.fail(err)
	}
	if i := slices.IndexFunc(all, func(p ops.Progress) bool { return p.Subscription == sub.Name() }); i >= 0 {
		return &one[ops.Progress]{all[i]}, nil
	}
	return &one[ops.Progress]{ops.Progress{Tenant: in.Tenant, Subscription: sub.Name()}}, nil
}

// misconfigured returns what is wrong with a tenant's configuration: references to something
// that was deleted, secrets that can't be opened, and hooks that don't work.
func (a *API) misconfigured(ctx context.Context, tenantID string) (out []ops.Trouble, err error) {
	l, err := a.links(ctx, tenantID)
	if err != nil {
		return nil, err
	}
	l.subscriptions = slices.DeleteFunc(l.subscriptions, func(s trigger.Subscription) bool { return s.Disabled })
	l.refs.Projections = slices.DeleteFunc(l.refs.Projections, func(p trigger.Projection) bool { return p.Disabled })
	deletedBoards := make(map[string]string) // by the names of their triggers
	for i := range l.subscriptions {
		s := &l.subscriptions[i]
		if board := l.refs.Board(s.On.BoardID); board == nil || board.IsRetired() {
			deletedBoards[s.Name()] = tracker.NameOf(s.On.BoardID)
		}
	}
	for _, d := range l.dangling() {
		t := ops.Trouble{Kind: ops.TroubleReference, Tenant: tenantID, Cause: d.Field}
		switch d.Kind {
		case config.Hooks.Name:
			t.Hook = d.Name
		case config.Subscriptions.Name:
			t.Subscription = d.Name
			t.Board = deletedBoards[d.Name]
		default:
			t.Projection = d.Name
		}
		out = append(out, t)
	}
	if err := l.refs.Err(); err != nil && !errors.Is(err, declared.ErrListMissing) { // that lasts, and must not hide the rest
		return nil, err
	}
	hooks, err := ops.HookTroubles(ctx, a.Store, l.hooks)
	if err != nil {
		return nil, err
	}
	names, err := a.vanishedNames(ctx, l.hooks, l.subscriptions)
	if err != nil {
		return nil, err
	}
	tokens, err := a.readOnlyTokens(ctx, l.hooks)
	if err != nil {
		return nil, err
	}
	secrets, err := trigger.ListSealedSecrets(ctx, a.Store, tenantID)
	return slices.Concat(out, hooks, names, tokens, a.sealed(tenantID, secrets)), err
}

// readOnlyTokens returns a trouble for each hook whose token may not write what an enabled subscription would.
func (a *API) readOnlyTokens(ctx context.Context, hooks []trigger.Hook) (out []ops.Trouble, _ error) {
	for i := range hooks {
		cause, err := connection.WriteProblem(ctx, a.Store, &hooks[i])
		if err != nil {
			return nil, err
		}
		if cause != "" {
			out = append(out, ops.Trouble{Kind: ops.TroubleReadOnly, Tenant: hooks[i].TenantID, Hook: hooks[i].Name(), Cause: cause})
		}
	}
	return out, nil
}

// vanishedNames returns a trouble for each subscription that names labels which a tracker no longer has, or only
// repositories that no hook follows.
func (a *API) vanishedNames(ctx context.Context, hooks []trigger.Hook, subs []trigger.Subscription) (out []ops.Trouble, failed error) {
	byName := config.ByName(hooks)
	states := make(map[string]*trigger.HookState)
	tenant := lint.Tenant{
		Hooks: func() (map[string]*trigger.Hook, bool) { return byName, true },
		HookState: func(id string) (*trigger.HookState, error) {
			if states[id] == nil && failed == nil {
				states[id], failed = trigger.HookStateOf(ctx, a.Store, hooks[0].TenantID, id)
			}
			return states[id], failed
		},
	}
	for i := range subs {
		cause := tenant.UnfollowedRepositories(&subs[i])
		reported := slices.ContainsFunc(out, func(t ops.Trouble) bool { return t.Cause == cause }) // a policy's triggers share it
		if cause != "" && !reported {
			out = append(out, ops.Trouble{Kind: ops.TroubleRepository, Tenant: subs[i].TenantID, Subscription: subs[i].Name(), Cause: cause})
		}
		var causes []string
		for _, w := range tenant.VanishedLabels(&subs[i]) {
			causes = append(causes, w.Message)
		}
		if causes != nil {
			out = append(out, ops.Trouble{Kind: ops.TroubleLabel, Tenant: subs[i].TenantID, Subscription: subs[i].Name(), Cause: strings.Join(causes, "; ")})
		}
	}
	return out, failed
}

// sealed returns the reasons why secrets can't be opened, with their number.
func (a *API) sealed(tenantID string, secrets []trigger.SealedSecrets) (out []ops.Trouble) {
	for _, s := range secrets {
		for _, value := range s.Values {
			_, err := a.Sealer.Open(s.Owner, value)
			if err == nil || (a.As != nil && errors.Is(err, seal.ErrNoKey)) { // a command may do without the replicas' key
				continue
			}
			i := slices.IndexFunc(out, func(t ops.Trouble) bool { return t.Cause == err.Error() })
			if i < 0 {
				i = len(out)
				out = append(out, ops.Trouble{Kind: ops.TroubleSecret, Tenant: tenantID, Cause: err.Error()})
			}
			out[i].Count++
		}
	}
	return out
}
