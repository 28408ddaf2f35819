package agent

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coder/acp-go-sdk"

	"github.com/triggerd/triggerd/internal/runner/cause"
	"github.com/triggerd/triggerd/internal/runner/job"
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
	// secondTry is set once a prompt has failed for the card. It gets no images, which may have been the cause.
	secondTry bool
	// isTrial is set if the runner only checks the agent, without a run.
	isTrial bool
	// isProbe is set for the conversation of a probe, and probePassed for one whose probe has succeeded.
	isProbe, probePassed bool
	// calledTool is set if the agent has called a tool since its latest prompt.
	calledTool atomic.Bool
	// asking is held while a person is asked.
	asking chan struct{}

	mu    sync.Mutex
	state state
	turn  *turn // nil between prompts
	plan  []acp.PlanEntry
}

func newConversation(a *Agent, j *job.Job, abort context.CancelCauseFunc) *conversation {
	return &conversation{Agent: a, job: j, dir: j.WorkDir(), abort: abort, asking: make(chan struct{}, 1), state: loadState(j, a.program.command)}
}

// converse runs one process of the agent, and prompts it until nothing is left to answer.
func (c *conversation) converse(ctx context.Context) error {
	p, err := c.start(ctx, c.say)
	if err != nil {
		return err
	}
	defer p.close(c.timeouts.exit)
	if err := c.open(ctx, p); err != nil {
		return err
	}
	c.namePlace()
	text := paragraphs(c.instructions(), c.job.Prompt())
	if given := c.session().Given; !given.IsZero() {
		text = paragraphs(laterRound, c.job.PromptAfter(given))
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
		unheard, err := c.job.Run.Unheard(ctx)
		if err != nil {
			return fmt.Errorf("read the comments on the card: %w", err)
		}
		for _, reply := range unheard {
			c.job.Log.Reply(reply)
		}
		if text = c.followUp(t, append(t.denials, unheard...)); text != "" {
			continue
		}
		if t.stop != acp.StopReasonEndTurn {
			return errors.New("the agent gave up, because its requests were denied: see --allow and --permissions")
		}
		c.save(func(s *state) { s.Session.Given = c.job.Given() })
		c.job.Run.SetResult(result)
		return nil
	}
}

// say shows a sentence of the runner on the card, and in the log.
func (c *conversation) say(text string) {
	c.job.Run.Say(text)
	c.job.Log.Note(text)
}

// namePlace names the model, the worktree and the conversation, once for each conversation.
func (c *conversation) namePlace() {
	j := c.job
	if id := string(c.session().ID); id != j.Conversation {
		j.Conversation = id
		j.ReportPlace()
		j.Log.Note(fmt.Sprintf("The agent begins.\nModel: %s\nWorktree: %s\nConversation: %s", cmp.Or(j.Model, "unknown"), c.dir, id))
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
	c.job.Heard = append(c.job.Heard, replies...)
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
	content, err := c.content(ctx, text)
	if err := cmp.Or(context.Cause(ctx), err); err != nil {
		return nil, err
	}
	t := c.beginTurn(ctx)
	waiting, giveUp := context.WithCancelCause(context.WithoutCancel(ctx))
	var watcher sync.WaitGroup
	watcher.Go(func() { giveUp(c.watch(ctx, waiting, p)) })
	request := acp.PromptRequest{SessionId: c.session().ID, Prompt: content}
	response, err := call[acp.PromptResponse](waiting, p, acp.AgentMethodSessionPrompt, request)
	giveUp(nil)
	watcher.Wait()
	c.endTurn(response)
	rejected, isRejected := errors.AsType[rejection](err)
	switch message := t.message.String(); {
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case isRejected:
		return nil, c.failedPrompt(rejected)
	case err != nil:
		return nil, err
	case isNotice(message):
		return nil, cause.Blame(cause.Limit, errors.New("the model is not available: "+message))
	case t.failed:
		return nil, c.failedPrompt(rejection{&acp.RequestError{Message: message}})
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

// content returns a prompt with the images that it links to.
func (c *conversation) content(ctx context.Context, text string) ([]acp.ContentBlock, error) {
	if !c.capabilities.PromptCapabilities.Image {
		return []acp.ContentBlock{acp.TextBlock(text)}, nil
	}
	images, notes, err := c.job.Images(ctx, text)
	if c.secondTry && len(images) > 0 {
		images = nil
		notes = []string{"The attached images are left out, because a prompt with them has failed."}
	}
	for _, note := range notes {
		if !slices.Contains(c.job.Notes, note) {
			c.job.Notes = append(c.job.Notes, note)
		}
	}
	content := []acp.ContentBlock{acp.TextBlock(paragraphs(text, strings.Join(notes, "\n")))}
	for _, image := range images {
		content = append(content, acp.TextBlock("This is "+image.Link+":"), acp.ImageBlock(base64.StdEncoding.EncodeToString(image.Data), image.MediaType))
	}
	return content, err
}
