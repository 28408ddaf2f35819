package botcheck

import (
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// headerValueMaxBytes is the longest value of a bot's own header.
const headerValueMaxBytes = 4096

var (
	headerName  = lazyregexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_-]{0,99}$`)
	headerValue = lazyregexp.MustCompile(`^[!-~]([ -~]*[!-~])?$`)

	// setHeaders are the names that triggerd or its HTTP client sets. Accept and Content-Type
	// are not among them, because services want their own.
	setHeaders = lazyregexp.MustCompile(`(?i)^(webhook-.*|triggerd-.*|proxy-.*|idempotency-key|traceparent|user-agent|host|content-length|transfer-encoding|accept-encoding|connection|keep-alive|te|trailer|upgrade|expect)$`)
)

// isCredential reports whether a header's value may be a credential in clear.
func isCredential(name, value string) bool {
	rest := strings.ReplaceAll(value, secretMark, "")
	if redact.IsSecretHeader(name) {
		return rest == value
	}
	return redact.MayHoldToken(rest)
}

// checkHeaders returns what is wrong with a bot's own headers. The errors contain no value, and
// only names that can be one.
func checkHeaders(headers map[string]string) (found []error) {
	seen := make(map[string]bool)
	for _, name := range slices.Sorted(maps.Keys(headers)) {
		if !headerName.MatchString(name) {
			found = append(found, tracker.Fieldf("headers", "names may contain only letters, digits, hyphens and underscores"))
			continue
		}
		refuse := func(want string, args ...any) { found = append(found, tracker.Fieldf("headers."+name, want, args...)) }
		value, canonical := headers[name], http.CanonicalHeaderKey(name)
		switch {
		case seen[canonical]:
			refuse("is given twice")
		case setHeaders.MatchString(name):
			refuse("is set by triggerd")
		case len(value) > headerValueMaxBytes:
			refuse("must have at most %d bytes", headerValueMaxBytes)
		case !headerValue.MatchString(value):
			refuse("must be one line of printable ASCII, without spaces around it")
		case strings.Contains(strings.ReplaceAll(value, secretMark, ""), "${"):
			refuse("may contain no placeholder other than %s: put expressions in the url or the body", secretMark)
		case isCredential(name, value):
			refuse("a credential is not allowed here: store it as the bot's secret, and write %s in its place", secretMark)
		}
		seen[canonical] = true
	}
	return found
}
