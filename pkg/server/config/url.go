package config

import (
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/placeholder"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// hiddenRest stands for what follows the host of a bot's URL where the URL is
// shown: people put tokens there (docs/http-bots.md).
const hiddenRest = "/***"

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
	hasToken := len(redact.InURL(placeholder.StripURL(url))) > 0 || redact.HasKnownToken(strings.Join(placeholder.InURL(url), " "))
	if (short || strings.Contains(url, redact.Placeholder) || isPlainTemplate(url)) && !hasToken {
		return url
	}
	return scheme + "://" + rest[:at] + hiddenRest
}

// isPlainTemplate reports whether a URL has expressions, and no long fixed part: a whole path, a segment or a value.
// Adding ?title=${card.title} to a private address must not reveal it.
func isPlainTemplate(url string) bool {
	if len(placeholder.InURL(url)) == 0 {
		return false
	}
	const mark = "\x00"
	template, _ := placeholder.ParseURL(url) // InURL has parsed it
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

// ShowBot returns a bot's spec without what may be secret in its URLs.
func ShowBot(spec trigger.BotSpec) trigger.BotSpec {
	spec.URL, spec.StopURL = ShowURL(spec.URL), ShowURL(spec.StopURL)
	spec.ToShown()
	return spec
}

// keepURLs puts the stored URLs in the places where a spec has their shown form. Its errors are
// *tracker.FieldErrors.
func keepURLs(was, is *trigger.BotSpec) (errs []error) {
	for _, u := range []struct {
		field  string
		stored string
		given  *string
	}{{"url", was.URL, &is.URL}, {"stop_url", was.StopURL, &is.StopURL}} {
		url, err := keepURL(u.field, u.stored, *u.given)
		if err != nil {
			errs = append(errs, err)
		}
		*u.given = url
	}
	return errs
}

// HidesURL reports whether a URL that is shown is not the whole one.
func HidesURL(shown string) bool { return strings.HasSuffix(shown, hiddenRest) }

// keepURL returns the URL to store for a bot. If given is the shown form of the stored URL, the
// stored one stays. If it hides anything else, the error is a *tracker.FieldError.
func keepURL(field, stored, given string) (string, error) {
	switch {
	case !HidesURL(given):
		return given, nil
	case stored != "" && given == ShowURL(stored):
		return stored, nil
	}
	return "", tracker.Fieldf(field, "must be the full URL: %s can be used only with the bot's current URL", hiddenRest)
}
