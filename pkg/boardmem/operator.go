package boardmem

import (
	"context"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func isOperatorFailure(e *trigger.Effect) bool {
	return (e.NeedsRetry() || e.State == trigger.StateReconcile) && !e.FailsForMembers()
}

// OperatorSurvey implements trigger.OperatorIndex. It reads no documents.
func (s *store) OperatorSurvey(context.Context) (trigger.Survey, error) {
	defer s.lock()()
	const failed = string(trigger.StateFailed)
	out := trigger.Survey{
		Failed:      make(map[string]int),
		Unconfirmed: tenantsOf(firstKeys(s.effects.ofOperator, string(trigger.StateReconcile))),
		Triggers:    tenantsOf(s.suspects.ofOperator.keys(everything, false)),
	}
	for k := range firstKeys(s.effects.ofOperator, failed) {
		out.Failed[k.tenant] = s.effects.ofOperator.count(ofTenant(k.tenant, failed))
	}
	return out, nil
}

// OperatorCount implements trigger.OperatorIndex.
func (s *store) OperatorCount(_ context.Context, most int) (trigger.FailureCounts, error) {
	defer s.lock()()
	rows := func(state trigger.State) int64 {
		return int64(min(s.effects.ofOperator.count(prefixed(string(state))), most))
	}
	storms := min(s.suspects.ofOperator.count(prefixed("true")), most)
	return trigger.FailureCounts{Failed: rows(trigger.StateFailed), Unconfirmed: rows(trigger.StateReconcile), Storms: int64(storms)}, nil
}
