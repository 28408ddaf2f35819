package boardmem

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// The counts of a trigger.LaunchCount, in terms of the index counted.
const (
	countLaunches = "l"
	countFailed   = "f"
	countUsage    = "u" // of UsageSum
	countChanges  = "c" // of ChangesList
)

// countedTerms returns a row's terms in counted: one for its bot and one for all bots, in each count.
func countedTerms(e *trigger.Effect) (terms []string) {
	add := func(count string, n int) {
		if n > 0 {
			at := instant(e.CreatedAt)
			terms = append(terms, term(e.TenantID, count, "", at), term(e.TenantID, count, e.BotID, at))
		}
	}
	counts := e.Counts()
	add(countLaunches, counts.Launches)
	add(countFailed, counts.Failed)
	if e.LatestRun().Usage != nil {
		terms = append(terms, term(e.TenantID, countUsage, instant(e.CreatedAt)))
	}
	if e.Outcome.Changed() {
		terms = append(terms, term(e.TenantID, countChanges, e.SubscriptionID, instant(e.DoneAt)))
	}
	return terms
}

// LaunchesCount implements trigger.LaunchCounter.
func (s *store) LaunchesCount(_ context.Context, tenantID, botID string, after, until time.Time) (trigger.LaunchCount, error) {
	defer s.lock()()
	count := func(count string) int {
		return s.effects.counted.count(span{upTo(after, tenantID, count, botID).to, upTo(until, tenantID, count, botID).to})
	}
	return trigger.LaunchCount{Launches: count(countLaunches), Failed: count(countFailed)}, nil
}

// UsageSum implements trigger.UsageSummer.
func (s *store) UsageSum(_ context.Context, tenantID string, after time.Time, limit int) (sum *trigger.UsageSum, err error) {
	defer s.lock()()
	for k := range s.effects.counted.keys(span{upTo(after, tenantID, countUsage).to, prefixed(tenantID, countUsage).to}, true) {
		if sum != nil && sum.Launches == limit {
			sum.AtLeast = true
			break
		}
		sum = sum.With(s.effects.readFields(k, s.effects.indexed).LatestRun().Usage)
	}
	return sum, nil
}

// ChangesList implements trigger.ChangeIndex.
func (s *store) ChangesList(_ context.Context, tenantID, subscriptionID string, after time.Time, limit int) (rows []trigger.Effect, _ error) {
	fields := projectionOf(new(trigger.EffectQuery{}.Select(trigger.ViewStatus)))
	period := span{upTo(after, tenantID, countChanges, subscriptionID).to, prefixed(tenantID, countChanges, subscriptionID).to}
	defer s.lock()()
	for _, k := range take(s.effects.counted.keys(period, true), limit) {
		rows = append(rows, listed(s.effects.readFields(k, fields.read), fields.returned))
	}
	return rows, nil
}
