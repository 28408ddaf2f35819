package bots

import (
	"context"
	"fmt"
	"net/http"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/service/client"
)

// requireCurrentServer returns an error that names the flag if the server is too old for it. It sends a
// fetch that lacks its required fields, so nothing changes: only an older server also rejects repositories.
func (c *botRunCmd) requireCurrentServer(ctx context.Context, a *call.APIClient, flag string) error {
	err := a.Post(ctx, call.TenantPath(c.Tenant, "bots", c.Bot, "fetch"), output.Item{"repositories": []string{}}, nil)
	switch {
	case client.Rejects(err, "repositories"):
		return fmt.Errorf("%s needs triggerd 0.4.0 or later on the server: upgrade all of its replicas, or use --worktree and --exec", flag)
	case call.IsStatus(err, http.StatusUnprocessableEntity):
		return nil
	}
	return err
}
