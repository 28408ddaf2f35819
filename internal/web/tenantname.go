package web

import (
	"cmp"

	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// tenantName returns the name of the page's tenant for a visitor who can reach several tenants, and otherwise "".
func (c *call) tenantName() string {
	if c.Me == nil || c.Tenant == "" || c.isMember() {
		return ""
	}
	if c.Me.Role != trigger.RoleAdmin && len(c.Me.OtherTenants.All()) == 0 {
		return ""
	}
	return c.readTenantName()
}

// readTenantName returns the name of the page's tenant. After an error, it returns the tenant's id.
func (c *call) readTenantName() string {
	var tenant ops.TenantStatus
	_, _ = c.api.Get(c.Context(), c.path(), nil, &tenant)
	return cmp.Or(display.Clean(tenant.Name), c.Tenant)
}
