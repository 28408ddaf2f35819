package engine

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/engine/gate"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/engine/runs"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// fetchLease is how long an instance may take from a fetch to its first report.
	fetchLease = 2 * time.Minute
	// fetchDeadline is how long triggerd may take of that (W3, deadline before lease).
	fetchDeadline = 90 * time.Second
	// fetchPoll is how often a waiting fetch looks for launches of other replicas.
	fetchPoll = time.Second
)

// Fetch asks for launches of a bot whose instances fetch them (BotPull).
type Fetch struct {
	// ID identifies the fetch. If it is sent again, because its response was lost, it gets the same
	// launches.
	ID string
	// Instance is the name of who asks.
	Instance string
	Max      int
	// Keeps lists the cards, by id, whose launches no other instance shall get.
	Keeps []string
	// For has the tracker.PersonKey of each person whose launches the instance takes. If empty, it is for everybody.
	For []string
	// Repositories has the repositories whose launches the instance takes, from trigger.ParseRepository. If empty, it takes all.
	Repositories []string
	// Stranded replaces what the instance has reported before.
	Stranded []trigger.Stranded
	// Busy is set if the instance wants no launches, and only renews the other fields.
	Busy bool
	// Ended has earlier processes of the instance, whose runs end first.
	Ended []trigger.EndedProcess
	// Resume has the waits for a red base that end now.
	Resume []trigger.BaseWait
}

func (f *Fetch) instance() *trigger.Instance {
	return &trigger.Instance{Name: f.Instance, Busy: f.Busy, For: f.For, Keeps: f.Keeps, Repositories: f.Repositories, Stranded: f.Stranded}
}

func (w *EffectWorker) instancesOf(bot *trigger.Bot) runs.Instances {
	return runs.Instances{Table: w.Evaluator.Config.Instances(), Clock: w.Clock, Bot: bot}
}

// Fetched is a launch that an instance got. It has it for fetchLease. Its first report makes it a
// run, and only then may the work begin.
type Fetched struct {
	Key        string
	Attempt    int
	Generation int
	Body       string
}

// Fetch waits until there are launches for an instance, or ctx ends. The rows are claimed for it,
// with a slot of the bot as for any launch. Two launches of one card never run at the same time.
func (w *EffectWorker) Fetch(ctx context.Context, bot *trigger.Bot, f Fetch) ([]Fetched, error) {
	instance, err := w.instancesOf(bot).Register(context.WithoutCancel(ctx), f.instance()) // ctx limits the waiting alone
	if err == nil && w.Runs != nil {
		err = w.Runs.EndOrphans(context.WithoutCancel(ctx), bot, f.Instance, f.Ended)
	}
	if err == nil && w.Runs != nil {
		err = runs.EndBaseWaits(context.WithoutCancel(ctx), w.Runs, bot, f.Resume)
	}
	if err != nil || f.Busy {
		return nil, err
	}
	key := rows.Lane{TenantID: bot.TenantID, Name: trigger.LaneBot(bot.ID)}
	for repeated := true; ; {
		woken := w.pulls.Wait(key)
		// What was claimed has to be handed out, also if the time is over meanwhile.
		got, err := w.fetch(context.WithoutCancel(ctx), bot, f, &repeated)
		if err != nil || len(got) > 0 {
			return got, err
		}
		var stopped <-chan struct{}
		if run := w.running.Load(); run != nil {
			stopped = run.loop.Done()
		}
		select {
		case <-ctx.Done():
			if errors.Is(ctx.Err(), context.Canceled) {
				w.instancesOf(bot).Disconnect(ctx, instance)
			}
			return nil, nil
		case <-stopped:
			return nil, nil
		case <-woken:
		case <-time.After(loop.Jitter(fetchPoll)):
		}
	}
}

// fetch claims what is there now. repeated is set if the same fetch may have claimed rows before,
// whose response was lost. It stays set until fetch has looked for them, which it can't right after a failover.
func (w *EffectWorker) fetch(ctx context.Context, bot *trigger.Bot, f Fetch, repeated *bool) ([]Fetched, error) {
	lane := trigger.Lane{TenantID: bot.TenantID, Lane: trigger.LaneBot(bot.ID)}
	key := rows.Lane{TenantID: lane.TenantID, Name: lane.Lane}
	run := w.running.Load()
	if run == nil || !run.enter() {
		return nil, nil
	}
	defer run.leave()
	began, now := time.Now(), w.Clock.Now()
	p := trigger.ClaimParams{TenantID: lane.TenantID, Lane: lane.Lane, Now: now, NotCards: make(map[string]bool)}
	if w.Epochs.Epoch() != run.epoch.Load() { // (W11, clocks)
		return nil, nil
	}
	if due, ok, err := w.Outbox.EffectNextDue(ctx, bot.TenantID, lane.Lane); err != nil || !*repeated && (!ok || due.After(p.Now)) {
		return nil, err
	}
	if len(f.Repositories) > 0 {
		w.rerouteSoon(run, bot)
	}
	bot, err := w.withCurrentBudget(ctx, bot)
	if err != nil {
		return nil, err
	}
	admitted, err := run.gate.Admit(ctx, gate.Request{Path: gate.ByFetch, Lane: key, Bot: bot, Rows: f.Max})
	if err != nil || admitted.Paused || (admitted.Rows == 0 && !*repeated) {
		return nil, err
	}
	holders, err := w.Outbox.EffectList(ctx, trigger.EffectQuery{TenantID: bot.TenantID, SlotsOf: bot.ID}.Select(trigger.ViewStatus))
	if err != nil {
		return nil, err
	}
	p.Worker, p.ClaimID, p.Limit, p.LeaseEnd = f.Instance, runs.FetchClaim(f.ID), admitted.Rows, p.Now.Add(fetchLease)
	var claimed []trigger.Effect
	// Of a fetch that is not repeated, what is claimed has had its attempt, whose result is being saved.
	for i := range holders {
		if h := &holders[i]; *repeated && h.State == trigger.StateClaimed && h.ClaimID == p.ClaimID { // the response was lost
			row, err := w.Outbox.EffectGet(ctx, bot.TenantID, h.ID)
			if err != nil {
				return nil, err
			}
			claimed = append(claimed, *row)
		}
		p.NotCards[holders[i].CardID] = true
	}
	*repeated = false
	if err := w.instancesOf(bot).Route(ctx, f.instance(), &p); err != nil {
		return nil, err
	}
	if len(claimed) == 0 && admitted.Rows > 0 {
		delete(p.NotCards, "") // launches without a card may run at the same time
		result, err := run.gate.Claim(ctx, admitted, p)
		if err != nil {
			return nil, err
		}
		claimed = result.Rows
	}
	if len(claimed) == 0 {
		return nil, nil
	}
	return w.handOut(ctx, run, bot, p.Routing, claimed, began)
}

// handOut makes an attempt at each claimed row, and returns the launches.
func (w *EffectWorker) handOut(ctx context.Context, run *workerRun, bot *trigger.Bot, routing *trigger.Routing, claimed []trigger.Effect, claimedAt time.Time) (out []Fetched, err error) {
	// Each instance claims before it reads. So of two that claim launches of one card at the same
	// time, at least one sees the other, and hands its own back.
	holders, err := w.Outbox.EffectList(ctx, trigger.EffectQuery{TenantID: bot.TenantID, SlotsOf: bot.ID}.Select(trigger.ViewStatus))
	if err != nil {
		return nil, err
	}
	lane := rows.Lane{TenantID: bot.TenantID, Name: trigger.LaneBot(bot.ID)}
	v := w.Evaluator.forClaim(claimed)
	v.routing = routing
	v.handOut = func(r trigger.LaunchRequest) { out = append(out, Fetched{r.Key, r.Attempt, r.Generation, r.Body}) }
	for i, row := range claimed {
		a := attempt{lane: lane, row: row, evaluator: v, claimedAt: claimedAt, bot: bot, within: fetchDeadline}
		if row.CardID != "" && slices.ContainsFunc(holders, func(o trigger.Effect) bool {
			return o.CardID == row.CardID && o.ID != row.ID && !slices.ContainsFunc(claimed[i+1:], func(r trigger.Effect) bool { return r.ID == o.ID })
		}) {
			a.wait = rand.N(fetchPoll) + 1 //nolint:gosec // jitter is no secret
		}
		w.pool.Take(lane)
		w.execute(run, a)
	}
	return out, nil
}
