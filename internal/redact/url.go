package redact

import (
	"net/url"
	"strings"
)

// Placeholder stands for a bot's secret in its URL and headers. It is no secret itself.
const Placeholder = "${secret}"

// InURL returns the parts of a configured URL that may be tokens: path segments and query
// parameters that are not made of words and numbers, and the values of parameters such as token.
// The URL is a secret if there are any. Pass them to Secrets as known values.
func InURL(raw string) (tokens []string) {
	u, err := url.Parse(strings.ReplaceAll(raw, Placeholder, ""))
	if err != nil {
		return []string{raw}
	}
	for segment := range strings.SplitSeq(u.Path, "/") {
		if mayBeToken(segment) {
			tokens = append(tokens, segment)
		}
	}
	for pair := range strings.SplitSeq(u.RawQuery, "&") {
		name, value, hasName := strings.Cut(pair, "=")
		if !hasName {
			value = name
		}
		if value != "" && (secretParameter.MatchString(name) || mayBeToken(value)) {
			tokens = append(tokens, value)
		}
	}
	return tokens
}

// mayBeToken reports whether a part of a URL is random, or too long for a name with a number in it.
func mayBeToken(part string) bool { return isRandom(part) || len(part) >= 24 && mixesDigits(part) }
