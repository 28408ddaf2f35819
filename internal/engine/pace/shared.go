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
	// accountID is the state to which that of id referred at referredAt, if any. With ownOnly, no reference is followed.
	accountID  string
	referredAt time.Time
	ownOnly    bool
}

// read reads the quota, or that of the account to which it refers. An account's first quota continues the connection's.
func (s *shared) read(ctx context.Context) error {
	if s.accountID != "" && time.Since(s.referredAt) < referenceAge {
		return s.readState(ctx, s.accountID)
	}
	if err := s.readState(ctx, s.id); err != nil || s.ownOnly {
		return err
	}
	if s.accountID = s.quota.SharedAs; s.accountID == "" {
		return nil
	}
	s.referredAt = time.Now()
	s.quota.SharedAs = ""
	s.quota.SharedRevision = 0
	s.readAt = time.Time{} // after an error, the revision is not the account's
	return s.readState(ctx, s.accountID)
}

func (s *shared) readState(ctx context.Context, id string) error {
	state, err := s.store.HookStates().Get(ctx, s.tenantID, id)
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
		err := s.store.HookStates().Save(ctx, &trigger.HookState{TenantID: s.tenantID, ID: cmp.Or(s.accountID, s.id), Revision: s.revision + 1, At: now, Quota: &quota})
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
