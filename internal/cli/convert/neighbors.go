package convert

import (
	"path"
	"slices"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// The workflows that stay are of three kinds: those that triggerd's writes start, other housekeeping, and ordinary CI.

// reactions returns the workflow's events that a comment or a change of labels causes.
func (s *source) reactions() (events []string) {
	isWrite := func(kind string) bool { return kind == "created" || kind == "labeled" || kind == "unlabeled" }
	for _, name := range []string{"issue_comment", "issues", "pull_request", "pull_request_target"} {
		on := event(s.root, name)
		types := on.get("types").texts()
		hasAllTypes := on != nil && len(types) == 0 && !slices.Contains(pullEventNames, name)
		if hasAllTypes || slices.ContainsFunc(types, isWrite) {
			events = append(events, name)
		}
	}
	return events
}

var housekeepingName = lazyregexp.MustCompile(`(?i)stale|label|(\b|_)lock(\b|_)`)

// housekeeping says why a workflow seems to tidy issues or pull requests; "" if it doesn't.
func (s *source) housekeeping() string {
	for _, job := range s.root.get("jobs").fields() {
		if uses := job.get("uses").text(); housekeepingName.MatchString(path.Base(uses)) {
			return "It calls " + quoted(uses) + ", whose steps you can copy into it."
		}
	}
	has := func(name string) bool { return event(s.root, name) != nil }
	switch {
	case has("issues"):
		return "It reacts to issues."
	case has("push"):
		return ""
	case has("schedule") && s.asksFor(issues):
		return "It may change issues."
	case has("pull_request_target") && s.asksFor(pulls):
		return "It may change pull requests."
	}
	return ""
}

// asksFor reports whether a workflow or one of its jobs asks for the permission to change a subject.
func (s *source) asksFor(about subject) bool {
	asks := func(n *node) bool { return n.get("permissions").get(about.scope).text() == "write" }
	return asks(s.root) || slices.ContainsFunc(s.root.get("jobs").fields(), asks)
}
