package botcheck

import (
	"net/http"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/model/botanswer"
	"github.com/triggerd/triggerd/internal/text/fieldpath"
	"github.com/triggerd/triggerd/internal/text/placeholder"
	"github.com/triggerd/triggerd/internal/text/rate"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// checkHTTP returns what is wrong with a bot of the kind http.
func checkHTTP(s *trigger.BotSpec) []error {
	if s.Handler {
		return checkHandler(s)
	}
	found := append(checkHeaders(s.Headers), checkRequestLine(s)...)
	if s.StopURL != "" && CheckURL(s.StopURL) != nil {
		found = append(found, tracker.Fieldf("stop_url", "must be an http:// or https:// URL, like url, but without expressions"))
	}
	found = append(found, checkBody(s)...)
	found = append(found, checkNames(s)...)
	found = append(found, checkStatuses(&s.Answer)...)
	if _, err := rate.Parse(s.Rate); err != nil {
		found = append(found, tracker.Fieldf("rate", "%v", err))
	}
	if HasSecret(s.StopURL) && !SendsSecret(s) {
		found = append(found, tracker.Fieldf("stop_url", "%s is allowed here only if the url or a header also uses it: otherwise the secret is the signing key", secretMark))
	}
	return found
}

func checkStatuses(a *trigger.BotAnswer) (found []error) {
	for i, status := range a.FurtherStatuses() {
		if !botanswer.CanList(status) {
			found = append(found, tracker.Fieldf(fieldpath.Index("answer.statuses", i), "must be %s. 2xx always counts", botanswer.Listable))
		}
	}
	return found
}

func checkNames(s *trigger.BotSpec) []error {
	switch {
	case s.Names && s.Body != "":
		return []error{tracker.Fieldf("names", "is only for the default body: a custom body has variables for names, such as ${card.display_name}")}
	case s.Names && !s.SendsBody():
		return []error{tracker.Fieldf("names", "is only for the default body, which %s does not send", s.MethodOf())}
	}
	return nil
}

func checkBody(s *trigger.BotSpec) []error {
	if !redact.HasKnownToken(string(s.Body)) {
		return nil
	}
	return []error{tracker.Fieldf("body", "a credential is not allowed here, because this field is shown: store it as the bot's secret, and write %s in a header or the url", secretMark)}
}

// Methods returns the methods that an HTTP bot may have. The first is the default.
func Methods() []string {
	return []string{http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete, http.MethodGet}
}

// checkRequestLine returns what is wrong with the method and the URL of an HTTP bot.
func checkRequestLine(s *trigger.BotSpec) (found []error) {
	if !slices.Contains(Methods(), s.MethodOf()) {
		found = append(found, tracker.Fieldf("method", "must be one of %s", strings.Join(Methods(), ", ")))
	}
	if err := CheckURLTemplate(s.URL, []byte(secretMark)); err != nil {
		found = append(found, err)
	}
	if s.Reports && !s.SendsBody() && !strings.Contains(s.URL, "report_url") {
		found = append(found, tracker.Fieldf("reports", "needs ${report_url} in the url or in a body, because %s sends no body by default", s.MethodOf()))
	}
	return found
}

// CheckURLTemplate is CheckURL for a URL that may have expressions, with a secret in it.
func CheckURLTemplate(raw string, secret []byte) error {
	if len(raw) > URLMaxBytes {
		return CheckURL(raw)
	}
	template, err := placeholder.ParseURL(raw)
	if err != nil {
		return tracker.Fieldf("url", "%s", err)
	}
	// x is no hexadecimal digit, so a path in which a value would complete a % escape is rejected.
	return CheckURL(WithSecret(template.With("x"), secret))
}
