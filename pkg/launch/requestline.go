package launch

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/placeholder"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Methods returns the methods that an HTTP bot may have. The first is the default.
func Methods() []string {
	return []string{http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete, http.MethodGet}
}

// checkRequestLine returns what is wrong with the method and the URL of an HTTP bot.
func checkRequestLine(s *trigger.BotSpec) (found []error) {
	if !slices.Contains(Methods(), s.MethodOf()) {
		found = append(found, tracker.Fieldf("method", "must be one of %s", strings.Join(Methods(), ", ")))
	}
	if err := checkURLTemplate(s.URL, []byte(secretMark)); err != nil {
		found = append(found, err)
	}
	if s.Reports && !s.SendsBody() && !strings.Contains(s.URL, "report_url") {
		found = append(found, tracker.Fieldf("reports", "needs ${report_url} in the url or in a body, because %s sends no body by default", s.MethodOf()))
	}
	return found
}

// checkURLTemplate is CheckURL for a URL that may have expressions, with a secret in it.
func checkURLTemplate(raw string, secret []byte) error {
	if len(raw) > urlMaxBytes {
		return CheckURL(raw)
	}
	template, err := placeholder.ParseURL(raw)
	if err != nil {
		return tracker.Fieldf("url", "%s", err)
	}
	// x is no hexadecimal digit, so a path in which a value would complete a % escape is rejected.
	return CheckURL(withSecret(template.With("x"), secret))
}

// launchURL returns the URL to which a launch is sent. Its errors contain neither the URL nor a value.
func launchURL(r *trigger.LaunchRequest) (*url.URL, error) {
	if len(placeholder.InURL(r.Bot.URL)) == 0 {
		return parseURL(withSecret(r.Bot.URL, r.Secret))
	}
	if err := checkURLTemplate(r.Bot.URL, r.Secret); err != nil {
		return nil, err
	}
	template, _ := placeholder.ParseURL(r.Bot.URL) // it was just checked
	filled, err := template.Fill(r.URLValues.ByExpression(), string(r.Secret))
	if err != nil {
		return nil, fmt.Errorf("url: %w", err)
	}
	u, err := url.Parse(filled)
	if err != nil {
		return nil, tracker.Fieldf("url", "is not valid with this launch's values")
	}
	return u, nil
}
