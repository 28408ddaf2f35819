package pace

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Store has the state that replicas share.
type Store interface {
	trigger.Clock
	HookStates() trigger.Table[trigger.HookState]
}

// shared is a replica's copy of a stored quota. It is not safe for concurrent use.
type shared struct {
	store        Store
	tenantID, id string
	revision     int64
	quota        trigger.HookQuota
	readAt       time.Time
}

func (s *shared) read(ctx context.Context) error {
	state, err := s.store.HookStates().Get(ctx, s.tenantID, s.id)
	switch {
	case errors.Is(err, tracker.ErrNotFound):
		s.revision = 0
	case err != nil:
		return err
	default:
		s.revision = state.Revision
		s.quota = *cmp.Or(state.Quota, &trigger.HookQuota{})
	}
	s.readAt = time.Now()
	return nil
}

// change lets f change the quota until no other replica does so at the same time. If f returns false,
// there is nothing to change.
func (s *shared) change(ctx context.Context, f func(q *trigger.HookQuota, now time.Time) bool) error {
	outdated := s.readAt.IsZero()
	for range retry.Attempts(ctx) {
		if outdated {
			if err := s.read(ctx); err != nil {
				return err
			}
		}
		quota, now := s.quota, s.store.Now()
		if !f(&quota, now) {
			return nil
		}
		err := s.store.HookStates().Save(ctx, &trigger.HookState{TenantID: s.tenantID, ID: s.id, Revision: s.revision + 1, At: now, Quota: &quota})
		if err == nil {
			s.revision++
			s.quota = quota
			s.readAt = time.Now()
		}
		if outdated = errors.Is(err, tracker.ErrConflict); !outdated {
			return err
		}
	}
	return tracker.ErrConflict
}
