package server

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/pkg/server/api"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// MemberSignInLink returns a link that signs its visitor in as a member of a tenant, for an hour. The link works once,
// within ten minutes, on every replica. person is the visitor's id in the application. Call it after Start.
func (s *Server) MemberSignInLink(ctx context.Context, tenantID, person string) (string, error) {
	_, code, err := api.TokenCreate(ctx, s.p.Store, api.TokenParams{
		Name: person, Role: trigger.RoleMember, TenantID: tenantID, Invitation: true, TTL: 10 * time.Minute, SessionTTL: time.Hour,
	})
	if err != nil {
		return "", err
	}
	return s.base + api.InvitationPath + code, nil
}
