package placeholder

import (
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/internal/text/redact"
)

// URLMaxBytes limits a URL with its values, and without the secret. Common servers accept no longer one.
const URLMaxBytes = 8000

// URL is a bot's URL, split at its expressions. ${secret} is no expression.
type URL struct {
	// origin is the scheme, the host and the port.
	origin string
	// sources has the text inside each ${…}.
	sources []string
	// literals has the text before each expression, and that after the last one.
	literals []string
}

// ParseURL splits a URL. It checks only where the expressions are. Its errors don't contain the URL.
func ParseURL(raw string) (URL, error) {
	var u URL
	from := 0
	for at := 0; at < len(raw); at++ {
		if !strings.HasPrefix(raw[at:], "${") || strings.HasPrefix(raw[at:], redact.Placeholder) {
			continue
		}
		end := exprtext.End(raw, at+2)
		if end < 0 {
			return URL{}, errors.New("has a ${ without its closing }")
		}
		source := raw[at+2 : end]
		if strings.Contains(source, redact.Placeholder) {
			return URL{}, fmt.Errorf("can't have %s inside an expression", redact.Placeholder)
		}
		u.literals = append(u.literals, raw[from:at])
		u.sources = append(u.sources, source)
		from = end + 1
		at = end
	}
	u.literals = append(u.literals, raw[from:])
	if len(u.sources) == 0 {
		return u, nil
	}
	_, afterScheme, _ := strings.Cut(u.literals[0], "://")
	hostEnd := strings.IndexAny(afterScheme, "/?")
	if hostEnd < 0 {
		return URL{}, errors.New("may have expressions only in its path and query: begin it with a fixed scheme, host and port, and a slash")
	}
	u.origin = strings.TrimSuffix(u.literals[0], afterScheme[hostEnd:])
	u.literals[0] = afterScheme[hostEnd:]
	return u, nil
}

// InURL returns the sources of a URL's expressions; nil if the URL is malformed.
func InURL(raw string) []string {
	if !strings.Contains(raw, "${") {
		return nil
	}
	u, _ := ParseURL(raw)
	return u.sources
}

// StripURL returns a URL without its expressions. A malformed one is returned unchanged.
func StripURL(raw string) string {
	u, err := ParseURL(raw)
	if err != nil {
		return raw
	}
	return u.With("")
}

// With returns the URL with the same text in the place of each expression.
func (u URL) With(text string) string { return u.origin + strings.Join(u.literals, text) }

// Fill returns the URL with the secret, and with the escaped value of each expression, by its source. No
// value changes the host, or the number of path segments or query parameters. Errors contain no value.
func (u URL) Fill(values map[string]string, secret string) (string, error) {
	var rest strings.Builder
	starts := make([]int, 0, len(u.sources))
	size := len(u.With(""))
	for i, literal := range u.literals {
		// If one byte of a path needs an escape, net/url encodes the whole path again, and turns %2F into a slash.
		rest.WriteString(escape(strings.ReplaceAll(literal, redact.Placeholder, secret), unreserved+reserved+"%"))
		if i == len(u.sources) {
			break
		}
		value, ok := values[u.sources[i]]
		if !ok {
			return "", fmt.Errorf("${%s} has no value", u.sources[i])
		}
		value = escape(value, unreserved)
		if size += len(value); size > URLMaxBytes {
			return "", fmt.Errorf("${%s} makes the URL longer than %d bytes: send that value in the body", u.sources[i], URLMaxBytes)
		}
		starts = append(starts, rest.Len())
		rest.WriteString(value)
	}
	for i, start := range starts {
		if err := checkPlace(rest.String(), start); err != nil {
			return "", fmt.Errorf("${%s} %w", u.sources[i], err)
		}
	}
	return u.origin + rest.String(), nil
}

// checkPlace returns an error if a server would drop the path segment or the query parameter at an offset.
// target begins with a slash or a question mark.
func checkPlace(target string, offset int) error {
	path, query, _ := strings.Cut(target, "?")
	if offset > len(path) {
		if name, _, _ := strings.Cut(partAt(query, offset-len(path)-1, "&"), "="); name == "" {
			return errors.New("is empty, which leaves a query parameter without a name")
		}
		return nil
	}
	switch segment, err := url.PathUnescape(partAt(path, offset, "/")); {
	case err != nil:
		return errors.New("is in a path segment with an incomplete % escape")
	case segment == "":
		return errors.New("is empty, which leaves an empty path segment")
	case segment == "." || segment == "..":
		return errors.New(`turns a path segment into "." or ".."`)
	}
	return nil
}

// partAt returns the text between the two separators around an offset.
func partAt(text string, offset int, separator string) string {
	part, _, _ := strings.Cut(text[strings.LastIndex(text[:offset], separator)+1:], separator)
	return part
}

// The characters of RFC 3986, section 2.
const (
	unreserved = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~"
	reserved   = ":/?#[]@!$&'()*+,;="
)

// escape percent-encodes each byte that is not in keep.
func escape(text, keep string) string {
	var out strings.Builder
	for _, c := range []byte(text) {
		if strings.IndexByte(keep, c) >= 0 {
			out.WriteByte(c)
		} else {
			fmt.Fprintf(&out, "%%%02X", c)
		}
	}
	return out.String()
}
