package deliver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/model/runlog"
	"github.com/triggerd/triggerd/internal/runner/agent"
	"github.com/triggerd/triggerd/internal/runner/change"
	"github.com/triggerd/triggerd/internal/runner/job"
	"github.com/triggerd/triggerd/pkg/botkit"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// errWaiting means that the run ends with an open question, or with an answer that starts another.
var errWaiting = errors.New("the run waits for an answer")

// refusal is the error for work that is not published as it is.
type refusal struct {
	fault fault
	// reason is a clause, such as "the check failed". detail is Markdown, and advice tells the agent what to do.
	reason, detail, advice string
	// output quotes one of the user's commands. Only the agent gets it, because the card's texts may be published.
	output string
	// grants are stored if a person allows it.
	grants agent.Grants
	// beyondRepair is set if the agent gets no further turn before a person is asked.
	beyondRepair bool
}

func (e *refusal) Error() string { return paragraphs(e.reason, e.cardDetail()) }

// cardDetail returns the detail for the card.
func (e *refusal) cardDetail() string {
	if e.output != "" {
		return "The run's log has the output."
	}
	return e.detail
}

// Run runs a task in the prepared worktree, unless an earlier run has saved its result. If that succeeds, it
// commits and checks the work and, with Params.PullRequest, publishes it.
func (r *Round) Run(ctx context.Context, task job.Task) error {
	run := r.job.Run
	run.KeepQuestions()
	err := r.workUntilAccepted(ctx, task)
	switch {
	case err == nil:
		if by := r.result.Allowed[failedCheck]; by != "" && r.result.Failure != "" {
			r.gap("The check %s failed, and %s allowed publishing anyway.", code(r.mask(r.d.Check)), by)
		}
		run.SetResult(paragraphs(slices.Concat(r.gaps, []string{r.result.Text}, r.record.Notices)...))
		return r.state.accept()
	case errors.Is(err, errWaiting):
		return r.state.reopen()
	case isStop(ctx, err):
		return errors.Join(err, r.state.stop())
	case r.result != nil && !r.pull.Ended():
		if deferred, ok := errors.AsType[*botkit.DeferredError](err); ok && deferred.RedBase != "" {
			r.note("The work and its result are saved: a retry checks the work again.")
		} else {
			r.note("The work and its result are saved: a retry only publishes it.")
		}
		run.SetResult("") // it would follow the error, and give each card's failure a cause of its own
	}
	return err
}

func isStop(ctx context.Context, err error) bool {
	return errors.Is(err, botkit.ErrStopped) || errors.Is(context.Cause(ctx), botkit.ErrStopped)
}

// workUntilAccepted alternates between the task and publishing, for as long as the work is refused.
func (r *Round) workUntilAccepted(ctx context.Context, task job.Task) error {
	for {
		err := r.work(ctx, task)
		if err == nil {
			err = r.publish(ctx)
		}
		refused, ok := errors.AsType[*refusal](err)
		if !ok || ctx.Err() != nil {
			return err
		}
		if err := r.remedy(ctx, refused); err != nil {
			return err
		}
	}
}

// work runs the task and saves its result, unless there is one.
func (r *Round) work(ctx context.Context, task job.Task) error {
	run := r.job.Run
	switch {
	case r.result != nil:
		r.job.Model = r.result.Model
		r.job.Conversation = r.result.Conversation
		return nil
	case r.onlyMerges:
		r.onlyMerges = false
		run.SetResult(fmt.Sprintf("Merged %s, without conflicts.", r.base.branch))
	default:
		if err := r.runTask(ctx, task); err != nil {
			return err
		}
	}
	finished := result{
		Launch: r.launch(), Text: r.resultText(ctx), Inputs: r.inputs(), Feedback: run.Event.FeedbackIDs(),
		Model: r.job.Model, Conversation: r.job.Conversation,
	}
	if err := r.state.finish(finished); err != nil {
		return err
	}
	return r.recordReplies(ctx) // after the save, because it waits out an outage of triggerd
}

// resultText returns the text that describes the finished work. After a turn that has changed no file of a refused
// commit, that is still the earlier text. What the agent has replied to a person then follows the result.
func (r *Round) resultText(ctx context.Context) string {
	said := r.mask(r.job.Run.Result())
	earlier := r.record.RefusedText
	conflicted := r.tree.State.Merge != nil || r.tree.Rebasing()
	if !r.d.Agent || earlier == "" || conflicted {
		return said
	}
	if changed, err := r.tree.Differs(context.WithoutCancel(ctx), r.record.Repairing); changed || err != nil {
		return said // the result has to be saved even if git fails
	}
	if !r.onlyRepairs && said != earlier {
		r.state.noticed(said)
	}
	return earlier
}

// runTask runs the task, and records what it has said about its change.
func (r *Round) runTask(ctx context.Context, task job.Task) error {
	if err := errors.Join(r.state.working(), r.tree.UpdateSubmodules(ctx)); err != nil {
		return err
	}
	if err := r.renewSetup(ctx); err != nil {
		return err
	}
	r.tree.DownloadLFS(ctx, r.BaseCommit)
	r.job.Guide = r.guide(ctx)
	err := r.tree.Lend(ctx, r.job, func() error { return task(ctx, r.job) })
	r.tree.Unlock()
	r.job.NewConversation = false
	r.job.Continues = true
	r.chasedBase = false
	described, malformed := r.record.Change.WithFile(r.job.ChangeFile())
	_ = os.RemoveAll(r.job.ChangeFile())
	if malformed != nil {
		reason := fmt.Sprintf("the change file ($%s) is not valid: %s", change.FileEnv, r.mask(trigger.Summary(malformed.Error())))
		return cmp.Or(err, error(&refusal{fault: forbidden, reason: reason, advice: "Describe the change again, with the tool `describe_change`."}))
	}
	return cmp.Or(err, r.state.described(described))
}

// remedy prepares another attempt after a refusal, or returns the error with which the run ends.
func (r *Round) remedy(ctx context.Context, refused *refusal) error {
	if err := r.state.refuse(r.tree.Resolve(ctx, "HEAD")); err != nil {
		return err
	}
	r.progress("Not published, because " + refused.reason + ".")
	repairs := r.repairs
	if refused.beyondRepair {
		repairs = repairsMax
	}
	plan := planRemedy(refused.fault, r.d.Agent, repairs)
	r.onlyRepairs = plan != askPerson && refused.fault != newComment
	switch plan {
	case handBack:
		r.job.Request = refused.request()
		return r.state.handBack()
	case handOver:
		r.job.Request = refused.request()
		return r.state.reopen()
	case askPerson:
		return r.askAbout(ctx, refused)
	case failRun:
	}
	r.job.Run.SetResult("")
	if refused.fault == rejectedPush || refused.fault == blockedPush || refused.fault == newConflict { // a person can fix those without the script
		return refused
	}
	return cmp.Or(r.state.reopen(), error(refused))
}

// askAbout asks a person about a refusal. The answer allows the work, or else goes to the agent.
func (r *Round) askAbout(ctx context.Context, refused *refusal) error {
	ask := r.job.Run.Confirm
	if refused.fault == forbidden { // no answer allows it
		ask = r.job.Run.AskAndWait
	}
	r.job.Log.Text(runlog.Question, refused.question())
	reply, err := ask(ctx, refused.question())
	if err != nil {
		return err
	}
	r.job.Log.Reply(reply)
	if reply.Allows() && refused.fault != forbidden {
		return errors.Join(agent.AddGrants(r.tree.StateDir, refused.grants), r.state.allow(refused.fault, reply.By, reply.ID))
	}
	r.failedChecks = nil
	reply.Question = ""
	r.job.Request = paragraphs(refused.request(), job.PromptOf([]trigger.Reply{reply}))
	if err := r.state.instruct(); err != nil || refused.fault != failedCheck {
		return err
	}
	return r.followBaseAfterAnswer(ctx)
}

// request tells the agent about the refusal.
func (e *refusal) request() string {
	return paragraphs("triggerd has not published your work, because "+e.reason+".", e.detail, e.output, e.advice)
}

// question asks a person what to do about the refusal.
func (e *refusal) question() string {
	offer := "Answer **yes** to publish it anyway. Any other answer goes to the agent."
	switch e.fault {
	case forbidden:
		offer = "What should the agent do? Your answer goes to it."
	case rejectedPush, blockedPush:
		offer = "Answer **yes** to push it again. Any other answer goes to the agent."
	case protectedChange:
		offer = "Answer **yes** to allow this content. Any other answer denies it, and goes to the agent."
	case untouchedConflict:
		offer = "Answer **yes** to keep these files as they are, and drop the other side's change. Any other answer goes to the agent."
	}
	return paragraphs("The work is not published, because "+e.reason+".", e.cardDetail(), offer)
}

func paragraphs(texts ...string) string {
	return strings.Join(slices.DeleteFunc(texts, func(text string) bool { return text == "" }), "\n\n")
}
