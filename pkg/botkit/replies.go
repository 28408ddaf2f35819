package botkit

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// answerWait is how long one report waits for an answer.
	answerWait = 25 * time.Second
	// askPause is the pause after such a report that brought nothing.
	askPause = time.Second
)

// inbox has the replies that a run has received and not returned to its caller yet.
type inbox struct {
	mu     sync.Mutex
	cursor *int // nil before the first reply
	unread []trigger.Reply

	backlog backlog // Unheard does not depend on what the other methods have returned
}

func (in *inbox) after() *int {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.cursor
}

func (in *inbox) add(replies []trigger.Reply) {
	in.mu.Lock()
	defer in.mu.Unlock()
	for _, reply := range replies {
		if in.cursor == nil || reply.N > *in.cursor {
			in.unread = append(in.unread, reply)
			in.cursor = &reply.N
		}
	}
}

// take removes the unread replies that are wanted, and returns them.
func (in *inbox) take(wanted func(trigger.Reply) bool) (taken []trigger.Reply) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.unread = slices.DeleteFunc(in.unread, func(reply trigger.Reply) bool {
		if wanted(reply) {
			taken = append(taken, reply)
		}
		return wanted(reply)
	})
	return taken
}

// Attach returns the run of a report URL, for a process that another one has started for that
// run, such as a command in a script. It knows nothing of the launch, and sends no heartbeat. Use
// AskAndWait, Replies and Flush; and the methods for the card, after setting Card.ID to its id or name.
func Attach(reportURL string) (*Run, error) {
	_, tenantID, ok := trigger.SplitReportURL(reportURL)
	if !ok {
		return nil, errors.New("not a report URL of triggerd")
	}
	raw, err := json.Marshal(trigger.LaunchBody{ReportURL: reportURL, TenantID: tenantID})
	if err != nil {
		return nil, err
	}
	return newRun("", raw, silentDefault, 0, "")
}

// KeepQuestions changes what ends a question. From now on Say leaves it open. If Work returns nil
// while a question is open, or before it has read an answer, the run does not succeed: the answer
// starts a new run, which finds it in Event.Answers.
func (r *Run) KeepQuestions() { r.news.keepQuestions.Store(true) }

// Withdraw is Say, and ends an open question also after KeepQuestions.
func (r *Run) Withdraw(text string) { r.news.add(trigger.RunGoing, text, false) }

// Flush sends what Say, Ask and Link have queued. Only a run from Attach needs it.
func (r *Run) Flush(ctx context.Context) error { return r.flushNews(ctx) }

// AskAndWait asks a person and returns the answer. The question is Markdown, and a longer one than
// trigger.DetailMaxBytes is an error. It outlasts outages of triggerd. It returns ErrStopped if the run has
// to stop. If ctx ends first, the question stays open.
func (r *Run) AskAndWait(ctx context.Context, question string) (trigger.Reply, error) {
	ask, err := r.question(question)
	if err != nil {
		return trigger.Reply{}, err
	}
	return r.awaitAnswer(ctx, &r.inbox, ask)
}

// question returns the report that asks a question, unless people could not see all of it.
func (r *Run) question(text string) (trigger.Report, error) {
	text = strings.TrimSpace(redact.Secrets(redact.Terminal(text), r.textSecrets()...))
	ask := trigger.Report{State: trigger.RunNeedsInput, Text: text, Wait: int(answerWait.Seconds())}.Clean()
	switch {
	case ask.Text == "":
		return ask, errors.New("the question is blank")
	case len(text) > trigger.DetailMaxBytes:
		return ask, fmt.Errorf("the question has %d bytes, and the limit is %d (16 KiB): shorten it, and ask again", len(text), trigger.DetailMaxBytes)
	}
	return ask, nil
}

// awaitAnswer asks a question until it is answered. If another process replaces it, it waits for its turn.
func (r *Run) awaitAnswer(ctx context.Context, in *inbox, ask trigger.Report) (trigger.Reply, error) {
	for report := ask; ; {
		err := r.flushNews(ctx) // a line that was sent after the question would withdraw it
		var response reportResponse
		if err == nil {
			response, err = r.receive(ctx, in, report)
		}
		if answers := in.take(func(reply trigger.Reply) bool { return reply.IsAnswerTo(ask.FullText()) }); len(answers) > 0 {
			r.acknowledge(ctx, in.after())
			return answers[len(answers)-1], nil
		}
		switch {
		case response.stops():
			return trigger.Reply{}, ErrStopped
		case errors.Is(err, errRefused):
			return trigger.Reply{}, err
		case !sleep(ctx, askPause):
			return trigger.Reply{}, context.Cause(ctx)
		case response.Question != "":
			report = trigger.Report{Wait: ask.Wait}
		default:
			report = ask
		}
	}
}

// Replies returns what trusted people have written since the last call: comments on the card, and
// answers that AskAndWait has not returned. It does not wait.
func (r *Run) Replies(ctx context.Context) ([]trigger.Reply, error) {
	if _, err := r.receive(ctx, &r.inbox, trigger.Report{}); err != nil {
		return nil, err
	}
	replies := r.inbox.take(func(trigger.Reply) bool { return true })
	if len(replies) > 0 {
		r.acknowledge(ctx, r.inbox.after())
	}
	return replies, nil
}

// receive sends a report with the inbox's cursor, and keeps the replies of its response there.
func (r *Run) receive(ctx context.Context, in *inbox, report trigger.Report) (reportResponse, error) {
	report.After = in.after()
	response, err := r.exchange(ctx, report)
	in.add(response.Replies)
	return response, err
}

// acknowledge sends a cursor. If that fails, an answer may start a new run, but is not lost.
func (r *Run) acknowledge(ctx context.Context, cursor *int) {
	_ = retrySend(ctx, reportTimeout, func(ctx context.Context) error {
		_, err := r.post(ctx, trigger.Report{After: cursor})
		return err
	})
}

// reportResponse is triggerd's response to a report.
type reportResponse struct {
	Stop     *bool
	Question string
	Replies  []trigger.Reply
	Edit     *trigger.RunText
	Deferred struct {
		Until   time.Time
		Text    string
		RedBase string `json:"red_base"`
	}
}

func (r reportResponse) stops() bool { return r.Stop != nil && *r.Stop }

// exchange sends a report once.
func (r *Run) exchange(ctx context.Context, report trigger.Report) (reportResponse, error) {
	report.KeepComments = report.State == trigger.RunSucceeded && r.inbox.backlog.read.Load()
	report.Unattended = r.unattended
	report.CardRev = r.cardRev.Load()
	body, err := encodeReport(report)
	if err != nil {
		return reportResponse{}, err
	}
	text, err := r.request(ctx, http.MethodPost, "application/json", body, time.Duration(report.Wait)*time.Second)
	if err != nil {
		return reportResponse{}, err
	}
	var response reportResponse
	if json.Unmarshal(text, &response) != nil || response.Stop == nil {
		return reportResponse{}, errors.New("the response to the report is not triggerd's")
	}
	r.setOpen(response.Question)
	r.noteDeferral(new(DeferredError(response.Deferred)))
	return response, nil
}
