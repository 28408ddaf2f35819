package botcheck

import (
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/triggerd/triggerd/pkg/tracker"
)

const (
	// URLMaxBytes is the longest URL that a bot may have.
	URLMaxBytes = 2048

	hostMaxBytes = 253 // of a DNS name
)

// CheckURL returns an error unless raw can be a bot's URL: absolute, http or https,
// with a host, without user name, password and fragment, and at most 2048 bytes long.
// ${secret} may stand in its path and query.
// The error is a *tracker.FieldError for "url", and does not contain the URL.
func CheckURL(raw string) error {
	_, err := ParseURL(raw)
	return err
}

// ParseURL is CheckURL, and returns the URL. It does not return url.Parse's error,
// because that contains the URL.
func ParseURL(raw string) (*url.URL, error) {
	refuse := func(want string, args ...any) (*url.URL, error) { return nil, tracker.Fieldf("url", want, args...) }
	if raw == "" {
		return refuse("is required")
	}
	if len(raw) > URLMaxBytes {
		return refuse("must have at most %d bytes", URLMaxBytes)
	}
	if !utf8.ValidString(raw) || strings.ContainsFunc(raw, func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) }) {
		return refuse("must be UTF-8 without spaces or control characters")
	}
	if strings.Contains(strings.ReplaceAll(raw, secretMark, ""), "${") {
		return refuse("may contain no placeholder other than %s", secretMark)
	}
	u, err := url.Parse(raw)
	if err != nil || (u.Scheme != "http" && u.Scheme != "https") || u.Opaque != "" {
		return refuse("must be an absolute http:// or https:// URL")
	}
	if u.User != nil {
		return refuse("must not contain a user name or password: a header can send them as the bot's secret")
	}
	if strings.Contains(raw, "#") {
		return refuse("must not have a fragment (#…)")
	}
	if !hostValid(u.Hostname()) {
		return refuse("must have a host: a DNS name or an IP address")
	}
	if strings.HasSuffix(u.Host, ":") {
		return refuse("must have a port after the colon")
	}
	if port := u.Port(); port != "" {
		if n, err := strconv.Atoi(port); err != nil || n < 1 || n > 65535 {
			return refuse("must have a port from 1 to 65535")
		}
	}
	return u, nil
}

func hostValid(host string) bool {
	if host == "" || len(host) > hostMaxBytes {
		return false
	}
	if _, err := netip.ParseAddr(host); err == nil {
		return true
	}
	return !strings.ContainsFunc(host, func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !unicode.IsMark(r) && !strings.ContainsRune("-_.", r)
	})
}
