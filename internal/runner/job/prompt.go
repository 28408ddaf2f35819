package job

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/text/visible"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Prompt returns the story of the job's card as text for an agent. The most recent request comes last.
func (j *Job) Prompt() string { return j.PromptAfter(Given{}) }

// PromptAfter returns what is new to a conversation.
func (j *Job) PromptAfter(given Given) string {
	launch := &j.Run.LaunchBody
	author := trigger.Author{Outsider: mayHideText(launch)}
	parts := []string{"# " + joinLines(author.VisibleTitle(launch.About()))}
	switch card := launch.Card; {
	case card == nil:
	case given.Issue != j.issueDigest():
		parts = append(parts, issue(launch, author.Visible)...)
	case card.External != nil:
		parts = append(parts, card.External.URL)
	}
	for _, name := range slices.Sorted(maps.Keys(launch.Args)) { // they may repeat the card's text
		parts = append(parts, trigger.PromptField(name+":", author.VisibleTitle(launch.Args[name])))
	}
	if n := launch.Event.Notice; n != nil {
		parts = append(parts, joinLines(fmt.Sprintln("Event:", launch.Event.Kind, visible.Title(n.Name), n.Result, n.URL)))
	} else if !given.IsZero() && launch.Event.Comment == nil {
		parts = append(parts, joinLines(fmt.Sprintln("Event:", launch.Event.Kind)))
	}
	parts = append(parts, j.work(), j.Guide, j.eventWithout(given).TranscriptSince(time.Time{}, given.Feedback...), PromptOf(j.Heard), j.Request)
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), "\n\n") + "\n"
}

// PromptOf returns what people wrote during a run as its next prompt.
func PromptOf(replies []trigger.Reply) string {
	var parts []string
	for _, reply := range replies {
		parts = append(parts, reply.Transcript())
	}
	return strings.Join(parts, "\n\n")
}

// issue returns the address and the text of a launch's card.
func issue(launch *trigger.LaunchBody, shown func(string) string) []string {
	card, story := launch.Card, launch.Event.Story
	var page, heading string
	if card.External != nil {
		page = card.External.URL
	}
	if card.Author != nil && card.Author.Name != "" {
		heading = fmt.Sprintf("Written by %s:", card.Author)
	}
	return []string{page, trigger.PromptPost(heading, shown(card.Body), page, cmp.Or(story, &trigger.Story{}).Attachments)}
}

// work returns the lines about the card's branch and pull requests.
func (j *Job) work() string {
	card, event := cmp.Or(j.Run.Card, &trigger.LaunchCard{}), &j.Run.Event
	var lines []string
	add := func(label, value string) {
		if line := joinLines(label + " " + value); value != "" && !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
	}
	add("Branch:", cmp.Or(j.Branch, card.Branch))
	add("Pull request:", cmp.Or(j.PullRequest, card.PullRequest))
	ofEvent := cmp.Or(event.Notice, &tracker.Notice{}).PullRequest
	for _, url := range append([]string{ofEvent}, j.story().PullRequests...) {
		if j.IsOtherPull(url) {
			add("Somebody else's open pull request for this card, which is not your branch:", url)
		} else {
			add("Pull request:", url)
		}
	}
	for _, note := range j.Notes {
		add("Note:", note)
	}
	return strings.Join(lines, "\n")
}

// IsOtherPull reports whether a URL is that of an open pull request of the card that somebody else has opened.
func (j *Job) IsOtherPull(url string) bool {
	same := func(other string) bool { return tracker.LinkKey(other) == tracker.LinkKey(url) }
	return !same(j.PullRequest) && slices.ContainsFunc(j.story().OtherPulls, same)
}

func joinLines(text string) string { return strings.Join(strings.Fields(text), " ") }

// mayHideText reports whether a launch may have an outsider's text. A server of an earlier release does
// not say who wrote an issue.
func mayHideText(launch *trigger.LaunchBody) bool {
	switch card, by := launch.Card, launch.Event.CommandBy; {
	case by != nil && by.Outsider:
		return true
	case card == nil:
		return false
	case card.Author == nil:
		return card.External != nil
	default:
		return card.Author.Outsider
	}
}
