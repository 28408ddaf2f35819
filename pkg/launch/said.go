package launch

import (
	"bytes"
	"encoding/json"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/rule/botcheck"
	"github.com/triggerd/triggerd/internal/text/placeholder"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// said returns why a bot refused a launch, in its own words, or "". These are the text of a
// JSON error, or a plain text; a page for browsers has none.
func said(header http.Header, body []byte, r *trigger.LaunchRequest) string {
	text := ""
	var v any
	switch media, _, _ := mime.ParseMediaType(header.Get("Content-Type")); {
	case json.Unmarshal(body, &v) == nil: // whatever it is called
		text = reasonIn(v)
	case media == "text/plain", r.Bot.KindOf() == trigger.BotSlack && !bytes.Contains(body, []byte("<")): // Slack calls it HTML
		text = string(body)
	}
	return Excerpt(text, r)
}

// memberMessage returns the text with which an offered action blames the member's input, or "".
func memberMessage(status int, body []byte, r *trigger.LaunchRequest) string {
	rejectsInput := status == http.StatusNotFound || status == http.StatusUnprocessableEntity
	var response struct {
		MemberMessage string `json:"member_message"`
	}
	if !r.Bot.ForMembers || !rejectsInput || json.Unmarshal(body, &response) != nil {
		return ""
	}
	return strings.TrimSpace(Excerpt(response.MemberMessage, r))
}

// Excerpt returns the beginning of what a bot said in one line, without its secrets and what may be
// one. An answer can have them escaped, as JSON does, and JSON can stand in a text of JSON.
func Excerpt(text string, r *trigger.LaunchRequest) string {
	return redact.Line(text[:min(len(text), answerMaxBytes)], append(secretsOf(r), wordsInURL(&r.Bot)...)...)
}

// wordsInURL returns the parts of a URL in which even a word may be secret: a hidden query, and the path too if the
// URL is the bot's only credential.
func wordsInURL(bot *trigger.BotSpec) []string {
	u, err := url.Parse(placeholder.StripURL(bot.URL))
	if err != nil || (botcheck.SendsSecret(bot) && placeholder.ShowURL(bot.URL) == bot.URL) {
		return nil
	}
	var words []string
	if !botcheck.SendsSecret(bot) {
		words = slices.DeleteFunc(strings.Split(u.Path, "/"), func(segment string) bool { return len(segment) < 8 })
	}
	for _, values := range u.Query() {
		words = append(words, values...)
	}
	return append(words, u.RawQuery)
}

// secretsOf returns the bot's secrets, and the tokens in its URLs.
func secretsOf(r *trigger.LaunchRequest) []string {
	return slices.Concat([]string{string(r.Secret), string(r.NextSecret)}, redact.InURL(placeholder.StripURL(r.Bot.URL)), redact.InURL(r.Bot.StopURL))
}

// withoutSecrets removes secrets from what a bot's response says about its run. An id or a URL that
// has one is dropped, because it would not work when masked.
func withoutSecrets(run trigger.Report, r *trigger.LaunchRequest) trigger.Report {
	secrets := secretsOf(r)
	for _, field := range []*string{&run.RunID, &run.URL} {
		if redact.Secrets(*field, secrets...) != *field {
			*field = ""
		}
	}
	run.Text = trigger.CleanDetail(run.Text, secrets...)
	run.Work = run.Work.Masked(secrets...)
	return run
}

// reasonFields are where JSON errors have their text, in the order in which they are tried:
// RFC 9457 has detail and title, most APIs message or error.
var reasonFields = []string{"detail", "message", "error_description", "error", "reason", "title", "errors"}

// reasonIn returns the text of a JSON error, or "".
func reasonIn(v any) string {
	switch v := v.(type) {
	case string:
		return v
	case []any:
		if len(v) > 0 {
			return reasonIn(v[0])
		}
	case map[string]any:
		for _, name := range reasonFields {
			if text := reasonIn(v[name]); text != "" {
				return text
			}
		}
	}
	return ""
}
