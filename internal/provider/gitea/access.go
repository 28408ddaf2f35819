package gitea

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// People are trusted if they may write a repository's issues, code or pull requests. No endpoint says who
// that is. The list of assignees also has teams that may only read pull requests, a person's permission
// ignores teams with access to single units, and a team shows its members only to them and to owners.

// team is a team with access to a repository.
type team struct {
	ID         int64             `json:"id"`
	Name       string            `json:"name"`
	Permission string            `json:"permission"`
	Units      map[string]string `json:"units_map"`
}

func mayWrite(permission string) bool {
	return slices.Contains([]string{"write", "admin", "owner"}, permission)
}

func (t team) writes() bool {
	return slices.ContainsFunc([]string{t.Permission, t.Units["repo.issues"], t.Units["repo.code"], t.Units["repo.pulls"]}, mayWrite)
}

// access is what the token can see of who may write in a repository.
type access struct {
	assignable []string
	// readTeams names the teams that may not write. Only if there are any are the other fields set.
	readTeams []string
	// writers are the visible members of the other teams.
	writers []string
	// hidden names the teams that may write, and whose members can't be recognized.
	hidden []string
	// permissions caches those of the people whom no team shows. One is empty if the token may not see it.
	permissions map[string]string

	// parts counts the parts that were read, and err is the failure of the next one.
	parts accessPart
	err   error
}

// accessPart is a step in reading an access. The first ones decide about most people.
type accessPart int

const (
	partAssignees accessPart = iota
	partWriters
)

// accessOf reads a repository's access up to a part, unless the client has done so.
func (c *client) accessOf(ctx context.Context, repo string, upTo accessPart) (*access, error) {
	a := c.access[strings.ToLower(repo)]
	if a == nil {
		a = &access{permissions: make(map[string]string)}
		c.access[strings.ToLower(repo)] = a
	}
	for ; a.parts <= upTo; a.parts++ {
		if a.err == nil {
			a.err = c.readAccessPart(ctx, repo, a)
		}
		if a.err != nil {
			return a, a.err
		}
	}
	return a, nil
}

func (c *client) readAccessPart(ctx context.Context, repo string, a *access) (err error) {
	switch a.parts {
	case partAssignees:
		a.assignable, err = c.assignees(ctx, repo)
	case partWriters:
		err = c.readWriters(ctx, repo, a)
	}
	return err
}

// assignees returns the logins of those who can be assigned in a repository.
func (c *client) assignees(ctx context.Context, repo string) ([]string, error) {
	var users []user
	err := c.get(ctx, "/repos/"+repo+"/assignees", &users)
	return loginsOf(users), err
}

func (c *client) readWriters(ctx context.Context, repo string, a *access) error {
	var teams []team
	err := c.get(ctx, "/repos/"+repo+"/teams", &teams)
	if hasStatus(err, http.StatusMethodNotAllowed) { // a person's repository
		return nil
	}
	if hasStatus(err, http.StatusForbidden, http.StatusNotFound) {
		a.readTeams = []string{"(the teams are not shown)"}
		return nil
	}
	if err != nil || !slices.ContainsFunc(teams, func(t team) bool { return !t.writes() }) {
		return err
	}
	for _, t := range teams {
		if !t.writes() {
			a.readTeams = append(a.readTeams, t.Name)
			continue
		}
		members, err := c.members(ctx, t)
		if unlessDenied(err) != nil {
			return err
		}
		if err != nil && !mayWrite(t.Permission) { // otherwise its members' permission shows it
			a.hidden = append(a.hidden, t.Name)
		}
		a.writers = append(a.writers, members...)
	}
	return nil
}

func (c *client) members(ctx context.Context, t team) ([]string, error) {
	users, err := list[user](ctx, c, "/teams/"+decimal(t.ID)+"/members")
	return loginsOf(users), err
}

// Trust implements provider.Client. A person whose write access the token can't see is an outsider.
func (c *client) Trust(ctx context.Context, account tracker.Account) (tracker.Trust, error) {
	switch writes, err := c.isWriter(ctx, account.Repo, account.Login); {
	case err != nil:
		return "", err
	case writes:
		return tracker.Trusted, nil
	}
	return tracker.Outsider, nil
}

// isWriter reads as much of a repository's access as decides about a person.
func (c *client) isWriter(ctx context.Context, repo, login string) (bool, error) {
	a, err := c.accessOf(ctx, repo, partAssignees)
	if err != nil || !tracker.ContainsFold(a.assignable, login) {
		return false, err
	}
	if a, err = c.accessOf(ctx, repo, partWriters); err != nil {
		return false, err
	}
	if len(a.readTeams) == 0 || tracker.ContainsFold(a.writers, login) {
		return true, nil
	}
	if _, asked := a.permissions[login]; !asked {
		var r struct{ Permission string } // only an admin sees another account's
		if err := c.get(ctx, "/repos/"+repo+"/collaborators/"+url.PathEscape(login)+"/permission", &r); unlessDenied(err) != nil {
			return false, err
		}
		a.permissions[login] = r.Permission
	}
	return mayWrite(a.permissions[login]), nil
}

// trusted returns those of some logins that are trusted. After a denial, none is.
func (c *client) trusted(ctx context.Context, repo string, logins []string) (out []string, _ error) {
	for _, login := range logins {
		trust, err := c.Trust(ctx, tracker.Account{Login: login, Repo: repo})
		if err != nil && !hasStatus(err, http.StatusForbidden) {
			return out, err
		}
		if trust == tracker.Trusted && !slices.Contains(out, login) {
			out = append(out, login)
		}
	}
	return out, nil
}

// checkTeams says what to grant if the token can't see all who may write.
func (c *client) checkTeams(ctx context.Context, repo string) []provider.Step {
	var r struct{ Permissions struct{ Admin bool } }
	a, err := c.accessOf(ctx, repo, partWriters)
	if err == nil && len(a.readTeams) > 0 {
		err = c.get(ctx, "/repos/"+repo, &r)
	}
	if err != nil {
		return []provider.Step{provider.Rejected(c.Hook, "permissions", err, "The token may not see who has access to "+repo, "It needs the scope read:repository", "")}
	}
	if len(a.readTeams) == 0 || (r.Permissions.Admin && len(a.hidden) == 0) {
		return nil
	}
	do := "Give the token the scope read:organization, and make its account an admin of the repository"
	if len(a.hidden) > 0 {
		do += " and a member of these teams: " + strings.Join(a.hidden, ", ")
	}
	owner, _, _ := strings.Cut(repo, "/")
	text := "Some people who may write in " + repo + " count as outsiders, because the token can't tell them from the members of read-only teams: " + strings.Join(a.readTeams, ", ")
	return []provider.Step{{Name: "permissions", State: provider.Waits, Text: text, Do: do, Link: c.Hook.ServerURL() + "/org/" + owner + "/teams"}}
}
