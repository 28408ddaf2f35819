package giteatest

import (
	"fmt"
	"net/http"
	"slices"
	"testing"

	"github.com/google/uuid"
)

// Team is a team of Org.
type Team struct {
	ID         int64             `json:"id"`
	Name       string            `json:"name"`
	Permission string            `json:"permission"`
	Units      map[string]string `json:"units_map"`

	members []string
}

// Team creates a team that may read the repository's code and pull requests, and read or write its issues.
func (r *Repo) Team(tb testing.TB, issues string, members ...string) *Team {
	tb.Helper()
	team := &Team{}
	r.Do(tb, Owner, http.MethodPost, "/orgs/"+Org+"/teams", Object{
		"name": issues + "-" + uuid.NewString()[:8], "permission": "read",
		"units_map": Object{"repo.code": "read", "repo.issues": issues, "repo.pulls": "read"},
	}, team)
	r.Do(tb, Owner, http.MethodPut, fmt.Sprint("/teams/", team.ID, "/repos/", r.Name), nil, nil)
	for _, login := range members {
		r.Join(tb, team, login)
	}
	return team
}

// Join adds an account to a team.
func (s *Server) Join(tb testing.TB, team *Team, login string) {
	tb.Helper()
	s.Do(tb, Owner, http.MethodPut, fmt.Sprint("/teams/", team.ID, "/members/", login), nil, nil)
}

// permission returns an account's access as Gitea reports it, which ignores teams with access to single units.
func (r *repository) permission(login string) string {
	switch {
	case login == Owner:
		return "owner"
	case r.collaborators[login] != "":
		return r.collaborators[login]
	}
	return "read"
}

// onlyReadsPull reports whether the call is about a pull request that its account may not change.
func (c *call) onlyReadsPull() bool {
	return c.issue != nil && c.issue.Pull != nil && c.repo.permission(c.by.Login) == "read"
}

func (r *repository) isAdmin(login string) bool {
	return login == Owner || r.collaborators[login] == "admin"
}

// assignees includes every team that may read pull requests.
func (r *repository) assignees() (all []account) {
	for _, login := range accounts {
		if r.permission(login) != "read" || slices.ContainsFunc(r.teams, func(t *Team) bool { return slices.Contains(t.members, login) }) {
			all = append(all, accountOf(login))
		}
	}
	return all
}

func (s *standIn) teamRoutes() {
	owners := &Team{ID: s.nextID(), Name: "Owners", Permission: "owner", Units: map[string]string{"repo.issues": "owner"}, members: admins}
	teams := map[int64]*Team{owners.ID: owners}
	s.route("POST", "/orgs/{org}/teams", "organization", admins, func(c *call) any {
		team := &Team{ID: s.nextID(), Name: *c.in.Name, Permission: "none", Units: c.in.Units}
		teams[team.ID] = team
		return team
	})
	s.route("PUT", "/teams/{id}/repos/{owner}/{repo}", "organization", admins, func(c *call) any {
		c.repo.teams = append(c.repo.teams, teams[c.number("id")])
		return nil
	})
	s.route("PUT", "/teams/{id}/members/{login}", "organization", admins, func(c *call) any {
		team := teams[c.number("id")]
		team.members = append(team.members, c.PathValue("login"))
		return nil
	})
	s.route("GET", "/teams/{id}/members", "organization", nil, func(c *call) any {
		team := teams[c.number("id")]
		if c.by.Login != Owner && !slices.Contains(team.members, c.by.Login) {
			return failure(http.StatusForbidden)
		}
		var members []account
		for _, login := range team.members {
			members = append(members, accountOf(login))
		}
		return page(c, members)
	})
	s.route("GET", "teams", "repository", nil, func(c *call) any { return append([]*Team{owners}, c.repo.teams...) })
	s.route("GET", "assignees", "repository", nil, func(c *call) any { return c.repo.assignees() })
	s.route("PUT", "collaborators/{login}", "repository", admins, func(c *call) any {
		c.repo.collaborators[c.PathValue("login")] = c.in.Permission
		return nil
	})
	s.route("DELETE", "collaborators/{login}", "repository", admins, func(c *call) any {
		delete(c.repo.collaborators, c.PathValue("login"))
		return nil
	})
	s.route("GET", "collaborators/{login}/permission", "repository", nil, func(c *call) any {
		if login := c.PathValue("login"); login == c.by.Login || c.repo.isAdmin(c.by.Login) {
			return Object{"permission": c.repo.permission(login)}
		}
		return failure(http.StatusForbidden)
	})
}
