package enginetest

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// EffectsDue implements trigger.DueIndex.
func (f *Faults) EffectsDue(ctx context.Context, due time.Time, exceptTenants []string, limit int) ([]trigger.Effect, error) {
	return UnlessDead(f, func() ([]trigger.Effect, error) {
		return f.Store.EffectsDue(ctx, due, exceptTenants, limit)
	})
}
