package address

import (
	"errors"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// DotCom is the Server of all addresses on github.com.
const DotCom = "https://github.com"

var (
	// gitHubOwner is stricter than ownerForm: GitHub allows no dots.
	gitHubOwner = lazyregexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_-]{0,38}$`)
	projectForm = lazyregexp.MustCompile(`^(?:orgs|users)/[^/]+/projects/\d+\b`)
	listForm    = lazyregexp.MustCompile(`^[^/]+/[^/]+/projects$`)

	errNotGitHub   = errors.New("is not a GitHub URL")
	errProjectList = errors.New("is a list of projects: open one, and copy its URL, which ends with a number")
)

// ParseAtRoot is Parse for GitHub, whose servers have no sub-path. So it accepts any page of a repository, and
// also the addresses of projects and of an owner's pages.
func ParseAtRoot(text string) (Address, error) {
	l, ok := locate(text)
	if !ok {
		return Address{}, errNotGitHub
	}
	return l.atRoot()
}

func (l location) atRoot() (Address, error) {
	if listForm.MatchString(l.path) || l.url.Query().Get("tab") == "projects" {
		return Address{}, errProjectList
	}
	first, rest, _ := strings.Cut(l.path, "/")
	owner, _, _ := strings.Cut(rest, "/")
	if project := projectForm.FindString(l.path); project != "" {
		return Address{Server: l.origin, Owner: owner, Project: "/" + project}.checked()
	}
	if l.origin != "" && (first == "orgs" || first == "users") { // any page of the owner
		return Address{Server: l.origin, Owner: owner}.checked()
	}
	return read(l.origin, l.path)
}

// WebHost returns the host of the web pages that belong to a host, in lower case.
func WebHost(host string) string {
	switch host = strings.ToLower(host); host {
	case "www.github.com", "ssh.github.com", "api.github.com":
		return "github.com"
	}
	return host
}

// IsUserProject reports whether a text is the address of a project that belongs to a person, and
// not to an organization. GitHub sends no webhooks for it, and Apps can't read it.
func IsUserProject(text string) bool {
	a, err := ParseAtRoot(text)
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
