package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/base/httpcall"
	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/engine/maintenance"
	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/store/storeformat"
	"github.com/triggerd/triggerd/internal/store/storeports"
)

const (
	// readyEvery is how often a replica checks whether it can work.
	readyEvery = 3 * time.Second
	// dataEvery is after how many rounds a ready replica checks the data's format and its seal key again.
	dataEvery = 3
	// heartbeatStale is the age at which a replica's own heartbeat shows that it can't write.
	heartbeatStale = 5 * maintenance.BeatEveryDefault
)

var errNoHeartbeat = errors.New("the heartbeat is not being written: check the log, and the database user's role")

// readiness checks in the background whether the replica can work, so that probes need not.
type readiness struct {
	*loop.Loop
	p   *Params
	key seal.KeyCheck
	// keyErr is the latest result of key.
	keyErr error
	// ticks counts the rounds of the loop.
	ticks int
	// fault is the latest result of all checks.
	fault atomic.Pointer[error]
}

func newReadiness(p *Params) *readiness {
	r := &readiness{p: p, key: seal.KeyCheck{Store: p.Store, Sealer: p.Sealer}}
	r.fault.Store(new(error))
	r.Loop = loop.New(loop.Config{Logger: p.Logger, Interval: readyEvery, Delay: readyEvery, Failed: "readyz: the replica can't work"}, r.tick)
	return r
}

// checkKey rejects a seal key that opens no stored secret. Such a replica would launch nothing,
// reject all webhooks, and seal new secrets with the wrong key. Without a key it starts, but is not ready.
func (r *readiness) checkKey(ctx context.Context) error {
	err := r.key.Run(ctx)
	if err != nil && !errors.Is(err, seal.ErrNoKey) {
		return err
	}
	r.keyErr = err
	r.fault.Store(&err)
	if sealer, ok := r.p.Sealer.(*seal.Sealer); ok && sealer.HasLostKeys() {
		unopened, err := seal.ListUnopened(ctx, r.p.Store, sealer)
		for _, u := range unopened {
			r.p.Logger.Warn().Err(u.Err).Str("tenant", u.TenantID).Msg("a secret can't be opened")
		}
		if err != nil {
			r.p.Logger.Warn().Err(err).Msg("a secret can't be opened")
		}
	}
	return nil
}

// tick checks only the heartbeat, unless something is wrong or the other checks are due.
func (r *readiness) tick(ctx context.Context) error {
	r.ticks++
	wasReady := *r.fault.Load() == nil
	if wasReady && r.ticks%dataEvery != 0 {
		return r.record(r.checkHeartbeat(ctx))
	}
	return r.round(ctx)
}

// round runs all checks.
func (r *readiness) round(ctx context.Context) error { return r.record(r.check(ctx)) }

// record stores the result of checks. It returns a fault only when it begins, so that it is logged once.
func (r *readiness) record(err error) error {
	if was := *r.fault.Swap(&err); was != nil && notReady(was) == notReady(err) {
		return nil
	}
	return err
}

func (r *readiness) check(ctx context.Context) error {
	store := r.p.Store
	if shared := storeports.Of(store).Format; shared != nil {
		if err := shared.CheckFormat(ctx); err != nil {
			return err
		}
		r.keyErr = r.key.Run(ctx)
	}
	return cmp.Or(r.checkHeartbeat(ctx), r.keyErr)
}

func (r *readiness) checkHeartbeat(ctx context.Context) error {
	store := r.p.Store
	me, err := store.Replicas().Get(ctx, "", r.p.Name)
	switch {
	case err != nil:
		return fmt.Errorf("read the heartbeat: %w", err)
	case store.Now().Sub(me.At) > heartbeatStale:
		return errNoHeartbeat
	}
	return nil
}

// notReady describes a fault for a probe, which needs no token. The log has the details.
func notReady(fault error) string {
	switch {
	case fault == nil:
		return ""
	case errors.Is(fault, seal.ErrNoKey):
		return "secrets are stored, and no seal key is set"
	case errors.Is(fault, seal.ErrOtherKey):
		return "the seal key opens none of the stored secrets"
	case errors.Is(fault, storeformat.ErrUnsupported):
		return "this version can't serve the data's format"
	}
	return "the store can't be read or written"
}

// readyz answers 200 if the replica has started, is not stopping, reaches its store and can work.
func (s *Server) readyz(w http.ResponseWriter, r *http.Request) {
	if !s.ready.Load() {
		api.WriteProblem(w, http.StatusServiceUnavailable, "the replica is starting or stopping")
		return
	}
	if err := s.p.Store.ClockSync(r.Context()); err != nil {
		s.log.Warn().Err(err).Msg("readyz: the store does not respond")
		api.WriteProblem(w, http.StatusServiceUnavailable, "the store does not respond")
		return
	}
	if why := notReady(*s.readiness.fault.Load()); why != "" {
		api.WriteProblem(w, http.StatusServiceUnavailable, why)
		return
	}
	httpcall.WriteJSON(w, http.StatusOK, map[string]string{"status": "ready"})
}
