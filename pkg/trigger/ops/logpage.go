package ops

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// LogMax is the maximum size of a LogPage.
const LogMax = 100

// A page of a log looks past about logOmittedMax omitted rows, and reads up to logSkipPage of them at once.
const (
	logOmittedMax = 2000
	logSkipPage   = 500
)

// LogPage is a page of a subscription's rows, newest event first.
type LogPage struct {
	Entries []LogEntry `json:"entries"`
	// Next is the before of the next page; 0 on the last.
	Next int64 `json:"next,omitempty"`
}

// SubscriptionLog returns a page of the subscription's rows whose events have
// seq < before; 0 begins with the newest. It returns tracker.ErrNotFound if there is
// no such subscription, and no recent row of a deleted one.
func (x *Explainer) SubscriptionLog(ctx context.Context, tenantID, subscriptionID string, before int64, limit int) (*LogPage, error) {
	return x.log(ctx, tenantID, subscriptionID, before, limit, func(*trigger.Effect) bool { return false })
}

// LogWithoutTimers is SubscriptionLog without the timers that wait, or have ended without firing. A page can be short.
func (x *Explainer) LogWithoutTimers(ctx context.Context, tenantID, subscriptionID string, before int64, limit int) (*LogPage, error) {
	return x.log(ctx, tenantID, subscriptionID, before, limit, isUnfiredTimer)
}

func isUnfiredTimer(row *trigger.Effect) bool {
	switch row.Outcome {
	case trigger.OutcomeNoLongerMatches, trigger.OutcomeCardGone, trigger.OutcomeSubscriptionDisabled:
		return row.Timer != ""
	default:
		return row.State == trigger.StateWaiting && row.Reason.AwaitsTime()
	}
}

// deletedSearchRows is how many of a tenant's newest rows are searched for the id of a deleted trigger.
const deletedSearchRows = 5000

// loggedSubscription returns a trigger. Of a deleted one, it returns only the id, which its rows have.
func (x *Explainer) loggedSubscription(ctx context.Context, tenantID, name string) (*trigger.Subscription, error) {
	sub, missing := x.store.Subscriptions().Get(ctx, tenantID, name)
	if !errors.Is(missing, tracker.ErrNotFound) {
		return sub, missing
	}
	id := ""
	q := trigger.EffectQuery{TenantID: tenantID, Limit: logSkipPage}.Select(trigger.ViewStatus)
	_, err := visitNewest(ctx, x.store, q, deletedSearchRows/logSkipPage, func(row *trigger.Effect) bool {
		if tracker.NameOf(row.SubscriptionID) == name {
			id = row.SubscriptionID
		}
		return id == ""
	})
	if id == "" {
		return nil, cmp.Or(err, missing)
	}
	return &trigger.Subscription{TenantID: tenantID, ID: id}, nil
}

// log is SubscriptionLog without the omitted rows.
func (x *Explainer) log(ctx context.Context, tenantID, subscriptionID string, before int64, limit int, omits func(*trigger.Effect) bool) (*LogPage, error) {
	if limit < 1 || limit > LogMax {
		return nil, tracker.Fieldf("limit", "must be 1 to %d", LogMax)
	}
	wrap := func(err error) error {
		return fmt.Errorf("log of trigger %s/%s: %w", tenantID, subscriptionID, err)
	}
	sub, err := x.loggedSubscription(ctx, tenantID, subscriptionID)
	if err != nil {
		return nil, wrap(err)
	}
	q := trigger.EffectQuery{TenantID: tenantID, EffectFilter: trigger.EffectFilter{SubscriptionID: sub.ID}, Newest: true, Limit: limit + 1}
	if before > 0 {
		q.AfterID = trigger.EventID(tenantID, before)
	}
	page := &LogPage{Entries: []LogEntry{}}
	var rows []trigger.Effect
	omitted := 0
	for len(rows) <= limit && page.Next == 0 {
		found, err := x.store.EffectList(ctx, q)
		if err != nil {
			return nil, wrap(err)
		}
		for i := range found {
			switch row := &found[i]; {
			case row.Job() == trigger.JobThen:
			case omits(row):
				omitted++
			default:
				rows = append(rows, *row)
			}
		}
		if len(found) < q.Limit {
			break
		}
		last := &found[len(found)-1]
		q.AfterID = last.ID
		q.Limit = max(q.Limit, min(omitted, logSkipPage))
		if omitted >= logOmittedMax && omits(last) && last.Job() != trigger.JobThen {
			page.Next = last.EventSeq
		}
	}
	unevaluated, err := x.failedEvaluations(ctx, sub, before)
	if err != nil {
		return nil, wrap(err)
	}
	rows = append(rows, slices.DeleteFunc(unevaluated, func(row trigger.Effect) bool { return row.EventSeq < page.Next })...)
	slices.SortStableFunc(rows, func(a, b trigger.Effect) int { return cmp.Compare(b.EventSeq, a.EventSeq) })
	if err := NameWaits(ctx, x.store, tenantID, pointersTo(rows)...); err != nil {
		return nil, wrap(err)
	}
	for i := range rows {
		if i == limit {
			page.Next = rows[i-1].EventSeq
			break
		}
		page.Entries = append(page.Entries, logEntry(&rows[i], sub))
	}
	return page, x.addChanges(ctx, tenantID, page.Entries)
}
