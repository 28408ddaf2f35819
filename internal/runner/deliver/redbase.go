package deliver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/runner/cause"
	"github.com/triggerd/triggerd/internal/runner/job"
	"github.com/triggerd/triggerd/pkg/botkit"
)

const redBaseAdvice = "If your task is to repair that failure, or your work has added another, fix it in the files. " +
	"Otherwise change nothing: triggerd checks your work again when the base is repaired."

// baseWait is a launch that was deferred because the base fails the check.
type baseWait struct {
	Launch string `json:"launch"`
	// Commit is the one that has failed. Ref is the base's local name, which follows Branch of the remote of Repository.
	Commit     string    `json:"commit"`
	Ref        string    `json:"ref"`
	Branch     string    `json:"branch,omitempty"`
	Repository string    `json:"repository,omitempty"`
	Until      time.Time `json:"until"`
	// Result is the launch's, if it has one. Another launch of the card may replace the result's file meanwhile.
	Result *result `json:"result,omitempty"`
}

// redBaseFacts are what is known when both the work and its base have failed.
type redBaseFacts struct {
	// moved is set if the base has another commit by now, and chased if this run has already started over for one.
	moved, chased bool
	// told is set if the agent has had its turn for the failure, and canWait if the launch can be deferred.
	hasAgent, told, canWait bool
}

type redBasePlan int

const (
	tryNewBase redBasePlan = iota
	tellAgent
	waitForBase
	leaveToPerson
)

func planRedBase(f redBaseFacts) redBasePlan {
	switch {
	case f.moved && !f.chased:
		return tryNewBase
	case f.hasAgent && !f.told:
		return tellAgent
	case f.canWait:
		return waitForBase
	}
	return leaveToPerson
}

// blameBase returns the error for a commit that has failed a clean check, after checking the base that it contains.
func (r *Round) blameBase(ctx context.Context, commit string) error {
	base, err := r.checkBase(ctx, cmp.Or(r.tree.MergeBase(context.WithoutCancel(ctx), r.BaseCommit, commit), r.BaseCommit), r.greenSince())
	if err != nil {
		return err
	}
	if !base.red {
		return r.checkRefusal()
	}
	if err := r.fetch(ctx); err != nil {
		return err
	}
	if len(r.failedChecks) > repairsMax { // the agent has used its turns on this failure already
		r.state.toldRedBase()
	}
	facts := redBaseFacts{moved: r.BaseCommit != base.commit, chased: r.chasedBase, hasAgent: r.d.Agent, told: r.record.ToldRedBase, canWait: r.canWait()}
	switch planRedBase(facts) {
	case tryNewBase:
		r.chasedBase = true
		r.wantsBase = true
		return errOvertaken
	case tellAgent:
		r.state.toldRedBase()
		reason := fmt.Sprintf("%s, and the base (%.12s) fails too", r.checkRefusal().reason, base.commit)
		return &refusal{fault: redBase, reason: reason, output: paragraphs(r.result.Output, base.output), advice: redBaseAdvice}
	case waitForBase:
		return r.awaitBase(base)
	case leaveToPerson:
	}
	if err := r.state.cannotAwaitBase(); err != nil {
		return err
	}
	return r.checkRefusal()
}

// greenSince returns the time before which a success of the base does not count. Before a person is asked or a script
// fails, the base has to pass after the work's first failure, because a service that the tests use may have broken.
func (r *Round) greenSince() time.Time {
	if len(r.failedChecks) == 0 || planRemedy(failedCheck, r.d.Agent, r.repairs) == handBack {
		return time.Time{}
	}
	return r.failedChecks[0]
}

// blameBaseForSetup returns the error for the set-up of a new worktree; nil if it has passed. A missing program or host is
// the fault of the runner's settings, which no later commit repairs.
func (r *Round) blameBaseForSetup(ctx context.Context, failure error, output string) error {
	exit, exited := errors.AsType[*job.ExitError](failure)
	if !r.d.CleanCheck || !r.canWait() || !exited {
		return failure
	}
	bySandbox := r.job.Box.Refusals() != "" || r.job.Box.LookupAdvice(output) != ""
	if bySandbox || exit.NotStarted() || cause.Of(failure) != cause.Card {
		return failure
	}
	base, err := r.checkBase(ctx, r.BaseCommit, time.Now())
	if err != nil || !base.inSetup {
		return cmp.Or(err, failure)
	}
	return r.awaitBase(base)
}

// canWait reports whether the launch can wait for its base. Without a card, its worktree ends with the run.
func (r *Round) canWait() bool { return r.job.Run.Card != nil }

// interruptsWait reports whether a person's retry or command has started the round while the card was waiting for
// a commit. A wait from before a restart ends without a person.
func (r *Round) interruptsWait(commit string) bool {
	return slices.ContainsFunc(r.waited, func(w baseWait) bool {
		checked := w.Until.Add(-baseTrusted)
		return w.Commit == commit && checked.After(r.d.started) && r.began.Before(w.Until)
	})
}

// checkBase returns the result of a commit of the base. No success before greenSince counts, and no failure before
// a person's retry or command.
func (r *Round) checkBase(ctx context.Context, commit string, greenSince time.Time) (*baseResult, error) {
	since := freshness{green: greenSince}
	if r.interruptsWait(commit) {
		since.red = r.began
	}
	return r.d.bases.of(commit).get(ctx, since, func() (baseResult, error) {
		r.progress(fmt.Sprintf("Checking the base, %.12s.", commit))
		j := *r.job
		j.Run = &botkit.Run{} // all cards share the result
		j.Base = commit
		v, err := r.checkCleanly(ctx, j, commit)
		if err != nil {
			return baseResult{}, err
		}
		r.logVerdict("The base's", &v)
		return baseResult{red: v.failure != nil, inSetup: v.inSetup, output: r.quoteOutput("The end of the output on the base:", &v)}, r.checkObstacle(&v)
	})
}

// awaitBase returns the deferral for a red base. Its text is the same for all cards, because it names their problem.
func (r *Round) awaitBase(base *baseResult) error {
	wait := baseWait{
		Launch: r.job.Run.EffectID, Commit: base.commit, Until: base.expiry(),
		Ref: r.base.ref, Branch: r.base.branch, Repository: r.source.Repository,
	}
	if err := r.state.awaitingBase(wait); err != nil {
		return err
	}
	command := "check"
	if base.inSetup {
		command = "set-up"
	}
	text := fmt.Sprintf("the %s fails on the base, %s (%.12s)", command, r.baseName(), base.commit)
	return &botkit.DeferredError{RedBase: base.commit, Until: wait.Until, Text: text}
}

// waitingResult returns the result with which this launch began to wait, if it is still valid; otherwise nil.
func (r *Round) waitingResult(last lastRun) *result {
	if saved := r.record.waitingResult(r.launch(), last); saved != nil && saved.covers(&r.job.Run.Event) {
		return saved
	}
	return nil
}

// waitingResult returns the result with which a launch began to wait, if the launches that have run since have
// left no unfinished work; otherwise nil.
func (r record) waitingResult(launch string, last lastRun) *result {
	if !last.finished && r.Before != nil {
		return nil
	}
	for _, w := range r.Waits {
		if w.Result != nil && w.Result.Launch == launch {
			return w.Result
		}
	}
	return nil
}
