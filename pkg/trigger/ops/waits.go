package ops

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// Waits says what an effect that is due waits for, until when, and who can change it; "" if it
// waits for a worker alone, or not at all. Held effects say it by their reason.
func Waits(ctx context.Context, store trigger.Store, row *trigger.Effect) (string, error) {
	w, err := WaitFor(ctx, store, row)
	return w.String(), err
}

// WaitFor is like Waits, but also returns the wait's code.
func WaitFor(ctx context.Context, store trigger.Store, row *trigger.Effect) (wording.Wait, error) {
	if row.State == trigger.StateWaiting {
		return waitOf(ctx, store, row)
	}
	if row.RunnerAbsent(store.Now()) {
		return wording.AbsentWait(row.Worker), nil
	}
	if row.State != trigger.StatePending {
		return wording.Wait{}, nil
	}
	pauses, err := trigger.ReadPauses(ctx, store.Pauses(), store.Now())
	if err != nil {
		return wording.Wait{}, err
	}
	c, err := readCapacity(ctx, store, pauses, row)
	if err != nil {
		return wording.Wait{}, err
	}
	obstacle, err := RoundObstacle(ctx, store, row)
	return c.wait(row, queue{obstacle: obstacle}), err
}

// RoundObstacle returns why a launch of a trigger with rounds would not start now; nil for any other row.
func RoundObstacle(ctx context.Context, store trigger.Store, row *trigger.Effect) (*engine.Obstacle, error) {
	if !row.Job().ForBot() {
		return nil, nil //nolint:nilnil // as documented
	}
	sub, err := store.Subscriptions().Get(ctx, row.TenantID, row.SubscriptionID)
	if err != nil || sub.Rounds == 0 {
		return nil, ignoreNotFound(err)
	}
	return engine.NewChecker(store).Pending(ctx, row, sub)
}

// capacity is a snapshot of everything that can delay the launches of one bot.
type capacity struct {
	now    time.Time
	pauses []trigger.Pause
	// bot is nil if it was deleted.
	bot *trigger.Bot
	// holders are the rows that have one of the bot's slots, and free is the number of other slots.
	holders []trigger.Effect
	free    int
	// workers are the instances of a pull bot.
	workers []trigger.Instance
	// routings has the routing of each, by name.
	routings map[string]*trigger.Routing
	// perDay is the tenant's daily limit, or 0. usedToday is how much of it is used.
	perDay    int
	usedToday int
	// spent is what the bot's runs have reported today, if it has a budget.
	spent *trigger.RunUsage
	// outage is set for a bulk action whose tracker rejects every write.
	outage wording.Wait
}

// queue describes the rows that come before a launch and that a capacity does not include.
type queue struct {
	// ofBot and ofTenant count the launches that the same event starts first.
	ofBot    int
	ofTenant int
	// first has priority for a label that the launch consumes.
	first *Taker
	// obstacle is what the worker's checks let the launch wait for, or nil.
	obstacle *engine.Obstacle
}

// readCapacity reads the capacity of the row's bot.
func readCapacity(ctx context.Context, store trigger.Store, pauses []trigger.Pause, row *trigger.Effect) (*capacity, error) {
	c := &capacity{now: store.Now(), pauses: pauses}
	if !row.Job().ForBot() {
		var err error
		c.outage, err = outageWait(ctx, store, row)
		return c, err
	}
	bot, err := store.Bots().Get(ctx, row.TenantID, row.BotID)
	if err != nil {
		return c, ignoreNotFound(err)
	}
	c.bot = bot
	if c.spent, err = bot.BudgetUsed(ctx, store, c.now); err != nil {
		return nil, err
	}
	if bot.MaxRunning() > 0 {
		c.holders, err = store.EffectList(ctx, trigger.EffectQuery{TenantID: row.TenantID, SlotsOf: bot.ID}.Select(trigger.ViewSummary))
		if err != nil {
			return nil, err
		}
		slots := bot.SlotsOf(c.holders, c.now)
		c.free = min(len(slots.Free)+len(slots.Over), bot.MaxRunning())
	}
	if bot.Kind == trigger.BotPull {
		all, err := store.Instances().List(ctx, row.TenantID)
		if err != nil {
			return nil, err
		}
		c.workers = slices.DeleteFunc(all, func(i trigger.Instance) bool { return i.BotID != bot.ID })
		c.routings = make(map[string]*trigger.Routing, len(c.workers))
		for i := range c.workers {
			c.routings[c.workers[i].Name] = bot.RoutingFor(&c.workers[i], c.workers, c.now)
		}
	}
	tenant, err := store.Tenants().Get(ctx, "", row.TenantID)
	if err != nil || tenant.LaunchesPerDay == 0 {
		return c, ignoreNotFound(err)
	}
	c.perDay = tenant.LaunchesPerDay
	used, err := store.Usage().Get(ctx, row.TenantID, c.now.Format(time.DateOnly))
	if err != nil {
		return c, ignoreNotFound(err)
	}
	c.usedToday = used.Launches
	return c, nil
}

// wait says why a pending row does not start now, in the worker's order: the claim, the checks, and the count
// for the day. It is pure, and both preview and explain use it.
func (c *capacity) wait(row *trigger.Effect, q queue) wording.Wait {
	switch w := c.claimWait(row, q); {
	case row.Deferred() && row.NotBefore.After(c.now):
		return wording.DeferredWait(row)
	case w.Code != "":
		return w
	case q.obstacle != nil && q.obstacle.Behind != nil:
		return wording.NewWait(wording.WaitSameCard, "launch", trigger.ShortID(q.obstacle.Behind.ID))
	case q.first != nil:
		return wording.NewWait(wording.WaitLabel, "trigger", q.first.Subscription, "label", q.first.Label)
	case c.perDay > 0 && row.Lane != trigger.LanePromotions && !row.ResumesDeferred() && row.CountedOn != c.now.Format(time.DateOnly) && c.usedToday+q.ofTenant >= c.perDay:
		return wording.NewWait(wording.WaitDailyLimit, "limit", strconv.Itoa(c.perDay))
	case c.outage.Code != "":
		return c.outage
	case row.Bulk && row.FailingSince.IsZero():
		return wording.NewWait(wording.WaitBulk)
	}
	return wording.Wait{}
}

// claimWait says why no worker claims a pending row.
func (c *capacity) claimWait(row *trigger.Effect, q queue) wording.Wait {
	if w := pauseWait(c.pauses, row); w.Code != "" || c.bot == nil || row.Lane == trigger.LanePromotions {
		return w
	}
	if budget := c.bot.DailyBudget; budget.ReachedBy(c.spent) && !row.Begun() {
		return wording.NewWait(wording.WaitBudget, "budget", wording.Budget(budget), "used", wording.BudgetUsed(budget, c.spent))
	}
	return c.botWait(row, q)
}

// pauseWait returns the pause that covers the row. Tenants don't see who paused all of them.
func pauseWait(pauses []trigger.Pause, row *trigger.Effect) wording.Wait {
	i := slices.IndexFunc(pauses, func(p trigger.Pause) bool { return p.Covers(row.TenantID, row.Lane) })
	if i < 0 {
		return wording.Wait{}
	}
	p := &pauses[i]
	code := wording.WaitBotPaused
	switch {
	case p.TenantID == "":
		return wording.NewWait(wording.WaitAllPaused)
	case p.BotID == "":
		code = wording.WaitTenantPaused
	case !p.Until.IsZero():
		code = wording.WaitCircuitOpen
	}
	return wording.NewWait(code, "by", wording.Who(p.By), "note", p.Note, "until", wording.Time(p.Until))
}

// botWait says whether the row waits for a slot or, with a pull bot, for its card or a worker.
func (c *capacity) botWait(row *trigger.Effect, q queue) wording.Wait {
	pull := c.bot.Kind == trigger.BotPull
	sameCard := slices.IndexFunc(c.holders, func(h trigger.Effect) bool { return h.CardID == row.CardID && h.ID != row.ID })
	switch {
	case pull && row.CardID != "" && sameCard >= 0:
		return wording.NewWait(wording.WaitSameCard, "launch", trigger.ShortID(c.holders[sameCard].ID))
	case c.bot.MaxRunning() > 0 && row.Slot == "" && q.ofBot >= c.free:
		return wording.NewWait(wording.WaitBotFull, "limit", strconv.Itoa(c.bot.MaxRunning()))
	case !pull:
		return wording.Wait{}
	}
	var seen time.Time
	busy := false
	for _, w := range c.workersFor(row) {
		idle, working := c.stateOf(&w)
		if idle && q.ofBot == 0 {
			return wording.Wait{}
		}
		busy = busy || working || idle // an idle worker takes the launch that is ahead
		if w.At.After(seen) {
			seen = w.At
		}
	}
	if busy {
		return wording.NewWait(wording.WaitWorkerBusy)
	}
	if w := c.repositoryWait(row); w.Code != "" {
		return w
	}
	w := c.workerWait(row, seen)
	if strings.Contains(row.Repository, "/") {
		w.More += " The launch is for " + row.Repository + "."
	}
	return w
}

// repositoryWait says whether the row waits because no running worker serves its repository.
func (c *capacity) repositoryWait(row *trigger.Effect) wording.Wait {
	var served []string
	routed := false
	for _, w := range c.workers {
		routed = routed || len(w.Repositories) > 0
		if _, working := c.stateOf(&w); working || !w.Away(c.now) && !w.Disconnected {
			if c.routings[w.Name].Serves(row.Repository) {
				return wording.Wait{}
			}
			served = append(served, w.Repositories...)
		}
	}
	slices.Sort(served)
	name := tracker.NameOf(row.SubscriptionID)
	switch {
	case !routed || row.Repository == "" || row.Repository == trigger.RepositoryNone && len(served) == 0:
		return wording.Wait{}
	case row.Repository == trigger.RepositoryNone:
		return wording.NewWait(wording.WaitNoRepository, "trigger", name, "served", strings.Join(slices.Compact(served), ", "))
	case row.Repository == trigger.RepositoryInvalid:
		return wording.NewWait(wording.WaitBadRepository, "trigger", name)
	}
	return wording.NewWait(wording.WaitRepository, "bot", c.bot.Name(), "repository", row.Repository)
}

// workerWait says which worker is missing. seen is when one that could fetch the row last did so.
func (c *capacity) workerWait(row *trigger.Effect, seen time.Time) wording.Wait {
	switch {
	case row.Person != "" && (c.bot.Route == trigger.RouteActor || c.hasPersonalWorker()):
		return wording.NewWait(wording.WaitPerson, "bot", c.bot.Name(), "person", row.Person)
	case c.hasPersonalWorker():
		return wording.NewWait(wording.WaitNoPerson, "bot", c.bot.Name())
	case seen.IsZero():
		return wording.NewWait(wording.WaitNoWorker, "bot", c.bot.Name(), "seen", "never")
	}
	return wording.NewWait(wording.WaitNoWorker, "bot", c.bot.Name(), "seen", wording.Time(seen))
}

// workersFor returns the workers that may fetch the row: those that keep its card, or else those that it is routed to.
func (c *capacity) workersFor(row *trigger.Effect) []trigger.Instance {
	routed := slices.DeleteFunc(slices.Clone(c.workers), func(w trigger.Instance) bool { return !c.routings[w.Name].Selects(row) })
	keepers := slices.DeleteFunc(slices.Clone(routed), func(w trigger.Instance) bool { return w.Away(c.now) || !slices.Contains(w.Keeps, row.CardID) })
	if len(keepers) > 0 {
		return keepers
	}
	return routed
}

// hasPersonalWorker reports whether a worker runs for some person.
func (c *capacity) hasPersonalWorker() bool {
	return slices.ContainsFunc(c.workers, func(w trigger.Instance) bool { return len(w.For) > 0 && !w.Away(c.now) && !w.Disconnected })
}

// stateOf reports whether a worker is waiting in a fetch, and whether it is busy. A worker with
// spare capacity fetches again right after each launch, so one that has not done so is full.
func (c *capacity) stateOf(w *trigger.Instance) (idle, working bool) {
	idle = !w.Away(c.now) && !w.Disconnected
	if idle && w.Busy {
		return false, true
	}
	for i := range c.holders {
		if h := &c.holders[i]; h.Worker == w.Name && (h.State == trigger.StateClaimed || h.State == trigger.StateRunning) {
			working = true
			idle = idle && w.At.After(h.ClaimedAt)
		}
	}
	return idle, working
}
