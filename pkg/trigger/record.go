package trigger

import (
	"cmp"
	"context"
	"math"
	"reflect"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// runDaysKept limits Run.Days. What earlier days had then counts for the oldest that is left.
const runDaysKept = 100

// RunDay has a launch's usage and number of questions, for a day in UTC.
type RunDay struct {
	// At is the time of the day's last change.
	At        time.Time `json:"at"`
	Usage     *RunUsage `json:"usage,omitempty"`
	Questions int       `json:"questions,omitempty"`
}

// RunIndex finds the rows that have a run. Its rows have the fields of ViewRecord.
type RunIndex interface {
	// RunsList returns up to limit rows that have a Run, by descending id. If set, botID selects those of
	// a bot, and beforeID those with a lower id.
	RunsList(ctx context.Context, tenantID, botID, beforeID string, limit int) ([]Effect, error)
	// RunsWithUsage returns the bot's rows that have a Run.Usage and were last written at or after a time, in
	// any order. Each comes exactly once, even if it is written meanwhile.
	RunsWithUsage(ctx context.Context, tenantID, botID string, since time.Time) ([]Effect, error)
	// CardLinksGet is CardsGet for only their ID, Deleted, UpdatedAt, Links and Pulls.
	CardLinksGet(ctx context.Context, tenantID string, cardIDs []string) ([]*tracker.Card, error)
}

// IsRecord reports whether the run has a worktree, a pull request, usage or a question (W27, the record of work).
// r may be nil.
func (r *Run) IsRecord() bool {
	if r == nil {
		return false
	}
	return r.Work != nil || len(r.totals()) > 0 || len(r.PullRequests()) > 0
}

// PullRequests returns the time at which the run first reported each pull request, by tracker.LinkKey.
func (r *Run) PullRequests() map[string]time.Time {
	reported := make(map[string]time.Time)
	previous := ""
	for _, step := range append(slices.Clip(r.Steps), RunStep{At: r.HeardAt, URL: r.URL}) {
		if step.URL == previous {
			continue
		}
		previous = step.URL
		if _, url := tracker.ParsePullURL(step.URL); url != "" {
			key := tracker.LinkKey(url)
			reported[key] = cmp.Or(reported[key], step.At)
		}
	}
	return reported
}

// BeganAt returns when the launch's first run began, as far as the row remembers; zero if it does not.
func (r *Run) BeganAt() time.Time {
	at := r.StartedAt
	if len(r.Steps) > 0 {
		at = r.Steps[0].At
	}
	if len(r.Days) > 0 && (at.IsZero() || r.Days[0].At.Before(at)) {
		return r.Days[0].At
	}
	return at
}

// ByDay returns what the launch has added on each day, oldest first.
func (r *Run) ByDay() (days []RunDay) {
	var before RunDay
	for _, total := range r.totals() {
		days = append(days, RunDay{At: total.At, Usage: total.Usage.minus(before.Usage), Questions: total.Questions - before.Questions})
		before = total
	}
	return days
}

// totals returns Days. Versions up to 0.4.0 don't store those: the questions then come from the steps, and all
// usage counts for the day of the last report. r may be nil.
func (r *Run) totals() (days []RunDay) {
	switch {
	case r == nil:
		return nil
	case len(r.Days) > 0:
		return r.Days
	}
	for _, step := range r.Steps {
		if step.State == RunNeedsInput {
			days = withTotal(days, step.At, nil, true)
		}
	}
	return withTotal(days, cmp.Or(r.HeardAt, r.latest()), r.Usage, false)
}

// withTotal returns the totals after a report, given the launch's usage so far. It copies what it changes.
func withTotal(days []RunDay, at time.Time, usage *RunUsage, asks bool) []RunDay {
	var last RunDay
	if len(days) > 0 {
		last = days[len(days)-1]
	}
	if !asks && reflect.DeepEqual(usage, last.Usage) {
		return days
	}
	total := RunDay{At: duration.Later(at, last.At), Usage: usage, Questions: last.Questions}
	if asks {
		total.Questions++
	}
	if len(days) > 0 && total.At.Truncate(duration.Day).Equal(last.At.Truncate(duration.Day)) {
		days = days[:len(days)-1]
	}
	return slices.Concat(days[max(0, len(days)+1-runDaysKept):], []RunDay{total})
}

// minus returns what was added since an earlier total. A total that has fallen adds nothing. Both may be nil.
func (u *RunUsage) minus(earlier *RunUsage) *RunUsage {
	if u == nil || earlier == nil {
		return u
	}
	tokens := func(is, was *int64) *int64 {
		if is == nil || was == nil {
			return is
		}
		return new(max(0, *is-*was))
	}
	added := &RunUsage{InputTokens: tokens(u.InputTokens, earlier.InputTokens), OutputTokens: tokens(u.OutputTokens, earlier.OutputTokens)}
	for _, c := range u.costs() {
		was, _ := earlier.costIn(c.Currency)
		added = added.Add(&RunUsage{Cost: new(max(0, math.Round((c.Cost-was)*1e9)/1e9)), Currency: c.Currency})
	}
	return added
}

// Costs returns the cost in each currency, by its code. u may be nil.
func (u *RunUsage) Costs() []Cost {
	if u == nil {
		return nil
	}
	return slices.SortedFunc(slices.Values(u.costs()), func(a, b Cost) int { return cmp.Compare(a.Currency, b.Currency) })
}

// costIn returns the cost in one currency. u may be nil.
func (u *RunUsage) costIn(currency string) (cost float64, known bool) {
	for _, c := range u.Costs() {
		if c.Currency == currency {
			return c.Cost, true
		}
	}
	return 0, false
}

// Tokens returns the input and output tokens together. u may be nil.
func (u *RunUsage) Tokens() (n int64, known bool) {
	if u == nil {
		return 0, false
	}
	if sum := addTokens(u.InputTokens, u.OutputTokens); sum != nil {
		return *sum, true
	}
	return 0, false
}
