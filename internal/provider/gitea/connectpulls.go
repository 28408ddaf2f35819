package gitea

import (
	"context"
	"net/http"
	"net/url"

	"github.com/triggerd/triggerd/internal/provider"
)

// checkPulls says which parts of pull requests the token can't read.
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
	switch {
	case isDenied(c.shortening().get(ctx, firstPullPath(repo), new([]pullRequest))):
		step.Text = "Reviews, failed checks and conflicts of " + repo + " don't arrive: the token may not read its pull requests"
		step.Do = "Give the token the scope read:repository, and its account read access to Pull Requests"
		if c.Hook.PullRequests {
			step.State = provider.Failed
			step.Text = "Rules don't see the pushes, files and reviews of " + repo + ": the token may not read its pull requests"
			step.Do = "Give the token the scope read:repository, and its account write access to Pull Requests"
		}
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
