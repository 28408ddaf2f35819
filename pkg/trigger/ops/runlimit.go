package ops

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// TroubleRunLimit says that a tenant's members have reached runs_per_month.
const TroubleRunLimit TroubleKind = "run_limit"

// readAllowance reads the allowance of the members' triggers among subs. If there is none, it returns an unlimited one.
func readAllowance(ctx context.Context, store trigger.Store, subs []trigger.Subscription, defaults trigger.MemberLimits) (member.Allowance, error) {
	i := slices.IndexFunc(subs, func(s trigger.Subscription) bool { return s.ByMember })
	if i < 0 {
		return member.Allowance{}, nil
	}
	return member.ReadAllowance(ctx, store, subs[i].TenantID, defaults)
}

func runLimitText(allowance member.Allowance) string {
	limit, _ := allowance.Limit.Count()
	return wording.RunLimit(limit)
}

// runLimit returns the trouble of a tenant whose members have enabled triggers that can't fire.
func (h *health) runLimit(ctx context.Context, subs []trigger.Subscription) ([]Trouble, error) {
	if !member.HasEnabled(subs) {
		return nil, nil
	}
	allowance, err := readAllowance(ctx, h.Store, subs, h.MemberLimits)
	if err != nil || !allowance.UsedUp(h.now) {
		return nil, err
	}
	year, month, _ := h.now.UTC().Date()
	h.mayChangeAt(time.Date(year, month+1, 1, 0, 0, 0, 0, time.UTC))
	return []Trouble{{Kind: TroubleRunLimit, Tenant: subs[0].TenantID, ByMember: true, Cause: runLimitText(allowance)}}, nil
}

// screenRunLimit is runLimit for a caller that has not read the triggers.
func (h *health) screenRunLimit(ctx context.Context, tenantID string) ([]Trouble, error) {
	subs, err := h.Subscriptions().List(ctx, tenantID)
	if err != nil {
		return nil, err
	}
	return h.runLimit(ctx, subs)
}

// stoppedByRunLimit reports whether the limit explains why a firing event has no row. unread says that the tail has yet
// to match the event.
func (q *question) stoppedByRunLimit(e *trigger.Event, unread bool) bool {
	if unread {
		return runLimitApplies(q.sub, e) && q.h.allowance.UsedUp(q.store.Now())
	}
	return skippedAtRunLimit(q.h.head.MemberUsage, q.sub, e)
}

// runLimitApplies reports whether the limit can keep an event from firing a trigger. A timer starts anyway.
func runLimitApplies(s *trigger.Subscription, e *trigger.Event) bool {
	startsTimer := s.Timed() && e.Fires == ""
	return s.ByMember && !startsTimer
}

// skippedAtRunLimit reports whether the tail has matched an event while the limit stopped the trigger. That may have
// been in a later month than the event's.
func skippedAtRunLimit(usage *trigger.MemberUsage, s *trigger.Subscription, e *trigger.Event) bool {
	if usage == nil || !runLimitApplies(s, e) {
		return false
	}
	for _, month := range usage.Months {
		if month.SkippedFrom <= e.Seq && e.Seq <= month.SkippedTo {
			return true
		}
	}
	return false
}

// addRunLimit completes an answer that promises a later firing, or says only how to fire the trigger.
func (q *question) addRunLimit() {
	if !q.sub.ByMember || q.sub.Disabled || !q.h.allowance.UsedUp(q.store.Now()) {
		return
	}
	reached := runLimitText(q.h.allowance)
	q.note("%s. Members' triggers fire nothing until it is raised, or the next month allows more.", wording.Capital(reached))
	switch q.out.Answer {
	case AnswerNotDue:
		q.out.Short += "; " + reached + ", so it may start again instead of firing"
	case AnswerSchedule:
		q.out.Answer = AnswerRunLimit
		q.out.Short = reached
		q.out.Sentence = "The schedule fires nothing, because " + reached + "."
	}
}

// meter applies the allowance to the rows of one event, as the tail does. It reports those that it has no room for,
// and returns the others.
func (f *forecast) meter(p *Preview, rows []*fired, now time.Time) []*fired {
	left := f.allowance.Left(now)
	return slices.DeleteFunc(rows, func(r *fired) bool {
		switch {
		case r.row.Members == "":
			return false
		case left == 0:
			p.Waits = append(p.Waits, f.atRunLimit(r.Foreseen))
			return true
		case r.row.Timer == "":
			r.row.Metered = f.allowance.Metering()
			if r.row.Outcome != trigger.OutcomeLoopCut {
				left--
			}
		}
		return false
	})
}

func (f *forecast) atRunLimit(stopped Foreseen) Foreseen {
	stopped.Why = AnswerRunLimit
	stopped.Short = runLimitText(f.allowance)
	return stopped
}

// readAllowance reads the allowance, if one of the triggers is the members'.
func (f *forecast) readAllowance(ctx context.Context) (err error) {
	if slices.ContainsFunc(f.matchers, func(m compiled) bool { return m.sub.ByMember }) {
		f.allowance, err = member.ReadAllowance(ctx, f.store, f.card.TenantID, f.MemberLimits)
	}
	return err
}

// meterReruns counts a member's reruns that have been applied, also if the caller is gone.
func (dl *DeadLetters) meterReruns(ctx context.Context, tenantID string, n int) {
	if dl.Usage != nil && n > 0 {
		member.AddUsage(ctx, &dl.Logger, dl.Usage, dl.Clock, tenantID, member.Runs(n, dl.Clock.Now()))
	}
}
