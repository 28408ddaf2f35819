package outbound

import (
	"cmp"
	"context"
	"errors"
	"regexp"
	"strings"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// postComment posts the comment of the row's event, once. outcome is that of the event's other changes.
func (a *Attempt) postComment(ctx context.Context, outcome trigger.Outcome) (trigger.Outcome, error) {
	e := &a.Row.Event
	switch {
	case !a.Hook.Writes.PostsComment(e):
		return outcome, nil
	case a.Row.Posted.Comment.Digest != "":
		return trigger.OutcomeWritten, nil
	}
	author := cmp.Or(e.Actor.Name, tracker.NameOf(e.Actor.ID))
	r := &report{Attempt: a, now: a.Store.Now(), text: "**" + author + "** commented:\n\n" + plainText(e.Comment.Text, a.Issue)}
	err := r.write(ctx, r.comment(&a.Row.Posted.Comment, digestOf(a.Row.TenantID, a.Row.BaseKey()), r.text))
	if errors.Is(err, provider.ErrNoComments) {
		return trigger.OutcomeNoComments, nil
	}
	return trigger.OutcomeWritten, err
}

// howToAnswer returns the sentence that follows a launch's open question; "" if it has none, or if its bot
// reads no answers.
func (a *Attempt) howToAnswer(ctx context.Context, launch *trigger.Effect) (string, error) {
	if launch.Question() == "" {
		return "", nil
	}
	bot, err := a.Store.Bots().Get(ctx, launch.TenantID, launch.BotID)
	switch {
	case errors.Is(err, tracker.ErrNotFound):
		return "", nil
	case err != nil || !bot.ReadsReplies():
		return "", err
	case a.Hook.Comments:
		return "To answer, write a comment here. It counts if you have triage or write access.", nil
	}
	return "Answer on the card in triggerd.", nil
}

// plainText returns Markdown that shows a text as it is: each line is a code span, so that none mentions
// anybody, refers to an issue or is another bot's command. Only the addresses of pull requests in the
// issue's repository become links.
func plainText(text string, issue *tracker.External) string {
	pull := regexp.MustCompile(`(?i)^https?://` + regexp.QuoteMeta(trigger.HostOf(issue.URL)+"/"+issue.Repo) + `/pulls?/\d+$`)
	var lines []string
	for line := range strings.Lines(redact.Secrets(redact.Terminal(text))) {
		var parts, words []string
		flush := func() {
			if span := strings.Join(words, " "); strings.TrimSpace(span) != "" {
				parts = append(parts, verbatim(strings.TrimRight(span, " ")))
			}
			words = nil
		}
		for word := range strings.SplitSeq(strings.NewReplacer("\r", "", "\n", "").Replace(line), " ") {
			if pull.MatchString(word) {
				flush()
				parts = append(parts, "<"+word+">")
			} else {
				words = append(words, word)
			}
		}
		flush()
		lines = append(lines, strings.Join(parts, " "))
	}
	return strings.TrimSpace(strings.Join(lines, "\n"))
}
