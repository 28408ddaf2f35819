package gate

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// Claimed is the result of a claim.
type Claimed struct {
	// Rows are to be executed, also after an error. Surplus rows are to be handed back.
	Rows, Surplus []trigger.Effect
	// More is set if the lane may claim more rows at once. Otherwise RetryAt, if set, is the earliest time for that.
	More    bool
	RetryAt time.Time
}

// Claim claims up to p.Limit rows that an admission allows. With slots, that can take several commands.
func (g *Gate) Claim(ctx context.Context, a Admission, p trigger.ClaimParams) (Claimed, error) {
	c := newClaim(a, p)
	c.untriedFirst = !a.probe && isBotLane(a.lane) && g.p.Pool.UntriedFirst(a.lane)
	if a.wasBusy && !a.probe {
		c.takeBusyTurn(g.nextBusyTurn(a.lane))
	}
	for !c.done {
		next := c.next(g.putsBulkLast(a.lane))
		got, err := g.p.Outbox.EffectClaim(ctx, next)
		if !next.Slotted {
			g.countPassedBulk(a.lane, next.BulkLast, got)
		}
		c.add(next, got, err)
	}

	result := Claimed{RetryAt: c.retryAt}
	result.Rows, result.Surplus = g.splitSurplus(ctx, a.lane, c.rows)
	result.More = len(result.Rows) == p.Limit
	g.p.Pool.RecordBacklog(a.lane, result.More)
	if result.More && a.usesAllTokens != nil {
		result.More = false
		result.RetryAt = a.usesAllTokens.Claimed()
		g.wakeAt(a.lane, result.RetryAt)
	}
	return result, c.err
}

// claim chooses the commands of one claim. It does no I/O.
type claim struct {
	params trigger.ClaimParams
	// slots is nil if the rows need none. free has those that are yet to be tried.
	slots *trigger.Slots
	free  []string
	// slottedFirst is set until the rows that have a slot are claimed: their bot may have started already.
	slottedFirst bool
	// untriedFirst is set until no untried row is left. The retries may be what has opened the circuit breaker.
	untriedFirst bool
	// busyLast is set until only rows are left that were rejected as busy.
	busyLast bool
	// thenOldest ends untriedFirst together with busyLast.
	thenOldest bool

	rows    []trigger.Effect
	retryAt time.Time
	err     error
	done    bool
}

func newClaim(a Admission, p trigger.ClaimParams) *claim {
	p.NoBulk = a.NoBulk
	p.Untried = a.probe
	p.OrBusy = a.probe // a retry that has found its bot busy would otherwise queue again behind all other retries
	p.NoBusy = a.passesBusy
	p.Tried = a.onlyTried
	p.CountedOn = a.countedOn
	c := &claim{params: p, slots: a.Slots, retryAt: a.RetryAt}
	if a.Slots != nil {
		c.free = slices.Clone(a.Slots.Free)
		c.slottedFirst = a.Slots.Waiting
	}
	return c
}

// takeBusyTurn sets the order of a busy bot's claim. Most turns first take the rows that the bot has not rejected. A
// rejected row still counts as untried, and those go newest first. So that rows which are always rejected starve no
// other row, every second turn then takes the oldest rows, and the last turn begins with them.
func (c *claim) takeBusyTurn(turn int) {
	if turn == passedMax {
		c.untriedFirst = false
		return
	}
	c.busyLast = true
	c.thenOldest = turn%2 == 1
}

// next returns the parameters of the next command.
func (c *claim) next(bulkLast bool) trigger.ClaimParams {
	p := c.params
	if c.slottedFirst {
		p.Slotted = true
		return p
	}
	p.BulkLast = bulkLast
	p.Untried = p.Untried || c.untriedFirst
	p.NoBusy = p.NoBusy || c.busyLast
	if c.slots != nil {
		p.Slot = c.free[0]
		p.MoreSlots = slices.Clone(c.free[1:min(len(c.free), p.Limit-len(c.rows))])
	}
	return p
}

// add takes the result of a command, and decides whether another follows.
func (c *claim) add(p trigger.ClaimParams, got []trigger.Effect, err error) {
	c.rows = append(c.rows, got...)
	switch {
	case errors.Is(err, trigger.ErrSlotTaken):
		c.free = c.free[1:]
		slices.Reverse(c.free) // another replica is taking them from the front
	case err != nil:
		c.err = err
		c.done = true
	case p.Slotted:
		c.slottedFirst = false
	case len(got) == 0 && c.busyLast: // a row that was only rejected as busy may still go before the retries
		c.busyLast = false
		c.untriedFirst = c.untriedFirst && !c.thenOldest
	case len(got) == 0 && c.untriedFirst:
		c.untriedFirst = false
	case len(got) == 0, c.slots == nil:
		c.done = true
	default:
		c.free = slices.DeleteFunc(c.free, func(slot string) bool {
			return slices.ContainsFunc(got, func(row trigger.Effect) bool { return row.Slot == slot })
		})
	}
	switch {
	case c.done || c.slots == nil:
	case len(c.free) == 0:
		c.retryAt = nextFreeSlot(c.slots, p.Now)
		c.done = true
	case len(c.rows) >= p.Limit:
		c.done = true
	}
}
