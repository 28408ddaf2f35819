package githubapi

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// Account is a user, an organization or a bot.
type Account struct {
	ID    int64  `json:"id"`
	Login string `json:"login"`
	Bot   bool   `json:"-"`
}

// botSuffix ends the login of a bot in webhooks and in the REST API. GraphQL leaves it out.
const botSuffix = "[bot]"

// actor is an account in GraphQL.
type actor struct {
	Type       string `json:"__typename"`
	Login      string
	DatabaseID int64
}

// actorFragment mentions no field of Organization: a classic token would need the scope read:org for that.
const actorFragment = `
fragment who on Actor {
  __typename login
  ... on User { databaseId } ... on Bot { databaseId } ... on Mannequin { databaseId }
}`

// account returns the zero Account for nil: the account is deleted.
func (a *actor) account() Account {
	if a == nil {
		return Account{}
	}
	login, suffixed := strings.CutSuffix(a.Login, botSuffix)
	who := Account{ID: a.DatabaseID, Login: login, Bot: suffixed || a.Type == "Bot"}
	if who.Bot {
		who.Login += botSuffix
	}
	return who
}

// Repository is a repository.
type Repository struct {
	ID        int64  `json:"id"`
	NodeID    string `json:"node_id"`
	FullName  string `json:"full_name"`
	Archived  bool   `json:"archived"`
	Private   bool   `json:"private"`
	HasIssues bool   `json:"has_issues"`
	// OpenIssues counts pull requests, too.
	OpenIssues int `json:"open_issues_count"`
	// HTMLURL is its address on the client's server, which can't name another one.
	HTMLURL string `json:"-"`
	// PullsDenied is set by Changed if the token may not read the pull requests.
	PullsDenied bool `json:"-"`
}

// at returns a repository with a name, and its address.
func (c *Client) at(r Repository, name string) Repository {
	r.FullName, r.HTMLURL = name, strings.TrimRight(cmp.Or(c.server, trigger.GitHubServer), "/")+"/"+name
	return r
}

// owner returns the owner of a repository.
func owner(repo string) string {
	name, _, _ := strings.Cut(repo, "/")
	return name
}

// Viewer is who a token belongs to.
type Viewer struct {
	Account
	// Scopes are what a classic token may do, such as repo. Other tokens don't say.
	Scopes []string
}

// Viewer returns who the token belongs to: a person, or the bot of a GitHub App.
func (c *Client) Viewer(ctx context.Context) (Viewer, error) {
	// GET /user refuses Apps.
	got, header, err := ask[struct{ Viewer actor }](ctx, c, `query { viewer { ...who } }`+actorFragment, nil)
	if isNotFound(err) {
		err = ErrNoGraphQL
	}
	return Viewer{Account: got.Viewer.account(), Scopes: scopesOf(header)}, err
}

// ErrNoGraphQL is the error of Viewer if the server responds with 404. That says nothing about the token.
var ErrNoGraphQL error = &trigger.LaunchError{
	Message: "the server has no GraphQL API (404 Not Found), which triggerd needs: check that its URL is that of GitHub or a GitHub Enterprise Server",
	Status:  http.StatusNotFound, Permanent: true, Definite: true,
}

// scopesOf returns Viewer.Scopes from the header of any response.
func scopesOf(header http.Header) []string {
	if _, classic := header["X-Oauth-Scopes"]; !classic {
		return nil
	}
	return strings.FieldsFunc(header.Get("X-OAuth-Scopes"), func(r rune) bool { return r == ',' || r == ' ' })
}

// RepositoriesMax is how many repositories are listed.
const RepositoriesMax = 10_000

// Repositories returns the repositories of an owner that the token was given access to; of all owners
// if none is named. For an App, these are the ones that it is installed for.
func (c *Client) Repositories(ctx context.Context, of string) ([]Repository, error) {
	var all []Repository
	add := func(page *[100]*Repository) bool {
		for _, r := range page {
			if r != nil && (of == "" || strings.EqualFold(owner(r.FullName), of)) && fits(r.NodeID, r.FullName) {
				all = append(all, c.at(*r, r.FullName))
			}
		}
		return len(all) < RepositoriesMax
	}
	if !c.app {
		sso, err := eachPartial(ctx, c, listMaxBytes, "user/repos", url.Values{}, add)
		if err == nil && len(all) == 0 && sso != nil {
			err = &trigger.LaunchError{Message: sso.Error(), Permanent: true, Definite: true, Status: http.StatusForbidden, Cause: sso}
		}
		return all, err
	}
	type list struct{ Repositories [100]*Repository }
	err := each(ctx, c, listMaxBytes, "installation/repositories", url.Values{}, func(page *list) bool { return add(&page.Repositories) })
	return all, err
}

// Repository returns a repository. It follows a rename, but not a transfer to another owner.
func (c *Client) Repository(ctx context.Context, repo string) (Repository, error) {
	r, err := get[Repository](ctx, c.conditional(), "repos/"+repo)
	if hasStatus(err, http.StatusMovedPermanently) {
		now, failed := c.RepositoryOnceNamed(ctx, repo)
		if failed != nil {
			return Repository{}, failed
		}
		if strings.EqualFold(owner(now.FullName), owner(repo)) {
			r, err = get[Repository](ctx, c, "repos/"+now.FullName)
		}
	}
	if err == nil && !fits(r.NodeID, r.FullName) {
		return Repository{}, errTooLong
	}
	return c.at(r, r.FullName), err
}

// RepositoryOnceNamed returns the repository with a name. If that was renamed, its old name leads to it, too.
func (c *Client) RepositoryOnceNamed(ctx context.Context, name string) (Repository, error) {
	owner, name, _ := strings.Cut(name, "/")
	got, err := query[struct {
		Repository struct {
			DatabaseID    int64
			NameWithOwner string
		}
	}](ctx, c, `query($owner: String!, $name: String!) { repository(owner: $owner, name: $name) { databaseId nameWithOwner } }`, map[string]any{"owner": owner, "name": name})
	if r := &got.Repository; err == nil && fits(r.NameWithOwner) {
		return c.at(Repository{ID: r.DatabaseID}, r.NameWithOwner), nil
	}
	return Repository{}, cmp.Or(err, error(errTooLong))
}

// changedQuery lists the repositories twice. Pull requests need a permission of their own, and an error
// about them makes the whole entry null.
const (
	changedQuery       = `query($ids: [ID!]!) {` + latestIssues + latestPulls + `}`
	changedIssuesQuery = `query($ids: [ID!]!) {` + latestIssues + `}`

	latestIssues = `
  nodes(ids: $ids) { ... on Repository {
    nameWithOwner isPrivate
    issues(first: 1, orderBy: {field: UPDATED_AT, direction: DESC}) { nodes { updatedAt } }
  } }`
	latestPulls = `
  pulls: nodes(ids: $ids) { ... on Repository {
    pullRequests(first: 1, orderBy: {field: UPDATED_AT, direction: DESC}) { nodes { updatedAt } }
  } }`
)

// Changed returns the repositories with an issue or pull request that was updated at a time or later.
// They have their present names. Repositories whose issues the token can't read are among them, so that
// the next request for one tells why. So are those whose pull requests it can't read, if needPulls is set.
// It sends a request for each 100 repositories.
func (c *Client) Changed(ctx context.Context, repos []Repository, needPulls bool, since time.Time) (changed []Repository, _ error) {
	all, err := c.Latest(ctx, repos, needPulls)
	for i := range all {
		if all[i].MayHaveChanged(since) {
			changed = append(changed, all[i].Repository)
		}
	}
	return changed, err
}

// LatestUpdate says when an issue or pull request of a repository was last updated.
type LatestUpdate struct {
	Repository
	// At is zero if there is none.
	At time.Time
	// Incomplete is set if the token can't read the issues, or the pull requests that are needed.
	Incomplete bool
}

// MayHaveChanged reports whether Changed returns the repository.
func (u *LatestUpdate) MayHaveChanged(since time.Time) bool {
	return u.Incomplete || !u.At.Before(since.Truncate(time.Second))
}

// Latest returns the latest update of each repository. Its requests are those of Changed.
func (c *Client) Latest(ctx context.Context, repos []Repository, needPulls bool) (all []LatestUpdate, _ error) {
	type latest struct {
		Nodes [1]struct{ UpdatedAt time.Time }
	}
	type repository struct {
		NameWithOwner        string
		IsPrivate            bool
		Issues, PullRequests latest
	}
	type response struct{ Nodes, Pulls [100]*repository }
	for some := range slices.Chunk(repos, 100) {
		ids := make([]string, len(some))
		for i := range some {
			ids[i] = some[i].NodeID
		}
		got, err := query[response](ctx, c, changedQuery, map[string]any{"ids": ids})
		failure, ok := errors.AsType[*trigger.LaunchError](err)
		pullsFailed := ok && !failure.Busy
		if pullsFailed {
			got, err = query[response](ctx, c, changedIssuesQuery, map[string]any{"ids": ids})
		}
		if err != nil {
			return nil, err
		}
		for i, r := range some { // by place: GitHub can answer with another id than it was asked for
			is := got.Nodes[i]
			if is != nil && fits(is.NameWithOwner) {
				r = c.at(r, is.NameWithOwner)
				r.Private = is.IsPrivate
			}
			pulls := got.Pulls[i]
			unknown := needPulls && is != nil && pulls == nil
			r.PullsDenied = unknown && !pullsFailed
			update := LatestUpdate{Repository: r, Incomplete: is == nil || unknown}
			if is != nil {
				update.At = is.Issues.Nodes[0].UpdatedAt
			}
			if pulls != nil && pulls.PullRequests.Nodes[0].UpdatedAt.After(update.At) {
				update.At = pulls.PullRequests.Nodes[0].UpdatedAt
			}
			all = append(all, update)
		}
	}
	return all, nil
}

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
