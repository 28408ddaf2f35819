package trigger

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// Budget limits what a bot's runs use on one day, in UTC (W28, budget). A zero field is no limit.
type Budget struct {
	Cost     float64 `json:"cost,omitempty" exclusiveMinimum:"0" doc:"the cost, such as 20"`
	Currency string  `json:"currency,omitempty" zero:"USD" maxLength:"63" doc:"costs in other currencies are ignored"`
	Tokens   int64   `json:"tokens,omitempty" minimum:"1" doc:"input and output tokens together"`
}

// IsZero reports whether no field is set.
func (b Budget) IsZero() bool { return b == Budget{} }

// CurrencyOf returns the code of the budget's currency.
func (b Budget) CurrencyOf() string { return cmp.Or(strings.ToUpper(b.Currency), "USD") }

// Check returns a *tracker.FieldError if a bot may not have this budget.
func (b Budget) Check() error {
	switch {
	case math.IsNaN(b.Cost), b.Cost < 0, b.Cost > usageCostMax:
		return tracker.Fieldf("daily_budget.cost", "must be above 0, and at most %.0f", usageCostMax)
	case b.Tokens < 0, b.Tokens > usageTokensMax:
		return tracker.Fieldf("daily_budget.tokens", "must be from 1 to %.0f", usageTokensMax)
	case !currencyCode.MatchString(b.Currency):
		return tracker.Fieldf("daily_budget.currency", "must be a code of three letters, such as USD")
	case b.Currency != "" && b.Cost == 0 && b.Tokens == 0:
		return tracker.Fieldf("daily_budget.cost", "is required with a currency")
	}
	return nil
}

// CountedCost returns the part of a usage's cost that the budget counts. That includes costs without a currency,
// which is optional in a report. used may be nil.
func (b Budget) CountedCost(used *RunUsage) (cost float64, known bool) {
	var sum *RunUsage
	for _, c := range used.Costs() {
		if c.Currency == "" || c.Currency == b.CurrencyOf() {
			sum = sum.Add(&RunUsage{Cost: &c.Cost})
		}
	}
	return sum.costIn("")
}

// ReachedBy reports whether a day's usage, which may be nil, has reached one of the limits.
func (b Budget) ReachedBy(used *RunUsage) bool {
	cost, _ := b.CountedCost(used)
	tokens, _ := used.Tokens()
	return (b.Cost > 0 && cost >= b.Cost) || (b.Tokens > 0 && tokens >= b.Tokens)
}

// BudgetSummer sums the usage that counts toward a daily budget.
type BudgetSummer interface {
	// BotUsageSince adds up Run.UsageSince for the rows of RunsWithUsage; nil if none has such usage.
	BotUsageSince(ctx context.Context, tenantID, botID string, midnight time.Time) (*RunUsage, error)
}

// UsageSince returns what the launch has used since the start of a day in UTC; nil if that is nothing. r may be nil.
func (r *Run) UsageSince(midnight time.Time) (used *RunUsage) {
	for _, day := range r.ByDay() {
		if !day.At.Before(midnight) {
			used = used.Add(day.Usage)
		}
	}
	return used
}

// BudgetUsed returns what the bot's runs have reported today; nil if that is nothing. It is summed from the
// rows, so no crash can lose or double a report. For a bot without a budget, it reads nothing and returns nil.
func (b *Bot) BudgetUsed(ctx context.Context, outbox EffectOutbox, now time.Time) (used *RunUsage, err error) {
	if b.DailyBudget.IsZero() {
		return nil, nil
	}
	if used, err = outbox.BotUsageSince(ctx, b.TenantID, b.ID, now.Truncate(duration.Day)); err != nil {
		return nil, fmt.Errorf("sum today's usage of the bot %s: %w", b.Name(), err)
	}
	return used, nil
}

// Begun reports whether the launch has had a run, or its bot may have started one. Runs that were deferred before
// they used anything don't count, or an outage would exempt a whole queue from the budget. Nor do the runs before
// an automatic retry.
func (e *Effect) Begun() bool {
	onlyDeferred := e.ResumesDeferred() && !e.Run.Usage.positive()
	return e.MaybeSent || (e.Run != nil && !onlyDeferred && !e.Run.AutoRetry)
}

// LateUsageStep returns the step that adds the usage in a report of a run that has ended, as by max_duration. That
// is the row's latest run, or the one before. ok is false if the report adds nothing, so it may be repeated.
func (e *Effect) LateUsageStep(r *Report, generation int, bot *BotSpec, at time.Time) (step Step, ok bool) {
	run := e.LatestRun()
	var reporter Run
	switch otherClaim := bot.Kind == BotPull && r.Claim != e.ClaimID; {
	case generation == e.Generation && !otherClaim:
		reporter = run
	case generation == e.Generation-1:
		reporter = Run{Usage: run.EarlierUsage, EarlierUsage: run.OlderUsage}
	default:
		return Step{}, false
	}
	added := reporter.usageAfter(r.Usage.clean()).minus(reporter.Usage)
	addsCost := slices.ContainsFunc(added.Costs(), func(c Cost) bool { return c.Cost > 0 })
	if e.Run == nil || (!added.positive() && !addsCost) {
		return Step{}, false
	}
	if generation < e.Generation {
		run.EarlierUsage = run.EarlierUsage.Add(added)
	}
	run.Usage = run.Usage.Add(added)
	run.Days = withTotal(e.Run.totals(), at, run.Usage, false)
	return Step{From: []State{e.State}, Set: map[string]any{"run": &run, "updated_at": e.nextUpdate(at)}}, true
}

// positive reports whether a usage, which may be nil, has tokens or a cost above zero.
func (u *RunUsage) positive() bool {
	tokens, _ := u.Tokens()
	hasCost := u != nil && u.Cost != nil && *u.Cost > 0
	return tokens > 0 || hasCost
}

// DeferralsCount reports whether the row has deferrals that use up its bot's retry_for.
func (e *Effect) DeferralsCount() bool { return e.ResumesDeferred() && e.Run.Deferral.Count > 0 }

// AwaitBudgetStep resets a claimed row's count of deferrals, so that its wait for the budget does not use up retry_for.
func (e *Effect) AwaitBudgetStep() Step {
	run := e.LatestRun()
	run.Deferral = &Deferral{Since: run.Deferral.Since, Until: run.Deferral.Until, RedSince: run.Deferral.RedSince}
	run.Text = "the bot has reached its daily budget"
	run.Detail = ""
	return SetField("run", &run, StateClaimed)
}
