package botkit

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// backlog has the replies that Unheard has yet to return.
type backlog struct {
	// read is set once Unheard was called.
	read atomic.Bool

	mu      sync.Mutex
	listed  int // the number of the last reply that was considered
	replies []trigger.Reply
}

// Unheard returns the comments of this run that don't launch its bot anyway, and the answers that none of its
// processes has received: in order, and each once. It does not wait. With Puller.Unattended, it also returns a trusted
// person's latest edit of the card, as a reply with a Title.
//
// After KeepQuestions, a run that has called it does not succeed with an unheard comment: that starts a new run.
func (r *Run) Unheard(ctx context.Context) ([]trigger.Reply, error) {
	r.inbox.backlog.read.Store(true)
	r.inbox.backlog.mu.Lock()
	defer r.inbox.backlog.mu.Unlock()
	before := r.inbox.backlog.listed
	response, err := r.collect(ctx)
	if err != nil {
		return nil, err
	}
	replies := r.inbox.backlog.replies
	r.inbox.backlog.replies = nil
	if len(replies) > 0 || r.inbox.backlog.listed > before {
		r.acknowledge(ctx, new(r.inbox.backlog.listed))
	}
	if response.Edit != nil {
		replies = slices.Insert(replies, 0, r.takeEdit(*response.Edit))
	}
	return replies, nil
}

// AllReplies returns the comments and answers of this run, including those that any of its processes has
// received. It acknowledges none of them, and outlasts outages.
func (r *Run) AllReplies(ctx context.Context) ([]trigger.Reply, error) {
	response, err := r.insist(ctx, trigger.Report{After: new(0)})
	return response.Replies, err
}

// collect adds the new replies to the backlog, whose lock the caller holds, and returns the response. Other
// processes acknowledge a comment along with their answer, so it reads all replies, and then the unacknowledged ones.
func (r *Run) collect(ctx context.Context) (reportResponse, error) {
	all, err := r.insist(ctx, trigger.Report{After: new(0)})
	if err != nil || len(all.Replies) == 0 {
		return all, err
	}
	unread, err := r.insist(ctx, trigger.Report{})
	if err != nil {
		return all, err
	}
	for _, reply := range all.Replies {
		received := !reply.Missed && !slices.ContainsFunc(unread.Replies, func(u trigger.Reply) bool { return u.N == reply.N })
		if reply.N > r.inbox.backlog.listed && !reply.Launches && !reply.Confirms && (reply.Question == "" || !received) {
			r.inbox.backlog.replies = append(r.inbox.backlog.replies, reply)
		}
		r.inbox.backlog.listed = max(r.inbox.backlog.listed, reply.N)
	}
	return all, nil
}

// insist sends what is queued and then a report. It outlasts an outage for as long as the run does.
func (r *Run) insist(ctx context.Context, report trigger.Report) (response reportResponse, err error) {
	if r.ReportURL == "" {
		return response, nil
	}
	err = retrySend(ctx, r.silent, func(ctx context.Context) error {
		if err := r.flushNews(ctx); err != nil && !errors.Is(err, errRefused) {
			return err
		}
		response, err = r.exchange(ctx, report)
		return err
	})
	return response, err
}

// Status is what triggerd knows about a run.
type Status struct {
	// Stopping is set if the run has to stop.
	Stopping bool
	// Waiting is set if a question is open, or its answer is unread, whichever process asked.
	Waiting bool
}

// Status sends what is queued, and asks triggerd about the run. It outlasts outages.
func (r *Run) Status(ctx context.Context) (Status, error) {
	response, err := r.insist(ctx, trigger.Report{})
	answered := slices.ContainsFunc(response.Replies, func(reply trigger.Reply) bool { return reply.Question != "" })
	return Status{Stopping: response.stops(), Waiting: response.Question != "" || answered}, err
}

// Confirm is AskAndWait for a question whose answer grants something: only a reply that was certainly written
// after the question was posted answers it. If ctx ends first, the question is withdrawn. A question that was
// open before is open again afterwards. Calls must not be concurrent.
//
// With Puller.Unattended, it asks for a permission: people are told what trigger.Reply.Allows says. A shutdown
// then leaves the question open, and the next run gets its answer by asking the same.
func (r *Run) Confirm(ctx context.Context, question string) (trigger.Reply, error) {
	ask, err := r.question(question)
	if err != nil {
		return trigger.Reply{}, err
	}
	ask.Confirm = true
	if r.Card != nil && r.Card.External != nil { // so that a tracker's whole seconds tell what was written before
		sleep(ctx, time.Until(time.Now().Truncate(time.Second).Add(time.Second)))
	}
	r.inbox.backlog.mu.Lock()
	before, err := r.collect(ctx)
	in := &inbox{cursor: new(r.inbox.backlog.listed)}
	r.inbox.backlog.mu.Unlock()
	if err != nil {
		return trigger.Reply{}, err
	}
	answer, err := r.awaitAnswer(ctx, in, ask)
	after, cancel := context.WithTimeout(context.WithoutCancel(ctx), reportTimeout)
	defer cancel()
	switch {
	case errors.Is(err, ErrStopped), errors.Is(context.Cause(ctx), ErrStopped):
	case err != nil && r.shutsDown(signalLag):
	case before.Question != "":
		_, _ = r.insist(after, trigger.Report{State: trigger.RunNeedsInput, Text: before.Question})
	case err != nil:
		_, _ = r.insist(after, trigger.Report{State: trigger.RunGoing})
	}
	return answer, err
}
