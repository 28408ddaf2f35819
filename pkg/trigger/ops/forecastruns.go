package ops

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/internal/plan"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// forecastMonth is the period for which a forecast counts runs.
const forecastMonth = 30 * duration.Day

// MonthlyRuns estimates how much of runs_per_month a members' trigger uses.
type MonthlyRuns struct {
	Runs    int    `json:"runs" doc:"in 30 days: for the cards as they are now, or at the pace of the past events"`
	Exceeds bool   `json:"exceeds,omitempty" doc:"these runs alone are more than runs_per_month"`
	Text    string `json:"text" doc:"the same as a line of the forecast"`
}

// runCount adds up the runs of a members' trigger in the coming month.
type runCount struct {
	sub *trigger.Subscription
	now time.Time
	// times are those of the schedule, if there is one.
	times []time.Time
	// runs are those of the counted cards. Further cards, for which there was no time, are taken to be like them.
	runs, counted, further int
}

// newRunCount returns nil unless the trigger is the members'.
func newRunCount(s *trigger.Subscription, now time.Time) *runCount {
	if !s.ByMember {
		return nil
	}
	c := &runCount{sub: s, now: now}
	if schedule, err := s.On.Cron(); s.On.Schedule != "" && err == nil {
		for at := schedule.Next(now); !at.IsZero() && at.Sub(now) <= forecastMonth; at = schedule.Next(at) {
			c.times = append(c.times, at)
		}
	}
	return c
}

// addCard counts the runs for a card. played says that the firing has been played. c may be nil.
func (c *runCount) addCard(ctx context.Context, f *plan.Firing, played bool) {
	switch {
	case c == nil, f.Err != nil:
	case c.sub.Timed():
		c.counted++
		if f.DueAt.Sub(c.now) <= forecastMonth {
			c.runs++
		}
	case played:
		c.counted++
		c.runs += c.sweptRuns(ctx, f)
	default:
		c.further++
	}
}

// sweptRuns returns how often the month's sweeps fire for a card that matches at the first of them.
func (c *runCount) sweptRuns(ctx context.Context, f *plan.Firing) int {
	if len(c.times) == 0 || rows.ChainEnds(c.sub.CauseFor(&f.Event), c.sub.ID, f.Card.ID) {
		return 0
	}
	first := 1
	if f.Skipped {
		first = 0
	}
	later := len(c.times) - 1
	switch {
	case later == 0:
		return first
	case f.FiresAgain(ctx, c.times[1]):
		return first + later
	case f.FiresAgain(ctx, c.times[later]): // after a pause: a relative date changes daily, and idle needs its time
		idle, _ := c.sub.Delay() // it was validated
		return first + min(later, int(forecastMonth/max(idle, duration.Day)))
	}
	return first
}

// total returns the runs of the month. ok is false if the dry run has nothing to estimate them from.
func (c *runCount) total(dry *DryRun) (runs int, ok bool) {
	switch s := c.sub; {
	case s.Type() == ruletype.Digest && dry.Matching.Total == 0:
		return 0, true
	case s.ScheduledOnce():
		return len(c.times), true
	case s.Sweeps() || s.Timed():
		return c.runs + c.runs*c.further/max(c.counted, 1), true
	case dry.From.IsZero():
		return 0, false
	}
	// A log of a few minutes would make any burst look like the usual pace.
	past := max(c.now.Sub(duration.Later(dry.From, dry.LogFrom)), duration.Day)
	return int(float64(dry.firings)*float64(forecastMonth)/float64(past) + 0.5), true
}

// addMonthlyRuns adds the runs of a month to the dry run of a members' trigger. c may be nil.
func (x *Explainer) addMonthlyRuns(ctx context.Context, c *runCount, p DryRunParams, dry *DryRun) error {
	if c == nil || p.CardID != "" {
		return nil
	}
	runs, ok := c.total(dry)
	if !ok {
		return nil
	}
	allowance, err := member.ReadAllowance(ctx, x.store, c.sub.TenantID, x.MemberLimits)
	if err != nil {
		return err
	}
	dry.Month = &MonthlyRuns{Runs: runs, Text: wording.MonthlyRuns(runs)}
	if limit, limited := allowance.Limit.Count(); limited && runs > limit {
		dry.Month.Exceeds = true
		dry.Month.Text += ", " + wording.ExceedsRunLimit(limit)
	}
	dry.Forecast = append(dry.Forecast, dry.Month.Text)
	return nil
}
