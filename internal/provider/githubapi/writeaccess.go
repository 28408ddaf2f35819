package githubapi

import (
	"cmp"
	"context"
	"crypto/rand"
	"math"
	"net/http"
	"slices"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// noIssue is a number that no issue has. A request for it still fails with 403 if the token may write to nothing.
const noIssue = math.MaxInt32

// DeniedWrites finds out what the token may not change in a repository, and changes nothing. It asks about pull
// requests only if pulls is set. Reading proves nothing, because every token can read a public repository.
func (c *Client) DeniedWrites(ctx context.Context, repo string, pulls bool) (denied trigger.HookDenial, _ error) {
	r, header, err := do[struct {
		Archived bool
		// Permissions are those of the account, whatever its token allows.
		Permissions *struct{ Pull, Triage, Push bool }
	}](ctx, c, listMaxBytes, http.MethodGet, "repos/"+repo, nil)
	if err != nil || r.Archived {
		return denied, err
	}
	if role := r.Permissions; role != nil && role.Pull && !c.app { // an App has no role
		denied.Locks = !role.Push
		denied.Issues = !role.Push && !role.Triage
	}
	if denied.Issues || LacksRepoScope(scopesOf(header)) {
		return trigger.HookDenial{Issues: true, Pulls: pulls}, nil
	}
	issue, pull, err := c.latestNumbers(ctx, repo)
	if err == nil {
		denied.Issues, err = c.refusesWrite(ctx, repo, cmp.Or(issue, noIssue))
	}
	if err == nil && pulls {
		denied.Pulls, err = c.refusesWrite(ctx, repo, cmp.Or(pull, noIssue))
	}
	return denied, err
}

// LacksRepoScope reports whether the scopes are those of a classic token that can write to no repository.
func LacksRepoScope(scopes []string) bool {
	return scopes != nil && !slices.Contains(scopes, "repo") && !slices.Contains(scopes, "public_repo")
}

// latestNumbers returns an issue and a pull request among the latest hundred; 0 if there is none. Each has its own permission.
func (c *Client) latestNumbers(ctx context.Context, repo string) (issue, pull int64, _ error) {
	page, _, err := do[[100]struct {
		Number int64
		Pull   *struct{} `json:"pull_request"`
	}](ctx, c, textsMaxBytes, http.MethodGet, "repos/"+repo+"/issues?state=all&per_page=100", nil)
	for _, item := range page {
		if item.Pull == nil {
			issue = cmp.Or(issue, item.Number)
		} else {
			pull = cmp.Or(pull, item.Number)
		}
	}
	return issue, pull, err
}

// refusesWrite tries to remove a label with a random name. GitHub checks the permission before it misses the label.
func (c *Client) refusesWrite(ctx context.Context, repo string, number int64) (bool, error) {
	ctx = context.WithValue(ctx, readsOnly{}, true)
	_, _, err := do[[0]struct{}](ctx, c, listMaxBytes, http.MethodDelete, issuePath(repo, number)+"/labels/triggerd-check-"+rand.Text(), nil)
	if Denied(err) || hasStatus(err, http.StatusGone) {
		return hasStatus(err, http.StatusForbidden), nil
	}
	return false, err
}
