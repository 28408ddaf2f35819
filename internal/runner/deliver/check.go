package deliver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/runner/agent"
	"github.com/triggerd/triggerd/internal/runner/job"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// checkOutputMaxBytes is how much a check may print.
	checkOutputMaxBytes = 64 << 20
	// obstructedMax deferrals take about three minutes. After them, the unreachable host may be a coincidence.
	obstructedMax = 8
	// shownMaxBytes is how much of a text a prompt or a question shows.
	shownMaxBytes = 6 << 10
	// quotedMaxBytes leaves room for the rest of a question.
	quotedMaxBytes = trigger.DetailMaxBytes * 3 / 4
)

const repairAdvice = "Fix that in the files, or correct the commit message with the tool `describe_change`. " +
	"triggerd then replaces the unpublished commits by one, so you need no git command."

const cleanAdvice = "The check runs in a fresh checkout of the commit. That has no file that git ignores, and no package that only you have installed."

// check runs the user's command on a commit, unless that has passed it, or a person has allowed its failure.
func (r *Round) check(ctx context.Context, commit string) error {
	if r.d.Check == "" {
		return nil
	}
	accepted := func() bool { return r.result.Failure == "" || r.result.Allowed[failedCheck] != "" }
	outOfRepairs := r.repairs >= repairsMax && r.result.Output != ""
	beingAsked := r.d.Agent && (outOfRepairs || r.result.BaseFails)
	checkedAlike := r.result.Checked == commit && r.result.Clean == r.d.CleanCheck
	if known := checkedAlike && (accepted() || beingAsked); !known {
		if err := r.runCheck(ctx, commit); err != nil {
			return err
		}
	}
	switch {
	case accepted():
		return nil
	case r.d.CleanCheck && !r.result.BaseFails:
		return r.blameBase(ctx, commit)
	}
	return r.checkRefusal()
}

// checkRefusal returns the refusal for the result's failed check.
func (r *Round) checkRefusal() *refusal {
	command := "the check " + code(r.mask(r.d.Check))
	if r.result.SetupFailed {
		command = "the check's set-up " + code(r.mask(r.d.Setup))
	}
	refused := &refusal{fault: failedCheck, reason: fmt.Sprintf("%s failed (%s)", command, r.result.Failure), output: r.result.Output, advice: repairAdvice}
	if r.result.Clean {
		refused.advice = paragraphs(repairAdvice, cleanAdvice)
	}
	if r.result.BaseFails {
		refused.reason += ", and the base fails too"
		refused.beyondRepair = true
	}
	return refused
}

// runCheck runs the command, and saves its outcome with the result.
func (r *Round) runCheck(ctx context.Context, commit string) (err error) {
	var v verdict
	if r.d.CleanCheck {
		v, err = r.checkCleanly(ctx, *r.job, commit)
	} else {
		v, err = r.checkInWorktree(ctx)
	}
	if err == nil || v.failure != nil { // a stopped check has output too
		r.logVerdict("The", &v)
	}
	if err != nil {
		return err
	}
	if err := r.checkObstacle(&v); err != nil {
		return err
	}
	content, err := r.contentOf(context.WithoutCancel(ctx), commit)
	if err != nil {
		return err
	}
	failure := v.failure
	if exit, ok := errors.AsType[*job.ExitError](failure); ok { // the refusal names the command itself
		failure = exit
	} else if failure != nil {
		failure = errors.New(r.mask(failure.Error()))
	}
	if failure == nil {
		r.failedChecks = nil
	} else {
		r.failedChecks = append(r.failedChecks, time.Now())
	}
	r.state.tried(attempt{content: content, clean: r.d.CleanCheck, failed: failure != nil, inSetup: v.inSetup})
	return r.state.checked(commit, failure, r.quoteOutput("The end of its output:", &v))
}

// contentOf identifies what the task has decided about a commit: its files, and the messages that it has supplied.
// The result differs after a restart, because a check that passes with corrected settings is not unreliable.
func (r *Round) contentOf(ctx context.Context, commit string) (string, error) {
	h, err := r.observeHistory(ctx)
	if err != nil {
		return "", err
	}
	var messages []string
	for _, c := range h.Commits {
		if c.ByAgent() {
			messages = append(messages, c.Message)
		}
	}
	if messages == nil { // a repair has folded its commits
		messages = r.tree.State.Messages
	}
	files, err := r.tree.Run(ctx, "rev-parse", commit+"^{tree}")
	return textDigest(fmt.Sprintln(files, r.record.Change.CommitMessage, r.record.Change.Title, messages, r.d.started.UnixNano())), err
}

// checkCleanly checks a commit in a fresh checkout.
func (r *Round) checkCleanly(ctx context.Context, j job.Job, commit string) (verdict, error) {
	announce := func(text string) { r.progress(r.mask(text)) }
	return r.d.try(ctx, j, trial{commit: commit, announce: announce, setupOut: io.Discard, checkOut: io.Discard, inspect: r.learnSecretsOf})
}

// checkInWorktree checks the worktree, and undoes what the command leaves there.
func (r *Round) checkInWorktree(ctx context.Context) (v verdict, err error) {
	if err := r.renewSetup(ctx); err != nil {
		return v, err
	}
	r.progress("Checking: " + r.mask(r.d.Check))
	var lendErr error
	err = r.tree.Borrow(ctx, func() {
		lendErr = r.tree.Lend(ctx, r.job, func() error {
			v = r.d.tryCheck(ctx, r.job, io.Discard)
			return v.fullDisk(r.tree.StateDir)
		})
	})
	return v, cmp.Or(context.Cause(ctx), lendErr, err)
}

// logVerdict logs how a check has ended. whose begins the sentence.
func (r *Round) logVerdict(whose string, v *verdict) {
	command := " check"
	if v.inSetup {
		command = " set-up"
	}
	r.logCommand(whose+command, &v.output, v.failure)
}

func (r *Round) quoteOutput(label string, v *verdict) string {
	return quoteEnd(label, r.mask(redact.Terminal(v.output.Raw())))
}

// passedText says where the result's commit has passed the check, and at which try.
func (r *Round) passedText(command string) string {
	place := "the worktree"
	if r.result.Clean {
		place = "a fresh checkout"
	}
	text := fmt.Sprintf("In %s, %s passed on %s.", place, command, r.result.Checked)
	const unreliable = " It took %v tries without a change, so the check may be unreliable."
	switch {
	case r.result.Tries == 2:
		text += fmt.Sprintf(unreliable, "two")
	case r.result.Tries > 2:
		text += fmt.Sprintf(unreliable, r.result.Tries)
	}
	return text
}

func (d *Deliverer) withCheckTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(ctx, d.CheckTimeout, fmt.Errorf("it did not end within the --check-timeout of %s", d.CheckTimeout))
}

// execCheck runs the user's check within its limits.
func (d *Deliverer) execCheck(ctx context.Context, j *job.Job, out io.Writer) error {
	timed, cancel := d.withCheckTimeout(ctx)
	defer cancel()
	running, end := context.WithCancelCause(timed)
	defer end(nil)
	var last job.Tail
	err := j.Exec(running, job.Command{Line: d.Check, Stdout: io.MultiWriter(out, &last, &floodGuard{end: end})})
	if advice := j.Box.LookupAdvice(last.Raw()); err != nil && advice != "" {
		fmt.Fprintf(out, "\ntriggerd: %s.\n", advice)
	}
	return err
}

// checkObstacle returns the fault of the surroundings for which a check has failed, unless the same work has
// been deferred too often for one.
func (r *Round) checkObstacle(v *verdict) error {
	switch {
	case v.obstacle == nil, r.result == nil:
		return v.obstacle
	case r.result.Obstructed >= obstructedMax:
		return nil
	}
	return cmp.Or(r.state.obstructed(), v.obstacle)
}

// floodGuard ends a command that prints too much.
type floodGuard struct {
	written int
	end     context.CancelCauseFunc
}

// Write implements io.Writer.
func (g *floodGuard) Write(data []byte) (int, error) {
	if g.written += len(data); g.written > checkOutputMaxBytes {
		g.end(fmt.Errorf("it printed more than %d MiB", checkOutputMaxBytes>>20))
	}
	return len(data), nil
}

// quoteEnd returns a label, and the end of an untrusted text as a block of code.
func quoteEnd(label, text string) string {
	text = strings.TrimSpace(text)
	for {
		quoted, _ := agent.Quote(label, text)
		if len(quoted) <= shownMaxBytes {
			return quoted
		}
		text = "…" + strings.ToValidUTF8(text[len(text)/8:], "")
	}
}

// code returns a line as inline code in Markdown.
func code(text string) string {
	text = redact.OneLine(text)
	fence := "`"
	for strings.Contains(text, fence) {
		fence += "`"
	}
	if fence != "`" {
		text = " " + text + " "
	}
	return fence + text + fence
}
