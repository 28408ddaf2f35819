package botkit

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/internal/base/clone"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// DeferredError is what Work returns to end a run without a result, such as at a model's usage limit. The
// launch resumes later, and a Puller starts nothing until then.
type DeferredError struct {
	// Until is when to resume. If it is zero, the pause doubles from 30 seconds to 32 minutes. With
	// Puller.Unattended, it grows from 10 seconds to 5 minutes.
	Until time.Time
	// Text says why.
	Text string
	// RedBase, if set, is a commit of the base branch on which the check fails too. Only this launch then waits, for
	// 30 minutes if Until is zero, and Puller.Resume can end that. It is only for a run that a Puller has fetched.
	RedBase string
}

func (e *DeferredError) Error() string { return cmp.Or(e.Text, "the run was deferred") }

// SetResult sets the Markdown with which the run ends. After a failure, it follows the error. One of more
// than 16 KiB loses its middle.
func (r *Run) SetResult(text string) { r.result.Store(new(r.maskDetail(text))) }

// Result returns the text of SetResult or, without one, the latest line. Secrets are masked.
func (r *Run) Result() string {
	return cmp.Or(r.explicitResult(), trigger.Summary(r.mask(r.news.last().Text)))
}

func (r *Run) explicitResult() string { return *cmp.Or(r.result.Load(), new("")) }

// SetUsage reports what the run has used of a model so far. One that is invalid is ignored.
func (r *Run) SetUsage(usage trigger.RunUsage) {
	if usage.Check() == nil {
		r.news.attach(func(latest *trigger.Report) { latest.Usage = new(clone.Of(usage)) })
	}
}

// SetWork reports the state of the run's worktree.
func (r *Run) SetWork(work trigger.RunWork) {
	r.news.attach(func(latest *trigger.Report) { latest.Work = work.Masked(r.secrets...) })
}

// endReport returns the report of the run's end, and its error. err is that of Work, and cause that of
// its context.
func (r *Run) endReport(err, cause error) (trigger.Report, error) {
	end := r.news.last()
	end.State = trigger.RunFailed
	end.KeepQuestion = r.news.keepQuestions.Load()
	end.After = r.inbox.after()
	deferred, defers := errors.AsType[*DeferredError](err)
	switch {
	case err == nil:
		end.State = trigger.RunSucceeded
		end.Text = r.Result()
		return end, nil
	case errors.Is(cause, ErrStopped):
		end.State = trigger.RunStopped
	case defers:
		end.State = trigger.RunDeferred
		end.Text = deferred.Text
		end.RedBase = deferred.RedBase
		end.ShutDown = errors.Is(err, ErrShutDown)
		if end.Until = deferred.Until; end.Until.After(time.Now()) { // JSON has no year after 9999
			end.Until = trigger.DeferUntil(end.Until, 0, time.Now()).UTC()
		}
		return end, err
	case errors.Is(cause, ErrUnreachable):
		err = cause
	case cause != nil:
		err = fmt.Errorf("the bot's process was shut down during the run: %w", err)
	}
	end.Text = err.Error() + "\n\n" + r.explicitResult()
	return end, err
}

// noteDeferral records that triggerd has deferred the run, which another of its processes may have asked for.
func (r *Run) noteDeferral(deferral *DeferredError) {
	if deferral.Until.IsZero() {
		return
	}
	r.deferral.Store(deferral)
	if r.deferred != nil && deferral.RedBase == "" {
		r.deferred(*deferral)
	}
}

// errNoDeferrals is added to the error of a deferred run that has failed instead.
var errNoDeferrals = fmt.Errorf("%w: the run failed, because the server is too old to defer it", ErrBroken)
