package gitea

import (
	"context"
	"net/http"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// Archived implements provider.Inventory.
func (c *client) Archived(ctx context.Context, repo string) (bool, error) {
	var r struct{ Archived bool }
	err := c.get(ctx, "/repos/"+repo, &r)
	return r.Archived, err
}

// checkNotArchived fails with the status 423 if a repository is archived. The server itself rejects only comments and
// new issues there, so a rule would close issues without its warning.
func (c *client) checkNotArchived(ctx context.Context, repo string) error {
	if archived, err := c.Archived(ctx, repo); !archived {
		return unlessDenied(err)
	}
	return &trigger.LaunchError{
		Message: repo + " is archived: unarchive the repository, or remove it from the connection",
		Status:  http.StatusLocked, Permanent: true, Definite: true,
	}
}
