package trigger

import "time"

// Role is what a token may do.
type Role string

const (
	// RoleAdmin may read and change all tenants.
	RoleAdmin Role = "admin"
	// RoleEditor may read and change its tenant.
	RoleEditor Role = "editor"
	// RoleViewer may read its tenant.
	RoleViewer Role = "viewer"
	// RoleMember may use its tenant's cards, and the triggers and bots that members have created (T13, members).
	RoleMember Role = "member"
	// RoleBot may read what concerns its bot.
	RoleBot Role = "bot"
)

// Token is an API token. Only its hash is stored.
type Token struct {
	ID   string `json:"id"`
	Hash string `json:"hash"` // hex SHA-256 of the token
	Name string `json:"name"`
	Role Role   `json:"role"`
	// TenantID is the token's tenant; empty for an admin.
	TenantID string `json:"tenant_id,omitempty"`
	// BotID is the token's bot, for RoleBot.
	BotID     string    `json:"bot_id,omitempty"`
	CreatedAt time.Time `json:"created_at"`
	ExpiresAt time.Time `json:"expires_at,omitempty,omitzero"`
	RevokedAt time.Time `json:"revoked_at,omitempty,omitzero"`
	Revision  int64     `json:"revision"`
	// Session tokens were made for a browser. Who signs out revokes it.
	Session bool `json:"session,omitempty"`
	// Invitation is set until a person accepts it. Until then Hash matches no API token, and ExpiresAt
	// is the end of the invitation.
	Invitation bool `json:"invitation,omitempty"`
	// Invited is set once a member has accepted the invitation.
	Invited bool `json:"invited,omitempty"`
	// AllBoards lets a member's link open the tenant even if a board lists people without the member.
	AllBoards bool `json:"all_boards,omitempty"`
	// SessionTTL is how long the access lasts once the invitation is accepted; 0 for the default.
	SessionTTL time.Duration `json:"session_ttl,omitempty"`
	// OtherTenants has the further tenants of a person's session. Older replicas allow only TenantID.
	OtherTenants *Grants `json:"other_tenants,omitempty"`
}

// Grant is a role in one tenant.
type Grant struct {
	Tenant string `json:"tenant"`
	Role   Role   `json:"role" enum:"editor,viewer"`
}

// Grants is a list of grants. Structs refer to it by pointer, so that they stay comparable.
type Grants []Grant

// All returns the grants. g may be nil.
func (g *Grants) All() []Grant {
	if g == nil {
		return nil
	}
	return *g
}

// RoleIn returns the role that is granted in a tenant, or "". g may be nil.
func (g *Grants) RoleIn(tenantID string) Role {
	for _, grant := range g.All() {
		if grant.Tenant == tenantID {
			return grant.Role
		}
	}
	return ""
}

// tokenKept is how long an expired token is kept, for the log of who changed what.
const tokenKept = 30 * 24 * time.Hour

func (t *Token) expireAt() time.Time {
	if t.ExpiresAt.IsZero() {
		return time.Time{}
	}
	return t.ExpiresAt.Add(tokenKept)
}

// Active reports whether the token is valid: neither revoked nor expired.
func (t *Token) Active(now time.Time) bool {
	return t.RevokedAt.IsZero() && (t.ExpiresAt.IsZero() || now.Before(t.ExpiresAt))
}
