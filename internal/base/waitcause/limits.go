package waitcause

import (
	"math"
	"strconv"
	"time"

	"github.com/triggerd/triggerd/internal/base/botpace"
)

// Unlimited is the room of a lane that no limit applies to.
const Unlimited = math.MaxInt

// Bot has the limits of a bot. *trigger.Bot implements it.
type Bot interface {
	MaxRunning() int
}

// Limits is a snapshot of everything that stops a bot's lane before the claim.
type Limits struct {
	// Pause is OfPause of the pause that covers the lane, if there is one.
	Pause Code
	// Bot is required.
	Bot Bot
	// FreeSlots applies if the bot has max_running.
	FreeSlots int
	// OverBudget is set if the bot has reached its daily budget.
	OverBudget bool
	// PerDay is the tenant's launches_per_day, or 0. UsedToday is how much of it is used.
	PerDay, UsedToday int
	// Permits is the bot's rate or learned pace. A claim asks pace.Bot instead, which gives out the permits.
	Permits botpace.Limit
}

// Launch says from which limits a launch is exempt. The zero value is a new launch.
type Launch struct {
	// Begun launches are exempt from the budget.
	Begun bool
	// HasSlot launches need no free slot.
	HasSlot bool
	// Counted launches are exempt from the daily limit: they were counted today, or before a deferral.
	Counted bool
}

// Room is what the limits allow.
type Room struct {
	// N is how many launches may start now.
	N int
	// Cause is set if N is 0. Limit is then the value of {limit} in its texts.
	Cause Code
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

// Room returns how many such launches may start. If several limits are reached, the cause is the first one here.
// The result is a hint: the store's atomic writes enforce the limits (W13, limits).
func (l Limits) Room(launch Launch) Room {
	room := Room{N: Unlimited, Pace: Pace{LeftToday: Unlimited}}
	if l.Pause != "" {
		room.limit(0, l.Pause, "")
	}
	if l.OverBudget && !launch.Begun {
		room.limit(0, Budget, "")
	}
	room.Pace.AtOnce = l.Bot.MaxRunning()
	if room.Pace.AtOnce > 0 && !launch.HasSlot {
		room.limit(l.FreeSlots, BotFull, strconv.Itoa(room.Pace.AtOnce))
	}
	if l.PerDay > 0 && !launch.Counted {
		room.Pace.LeftToday = max(0, l.PerDay-l.UsedToday)
		room.limit(room.Pace.LeftToday, DailyLimit, strconv.Itoa(l.PerDay))
	}
	room.Pace.Spacing = l.Permits.Gap
	room.Pace.Rate = l.Permits.Text
	switch {
	case l.Permits.Reached && l.Permits.Learned:
		room.limit(0, BotBusy, "")
	case l.Permits.Reached:
		room.limit(0, Rate, l.Permits.Text)
	}
	return room
}

// limit reduces the room to n launches.
func (r *Room) limit(n int, cause Code, limit string) {
	r.N = max(0, min(r.N, n))
	if r.N == 0 && r.Cause == "" {
		r.Cause = cause
		r.Limit = limit
	}
}

// OfPause returns the cause for the fields of a trigger.Pause.
func OfPause(tenantID, botID string, until time.Time) Code {
	switch {
	case tenantID == "":
		return AllPaused
	case botID == "":
		return TenantPaused
	case until.IsZero():
		return BotPaused
	}
	return CircuitOpen
}

// LaneShare returns how many attempts one lane may have in flight on a replica with that many slots (W9, fair shares).
func LaneShare(slots int) int { return max(1, slots*3/8) }
