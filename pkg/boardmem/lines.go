package boardmem

import (
	"context"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// EffectsInLines implements trigger.LineReader.
func (s *store) EffectsInLines(ctx context.Context, tenantID string, orderKeys []string, limit int) (map[string][]trigger.Effect, error) {
	lines := make(map[string][]trigger.Effect, len(orderKeys))
	for _, orderKey := range orderKeys {
		line, err := s.EffectsInLine(ctx, tenantID, orderKey, limit)
		if err != nil {
			return nil, err
		}
		lines[orderKey] = line
	}
	return lines, nil
}
