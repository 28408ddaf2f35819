package deliver

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/triggerd/triggerd/internal/runner/agent"
	"github.com/triggerd/triggerd/internal/runner/cause"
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

// check runs the user's command on a commit, unless that has passed it, or a person has allowed its failure.
func (r *Round) check(ctx context.Context, commit string) error {
	if r.d.Check == "" {
		return nil
	}
	accepted := func() bool { return r.result.Failure == "" || r.result.Allowed[failedCheck] != "" }
	beingAsked := r.d.Agent && r.repairs >= repairsMax && r.result.Output != ""
	known := r.result.Checked == commit && (accepted() || beingAsked)
	if !known {
		if err := r.runCheck(ctx, commit); err != nil {
			return err
		}
	}
	if accepted() {
		return nil
	}
	reason := fmt.Sprintf("the check %s failed (%s)", code(r.mask(r.d.Check)), r.result.Failure)
	return &refusal{fault: failedCheck, reason: reason, detail: r.result.Output, advice: repairAdvice}
}

// runCheck runs the command, undoes what it leaves in the worktree, and saves its outcome with the result.
func (r *Round) runCheck(ctx context.Context, commit string) error {
	r.progress("Checking: " + r.mask(r.d.Check))
	var failure, lendErr error
	var last job.Tail
	err := r.tree.Borrow(ctx, func() {
		lendErr = r.tree.Lend(ctx, r.job, func() error {
			_ = r.job.Box.Unreachable() // that was an earlier command's
			failure = r.d.execCheck(ctx, r.job, &last)
			r.logCommand("The check", &last, failure)
			if failure == nil {
				return nil
			}
			return r.checkObstacle()
		})
	})
	if err := cmp.Or(context.Cause(ctx), lendErr, err); err != nil {
		return err
	}
	return r.state.checked(commit, failure, quoteEnd("The end of its output:", r.mask(redact.Terminal(last.Raw()))))
}

// execCheck runs the user's check within its limits.
func (d *Deliverer) execCheck(ctx context.Context, j *job.Job, out io.Writer) error {
	timed, cancel := context.WithTimeoutCause(ctx, d.CheckTimeout, fmt.Errorf("it did not end within the --check-timeout of %s", d.CheckTimeout))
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

// checkObstacle returns the fault of the surroundings for which a check has failed, if the runner has seen one.
// The output does not count, because tests print all kinds of errors.
func (r *Round) checkObstacle() error {
	if err := r.job.Box.Unreachable(); err != nil && r.result.Obstructed < obstructedMax {
		return cmp.Or(r.state.obstructed(), cause.Blame(cause.Outage, fmt.Errorf("the check could not reach a host of --sandbox-host: %w", err)))
	}
	return cause.FullDisk(r.tree.StateDir, os.TempDir())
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
