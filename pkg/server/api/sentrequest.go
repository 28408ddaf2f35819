package api

import (
	"context"
	"encoding/json"
	"errors"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/text/placeholder"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/server/config"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// SentRequest is a launch as its bot got it. It lacks what is secret: the signature, headers with the
// bot's secret, and the URL to which the bot reports.
type SentRequest struct {
	Method  string            `json:"method,omitempty" doc:"absent for POST"`
	URL     string            `json:"url,omitempty" doc:"the bot's url; absent if the bot fetches its launches"`
	Headers map[string]string `json:"headers,omitempty"`
	Body    string            `json:"body"`
}

// sentURL returns a bot's shown URL with the values of a launch, or unchanged if the launch has none for it.
func sentURL(shown string, stored trigger.URLValues) string {
	template, err := placeholder.ParseURL(shown)
	if err != nil || len(stored) == 0 {
		return shown
	}
	values := stored.ByExpression()
	for source := range values {
		if strings.Contains(source, "report_url") {
			values[source] = "hidden"
		}
	}
	filled, err := template.Fill(values, redact.Mask)
	if err != nil {
		return shown
	}
	return filled
}

// sentRequest returns the latest request of a launch; nil if there was none, or if it had another
// body than triggerd's own: what a bot's template makes may contain secrets.
func (a *API) sentRequest(ctx context.Context, row *trigger.Effect) (*SentRequest, error) {
	text := row.Rendered
	if text == "" && row.Plan != nil {
		text = row.Plan.Body
	}
	if text == "" || row.Attempts == 0 {
		return nil, nil
	}
	bot, err := a.Store.Bots().Get(ctx, row.TenantID, row.BotID)
	if errors.Is(err, tracker.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	kind := bot.KindOf()
	body := trigger.LaunchBody{}
	_ = json.Unmarshal([]byte(text), &body)
	if bot.Body != "" || kind != trigger.BotHTTP && kind != trigger.BotPull && kind != trigger.BotAMQP || body.EffectID != row.ID {
		return nil, nil
	}
	body.ReportURL = ""
	if text, err = body.JSON(); err != nil {
		return nil, err
	}
	out := &SentRequest{Body: text}
	if kind != trigger.BotHTTP {
		return out, nil
	}
	shown := config.ShowBot(bot.BotSpec)
	out.Method = shown.Method
	out.URL = sentURL(shown.URL, row.URLValues)
	out.Headers = map[string]string{
		"Content-Type": "application/json", launch.HeaderIdempotencyKey: row.IdempotencyKey(), launch.HeaderAttempt: strconv.Itoa(row.Attempts),
		launch.HeaderGeneration: strconv.Itoa(row.Generation),
	}
	if !bot.SendsBody() {
		out.Body = ""
		delete(out.Headers, "Content-Type")
	}
	for name, value := range bot.Headers {
		if !strings.Contains(value, "${") {
			out.Headers[name] = value
		}
	}
	return out, nil
}
