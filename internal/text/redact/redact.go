// Package redact defines what is secret. It masks secrets in text that is stored or shown, and
// recognizes them in settings, where they don't belong.
package redact

import (
	"net/url"
	"strings"
	"unicode"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// maxBytes is how much of a text is kept.
const maxBytes = 200

// word matches long words of the characters that tokens have.
var word = lazyregexp.MustCompile(`[A-Za-z0-9+/=_.~-]{16,}`)

// isToken reports whether a word may be a secret.
func isToken(word string) bool { return len(word) >= 32 || strings.ContainsAny(word, "0123456789") }

// Line returns a text as one short line without control characters, and with *** for the
// secrets and for what looks like one.
func Line(text string, secrets ...string) string {
	text = Secrets(OneLine(text), secrets...)
	text = word.ReplaceAllStringFunc(text, func(word string) string {
		if isToken(word) {
			return Mask
		}
		return word
	})
	return tracker.Clip(text, maxBytes)
}

// These match the names under which secrets are usually passed. They differ because conventions do:
// the parameter "key" is a credential, and the header X-Partition-Key is not.
var (
	secretParameter = lazyregexp.MustCompile(`(?i)(token|secret|password|signature|api_?key)$|^(key|sig|code|auth)$`)
	secretHeader    = lazyregexp.MustCompile(`(?i)(authorization|cookie|token|secret|password|(api|auth|access)[_-]?key)$`)
)

// IsSecretHeader reports whether the value of an HTTP header with this name is a credential.
func IsSecretHeader(name string) bool { return secretHeader.MatchString(name) }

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
var userinfo = lazyregexp.MustCompile(`//[^\s"]*@`)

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

var (
	// lineStart matches the sequence that moves the cursor to the first column, like \r.
	lineStart = lazyregexp.MustCompile(`\x1b\[[01]?G`)
	// sequence matches an escape sequence of ECMA-48: a control sequence, a control string such as a
	// window title or a hyperlink, or a short escape.
	sequence = lazyregexp.MustCompile(`\x1b(?:\[[0-?]*[ -/]*[@-~]|[\]PX^_][^\a\x1b\n]*(?:\a|\x1b\\)?|[ -/]*[0-~])`)
)

// Terminal returns a program's output as plain lines. It removes escape sequences and the parts of
// a line that a carriage return overwrites, and replaces other control characters with spaces.
func Terminal(text string) string {
	text = strings.ToValidUTF8(text, "")
	text = lineStart.ReplaceAllString(text, "\r")
	lines := strings.Split(sequence.ReplaceAllString(text, ""), "\n")
	for i, line := range lines {
		line = strings.TrimRight(line, "\r")
		lines[i] = strings.Map(func(r rune) rune {
			if r == '\t' || tracker.IsText(r) {
				return r
			}
			return ' '
		}, line[strings.LastIndexByte(line, '\r')+1:])
	}
	return strings.Join(lines, "\n")
}

// Controls returns a text that the API accepts as a body or a comment. One with control characters other
// than line breaks and tabs is taken for a program's output, as by Terminal. Any other stays unchanged.
func Controls(text string) string {
	if strings.ContainsFunc(text, func(r rune) bool { return unicode.IsControl(r) && !strings.ContainsRune("\n\r\t", r) }) {
		return Terminal(text)
	}
	return text
}

// OneLine returns a text on one line, without control characters.
func OneLine(text string) string { return strings.Join(strings.Fields(Terminal(text)), " ") }
