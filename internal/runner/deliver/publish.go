package deliver

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/runner/forge"
	"github.com/triggerd/triggerd/internal/runner/job"
	"github.com/triggerd/triggerd/internal/text/disarm"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/botkit"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	resultFile = "result.json"
	// titleMaxRunes is below the limits of GitHub and Gitea.
	titleMaxRunes = 200
)

// result is the result of a run whose success triggerd has yet to accept.
type result struct {
	Launch string    `json:"launch"`
	At     time.Time `json:"at"`
	Text   string    `json:"text"`
	// Feedback has the FeedbackIDs of the run's launch.
	Feedback []string `json:"feedback,omitempty"`
}

func (r *Round) launch() string { return r.job.Run.EffectID + " " + r.job.Run.Event.EID }

// loadResult returns the saved result of an earlier run of this launch; nil if there is none, or if a person
// has written something since, or the pull request has new feedback.
func (r *Round) loadResult() *result {
	var saved result
	if !r.tree.Load(resultFile, &saved) || saved.Launch != r.launch() {
		return nil
	}
	event := &r.job.Run.Event
	if slices.ContainsFunc(event.FeedbackIDs(), func(id string) bool { return !slices.Contains(saved.Feedback, id) }) ||
		slices.ContainsFunc(event.Answers, func(a trigger.Reply) bool { return a.At.After(saved.At) }) ||
		slices.ContainsFunc(event.Comments, func(c trigger.LaunchComment) bool { return c.At.After(saved.At) }) {
		return nil
	}
	return &saved
}

// Forget removes the saved result from a worktree's StateDir, so that the next run does the work again.
func Forget(stateDir string) { _ = os.Remove(filepath.Join(stateDir, resultFile)) }

// Run runs a task in the prepared worktree, unless an earlier run has saved its result. If that succeeds, it
// commits the work and, with Params.PullRequest, publishes it.
func (r *Round) Run(ctx context.Context, task job.Task) error {
	run := r.job.Run
	saved := r.loadResult()
	if saved == nil {
		if r.onlyMerges {
			run.SetResult(fmt.Sprintf("Merged %s, without conflicts.", r.base.branch))
		} else if err := task(ctx, r.job); err != nil {
			return err
		}
		saved = &result{Launch: r.launch(), At: time.Now(), Text: r.mask(run.Result()), Feedback: run.Event.FeedbackIDs()}
		if err := r.tree.Save(resultFile, saved); err != nil {
			return fmt.Errorf("save the result: %w", err)
		}
		r.tree.Unlock()
	}
	run.KeepQuestions()
	err := r.publish(ctx, saved.Text)
	switch {
	case err == nil:
		run.SetResult(saved.Text)
	case errors.Is(err, errWaiting):
		Forget(r.tree.StateDir)
		return nil
	case isStop(ctx, err): // the result is not wanted
		Forget(r.tree.StateDir)
	}
	return err
}

func isStop(ctx context.Context, err error) bool {
	return errors.Is(err, botkit.ErrStopped) || errors.Is(context.Cause(ctx), botkit.ErrStopped)
}

// errWaiting means that the run ends with an open question, or with an answer that starts another.
var errWaiting = errors.New("the run waits for an answer")

// publish commits the work and, with Params.PullRequest, pushes it and opens its pull request. Each step can
// be repeated.
func (r *Round) publish(ctx context.Context, text string) error {
	if err := r.mayPublish(ctx); err != nil {
		return err
	}
	var unreadable error
	if r.pull != nil || r.tree.State.Shared != "" {
		if unreadable = r.findPull(ctx); r.pull.Ended() {
			return r.ended(ctx)
		}
	}
	if err := r.tree.Conclude(ctx, r.title()+"\n\n"+disarm.Plain(text)); err != nil {
		Forget(r.tree.StateDir) // the agent may be able to fix that
		return fmt.Errorf("commit the work: %w", err)
	}
	if !r.d.PullRequest {
		return nil
	}
	err := unreadable
	if err == nil {
		err = r.push(ctx, text)
	}
	if err == nil {
		err = r.open(ctx, text)
	}
	if err != nil && !errors.Is(err, errWaiting) && !isStop(ctx, err) {
		r.note("The work is committed, and its result is saved: a retry only publishes it.")
		r.job.Run.SetResult("") // it would follow the error, and give each card's failure a cause of its own
	}
	return err
}

// mayPublish returns an error if the run was stopped or has a question. Status outlasts an outage of triggerd.
func (r *Round) mayPublish(ctx context.Context) error {
	switch status, err := r.job.Run.Status(ctx); {
	case err != nil:
		return cmp.Or(context.Cause(ctx), fmt.Errorf("check whether the run was stopped: %w", err))
	case status.Stopping:
		return botkit.ErrStopped
	case status.Waiting:
		return errWaiting
	}
	return nil
}

// ended returns the outcome of a run whose pull request has ended. Uncommitted work stays so, and moves to the
// next branch.
func (r *Round) ended(ctx context.Context) error {
	r.job.Run.Link(r.pull.URL)
	if work, err := r.tree.Work(ctx, cmp.Or(r.tree.State.Shared, r.BaseCommit)); err != nil || work.Commits+work.Uncommitted == 0 {
		return err
	}
	return fmt.Errorf("the pull request was %s during the run, so nothing was published. The work stays in %s, and the card's next launch starts a new branch", howEnded(r.pull), r.tree.Dir)
}

func howEnded(pull *forge.Pull) string {
	if pull.MergedAt != "" {
		return "merged"
	}
	return "closed"
}

// rejection matches the line of `git push --porcelain` for a rejected ref.
var rejection = regexp.MustCompile(`(?m)^!\t\S+\t(.*)$`)

// push takes in what others have pushed meanwhile, and pushes the branch. If it does not differ from the
// base, the result becomes a question instead.
func (r *Round) push(ctx context.Context, text string) error {
	if err := r.fetch(ctx); err != nil {
		return err
	}
	tracking := trackingRef(r.d.origin, r.target)
	tip := r.tree.Resolve(ctx, tracking)
	if tip != "" {
		if err := r.tree.TakeIn(ctx, tracking); err != nil {
			return err
		}
	}
	if r.tree.Succeeds(ctx, "diff", "--quiet", "--no-ext-diff", "--no-textconv", "--ignore-submodules=none", r.BaseCommit+"...HEAD", "--") {
		r.note("The branch does not differ from its base, so there is nothing to publish.")
		r.job.Run.Ask(cmp.Or(text, "The run has changed nothing. What should it do?"))
		return errWaiting
	}
	if r.target == r.base.branch || r.target == r.base.defaultBranch {
		return fmt.Errorf("the card's branch %s is the base, to which the runner never pushes", r.target)
	}
	if err := r.mayPublish(ctx); err != nil {
		return err
	}
	commit := r.tree.Resolve(ctx, "HEAD")
	if commit == "" { // an empty source would delete the branch
		return cmp.Or(context.Cause(ctx), fmt.Errorf("%s has no commit", r.tree.Dir))
	}
	if tip != commit { // otherwise an earlier run may have pushed it, and crashed
		r.tree.State.Replaced = tip
		if err := r.tree.SaveState(); err != nil {
			return err
		}
	}
	out, err := r.d.remotely(ctx, r.d.origin, "push", "--porcelain", "--no-follow-tags", "--no-recurse-submodules", "origin", commit+":refs/heads/"+r.target)
	if why := rejection.FindStringSubmatch(out); why != nil && err != nil {
		return fmt.Errorf("origin rejected the push: %s: %w", why[1], err)
	}
	if err != nil {
		return fmt.Errorf("push to origin: %w", err)
	}
	if r.tree.State.Replaced != commit {
		r.Replaced = r.tree.State.Replaced
	}
	r.tree.State.Shared = commit
	return r.tree.SaveState()
}

// open gives the pushed branch a pull request, and links the run to it.
func (r *Round) open(ctx context.Context, text string) (err error) {
	if r.forge() == nil {
		r.note("The branch %s was pushed to origin. No pull request was opened, because that is possible only on GitHub, Gitea and Forgejo.", r.target)
		return nil
	}
	if r.pull == nil {
		if err := r.mayPublish(ctx); err != nil {
			return err
		}
		r.pull, err = r.forge().Open(ctx, forge.OpenParams{
			Repository: r.repository, Head: r.head(), Base: r.base.branch, Title: r.title(),
			Body: strings.TrimSpace(r.reference() + "\n\n" + disarm.Markdown(text)), // a text could hide what follows it
		})
		if err != nil {
			return fmt.Errorf("open the pull request: %w", err)
		}
	}
	r.job.Run.Link(r.pull.URL)
	fmt.Fprintf(r.job.Terminal, "  Pull request: %s\n", redact.OneLine(r.pull.URL))
	return nil
}

// mask masks the forge's token, which the run does not know if it is not from a variable.
func (r *Round) mask(text string) string {
	secrets := redact.EnvironSecrets(os.Environ())
	if r.d.forge != nil {
		secrets = append(secrets, r.d.forge.Token)
	}
	return redact.Secrets(redact.Controls(text), secrets...)
}

// title returns the title of the pull request and of commits.
func (r *Round) title() string {
	title := []rune(disarm.Plain(redact.OneLine(r.mask(cmp.Or(r.card.Title, r.job.Run.Subscription.Name)))))
	if len(title) > titleMaxRunes {
		title = append(title[:titleMaxRunes], '…')
	}
	return string(title)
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
	var launch trigger.LaunchBody // the run's own report URL has the address that this runner uses, not the public one
	_ = json.Unmarshal(r.job.Run.Raw, &launch)
	server, _, _ := strings.Cut(launch.ReportURL, trigger.ReportPath)
	return fmt.Sprintf("Card: [%s](<%s/w/%s/cards/%s>)", r.card.Name, server, url.PathEscape(launch.TenantID), url.PathEscape(r.card.ID))
}
