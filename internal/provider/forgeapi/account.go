package forgeapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/triggerd/triggerd/internal/base/rest"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/text/address"
)

// SignIn finds the token, and checks that its account may write to a repository.
func (c *Client) SignIn(ctx context.Context, repository string) (provider.Account, error) {
	c.Token().Find(ctx)
	if c.Token().Value() == "" {
		return provider.Account{}, fmt.Errorf("there is no token for %s. %s", c.Server(), c.params.TokenAdvice)
	}
	var user struct{ Login string }
	if err := c.get(ctx, "/user", &user); err != nil && !HasStatus(err, http.StatusForbidden) {
		return provider.Account{}, err
	}
	var repo struct {
		Name        string `json:"full_name"`
		URL         string `json:"html_url"`
		Permissions *struct{ Push bool }
	}
	isApp := c.params.Apps && user.Login == ""
	switch err := c.get(ctx, "/repos/"+repository, &repo); {
	case HasStatus(err, http.StatusNotFound):
		return provider.Account{}, fmt.Errorf("the token of %s can't see %s on %s. %s", c.Token().Source(), repository, c.Server(), c.params.TokenAdvice)
	case err != nil:
		return provider.Account{}, err
	case !isApp && repo.Permissions != nil && !repo.Permissions.Push:
		return provider.Account{}, fmt.Errorf("the account of %s may not write to %s: give it write access at %s/settings", c.Token().Source(), repository, repo.URL)
	}
	own, _ := address.ParseClone(repo.URL)
	c.public = cmp.Or(own.Server, c.Server())
	c.repository = cmp.Or(repo.Name, repository)
	return provider.Account{Login: user.Login, Repository: c.repository}, nil
}

// Has reports whether a page is on the forge.
func (c *Client) Has(page string) bool {
	return address.IsOn(c.Server(), page) || address.IsOn(c.public, page)
}

// Page returns the URL of a repository as the forge spells it. One without issues is an error.
func (c *Client) Page(ctx context.Context, repository string) (string, error) {
	var repo struct {
		URL       string `json:"html_url"`
		HasIssues *bool  `json:"has_issues"`
	}
	err := c.get(ctx, "/repos/"+repository, &repo)
	if repo.HasIssues != nil && !*repo.HasIssues {
		return "", fmt.Errorf("the issues of %s are %w: turn them on at %s/settings", repository, provider.ErrIssuesOff, repo.URL)
	}
	if rejected, ok := errors.AsType[*StatusError](err); ok && !rest.KindOf(err).Passes() {
		return "", fmt.Errorf("%w: %w", provider.ErrDenied, rejected) // without the advice for a runner
	}
	return repo.URL, err
}
