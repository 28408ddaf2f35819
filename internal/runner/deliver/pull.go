package deliver

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/internal/runner/agent"
	"github.com/triggerd/triggerd/internal/runner/worktree"
	"github.com/triggerd/triggerd/internal/text/disarm"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// footerStart begins the last paragraph of a description, which says how the work was checked.
const footerStart = "---\n\nChecked by triggerd: "

// footerText matches that paragraph, also after a person has edited the description.
var footerText = lazyregexp.MustCompile(`---\r?\n\r?\nChecked by triggerd: [^\r\n]*`)

// describe gives the pushed branch a pull request that describes it, and links the run to that.
func (r *Round) describe(ctx context.Context) error {
	if state := r.tree.State; state.Replaced != state.Shared {
		r.Replaced = state.Replaced
	}
	for _, warning := range r.result.Warnings {
		r.gap("%s", warning)
	}
	if r.forge() == nil {
		r.notePushOnly()
		return nil
	}
	if err := r.open(ctx); err != nil {
		return err
	}
	r.job.Run.Link(r.pull.URL)
	r.job.Log.Note("Pull request: " + r.pull.URL)
	fmt.Fprintf(r.job.Terminal, "  Pull request: %s\n", redact.OneLine(r.pull.URL))
	if err := cmp.Or(r.updateTitle(ctx), r.updateBody(ctx)); err != nil {
		return err
	}
	r.requestReviews(ctx)
	return nil
}

// notePushOnly says that there is no pull request. The people on an issue expect one.
func (r *Round) notePushOnly() {
	const text = "The branch %s was pushed to origin. No pull request was opened, because that is possible only on %s."
	forges := providers.ForgeTitles("and")
	if r.card.External == nil {
		r.note(text, r.target, forges)
		return
	}
	r.gap(text+" If origin is on one of them, start the runner with `--forge-url`.", r.target, forges)
}

// open opens the pull request, unless there is one.
func (r *Round) open(ctx context.Context) error {
	if r.pull != nil {
		return nil
	}
	if err := r.mayPublish(ctx); err != nil {
		return err
	}
	commits, err := r.tree.Log(ctx, "HEAD", r.BaseCommit)
	if err != nil {
		return err
	}
	p := provider.OpenParams{
		Repository: r.repository, Head: r.head(), Base: r.base.branch,
		Title: r.cleanTitle(cmp.Or(r.record.Change.Title, onlySubject(commits), r.cardTitle())),
		Body:  paragraphs(r.description(cmp.Or(r.record.Change.Description, r.result.Text)), r.footer()),
	}
	if err := r.state.opening(p.Title, p.Body); err != nil {
		return err
	}
	if r.pull, err = r.forge().Open(ctx, p); err != nil {
		return fmt.Errorf("open the pull request: %w", err)
	}
	return nil
}

// onlySubject returns the subject of a branch's only commit, or of the agent's only one; "" if there are several.
func onlySubject(commits []worktree.Commit) string {
	if len(commits) > 1 {
		commits = slices.DeleteFunc(commits, func(c worktree.Commit) bool { return !c.ByAgent() })
	}
	if len(commits) != 1 {
		return ""
	}
	subject, _, _ := strings.Cut(commits[0].Message, "\n")
	return subject
}

// textDigest identifies a title or a description, whatever a forge does to its white space.
func textDigest(text string) string { return agent.Digest(strings.Join(strings.Fields(text), " ")) }

// updateTitle gives the pull request the title that the agent has supplied, unless a person has edited it.
func (r *Round) updateTitle(ctx context.Context) error {
	title := r.cleanTitle(r.record.Change.Title)
	if r.pull == nil || title == "" || textDigest(title) == textDigest(r.pull.Title) {
		return nil
	}
	if !r.wrote(r.record.Titles, r.pull.Title, r.cleanTitle(r.cardTitle())) {
		r.notice("The pull request keeps its title, because somebody else has written it. The agent proposes: %s", code(title))
		return nil
	}
	return r.edit(ctx, r.state.ownTitles, &r.pull.Title, provider.PullText{Title: title})
}

// updateBody is updateTitle for the description. The footer follows each push, even in a person's text.
func (r *Round) updateBody(ctx context.Context) error {
	current := r.pull.Body
	supplied := r.record.Change.Description
	footer := footerText.FindString(current)
	if r.result.Pushing != "" {
		footer = r.footer()
	}
	ours := r.wroteBody()
	var body string
	switch {
	case !ours:
		body = footerText.ReplaceAllLiteralString(current, footer)
	case supplied != "":
		body = paragraphs(r.description(supplied), footer)
	default:
		body = paragraphs(strings.TrimSpace(footerText.ReplaceAllString(current, "")), footer)
	}
	if supplied != "" && !ours {
		r.notice("The pull request keeps its description, because somebody else has written it. It may be out of date.")
	}
	switch {
	case textDigest(body) == textDigest(current):
		return nil
	case ours:
		return r.edit(ctx, r.state.ownBodies, &r.pull.Body, provider.PullText{Body: body})
	}
	return r.edit(ctx, func(...string) error { return nil }, &r.pull.Body, provider.PullText{Body: body}) // the text stays the person's
}

func (r *Round) wroteBody() bool {
	defaults := r.defaultBodies()
	for i := range defaults {
		defaults[i] = paragraphs(defaults[i], footerText.FindString(r.pull.Body))
	}
	return r.wrote(r.record.Bodies, r.pull.Body, defaults...)
}

// wrote reports whether a text of the pull request is a runner's. Without digests, as for a pull request of
// another runner, it recognizes the defaults.
func (r *Round) wrote(digests []string, text string, defaults ...string) bool {
	if len(digests) == 0 && r.seriesOf(r.target) > 0 {
		for _, other := range defaults {
			digests = append(digests, textDigest(other))
		}
	}
	return slices.Contains(digests, textDigest(text))
}

// defaultBodies returns the descriptions that the results of the card's runs would give.
func (r *Round) defaultBodies() []string {
	bodies := []string{r.reference()}
	for _, entry := range r.story().Entries {
		if entry.Kind == trigger.StoryResult {
			bodies = append(bodies, r.description(entry.Text), paragraphs(r.reference(), disarm.Markdown(entry.Text)))
		}
	}
	return bodies
}

// edit replaces one text of the pull request. Until the forge has confirmed that, both versions are the runner's.
func (r *Round) edit(ctx context.Context, own func(digests ...string) error, current *string, edited provider.PullText) error {
	text := edited.Title + edited.Body
	if err := own(textDigest(*current), textDigest(text)); err != nil {
		return err
	}
	if err := r.forge().Edit(ctx, r.repository, r.pull.Number, edited); err != nil {
		return fmt.Errorf("update the pull request: %w", err)
	}
	*current = text
	return own(textDigest(text))
}

// description returns an agent's text as the description, without the footer.
func (r *Round) description(text string) string {
	text = strings.TrimSpace(disarm.Description(r.mask(text)))
	text = strings.ReplaceAll(text, "Checked by triggerd", "Checked by the agent") // only the runner vouches for a check
	return paragraphs(r.reference(), text)
}

// footer returns the paragraph about what the work lacks, and about the check; "" if there is nothing to say.
func (r *Round) footer() string {
	var sentences []string
	for _, gap := range r.gaps {
		sentences = append(sentences, disarm.Markdown(redact.OneLine(r.mask(gap))))
	}
	switch command := code(r.mask(r.d.Check)); {
	case r.result.Checked == "":
	case r.result.Failure == "":
		sentences = append(sentences, r.passedText(command))
	default:
		by := code(r.result.Allowed[failedCheck])
		sentences = append(sentences, fmt.Sprintf("%s **failed** on %s, and %s allowed publishing anyway.", command, r.result.Checked, by))
	}
	if len(sentences) == 0 {
		return ""
	}
	return fmt.Sprintf("%s%s [See the run](<%s>)", footerStart, strings.Join(sentences, " "), r.page("runs", r.job.Run.EffectID))
}

// reference returns the line that closes the card's issue, or links to a card of another kind.
func (r *Round) reference() string {
	issue := r.card.External
	switch {
	case r.cardIsOnForge() && !issue.PullRequest:
		return fmt.Sprintf("Closes #%d", issue.Number)
	case issue != nil && issue.URL != "":
		return fmt.Sprintf("Card: [%s](<%s>)", r.card.Name, issue.URL)
	case r.card.ID == "":
		return ""
	}
	return fmt.Sprintf("Card: [%s](<%s>)", r.card.Name, r.page("cards", r.card.ID))
}

// page returns the public address of a card or a run in the web UI.
func (r *Round) page(kind, id string) string {
	var launch trigger.LaunchBody // the run's own report URL has the address that this runner uses, not the public one
	_ = json.Unmarshal(r.job.Run.Raw, &launch)
	server, _, _ := strings.Cut(launch.ReportURL, trigger.ReportPath)
	return fmt.Sprintf("%s/w/%s/%s/%s", server, url.PathEscape(launch.TenantID), kind, url.PathEscape(id))
}

// requestReviews asks the person who started the card, once, and those whose requested changes this round had.
func (r *Round) requestReviews(ctx context.Context) {
	logins := strings.Fields(r.record.Starter)
	r.state.reviewRequested()
	if !r.d.RequestReview {
		return
	}
	for _, f := range r.job.Run.Event.Feedback {
		for _, review := range f.Reviews {
			answered := review.New || r.result.Pushing != ""
			isHere := tracker.LinkKey(f.PullRequest) == tracker.LinkKey(r.pull.URL)
			if isHere && answered && review.Verdict == tracker.VerdictChangesRequested {
				logins = append(logins, review.By)
			}
		}
	}
	slices.Sort(logins)
	for _, login := range slices.Compact(logins) {
		if strings.EqualFold(login, r.d.account.Login) { // an author can't review
			continue
		}
		if err := r.forge().RequestReview(ctx, r.repository, r.pull.Number, login); err != nil {
			r.note("A review by %s could not be requested: %s.", login, err)
		}
	}
}
