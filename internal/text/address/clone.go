package address

import (
	"net/url"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

var (
	scpStyle = lazyregexp.MustCompile(`^((?:[^/@]+@)?[^/:]+):/?([^/].*)$`)
	// clonePath matches the sub-path, the owner and the name.
	clonePath = lazyregexp.MustCompile(`^(.*)/([\w.-]+)/([\w.-]+?)(?:\.git)?/*$`)
)

// GitURL is url.Parse, but also reads git's short form of an ssh URL, [user@]host:path.
func GitURL(text string) (*url.URL, error) {
	return url.Parse(scpStyle.ReplaceAllString(text, "ssh://$1/$2"))
}

// ParseClone reads the URL of a git remote or of a repository's main page, and drops its credentials. A local path
// gives the zero value. Unless web is set, the Server is only a guess.
func ParseClone(text string) (_ Address, web bool) {
	u, err := GitURL(text)
	if err != nil || u.Host == "" {
		return Address{}, false
	}
	path := clonePath.FindStringSubmatch(u.Path)
	if path == nil {
		return Address{}, false
	}
	a := Address{Server: "https://" + strings.ToLower(u.Hostname()), Owner: path[2], Name: path[3]}
	if isWeb(u) {
		a.Server = u.Scheme + "://" + strings.ToLower(u.Host) + path[1]
	}
	return a, isWeb(u)
}

var (
	// serverPart matches what precedes the path in a web address or a clone URL.
	serverPart = lazyregexp.MustCompile(`^(?:(?:https?|ssh|git|git\+ssh)://[^/]+/|[^/:]{2,}:/?|(?:www\.)?github\.com/)`)
	// pagePart matches the path of a page of a repository, and captures that of the repository.
	pagePart = lazyregexp.MustCompile(`^((?:[^/]+/){2,}?)(?:` + pagePattern + `)(?:/.*)?$`)
	// repositoryPart matches a path that is not a file's, and captures its last two names.
	repositoryPart = lazyregexp.MustCompile(`^(?:\w[\w.-]*/)*(\w[\w.-]{0,99}/[\w.-]{1,100})$`)
)

// RoutingKey returns the key by which a launch finds a runner: OWNER/NAME in lower case, or "" if the text names no
// repository. It accepts more than Parse, such as ssh aliases. Servers and runners of different releases each compute
// it, so its result must not change for any text.
func RoutingKey(text string) string {
	path := strings.ToLower(strings.TrimSpace(text))
	if end := strings.IndexAny(path, "?#"); end >= 0 {
		path = path[:end]
	}
	path = pagePart.ReplaceAllString(serverPart.ReplaceAllString(path, ""), "$1")
	found := repositoryPart.FindStringSubmatch(strings.TrimSuffix(strings.TrimRight(path, "/"), ".git"))
	if found == nil {
		return ""
	}
	return found[1]
}
