package engine

import (
	"time"

	"github.com/triggerd/triggerd/internal/base/cache"
)

const (
	// recentFor is how long a worker believes what it read.
	recentFor = 2 * time.Second
	// recentMax bounds how many values are remembered.
	recentMax = 10_000
)

// recent remembers for a short time what was read: a hint, which somebody else has to check. The
// zero value is ready.
type recent[K comparable, T any] struct {
	all cache.Map[K, remembered[T]]
}

type remembered[T any] struct {
	value *T
	until time.Time
}

// get returns the value of a key, and reads it if it is not remembered.
func (r *recent[K, T]) get(key K, read func() (*T, error)) (*T, error) {
	if have, _ := r.all.Get(key); time.Now().Before(have.until) {
		return have.value, nil
	}
	value, err := read()
	if err != nil {
		return nil, err
	}
	r.all.Put(key, remembered[T]{value, time.Now().Add(recentFor)}, recentMax)
	return value, nil
}
