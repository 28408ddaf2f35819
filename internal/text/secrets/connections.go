package secrets

import (
	"net/url"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/redact"
)

var (
	// connectionString matches the password in a list of settings, up to the next semicolon.
	connectionString = lazyregexp.MustCompile(`(?i)(?:^|[; ])(?:password|accountkey|sharedaccesskey)=("[^"]*"|'[^']*'|[^;\r\n]*)`)
	// nextSetting matches the rest of a list that has only spaces between its settings.
	nextSetting = lazyregexp.MustCompile(` +\w+=.*`)
	// queryPassword matches the password in the query of a URL, as JDBC has it.
	queryPassword = lazyregexp.MustCompile(`(?i)[?&]password=([^&\s]+)`)
	// userPassword matches the password before the host of a URL, with its escapes as they were written.
	userPassword = lazyregexp.MustCompile(`://[^/?#:]*:([^/?#]+)@`)
	// mysqlPassword matches the password in the notation of Go's driver for MySQL.
	mysqlPassword = lazyregexp.MustCompile(`^(?:mysql://)?[\w.-]+:(.+)@(?:tcp|unix)\(`)
)

// passwords returns those of a connection, such as a database's URL.
func passwords(value string) []string {
	found := groups(mysqlPassword, value)
	for _, setting := range groups(connectionString, value) {
		found = append(found, strings.Trim(nextSetting.ReplaceAllString(setting, ""), `"' `))
	}
	escaped := groups(queryPassword, value)
	if _, err := url.Parse(value); err == nil { // it rejects a placeholder such as <password>
		escaped = append(escaped, groups(userPassword, value)...)
	}
	for _, written := range escaped {
		decoded, _ := url.PathUnescape(written)
		found = append(found, written, decoded)
	}
	return found
}

// isPlainConnection reports whether a value is a connection whose password is no secret, as in most files for development.
func isPlainConnection(value string) bool {
	found := passwords(value)
	return len(found) > 0 && len(slices.DeleteFunc(found, isOrdinary)) == 0 && !redact.MayHoldToken(value)
}

// groups returns the first group of each match.
func groups(pattern *lazyregexp.Regexp, text string) (found []string) {
	for _, match := range pattern.FindAllStringSubmatch(text, -1) {
		found = append(found, match[1])
	}
	return found
}
