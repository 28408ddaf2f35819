package server

import (
	"context"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/internal/provider/outbound"
	"github.com/triggerd/triggerd/pkg/server/github/writeback"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// outward executes the rows in the lanes of hooks.
type outward struct {
	*Server
	board *engine.Board
	base  string // empty without a public URL
}

// Write implements trigger.Outward.
func (o *outward) Write(ctx context.Context, row, launch *trigger.Effect) (trigger.Outcome, time.Duration, error) {
	switch after := row.Event.After; {
	case row.IsDelivery():
		outcome, err := o.webhooks.Resume(ctx, row)
		return outcome, 0, err
	case o.access == nil:
		return "", 0, fmt.Errorf("write for hook %s: write-back is not configured on this replica", row.HookID)
	case after == nil || after.External == nil || tracker.IsGitHub(after.External.Provider):
		return (&writeback.Writer{Store: o.p.Store, Board: o.board, Access: o.access, Base: o.base}).Write(ctx, row, launch)
	}
	return (&outbound.Attempt{Store: o.p.Store, Board: o.board, Base: o.base, Row: row, CatchUp: o.webhooks.CatchUp}).Write(ctx, launch, o.webhooks.Client)
}

// lookUpTrust asks a hook's tracker for a person's access.
func (s *Server) lookUpTrust(ctx context.Context, hook *trigger.Hook, account tracker.Account) (tracker.Trust, error) {
	if hook.IsGitHub() {
		return s.access.LookUp(ctx, hook, account)
	}
	client, err := s.webhooks.Client(hook)
	if err != nil {
		return "", err
	}
	return client.Trust(ctx, account)
}
