package launch

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"strings"

	"github.com/triggerd/triggerd/internal/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// slackMaxRunes is how long Slack wants a text to be at most
// (https://docs.slack.dev/reference/methods/chat.postMessage).
const slackMaxRunes = 4000

// slack sends messages to a channel of Slack, by an incoming webhook. A second message does no
// harm, so it needs no check for repeated ones.
type slack struct{ *HTTP }

// Launch implements trigger.Launcher. The message is made of the launch's body, so that each
// attempt sends the same (W12, same key, same bytes).
func (s slack) Launch(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	var body trigger.LaunchBody
	if err := json.Unmarshal([]byte(r.Body), &body); err != nil {
		return trigger.Launched{}, &trigger.LaunchError{Message: "the launch's body can't be read", Permanent: true, Definite: true}
	}
	text := slackMessage(&body)
	if own := body.Args["text"]; own != "" {
		text = slackText(own)
	}
	if body.LaunchDigest != nil {
		text = slackDigest(&body)
	}
	payload, err := trigger.EncodeJSON(map[string]string{"text": text})
	if err != nil {
		return trigger.Launched{}, err
	}
	r.Body = payload
	return s.HTTP.Launch(ctx, r)
}

func checkSlack(s *trigger.BotSpec) (found []error) {
	if s.Reports {
		found = append(found, tracker.Fieldf("reports", "is not allowed with the kind slack: a message has no run"))
	}
	if err := CheckURL(s.URL); err != nil {
		found = append(found, err)
	}
	return found
}

// slackEscaper replaces the characters that Slack reads as markup, as in <!channel>
// (https://docs.slack.dev/messaging/formatting-message-text).
var slackEscaper = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

// slackText returns a text that Slack shows as it is, without pings and links. It is cut if it is
// too long.
func slackText(text string) string {
	if runes := []rune(text); len(runes) > slackMaxRunes {
		text = string(runes[:slackMaxRunes-1]) + "…"
	}
	return slackEscaper.Replace(text)
}

// slackLine is slackText for a part of a line.
func slackLine(text string) string { return slackText(strings.Join(strings.Fields(text), " ")) }

// slackLink returns a text with a link, or without one if the URL is none.
func slackLink(to, text string) string {
	page, err := url.Parse(to)
	if err != nil || page.Scheme != "https" && page.Scheme != "http" {
		return slackLine(text)
	}
	return "<" + strings.ReplaceAll(slackEscaper.Replace(page.String()), "|", "%7C") + "|" + slackLine(text) + ">"
}

// slackCard returns the card's name and title, with a link if it has a page.
func slackCard(card *trigger.LaunchCard) string {
	switch {
	case card == nil:
		return ""
	case card.External == nil:
		return slackLink(card.URL, card.Name+" "+card.Title)
	}
	return slackLink(card.External.URL, card.Name+" "+card.Title)
}

// slackMessage says in words what happened.
func slackMessage(body *trigger.LaunchBody) string {
	card := slackCard(body.Card)
	if problem := body.Event.Problem; problem != nil {
		return slackProblem(body.Event.Kind, problem)
	}
	if trigger.IsEffectEvent(body.Event.Kind) {
		var report trigger.EffectReport
		if json.Unmarshal([]byte(body.Event.Payload), &report) == nil {
			return slackReport(body.Event.Kind, &report, card)
		}
	}
	if line := slackTimeRule(body); line != "" {
		return strings.TrimSpace(card + " " + slackLine(line))
	}
	line := happened(body)
	if pull := body.Event.Notice; pull != nil && body.Event.Kind == tracker.KindPullLinked {
		return card + " " + slackLine(line) + ": " + slackLink(pull.URL, cmp.Or(pull.Name, pull.URL))
	}
	if body.Event.Kind == trigger.KindSubscriptionRun {
		line = "The trigger *" + body.Subscription.Name + "* was run manually"
	}
	if who := cmp.Or(body.Event.Actor.Name, tracker.NameOf(body.Event.Actor.ID)); who != "" {
		line += " (" + who + ")"
	}
	return strings.TrimSpace(card+" "+slackLine(line)) + slackQuote(body.Event.Comment)
}

// slackTimeRule says why a timer, a schedule or a sweep has fired; "" for other launches. A timer's event only
// began the wait, and is no news.
func slackTimeRule(body *trigger.LaunchBody) string {
	s := &body.Subscription
	name := "trigger *" + s.Name + "*"
	scheduled := body.Event.Kind == trigger.KindScheduleDue
	switch {
	case s.Idle != "":
		return "has had no activity for " + wording.SpelledOut(s.Idle) + " (" + name + ")."
	case s.For != "":
		return "has matched the " + name + " for " + wording.SpelledOut(s.For) + "."
	case scheduled && body.Card == nil:
		return "The " + name + " fired on its schedule."
	case scheduled, body.Event.Kind == trigger.KindRunAll:
		return "matches the " + name + "."
	}
	return ""
}

// slackQuoteMaxBytes limits the quoted part of a comment. The card's link leads to the rest.
const slackQuoteMaxBytes = 1000

// slackQuote returns the lines that quote a comment, which may be nil.
func slackQuote(comment *tracker.CommentText) string {
	if comment == nil {
		return ""
	}
	var quote strings.Builder
	text := cmp.Or(tracker.Typed(comment.Text), comment.Text)
	for line := range strings.Lines(tracker.ClipWithin(text, slackQuoteMaxBytes)) {
		if line = slackLine(line); line != "" {
			quote.WriteString("\n> " + line)
		}
	}
	return quote.String()
}

// slackReport says what became of a launch or of its run, and how to see more.
func slackReport(kind tracker.Kind, r *trigger.EffectReport, card string) string {
	if card == "" {
		card = "An event without a card"
	}
	name := func(id string) string { return "*" + slackLine(tracker.NameOf(id)) + "*" }
	var line string
	more := "Details: `triggerd launches show " + slackLine(trigger.ShortID(r.Effect)) + "`"
	text := wording.Reported(kind, r.Reason)
	switch {
	case kind == trigger.KindBotPaused:
		line = name(r.Bot) + " " + text.Bot + "."
		more = "Resume: `triggerd resume --bot " + slackLine(tracker.NameOf(r.Bot)) + "`"
	case r.Kind.Launches() && r.Subscription != "":
		line = fmt.Sprintf("%s: %s %s (trigger %s).", card, name(r.Bot), text.Bot, name(r.Subscription))
	case r.Kind == trigger.KindAction:
		line = fmt.Sprintf("%s: an action of the trigger %s could not be applied.", card, name(r.Subscription))
	case r.Hook != "":
		line = card + ": a change could not be written to GitHub."
	case r.Projection != "":
		line = fmt.Sprintf("%s could not be mirrored by %s.", card, name(r.Projection))
	default:
		line = card + ": the event could not be processed, so it fired no trigger."
	}
	if kind == trigger.KindEffectHeld {
		line = fmt.Sprintf("%s: %s (trigger %s). %s", card, name(cmp.Or(r.Bot, "An action")), name(r.Subscription), text.Sentences())
		id := slackLine(trigger.ShortID(r.Effect))
		more = "Release: `triggerd launches release " + id + "`. Discard: `triggerd launches discard " + id + "`"
	}
	if why := cmp.Or(r.Error, r.Text); why != "" {
		line += "\n> " + slackLine(why)
	}
	if r.URL != "" {
		more = slackLink(r.URL, "Open the run")
	}
	return line + "\n" + more
}

// happened says what an event did to its card.
func happened(body *trigger.LaunchBody) string {
	e := &body.Event.Event
	column := func(id string) string { return cmp.Or(body.Event.ColumnNames[id], id) }
	notice := cmp.Or(e.Notice, &tracker.Notice{})
	return strings.NewReplacer(
		"{from}", column(e.FromColumn), "{to}", column(e.ToColumn),
		"{added}", strings.Join(e.Added, ", "), "{removed}", strings.Join(e.Removed, ", "),
		"{notice}", notice.Name, "{result}", strings.ReplaceAll(notice.Result, "_", " "),
	).Replace(cmp.Or(wording.ChangeOf(e.Kind, e.FromColumn).Card, string(e.Kind)))
}
