package tenants

import (
	"context"
	"net/http"
	"net/url"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func noteMemberRights(a *call.APIClient, role string) {
	if role == string(trigger.RoleMember) {
		a.Note("A member reads all of the tenant's cards, and can change any card through a trigger.")
	}
}

// editorsTenant returns the tenant whose members the caller manages; "" unless the caller is an editor. The next
// request reports any error.
func editorsTenant(ctx context.Context, a *call.APIClient) string {
	var me api.Me
	if _, err := a.Get(ctx, client.Path("me"), nil, &me); err != nil || me.Role != trigger.RoleEditor {
		return ""
	}
	return me.Tenant
}

func peopleQuery(tenant string) url.Values {
	if tenant == "" {
		return nil
	}
	return url.Values{"tenant": {tenant}, "role": {string(trigger.RoleMember)}}
}

// revokeMember revokes a member's token by its id, or all by their name. An editor can't list tokens.
func revokeMember(ctx context.Context, a *call.APIClient, text string) error {
	if uuid.Validate(text) == nil {
		switch err := a.Post(ctx, client.Path("tokens", text, "revoke"), nil, nil); {
		case err == nil:
			return a.Say("token %s revoked", text)
		case !call.IsStatus(err, http.StatusNotFound):
			return err
		}
	}
	return revokePerson(ctx, a, text)
}
