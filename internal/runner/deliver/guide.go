package deliver

import (
	"context"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/internal/runner/change"
	"github.com/triggerd/triggerd/internal/runner/git"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// templateMaxBytes is how much of a pull request template a prompt has.
const templateMaxBytes = 16 << 10

var templateName = lazyregexp.MustCompile(`(?i)(^|/)pull_request_template(\.(md|txt|ya?ml))?$`)

// guide returns the part of the prompt that says how to name the change.
func (r *Round) guide(ctx context.Context) string {
	how := "write a JSON object to the file $" + change.FileEnv
	if r.d.Agent {
		how = "call triggerd's tool `describe_change`"
	}
	sentences := []string{"Name your change by this repository's rules: " + how + ", with the `commit_message` of this round."}
	switch {
	case !r.d.PullRequest:
	case r.pull == nil:
		sentences = append(sentences, "Add the `title` and the `description` of the pull request. If the card needs no change, set `no_change` instead.")
	default:
		sentences = append(sentences, "If the pull request's `title` or `description` is no longer true or breaks a rule, add a new one that covers the whole branch.")
	}
	if r.d.Rewrite && r.pull != nil {
		sentences = append(sentences, "To replace all pushed commits by one with your message, set `squash`.")
	}
	sentences = append(sentences, "The repository's git hooks don't run.")
	if r.d.SignOff {
		sentences = append(sentences, "triggerd adds the sign-off.")
	}
	if r.d.Check != "" {
		sentences = append(sentences, "The commit has to pass "+code(r.mask(r.d.Check))+".")
	}
	if r.d.CleanCheck {
		sentences = append(sentences, cleanAdvice)
	}
	subjects, _ := r.tree.Run(ctx, "log", "-10", "--no-merges", "--no-show-signature", "--format=%s", r.BaseCommit, "--")
	parts := []string{strings.Join(sentences, " "), trigger.PromptSection("The base's latest subjects, as examples:", tracker.ClipWithin(subjects, shownMaxBytes))}
	if r.pull != nil && r.seriesOf(r.target) > 0 {
		parts = append(parts, trigger.PromptField("The pull request's title:", r.pull.Title))
		if r.wroteBody() {
			text := strings.TrimPrefix(footerText.ReplaceAllString(r.pull.Body, ""), r.reference())
			parts = append(parts, trigger.PromptSection("Its description:", text))
		}
	}
	if template := r.template(ctx); template != "" {
		parts = append(parts, trigger.PromptSection("The template for its description:", template))
	}
	return paragraphs(parts...)
}

// template returns the base's pull request template; "" if it has none, or if no pull request is opened.
func (r *Round) template(ctx context.Context) string {
	if !r.d.PullRequest {
		return ""
	}
	list := []string{"ls-tree", "-z", "--name-only", r.BaseCommit, "--", ".", "docs/"}
	files, _ := r.tree.Run(ctx, slices.Concat(list, providers.ForgeDirs())...)
	for _, path := range git.Paths(files) {
		if !templateName.MatchString(path) {
			continue
		}
		if text, err := r.tree.Run(ctx, "cat-file", "blob", r.BaseCommit+":"+path); err == nil { // it may be a directory
			return tracker.ClipWithin(text, templateMaxBytes)
		}
	}
	return ""
}
