package trigger

import (
	"cmp"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
)

const (
	// A row remembers up to repliesKept answers of repliesMaxBytes together, and as many comments.
	repliesKept     = 20
	repliesMaxBytes = 192 << 10
	// ReportWaitMax is how long a report may wait for a reply.
	ReportWaitMax = time.Minute
	// exitedPatience is how long a question stays open after its process has exited: effectively forever.
	exitedPatience = 100 * 365 * 24 * time.Hour
)

// Reply is what a trusted person wrote to a run: an answer, or a comment on its card.
type Reply struct {
	// N numbers the replies of a row from 1 on. It is the cursor for Report.After.
	N          int `json:"n"`
	Generation int `json:"generation,omitempty"`
	// ID is that of the comment. A row takes each once.
	ID   string    `json:"id"`
	By   string    `json:"by"`
	At   time.Time `json:"at"`
	Text string    `json:"text"`
	// URL is the comment's address on a tracker, and Attachments are its files there.
	URL         string                `json:"url,omitempty"`
	Attachments *[]tracker.Attachment `json:"attachments,omitempty"`
	// Question is set if the reply answered one.
	Question string `json:"question,omitempty"`
	// Confirms is set if the question was asked with Report.Confirm.
	Confirms bool `json:"confirms,omitempty"`
	// Permission says what the answer has decided, if the question was a runner's request for permission.
	Permission Permission `json:"permission,omitempty" enum:"allowed,denied"`
	// Unused is set until an unattended run acknowledges the answer. A later run that asks the same question gets it.
	Unused bool `json:"unused,omitempty"`
	// Title is set if the reply stands for an edit of the card (RunText.Reply). Text is then the card's body.
	Title string `json:"-"`
	// Missed is set if the run asked another question before it had acknowledged this answer.
	Missed bool `json:"missed,omitempty"`
	// Launches is set if the comment launches the run's bot anyway.
	Launches bool `json:"launches,omitempty"`
}

// Did says what the reply's author has done, such as "answered" or "denied the request".
func (r Reply) Did() string {
	switch {
	case r.Permission != "":
		return string(r.Permission) + " the request"
	case r.answers():
		return "answered"
	case r.Title != "":
		return "edited the card"
	}
	return "commented"
}

// Question returns the open question of the row's run; "" if there is none.
func (e *Effect) Question() string {
	run := e.LatestRun()
	if e.State != StateRunning || run.State != RunNeedsInput || e.Stopping() {
		return ""
	}
	return cmp.Or(run.FullText(), "The run needs input.")
}

// Asks reports whether a question that a person has read is the open one. Released clients know only its
// summary, which counts unless that of an earlier question is the same.
func (e *Effect) Asks(read string) bool {
	open := e.Question()
	ambiguous := func(r Reply) bool { return r.Question != open && Summary(r.Question) == read }
	return read == open || read == Summary(open) && !slices.ContainsFunc(e.LatestRun().Replies, ambiguous)
}

// AskedAt returns when the open question was asked.
func (e *Effect) AskedAt() time.Time { return e.Run.latest() }

// Reply returns the row's reply with this id, or nil.
func (e *Effect) Reply(id string) *Reply {
	replies := e.LatestRun().Replies
	if i := slices.IndexFunc(replies, func(r Reply) bool { return r.ID == id }); i >= 0 {
		return &replies[i]
	}
	return nil
}

// RepliesAfter returns the replies to the row's latest run that follow a cursor. Without a cursor,
// it returns those that the bot has not acknowledged.
func (e *Effect) RepliesAfter(cursor *int) []Reply {
	run := e.LatestRun()
	after := *cmp.Or(cursor, &run.Acknowledged)
	return slices.DeleteFunc(slices.Clone(run.Replies), func(r Reply) bool { return r.Generation != e.Generation || r.N <= after })
}

// Answers returns the replies that answered a question, over all generations of the row.
func (e *Effect) Answers() []Reply {
	return slices.DeleteFunc(slices.Clone(e.LatestRun().Replies), func(r Reply) bool { return !r.answers() })
}

func (r Reply) answers() bool { return r.Question != "" }

// IsAnswerTo reports whether the reply answered a question, of which a server older than 0.4.0 keeps only the summary.
func (r Reply) IsAnswerTo(question string) bool {
	return r.answers() && (r.Question == question || r.Question == Summary(question))
}

func (r *Run) lastReply() int {
	if len(r.Replies) == 0 {
		return 0
	}
	return r.Replies[len(r.Replies)-1].N
}

// keepsQuestion reports whether the report would end an open question, but must not.
func (e *Effect) keepsQuestion(r *Report) bool {
	return r.KeepQuestion && e.Question() != "" && (r.State == RunGoing || r.State == RunSucceeded)
}

// asksAgain reports whether a bot that reads replies repeats a question because the answer has not
// reached it yet.
func (e *Effect) asksAgain(r *Report) bool {
	if r.State != RunNeedsInput || r.After == nil && r.Wait == 0 && !r.KeepQuestion {
		return false
	}
	text := r.Clean().FullText()
	return slices.ContainsFunc(e.RepliesAfter(r.After), func(reply Reply) bool {
		return reply.answers() && (text == "" || reply.IsAnswerTo(text))
	})
}

// noteMissed marks the unacknowledged answers when a report asks another question, because the acknowledgement
// of its answer will cover them too. Call it before the report's cursor is applied.
func (r *Run) noteMissed(report *Report, generation int) {
	if report.State != RunNeedsInput {
		return
	}
	r.Replies = slices.Clone(r.Replies)
	for i, reply := range r.Replies {
		r.Replies[i].Missed = reply.Missed || reply.Generation == generation && reply.answers() && reply.N > r.Acknowledged
	}
}

// makeRoom drops old replies of the same sort as the last one, so that answers never displace an unread comment.
// Confirmations go before other answers.
func makeRoom(replies []Reply) []Reply {
	alike := func(r Reply) bool { return r.answers() == replies[len(replies)-1].answers() }
	for {
		count, size := 0, 0
		for _, r := range replies {
			if alike(r) {
				count++
				size += len(r.Question) + len(r.Text)
			}
		}
		if count == 1 || count <= repliesKept && size <= repliesMaxBytes {
			return replies
		}
		i := slices.IndexFunc(replies[:len(replies)-1], func(r Reply) bool { return alike(r) && r.Confirms })
		if i < 0 {
			i = slices.IndexFunc(replies, alike)
		}
		replies = slices.Delete(replies, i, i+1)
	}
}

// ReplyStep returns the step that gives a reply to the row's run. If reply.Question is set, the
// question ends: the run continues, or a new one starts if its process has exited (W16, no answer is lost).
func (e *Effect) ReplyStep(reply Reply, bot *BotSpec, now time.Time) (Step, error) {
	at := e.nextUpdate(now)
	run := e.LatestRun()
	reply.N = run.lastReply() + 1
	reply.Generation = e.Generation
	reply.Confirms = reply.answers() && run.Confirm
	reply.Permission = run.decide(&reply)
	reply.Unused = reply.answers() && run.Unattended()
	run.Replies = makeRoom(append(slices.Clone(run.Replies), reply))
	row := *e
	row.Run = &run
	step := Step{From: []State{StateRunning}, Set: map[string]any{"run": &run, "updated_at": at}}
	switch {
	case reply.answers() && run.Exited:
		return row.resumeStep(&reply, at)
	case reply.answers():
		h := row.Hear(&Report{State: RunGoing, Text: reply.By + " " + reply.Did()}, bot, now)
		h.set(step.Set, at)
	}
	return step, nil
}

// missedAnswer returns the latest answer, or with KeepComments any reply, that the bot has not acknowledged, if
// the report ends the run and asks for a new one in that case. Otherwise it returns nil.
func (e *Effect) missedAnswer(r *Report) *Reply {
	if !r.KeepQuestion || r.State != RunSucceeded || e.Question() != "" || e.Stopping() {
		return nil
	}
	for _, reply := range slices.Backward(e.RepliesAfter(nil)) {
		if (reply.answers() || r.KeepComments && !reply.Launches) && (r.After == nil || reply.N > *r.After) {
			return &reply
		}
	}
	if edit := e.EditAfter(r.CardRev); edit != nil && r.KeepComments {
		return new(edit.Reply())
	}
	return nil
}

// resumeStep returns the step that starts a new run for an answer. That continues work that was
// already allowed, so the trigger's conditions and limits don't apply again.
func (e *Effect) resumeStep(answer *Reply, at time.Time) (Step, error) {
	ended := *e
	ended.State = StateDone
	// SeenAt keeps the answer from counting as an approval of the card's text (W15, outsiders).
	rerun := Decision{ID: answer.ID, Action: ActionRerun, By: answer.By, Note: "answered the question", At: at, SeenAt: e.UpdatedAt}
	if !answer.answers() {
		rerun.Note = answer.Did() + " as the run ended"
	}
	step, err := rerun.Step(&ended)
	if err != nil {
		return step, err
	}
	run := e.Run.anew()
	run.URL = e.Run.URL
	step.From = []State{e.State}
	step.Set["run"] = run
	step.Set["launch_anyway"] = true
	if e.ConsumeMarked { // the plan has the body of the first run, without the answer
		step.Set["plan"] = (*LaunchPlan)(nil)
		step.Set["consume"] = []string(nil)
		step.Set["consume_marked"] = false
	}
	return step, nil
}
