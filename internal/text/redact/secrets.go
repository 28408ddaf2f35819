package redact

import (
	"encoding/base64"
	"html"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// Mask replaces a secret.
const Mask = "***"

// knownMinBytes is the length of the shortest known value that is masked. A shorter one would
// match too much ordinary text.
const knownMinBytes = 4

// tokenPrefixes begin the tokens of triggerd and of well-known services.
const tokenPrefixes = `trg_|whsec_|gh[a-z]_|github_pat_|glpat-|xox[a-z]-|xapp-|sk-|[sr]k_live_|npm_|AIza` //nolint:gosec // only prefixes

// prefixedToken matches such a token.
var prefixedToken = lazyregexp.MustCompile(`\b(?:` + tokenPrefixes + `)[\w-]{16,}`)

// tokenBeginnings has the beginning of each of tokenPrefixes, for hasAny.
const tokenBeginnings = "trg_|whsec_|gh|github_pat_|glpat-|xox|xapp-|sk-|sk_live_|rk_live_|npm_|AIza" //nolint:gosec // only prefixes

// shapes match secrets by their form. The first group is the secret. Each is a separate expression,
// because an alternation of all would rescan the text after every match.
var shapes = []struct {
	*lazyregexp.Regexp
	// random requires a secret that is not made of words, unlike the name trg_users_updated_at.
	random bool
	// anyOf has texts in lower case, separated by "|", of which each match has one. It saves trying the
	// expression on most texts.
	anyOf string
}{
	{lazyregexp.MustCompile(`(trg_[\w-]{43,})`), true, "trg_"}, // also in the middle of a word
	{lazyregexp.MustCompile(`(whsec_[A-Za-z0-9+/]{16,}=*)`), false, "whsec_"},
	{lazyregexp.MustCompile(`/r/[^/\s]+/\d+/[^/\s]+/\d+/([\w-]{16,})`), false, "/r/"}, // trigger.ReportLinks
	{lazyregexp.MustCompile(`/sign-in/([A-Z2-7]{26})`), false, "/sign-in/"},
	{lazyregexp.MustCompile(`\b(A[KS]IA[0-9A-Z]{16})\b`), false, "akia|asia"},
	{lazyregexp.MustCompile(`(eyJ[\w-]{8,}\.[\w-]{8,}\.[\w-]*)`), false, "eyj"}, // a JSON Web Token
	{lazyregexp.MustCompile(`(-----BEGIN [A-Z ]*PRIVATE KEY(?s:.*?)(?:-----END [A-Z ]*-----|$))`), false, "-----begin"},
	{lazyregexp.MustCompile(`hooks\.slack\.com/[a-z]+/([\w/]{20,})`), false, "hooks.slack"},
	{lazyregexp.MustCompile(`/webhooks/\d+/([\w-]{40,})`), false, "/webhooks/"}, // Discord
	{lazyregexp.MustCompile(`(?i)authorization["']?[:=] *["']?(?:bearer|basic|token) +([\w.~+/=-]{8,})`), false, "authorization"},
	{lazyregexp.MustCompile(`(?i)(?:bearer |(?:api[_-]?key|secret_?access_?key)["']? ?[:=] *["']?)([\w.~+/=-]{16,})`), true, "bearer |apikey|api_key|api-key|secret"},
	// These names are common in code, so the value must have three separate numbers.
	{lazyregexp.MustCompile(`(?i)(?:token|secret|passw(?:or)?d)(?:_?key)?["']? ?[:=] *["']?((?:[a-z_][a-z_+/=-]*)?(?:\d+[a-z_+/=-]+){2}\d[\w+/=-]*)`), true, "token|secret|passw"},
	{lazyregexp.MustCompile(`://([^\s/?#"@:]*:[^\s/?#"]+|[\w-]{20,})@`), false, "@"},
	{lazyregexp.MustCompile(`[?&](?:(?:access_|private_)?token|(?:client_)?secret|password|api_?key)=([\w.~+/=%-]+)`), false, "token=|secret=|password=|key="},
}

// Secrets returns the text with Mask in place of each secret, and otherwise unchanged. Secrets are:
//
//   - the known values, also in base64, or decoded from it;
//   - triggerd's credentials: API tokens, signing secrets, and the codes in report URLs and
//     sign-in links;
//   - tokens of well-known services, private keys, authorization headers, and credentials in URLs;
//   - generated values that are assigned to a name such as DEPLOY_TOKEN.
//
// They are also found if they are escaped for JSON, HTML or a URL, or interrupted by terminal colours.
// Mask a text before you cut it: a part of a secret may not be recognized. The time is linear in
// the length of the text.
func Secrets(text string, known ...string) string {
	if text == "" {
		return ""
	}
	return masked(text, locate(text, known, find))
}

// A finder calls found with the position of each secret in a text, given the encodings of the known ones. lower
// is the text after lowerASCII.
type finder func(text, lower string, values []string, found func(from, to int))

// locate reports for each byte of a text whether it belongs to a secret. It returns nil if none does.
func locate(text string, known []string, find finder) []bool {
	var values []string
	for _, secret := range known {
		values = append(values, encodings(secret)...)
	}
	var hidden []bool
	size := len(text)
	hide := func(from, to int) {
		if hidden == nil {
			hidden = make([]bool, size)
		}
		for i := from; i < to; i++ {
			hidden[i] = true
		}
	}
	for depth := 0; ; depth++ {
		find(text, lowerASCII(text), values, hide)
		findEncoded(text, known, hide)
		if depth == escapeDepth || !strings.ContainsAny(text, escapeStarts) {
			return hidden
		}
		plain, offsets := unescape(text)
		if plain == text {
			return hidden
		}
		hideEscaped := hide
		hide = func(from, to int) { hideEscaped(offsets[from], offsets[to]) }
		text = plain
	}
}

// masked returns a text with Mask in place of each run of hidden bytes.
func masked(text string, hidden []bool) string {
	if hidden == nil {
		return text
	}
	var out strings.Builder
	out.Grow(len(text))
	for from := 0; from < len(text); {
		n := slices.Index(hidden[from:len(text)], !hidden[from])
		if n < 0 {
			n = len(text) - from
		}
		if hidden[from] {
			out.WriteString(Mask)
		} else {
			out.WriteString(text[from : from+n])
		}
		from += n
	}
	return out.String()
}

// findPrefixed finds the tokens with one of tokenPrefixes.
func findPrefixed(text string, found func(from, to int)) {
	if !hasAny(text, tokenBeginnings) {
		return
	}
	for from, to := range wordsOf(text, 16, tokenBytes) {
		if word := text[from:to]; hasAny(word, tokenBeginnings) {
			if token := prefixedToken.FindString(word); isRandom(token) {
				found(to-len(token), to)
			}
		}
	}
}

// find is the finder of the values, of prefixed tokens and of the shapes.
func find(text, lower string, values []string, found func(from, to int)) {
	for _, value := range values {
		findValue(text, value, found)
	}
	findPrefixed(text, found)
	for _, shape := range shapes {
		if !hasAny(lower, shape.anyOf) {
			continue
		}
		for _, m := range shape.FindAllStringSubmatchIndex(text, -1) {
			if !shape.random || isRandom(text[m[2]:m[3]]) {
				found(m[2], m[3])
			}
		}
	}
}

// encodings returns the forms in which a program may repeat a secret. A secret in base64 may be a
// key, or a user name and password.
func encodings(secret string) []string {
	if len(secret) < knownMinBytes {
		return nil
	}
	key := strings.TrimPrefix(secret, "whsec_")
	plain := key
	if strings.ContainsAny(key, escapeStarts) {
		plain, _ = unescape(key)
	}
	forms := []string{secret, key, plain, url.QueryEscape(key)}
	for _, encoding := range []*base64.Encoding{base64.StdEncoding, base64.RawStdEncoding, base64.RawURLEncoding} {
		forms = append(forms, encoding.EncodeToString([]byte(secret)))
	}
	if decoded, err := base64.StdEncoding.DecodeString(key); err == nil {
		_, password, _ := strings.Cut(string(decoded), ":")
		forms = append(forms, string(decoded), password)
	}
	slices.Sort(forms)
	return slices.DeleteFunc(slices.Compact(forms), func(form string) bool { return len(form) < knownMinBytes })
}

// escape matches an escaped character of JSON at any depth of nesting, one of a URL or of HTML, or a colour.
var escape = lazyregexp.MustCompile(`^(?:\\+(?:u[0-9a-fA-F]{4}|[ -~])?|%[0-9a-fA-F]{2}|&#?\w{2,8};|\x1b\[[0-9;]*[mK])`)

const (
	// escapeStarts has the characters with which an escape begins.
	escapeStarts = "\\%&\x1b"
	// escapeDepth is how often a text may have been escaped, such as a URL in a URL in JSON.
	escapeDepth = 3
)

var controls = map[string]string{"n": "\n", "r": "\r", "t": "\t", "b": "\b", "f": "\f"}

// unescape returns the text without escapes, and for each byte of that, and for its end, the
// offset in the text.
func unescape(text string) (plain string, offsets []int) {
	var out strings.Builder
	offsets = make([]int, 0, len(text)+1)
	at := 0
	copyTo := func(end int) {
		for ; at < end; at++ {
			out.WriteByte(text[at])
			offsets = append(offsets, at)
		}
	}
	for {
		next := strings.IndexAny(text[at:], escapeStarts)
		if next < 0 {
			break
		}
		copyTo(at + next)
		match := escapeAt(text[at:])
		if match == "" {
			copyTo(at + 1)
			continue
		}
		value := escapeValue(match)
		out.WriteString(value)
		for range len(value) {
			offsets = append(offsets, at)
		}
		at += len(match)
	}
	copyTo(len(text))
	return out.String(), append(offsets, len(text))
}

// escapeAt returns the escape with which a text begins, or "".
func escapeAt(text string) string {
	const longest = 64 // apart from its backslashes. A match costs more in a longer text
	backslashes := len(text) - len(strings.TrimLeft(text, `\`))
	return escape.FindString(text[:min(len(text), backslashes+longest)])
}

// escapeValue returns what a match of escape stands for.
func escapeValue(match string) string {
	switch match[0] {
	case '%':
		value, _ := url.PathUnescape(match)
		return value
	case '&':
		return html.UnescapeString(match)
	case '\x1b':
		return ""
	}
	value := strings.TrimLeft(match, `\`)
	if len(value) > 1 {
		n, _ := strconv.ParseUint(value[1:], 16, 16)
		return string(rune(n))
	}
	if control, ok := controls[value]; ok {
		return control
	}
	return value
}

var (
	alphanumeric = lazyregexp.MustCompile(`[A-Za-z0-9]{8,}`)
	// name matches what people write: a word, words in camel case, or a number.
	name = lazyregexp.MustCompile(`^(?:[A-Z]?[a-z]{1,15}(?:[A-Z][a-z]{2,15})*\d{0,2}|[A-Z]{1,15}|\d+)$`)
)

// isRandom reports whether a text has a run of eight or more letters and digits that is no name.
func isRandom(text string) bool {
	return slices.ContainsFunc(alphanumeric.FindAllString(text, -1), func(run string) bool { return !name.MatchString(run) })
}

// mixesDigits reports whether a word has both digits and other characters.
func mixesDigits(word string) bool {
	return strings.ContainsAny(word, "0123456789") && strings.Trim(word, "0123456789") != ""
}

var (
	prefixedWord = lazyregexp.MustCompile(`\b(?:` + tokenPrefixes + `|eyJ|AKIA)[\w-]{8,}`)
	longWord     = lazyregexp.MustCompile(`[\w+/=]{24,}`)
)

// HasKnownToken reports whether a setting has a word that begins like the tokens of triggerd or of
// a well-known service. Unlike Secrets, it ignores URLs and headers, which a template may spell out.
func HasKnownToken(text string) bool {
	return slices.ContainsFunc(prefixedWord.FindAllString(text, -1), func(word string) bool { return mixesDigits(word) && isRandom(word) })
}

// MayHoldToken is HasKnownToken for a short setting, in which any long word with digits is suspect.
func MayHoldToken(text string) bool {
	return HasKnownToken(text) || slices.ContainsFunc(longWord.FindAllString(text, -1), mixesDigits)
}
