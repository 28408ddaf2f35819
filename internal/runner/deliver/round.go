package deliver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/model/runlog"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/runner/git"
	"github.com/triggerd/triggerd/internal/runner/job"
	"github.com/triggerd/triggerd/internal/runner/worktree"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Round is one run in a card's worktree.
type Round struct {
	// BaseCommit is set once the base is fetched.
	BaseCommit string
	// Replaced is set once the work is pushed: see trigger.RunWork.
	Replaced string

	d    *Deliverer
	job  *job.Job
	tree *worktree.Worktree
	card *trigger.LaunchCard // empty if the launch has none
	// repository is the card's, and source the remote that has its base.
	repository string
	source     git.Remote
	base       base
	// target is the card's branch on origin, and pull its pull request, if it has one.
	target string
	pull   *provider.Pull
	// onlyMerges is set if a clean merge of the base is all that the launch needs.
	onlyMerges bool
	// waited has the card's waits for a red base, as they were when the round began.
	waited []baseWait
	began  time.Time
	// wantsBase is set while the work has to get the current base, because its own has failed the check.
	// chasedBase is set once publishing has started over for that, until the task runs again.
	wantsBase, chasedBase bool
	// failedChecks has the times of the run's failed checks since the last success, or since a person's answer.
	failedChecks []time.Time
	// onlyRepairs is set if the agent's latest request has no words of a person.
	onlyRepairs bool

	state
	// gaps say what the published work lacks.
	gaps []string
}

// Round returns the round of a job in a locked worktree, which need not exist yet.
func (d *Deliverer) Round(j *job.Job, tree *worktree.Worktree) *Round {
	repository := cmp.Or(j.Run.Repository(), d.defaultRepository())
	r := &Round{d: d, job: j, tree: tree, card: cmp.Or(j.Run.Card, &trigger.LaunchCard{}), source: d.remoteOf(repository), repository: repository}
	if repository == "" || strings.EqualFold(repository, d.origin.Repository) {
		r.repository = d.account.Repository // it may have been renamed
	}
	if d.forge != nil {
		j.Attachments = d.forge
	}
	j.Log.Secrets.Include(d.knownSecrets)
	r.state = loadState(tree, &tree.State)
	r.began = time.Now()
	r.waited = r.record.Waits
	r.wantsBase = slices.ContainsFunc(r.waited, func(w baseWait) bool { return w.Launch == j.Run.EffectID })
	return r
}

// note adds a sentence to the prompt and the card, once.
func (r *Round) note(format string, args ...any) {
	if note := fmt.Sprintf(format, args...); !slices.Contains(r.job.Notes, note) {
		r.job.Notes = append(r.job.Notes, note)
		r.job.Log.Note(note)
		fmt.Fprintf(r.job.Terminal, "  %s\n", redact.OneLine(note))
	}
}

// notice is a note that also follows the result, so that the issue shows it.
func (r *Round) notice(format string, args ...any) {
	r.note(format, args...)
	r.state.noticed(fmt.Sprintf(format, args...))
}

// gap is a note about what the published work lacks. It precedes the result, so that this is no plain success.
func (r *Round) gap(format string, args ...any) {
	r.note(format, args...)
	r.gaps = append(r.gaps, "Warning: "+fmt.Sprintf(format, args...))
}

// progress shows a step of the runner in the run's output and the terminal.
func (r *Round) progress(text string) {
	r.job.Log.Note(text)
	fmt.Fprintf(r.job.Terminal, "  %s\n", trigger.Summary(text))
	if r.d.Agent { // a script's last line is its result
		r.job.Run.Say(text)
	}
}

// forge returns the forge that has the card's repository; nil if pull requests can't be opened there.
func (r *Round) forge() provider.Publisher {
	if !r.source.SameHost(r.d.origin) {
		return nil
	}
	return r.d.forge
}

// Prepare gives the worktree the card's current code.
func (r *Round) Prepare(ctx context.Context) error {
	if err := r.recoverChange(); err != nil {
		return err
	}
	last := r.observeLastRun()
	r.dropOthersFeedback()
	r.withdrawRequests()
	var saved *result
	if !last.stopped {
		saved = cmp.Or(r.loadResult(), r.waitingResult(last))
	}
	chosen, err := r.observeRemote(ctx, saved != nil)
	if err != nil {
		return err
	}
	keepsWork := !r.tree.IsNew() && chosen.branch == r.tree.Branch
	if saved != nil && keepsWork {
		r.state.resume(saved, r.inputs())
	}
	local := context.WithoutCancel(ctx)
	if err := r.repair(local); err != nil {
		return err
	}
	if err := r.inherit(local, last); err != nil {
		return err
	}
	setupChanged := r.state.usesSetup(textDigest(r.d.Setup), r.tree.IsNew())
	if err := r.checkOut(ctx, chosen); err != nil {
		return err
	}
	r.learnSetupSecrets() // before the task can remove a file
	if err := r.adoptBranchPrefix(local); err != nil {
		return err
	}
	r.nameCommitters(ctx)
	r.job.Branch = r.tree.Branch
	if r.pull != nil && !r.pull.Ended() {
		r.job.PullRequest = r.pull.URL
		r.job.Run.Link(r.pull.URL)
	}
	if r.result != nil && setupChanged {
		return r.renewSetup(ctx)
	}
	if r.result != nil {
		return nil
	}
	if _, err = r.catchUp(ctx); err == nil {
		_, err = r.followBase(ctx)
	}
	if _, conflicts := errors.AsType[*refusal](err); conflicts && r.d.Agent {
		err = nil // its prompt names them
	}
	if err != nil {
		return err
	}
	if err := r.markStart(local); err != nil {
		return err
	}
	return r.mergeBase(ctx)
}

// observeRemote reads the base, the card's branches and its pull request, and chooses the branch to work on.
// Finished work stays on its branch.
func (r *Round) observeRemote(ctx context.Context, finished bool) (chosen checkout, err error) {
	if r.base, err = r.d.baseOn(ctx, r.source); err != nil {
		return chosen, err
	}
	if err := r.findNamedPull(ctx); err != nil {
		return chosen, fmt.Errorf("read the card's pull request: %w", err)
	}
	if err := r.fetch(ctx); err != nil {
		return chosen, err
	}
	chosen, err = r.chooseBranch(ctx, finished)
	if err := cmp.Or(context.Cause(ctx), err); err != nil { // an interrupted git finds no branch
		return chosen, err
	}
	if r.pull != nil && !r.pull.Ended() && r.pull.Base != r.base.branch {
		return chosen, r.useBase(ctx, "")
	}
	return chosen, nil
}

// repair cleans up after a run that has not ended in order.
func (r *Round) repair(ctx context.Context) error {
	r.tree.Unlock()
	if r.tree.IsNew() {
		return nil
	}
	if err := r.tree.Recover(ctx); err != nil {
		return err
	}
	if err := r.tree.Rejoin(ctx); err != nil {
		return err
	}
	r.settleStart(ctx)
	return r.tree.DropAbortedMerge(ctx)
}

// settleStart says which local commits the round leaves alone. Without a push, those of earlier runs are final.
func (r *Round) settleStart(ctx context.Context) {
	if r.d.PullRequest {
		r.state.keepUpTo("")
	} else if r.tree.State.Settled == "" {
		r.state.keepUpTo(r.tree.Resolve(ctx, "refs/heads/"+r.tree.Branch))
	}
}

// fetch gets the base and the card's branches, in one command if they are on one remote.
func (r *Round) fetch(ctx context.Context) error {
	var ofOrigin []string
	for _, root := range r.branchRoots() {
		ofOrigin = append(ofOrigin, root+"*")
	}
	if r.pull != nil && !r.pull.Ended() {
		ofOrigin = append(ofOrigin, r.pullBranch()+"*") // a pattern is no error if the branch was just deleted
	}
	if r.source == r.d.origin {
		ofOrigin = append(ofOrigin, r.base.branch)
	} else if err := r.d.fetch(ctx, r.source, r.base.branch); err != nil {
		return err
	}
	if err := r.d.fetch(ctx, r.d.origin, ofOrigin...); err != nil {
		return err
	}
	commit := r.d.repo.Resolve(ctx, r.base.ref)
	if commit == "" {
		return fmt.Errorf("the base %s does not exist any more: restart the runner with another --base", r.base.ref)
	}
	r.BaseCommit = commit
	r.job.Base = commit
	return nil
}

// checkOut creates the worktree if necessary, and puts it on the planned branch.
func (r *Round) checkOut(ctx context.Context, p checkout) error {
	isNew := r.tree.IsNew()
	if isNew {
		if err := r.setUp(ctx); err != nil {
			return err
		}
	}
	if former := r.tree.Branch; isNew || p.branch != former {
		unpushed := !isNew && r.tree.State.Shared != "" && !r.tree.Contains(ctx, r.tree.State.Shared, "refs/heads/"+former)
		if err := r.state.switching(); err != nil {
			return err
		}
		if leavesBase := p.takesIn != "" && r.runsBranchCode(); !isNew || leavesBase {
			if err := r.state.bringingIn(); err != nil {
				return err
			}
		}
		keptOn, err := r.tree.Switch(ctx, p.branch, cmp.Or(p.takesIn, r.BaseCommit))
		if err != nil {
			return err
		}
		if keptOn != "" || unpushed {
			r.notice("The branch %s has unpublished work of an earlier run, which the new branch lacks.", cmp.Or(keptOn, former))
		}
		r.settleStart(ctx)
	}
	return r.state.checkedOut(p.follows)
}

// setUp creates the worktree, and runs the set-up in it. Its output is logged once the secrets in its files are known.
func (r *Round) setUp(ctx context.Context) error {
	var output *job.Tail
	err := r.tree.Prepare(ctx, r.BaseCommit, func() error {
		if r.d.Setup == "" {
			return nil
		}
		r.job.Log.Note("Setting up: " + r.d.Setup)
		output = new(job.Tail)
		return r.tree.Lend(ctx, r.job, func() error { return r.d.setUp(ctx, r.job, output) })
	})
	if output != nil {
		r.learnSetupSecrets()
		r.logCommand("The set-up", output, err)
		return r.blameBaseForSetup(ctx, err, output.Raw())
	}
	return err
}

func (r *Round) learnSetupSecrets() { r.learnSecretsOf(r.tree) }

func (r *Round) learnSecretsOf(tree *worktree.Worktree) {
	for _, text := range tree.SetupEnvFiles() {
		r.d.setupSecrets.AddEnvFile(text)
	}
}

// logCommand logs how one of the user's commands has ended, with the end of its output.
func (r *Round) logCommand(name string, output *job.Tail, failure error) {
	const passedBytes, failedBytes = 2 << 10, 8 << 10
	if failure == nil {
		r.job.Log.Outcome(runlog.Runner, name+" passed.", output.Lines(), passedBytes)
		return
	}
	if exit, ok := errors.AsType[*job.ExitError](failure); ok {
		failure = exit
	}
	r.job.Log.Outcome(runlog.Failed, fmt.Sprintf("%s (%s)", name, failure), output.Lines(), failedBytes)
}
