package api

import (
	"context"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// memberPrefix begins members' tokens and invitations. They are stored under hashes that a replica of 0.9.0 never
// looks up, because it would take a member for a viewer (T13, members).
const memberPrefix = TokenPrefix + "member_"

// hashDomain returns what precedes a token or an invitation's code in the input of its hash.
func hashDomain(text string) string {
	if strings.HasPrefix(text, memberPrefix) {
		return "member:"
	}
	return ""
}

// managesTokens marks an operation for admins that an editor may call for their tenant's members.
func managesTokens(o *huma.Operation) { mark(o, "manages_tokens", true) }

func isEditorSomewhere(token *trigger.Token) bool {
	isEditor := func(g trigger.Grant) bool { return g.Role == trigger.RoleEditor }
	return token.Role == trigger.RoleEditor || slices.ContainsFunc(token.OtherTenants.All(), isEditor)
}

// checkManages returns tracker.ErrNotFound unless the caller manages the tokens of a role in a tenant.
func checkManages(ctx context.Context, role trigger.Role, tenantID string) error {
	token := caller(ctx)
	own := token.OtherTenants.RoleIn(tenantID)
	if token.TenantID == tenantID {
		own = token.Role
	}
	if token.Role == trigger.RoleAdmin || (role == trigger.RoleMember && own == trigger.RoleEditor) {
		return nil
	}
	return tracker.ErrNotFound
}

// managedToken returns a token that the caller manages.
func (a *API) managedToken(ctx context.Context, id string) (*trigger.Token, error) {
	token, err := a.Store.Tokens().Get(ctx, "", id)
	if err != nil {
		return nil, err
	}
	return token, checkManages(ctx, token.Role, token.TenantID)
}

// managedTokens is tokensOf for those that the caller manages. An editor has to name the tenant.
func (a *API) managedTokens(ctx context.Context, tenantID string) ([]trigger.Token, error) {
	if err := checkManages(ctx, trigger.RoleMember, tenantID); err != nil {
		return nil, err
	}
	tokens, err := a.tokensOf(ctx, tenantID)
	return slices.DeleteFunc(tokens, func(t trigger.Token) bool { return checkManages(ctx, t.Role, t.TenantID) != nil }), err
}
