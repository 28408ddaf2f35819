package deliver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/runner/agent"
	"github.com/triggerd/triggerd/internal/runner/change"
	"github.com/triggerd/triggerd/internal/runner/job"
	"github.com/triggerd/triggerd/internal/text/runlog"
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
	// grants are stored if a person allows it.
	grants agent.Grants
}

func (e *refusal) Error() string { return paragraphs(e.reason, e.detail) }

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
		r.record.Before = nil
		r.record.Refused = ""
		r.record.Change = change.Change{NoChange: r.record.Change.NoChange} // a retry may have to report this again
		r.record.Notices = nil
		return r.saveRecord()
	case errors.Is(err, errWaiting):
		r.forgetResult()
		return nil
	case isStop(ctx, err):
		r.record.Stopped = true
		r.forgetResult()
		return errors.Join(err, r.saveRecord())
	case r.result != nil && !r.pull.Ended():
		r.note("The work and its result are saved: a retry only publishes it.")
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
		r.repairs = r.result.Repairs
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
	r.result = &result{Launch: r.launch(), At: time.Now(), Text: r.mask(run.Result()), Feedback: run.Event.FeedbackIDs(), Repairs: r.repairs}
	r.result.Model = r.job.Model
	r.result.Conversation = r.job.Conversation
	return r.saveResult()
}

// runTask runs the task, and records what it has said about its change.
func (r *Round) runTask(ctx context.Context, task job.Task) error {
	r.record.Repairs = cmp.Or(r.record.Refused, r.record.Repairs)
	r.record.Change.NoChange = nil
	if err := errors.Join(r.saveRecord(), r.tree.UpdateSubmodules(ctx)); err != nil {
		return err
	}
	r.job.Guide = r.guide(ctx)
	err := r.tree.Lend(ctx, r.job, func() error { return task(ctx, r.job) })
	r.tree.Unlock()
	r.job.NewConversation = false
	r.job.Continues = true
	described, malformed := r.record.Change.WithFile(r.job.ChangeFile())
	_ = os.RemoveAll(r.job.ChangeFile())
	if malformed != nil {
		reason := fmt.Sprintf("the change file ($%s) is not valid: %s", change.FileEnv, r.mask(trigger.Summary(malformed.Error())))
		return cmp.Or(err, error(&refusal{fault: forbidden, reason: reason, advice: "Describe the change again, with the tool `describe_change`."}))
	}
	r.record.Change = described
	return cmp.Or(err, r.saveRecord())
}

// remedy prepares another attempt after a refusal, or returns the error with which the run ends.
func (r *Round) remedy(ctx context.Context, refused *refusal) error {
	r.record.Refused = r.tree.Resolve(ctx, "HEAD")
	if err := r.saveRecord(); err != nil {
		return err
	}
	r.progress("Not published, because " + refused.reason + ".")
	var answer string
	switch planRemedy(refused.fault, r.d.Agent, r.repairs) {
	case failRun:
		if refused.fault != rejectedPush && refused.fault != newConflict { // a person can fix those without the script
			r.forgetResult()
		}
		r.job.Run.SetResult("")
		return refused
	case handBack:
		r.repairs++
	case handOver:
	case askPerson:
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
			return r.allow(refused, reply)
		}
		r.repairs = 0
		reply.Question = ""
		answer = job.PromptOf([]trigger.Reply{reply})
	}
	r.forgetResult()
	r.job.Request = paragraphs("triggerd has not published your work, because "+refused.reason+".", refused.detail, refused.advice, answer)
	return nil
}

// question asks a person what to do about the refusal.
func (e *refusal) question() string {
	offer := "Answer **yes** to publish it anyway. Any other answer goes to the agent."
	switch e.fault {
	case forbidden:
		offer = "What should the agent do? Your answer goes to it."
	case rejectedPush:
		offer = "Answer **yes** to push it again. Any other answer goes to the agent."
	case protectedChange:
		offer = "Answer **yes** to allow this content. Any other answer denies it, and goes to the agent."
	case untouchedConflict:
		offer = "Answer **yes** to keep these files as they are, and drop the other side's change. Any other answer goes to the agent."
	}
	return paragraphs("The work is not published, because "+e.reason+".", e.detail, offer)
}

// allow records that a person has allowed the work in spite of a refusal.
func (r *Round) allow(refused *refusal, reply trigger.Reply) error {
	if r.result.Allowed == nil {
		r.result.Allowed = make(map[fault]string)
	}
	r.result.Allowed[refused.fault] = cmp.Or(reply.By, "a person")
	r.result.At = time.Now() // this answer is no reason to run the task again
	return errors.Join(agent.AddGrants(r.tree.StateDir, refused.grants), r.saveResult())
}

func paragraphs(texts ...string) string {
	return strings.Join(slices.DeleteFunc(texts, func(text string) bool { return text == "" }), "\n\n")
}
