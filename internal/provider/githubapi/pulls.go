package githubapi

import (
	"context"
	"time"
)

// Pull is what the list of issues lacks about a pull request.
type Pull struct {
	Base, DefaultBranch string
	MergedAt, EditedAt  time.Time
	// MergedBy is zero if the account is deleted.
	MergedBy Account
}

const pullsQuery = `query($ids: [ID!]!) { nodes(ids: $ids) { ... on PullRequest {
  baseRefName mergedAt lastEditedAt mergedBy { ...who }
} } }` + actorFragment

// Pulls returns up to 100 pull requests of a repository in the order of their ids, with two requests. An
// entry is nil if the token can't see it.
func (c *Client) Pulls(ctx context.Context, repo string, nodeIDs []string) ([]*Pull, error) {
	type pull struct {
		BaseRefName            string
		MergedAt, LastEditedAt time.Time
		MergedBy               *actor
	}
	got, err := query[struct{ Nodes [100]*pull }](ctx, c, pullsQuery, map[string]any{"ids": nodeIDs})
	if err != nil {
		return nil, err
	}
	// In GraphQL, the default branch needs the permission Contents.
	repository, err := get[struct {
		DefaultBranch string `json:"default_branch"`
	}](ctx, c, "repos/"+repo)
	if err != nil {
		return nil, err
	}
	all := make([]*Pull, len(nodeIDs))
	for i, p := range got.Nodes[:len(all)] {
		if p != nil && fits(p.MergedBy.account().Login) {
			all[i] = &Pull{p.BaseRefName, repository.DefaultBranch, p.MergedAt, p.LastEditedAt, p.MergedBy.account()}
		}
	}
	return all, nil
}
