package keyed

import (
	"context"
	"sync"

	"github.com/triggerd/triggerd/internal/base/batch"
)

// readOnce keeps the results of reads by name. Concurrent calls share a read, and wait for it where their cohort
// can see them.
type readOnce[T any] struct {
	read func(ctx context.Context, name string) (T, error)

	calls  batch.Group[struct{}, T]
	mu     sync.Mutex
	byName map[string]T
}

func (r *readOnce[T]) get(ctx context.Context, name string) (T, error) {
	if value, ok := r.known(name); ok {
		return value, nil
	}
	return r.calls.Do(ctx, name, "", struct{}{}, func(ctx context.Context, calls []*batch.Call[struct{}, T]) (err error) {
		value, ok := r.known(name)
		if !ok {
			if value, err = r.read(ctx, name); err != nil {
				return err
			}
			r.keep(name, value)
		}
		for _, c := range calls {
			c.Out = value
		}
		return nil
	})
}

func (r *readOnce[T]) known(name string) (T, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	value, ok := r.byName[name]
	return value, ok
}

func (r *readOnce[T]) keep(name string, value T) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.byName == nil {
		r.byName = make(map[string]T)
	}
	r.byName[name] = value
}
