package api

import (
	"context"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Me says who calls.
type Me struct {
	Name   string       `json:"name" doc:"the name of the token"`
	Role   trigger.Role `json:"role" enum:"admin,editor,member,viewer,bot"`
	Tenant string       `json:"tenant,omitempty" doc:"the token's tenant; absent for admins"`
	Bot    string       `json:"bot,omitempty"`

	TokenID      string          `json:"token_id,omitempty"`
	OtherTenants *trigger.Grants `json:"other_tenants,omitempty" doc:"the further tenants of a session by single sign-on"`
	Session      bool            `json:"session,omitempty" doc:"the token was created when a browser signed in"`
}

func (a *API) registerMe(api *routeTable) {
	onGet(api, "/v1/me", func(ctx context.Context, _ *struct{}) (*one[Me], error) {
		t := caller(ctx)
		return &one[Me]{Me{Name: t.Name, Role: t.Role, Tenant: t.TenantID, Bot: tracker.NameOf(t.BotID), TokenID: t.ID, OtherTenants: t.OtherTenants, Session: t.Session}}, nil
	}, named("get-me", "Get the name, role and tenant of the caller's token."), forEveryone)
}
