package repair

import (
	"context"
	"iter"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/rowscan"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// parked has the states in which a row is a problem until a person decides.
var parked = []trigger.State{trigger.StateFailed, trigger.StateReconcile}

// Abandoned yields the rows that a deletion discards. Members have no use for them, and each would keep a problem open.
type Abandoned = iter.Seq2[*trigger.Effect, error]

// AbandonedWithTrigger returns the failed and unconfirmed rows of a members' trigger, and the events for which its
// condition has failed. It leaves out an event that has also failed for an operator's trigger.
func AbandonedWithTrigger(ctx context.Context, store trigger.Store, s *trigger.Subscription) Abandoned {
	var selected []trigger.EffectFilter
	if s.ByMember {
		for _, state := range parked {
			selected = append(selected, trigger.EffectFilter{State: state, SubscriptionID: s.ID, Unresolved: true})
		}
		selected = append(selected, trigger.EffectFilter{State: trigger.StateFailed, Reason: trigger.ReasonPoison})
	}
	return rowsWhere(ctx, store, s.TenantID, selected, func(row *trigger.Effect) (bool, error) {
		evaluated, _, _ := engine.FailedEvaluation(row)
		isItsEvent := row.MemberPoison && evaluated == s.ID
		return row.SubscriptionID == s.ID || isItsEvent, nil
	})
}

// AbandonedWithBot returns the failed and unconfirmed launches of a members' bot whose trigger is gone. The others
// stay, because a retry goes to their trigger's present bot.
func AbandonedWithBot(ctx context.Context, store trigger.Store, bot *trigger.Bot) Abandoned {
	var selected []trigger.EffectFilter
	if bot.OfMembers() {
		for _, state := range parked {
			selected = append(selected, trigger.EffectFilter{State: state, BotID: bot.ID, Unresolved: true})
		}
	}
	gone := make(map[string]bool)
	return rowsWhere(ctx, store, bot.TenantID, selected, func(row *trigger.Effect) (bool, error) {
		if _, known := gone[row.SubscriptionID]; !known {
			s, err := find(ctx, store.Subscriptions(), row.TenantID, row.SubscriptionID)
			if err != nil {
				return false, err
			}
			gone[row.SubscriptionID] = s == nil
		}
		return gone[row.SubscriptionID], nil
	})
}

// rowsWhere yields the rows of some filters that meet a condition. It ends after an error.
func rowsWhere(ctx context.Context, store trigger.Store, tenantID string, selected []trigger.EffectFilter, meets func(*trigger.Effect) (bool, error)) Abandoned {
	return func(yield func(*trigger.Effect, error) bool) {
		for _, filter := range selected {
			q := trigger.EffectQuery{TenantID: tenantID, EffectFilter: filter, Limit: pageSize}.Select(trigger.ViewSummary)
			for row, err := range rowscan.Each(ctx, store, q, nil) {
				met := false
				if err == nil {
					met, err = meets(row)
				}
				if err != nil {
					yield(nil, err)
					return
				}
				if met && !yield(row, nil) {
					return
				}
			}
		}
	}
}

// foreseeDiscard counts abandoned rows up to countMax, and says what becomes of them. work is the noun of those that
// are no events.
func foreseeDiscard(rows Abandoned, work string, forMembers bool) (lines []string, total int, _ error) {
	counts := make(map[string]int)
	verb := "this change discards "
	unconfirmed := "unconfirmed " + work
	if forMembers {
		unconfirmed = "unanswered " + work
	}
	for row, err := range rows {
		switch {
		case err != nil:
			return nil, 0, err
		case row.Job() == trigger.JobEvent:
			counts["failed event"]++
		case row.State == trigger.StateReconcile:
			counts[unconfirmed]++
		default:
			counts["failed "+work]++
		}
		if total++; total == countMax {
			verb = "this change discards at least "
			break
		}
	}
	for _, noun := range []string{"failed " + work, unconfirmed, "failed event"} {
		if counts[noun] > 0 {
			lines = append(lines, verb+wording.Plural(counts[noun], noun)+", which ends that problem")
		}
	}
	return lines, total, nil
}
