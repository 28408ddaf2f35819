// Package message words what a launch is about for a chat: in Slack's formatting, or as the plain text of ${message}.
// It words a launch's body, so each attempt sends the same text (W12, same key, same bytes).
package message

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// style is the formatting of one kind of chat.
type style struct {
	// escape disarms a part of a line.
	escape func(text string) string
	// formatLink joins a web URL and an escaped text.
	formatLink func(url, text string) string
	// emphasis stands around names.
	emphasis string
}

// line returns any text as a part of a line.
func (s *style) line(text string) string { return s.escape(strings.Join(strings.Fields(text), " ")) }

func (s *style) strong(text string) string { return s.emphasis + text + s.emphasis }

// card returns the card's name and title, with a link if it has a page.
func (s *style) card(body *trigger.LaunchBody) string {
	switch card := body.Card; {
	case card == nil:
		return ""
	case card.External == nil:
		return s.link(card.URL, namesOf(body).Card+" "+card.Title)
	default:
		return s.link(card.External.URL, card.Name+" "+card.Title)
	}
}

// triggerName returns what a message calls the launch's trigger. The caller escapes it.
func (s *style) triggerName(body *trigger.LaunchBody) string {
	return s.strong(titleOf(body, body.Subscription.Name))
}

// event says in words what happened.
func (s *style) event(body *trigger.LaunchBody) string {
	card := s.card(body)
	if problem := body.Event.Problem; problem != nil {
		return s.problem(body.Event.Kind, problem)
	}
	if trigger.IsEffectEvent(body.Event.Kind) {
		var report trigger.EffectReport
		if json.Unmarshal([]byte(body.Event.Payload), &report) == nil {
			return s.report(body.Event.Kind, &report, card, titleOf(body, report.Subscription))
		}
	}
	if line := s.timeRule(body); line != "" {
		return strings.TrimSpace(card + " " + s.line(line))
	}
	line := happened(body)
	if pull := body.Event.Notice; pull != nil && body.Event.Kind == tracker.KindPullLinked {
		return card + " " + s.line(line) + ": " + s.link(pull.URL, cmp.Or(pull.Name, pull.URL))
	}
	if body.Event.Kind == trigger.KindSubscriptionRun {
		line = "The trigger " + s.triggerName(body) + " was run manually"
	}
	if who := actorOf(body); who != "" {
		line += " (" + who + ")"
	}
	return strings.TrimSpace(card+" "+s.line(line)) + s.quote(body.Event.Comment)
}

// problem says that a problem has opened or cleared.
func (s *style) problem(kind tracker.Kind, p *trigger.ProblemReport) string {
	if kind == trigger.KindProblemCleared {
		return s.strong("Cleared:") + " " + s.line(p.Summary)
	}
	return s.strong("Problem:") + " " + s.line(p.Summary) + "\n" + s.link(p.URL, "See the details") + ", or run `triggerd status`."
}

// timeRule says why a timer, a schedule or a sweep has fired; "" for other launches. A timer's event only
// began the wait, and is no news.
func (s *style) timeRule(body *trigger.LaunchBody) string {
	sub := &body.Subscription
	name := "trigger " + s.triggerName(body)
	scheduled := body.Event.Kind == trigger.KindScheduleDue
	switch {
	case sub.Idle != "":
		return "has had no activity for " + wording.SpelledOut(sub.Idle) + " (" + name + ")."
	case sub.For != "":
		return "has matched the " + name + " for " + wording.SpelledOut(sub.For) + "."
	case scheduled && body.Card == nil:
		return "The " + name + " fired on its schedule."
	case !scheduled && body.Event.Kind != trigger.KindRunAll:
		return ""
	case body.Event.After != nil && body.Event.After.Due != "":
		return "(due " + body.Event.After.Due + ") matches the " + name + "."
	}
	return "matches the " + name + "."
}

// quoteMaxBytes limits the quoted part of a comment. The card's link leads to the rest.
const quoteMaxBytes = 1000

// quote returns the lines that quote a comment, which may be nil.
func (s *style) quote(comment *tracker.CommentText) string {
	if comment == nil {
		return ""
	}
	var quote strings.Builder
	text := cmp.Or(tracker.Typed(comment.Text), comment.Text)
	for line := range strings.Lines(tracker.ClipWithin(text, quoteMaxBytes)) {
		if line = s.line(line); line != "" {
			quote.WriteString("\n> " + line)
		}
	}
	return quote.String()
}

// report says what became of a launch or of its run, and how to see more.
func (s *style) report(kind tracker.Kind, r *trigger.EffectReport, card, title string) string {
	if card == "" {
		card = "An event without a card"
	}
	name := func(id string) string { return s.strong(s.line(tracker.NameOf(id))) }
	title = s.strong(s.line(title))
	var line string
	more := "Details: `triggerd launches show " + s.line(trigger.ShortID(r.Effect)) + "`"
	text := wording.Reported(kind, r.Reason)
	switch {
	case kind == trigger.KindBotPaused:
		line = name(r.Bot) + " " + text.Bot + "."
		more = "Resume: `triggerd resume --bot " + s.line(tracker.NameOf(r.Bot)) + "`"
	case r.Kind.Launches() && r.Subscription != "":
		line = fmt.Sprintf("%s: %s %s (trigger %s).", card, name(r.Bot), text.Bot, title)
	case r.Kind == trigger.KindAction:
		line = fmt.Sprintf("%s: an action of the trigger %s could not be applied.", card, title)
	case r.Hook != "":
		line = card + ": a change could not be written to GitHub."
	case r.Projection != "":
		line = fmt.Sprintf("%s could not be mirrored by %s.", card, name(r.Projection))
	default:
		line = card + ": the event could not be processed, so it fired no trigger."
	}
	if kind == trigger.KindEffectHeld {
		line = fmt.Sprintf("%s: %s (trigger %s). %s", card, name(cmp.Or(r.Bot, "An action")), title, text.Sentences())
		id := s.line(trigger.ShortID(r.Effect))
		more = "Release: `triggerd launches release " + id + "`. Discard: `triggerd launches discard " + id + "`"
	}
	if why := cmp.Or(r.Error, r.Text); why != "" {
		line += "\n> " + s.line(why)
	}
	if r.URL != "" {
		more = s.link(r.URL, "Open the run")
	}
	return line + "\n" + more
}

// happened says what an event did to its card.
func happened(body *trigger.LaunchBody) string {
	e := &body.Event.Event
	if e.Kind == tracker.KindPlanningChanged && e.ChangesLock() {
		return "was " + wording.NewLock(&e.BoardEvent)
	}
	column := func(id string) string { return cmp.Or(body.Event.ColumnNames[id], id) }
	notice := cmp.Or(e.Notice, &tracker.Notice{})
	if e.Kind == tracker.KindPlanningChanged && e.Notice != nil {
		return "had " + wording.PullChange(notice)
	}
	names := namesOf(body)
	added := strings.Join(names.Added, ", ")
	removed := strings.Join(names.Removed, ", ")
	return strings.NewReplacer(
		"the label {added}", display.LabelNoun(added)+added,
		"the label {removed}", display.LabelNoun(removed)+removed,
		"{from}", wording.Place(column(e.FromColumn), names.FromBoard), "{to}", column(e.ToColumn),
		"{added}", added, "{removed}", removed,
		"{notice}", notice.Name, "{result}", strings.ReplaceAll(notice.Result, "_", " "),
	).Replace(cmp.Or(wording.ChangeOf(e.Kind, e.FromColumn).Card, string(e.Kind)))
}

// digestTitleMax keeps a digest below the 40,000 characters at which Slack truncates a message, also if every
// character of its titles is escaped.
const digestTitleMax = 100

func (s *style) digestHeading(body *trigger.LaunchBody) string {
	return s.line(s.triggerName(body)) + ": " + wording.Plural(body.Total, "card")
}

// digest lists the first cards of a digest below a heading, and counts the others.
func (s *style) digest(heading string, body *trigger.LaunchBody, listed int) string {
	lines := []string{heading}
	for _, card := range body.Cards[:listed] {
		name := card.Name
		if body.Event.DisplayNames != nil {
			name = card.DisplayName
		}
		line := "• " + s.link(card.URL, name+" "+tracker.Clip(card.Title, digestTitleMax))
		if card.Due != "" {
			line += " (due " + s.line(card.Due) + ")"
		}
		lines = append(lines, line)
	}
	if more := body.Total - listed; more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(lines, "\n")
}
