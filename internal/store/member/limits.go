package member

import (
	"cmp"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// Limits returns the limits that apply to a tenant's members: the tenant's own, and the server's default for each field
// that it doesn't set. tenant may be nil.
func Limits(tenant *trigger.Tenant, defaults trigger.MemberLimits) trigger.MemberLimits {
	if tenant == nil {
		return defaults
	}
	own := tenant.MemberLimits
	return trigger.MemberLimits{
		Triggers:     cmp.Or(own.Triggers, defaults.Triggers),
		Bots:         cmp.Or(own.Bots, defaults.Bots),
		RunsPerMonth: cmp.Or(own.RunsPerMonth, defaults.RunsPerMonth),
	}
}
