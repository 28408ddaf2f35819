package boardmem

import (
	"context"
	"fmt"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// RunOutputPut implements trigger.RunOutputs.
func (s *store) RunOutputPut(_ context.Context, output *trigger.RunOutput) error {
	defer s.lock()()
	id := key{output.TenantID, output.EffectID}
	if stored := s.outputs.get(id); stored == nil || stored.Generation <= output.Generation {
		s.outputs.put(id, *output)
	}
	return nil
}

// RunOutputGet implements trigger.RunOutputs.
func (s *store) RunOutputGet(_ context.Context, tenantID, effectID string) (*trigger.RunOutput, error) {
	defer s.lock()()
	output := s.outputs.get(key{tenantID, effectID})
	if output == nil {
		return nil, fmt.Errorf("output of %s: %w", effectID, tracker.ErrNotFound)
	}
	return new(*output), nil
}
