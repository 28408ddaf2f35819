package pgoutbox

import (
	"context"
	"time"
)

// Provisioning has what the application asks of triggerd through SQL: tenants, offered actions and links.
type Provisioning interface {
	// Setup stores triggerd's public address, unless that is empty. It returns the first request of some tenants.
	Setup(ctx context.Context, publicURL string, maxRequests int) (Setup, error)
	// RequestDone deletes a request that was carried out.
	RequestDone(ctx context.Context, r Request) error
	// HasBoards reports whether the application's query returns a board of a tenant.
	HasBoards(ctx context.Context, tenantID string) (bool, error)
	// DeletedTenants returns those of some tenants that the application has deleted, and not imported since.
	DeletedTenants(ctx context.Context, tenantIDs []string) ([]string, error)
	// ReadLink returns the link whose code has a SHA-256 hash, or nil if there is none that still works.
	ReadLink(ctx context.Context, hash []byte) (*Link, error)
	// UseLink deletes a link.
	UseLink(ctx context.Context, hash []byte) error
	// ImportOnce imports a tenant that the schema doesn't copy. With lacksBoards, it also imports a copied tenant,
	// unless that is under way.
	ImportOnce(ctx context.Context, tenantID string, lacksBoards bool) error
	// StoreProblems replaces the problems of a tenant's members, unless the stored ones were read later.
	StoreProblems(ctx context.Context, tenantID string, readAt time.Time, problems []MemberProblem) error
}

// Setup is the result of Provisioning.Setup.
type Setup struct {
	// Offers has the offered actions by name.
	Offers   map[string]Offer
	Requests []Request
}

// Offer is an action that the application's handler performs.
type Offer struct {
	Title  string  `json:"title"`
	Inputs []Input `json:"inputs"`
	// NeedsCard is nil for the default.
	NeedsCard *bool `json:"needs_card,omitempty"`
}

// Input is one of an action's args.
type Input struct {
	Name     string `json:"name"`
	Title    string `json:"title"`
	Type     string `json:"type"`
	Optional bool   `json:"optional"`
}

// MemberProblem is a problem that a tenant's members can fix.
type MemberProblem struct {
	ID      string `json:"id"`
	Summary string `json:"summary"`
}

// Request says that the application has imported a tenant, or wants it deleted.
type Request struct {
	TenantID   string `json:"tenant"`
	ID         int64  `json:"id"`
	IsDeletion bool   `json:"is_deletion"`
}

// Link lets a person sign in as a member of a tenant.
type Link struct {
	TenantID, Person string
	// TenantName is empty if the application gave none.
	TenantName string
	AllBoards  bool
	// SecondsLeft is how long the link still works.
	SecondsLeft float64
	// IsImported says that the schema copies the tenant, and IsDeleting that the application has asked for its deletion.
	IsImported, IsDeleting bool
}
