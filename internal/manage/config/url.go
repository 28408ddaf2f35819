package config

import (
	"strings"

	"github.com/triggerd/triggerd/internal/text/placeholder"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ShowURL returns a bot's URL without what may be secret in it.
func ShowURL(url string) string { return placeholder.ShowURL(url) }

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
func HidesURL(shown string) bool { return strings.HasSuffix(shown, placeholder.HiddenRest) }

// keepURL returns the URL to store for a bot. If given is the shown form of the stored URL, the
// stored one stays. If it hides anything else, the error is a *tracker.FieldError.
func keepURL(field, stored, given string) (string, error) {
	switch {
	case !HidesURL(given):
		return given, nil
	case stored != "" && given == ShowURL(stored):
		return stored, nil
	}
	return "", tracker.Fieldf(field, "must be the full URL: %s can be used only with the bot's current URL", placeholder.HiddenRest)
}
