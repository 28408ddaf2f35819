package api

import (
	"context"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// readMemberLimits gives refs the limits of the tenant's members, if v belongs to them.
func readMemberLimits[T any](ctx context.Context, a *API, refs *config.References, v *T) error {
	if !member.Owns(v) {
		return nil
	}
	tenant, err := a.Store.Tenants().Get(ctx, "", trigger.KeyOf(v).TenantID)
	if err != nil {
		return err
	}
	refs.MemberLimits = member.Limits(tenant, a.MemberLimits)
	return nil
}

// showMemberLimits adds a tenant's own limits, and those that apply, to its status.
func (a *API) showMemberLimits(status *ops.TenantStatus, own trigger.MemberLimits) {
	status.MemberLimits = own
	status.EffectiveMemberLimits = member.Limits(&trigger.Tenant{MemberLimits: own}, a.MemberLimits)
}
