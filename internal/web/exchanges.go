package web

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/internal/text/shellword"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// recordedRequest is an exchange on a launch's page.
type recordedRequest struct {
	trigger.Exchange
	ID     string
	Latest bool
	Result state
	Bodies []wording.Fact
}

// requestsOf returns a launch's exchanges, the latest first.
func requestsOf(exchanges []trigger.Exchange) (out []recordedRequest) {
	for _, x := range slices.Backward(exchanges) {
		result := state{"failed", wording.ExchangeResult(&x)}
		if x.Accepted {
			result.Class = "done"
		}
		id := fmt.Sprintf("request-%d-%d", x.At.UnixMilli(), x.Attempt)
		out = append(out, recordedRequest{x, id, len(out) == 0, result, wording.ExchangeBodies(&x)})
	}
	return out
}

// summaryResponseBytes is how much of a response fits in a message.
const summaryResponseBytes = 400

// testSummary describes a test launch in one line. For a rejection, it quotes the response, which may name a field.
func testSummary(test *api.BotTest) string {
	shown := *test
	if x := test.Exchange; x != nil && !test.Accepted && x.Response != "" && !strings.HasPrefix(x.Response, "<") {
		shown.Answer = tracker.Clip(redact.OneLine(x.Response), summaryResponseBytes)
	}
	return shown.Text()
}

// testTranscript describes a test launch with its bodies.
func testTranscript(test *api.BotTest) string {
	parts := []string{test.Text()}
	if x := test.Exchange; x != nil {
		parts = append(parts, x.Method+" "+x.URL)
		for _, body := range wording.ExchangeBodies(x) {
			parts = append(parts, body.Name+":\n"+strings.TrimSpace(body.Text))
		}
	}
	return strings.Join(parts, "\n\n")
}

// readRecord sets a bot's `record`. The form sends an empty value beside the checkbox.
func readRecord(form url.Values, bot *trigger.BotSpec) {
	if form.Has("record") && slices.Contains(botInputs[bot.KindOf()], "record") {
		bot.Record = new(slices.Contains(form["record"], "on"))
	}
}

// requestText writes a request as HTTP has it.
func requestText(r *api.SentRequest) string {
	var b strings.Builder
	if u, err := url.Parse(r.URL); err == nil && r.URL != "" {
		fmt.Fprintf(&b, "%s %s\nHost: %s\n", cmp.Or(r.Method, http.MethodPost), cmp.Or(u.RequestURI(), "/"), u.Host)
		for _, name := range slices.Sorted(maps.Keys(r.Headers)) {
			fmt.Fprintf(&b, "%s: %s\n", name, r.Headers[name])
		}
		b.WriteString("\n")
	}
	return b.String() + wording.Indented(r.Body)
}

// curl returns a command that sends a request. The signature is missing: it needs the bot's secret.
func curl(r *api.SentRequest) string {
	if r.URL == "" {
		return ""
	}
	parts := []string{"curl -X " + cmp.Or(r.Method, http.MethodPost) + " " + shellword.Quote(r.URL)}
	for _, name := range slices.Sorted(maps.Keys(r.Headers)) {
		parts = append(parts, "-H "+shellword.Quote(name+": "+r.Headers[name]))
	}
	if r.Body != "" {
		parts = append(parts, "--data-binary "+shellword.Quote(r.Body))
	}
	return strings.Join(parts, " \\\n  ")
}
