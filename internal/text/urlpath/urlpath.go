// Package urlpath builds and reads URL paths that pass through reverse proxies.
package urlpath

import (
	"net/url"
	"strings"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// CommaHeader is set in the response to a path with a comma, by servers that read the comma as a slash.
const CommaHeader = "Triggerd-Comma-Path"

// Segment escapes a name as one segment of a path, with a comma for each slash: 12/ship is 12,ship.
// nginx decodes %2F and Apache rejects it. Only an application's key can contain a comma.
func Segment(name string) string { return Commas(url.PathEscape(name)) }

// Commas returns an escaped path with a comma in place of each %2F.
func Commas(escaped string) string { return strings.ReplaceAll(escaped, "%2F", ",") }

var commas = strings.NewReplacer(",", "%2F", "%2C", "%2F", "%2c", "%2F")

// Slashes returns an escaped path with %2F in place of each comma. In a card's key, an escaped comma stays.
func Slashes(escaped string) string {
	if !strings.ContainsAny(escaped, ",%") {
		return escaped
	}
	segments := strings.Split(escaped, "/")
	for i, segment := range segments {
		if name, _ := url.PathUnescape(segment); strings.HasPrefix(name, tracker.KeyPrefix) {
			segments[i] = strings.ReplaceAll(segment, ",", "%2F")
		} else {
			segments[i] = commas.Replace(segment)
		}
	}
	return strings.Join(segments, "/")
}

// Public is the address at which people reach the server. It is zero if that is unknown.
type Public struct {
	// Origin is the scheme and host as a browser sends them in the Origin header.
	Origin string
	// Host is the host of Origin, with its port.
	Host string
	// Prefix is the escaped sub-path, such as /triggerd, or "" at the root.
	Prefix string
}

// ParsePublic splits the value of --public-url.
func ParsePublic(publicURL string) Public {
	u, err := url.Parse(publicURL)
	if err != nil || u.Host == "" {
		return Public{}
	}
	defaultPort := ":80"
	if u.Scheme == "https" {
		defaultPort = ":443"
	}
	p := Public{Host: strings.TrimSuffix(strings.ToLower(u.Host), defaultPort)}
	p.Origin = u.Scheme + "://" + p.Host
	if prefix := strings.Trim(u.EscapedPath(), "/"); prefix != "" {
		p.Prefix = "/" + prefix
	}
	return p
}

// Strip removes the prefix from an escaped path. It returns a path without the prefix unchanged.
func (p Public) Strip(escaped string) string {
	rest, ok := strings.CutPrefix(escaped, p.Prefix)
	switch {
	case ok && rest == "":
		return "/"
	case ok && rest[0] == '/':
		return rest
	}
	return escaped
}

// Add puts the prefix before an address that is a path of this server. It returns others unchanged.
func (p Public) Add(address string) string {
	if strings.HasPrefix(address, "/") && !strings.HasPrefix(address, "//") {
		return p.Prefix + address
	}
	return address
}
