// Package githubaddr parses the ways in which people name an owner, a repository, an issue or a
// project on GitHub. It does no I/O.
package githubaddr

import (
	"errors"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// DotCom is the Server of all addresses on github.com.
const DotCom = "https://github.com"

// Address is an owner, or something that belongs to one.
type Address struct {
	// Server is the scheme and the host; empty if the text names no host.
	Server string
	Owner  string
	// Name is the repository's name, or "*"; empty for an owner or a project. It is not validated.
	Name string
	// Issue is the number of an issue or a pull request in the repository.
	Issue string
	// Project is the path of a project: "/orgs/octo/projects/5".
	Project string
}

var (
	ownerForm = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_-]{0,38}$`)
	// dottedOwnerForm is for other servers: Gitea allows dots.
	dottedOwnerForm = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,39}$`)
	// sshForm matches git@host:path, ssh://git@host:22/path and git://host/path.
	sshForm = regexp.MustCompile(`^(?:(?:ssh|git)://(?:[\w.-]+@)?([\w.-]+)(?::\d+)?/|[\w.-]+@([\w.-]+):)(.*)$`)
	// hostForm matches an address without a scheme. An owner has no dot in its name.
	hostForm    = regexp.MustCompile(`^[\w-]+(\.[\w-]+)+(:\d+)?/`)
	projectForm = regexp.MustCompile(`^(?:orgs|users)/[^/]+/projects/\d+\b`)
	issueForm   = regexp.MustCompile(`^[^/]+/[^/]+/(issues|pulls?)/(\d+)(?:/(?:files|changes|commits|checks))?$`)
	listForm    = regexp.MustCompile(`^[^/]+/[^/]+/projects$`)

	errNotGitHub   = errors.New("is not a GitHub URL")
	errNoOwner     = errors.New("must be a repository such as octo/hello, an owner such as octo, or the URL of a project")
	errProjectList = errors.New("is a list of projects: open one, and copy its URL, which ends with a number")
)

// Parse reads octo, octo/hello, the address of a page with or without its scheme, or a clone
// URL. Errors don't repeat the text, which may contain a token.
func Parse(text string) (a Address, err error) {
	text = strings.TrimSpace(text)
	if m := sshForm.FindStringSubmatch(text); m != nil {
		text = "https://" + m[1] + m[2] + "/" + m[3]
	} else if hostForm.MatchString(text) {
		text = "https://" + text
	}
	u, err := url.Parse(text)
	if err != nil || (u.Scheme == "") != (u.Host == "") || !slices.Contains([]string{"", "https", "http"}, u.Scheme) {
		return Address{}, errNotGitHub
	}
	path := strings.Trim(u.Path, "/")
	switch host := strings.ToLower(u.Hostname()); {
	case host == "":
		path = strings.TrimPrefix(path, "@")
	case host == "github.com", host == "www.github.com", host == "ssh.github.com":
		a.Server = DotCom
	case host == "api.github.com":
		a.Server = DotCom
		path = strings.TrimPrefix(path, "repos/")
	case strings.HasSuffix(host, ".github.com"):
		return Address{}, errNotGitHub
	default:
		a.Server = u.Scheme + "://" + u.Host
	}
	if listForm.MatchString(path) || u.Query().Get("tab") == "projects" {
		return Address{}, errProjectList
	}
	parts := append(strings.Split(path, "/"), "")
	a.Owner = parts[0]
	switch project := projectForm.FindString(path); {
	case project != "":
		a.Owner = parts[1]
		a.Project = "/" + project
	case a.Server != "" && (a.Owner == "orgs" || a.Owner == "users"): // any page of the owner
		a.Owner = parts[1]
	default:
		a.Name = strings.TrimSuffix(parts[1], ".git")
		if m := issueForm.FindStringSubmatch(path); m != nil && (m[1] != "pulls" || a.Server != DotCom) { // only Gitea has pulls/N
			a.Issue = m[2]
		}
	}
	form := ownerForm
	if a.Server != "" && a.Server != DotCom {
		form = dottedOwnerForm
	}
	if !form.MatchString(a.Owner) {
		return Address{}, errNoOwner
	}
	return a, nil
}

// Repository returns "octo/hello", or "octo/*" for an owner.
func (a Address) Repository() string {
	if a.Name == "" {
		return a.Owner + "/*"
	}
	return a.Owner + "/" + a.Name
}

// IsUserProject reports whether a text is the address of a project that belongs to a person, and
// not to an organization. GitHub sends no webhooks for it, and Apps can't read it.
func IsUserProject(text string) bool {
	a, err := Parse(text)
	return err == nil && strings.HasPrefix(a.Project, "/users/")
}

// Copilot's coding agent has several logins. REST responses and webhooks mostly use Copilot, but only
// CopilotAssignee can be assigned. GraphQL uses either, without the suffix.
const (
	Copilot         = "Copilot"
	CopilotAssignee = "copilot-swe-agent[bot]"
)

// Login returns the one login by which triggerd knows an account that has several.
func Login(login string) string {
	switch strings.ToLower(login) {
	case CopilotAssignee, "copilot-swe-agent", "copilot[bot]":
		return Copilot
	}
	return login
}
