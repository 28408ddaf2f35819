package boardmem

import (
	"context"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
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
	// due has the ledgers by the time of their next check.
	due *index[trigger.Receipt]
	// edits has a function for each table of the configuration.
	edits []addEdits
}

func newSuspectIndexes(t *tables) suspectIndexes {
	return suspectIndexes{
		subscriptions: t.subscriptions.index(func(s *trigger.Subscription) []string { return termIf(isBroken(s)) }).counting(),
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
		due: t.receipts.index(func(r *trigger.Receipt) []string {
			if r.Problems == nil {
				return nil
			}
			return termIf(!r.Problems.CheckAt.IsZero(), instant(r.Problems.CheckAt))
		}),
		edits: []addEdits{
			indexEdits(t.tenants, func(v *trigger.Tenant) (string, time.Time) { return v.ID, v.UpdatedAt }),
			indexEdits(t.boards, func(v *tracker.Board) (string, time.Time) { return v.TenantID, v.UpdatedAt }),
			indexEdits(t.bots, func(v *trigger.Bot) (string, time.Time) { return v.TenantID, v.UpdatedAt }),
			indexEdits(t.subscriptions, func(v *trigger.Subscription) (string, time.Time) { return v.TenantID, v.UpdatedAt }),
			indexEdits(t.projections, func(v *trigger.Projection) (string, time.Time) { return v.TenantID, v.UpdatedAt }),
			indexEdits(t.hooks, func(v *trigger.Hook) (string, time.Time) { return v.TenantID, v.UpdatedAt }),
		},
		hookFaults: t.hookStates.index(func(s *trigger.HookState) []string {
			isBad := func(d trigger.HookDelivery) bool { return d.Status == trigger.DeliveryRefused || d.PayloadOmitted }
			hasVanished := s.Comparison != nil && len(s.Comparison.Vanished) > 0
			return termIf(hasVanished || slices.ContainsFunc(s.Deliveries, isBad), instant(s.At))
		}),
	}
}

// addEdits adds the documents of a table that were saved since a time to trigger.Suspects.Edits.
type addEdits func(edits map[string][]string, from time.Time)

// indexEdits indexes a table by the time of its documents' latest edit.
func indexEdits[T any](t *table[T], editOf func(*T) (tenantID string, at time.Time)) addEdits {
	ix := t.index(func(v *T) []string {
		_, at := editOf(v)
		return termIf(true, instant(at))
	})
	return func(edits map[string][]string, from time.Time) {
		for v := range ix.scan(since(from), false) {
			tenantID, at := editOf(v)
			edits[tenantID] = append(edits[tenantID], fmt.Sprintf("%T %s %d", v, trigger.KeyOf(v).ID, at.UnixMilli()))
		}
	}
}

// since returns the span of the terms that are a time from at.
func since(at time.Time) span { return span{term(instant(at)), everything.to} }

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
	case trigger.StateHeld:
		return e.Reason == trigger.ReasonCardLimit
	case trigger.StateWaiting:
		return e.Reason == trigger.ReasonBlocked || e.Reason == trigger.ReasonUnwarned
	}
	return e.NeedsRetry()
}

// TenantsSuspect implements trigger.SuspectIndex. It reads no documents but the edited ones.
func (s *store) TenantsSuspect(_ context.Context, q trigger.SuspectQuery) (trigger.Suspects, error) {
	defer s.lock()()
	out := trigger.Suspects{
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
		Due:      tenantsOf(s.suspects.due.keys(upTo(q.DueBy), false)),
		Versions: make(map[string]string),
		Edits:    make(map[string][]string),
	}
	for k := range firstKeys(s.effects.troubled) {
		out.Versions[k.tenant] += fmt.Sprintln("rows", s.effects.troubled.writes[k.tenant])
		if len(take(s.effects.live.keys(prefixed(k.tenant), false), 1)) > 0 {
			out.Live = append(out.Live, k.tenant)
		}
	}
	for k := range firstKeys(s.suspects.subscriptions) {
		out.Versions[k.tenant] += fmt.Sprintln("triggers", s.suspects.subscriptions.writes[k.tenant])
	}
	if !q.EditedSince.IsZero() {
		for _, add := range s.suspects.edits {
			add(out.Edits, q.EditedSince)
		}
	}
	return out, nil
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
