package githubtest

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"
)

// identity is whose token a request has.
type identity struct {
	account      *account
	app          *App              // the App itself, with a signature instead of a token
	installation *Installation     // the token of an installation
	expires      time.Time         // zero for tokens of people
	permissions  map[string]string // "read" or "write", by name
	scopes       []string          // of a classic token
	onlyPublic   bool              // see NewPublicToken
}

// scopes are what the scopes of classic tokens allow.
var scopes = map[string]map[string]string{
	"repo": {
		"metadata": "read", "issues": "write", "pull_requests": "write", "checks": "write", "actions": "write", "contents": "write",
		"repository_hooks": "write", "statuses": "write",
	},
	"admin:repo_hook": {"repository_hooks": "write"},
	"admin:org_hook":  {"organization_hooks": "write"},
	"read:org":        {"members": "read"},
	"project":         {"organization_projects": "write"},
	"read:project":    {"organization_projects": "read"},
}

// NewToken returns a token of somebody. With scopes, such as repo, admin:org_hook and project, it is
// a classic token. Otherwise it is a fine-grained one, with the permissions that are named, such as
// issues:write, or else with the documented ones.
func (gh *GitHub) NewToken(login string, may ...string) string {
	gh.mu.Lock()
	defer gh.mu.Unlock()
	by := gh.newIdentity(login, may...)
	kind := "github_pat_"
	if by.scopes != nil {
		kind = "ghp_"
	}
	token := fmt.Sprintf("%s%036d", kind, gh.newID())
	gh.tokens[token] = by
	return token
}

// NewPublicToken returns a fine-grained token that has another resource owner, or awaits approval. It only reads public
// repositories, whatever its account's role.
func (gh *GitHub) NewPublicToken(login string) string {
	token := gh.NewToken(login, "issues:read", "pull_requests:read", "actions:read", "statuses:read", "contents:read")
	gh.mu.Lock()
	defer gh.mu.Unlock()
	gh.tokens[token].onlyPublic = true
	return token
}

func (gh *GitHub) newIdentity(login string, may ...string) *identity {
	by := &identity{account: gh.account(login), permissions: tokenPermissions()}
	if len(may) > 0 {
		by.permissions = map[string]string{"metadata": "read"}
	}
	for _, name := range may {
		allows := scopes[name]
		switch permission, access, fine := strings.Cut(name, ":"); {
		case allows != nil:
			by.scopes = append(by.scopes, name)
		case permission == permChecks:
			gh.t.Errorf("githubtest: a fine-grained token can't have the permission %s", permission)
		case fine:
			allows = map[string]string{permission: access}
		default:
			gh.t.Errorf("githubtest: the scope %s is not there yet", name)
		}
		for permission, access := range allows {
			if by.permissions[permission] != "write" {
				by.permissions[permission] = access
			}
		}
	}
	return by
}

// Revoke makes a token invalid.
func (gh *GitHub) Revoke(token string) {
	gh.mu.Lock()
	defer gh.mu.Unlock()
	delete(gh.tokens, token)
}

// identify returns whose token a request has, or nil.
func (gh *GitHub) identify(r *http.Request) *identity {
	kind, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(kind, "bearer") && !strings.EqualFold(kind, "token") {
		return nil
	}
	if app := gh.signed(token); app != nil {
		return &identity{app: app}
	}
	by := gh.tokens[token]
	if by != nil && !by.expires.IsZero() && time.Now().After(by.expires) {
		return nil
	}
	return by
}

// may reports whether the token has a permission. Whoever may write may read, too.
func (by *identity) may(name string, write bool) bool {
	if name == permIssuesOrPulls {
		return by.may(permIssues, write) || by.may(permPullRequests, write)
	}
	return name == permMetadata || by.permissions[name] == "write" || !write && by.permissions[name] == "read"
}

// allowed returns nil if the token may do what the request asks for.
func (c *call) allowed() *Answer {
	refuse := func(status int, message string) *Answer { a := problem(status, message); return &a }
	switch in := c.by.installation; {
	case in == nil:
	case !slices.Contains(in.app.installations, in):
		return refuse(http.StatusUnauthorized, "Bad credentials")
	case in.Suspended:
		return refuse(http.StatusForbidden, "This installation has been suspended")
	}
	if c.query != nil {
		return nil // each field has its own permission
	}
	name, listed := operationNeeds[c.Operation]
	if !listed {
		c.gh.t.Errorf("githubtest: no permission allows %s: add it to operationNeeds", c.Operation)
	}
	if c.by.may(name, c.http.Method != http.MethodGet) {
		return nil
	}
	return new(c.denied(name))
}

// denied is the response to a request for which the token lacks a permission.
func (c *call) denied(name string) Answer {
	if c.by.scopes != nil {
		return problem(http.StatusNotFound, "Not Found") // as if it were not there
	}
	if name == permIssuesOrPulls {
		name = permIssues
	}
	c.header["X-Accepted-GitHub-Permissions"] = name + "=" + map[bool]string{false: "read", true: "write"}[c.http.Method != http.MethodGet]
	return problem(http.StatusForbidden, c.unseen("").message)
}

// needsAccess stops the request if the token lacks the permission for the issue's kind.
func (c *call) needsAccess(i *Issue) {
	name := permIssues
	if i.pull != nil {
		name = permPullRequests
	}
	if !c.reads(i.Repo, i.pull != nil) || c.http.Method != http.MethodGet && !c.by.may(name, true) {
		panic(c.denied(name))
	}
}

// Grant gives somebody a role in the repository: none, read, triage, write, maintain or admin. Without it
// everybody is an admin and a MEMBER. With a role they are a COLLABORATOR, but NONE if they may do no more
// than the public.
func (r *Repo) Grant(login, role string) {
	r.gh.mu.Lock()
	defer r.gh.mu.Unlock()
	r.roles[r.gh.account(login)] = role
}

// rolesFrom are the roles that may do something, from the least.
var rolesFrom = []string{"read", "triage", "write", "maintain", "admin"}

// is reports whether somebody has a role in the repository, or a higher one.
func (r *Repo) is(a *account, role string) bool {
	return slices.Index(rolesFrom, r.role(a)) >= slices.Index(rolesFrom, role)
}

// needs stops the request if the token's account does not have a role.
func (c *call) needs(r *Repo, role string) {
	switch {
	case r.is(c.by.account, role):
	case role == "admin":
		panic(problem(http.StatusNotFound, "Not Found"))
	default:
		panic(problem(http.StatusForbidden, "Must have admin rights to Repository."))
	}
}

// repoObject returns a repository as the REST API shows it to the token's account.
func (c *call) repoObject(r *Repo) object {
	o := r.object()
	o["permissions"] = object{
		"pull": true, "triage": r.is(c.by.account, "triage"), "push": r.is(c.by.account, "write"),
		"maintain": r.is(c.by.account, "maintain"), "admin": r.is(c.by.account, "admin"),
	}
	return o
}

// repoObjects returns the page of a list that the request asks for.
func (c *call) repoObjects(list []*Repo) []object {
	out := []object{}
	for _, r := range paged(c, list) {
		out = append(out, c.repoObject(r))
	}
	return out
}
