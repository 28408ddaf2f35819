package keyed

import (
	"context"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/base/cache"
)

// namesMax bounds the results that a readOnce keeps.
const namesMax = 10_000

// readOnce keeps the results of reads by name. Concurrent calls share a read, and wait for it where their cohort
// can see them.
type readOnce[T any] struct {
	read func(ctx context.Context, name string) (T, error)

	calls  batch.Group[struct{}, T]
	byName cache.Map[string, T]
}

func (r *readOnce[T]) get(ctx context.Context, name string) (T, error) {
	if value, ok := r.byName.Get(name); ok {
		return value, nil
	}
	return r.calls.Do(ctx, name, "", struct{}{}, func(ctx context.Context, calls []*batch.Call[struct{}, T]) (err error) {
		value, ok := r.byName.Get(name)
		if !ok {
			if value, err = r.read(ctx, name); err != nil {
				return err
			}
			r.byName.Put(name, value, namesMax)
		}
		for _, c := range calls {
			c.Out = value
		}
		return nil
	})
}
