package trigger

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// Limits of a report's usage. They are far above any real one, and keep sums exact in JSON.
const (
	usageTokensMax = 1e12
	usageCostMax   = 1e9
	tokenSumMax    = 1 << 53
	// otherCostsMax bounds a row whose bot keeps changing its currency.
	otherCostsMax = 20
)

var currencyCode = lazyregexp.MustCompile(`^([A-Za-z]{3})?$`)

// RunUsage is what runs have used of a model. A nil field is unknown.
type RunUsage struct {
	InputTokens  *int64   `json:"input_tokens,omitempty"`
	OutputTokens *int64   `json:"output_tokens,omitempty"`
	Cost         *float64 `json:"cost,omitempty"`
	Currency     string   `json:"currency,omitempty"`
	// OtherCosts has the parts of a sum that are in other currencies.
	OtherCosts []Cost `json:"other_costs,omitempty" doc:"the costs in other currencies, which cost leaves out"`
}

// Cost is an amount of money. Its currency is empty if the bot named none.
type Cost struct {
	Cost     float64 `json:"cost"`
	Currency string  `json:"currency,omitempty"`
}

// Check returns a *tracker.FieldError if a report may not have this usage. u may be nil.
func (u *RunUsage) Check() error {
	invalid := func(tokens *int64) bool { return tokens != nil && (*tokens < 0 || *tokens > usageTokensMax) }
	switch {
	case u == nil:
	case invalid(u.InputTokens):
		return tracker.Fieldf("usage.input_tokens", "must be from 0 to %.0f", usageTokensMax)
	case invalid(u.OutputTokens):
		return tracker.Fieldf("usage.output_tokens", "must be from 0 to %.0f", usageTokensMax)
	case u.Cost != nil && (math.IsNaN(*u.Cost) || *u.Cost < 0 || *u.Cost > usageCostMax):
		return tracker.Fieldf("usage.cost", "must be from 0 to %.0f", usageCostMax)
	case !currencyCode.MatchString(u.Currency):
		return tracker.Fieldf("usage.currency", "must be a code of three letters, such as USD")
	}
	return nil
}

// clean returns a report's usage as it is stored; nil if it is invalid or has no number.
func (u *RunUsage) clean() *RunUsage {
	if u == nil || u.Check() != nil || u.InputTokens == nil && u.OutputTokens == nil && u.Cost == nil {
		return nil
	}
	clean := &RunUsage{InputTokens: u.InputTokens, OutputTokens: u.OutputTokens, Cost: u.Cost}
	if u.Cost != nil {
		clean.Currency = strings.ToUpper(u.Currency)
	}
	return clean
}

// Add returns the sum of two usages, which may be nil. A number that neither has stays unknown, and costs
// in different currencies stay apart.
func (u *RunUsage) Add(o *RunUsage) *RunUsage {
	if u == nil || o == nil {
		return cmp.Or(u, o)
	}
	sum := &RunUsage{InputTokens: addTokens(u.InputTokens, o.InputTokens), OutputTokens: addTokens(u.OutputTokens, o.OutputTokens)}
	costs := u.costs()
	for _, add := range o.costs() {
		if i := slices.IndexFunc(costs, func(c Cost) bool { return c.Currency == add.Currency }); i >= 0 {
			costs[i].Cost = math.Round((costs[i].Cost+add.Cost)*1e9) / 1e9 // 0.1 and 0.2 are 0.3
		} else if len(costs) <= otherCostsMax {
			costs = append(costs, add)
		}
	}
	if len(costs) > 0 {
		sum.Cost = &costs[0].Cost
		sum.Currency = costs[0].Currency
	}
	if len(costs) > 1 {
		sum.OtherCosts = costs[1:]
	}
	return sum
}

func addTokens(a, b *int64) *int64 {
	if a == nil || b == nil {
		return cmp.Or(a, b)
	}
	return new(min(*a+*b, tokenSumMax))
}

// costs returns a new list of all costs.
func (u *RunUsage) costs() []Cost {
	if u.Cost == nil {
		return nil
	}
	return append([]Cost{{*u.Cost, u.Currency}}, u.OtherCosts...)
}

// usageAfter returns the run's Usage after a report. The report has its generation's totals, so repeating
// it changes nothing. A number that it lacks stays as it was.
func (r *Run) usageAfter(reported *RunUsage) *RunUsage {
	if reported == nil || r.Usage == nil {
		return cmp.Or(reported, r.Usage)
	}
	next := *r.Usage
	sum := r.EarlierUsage.Add(reported)
	if reported.InputTokens != nil {
		next.InputTokens = sum.InputTokens
	}
	if reported.OutputTokens != nil {
		next.OutputTokens = sum.OutputTokens
	}
	if reported.Cost != nil {
		next.Cost = sum.Cost
		next.Currency = sum.Currency
		next.OtherCosts = sum.OtherCosts
	}
	return &next
}

// UsageSum is the usage of several launches.
type UsageSum struct {
	RunUsage
	Launches int  `json:"launches" doc:"how many launches have reported usage. That of the others is unknown"`
	AtLeast  bool `json:"at_least,omitempty" doc:"there are too many launches, and the oldest are left out"`
}

// With returns the sum with the usage of one more launch. Both may be nil.
func (s *UsageSum) With(u *RunUsage) *UsageSum {
	if u == nil {
		return s
	}
	s = cmp.Or(s, &UsageSum{})
	return &UsageSum{RunUsage: *s.Add(u), Launches: s.Launches + 1, AtLeast: s.AtLeast}
}

// UsageSummer is an extra of the embedded store, for the overview. On MongoDB, that sums the rows that it reads.
type UsageSummer interface {
	// UsageSum adds up the Run.Usage of the rows that were created after a time, newest first; nil if none has
	// one. It reads no other rows, and at most limit.
	UsageSum(ctx context.Context, tenantID string, after time.Time, limit int) (*UsageSum, error)
}
