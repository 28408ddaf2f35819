package gitea

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A token can't read its own scopes. So these functions send invalid requests: the server checks the permission before
// it rejects them.

var _ provider.WriteProber = (*client)(nil)

// DeniedWrites implements provider.WriteProber.
func (c *client) DeniedWrites(ctx context.Context, repo string) (denied trigger.HookDenial, err error) {
	if archived, err := c.Archived(ctx, repo); archived || err != nil {
		return denied, err
	}
	if denied.Issues, err = c.refusesWrites(ctx, repo); err != nil {
		return denied, err
	}
	if denied.Issues {
		denied.Pulls = c.Hook.PullRequests
		return denied, nil
	}
	if denied.Pulls, err = c.refusesPullWrites(ctx, repo); err != nil {
		return denied, err
	}
	mayLock, err := c.MayLock(ctx, repo)
	if errors.Is(err, provider.ErrNoLocks) {
		return denied, nil
	}
	denied.Locks = !mayLock
	return denied, err
}

// refusesWrites tries to create a label without a name.
func (c *client) refusesWrites(ctx context.Context, repo string) (bool, error) {
	_, err := c.createLabel(ctx, repo, "", false)
	return isRefused(err)
}

// refusesPullWrites tries to remove a label that can't exist from any pull request. Without a pull request, the
// permission is unknown.
func (c *client) refusesPullWrites(ctx context.Context, repo string) (bool, error) {
	if !c.Hook.PullRequests {
		return false, nil
	}
	var pulls []pullRequest
	if err := c.shortening().get(ctx, firstPullPath(repo), &pulls); len(pulls) == 0 {
		return false, unlessDenied(err)
	}
	_, err := c.call(ctx, http.MethodDelete, fmt.Sprintf("/repos/%s/issues/%d/labels/0", repo, pulls[0].Number), nil, nil)
	if hasStatus(err, http.StatusNotFound) {
		return false, nil
	}
	return isRefused(err)
}

func isRefused(err error) (bool, error) {
	if hasStatus(err, http.StatusForbidden, http.StatusUnprocessableEntity) {
		return hasStatus(err, http.StatusForbidden), nil
	}
	return false, err
}
