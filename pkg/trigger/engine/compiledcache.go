package engine

import (
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// compiledCacheMax bounds a compiledCache.
const compiledCacheMax = 1000

// compiledCache keeps what a worker has compiled of subscriptions or bots, each in the latest
// revision that was asked for. The zero value is ready.
type compiledCache[T any] struct {
	versions cache.Map[[2]string, compiledVersion[T]] // by tenant and id
}

type compiledVersion[T any] struct {
	revision  int64
	updatedAt time.Time
	compiled  func() T
}

// of returns what compile makes of the version. It is compiled once, also if many ask for it at the
// same time.
func (c *compiledCache[T]) of(key trigger.Key, updatedAt time.Time, compile func() T) T {
	return c.versions.Update([2]string{key.TenantID, key.ID}, compiledCacheMax, func(v compiledVersion[T]) compiledVersion[T] {
		if v.compiled == nil || v.revision != key.Revision || !v.updatedAt.Equal(updatedAt) {
			return compiledVersion[T]{key.Revision, updatedAt, sync.OnceValue(compile)}
		}
		return v
	}).compiled()
}

// Matchers keeps compiled subscriptions, because compiling takes far longer than matching. The zero
// value is ready. Safe for concurrent use.
type Matchers struct {
	// tenants has a cache for each, so that one with many subscriptions slows no other down.
	tenants cache.Map[string, *compiledCache[*match.Matcher]]
}

// Of returns the compiled subscription.
func (m *Matchers) Of(s *trigger.Subscription) *match.Matcher {
	c := m.tenants.GetOrCreate(s.TenantID, compiledMax, func() *compiledCache[*match.Matcher] { return &compiledCache[*match.Matcher]{} })
	return c.of(trigger.KeyOf(s), s.UpdatedAt, func() *match.Matcher { return match.Stored(s) })
}
