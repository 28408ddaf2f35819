package api

import (
	"context"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// work runs a worker of a pull bot that takes up to parallel launches and never finishes one. The
// returned function stops it.
func (w *previewed) work(t *testing.T, bot *trigger.Bot, name string, parallel int, keeps ...string) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	var done sync.WaitGroup
	done.Go(func() {
		for parallel > 0 && ctx.Err() == nil {
			wait, cancel := context.WithTimeout(ctx, 30*time.Second)
			got, err := w.engine.Worker.Fetch(wait, bot, engine.Fetch{ID: uuid.NewString(), Instance: name, Max: 1, Keeps: keeps})
			cancel()
			if err != nil {
				t.Error("fetch:", err)
				return
			}
			for _, l := range got {
				row, err := w.store.EffectGet(ctx, "acme", l.Key)
				if assert.NoError(t, err) {
					_, err = w.engine.Runs.Report(ctx, "acme", row.ID, 0, &trigger.Report{State: trigger.RunGoing, Claim: row.ClaimID})
					assert.NoError(t, err)
				}
				parallel--
			}
			time.Sleep(time.Millisecond)
		}
	})
	stop = func() {
		cancel()
		done.Wait()
	}
	t.Cleanup(stop)
	return stop
}

// waitCase moves a card to the column of a trigger, after the first card has been there if busy is set.
type waitCase struct {
	want    waitcause.Code
	bot     trigger.BotSpec
	pause   *trigger.Pause
	perDay  int
	workers []int // how many launches each takes
	stopped bool  // the workers have been stopped
	keeps   bool  // the first worker keeps all cards
	busy    bool
	again   bool // the same card moves a second time
}

var (
	pullBot = trigger.BotSpec{Kind: trigger.BotPull}
	pushBot = trigger.BotSpec{URL: "http://bot.invalid", Reports: true, RunningMax: 1}

	waitCases = map[string]waitCase{
		"an idle worker":         {bot: pullBot, workers: []int{1}},
		"a worker with capacity": {bot: pullBot, workers: []int{2}, busy: true},
		"a second worker":        {bot: pullBot, workers: []int{1, 1}, busy: true},
		"a busy worker":          {want: waitcause.WorkerBusy, bot: pullBot, workers: []int{1}, busy: true},
		"a busy worker keeps it": {want: waitcause.WorkerBusy, bot: pullBot, workers: []int{1, 1}, busy: true, keeps: true},
		"no worker ever":         {want: waitcause.NoWorker, bot: pullBot},
		"a stopped worker":       {want: waitcause.NoWorker, bot: pullBot, workers: []int{1}, stopped: true},
		"the same card":          {want: waitcause.SameCard, bot: pullBot, workers: []int{2}, busy: true, again: true},
		"a full bot":             {want: waitcause.BotFull, bot: pushBot, busy: true},
		"the daily limit":        {want: waitcause.DailyLimit, bot: trigger.BotSpec{URL: "http://bot.invalid"}, perDay: 1, busy: true},
		"all are paused":         {want: waitcause.AllPaused, bot: pushBot, pause: &trigger.Pause{By: "root"}},
		"the tenant is paused":   {want: waitcause.TenantPaused, bot: pushBot, pause: &trigger.Pause{TenantID: "acme", By: "mona"}},
		"the bot is paused":      {want: waitcause.BotPaused, bot: pushBot, pause: &trigger.Pause{TenantID: "acme", BotID: "b", By: "mona"}},
		"an open circuit":        {want: waitcause.CircuitOpen, bot: pushBot, pause: &trigger.Pause{TenantID: "acme", BotID: "b", By: trigger.PausedByTriggerd}},
	}
)

// run checks that the preview, the engine and explain agree.
func (c waitCase) run(t *testing.T) {
	ctx := t.Context()
	bot := &trigger.Bot{TenantID: "acme", ID: "b", Revision: 1, BotSpec: c.bot}
	w := startPreviewed(t, rand.New(rand.NewPCG(1, 0)), make(map[ops.Answer]int), func(w *previewed) {
		require.NoError(t, w.store.Bots().Save(ctx, bot))
		require.NoError(t, w.store.Tenants().Save(ctx, &trigger.Tenant{ID: "acme", Name: "acme", Revision: 2, LaunchesPerDay: c.perDay}))
		require.NoError(t, w.store.Subscriptions().Save(ctx, &trigger.Subscription{
			TenantID: "acme", ID: "s", Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{BotID: "b", When: `"go" in card.labels`},
		}))
		if c.pause != nil {
			p := *c.pause
			p.Revision = 1
			if p.By == trigger.PausedByTriggerd {
				p.Until = w.store.Now().Add(time.Hour)
			}
			require.NoError(t, w.store.Pauses().Save(ctx, &p))
		}
	})
	for i, parallel := range c.workers {
		var keeps []string
		if c.keeps && i == 0 {
			keeps = w.cards
		}
		stop := w.work(t, bot, string(rune('a'+i)), parallel, keeps...)
		time.Sleep(previewPause)
		if c.stopped {
			stop()
		}
	}
	var changed Card
	add := NamesBody{Add: []NameText{"go"}}
	label := func(card string, names NamesBody) {
		w.call(t, client.Path("tenants", "acme", "cards", card, "labels"), names, &changed)
		time.Sleep(previewPause)
	}
	card := w.cards[1]
	if c.busy {
		label(w.cards[0], add)
	}
	if c.again {
		card = w.cards[0]
		label(card, NamesBody{Remove: add.Add})
	}
	var said Page[ops.Preview]
	w.call(t, client.Path("tenants", "acme", "cards", card, "preview"), PreviewBody{NamesBody: add}, &said)
	label(card, add)
	w.compare(t, card, changed.Rev, &said.Items[0])
	explained, err := ops.NewExplainer(w.store).Explain(ctx, "acme", card, "s")
	require.NoError(t, err)
	require.EqualValues(t, c.want, explained.Wait, explained.Sentence)
	if c.want == "" {
		require.Len(t, said.Items[0].Starts, 1)
		return
	}
	require.Empty(t, said.Items[0].Starts)
	foreseen := said.Items[0].Waits[0]
	require.Equal(t, []any{explained.Answer, explained.Wait, explained.Short}, []any{foreseen.Why, foreseen.Wait, foreseen.Short})
	require.NotContains(t, explained.Sentence, "{")
}
