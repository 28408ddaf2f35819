package member

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Allowance is a tenant's runs_per_month, and what its members have used (T14, the meter).
type Allowance struct {
	Limit trigger.Limit
	Usage *trigger.MemberUsage
}

// ReadAllowance reads a tenant's allowance. defaults are the server's limits.
func ReadAllowance(ctx context.Context, store trigger.Store, tenantID string, defaults trigger.MemberLimits) (Allowance, error) {
	tenant, err := store.Tenants().Get(ctx, "", tenantID)
	if err != nil && !errors.Is(err, tracker.ErrNotFound) {
		return Allowance{}, err
	}
	usage, err := ReadUsage(ctx, store, tenantID)
	return Allowance{Limit: Limits(tenant, defaults).RunsPerMonth, Usage: usage}, err
}

// ReadUsage reads a tenant's usage, which is nil if there is none.
func ReadUsage(ctx context.Context, heads trigger.Heads, tenantID string) (*trigger.MemberUsage, error) {
	head, err := heads.HeadGet(ctx, tenantID)
	switch {
	case errors.Is(err, tracker.ErrNotFound):
		return nil, nil
	case err != nil:
		return nil, err
	}
	return head.MemberUsage, nil
}

// Left returns how many more runs the month of a time allows.
func (a Allowance) Left(at time.Time) int {
	limit, limited := a.Limit.Count()
	if !limited {
		return math.MaxInt
	}
	return max(0, limit-a.Usage.Of(trigger.MonthOf(at)).Runs)
}

// UsedUp reports whether members' triggers fire nothing at a time.
func (a Allowance) UsedUp(at time.Time) bool { return a.Left(at) == 0 }

// Metering returns the mark of a row that is counted under the allowance.
func (a Allowance) Metering() trigger.Metering {
	if _, limited := a.Limit.Count(); limited {
		return trigger.MeteredLimited
	}
	return trigger.MeteredUnlimited
}

// Runs returns the usage of n runs at a time.
func Runs(n int, at time.Time) *trigger.MemberUsage {
	return &trigger.MemberUsage{Months: map[string]trigger.MonthUsage{trigger.MonthOf(at): {Runs: n}}}
}

// AddUsage counts runs that have happened outside a batch of the tail, even if ctx has ended. It logs an error and
// doesn't retry, because the runs may have been counted.
func AddUsage(ctx context.Context, logger *zerolog.Logger, heads trigger.Heads, clock trigger.Clock, tenantID string, used *trigger.MemberUsage) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), trigger.StoreTimeoutDefault)
	defer cancel()
	if err := addToHead(ctx, heads, clock, tenantID, used); err != nil {
		logger.Warn().Err(err).Str("tenant", tenantID).Msg("meter: some runs of members may not have been counted")
	}
}

func addToHead(ctx context.Context, heads trigger.Heads, clock trigger.Clock, tenantID string, used *trigger.MemberUsage) error {
	for range retry.Attempts(ctx) {
		head, err := heads.HeadGet(ctx, tenantID)
		if errors.Is(err, tracker.ErrNotFound) {
			if _, err = heads.HeadLift(ctx, tenantID); err == nil {
				continue
			}
		}
		if err != nil {
			return err
		}
		next := *head
		next.Metered = used
		turnLeft := max(0, head.DrainAfter.Sub(clock.Now()))
		if added, err := heads.HeadUpdate(ctx, head, &next, turnLeft); added || err != nil {
			return err
		}
	}
	return fmt.Errorf("the cursor of %s keeps moving: %w", tenantID, tracker.ErrConflict)
}

// HasEnabled reports whether one of the triggers is the members', and enabled.
func HasEnabled(subs []trigger.Subscription) bool {
	return slices.ContainsFunc(subs, func(s trigger.Subscription) bool { return s.ByMember && !s.Disabled })
}
