// Package socket receives the events of Slack hooks that have an app-level token, over connections that it
// opens to Slack (Socket Mode, ADR 40).
//
// The replica with the lease in a hook's state holds its connection. Correctness does not depend on the
// lease: an event is stored before it is acknowledged, and its id makes a repeat harmless.
package socket

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/base/startstop"
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// TickDefault is the Tick of a replica with default flags.
	TickDefault = 2500 * time.Millisecond
	// patience is how long a lease lasts, and how long Slack may take to respond to a ping, however short the tick is.
	patience = 3 * TickDefault
	// releaseTimeout limits how long a replica that stops tries to release a lease.
	releaseTimeout = 2 * time.Second
)

// Params has what Sockets needs.
type Params struct {
	Store  trigger.Store
	Sealer trigger.Sealer
	Logger zerolog.Logger
	// Name is that of the replica.
	Name string
	// Transport is a launch.HTTP.
	Transport http.RoundTripper
	// Tick is how often a hook is read and its lease renewed, at most TickDefault. The other intervals follow from it.
	Tick time.Duration
	// Deliver is inbound.Handler.Deliver.
	Deliver func(ctx context.Context, ref trigger.HookRef, body []byte) (response []byte, err error)
}

// Sockets keeps hooks connected. It does no work until Keep names one.
type Sockets struct {
	Params

	mu      sync.Mutex
	keepers map[trigger.HookRef]*startstop.Service // by ref, without the revision
}

// New returns Sockets without any hook.
func New(p Params) *Sockets {
	return &Sockets{Params: p, keepers: make(map[trigger.HookRef]*startstop.Service)}
}

// Keep lets this replica connect a hook whenever no other does, until the hook is deleted or loses its
// token. It may be repeated, but not called after Stop.
func (s *Sockets) Keep(ctx context.Context, hook *trigger.Hook) {
	ref := trigger.HookRef{TenantID: hook.TenantID, ID: hook.ID}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.keepers[ref] != nil {
		return
	}
	k := &keeper{Params: &s.Params, ref: ref, log: s.Logger.With().Str("tenant", ref.TenantID).Str("hook", ref.ID).Logger()}
	s.keepers[ref] = new(startstop.Service)
	_ = s.keepers[ref].Start(context.WithoutCancel(ctx), func(ctx context.Context) { // a new service always starts
		k.run(ctx)
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.keepers, ref)
	})
}

// Stop closes all connections, once the events in progress are stored, and releases their leases.
func (s *Sockets) Stop() {
	var stopping sync.WaitGroup
	s.mu.Lock()
	for _, service := range s.keepers {
		stopping.Go(task.Guard(&s.Logger, service.Stop))
	}
	s.mu.Unlock()
	stopping.Wait()
}

// keeper competes for the lease of one hook, and has a link while it holds it.
type keeper struct {
	*Params
	ref  trigger.HookRef
	log  zerolog.Logger
	wake loop.Nudge
	link *link
}

func (k *keeper) run(ctx context.Context) {
	defer k.disconnect()
	for ctx.Err() == nil {
		err := task.Run(nil, func() error { return k.round(ctx) })
		if errors.Is(err, tracker.ErrNotFound) {
			return
		}
		if err != nil && !errors.Is(err, tracker.ErrConflict) && ctx.Err() == nil {
			k.log.Warn().Err(err).Msg("hook: the sync state could not be read or stored; will retry")
		}
		k.wake.Wait(ctx, k.Tick)
	}
	if k.link != nil {
		k.disconnect()
		k.release(context.WithoutCancel(ctx))
	}
}

// round takes or renews the lease, stores the link's status with it, and replaces a link that an edit has
// outdated. It returns tracker.ErrNotFound if the hook no longer needs a connection.
func (k *keeper) round(ctx context.Context) error {
	hook, err := k.Store.Hooks().Get(ctx, k.ref.TenantID, k.ref.ID)
	if err != nil {
		return err
	}
	if !hook.IsSocket() {
		return tracker.ErrNotFound
	}
	state, err := poll.State(ctx, k.Store, hook)
	if err != nil {
		return err
	}
	follow, now := state.Follow, k.Store.Now()
	if follow.By != k.Name && follow.Until.After(now) {
		k.disconnect()
		return nil
	}
	if k.link != nil && (k.link.token != hook.Credential || k.link.server != hook.Server) {
		k.disconnect()
	}
	k.report(hook, follow, now)
	follow.By = k.Name
	follow.Until = now.Add(patience)
	if err := k.save(ctx, state); err != nil {
		return err
	}
	if k.link == nil {
		k.link = startLink(ctx, k, hook)
	}
	return nil
}

// report puts the link's status into follow. An earlier problem stays until the link has a result, or the
// hook is edited.
func (k *keeper) report(hook *trigger.Hook, follow *trigger.HookFollow, now time.Time) {
	if follow.Revision != hook.Revision {
		follow.Revision = hook.Revision
		follow.Problem = ""
	}
	follow.AskedAt = time.Time{}
	if k.link == nil {
		return
	}
	switch problem := k.link.problem.Load(); {
	case problem == nil:
	case *problem == "":
		follow.Problem = ""
		follow.AskedAt = now
	case *problem != follow.Problem:
		follow.Problem = *problem
		k.log.Warn().Str("why", *problem).Msg("hook: can't receive events from Slack")
	}
}

func (k *keeper) disconnect() {
	if k.link != nil {
		k.link.service.Stop()
		k.link = nil
	}
}

// release lets another replica connect at once. After an error, the lease expires instead.
func (k *keeper) release(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, releaseTimeout)
	defer cancel()
	state, err := k.Store.HookStates().Get(ctx, k.ref.TenantID, trigger.HookFollowID(k.ref.ID))
	if err == nil && state.Follow.By == k.Name {
		state.Follow.By = ""
		state.Follow.Until = time.Time{}
		_ = k.save(ctx, state)
	}
}

func (k *keeper) save(ctx context.Context, state *trigger.HookState) error {
	state.Revision++
	state.At = k.Store.Now()
	return k.Store.HookStates().Save(ctx, state)
}
