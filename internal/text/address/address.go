// Package address parses the addresses of forges: of a server, an owner, a repository, an issue, a pull request or
// an attachment. It does no I/O. No other package has a pattern for them, which a test in internal/testing/style checks.
//
// An address is SERVER/OWNER/NAME/PAGE, and SERVER may have a sub-path, as in https://example.com/git/octo/hello/pulls/7.
// The text alone does not always show where the server ends, so choose the function by what you know:
//
//   - ParseOn, if you know the connection's server
//   - ParseAtRoot, if the forge is GitHub
//   - ParseClone, for the URL of a git remote, which has no page
//   - Parse, for any link
//
// Card ids, link keys and routing keys are derived from the results, and are stored. internal/testing/compat/keys pins them.
package address

import (
	"errors"
	"net/url"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// Address is an owner, or something that belongs to one.
type Address struct {
	// Server is the scheme, the host and the sub-path; empty if the text names no host.
	Server string
	Owner  string
	// Name is the repository's name, or "*"; empty for an owner or a project. It is not validated.
	Name string
	// Issue is the number of an issue or a pull request in the repository.
	Issue string
	// Pull is the canonical URL if Issue is a pull request, and there is a Server.
	Pull string
	// Project is the path of a project: "/orgs/octo/projects/5".
	Project string
}

// Repository returns "octo/hello", or "octo/*" for an owner.
func (a Address) Repository() string {
	if a.Name == "" {
		return a.Owner + "/*"
	}
	return a.Owner + "/" + a.Name
}

// CloneURL returns the repository's web address in the one form that Parse can't take for a page of another.
func (a Address) CloneURL() string { return a.Server + "/" + a.Repository() + ".git" }

const (
	// numberPattern ends the path of an issue or a pull request.
	numberPattern = `/(\d+)(?:/(?:files|changes|commits|checks))?$`
	// pagePattern matches the segment with which a page of a repository begins. RoutingKey depends on it.
	pagePattern = `-|issues|pulls?|tree|blob|src|commits?`
)

var (
	ownerForm = lazyregexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,39}$`)
	// hostForm matches an address without a scheme. Without a host, an owner has no dot in its name.
	hostForm  = lazyregexp.MustCompile(`^[\w-]+(\.[\w-]+)+(:\d+)?/`)
	issueForm = lazyregexp.MustCompile(`^[^/]+/[^/]+/(issues|pulls?)` + numberPattern)

	// numberedPage and otherPage capture the path of a page's repository, with its sub-path.
	numberedPage = lazyregexp.MustCompile(`^(.+/.+)/(?:issues|pulls?)` + numberPattern)
	otherPage    = lazyregexp.MustCompile(`^((?:[^/]+/)+?[^/]+)/(?:` + pagePattern + `|labels|projects|settings|milestones?|branches|actions|activity|compare|releases|tags|wiki)(?:/|$)`)
	// filePage matches the path of a branch or a file, whose name may look like a page.
	filePage = lazyregexp.MustCompile(`^(?:[^/]+/){2,}(?:-(?:/|$)|tree/|blob/|(?:src|commits)/(?:branch|tag|commit)(?:/|$))`)
	// apiServer matches what precedes the owner in an address of a REST API.
	apiServer = lazyregexp.MustCompile(`(?:/api/v\d+|://api\.[^/]+)/repos$`)

	errNoAddress = errors.New("is not the URL of a page on a forge")
	errNoOwner   = errors.New("must be a repository such as octo/hello, an owner such as octo, or the URL of a project")
)

// Parse reads octo, octo/hello, the address of a page with or without its scheme, or a clone URL. The repository
// is the two segments before the page, or else the last two. Errors don't repeat the text, which may contain a token.
func Parse(text string) (Address, error) { return ParseOn("", text) }

// ParseOn is Parse for a text that is expected on a server. The Server of an ssh URL of that host, which shows
// neither the web port nor the sub-path, is that server. A text that is elsewhere gives another Server.
func ParseOn(server, text string) (Address, error) {
	l, ok := locate(text)
	switch {
	case !ok:
		return Address{}, errNoAddress
	case l.origin == "", l.origin == DotCom:
		return l.atRoot()
	}
	if path, below := Below(server, l.origin+"/"+l.path); below && isWeb(l.url) {
		l.origin += SubPath(server)
		l.path = strings.TrimPrefix(path, "/")
	}
	subPath, path := cutSubPath(l.path)
	switch {
	case !isWeb(l.url) && strings.EqualFold(l.url.Hostname(), Hostname(server)):
		return read(server, path)
	case !isWeb(l.url), subPath == "":
		return read(l.origin, path)
	case !subPathForm.MatchString(subPath), apiServer.MatchString(l.origin + subPath):
		return Address{}, errNoAddress
	}
	return read(l.origin+subPath, path)
}

// location is an address whose path is not interpreted yet.
type location struct {
	url *url.URL
	// origin is the scheme and the host of the web pages, or empty. path has no slash at either end.
	origin, path string
}

func locate(text string) (_ location, ok bool) {
	text = strings.TrimSpace(text)
	if hostForm.MatchString(text) {
		text = "https://" + text
	}
	u, err := GitURL(text)
	if err != nil || (u.Scheme == "") != (u.Host == "") {
		return location{}, false
	}
	isLabel := u.User.Username() == "" && scpStyle.MatchString(text) // such as token:mona
	if isLabel || !slices.Contains([]string{"", "https", "http", "ssh", "git"}, u.Scheme) {
		return location{}, false
	}
	l := location{url: u, path: strings.Trim(u.Path, "/")}
	if strings.EqualFold(u.Hostname(), "api.github.com") {
		l.path = strings.TrimPrefix(l.path, "repos/")
	}
	switch host := WebHost(u.Hostname()); {
	case host == "":
		l.path = strings.TrimPrefix(l.path, "@")
	case host == "github.com":
		l.origin = DotCom
	case strings.HasSuffix(host, ".github.com"):
		return location{}, false
	case isWeb(u):
		l.origin = u.Scheme + "://" + u.Host
	default:
		l.origin = "https://" + u.Hostname()
	}
	return l, true
}

// cutSubPath splits a path before the owner.
func cutSubPath(path string) (subPath, rest string) {
	segments := strings.Split(repositoryPathOf(path), "/")
	if len(segments) <= 2 {
		return "", path
	}
	prefix := strings.Join(segments[:len(segments)-2], "/")
	return "/" + prefix, path[len(prefix)+1:]
}

// repositoryPathOf returns a path without its page.
func repositoryPathOf(path string) string {
	if m := numberedPage.FindStringSubmatch(path); m != nil && !filePage.MatchString(m[1]) {
		return m[1]
	}
	if m := otherPage.FindStringSubmatch(path); m != nil && !strings.HasSuffix(path, ".git") {
		return m[1]
	}
	return path
}

// read interprets a path that begins with the owner.
func read(server, path string) (Address, error) {
	parts := append(strings.Split(path, "/"), "")
	a := Address{Server: server, Owner: parts[0], Name: strings.TrimSuffix(parts[1], ".git")}
	if m := issueForm.FindStringSubmatch(path); m != nil && hasList(server, m[1]) {
		a.Issue = m[2]
		if m[1] != "issues" && server != "" {
			a.Pull = server + "/" + a.Repository() + "/" + m[1] + "/" + a.Issue
		}
	}
	return a.checked()
}

// hasList reports whether a server can have numbered pages below a segment. Only Gitea has pulls/N, and only
// GitHub has pull/N, so with a sub-path that is another site's page about a pull request.
func hasList(server, list string) bool {
	switch list {
	case "pulls":
		return server != DotCom
	case "pull":
		return SubPath(server) == ""
	}
	return true
}

func (a Address) checked() (Address, error) {
	form := ownerForm
	if a.Server == "" || a.Server == DotCom {
		form = gitHubOwner
	}
	if !form.MatchString(a.Owner) {
		return Address{}, errNoOwner
	}
	return a, nil
}
