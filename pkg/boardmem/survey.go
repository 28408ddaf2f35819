package boardmem

import (
	"context"
	"iter"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// TenantsSurvey implements trigger.FleetIndex. It reads no documents.
func (s *store) TenantsSurvey(_ context.Context, q trigger.SuspectQuery) (trigger.Survey, error) {
	defer s.lock()()
	withState := func(state trigger.State) iter.Seq[key] { return firstKeys(s.effects.byState, string(state), "") }
	waitingFor := func(reason trigger.Reason) iter.Seq[key] {
		return firstKeys(s.effects.byState, string(trigger.StateWaiting), "r", string(reason))
	}
	held := []iter.Seq[key]{withState(trigger.StateHeld)}
	for _, reason := range trigger.HoldingWaits() {
		held = append(held, waitingFor(reason))
	}
	failedPolls := upTo(time.Time{})
	out := trigger.Survey{
		Failed:      make(map[string]int),
		Unconfirmed: tenantsOf(withState(trigger.StateReconcile)),
		Triggers:    tenantsOf(firstKeys(s.suspects.subscriptions)),
		Connections: tenantsOf(s.suspects.polls.keys(failedPolls, false)),
		Unclear: tenantsOf(
			withState(trigger.StateRunning),
			waitingFor(trigger.ReasonUnwarned),
			firstKeys(s.effects.byState, string(trigger.StateHeld), "r", string(trigger.ReasonCardLimit)),
			s.suspects.polls.keys(span{failedPolls.to, upTo(q.OverdueBefore).to}, false),
			s.suspects.hookFaults.keys(span{term(instant(q.Since)), everything.to}, false),
		),
		Held: tenantsOf(held...),
	}
	for k := range firstKeys(s.effects.byState, unresolved...) {
		out.Failed[k.tenant] = s.effects.byState.count(ofTenant(k.tenant, unresolved...))
	}
	return out, nil
}

// EffectsOfFleet implements trigger.FleetIndex.
func (s *store) EffectsOfFleet(_ context.Context, filter trigger.EffectFilter, afterTenant string, limit int) (out []trigger.Effect, err error) {
	defer s.lock()()
	terms := stateTerms(filter)
	fields := terms[len(terms)-1] // only the first term has nothing but the state
	rest := span{ofTenant(afterTenant, fields...).to, prefixed(fields...).to}
	for k := range s.effects.byState.keys(rest, false) {
		if len(out) == limit {
			break
		}
		if row := s.effects.readFields(k, nil); filter.Accepts(row) {
			out = append(out, listed(row, nil))
		}
	}
	return out, nil
}
