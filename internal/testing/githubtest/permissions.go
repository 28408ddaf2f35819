package githubtest

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/vektah/gqlparser/v2/ast"
)

// MakePrivate makes the repository private. Only accounts with a role see it, and their tokens need the
// permission for each kind of content.
func (r *Repo) MakePrivate() *Repo {
	r.gh.mu.Lock()
	defer r.gh.mu.Unlock()
	r.private = true
	return r
}

// Associate overrides the author_association of a user. GitHub reports CONTRIBUTOR or NONE for members
// whose membership is private.
func (r *Repo) Associate(login, association string) {
	r.gh.mu.Lock()
	defer r.gh.mu.Unlock()
	r.associations[r.gh.account(login)] = association
}

// role returns an account's role. Everybody may read a public repository.
func (r *Repo) role(a *account) string {
	role := cmp.Or(r.roles[a], "admin")
	if role == "none" && !r.private {
		return "read"
	}
	return role
}

// association returns the author_association of an account.
func (r *Repo) association(a *account) string {
	_, granted := r.roles[a]
	switch {
	case r.associations[a] != "":
		return r.associations[a]
	case a == r.owner:
		return "OWNER"
	case a.kind == "Bot", r.role(a) == "none", r.role(a) == "read" && !r.private:
		return "NONE"
	case granted:
		return "COLLABORATOR"
	}
	return "MEMBER"
}

// getPermission responds with a user's role. An App needs only Metadata for it; a user needs push access.
func (c *call) getPermission() Answer {
	r := c.repo()
	if c.by.onlyPublic {
		return c.denied(permMetadata)
	}
	if c.by.installation == nil && !r.is(c.by.account, "write") {
		return problem(http.StatusForbidden, "Must have push access to view collaborator permission.")
	}
	user := c.gh.accounts[strings.ToLower(c.Path["username"])]
	if user == nil || user.kind == "Organization" {
		return problem(http.StatusNotFound, c.Path["username"]+" is not a user")
	}
	role := r.role(user)
	if user.kind == "Bot" {
		role = "none"
	}
	name := role
	if role == "none" {
		name = ""
	}
	has := func(least string) bool { return slices.Index(rolesFrom, role) >= slices.Index(rolesFrom, least) }
	o := user.object()
	o["role_name"] = name
	o["permissions"] = object{"pull": has("read"), "triage": has("triage"), "push": has("write"), "maintain": has("maintain"), "admin": has("admin")}
	// The field "permission" has only the older roles.
	legacy := cmp.Or(map[string]string{"triage": "read", "maintain": "write"}[role], role)
	return ok(object{"permission": legacy, "role_name": name, "user": o})
}

// RequireSSO makes an organization require SAML single sign-on, for which no classic token is authorized.
func (gh *GitHub) RequireSSO(organization string) {
	gh.mu.Lock()
	defer gh.mu.Unlock()
	gh.sso = map[*account]bool{gh.accountOf(organization, "Organization"): true}
}

// lacksSSO reports whether the token is not authorized for an owner, and says so in the response's header.
func (c *call) lacksSSO(owner *account, list bool) bool {
	if !c.gh.sso[owner] || c.by.scopes == nil {
		return false
	}
	c.header["X-GitHub-SSO"] = "required; url=" + c.gh.web("orgs/"+owner.login+"/sso?authorization_request=A0B1C2D3E4F5G6H7I8J9")
	if list {
		c.header["X-GitHub-SSO"] = fmt.Sprint("partial-results; organizations=", owner.id)
	}
	return true
}

// seesRepo reports whether the token can see that a repository exists.
func (c *call) seesRepo(r *Repo) bool {
	switch {
	case !r.private:
		return true
	case c.by.onlyPublic:
		return false
	case c.by.installation != nil:
		return c.by.installation.sees(r)
	case c.by.scopes != nil && !slices.Contains(c.by.scopes, "repo"):
		return false
	}
	return r.is(c.by.account, "read")
}

// reads reports whether the token may read the issues of a repository, or its pull requests.
func (c *call) reads(r *Repo, pulls bool) bool {
	name := "issues"
	if pulls {
		name = "pull_requests"
	}
	return !r.private || c.seesRepo(r) && c.by.may(name, false)
}

// readable returns the issue, or the error that the token gets in its place.
func (c *call) readable(i *Issue) any {
	switch {
	case !c.seesRepo(i.Repo):
		return notFound("a node", "global id of", i.NodeID)
	case !c.reads(i.Repo, i.pull != nil):
		return c.unseen("node")
	}
	return i
}

// scopesFor returns the scopes of which a classic token needs one to mention a field; nil if it needs none.
func scopesFor(f *ast.Field) []string {
	switch owner := f.ObjectDefinition.Name; {
	case f.Name == "__typename":
	case owner == "Mutation" && strings.Contains(f.Name, "ProjectV2"):
		return []string{"project"}
	case owner == "Organization", owner == "Team":
		return []string{"read:org"}
	case owner == "User" && f.Name == "email":
		return []string{"read:user"}
	case strings.HasPrefix(owner, "ProjectV2"):
		return []string{"read:project", "project"}
	}
	return nil
}

// fieldPermission returns the permission for a field. It fails the test if the field is not listed.
func (c *call) fieldPermission(f *ast.Field) string {
	owner := f.ObjectDefinition.Name
	if f.Name == "__typename" || owner == "PageInfo" || strings.HasSuffix(owner, "Connection") {
		return permMetadata
	}
	name, listed := fieldNeeds[owner+"."+f.Name]
	if !listed {
		c.gh.t.Errorf("githubtest: no permission allows the field %s.%s: add it to fieldNeeds", owner, f.Name)
	}
	return name
}

// mayRead reports whether the token gets a field. The issues and pull requests of a public repository
// need no permission.
func (c *call) mayRead(f *ast.Field, public bool) bool {
	name := c.fieldPermission(f)
	return c.by.may(name, false) || public && slices.Contains([]string{permIssues, permPullRequests, permIssuesOrPulls}, name)
}

// scopeErrors returns an error for each field that a classic token may not mention. GitHub checks the
// query's text before it runs any of it, so a branch that never applies counts, too.
func (c *call) scopeErrors(set ast.SelectionSet) (errs []object) {
	for _, s := range set {
		switch s := s.(type) {
		case *ast.Field:
			c.fieldPermission(s)
			needs := scopesFor(s)
			if c.by.scopes != nil && needs != nil && !slices.ContainsFunc(needs, func(scope string) bool { return slices.Contains(c.by.scopes, scope) }) {
				errs = append(errs, object{"type": "INSUFFICIENT_SCOPES", "message": fmt.Sprintf(
					"Your token has not been granted the required scopes to execute this query. The '%s' field requires one of the following scopes: ['%s'].",
					s.Name, needs[0])})
			}
			errs = append(errs, c.scopeErrors(s.SelectionSet)...)
		case *ast.InlineFragment:
			errs = append(errs, c.scopeErrors(s.SelectionSet)...)
		case *ast.FragmentSpread:
			errs = append(errs, c.scopeErrors(s.Definition.SelectionSet)...)
		}
	}
	return errs
}
