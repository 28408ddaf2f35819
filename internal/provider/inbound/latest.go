package inbound

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/base/startstop"
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// latestEvery is how often the latest deliveries of a hook are written at most.
	latestEvery = time.Second
	// latestTimeout limits the last write.
	latestTimeout = 3 * time.Second
	// latestMax is how many deliveries of each status are kept, so that many refused ones don't
	// hide the others. Strangers don't know the ids of webhooks, so those count by themselves, as do
	// signed ones.
	latestMax = 20
)

// latest keeps the latest deliveries of the hooks, for people. A delivery costs no read and no
// write: one document for each hook is written once a second at most.
type latest struct {
	store   trigger.Store
	logger  zerolog.Logger
	service startstop.Service
	wake    chan struct{}

	mu      sync.Mutex
	waiting map[hookKey][]trigger.HookDelivery // not written yet, newest first
}

type hookKey struct{ tenantID, hookID string }

func newLatest(store trigger.Store, log zerolog.Logger) *latest {
	return &latest{store: store, logger: log, wake: make(chan struct{}, 1), waiting: make(map[hookKey][]trigger.HookDelivery)}
}

// Start lets the latest deliveries be written, until Stop.
func (l *latest) Start(ctx context.Context) error {
	return l.service.Start(ctx, func(ctx context.Context) {
		for ctx.Err() == nil {
			select {
			case <-l.wake:
				l.Flush(ctx)
			case <-ctx.Done():
			}
			_ = retry.Sleep(ctx, latestEvery)
		}
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), latestTimeout)
		defer cancel()
		l.Flush(ctx)
	})
}

// Stop writes what is left.
func (l *latest) Stop() { l.service.Stop() }

// note remembers a delivery.
func (l *latest) note(hook *trigger.Hook, d trigger.HookDelivery) {
	d.At = l.store.Now()
	l.add(hookKey{hook.TenantID, hook.ID}, []trigger.HookDelivery{d}, nil)
}

// add adds deliveries that are newer, and older, than those that wait.
func (l *latest) add(key hookKey, newer, older []trigger.HookDelivery) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.waiting[key] = newest(newer, l.waiting[key], older)
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

// newest merges lists of deliveries, newest first, and leaves out old ones. If times are the same, those of
// the first list are newer.
func newest(lists ...[]trigger.HookDelivery) []trigger.HookDelivery {
	all := slices.Concat(lists...)
	slices.SortStableFunc(all, func(x, y trigger.HookDelivery) int { return y.At.Compare(x.At) })
	type key struct { // several webhooks deliver an event with the same id
		id, status, why string
		webhook, at     int64
	}
	type kind struct {
		status string
		known  bool // the webhook had an accepted delivery
		signed bool
		// omitted is set if its payload was left out.
		omitted bool
	}
	seen, count, known := make(map[key]bool), make(map[kind]int), make(map[int64]bool)
	for _, d := range all {
		known[d.Webhook] = known[d.Webhook] || d.Status != trigger.DeliveryRefused
	}
	return slices.DeleteFunc(all, func(d trigger.HookDelivery) bool {
		k := key{d.ID, d.Status, d.Why, d.Webhook, d.At.UnixNano()}
		if d.ID != "" && seen[k] { // the answer to an earlier write was lost
			return true
		}
		seen[k] = true
		of := kind{d.Status, known[d.Webhook], d.Signed, d.PayloadOmitted}
		count[of]++
		return count[of] > latestMax
	})
}

// Flush writes what was noted. What can't be written waits for the next time.
func (l *latest) Flush(ctx context.Context) {
	l.mu.Lock()
	waiting := l.waiting
	l.waiting = make(map[hookKey][]trigger.HookDelivery)
	l.mu.Unlock()
	for key, list := range waiting {
		if err := task.Run(nil, func() error { return l.save(ctx, key, list) }); err != nil {
			l.logger.Warn().Err(err).Str("tenant", key.tenantID).Str("hook", tracker.NameOf(key.hookID)).Msg("hook: the latest deliveries could not be recorded; will retry")
			l.add(key, nil, list)
		}
	}
}

func (l *latest) save(ctx context.Context, key hookKey, list []trigger.HookDelivery) error {
	for range retry.Attempts(ctx) {
		state, err := trigger.HookStateOf(ctx, l.store, key.tenantID, trigger.HookDeliveriesID(key.hookID))
		if err != nil {
			return err
		}
		state.Deliveries = newest(list, state.Deliveries)
		state.At, state.Revision = l.store.Now(), state.Revision+1
		if err := l.store.HookStates().Save(ctx, state); !errors.Is(err, tracker.ErrConflict) {
			return err
		}
	}
	return cmp.Or(ctx.Err(), tracker.ErrConflict)
}
