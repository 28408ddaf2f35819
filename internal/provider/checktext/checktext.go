// Package checktext interprets the names and descriptions of a commit's checks.
package checktext

import (
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

var (
	inProgress = lazyregexp.MustCompile(`(?i)\b(running|in progress|queued|building|deploying|started)\b`)
	asksPerson = lazyregexp.MustCompile(`(?i)\b(approv(e|als?|ers?|ing)|review(s|ers?)?|hold|manual(ly)?|be (accepted|approved)|sign(ed|-?off)|cla)\b`)
)

// WaitsForPerson reports whether a pending status says that it does. Statuses have no state for that. A wrong guess
// only moves the event of another check's failure by some minutes.
func WaitsForPerson(name, description string) bool {
	return asksPerson.MatchString(name+" "+description) && !inProgress.MatchString(description)
}

// Matches reports whether a pattern matches a whole name, in any case. Only * is special, and matches any text:
// names often have slashes and brackets.
func Matches(pattern, name string) bool {
	parts := strings.Split(strings.ToLower(strings.TrimSpace(pattern)), "*")
	rest, ok := strings.CutPrefix(strings.ToLower(name), parts[0])
	last := len(parts) - 1
	if last == 0 {
		return ok && rest == ""
	}
	for i := 1; ok && i < last; i++ {
		_, rest, ok = strings.Cut(rest, parts[i])
	}
	return ok && strings.HasSuffix(rest, parts[last])
}

var eventSuffix = lazyregexp.MustCompile(` \((push|pull_request\w*)\)$`)

// Job returns the name of a job without its workflow and its event, which are part of names such as
// "CI / test (push)".
func Job(workflow, name string) string {
	return strings.TrimPrefix(eventSuffix.ReplaceAllString(name, ""), workflow+" / ")
}

// CopilotReviewer names the App, the workflow and the check of Copilot's reviews.
const CopilotReviewer = "copilot-pull-request-reviewer"

var listEntry = lazyregexp.MustCompile(`(?:\([^()]*\)|[^,])+`)

// Split returns the names in a list with commas. Those in parentheses belong to a name, as in "test (linux, 22)".
func Split(list string) (names []string) {
	for _, name := range listEntry.FindAllString(list, -1) {
		if name = strings.TrimSpace(name); name != "" {
			names = append(names, name)
		}
	}
	return names
}
