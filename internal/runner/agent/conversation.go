package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coder/acp-go-sdk"

	"github.com/triggerd/triggerd/internal/runner/job"
	"github.com/triggerd/triggerd/pkg/botkit"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// explanationsMax is how often a run prompts its agent only to explain a denial.
const explanationsMax = 3

// The sentences around a prompt that continues a conversation.
const (
	laterRound  = "This is a new round on the same card, under the same rules. The worktree may have changed since your last turn."
	summarize   = "When you are done, end with a message that sums up all your work on this card."
	wasDenied   = "A request for permission was denied. Don't repeat it: continue without it, or explain what you need."
	wasNotShown = "A request for permission was denied, because it is too long to show to a person, or has a secret in it. Split it up, or continue without it."
)

// conversation is an agent's work on one job.
type conversation struct {
	*Agent
	job *job.Job
	dir string
	// abort ends the work with an error.
	abort        context.CancelCauseFunc
	capabilities acp.AgentCapabilities
	explanations int
	// asking is held while a person is asked.
	asking chan struct{}

	mu    sync.Mutex
	state state
	turn  *turn // nil between prompts
}

func newConversation(a *Agent, j *job.Job, abort context.CancelCauseFunc) *conversation {
	dir, _ := filepath.Abs(j.Dir)
	return &conversation{Agent: a, job: j, dir: dir, abort: abort, asking: make(chan struct{}, 1), state: loadState(j, a.program.command)}
}

// converse runs one process of the agent, and prompts it until nothing is left to answer.
func (c *conversation) converse(ctx context.Context) error {
	p, err := c.start(ctx, c.job.Run)
	if err != nil {
		return err
	}
	defer p.close(c.timeouts.exit)
	if err := c.open(ctx, p); err != nil {
		return err
	}
	text := paragraphs(c.instructions(), c.job.Prompt())
	if s := c.session(); !s.Told.IsZero() {
		text = paragraphs(laterRound, c.job.PromptSince(s.Told, s.Feedback...))
		if c.job.Continues {
			text = paragraphs(c.job.Request, summarize)
		}
	}
	result := "The agent ended its turn without a message."
	for {
		t, err := c.prompt(ctx, p, text)
		if err != nil {
			return err
		}
		result = cmp.Or(t.message.String(), result)
		told := time.Now()
		unheard, err := c.job.Run.Unheard(ctx)
		if err != nil {
			return fmt.Errorf("read the comments on the card: %w", err)
		}
		if text = c.followUp(t, append(t.denials, unheard...)); text != "" {
			continue
		}
		if t.stop != acp.StopReasonEndTurn {
			return errors.New("the agent gave up, because its requests were denied: see --allow and --permissions")
		}
		c.save(func(s *state) {
			s.Session.Told = told
			s.Session.Feedback = c.job.Run.Event.FeedbackIDs()
		})
		c.job.Run.SetResult(result)
		return nil
	}
}

// followUp returns the prompt after a turn, with what people have written meanwhile; "" if the work is done.
func (c *conversation) followUp(t *turn, replies []trigger.Reply) string {
	var explanation string
	switch {
	case c.explanations == explanationsMax:
	case t.notShown:
		explanation = wasNotShown
	case t.endedByDenial() && len(replies) == 0:
		explanation = wasDenied
	}
	if explanation != "" {
		c.explanations++
	}
	if len(replies) == 0 {
		return explanation
	}
	slices.SortStableFunc(replies, func(a, b trigger.Reply) int { return cmp.Compare(a.N, b.N) })
	return paragraphs(explanation, job.PromptOf(replies), summarize)
}

func paragraphs(texts ...string) string {
	for i, text := range texts {
		texts[i] = strings.TrimSpace(text)
	}
	return strings.Join(slices.DeleteFunc(texts, func(text string) bool { return text == "" }), "\n\n")
}

// prompt runs one turn. Without an error, the agent has ended it normally, or because of a denial.
func (c *conversation) prompt(ctx context.Context, p *process, text string) (*turn, error) {
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	t := c.beginTurn(ctx)
	waiting, giveUp := context.WithCancelCause(context.WithoutCancel(ctx))
	var watcher sync.WaitGroup
	watcher.Go(func() { giveUp(c.watch(ctx, waiting, p)) })
	request := acp.PromptRequest{SessionId: c.session().ID, Prompt: []acp.ContentBlock{acp.TextBlock(text)}}
	response, err := call[acp.PromptResponse](waiting, p, acp.AgentMethodSessionPrompt, request)
	giveUp(nil)
	watcher.Wait()
	c.endTurn(response)
	rejected, isRejected := errors.AsType[rejection](err)
	switch message := t.message.String(); {
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case isRejected:
		return nil, c.deferral(rejected)
	case err != nil:
		return nil, err
	case isNotice(message):
		return nil, &botkit.DeferredError{Text: "The model is not available: " + message}
	case t.stop != acp.StopReasonEndTurn && !t.endedByDenial():
		c.job.Run.SetResult(message)
		return nil, fmt.Errorf("the agent stopped early, with the reason %q", t.stop)
	}
	return t, nil
}

// watch returns why to stop waiting for a turn: the agent has been silent for too long, or ctx has ended and the
// agent has had its time to cancel.
func (c *conversation) watch(ctx, waiting context.Context, p *process) error {
	for wait := c.timeouts.silence; ctx.Err() == nil; {
		select {
		case <-waiting.Done():
			return nil
		case <-ctx.Done():
		case <-time.After(wait):
			if wait = c.timeouts.silence - p.silence(); wait > 0 {
				continue
			}
			if status, err := c.job.Run.Status(waiting); err == nil && !status.Waiting && len(c.asking) == 0 {
				return fmt.Errorf("the agent sent nothing for %s, so it was ended%s", c.timeouts.silence, p.lastOutput())
			}
			wait = c.timeouts.silence
		}
	}
	cancel := acp.CancelNotification{SessionId: c.session().ID}
	go func() { _ = p.conn.SendNotification(context.WithoutCancel(ctx), acp.AgentMethodSessionCancel, cancel) }() // it may not read
	select {
	case <-waiting.Done():
	case <-time.After(c.timeouts.cancel):
	}
	return context.Cause(ctx)
}

// deferral returns the error that defers a launch after the agent has rejected a request.
func (c *conversation) deferral(rejected rejection) error {
	text := "The agent reported an error: " + rejected.Error()
	if rejected.Code == codeAuthRequired && c.program.login != "" {
		text += ". To log in, run on the runner's machine: " + c.program.login
	}
	return &botkit.DeferredError{Text: text}
}
