package server

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// LinkOption changes the link of MemberSignInLink.
type LinkOption func(*api.TokenParams)

// AllBoards says that the person may see all of the tenant's boards.
func AllBoards() LinkOption { return func(p *api.TokenParams) { p.AllBoards = true } }

// MemberSignInLink returns a link that signs its visitor in as a member of a tenant, for an hour. The link works once,
// within ten minutes, on every replica. person is the visitor's id in the application. Without AllBoards, the link opens
// nothing while a board lists people without that id. Call it after Start.
func (s *Server) MemberSignInLink(ctx context.Context, tenantID, person string, options ...LinkOption) (string, error) {
	p := api.TokenParams{Name: person, Role: trigger.RoleMember, TenantID: tenantID, Invitation: true, TTL: 10 * time.Minute, SessionTTL: time.Hour}
	for _, option := range options {
		option(&p)
	}
	_, code, err := api.TokenCreate(ctx, s.p.Store, p)
	if err != nil {
		return "", err
	}
	return s.base + api.InvitationPath + code, nil
}
