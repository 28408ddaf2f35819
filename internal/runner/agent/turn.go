package agent

import (
	"cmp"
	"context"
	"encoding/json"
	"math"
	"slices"
	"strings"

	"github.com/coder/acp-go-sdk"

	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// messageEndBytes is how much of each end of a long message is kept. The result keeps less, so a secret that
	// this cut has split is not in it.
	messageEndBytes = 16 * trigger.DetailMaxBytes
	// These bound the unfinished tool calls that are remembered.
	callsMax      = 256
	callsMaxBytes = 2 * messageMaxBytes
)

// turn is what has happened since a prompt. The conversation's mutex guards it until it has ended.
type turn struct {
	// ctx ends with the turn.
	ctx    context.Context
	cancel context.CancelFunc

	message message
	calls   []*trackedCall
	stop    acp.StopReason
	// denials are the answers that have denied a request.
	denials []trigger.Reply
	// denied is set if a request was denied after the last message, and notShown if one could not be shown.
	denied, notShown bool
	// failed is set if the last message is an error. Codex reports one so, and then ends the turn as usual.
	failed bool
}

// trackedCall is an unfinished call, with all that the log needs.
type trackedCall struct {
	toolCall
	// announced lacks what requests for permission have said, so that one request never decides another.
	announced toolCall
	// shown is its label on the card, and preface the text that came with it, which is no output.
	shown, preface string
	outcome        outcome
}

// endedByDenial reports whether the agent has stopped at a denial, instead of telling its model, as Codex and opencode do.
func (t *turn) endedByDenial() bool {
	return t.denied && (t.stop == acp.StopReasonEndTurn || t.stop == acp.StopReasonCancelled)
}

// message is the agent's last message.
type message struct {
	id         acp.MessageId
	head, tail []byte
	// complete is set when something has followed it, and it is in the log.
	complete bool
}

// addChunk continues the agent's message, or begins the next.
func (c *conversation) addChunk(id acp.MessageId, text string) {
	m := &c.turn.message
	if m.complete || m.id != id {
		if strings.TrimSpace(text) == "" {
			return
		}
		c.endMessage()
		*m = message{id: id}
	}
	m.add(text)
}

func (m *message) add(text string) {
	n := min(len(text), messageEndBytes-len(m.head))
	m.head = append(m.head, text[:n]...)
	m.tail = append(m.tail, text[n:]...)
	m.tail = m.tail[max(0, len(m.tail)-messageEndBytes):]
}

func (m *message) String() string {
	return strings.TrimSpace(strings.ToValidUTF8(string(m.head)+string(m.tail), "")) // the cut may have split a character
}

func (c *conversation) beginTurn(ctx context.Context) *turn {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.turn = &turn{}
	c.calledTool.Store(false)
	c.turn.ctx, c.turn.cancel = context.WithCancel(ctx)
	return c.turn
}

// endTurn stops waiting for an answer, and records the turn's usage.
func (c *conversation) endTurn(response acp.PromptResponse) {
	c.turn.cancel()
	c.asking <- struct{}{}
	defer func() { <-c.asking }()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.turn.stop = response.StopReason
	for _, call := range c.turn.calls {
		if call.isNamed() { // Claude Code also updates calls that have finished
			c.logCall(call, "")
		}
	}
	c.endMessage()
	c.turn = nil
	c.job.Model = cmp.Or(usedModels(response.Meta), c.job.Model)
	if u := response.Usage; u != nil && u.InputTokens >= 0 && u.OutputTokens >= 0 && u.InputTokens+u.OutputTokens > 0 {
		c.addUsage(trigger.RunUsage{InputTokens: &u.InputTokens, OutputTokens: &u.OutputTokens})
	}
}

// addUsage adds to the run's usage. The caller holds c.mu.
func (c *conversation) addUsage(more trigger.RunUsage) {
	c.job.Usage = *c.job.Usage.Add(&more)
	c.job.Run.SetUsage(c.job.Usage)
}

// update implements client. Outside a turn, updates are the history that session/load replays.
func (c *conversation) update(n acp.SessionNotification) {
	c.mu.Lock()
	defer c.mu.Unlock()
	t := c.turn
	switch u := n.Update; {
	case t == nil || n.SessionId != c.state.Session.ID:
	case u.AgentMessageChunk != nil && u.AgentMessageChunk.Content.Text != nil:
		c.addChunk(*cmp.Or(u.AgentMessageChunk.MessageId, new(acp.MessageId)), u.AgentMessageChunk.Content.Text.Text)
		t.denied = false
	case u.Plan != nil:
		c.endMessage()
		c.logPlan(u.Plan.Entries)
	case u.ToolCall != nil:
		c.calledTool.Store(true)
		c.endMessage()
		t.forget(u.ToolCall.ToolCallId)
		c.track(acp.ToolCallUpdate{
			ToolCallId: u.ToolCall.ToolCallId, Meta: acp.PatchSet(u.ToolCall.Meta), Name: acp.PatchFromPtr(u.ToolCall.Name),
			Title: acp.PatchSet(u.ToolCall.Title), Kind: acp.PatchSet(u.ToolCall.Kind), Status: acp.PatchSet(u.ToolCall.Status),
			RawInput: acp.PatchSet(u.ToolCall.RawInput), Locations: acp.PatchSet(u.ToolCall.Locations), Content: acp.PatchSet(u.ToolCall.Content),
			RawOutput: acp.PatchSet(u.ToolCall.RawOutput),
		})
	case u.ToolCallUpdate != nil:
		v := u.ToolCallUpdate
		if value(v.Status) == acp.ToolCallStatusFailed { // Gemini does not announce a call that it rejects
			c.endMessage()
		}
		c.track(acp.ToolCallUpdate{
			ToolCallId: v.ToolCallId, Meta: v.Meta, Name: v.Name, Title: v.Title, Kind: v.Kind, Status: v.Status,
			RawInput: v.RawInput, Locations: v.Locations, Content: v.Content, RawOutput: v.RawOutput,
		})
	case u.SessionInfoUpdate != nil:
		var codex struct{ ThreadStatus *struct{ Type string } }
		if json.Unmarshal(value(u.SessionInfoUpdate.Meta)["codex"], &codex) == nil && codex.ThreadStatus != nil {
			t.failed = codex.ThreadStatus.Type == "systemError"
		}
	case u.UsageUpdate != nil && u.UsageUpdate.Cost != nil:
		c.addCost(*u.UsageUpdate.Cost)
	}
}

// track shows a tool call, remembers it until it has finished, and then logs it.
func (c *conversation) track(update acp.ToolCallUpdate) {
	t := c.turn
	call := t.call(update.ToolCallId)
	isNew := call.size == 0
	call.toolCall = call.with(update)
	call.announced = call.announced.with(update)
	status := value(update.Status)
	finished := status == acp.ToolCallStatusCompleted || status == acp.ToolCallStatusFailed
	if isNew && !finished {
		call.preface = textOf(call.content)
	}
	call.outcome.add(update)
	if call.isNamed() && !call.isPlaceholder(update) {
		c.announce(call)
	}
	if !finished {
		t.remember(call)
		return
	}
	t.forget(call.id)
	if call.isNamed() || status == acp.ToolCallStatusFailed {
		c.logCall(call, status)
	}
}

// remember stores a call, and forgets the oldest ones beyond the limits.
func (t *turn) remember(call *trackedCall) {
	t.forget(call.id)
	t.calls = append(t.calls, call)
	var size int
	for i, call := range slices.Backward(t.calls) {
		if size += max(call.size, call.announced.size, len(call.preface)); size > callsMaxBytes || len(t.calls)-i > callsMax {
			t.calls = slices.Delete(t.calls, 0, i+1)
			break
		}
	}
}

// call returns what is known about a tool call.
func (t *turn) call(id acp.ToolCallId) *trackedCall {
	if i := slices.IndexFunc(t.calls, func(call *trackedCall) bool { return call.id == id }); i >= 0 {
		return t.calls[i]
	}
	return &trackedCall{toolCall: toolCall{id: id}, announced: toolCall{id: id}}
}

func (t *turn) forget(id acp.ToolCallId) {
	t.calls = slices.DeleteFunc(t.calls, func(call *trackedCall) bool { return call.id == id })
}

// addCost adds the growth of the session's total to the run's cost.
func (c *conversation) addCost(total acp.Cost) {
	if (&trigger.RunUsage{Cost: &total.Amount, Currency: total.Currency}).Check() != nil { // such as one in credits
		return
	}
	more := total.Amount - c.state.Session.Cost
	if more < 0 { // the agent has started to count anew
		more = total.Amount
	}
	c.state.Session.Cost = total.Amount
	c.store()
	c.addUsage(trigger.RunUsage{Cost: new(math.Round(more*1e9) / 1e9), Currency: total.Currency}) // a difference of floats is inexact
}
