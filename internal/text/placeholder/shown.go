package placeholder

import (
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/redact"
)

// HiddenRest stands for what follows the host of a bot's URL where the URL is
// shown: people put tokens there (docs/http-bots.md).
const HiddenRest = "/***"

// pathShownBytes is the longest path that is shown if the URL may be the bot's only credential.
const pathShownBytes = 16

// ShowURL returns a bot's URL without what may be secret in it. A URL with a token is never shown
// whole. Without ${secret} in it, neither is one with a query or a long path, except as isPlainTemplate allows.
func ShowURL(url string) string {
	scheme, rest, _ := strings.Cut(url, "://")
	at := strings.IndexAny(rest, "/?")
	if at < 0 {
		return url
	}
	short := len(rest)-at <= pathShownBytes && !strings.Contains(rest, "?")
	hasToken := len(redact.InURL(StripURL(url))) > 0 || redact.HasKnownToken(strings.Join(InURL(url), " "))
	if (short || strings.Contains(url, redact.Placeholder) || isPlainTemplate(url)) && !hasToken {
		return url
	}
	return scheme + "://" + rest[:at] + HiddenRest
}

// isPlainTemplate reports whether a URL has expressions, and no long fixed part: a whole path, a segment or a value.
// Adding ?title=${card.title} to a private address must not reveal it.
func isPlainTemplate(url string) bool {
	if len(InURL(url)) == 0 {
		return false
	}
	const mark = "\x00"
	template, _ := ParseURL(url) // InURL has parsed it
	_, rest, _ := strings.Cut(template.With(mark), "://")
	path, query, _ := strings.Cut(rest[strings.IndexAny(rest, "/?"):], "?")
	parts := []string{path}
	if strings.Contains(path, mark) {
		parts = strings.Split(path, "/")
	}
	for pair := range strings.SplitSeq(query, "&") {
		parts = append(parts, pair[strings.Index(pair, "=")+1:])
	}
	return !slices.ContainsFunc(parts, func(part string) bool { return len(part) > pathShownBytes })
}
