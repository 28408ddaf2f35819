package engine

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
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

// botWatch remembers the bots whose rows a worker claims. It is a hint for the claim: the
// evaluator reads the bot again, and launches nothing that needs a slot and has none (W13,
// limits). The zero value is ready.
type botWatch struct{ recent[rows.Lane, trigger.Bot] }

// of returns the bot of a lane; nil if the lane is not a bot's, or if the bot can't be read. Then
// the evaluator says what that means for a row.
func (w *botWatch) of(ctx context.Context, v *Evaluator, lane rows.Lane) *trigger.Bot {
	bot, _ := w.lookUp(ctx, v, lane)
	return bot
}

// lookUp is of that also reports whether this call has read the bot.
func (w *botWatch) lookUp(ctx context.Context, v *Evaluator, lane rows.Lane) (bot *trigger.Bot, fresh bool) {
	id, ok := trigger.BotOf(lane.Name)
	if !ok {
		return nil, false
	}
	bot, _ = w.get(lane, func() (*trigger.Bot, error) {
		fresh = true
		return v.Config.Bots().Get(ctx, lane.TenantID, id)
	})
	return bot, fresh
}
