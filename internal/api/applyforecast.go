package api

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/plan/planned"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

const (
	// forecastTime bounds the forecasts of one apply together, and forecastsMax their number. Neither applies to a dry run.
	forecastTime = 10 * time.Second
	forecastsMax = 100
	// dryRunTime only keeps the response of a dry run within the server's write timeout.
	dryRunTime = 170*time.Second - dryRunDifferenceTime
	// forecastPeriod is how far back the forecast of an event trigger looks.
	forecastPeriod = 7 * 24 * time.Hour
)

// addForecasts says what each new or changed trigger of a result will do. It writes nothing, and never fails.
func (a *API) addForecasts(ctx context.Context, policy string, result *apply.Result) {
	limit := forecastTime
	if result.DryRun {
		limit = dryRunTime
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	type changed struct {
		change  *apply.Change
		trigger *trigger.Subscription
	}
	var overCards, onEvents []changed
	stores := make(map[string]*planned.Store)
	for i := range result.Changes {
		c := &result.Changes[i]
		if c.Action == apply.Unchanged {
			continue
		}
		if stores[c.Tenant] == nil {
			stores[c.Tenant] = &planned.Store{Store: a.Store}
		}
		switch s := planChange(stores[c.Tenant], c); {
		case s == nil || s.Disabled:
		case s.Sweeps() || s.Timed():
			c.Upcoming = !s.ScheduledOnce()
			overCards = append(overCards, changed{c, s})
		default:
			onEvents = append(onEvents, changed{c, s})
		}
	}
	caveats := make(map[*apply.Change][]string)
	// Triggers that can change many cards at once get the time first.
	for i, c := range slices.Concat(overCards, onEvents) {
		if i == forecastsMax && !result.DryRun {
			cancel()
		}
		store := stores[c.change.Tenant]
		explainer := ops.NewExplainer(store)
		explainer.MemberLimits = a.MemberLimits
		explainer.Time = forecastTime / time.Duration(len(onEvents)+1)
		if c.trigger.Timed() {
			explainer.Time = 0 // its forecast needs no past events
		}
		var dry *ops.DryRun
		var err error
		if result.DryRun && c.trigger.Timed() && store.Handover == nil { // a renamed timer has no rows yet
			store.Handover, err = readHandover(ctx, store, c.change.Tenant, policy, result.Changes)
		}
		if err == nil {
			dry, err = forecastOf(ctx, explainer, c.trigger, limit/time.Duration(len(overCards)+1), !result.DryRun)
		}
		if err != nil && ctx.Err() == nil {
			a.Logger.Warn().Err(err).Str("tenant", c.change.Tenant).Str("subscription", c.trigger.Name()).Msg("API: a forecast failed")
		}
		if err != nil {
			dry = &ops.DryRun{Forecast: []string{"no forecast: see `triggerd triggers dry-run`"}}
		}
		c.change.Forecast = dry.Forecast
		caveats[c.change] = dry.Caveats
	}
	dropRepeatedCaveats(result.Changes, caveats)
}

// dropRepeatedCaveats leaves each caveat with the first of its tenant's triggers. The others refer to that, so that
// their numbers don't look complete.
func dropRepeatedCaveats(changes []apply.Change, caveats map[*apply.Change][]string) {
	printed := make(map[[2]string]bool)
	for i := range changes {
		c := &changes[i]
		was := slices.Clone(c.Forecast)
		for _, caveat := range caveats[c] {
			key := [2]string{c.Tenant, caveat}
			if printed[key] && len(c.Forecast) > 0 {
				c.Forecast[0] = strings.TrimSuffix(c.Forecast[0], "; "+caveat)
				c.Forecast = slices.DeleteFunc(c.Forecast, func(line string) bool { return line == caveat })
			}
			printed[key] = true
		}
		if len(c.Forecast) > 0 && !slices.Equal(was, c.Forecast) {
			c.Forecast[0] += " (incomplete, as above)"
		}
	}
}

// planChange adds a changed resource to a store. It returns the resource if that is a trigger.
func planChange(store *planned.Store, c *apply.Change) *trigger.Subscription {
	switch v := resourceAfter(c, store.Now()).(type) {
	case *tracker.Board:
		store.NewBoards = append(store.NewBoards, *v)
	case *trigger.Bot:
		store.NewBots = append(store.NewBots, *v)
	case *trigger.Hook:
		store.NewHooks = append(store.NewHooks, *v)
	case *trigger.Projection:
		store.NewProjections = append(store.NewProjections, *v)
	case *trigger.Subscription:
		store.NewTriggers = append(store.NewTriggers, *v)
		return v
	}
	return nil
}

func forecastOf(ctx context.Context, explainer *ops.Explainer, s *trigger.Subscription, countTime time.Duration, quick bool) (*ops.DryRun, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	return explainer.DryRun(ctx, s.TenantID, s, ops.DryRunParams{Since: forecastPeriod, Last: 1, CountTime: countTime, Quick: quick})
}
