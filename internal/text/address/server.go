package address

import (
	"net/url"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

const subPathPattern = `(?:/[\w~-][\w.~-]*)*`

var (
	subPathForm = lazyregexp.MustCompile(`^` + subPathPattern + `$`)
	serverForm  = lazyregexp.MustCompile(`^https?://[A-Za-z0-9.:\[\]-]+` + subPathPattern + `$`)
)

// IsServer reports whether a text is a scheme, a host and an optional sub-path. It is strict, because messages
// suggest commands that contain the server.
func IsServer(text string) bool { return serverForm.MatchString(text) }

// ParseServer returns a server's address with its host in lower case, and without a final slash. It returns ""
// unless the text is a web address without credentials.
func ParseServer(text string) string {
	u, err := url.Parse(text)
	if err != nil || !isWeb(u) || u.User != nil {
		return ""
	}
	return u.Scheme + "://" + strings.ToLower(u.Host) + strings.TrimRight(u.Path, "/")
}

func isWeb(u *url.URL) bool { return u.Host != "" && (u.Scheme == "https" || u.Scheme == "http") }

// cutHost returns the host and the path of a web address, as they are written. Both are empty for another text.
func cutHost(link string) (host, path string) {
	scheme, rest, _ := strings.Cut(link, "://")
	if scheme != "https" && scheme != "http" {
		return "", ""
	}
	if end := strings.IndexAny(rest, "?#"); end >= 0 {
		rest = rest[:end]
	}
	host, _, _ = strings.Cut(rest, "/")
	return host, rest[len(host):]
}

// Host returns the host of a web address with its port, in lower case; "" for another text.
func Host(link string) string {
	host, _ := cutHost(link)
	return strings.ToLower(host)
}

// Hostname is Host without the port.
func Hostname(link string) string { return (&url.URL{Host: Host(link)}).Hostname() }

// SubPath returns the path of a server, such as /git; "" if it is at the root of its host.
func SubPath(server string) string {
	_, path := cutHost(server)
	return strings.TrimRight(path, "/")
}

// Site returns what identifies a server: its host and its sub-path, in lower case.
func Site(server string) string { return Host(server) + strings.ToLower(SubPath(server)) }

// Below returns the path of a link after a server's address, and whether it begins with that. The scheme and
// letter case don't count, because link keys are in lower case.
func Below(server, link string) (path string, ok bool) {
	host, path := cutHost(link)
	prefix := SubPath(server)
	if !strings.EqualFold(host, Host(server)) || len(path) < len(prefix) {
		return "", false
	}
	rest := path[len(prefix):]
	endsSegment := rest == "" || rest[0] == '/'
	return rest, endsSegment && strings.EqualFold(path[:len(prefix)], prefix)
}

// IsOn reports whether a link is on a server. An issue of another server, at a longer sub-path of that host, is not.
func IsOn(server, link string) bool {
	const issueSegments = 4 // OWNER/NAME/issues/N
	path, ok := Below(server, link)
	if !ok || strings.Count(path, "/") <= issueSegments {
		return ok
	}
	return len(SubPath(ServerOfIssue(link))) <= len(SubPath(server))
}

// ServerOfIssue returns the server of an issue or a pull request; "" if the link is to neither.
func ServerOfIssue(link string) string {
	if a, _ := Parse(link); a.Issue != "" {
		return a.Server
	}
	return ""
}
