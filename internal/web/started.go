package web

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// startedWait is how long a page waits at most to say what a change has started.
	startedWait = 700 * time.Millisecond
	startedTick = 15 * time.Millisecond
)

// sayWhatStarted says what the latest change of a card has started, after a text. It waits a moment
// for that. If nobody knows by then, it says only the text.
func (c *call) sayWhatStarted(text string, card *api.Card) {
	c.say(text)
	path := c.path("cards", card.ID, "changes", strconv.FormatInt(card.Rev, 10))
	ctx, cancel := context.WithTimeout(c.Context(), startedWait)
	defer cancel()
	var last api.ChangeResult
	for tick := startedTick; ctx.Err() == nil; tick *= 2 {
		var now api.ChangeResult
		if _, err := c.api.Get(ctx, path, nil, &now); err != nil {
			break
		}
		if last = now; last.Read && !slices.ContainsFunc(last.Effects, func(e api.Effect) bool { return e.State.Live() }) {
			break
		}
		_ = retry.Sleep(ctx, tick)
	}
	if last.Read {
		c.sayEffects(text, last.Effects)
	}
}

// waitOf returns the details of a pending launch, which say what delays it. They are empty after an error.
func (c *call) waitOf(e *api.Effect) *api.EffectDetail {
	var detail api.EffectDetail
	_, _ = c.api.Get(c.Context(), c.path("effects", e.ID), nil, &detail)
	return &detail
}

// linkRun adds a link to an effect's page to the message.
func (c *call) linkRun(e *api.Effect) {
	c.said.Link = c.to("runs", trigger.ShortID(e.ID))
	c.said.Label = "Open run"
}

// sayEffects says what effects a change has, after a text.
func (c *call) sayEffects(text string, effects []api.Effect) {
	var starts, queued, acts, unchanged, asks, waits, later, failed, unconfirmed, spent []phrase
	titles := sync.OnceValue(c.titles)
	held := "held"
	if c.isMember() {
		held = "waiting"
	}
	for i := range effects {
		e := &effects[i]
		bot := phrase{e.Bot}
		if c.isMember() {
			bot = phrase{wording.Capital(c.called().Mention(e.Subscription))}
		} else if e.Bot == "" && e.Subscription != "" {
			bot = phrase{titles().of(e.Subscription)}
		}
		switch {
		case !e.Job().ForBot() && e.Job() != trigger.JobDo:
		case e.State == trigger.StateHeld && e.Reason == trigger.ReasonApproval:
			asks = append(asks, bot)
		case e.State == trigger.StateHeld:
			waits = append(waits, bot)
		case e.State == trigger.StateFailed:
			failed = append(failed, bot)
			c.linkRun(e)
		case e.State == trigger.StateReconcile:
			unconfirmed = append(unconfirmed, bot)
			c.linkRun(e)
		case e.Outcome == trigger.OutcomeUnchanged:
			unchanged = append(unchanged, bot)
		case e.Job() == trigger.JobDo && (e.State.Live() || e.Outcome.Applied()):
			acts = append(acts, bot)
		case e.Row().AwaitsTurn() && c.waitOf(e).Behind == "": // it is being released
			starts = append(starts, bot)
		case e.State == trigger.StateWaiting:
			later = append(later, bot)
		case e.State == trigger.StatePending && c.waitOf(e).Waits != "":
			queued = append(queued, bot)
		case e.State.Live(), e.State == trigger.StateRunning, e.Outcome.Launched():
			starts = append(starts, bot)
			c.linkRun(e)
			if e.Consumed {
				for _, l := range c.names().On("").Labels(e.Consume) {
					spent = append(spent, phrase{l})
				}
			}
		}
	}
	for _, part := range []struct {
		bots      []phrase
		one, many string
	}{
		{failed, " failed.", " failed."},
		{unconfirmed, " may have started, but has not confirmed it.", " may have started, but have not confirmed it."},
		{starts, " starts.", " start."},
		{queued, " is queued.", " are queued."},
		{acts, " applies its action.", " apply their actions."},
		{unchanged, " changed nothing.", " changed nothing."},
		{asks, " needs approval.", " need approval."},
		{waits, " is " + held + ".", " are " + held + "."},
		{later, " is waiting.", " are waiting."},
	} {
		switch len(part.bots) {
		case 0:
		case 1:
			text += " " + part.bots[0].text() + part.one
		default:
			text += " " + join(part.bots, "and").text() + part.many
		}
	}
	switch {
	case len(spent) > 0:
		text += " It consumes " + join(spent, "and").text() + "."
	case len(starts)+len(queued)+len(acts)+len(asks)+len(waits)+len(later)+len(failed)+len(unconfirmed) == 0:
		text += " Nothing starts."
	}
	c.said.Text = strings.TrimSpace(text)
}
