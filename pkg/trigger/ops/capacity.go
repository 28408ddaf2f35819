package ops

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/engine/limits"
	"github.com/triggerd/triggerd/internal/engine/pace"
	"github.com/triggerd/triggerd/internal/model/botpace"
	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/text/rate"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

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
	// snapshot has the bot's limits. It lacks the pause and the free slots, which depend on the row.
	snapshot limits.Snapshot
	// outage is set for a bulk action whose tracker rejects every write.
	outage wording.Wait
}

// queue describes the rows that come before a launch and that a capacity does not include.
type queue struct {
	// ofBot and ofTenant count the launches that the same event starts first.
	ofBot    int
	ofTenant int
	// postponed is what the worker's checks let the launch wait for, or nil.
	postponed *trigger.Postponement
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
	if c.snapshot, err = limits.Read(ctx, limitSource(store), bot, c.now); err != nil {
		return nil, err
	}
	paced, err := pace.ReadBot(ctx, store, bot)
	if err != nil {
		return nil, err
	}
	c.snapshot.Tokens = paced.Limit(rate.Stored(bot.Rate), c.now)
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
	return c, nil
}

func limitSource(store trigger.Store) limits.Source {
	readTenant := func(ctx context.Context, id string) (*trigger.Tenant, error) {
		tenant, err := store.Tenants().Get(ctx, "", id)
		if err != nil {
			return &trigger.Tenant{}, ignoreNotFound(err)
		}
		return tenant, nil
	}
	return limits.Source{Outbox: store, Tables: store, Tenant: readTenant}
}

// wait says why a pending row does not start now, in the worker's order: the claim, the checks, and the count
// for the day. It is pure.
func (c *capacity) wait(row *trigger.Effect, q queue) wording.Wait {
	due := !row.NotBefore.After(c.now)
	switch {
	case row.Deferred() && !due:
		return wording.DeferredWait(row)
	case wording.Retrying(row) && !due: // the limits may have room again by the next attempt
		return cmp.Or(pauseWait(c.pauses, row), postponedWait(q.postponed))
	}
	w := cmp.Or(c.claimWait(row, q), postponedWait(q.postponed), c.limitWait(row, q), c.outage)
	if w.Code == "" && row.Bulk && row.FailingSince.IsZero() {
		return wording.NewWait(waitcause.Bulk)
	}
	return w
}

// claimWait says why no worker claims a pending row.
func (c *capacity) claimWait(row *trigger.Effect, q queue) wording.Wait {
	w := c.limitWait(row, q)
	if w.Code == wording.WaitDailyLimit { // a replica stops its claims only after a launch has passed the checks and met it
		w = wording.Wait{}
	}
	switch {
	case !c.limits(row) || c.bot.Kind != trigger.BotPull:
		return w
	case w.Code == "":
		return cmp.Or(c.cardWait(row), c.runnerWait(row, q))
	case w.Code == wording.WaitBotFull: // a free slot would not help
		return cmp.Or(c.cardWait(row), w)
	}
	return w
}

// limits reports whether the limits of a bot apply to the row.
func (c *capacity) limits(row *trigger.Effect) bool {
	return c.bot != nil && row.Lane != trigger.LanePromotions
}

// allows returns what the limits of its bot's lane allow a row.
func (c *capacity) allows(row *trigger.Effect, q queue) limits.Capacity {
	s := c.snapshot
	s.Pause = waitcause.Code(pauseWait(c.pauses, row).Code)
	s.FreeSlots = c.free - q.ofBot
	s.UsedToday += q.ofTenant
	return s.Capacity(limits.Launch{Begun: row.Begun(), HasSlot: row.Slot != "", Counted: row.CountedFor(s.Day())})
}

// limitWait returns the pause or the limit that leaves no room for the row.
func (c *capacity) limitWait(row *trigger.Effect, q queue) wording.Wait {
	paused := pauseWait(c.pauses, row)
	if !c.limits(row) {
		return paused
	}
	allowed := c.allows(row, q)
	mayLackSlot := allowed.Cause == waitcause.BotFull || allowed.Cause == waitcause.CircuitOpen // a resume frees no slot
	if holders := c.unclearHolders(); mayLackSlot && row.Slot == "" && holders != "" {
		return wording.NewWait(waitcause.SlotsInDoubt, "launches", holders)
	}
	if allowed.Cause == waitcause.Code(paused.Code) { // also if there is neither
		return paused
	}
	budget := c.bot.DailyBudget
	return wording.NewWait(allowed.Cause, "limit", allowed.Limit, "budget", wording.Budget(budget), "used", wording.BudgetUsed(budget, c.snapshot.Spent))
}

// holdersNamed is how many of the launches that keep a bot's slots a text names.
const holdersNamed = 3

// unclearHolders names the launches that keep a slot after an unclear response, if the bot has no free slot.
func (c *capacity) unclearHolders() string {
	var ids []string
	for i := range c.holders {
		if h := &c.holders[i]; h.State != trigger.StateRunning && h.DoubtUntil.After(c.now) {
			ids = append(ids, trigger.ShortID(h.ID))
		}
	}
	switch {
	case c.free > 0:
		return ""
	case len(ids) > holdersNamed:
		return strings.Join(ids[:holdersNamed], ", ") + " and " + wording.Grouped(len(ids)-holdersNamed) + " more"
	}
	return strings.Join(ids, ", ")
}

// isBriefRest reports whether a pause is only a part of a busy bot's pace, and so no problem.
func isBriefRest(p *trigger.Pause) bool {
	isRest := p.Cause == botpace.Busy && !p.Until.IsZero()
	return p.Cause == botpace.Recovered || (isRest && p.Until.Sub(p.At) <= healthPatience)
}

// readShownPauses is trigger.ReadPauses without brief rests.
func readShownPauses(ctx context.Context, table trigger.Table[trigger.Pause], now time.Time) ([]trigger.Pause, error) {
	pauses, err := trigger.ReadPauses(ctx, table, now)
	return slices.DeleteFunc(pauses, func(p trigger.Pause) bool { return isBriefRest(&p) }), err
}

// pauseWait returns the pause that covers the row. The text for a pause of all tenants doesn't say who set it.
func pauseWait(pauses []trigger.Pause, row *trigger.Effect) wording.Wait {
	i := slices.IndexFunc(pauses, func(p trigger.Pause) bool { return p.Covers(row.TenantID, row.Lane) })
	if i < 0 {
		return wording.Wait{}
	}
	p := &pauses[i]
	cause := waitcause.OfPause(p.TenantID, p.BotID, p.Until)
	return wording.NewWait(cause, "by", wording.WhoOn(p.By, display.On(row.Event.Names, row.Event.BoardID)), "note", p.Note, "until", wording.Time(p.Until))
}

// cardWait says whether a pull bot has another launch for the row's card.
func (c *capacity) cardWait(row *trigger.Effect) wording.Wait {
	i := slices.IndexFunc(c.holders, func(h trigger.Effect) bool { return h.CardID == row.CardID && h.ID != row.ID })
	if row.CardID == "" || i < 0 {
		return wording.Wait{}
	}
	return wording.NewWait(waitcause.SameCard, "launch", trigger.ShortID(c.holders[i].ID))
}

// runnerWait says whether the launch of a pull bot waits for a worker.
func (c *capacity) runnerWait(row *trigger.Effect, q queue) wording.Wait {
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
		return wording.NewWait(waitcause.WorkerBusy)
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
		if _, working := c.stateOf(&w); working || (!w.Away(c.now) && !w.Disconnected) {
			if c.routings[w.Name].Serves(row.Repository) {
				return wording.Wait{}
			}
			served = append(served, w.Repositories...)
		}
	}
	slices.Sort(served)
	name := tracker.NameOf(row.SubscriptionID)
	switch {
	case !routed || row.Repository == "" || (row.Repository == trigger.RepositoryNone && len(served) == 0):
		return wording.Wait{}
	case row.Repository == trigger.RepositoryNone:
		return wording.NewWait(waitcause.NoRepository, "trigger", name, "served", strings.Join(slices.Compact(served), ", "))
	case row.Repository == trigger.RepositoryInvalid:
		return wording.NewWait(waitcause.BadRepository, "trigger", name)
	}
	return wording.NewWait(waitcause.Repository, "bot", c.bot.Name(), "repository", row.Repository)
}

// workerWait says which worker is missing. seen is when one that could fetch the row last did so.
func (c *capacity) workerWait(row *trigger.Effect, seen time.Time) wording.Wait {
	switch {
	case row.Person != "" && (c.bot.Route == trigger.RouteActor || c.hasPersonalWorker()):
		return wording.NewWait(waitcause.Person, "bot", c.bot.Name(), "person", row.Person)
	case c.hasPersonalWorker():
		return wording.NewWait(waitcause.NoPerson, "bot", c.bot.Name())
	case seen.IsZero():
		return wording.NewWait(waitcause.NoWorker, "bot", c.bot.Name(), "seen", "never")
	}
	return wording.NewWait(waitcause.NoWorker, "bot", c.bot.Name(), "seen", wording.Time(seen))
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
