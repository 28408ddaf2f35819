package githubapi

import (
	"context"
	"net/url"
	"slices"
)

// MayTriage reports whether a user has triage or write access to a repository.
func (c *Client) MayTriage(ctx context.Context, repo, login string) (bool, error) {
	got, err := get[struct {
		// Permission is "read" for the triage role and for custom roles that are based on it.
		Permission string
		RoleName   string `json:"role_name"`
		User       struct{ Permissions struct{ Triage bool } }
	}](ctx, c, "repos/"+repo+"/collaborators/"+url.PathEscape(login)+"/permission")
	return slices.Contains([]string{"admin", "write"}, got.Permission) || got.RoleName == "triage" || got.User.Permissions.Triage, err
}
