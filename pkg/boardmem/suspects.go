package boardmem

import (
	"context"
	"iter"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// suspectIndexes are the indexes of tables that only TenantsSuspect and TenantsSurvey use.
type suspectIndexes struct {
	// ofOperator has those of subscriptions that are not the members', by whether the storm guard has paused them.
	subscriptions, ofOperator *index[trigger.Subscription]
	ledgers                   *index[trigger.Receipt]
	// calls has the audit entries by their time.
	calls *index[trigger.AuditEntry]
	// polls has the hooks by the time of their next poll, and those with a problem before all others.
	polls *index[trigger.HookState]
	// hookFaults has the states with a vanished label or a bad delivery, by their last write.
	hookFaults *index[trigger.HookState]
}

func newSuspectIndexes(t *tables) suspectIndexes {
	return suspectIndexes{
		subscriptions: t.subscriptions.index(func(s *trigger.Subscription) []string { return termIf(isBroken(s)) }),
		ofOperator: t.subscriptions.index(func(s *trigger.Subscription) []string {
			return termIf(isBroken(s) && !s.ByMember, strconv.FormatBool(s.Paused && s.PausedBy == trigger.StormGuard))
		}),
		ledgers: t.receipts.index(func(r *trigger.Receipt) []string { return termIf(r.Problems != nil && len(r.Problems.Problems) > 0) }),
		calls:   t.audit.index(func(e *trigger.AuditEntry) []string { return termIf(true, instant(e.At)) }),
		polls: t.hookStates.index(func(s *trigger.HookState) []string {
			switch {
			case s.Follow == nil:
				return nil
			case s.Follow.Problem != "":
				return termIf(true, instant(time.Time{}))
			}
			return termIf(!s.Follow.NextAt.IsZero(), instant(s.Follow.NextAt))
		}),
		hookFaults: t.hookStates.index(func(s *trigger.HookState) []string {
			isBad := func(d trigger.HookDelivery) bool { return d.Status == trigger.DeliveryRefused || d.PayloadOmitted }
			hasVanished := s.Comparison != nil && len(s.Comparison.Vanished) > 0
			return termIf(hasVanished || slices.ContainsFunc(s.Deliveries, isBad), instant(s.At))
		}),
	}
}

// isBroken reports whether a subscription makes its tenant one of trigger.Survey.Triggers.
func isBroken(s *trigger.Subscription) bool {
	byGuard := s.PausedBy == trigger.StormGuard || s.PausedBy == trigger.PausedByTriggerd
	return s.Failing != "" || (s.Paused && byGuard)
}

// isTroubled reports whether a row makes its tenant one of trigger.Suspects.Troubled.
func isTroubled(e *trigger.Effect) bool {
	switch e.State {
	case trigger.StatePending, trigger.StateClaimed, trigger.StateRunning, trigger.StateReconcile:
		return true
	case trigger.StateWaiting:
		return e.Reason == trigger.ReasonBlocked || e.Reason == trigger.ReasonUnwarned
	}
	return e.NeedsRetry()
}

// TenantsSuspect implements trigger.SuspectIndex. It reads no documents.
func (s *store) TenantsSuspect(_ context.Context, q trigger.SuspectQuery) (trigger.Suspects, error) {
	defer s.lock()()
	since := func(at time.Time) span { return span{term(instant(at)), everything.to} }
	return trigger.Suspects{
		Troubled: tenantsOf(
			firstKeys(s.effects.troubled),
			firstKeys(s.suspects.subscriptions),
			firstKeys(s.suspects.ledgers),
		),
		Changed: tenantsOf(
			s.suspects.calls.keys(since(q.Since), false),
			s.effects.doneRuns.keys(since(q.Since), false),
			s.suspects.polls.keys(upTo(q.OverdueBefore), false),
			s.suspects.hookFaults.keys(since(q.Since), false),
		),
	}, nil
}

// firstKeys returns the first key of each tenant that has exactly the term with these fields.
func firstKeys[T any](ix *index[T], fields ...string) iter.Seq[key] {
	return func(yield func(key) bool) {
		rest := everything
		if len(fields) > 0 {
			rest = prefixed(fields...)
		}
		for {
			first := take(ix.keys(rest, false), 1)
			if len(first) == 0 || !yield(first[0]) {
				return
			}
			rest.from = ofTenant(first[0].tenant, fields...).to
		}
	}
}

// tenantsOf returns the tenants of some keys, each once.
func tenantsOf(all ...iter.Seq[key]) []string {
	tenants := make(map[string]bool)
	for _, keys := range all {
		for k := range keys {
			tenants[k.tenant] = true
		}
	}
	return slices.Sorted(maps.Keys(tenants))
}
