package servertest

import (
	"context"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// RunOutputPut implements trigger.RunOutputs.
func (f *Store) RunOutputPut(ctx context.Context, output *trigger.RunOutput) error {
	return f.call(ctx, "RunOutputPut", func() error { return f.Store.RunOutputPut(ctx, output) })
}

// RunOutputGet implements trigger.RunOutputs.
func (f *Store) RunOutputGet(ctx context.Context, tenantID, effectID string) (*trigger.RunOutput, error) {
	return ask(ctx, f, "RunOutputGet", func() (*trigger.RunOutput, error) {
		return f.Store.RunOutputGet(ctx, tenantID, effectID)
	})
}
