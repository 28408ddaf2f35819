package servertest

import "context"

// Dump implements trigger.Store with an empty snapshot, because the wrapped store has no file.
func (f *Store) Dump(ctx context.Context, _ func(string, []byte) error) (bool, error) {
	return true, f.call(ctx, "Dump", func() error { return nil })
}
