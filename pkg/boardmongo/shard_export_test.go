package boardmongo

import "context"

// ApplyShardedSchema is the part of Shard that needs no sharded cluster.
func (s *Store) ApplyShardedSchema(ctx context.Context) error {
	return s.applyShardedSchema(ctx, func(string) {})
}

// CheckShardable exports checkShardable.
func (s *Store) CheckShardable(ctx context.Context) error { return s.checkShardable(ctx) }

// DuplicatesOf exports duplicatesOf.
func DuplicatesOf(err error) ([]int, error) { return duplicatesOf(err) }
