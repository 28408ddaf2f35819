package rows

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// LookupError marks an error of the store or the configuration, as opposed to one of the bot. An attempt
// that fails with it is not counted.
type LookupError struct{ error }

// Unwrap returns the marked error.
func (e *LookupError) Unwrap() error { return e.error }

// Lookup marks an error as a LookupError. It returns nil for nil.
func Lookup(err error) error {
	if err == nil {
		return nil
	}
	return &LookupError{err}
}

// Permanent returns an error that fails a row without another attempt (W5, retries).
func Permanent(format string, args ...any) error {
	return &trigger.LaunchError{Permanent: true, Definite: true, Message: fmt.Sprintf(format, args...)}
}

// Subscription returns the row's subscription as it is now, or nil if it was deleted. It returns an error
// if the subscription needs a newer version: replicas of that version execute the row.
func Subscription(ctx context.Context, subs trigger.Table[trigger.Subscription], row *trigger.Effect) (*trigger.Subscription, error) {
	sub, err := subs.Get(ctx, row.TenantID, row.SubscriptionID)
	switch {
	case errors.Is(err, tracker.ErrNotFound):
		return nil, nil
	case err != nil:
		return nil, Lookup(err)
	case sub.TenantID != row.TenantID:
		return nil, Permanent("the effect and its trigger belong to different tenants")
	}
	return sub, Lookup(trigger.CheckFeatures("trigger "+sub.ID, sub.Requires))
}

// Request returns the request for a row's bot, without its body and secrets.
func Request(row *trigger.Effect, bot *trigger.Bot) trigger.LaunchRequest {
	return trigger.LaunchRequest{
		Key: row.IdempotencyKey(), Attempt: row.Attempts, Generation: row.Generation, Bot: bot.BotSpec,
		TenantID: row.TenantID, EffectID: row.ID, SubscriptionID: row.SubscriptionID, BotID: bot.ID, TraceParent: row.Event.TraceParent,
		Feed: row.Feed, RetriedAt: retriedAt(row),
	}
}

func retriedAt(row *trigger.Effect) (latest time.Time) {
	for i := range row.History {
		if h := &row.History[i]; h.Action == trigger.ActionReplay && h.From == trigger.StateFailed {
			latest = h.At
		}
	}
	return latest
}

// OpenSecrets opens the secrets that sign the requests to a bot. next is nil unless the secret is being
// rotated.
func OpenSecrets(sealer trigger.Sealer, bot *trigger.Bot) (secret, next []byte, err error) {
	if bot.Secret == "" {
		return nil, nil, nil
	}
	owner := trigger.BotOwner(bot.TenantID, bot.ID)
	if secret, err = sealer.Open(owner, bot.Secret); err != nil || bot.NextSecret == "" {
		return secret, nil, err
	}
	next, err = sealer.Open(owner, bot.NextSecret)
	return secret, next, err
}

const (
	// compiledMax bounds the entries of a Compiled.
	compiledMax = 1000
	// tenantsMax bounds the tenants of Matchers.
	tenantsMax = 10_000
)

// Compiled caches compiled subscriptions or bots, each in the latest revision that was asked for. The
// zero value is ready.
type Compiled[T any] struct {
	versions cache.Map[[2]string, compiledVersion[T]] // by tenant and id
}

type compiledVersion[T any] struct {
	revision  int64
	updatedAt time.Time
	compiled  func() T
}

// Of returns the result of compile for a version. It is compiled once, also under concurrent calls.
func (c *Compiled[T]) Of(key trigger.Key, updatedAt time.Time, compile func() T) T {
	return c.versions.Update([2]string{key.TenantID, key.ID}, compiledMax, func(v compiledVersion[T]) compiledVersion[T] {
		if v.compiled == nil || v.revision != key.Revision || !v.updatedAt.Equal(updatedAt) {
			return compiledVersion[T]{key.Revision, updatedAt, sync.OnceValue(compile)}
		}
		return v
	}).compiled()
}

// Matchers caches compiled subscriptions, because compiling takes far longer than matching. The zero
// value is ready. It is safe for concurrent use.
type Matchers struct {
	// tenants has a cache for each, so that one with many subscriptions slows no other down.
	tenants cache.Map[string, *Compiled[*match.Matcher]]
	// shared, if set, is used instead.
	shared *Matchers
}

// ShareMatchers makes a new cache use another one.
func ShareMatchers(m, shared *Matchers) { m.shared = shared }

// Of returns the compiled subscription.
func (m *Matchers) Of(s *trigger.Subscription) *match.Matcher {
	if m.shared != nil {
		return m.shared.Of(s)
	}
	c := m.tenants.GetOrCreate(s.TenantID, tenantsMax, func() *Compiled[*match.Matcher] { return &Compiled[*match.Matcher]{} })
	return c.Of(trigger.KeyOf(s), s.UpdatedAt, func() *match.Matcher { return match.Stored(s) })
}

// Bot returns the row's bot. That of an action is empty.
func Bot(ctx context.Context, bots trigger.Table[trigger.Bot], row *trigger.Effect) (*trigger.Bot, error) {
	if row.Job().IsAction() {
		return &trigger.Bot{}, nil
	}
	return bots.Get(ctx, row.TenantID, row.BotID)
}
