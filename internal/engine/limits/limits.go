// Package limits decides how many of a bot's launches may start, and which limit stops the others. The engine's gate
// enforces the result on every claim path, and the views name it. To add a limit, read what it needs in Read, and
// apply it in Snapshot.Capacity.
package limits

import (
	"context"
	"errors"
	"math"
	"strconv"
	"time"

	"github.com/triggerd/triggerd/internal/model/botpace"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Unlimited is the capacity of a lane that no limit applies to.
const Unlimited = math.MaxInt

// Source has what Read may read.
type Source struct {
	Outbox trigger.EffectOutbox
	Tables interface {
		Usage() trigger.Table[trigger.Usage]
	}
	// Tenant returns an empty tenant if there is none. The result may be cached.
	Tenant func(ctx context.Context, id string) (*trigger.Tenant, error)
	// SkipDailyLimit leaves out launches_per_day.
	SkipDailyLimit bool
}

// Snapshot has everything that stops a bot's lane before the claim.
type Snapshot struct {
	Bot *trigger.Bot
	Now time.Time
	// Spent is what the bot's runs have reported today, if the bot has a budget.
	Spent *trigger.RunUsage
	// PerDay is the tenant's launches_per_day, or 0. UsedToday is how much of it is used.
	PerDay, UsedToday int

	// Only the views set the other fields. The gate enforces pauses, slots and tokens as it reads them.

	// Pause is waitcause.OfPause of the pause that covers the lane, if there is one.
	Pause waitcause.Code
	// FreeSlots applies if the bot has max_running.
	FreeSlots int
	// Tokens is the bot's rate or learned pace.
	Tokens botpace.Limit
}

// Read returns the snapshot of a bot. It precedes every claim, so a limit that is not set must cost no command.
func Read(ctx context.Context, from Source, bot *trigger.Bot, now time.Time) (s Snapshot, err error) {
	s = Snapshot{Bot: bot, Now: now}
	if s.Spent, err = bot.BudgetUsed(ctx, from.Outbox, now); err != nil {
		return s, err
	}
	if !from.SkipDailyLimit {
		err = s.readDailyLimit(ctx, from)
	}
	return s, err
}

func (s *Snapshot) readDailyLimit(ctx context.Context, from Source) error {
	tenant, err := from.Tenant(ctx, s.Bot.TenantID)
	if err != nil || tenant.LaunchesPerDay == 0 {
		return err
	}
	s.PerDay = tenant.LaunchesPerDay
	usage, err := from.Tables.Usage().Get(ctx, s.Bot.TenantID, s.Day())
	switch {
	case errors.Is(err, tracker.ErrNotFound):
		return nil
	case err != nil:
		return err
	}
	s.UsedToday = usage.Launches
	return nil
}

// Day returns the day whose launches count toward launches_per_day.
func (s *Snapshot) Day() string { return s.Now.Format(time.DateOnly) }

// Launch says from which limits a launch is exempt. The zero value is a new launch. Each exemption needs its own filter
// in the gate, so a new limit must not test these fields.
type Launch struct {
	// Begun launches are exempt from the budget.
	Begun bool
	// HasSlot launches need no free slot.
	HasSlot bool
	// Counted launches are exempt from the daily limit: they were counted today, or before a deferral.
	Counted bool
}

// Capacity is what the limits allow.
type Capacity struct {
	// N is how many launches may start now.
	N int
	// Cause is set if N is 0. Limit is then the value of {limit} in its texts.
	Cause waitcause.Code
	Limit string
	// Pace describes the lane's backlog, whatever N is.
	Pace Pace
}

// Pace is how fast the limits let a backlog shrink.
type Pace struct {
	// AtOnce is how many launches may run together; 0 for any number.
	AtOnce int
	// Spacing is the least average time between two launches, if there is one. Rate is that limit in words.
	Spacing time.Duration
	Rate    string
	// LeftToday is how many more launches may start today, or Unlimited.
	LeftToday int
}

// Capacity returns how many such launches may start. If several limits are reached, the cause is the first one here.
// Concurrent claims may each get the whole capacity, so an exact limit also needs an atomic write (W13, limits).
func (s *Snapshot) Capacity(launch Launch) Capacity {
	c := Capacity{N: Unlimited, Pace: Pace{LeftToday: Unlimited}}
	if s.Pause != "" {
		c.limit(0, s.Pause, "")
	}
	if s.Bot.DailyBudget.ReachedBy(s.Spent) && !launch.Begun {
		c.limit(0, waitcause.Budget, "")
	}
	c.Pace.AtOnce = s.Bot.MaxRunning()
	if c.Pace.AtOnce > 0 && !launch.HasSlot {
		c.limit(s.FreeSlots, waitcause.BotFull, strconv.Itoa(c.Pace.AtOnce))
	}
	if s.PerDay > 0 && !launch.Counted {
		c.Pace.LeftToday = max(0, s.PerDay-s.UsedToday)
		c.limit(c.Pace.LeftToday, waitcause.DailyLimit, strconv.Itoa(s.PerDay))
	}
	c.Pace.Spacing = s.Tokens.Gap
	c.Pace.Rate = s.Tokens.Text
	switch {
	case s.Tokens.Reached && s.Tokens.Learned:
		c.limit(0, waitcause.BotBusy, "")
	case s.Tokens.Reached:
		c.limit(0, waitcause.Rate, s.Tokens.Text)
	}
	return c
}

// limit reduces the capacity to n launches.
func (c *Capacity) limit(n int, cause waitcause.Code, limit string) {
	c.N = max(0, min(c.N, n))
	if c.N == 0 && c.Cause == "" {
		c.Cause = cause
		c.Limit = limit
	}
}
