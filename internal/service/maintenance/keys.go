package maintenance

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// KeySupport knows whether new rows may get a key. An older replica would ignore it, and retry a
// launch under the row's id. It does not use Membership's list, which is empty before the first
// heartbeat and after a failed one.
type KeySupport struct {
	Replicas trigger.Table[trigger.Replica]
	Clock    trigger.Clock

	mu     sync.Mutex
	readAt time.Time
	all    bool
}

// All reports whether all live replicas send keys. It reads their heartbeats at most once in a
// heartbeat's interval.
func (k *KeySupport) All(ctx context.Context) (bool, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	now := k.Clock.Now()
	if now.Sub(k.readAt).Abs() < BeatEveryDefault {
		return k.all, nil
	}
	replicas, err := k.Replicas.List(ctx, "")
	if err != nil {
		return false, err
	}
	k.readAt = now
	k.all = !slices.ContainsFunc(replicas, func(r trigger.Replica) bool { return r.IgnoresKeys(now) })
	return k.all, nil
}
