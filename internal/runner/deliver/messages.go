package deliver

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/triggerd/triggerd/internal/runner/change"
	"github.com/triggerd/triggerd/internal/runner/worktree"
	"github.com/triggerd/triggerd/internal/text/disarm"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// lineMaxRunes is the usual width of a commit message.
const lineMaxRunes = 72

// commitMessage returns the message for what is uncommitted.
func (r *Round) commitMessage(ctx context.Context, h worktree.History) string {
	supplied := r.record.Change.CommitMessage
	if supplied == "" && len(h.Commits) == 0 {
		supplied = paragraphs(slices.Clone(r.tree.State.Messages)...)
	}
	var subject string
	switch {
	case len(h.Merging) > 0:
		subject = r.mergeSubject(ctx, h.Merging[0])
	case supplied != "":
	case h.Head == h.Base:
		subject = r.cleanTitle(cmp.Or(r.record.Change.Title, r.cardTitle()))
	default:
		subject = roundSubject(&r.job.Run.Event, r.result.Text)
	}
	body := cmp.Or(supplied, r.result.Text)
	if strings.TrimRight(body, ".") == subject {
		body = ""
	}
	return r.cleanMessage(paragraphs(subject, body))
}

// mergeSubject returns git's usual subject for the merge of a commit.
func (r *Round) mergeSubject(ctx context.Context, commit string) string {
	switch {
	case r.tree.Contains(ctx, r.BaseCommit, commit):
		return fmt.Sprintf("Merge branch '%s' into %s", cmp.Or(r.base.branch, r.base.ref), r.target)
	case r.tree.Contains(ctx, r.pushedTip(ctx), commit):
		return fmt.Sprintf("Merge remote-tracking branch '%s/%s' into %[2]s", r.d.origin.Name, r.target)
	}
	return fmt.Sprintf("Merge commit '%.12s' into %s", commit, r.target)
}

// roundSubject returns the subject of a later round's commit: the first sentence of its result or, if that says
// too little, what the round was for.
func roundSubject(event *trigger.LaunchEvent, result string) string {
	const wordsMin = 3
	said := firstSentence(result)
	asked := firstSentence(event.Command.Text)
	switch {
	case len(strings.Fields(said)) >= wordsMin:
		return said
	case asked != "" && event.CommandBy == nil:
		return asked
	case byReview(event):
		return "Address the review"
	case event.Kind == tracker.KindChecksFailed:
		return "Fix the failed checks"
	}
	return cmp.Or(said, "Continue the work")
}

func firstSentence(text string) string {
	line, _, _ := strings.Cut(strings.TrimSpace(text), "\n")
	sentence, _, _ := strings.Cut(line, ". ")
	return clipRunes(strings.Trim(sentence, "#*-.: \t"), lineMaxRunes-1)
}

func clipRunes(text string, limit int) string {
	if runes := []rune(text); len(runes) > limit {
		return string(runes[:limit]) + "…"
	}
	return text
}

func (r *Round) cardTitle() string { return cmp.Or(r.card.Title, r.job.Run.Subscription.Name) }

// cleanTitle returns a text as the title of a pull request.
func (r *Round) cleanTitle(text string) string {
	return clipRunes(disarmBelowScope(redact.OneLine(r.mask(text)), r.card.External), change.TitleMaxRunes)
}

// cleanMessage returns a text as a commit message.
func (r *Round) cleanMessage(text string) string {
	subject, body, _ := strings.Cut(r.mask(text), "\n")
	return disarmBelowScope(paragraphs(subject, wrap(strings.Trim(body, "\n"))), r.card.External)
}

// packageScope matches the beginning of a subject whose scope is a package of npm, which linters compare exactly.
var packageScope = lazyregexp.MustCompile(`^[a-z]+\(@[a-z0-9-]+/[a-z0-9.-]+\)!?: `)

// disarmBelowScope disarms a title or a commit message, except for its packageScope. issue is the card's, or nil.
func disarmBelowScope(text string, issue *tracker.External) string {
	var project string
	if issue != nil {
		project, _, _ = strings.Cut(issue.Key, "-")
	}
	scope := packageScope.FindString(text)
	return scope + disarm.Plain(text[len(scope):], project)
}

var (
	// lineLead matches the indentation of a line, and the mark of a list's item.
	lineLead = lazyregexp.MustCompile(`^\s*([-*+] |\d+[.)] )?`)
	// personTrailer matches a trailer that forges read only from one line.
	personTrailer = lazyregexp.MustCompile(`^[\w-]+-[bB]y: `)
)

// wrap breaks the lines of a text that are longer than lineMaxRunes between words.
func wrap(text string) string {
	var lines []string
	for line := range strings.SplitSeq(text, "\n") {
		if utf8.RuneCountInString(line) <= lineMaxRunes || personTrailer.MatchString(line) {
			lines = append(lines, line)
			continue
		}
		lead := lineLead.FindString(line)
		current := lead
		for i, word := range strings.Fields(line[len(lead):]) {
			switch {
			case i == 0:
				current += word
			case utf8.RuneCountInString(current+" "+word) <= lineMaxRunes:
				current += " " + word
			default:
				lines = append(lines, current)
				current = strings.Repeat(" ", len(lead)) + word
			}
		}
		lines = append(lines, current)
	}
	return strings.Join(lines, "\n")
}
