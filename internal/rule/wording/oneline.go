package wording

import (
	"cmp"
	"net/url"
	"strings"

	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// lineMaxBytes is the length of a question in a list.
const lineMaxBytes = 200

// QuestionLine returns a question as one line of plain text. A request for permission is its first line.
func QuestionLine(question string, permission bool) string {
	if !permission {
		return tracker.Clip(Unmarked(redact.OneLine(question)), lineMaxBytes)
	}
	line, rest, _ := strings.Cut(strings.TrimSpace(question), "\n")
	// The first line of an older runner is a heading, and the subject follows as a block of code.
	block := strings.SplitN(strings.TrimSpace(rest), "\n", 4)
	isHeading := strings.HasSuffix(line, "?") && !strings.Contains(line, "`")
	if isHeading && len(block) >= 3 && strings.HasPrefix(block[0], "```") {
		line += " `" + block[1] + "`"
		if closed := block[2] != "" && strings.HasPrefix(block[0], block[2]); !closed {
			line += " …"
		}
	}
	return tracker.Clip(redact.OneLine(line), lineMaxBytes)
}

// Settled says how a question has ended, such as "allowed by mona".
func Settled(answer *trigger.Reply) string {
	return cmp.Or(string(answer.Permission), "answered") + " by " + answer.By
}

// EndedUnchanged reports whether a run has exited with a question, and has no work to show. It may be nil.
func EndedUnchanged(run *trigger.Run) bool {
	if run == nil || run.Work == nil {
		return false
	}
	noWork := run.Work.Commits+run.Work.Uncommitted == 0 && run.URL == ""
	return noWork && run.Exited && !run.Confirm
}

// RunCost returns what a launch's runs have cost; "" if they have not reported it. run may be nil.
func RunCost(run *trigger.Run) string {
	if run == nil || run.Usage == nil || run.Usage.Cost == nil {
		return ""
	}
	return Costs(run.Usage.Costs()...)
}

// markup finds code fences, the marks of headings, and text in bold or as code.
var markup = lazyregexp.MustCompile("`{3,}\\w* ?|(?:^|\\B)#{2,6} |^# |\\*\\*([^*\\s](?:[^*]*[^*\\s])?)\\*\\*|`([^`]+)`")

// Unmarked returns the summary of a question or result, which is Markdown on one line, as plain text.
func Unmarked(summary string) string {
	return strings.TrimSpace(markup.ReplaceAllString(summary, "$1$2"))
}

// LinkName returns a short name for a run's link: "Pull request #7", or its host.
func LinkName(link string) string {
	u, err := url.Parse(link)
	if err != nil {
		return "Result"
	}
	if number := address.PullNumber(u.Path); number != "" {
		return "Pull request #" + number
	}
	return cmp.Or(u.Host, "Result")
}
