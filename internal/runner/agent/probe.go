package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/triggerd/triggerd/internal/runner/cause"
)

// probePrompt has nothing of a card, so no card can be the reason if it fails.
const probePrompt = "This is a test of the connection. Use no tool, and reply with the word OK."

// attempt is converse with a probe after an error whose cause is unknown. If the probe fails too, the fault is not the
// card's (W26, whose fault).
func (c *conversation) attempt(ctx context.Context) error {
	c.calledTool.Store(false)
	err := c.converse(ctx)
	if errors.Is(err, errResumeBroke) {
		err = c.converse(ctx)
	}
	_, isRejected := errors.AsType[rejection](err)
	isUnknown := isRejected && cause.Of(err) == cause.Card
	modelWorks := c.calledTool.Load() || c.probePassed
	if !isUnknown || modelWorks {
		return err
	}
	c.job.Log.Note("Testing the model with a trivial prompt, because " + err.Error())
	switch failure := c.probe(ctx); {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case failure != nil:
		kind := cmp.Or(cause.Of(failure), cause.Outage)
		return cause.Blame(kind, fmt.Errorf("even a trivial prompt fails, so check the agent's account, model and version: %w", failure))
	}
	c.probePassed = true
	return err
}

// probe sends probePrompt in a conversation of its own, which is not saved and gets no permission. It runs in the
// worktree, because the repository's settings may choose the model.
func (c *conversation) probe(ctx context.Context) error {
	ctx, cancel := context.WithTimeoutCause(ctx, c.timeouts.probe, fmt.Errorf("%w within %s", errNoResponse, c.timeouts.probe))
	defer cancel()
	trial := newConversation(c.Agent, c.job, c.abort)
	trial.isProbe = true
	trial.state = state{}
	p, err := trial.start(ctx, func(string) {})
	if err != nil {
		return err
	}
	defer p.close(c.timeouts.exit)
	if err := trial.open(ctx, p); err != nil {
		return err
	}
	if _, err := trial.prompt(ctx, p, probePrompt); !trial.calledTool.Load() { // only a working model calls a tool
		return err
	}
	return nil
}
