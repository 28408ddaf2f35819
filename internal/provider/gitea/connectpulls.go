package gitea

import (
	"context"
	"fmt"
	"net/http"
	"net/url"

	"github.com/triggerd/triggerd/internal/provider"
)

// checkPulls says which parts of pull requests the token can't read or change.
func (c *client) checkPulls(ctx context.Context, repo string) []provider.Step {
	var r struct {
		Branch  string `json:"default_branch"`
		Empty   bool   `json:"empty"`
		Actions bool   `json:"has_actions"`
	}
	readsPulls := c.Hook.LinkPullRequests || c.Hook.PullRequests
	if !readsPulls || c.get(ctx, "/repos/"+repo, &r) != nil || r.Empty {
		return nil
	}
	step := provider.Step{Name: "permissions", State: provider.Waits}
	var pulls []pullRequest
	switch {
	case isDenied(c.shortening().get(ctx, firstPullPath(repo), &pulls)):
		step.Text = "Reviews, failed checks and conflicts of " + repo + " don't arrive: the token may not read its pull requests"
		step.Do = "Give the token the scope read:repository, and its account read access to Pull Requests"
		if c.Hook.PullRequests {
			step.State = provider.Failed
			step.Text = "Rules don't see the pushes, files and reviews of " + repo + ": the token may not read its pull requests"
			step.Do = "Give the token the scope read:repository, and its account write access to Pull Requests"
		}
	case c.Hook.PullRequests && c.refusesPullWrites(ctx, repo, pulls):
		step.State = provider.Failed
		step.Text = "The token may not label, assign or close the pull requests of " + repo
		step.Do = "Give the token the scope write:issue, and its account write access to Pull Requests"
	case !c.Hook.LinkPullRequests:
		return nil
	case isDenied(c.get(ctx, "/repos/"+repo+"/commits/"+url.PathEscape(r.Branch)+"/status?limit=1&page=1", nil)):
		step.Text = "Failed checks of " + repo + " don't arrive: the token may not read the statuses of its commits"
		step.Do = "Give the token the scope read:repository, and its account read access to Code"
	case r.Actions && hasStatus(c.get(ctx, "/repos/"+repo+"/actions/runs?limit=1&page=1", nil), http.StatusForbidden):
		step.State = provider.OK
		step.Text = "Failed checks of " + repo + " arrive with their names and links, but may lack the logs of Actions"
		step.Do = "Optional: for those, the token's account needs read access to Actions, and before Gitea 1.26 must be an owner of the repository"
	default:
		return nil
	}
	return []provider.Step{step}
}

func firstPullPath(repo string) string { return "/repos/" + repo + "/pulls?limit=1&page=1" }

// refusesPullWrites tries to remove a label that can't exist from any pull request. The server checks the permission
// before it rejects that. Without a pull request, the permission is unknown.
func (c *client) refusesPullWrites(ctx context.Context, repo string, pulls []pullRequest) bool {
	if len(pulls) == 0 {
		return false
	}
	_, err := c.call(ctx, http.MethodDelete, fmt.Sprintf("/repos/%s/issues/%d/labels/0", repo, pulls[0].Number), nil, nil)
	return hasStatus(err, http.StatusForbidden)
}
