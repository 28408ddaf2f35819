package webhook

import (
	"cmp"
	"encoding/json"
	"errors"
	"net/url"
	"slices"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// slackRequest is a slash command, or a request of the Events API.
type slackRequest struct {
	Command   string `json:"command"`
	TriggerID string `json:"trigger_id"`
	UserID    string `json:"user_id"`

	Type      string `json:"type"`
	Challenge string `json:"challenge"`
	EventID   string `json:"event_id"`
	External  bool   `json:"is_ext_shared_channel"`
	Event     struct {
		Type     string `json:"type"`
		Subtype  string `json:"subtype"`
		User     string `json:"user"`
		BotID    string `json:"bot_id"`
		Channel  string `json:"channel"`
		TS       string `json:"ts"`
		ThreadTS string `json:"thread_ts"`
		Text     string `json:"text"`
	} `json:"event"`
}

// parseSlack fills a delivery, whose event has the request's body, with what Slack's request stands for.
func parseSlack(hook *trigger.Hook, d *provider.Delivery) (err error) {
	c := d.Custom
	if c.Event.Data, err = slackData(c.Event.Data); err != nil {
		return errors.New("the body must be a JSON object or a form, as Slack sends them")
	}
	var r slackRequest
	_ = json.Unmarshal(c.Event.Data, &r) // in some events, user or channel is an object, and stays empty here
	e := &r.Event
	if user := cmp.Or(r.UserID, e.User); user != "" {
		c.Actor = tracker.Actor{Kind: tracker.ActorHuman, ID: tracker.Clip(user, tracker.AssigneeMaxBytes), Via: c.Actor.Via}
	}
	c.Event.ID = cmp.Or(r.EventID, r.TriggerID, c.Event.ID)
	switch {
	case r.Command != "":
		c.Event.Kind = "slack.command"
		d.Response = commandReply("Received.")
	case r.Type == "url_verification":
		d.Ignored = "Slack checked the URL"
		d.Response, err = json.Marshal(map[string]string{"challenge": r.Challenge})
	case r.Type == "app_rate_limited":
		d.Ignored = "Slack is dropping events, because the app receives too many"
	case r.Type != "event_callback":
		d.Ignored = "it is neither a slash command nor an event"
	case e.BotID != "" || e.Subtype == "bot_message":
		d.Ignored = "a bot wrote the message" // its reply would otherwise launch it again
	case r.External:
		d.Ignored = "the channel is shared with another organization"
	default:
		c.Event.Kind = tracker.Kind("slack." + e.Type)
		c.OnlyIfWanted = e.Type != "app_mention" && !hook.IncludeRestricted // the channel may be private
		// Slack sends a mention again when its message is edited. It then has to find the card that it has created.
		if e.ThreadTS != "" || e.Type == "app_mention" {
			c.Event.Card = "slack:" + e.Channel + "/" + cmp.Or(e.ThreadTS, e.TS)
		}
		// A reply that mentions the app also arrives as app_mention. Other subtypes are edits and notices.
		isReply := e.Type == "message" && e.ThreadTS != "" && slices.Contains([]string{"", "thread_broadcast", "file_share"}, e.Subtype)
		if hook.SyncsComments() && isReply {
			c.Comment = e.Text
		}
	}
	return err
}

// commandReply returns the response to a slash command, which only its sender sees.
func commandReply(text string) []byte {
	return []byte(`{"response_type":"ephemeral","text":` + string(encode(text)) + `}`)
}

// slackData returns a form or a JSON object as JSON, without Slack's tokens and with its text in Markdown.
func slackData(body []byte) (json.RawMessage, error) {
	fields := make(map[string]json.RawMessage)
	if json.Valid(body) {
		if err := json.Unmarshal(body, &fields); err != nil {
			return nil, err
		}
	} else {
		form, err := url.ParseQuery(string(body))
		if err != nil {
			return nil, err
		}
		for name := range form {
			fields[name] = encode(form.Get(name))
		}
	}
	clean(fields, "")
	var event map[string]json.RawMessage
	if json.Unmarshal(fields["event"], &event) == nil {
		clean(event, appUser(fields["authorizations"], event))
		fields["event"] = encode(event)
	}
	return encode(fields), nil
}

var leadingMention = lazyregexp.MustCompile(`^<@([^<>|]+)`)

// appUser returns the id of the app's own user; "" if it is unknown. If the request does not name it, it
// is taken to be the user whom the text mentions first.
func appUser(authorizations json.RawMessage, event map[string]json.RawMessage) string {
	var installations []struct {
		UserID string `json:"user_id"`
		IsBot  bool   `json:"is_bot"`
	}
	_ = json.Unmarshal(authorizations, &installations) // there are none if they are missing
	for _, in := range installations {
		if in.IsBot {
			return in.UserID
		}
	}
	var text string
	_ = json.Unmarshal(event["text"], &text) // not every event has one
	if m := leadingMention.FindStringSubmatch(text); m != nil && (len(installations) == 0 || string(event["type"]) == `"app_mention"`) {
		return m[1]
	}
	return ""
}

// clean removes the tokens of an object, converts its text to Markdown, and adds it as plain_text.
func clean(fields map[string]json.RawMessage, app string) {
	delete(fields, "token")
	delete(fields, "bot_access_token")
	var text string
	if json.Unmarshal(fields["text"], &text) == nil {
		text = withoutMention(redact.Controls(text), app)
		fields["text"] = encode(markdown.convert(text))
		fields["plain_text"] = encode(plain.convert(text))
	}
}

func encode[T string | map[string]json.RawMessage](value T) json.RawMessage {
	text, _ := trigger.EncodeJSON(value) // strings and valid JSON always encode
	return json.RawMessage(text)
}
