package githubapi

import (
	"cmp"
	"context"
	"net/http"
	"strings"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// labelPagesMax bounds the requests for a repository's labels.
const labelPagesMax = 100

const labelsQuery = `query($owner: String!, $name: String!, $after: String) {
  repository(owner: $owner, name: $name) { labels(first: 100, after: $after) { pageInfo { hasNextPage endCursor } nodes { name } } }
}`

var errNotShown = &trigger.LaunchError{Message: "the token may not read the repository's issues", Status: http.StatusForbidden, Permanent: true, Definite: true}

// Labels returns the names of a repository's labels.
func (c *Client) Labels(ctx context.Context, repo string) (names []string, _ error) {
	type page struct {
		PageInfo pageInfo
		Nodes    [100]*struct{ Name string }
	}
	owner, name, _ := strings.Cut(repo, "/")
	variables := map[string]any{"owner": owner, "name": name}
	for range labelPagesMax {
		got, err := query[struct{ Repository struct{ Labels *page } }](ctx, c, labelsQuery, variables)
		labels := got.Repository.Labels
		if err != nil || labels == nil {
			return nil, cmp.Or[error](err, errNotShown)
		}
		for _, l := range labels.Nodes {
			if l != nil && fits(l.Name) {
				names = append(names, l.Name)
			}
		}
		if !labels.PageInfo.HasNextPage {
			return names, nil
		}
		variables["after"] = labels.PageInfo.EndCursor
	}
	return nil, errEndless
}

const anyIssueQuery = `query($owner: String!, $name: String!) {
  repository(owner: $owner, name: $name) { hasIssuesEnabled issues(first: 1) { nodes { number } } }
}`

// CheckIssuesReadable fails unless the token can read a repository's issues. The REST API's list does not tell,
// because it also serves a token that sees only pull requests.
func (c *Client) CheckIssuesReadable(ctx context.Context, repo string) error {
	owner, name, _ := strings.Cut(repo, "/")
	type repository struct {
		HasIssuesEnabled bool
		Issues           *struct{}
	}
	got, err := query[struct{ Repository repository }](ctx, c, anyIssueQuery, map[string]any{"owner": owner, "name": name})
	if err == nil && (!got.Repository.HasIssuesEnabled || got.Repository.Issues == nil) {
		return errNotShown
	}
	return err
}
