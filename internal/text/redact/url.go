package redact

import (
	"net/url"
	"regexp"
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

// userinfo matches the credentials of a URI, even if they contain characters that should be escaped.
var userinfo = regexp.MustCompile(`//[^\s"]*@`)

// URI is Secrets for the error of a parser or a driver, which may repeat any part of a connection
// string, valid or not. uri is that string, if it is known. Its password is masked however short it is.
func URI(text, uri string) string {
	_, rest, _ := strings.Cut(uri, "://")
	credentials := rest[:max(0, strings.LastIndex(rest, "@"))]
	_, password, _ := strings.Cut(credentials, ":")
	plain, _ := url.PathUnescape(password)
	for _, secret := range []string{uri, credentials, password, plain} {
		if secret != "" {
			text = strings.ReplaceAll(text, secret, Mask)
		}
	}
	return Secrets(userinfo.ReplaceAllString(text, "//"+Mask+"@"))
}
