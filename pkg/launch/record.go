package launch

import (
	"bytes"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/rule/botcheck"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/placeholder"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// These limit the record of one request.
const (
	recordedRequestBytes  = 4 << 10
	recordedResponseBytes = 2 << 10
	recordedHeaderBytes   = 2 << 10
)

// record returns the record of a request that had the given header, without its time (W38, recorded requests).
func record(r *trigger.LaunchRequest, header http.Header, got *delivery, took time.Duration) *trigger.Exchange {
	secrets := slices.Concat(secretsOf(r), signaturesIn(header), reportCodes(r))
	shownURL := placeholder.ShowURL(r.Bot.URL)
	x := &trigger.Exchange{
		Attempt: r.Attempt, Generation: r.Generation, BotID: r.BotID, Accepted: got.failed == nil, TookMS: took.Milliseconds(),
		Method: r.Bot.MethodOf(), URL: recordedURL(shownURL, r.URLValues, secrets), Headers: recordedHeaders(r.Bot.Headers, secrets),
		CustomBody: r.Bot.Body != "" || r.Bot.KindOf() == trigger.BotSlack, Status: got.status,
	}
	if r.Bot.SendsBody() && (x.CustomBody || !x.Accepted) {
		x.Request, x.RequestCut = redact.Body(r.Body, recordedRequestBytes, secrets...)
	}
	if shownURL != r.Bot.URL {
		secrets = append(secrets, hiddenInURL(&r.Bot)...)
	}
	response := got.body
	if got.broken { // its last word may be a part of a secret
		response = response[:bytes.LastIndexAny(response, " \n\"")+1]
	}
	x.Response, x.ResponseCut = redact.Body(response, recordedResponseBytes, secrets...)
	x.ResponseCut = x.ResponseCut || got.broken
	return x
}

// Addressed returns the part of a record that an HTTP bot's settings decide: the method, the URL and the headers.
func Addressed(bot *trigger.BotSpec, values trigger.URLValues) *trigger.Exchange {
	return &trigger.Exchange{
		Method: bot.MethodOf(), URL: recordedURL(placeholder.ShowURL(bot.URL), values, nil), Headers: recordedHeaders(bot.Headers, nil),
		CustomBody: bot.Body != "",
	}
}

// hiddenInURL returns what a response must not repeat of a URL that is shown only up to its host.
func hiddenInURL(bot *trigger.BotSpec) []string {
	parts := wordsInURL(bot)
	if u, err := url.Parse(placeholder.StripURL(bot.URL)); err == nil {
		parts = append(parts, u.Path, u.RawQuery)
	}
	return parts
}

// signaturesIn returns a request's signatures, without their versions.
func signaturesIn(header http.Header) (signatures []string) {
	for field := range strings.FieldsSeq(header.Get(HeaderWebhookSignature)) {
		_, signature, _ := strings.Cut(field, ",")
		signatures = append(signatures, strings.TrimRight(signature, "="))
	}
	return signatures
}

// reportCodesMax bounds the work for a card whose text imitates report URLs. Further ones are masked by their form.
const reportCodesMax = 8

// reportURL matches the path and the query of a report URL. The groups are its codes.
var reportURL = lazyregexp.MustCompile(trigger.ReportPath + `[\w-]+/\d+/[\w~-]+/\d+/([\w-]+)(?:\?claim=([\w.:-]+))?`)

// reportCodes returns the secret parts of the report URL in a launch's body or URL.
func reportCodes(r *trigger.LaunchRequest) (codes []string) {
	texts := []string{r.Body}
	for _, v := range r.URLValues {
		texts = append(texts, v.Value)
	}
	for _, text := range texts {
		for _, m := range reportURL.FindAllStringSubmatch(text, reportCodesMax) {
			codes = append(codes, m[1:]...)
		}
	}
	return codes
}

// recordedURL returns a bot's shown URL with the masked values of a launch.
func recordedURL(shown string, values trigger.URLValues, secrets []string) string {
	if len(values) == 0 {
		return shown
	}
	template, err := placeholder.ParseURL(shown)
	if err != nil {
		return shown
	}
	byExpression := values.ByExpression()
	for expression := range byExpression {
		if strings.Contains(expression, "report_url") {
			byExpression[expression] = "hidden"
		}
	}
	filled, err := template.Fill(byExpression, redact.Mask)
	if err != nil {
		return shown
	}
	return tracker.Clip(redact.Secrets(filled, secrets...), botcheck.URLMaxBytes)
}

// recordedHeaders returns those of a bot's custom headers that have no secret, as far as they fit.
func recordedHeaders(headers map[string]string, secrets []string) map[string]string {
	if len(headers) == 0 {
		return nil
	}
	kept := map[string]string{}
	room := recordedHeaderBytes
	for _, name := range slices.Sorted(maps.Keys(headers)) {
		value := headers[name]
		if size := len(name) + len(value); size <= room && !botcheck.HasSecret(value) {
			kept[name] = redact.Secrets(value, secrets...)
			room -= size
		}
	}
	return kept
}
