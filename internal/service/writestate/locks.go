package writestate

import (
	"context"
	"fmt"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// ChecksLocks reports whether a hook's comparison finds out if its server and its token can lock conversations.
func ChecksLocks(hook *trigger.Hook) bool {
	return hook.Provider == "gitea" || hook.Provider == "forgejo"
}

// HasLocks reports whether a hook's tracker locks conversations, at least in some versions.
func HasLocks(hook *trigger.Hook) bool { return hook.IsGitHub() || ChecksLocks(hook) }

// whyLockIsNotWritten is WhyOnlyOnBoard for the lock, on a connection with a token.
func (n Connection) whyLockIsNotWritten() string {
	switch {
	case !HasLocks(n.Hook):
		return n.Hook.Title() + " can't lock conversations"
	case n.Locks != nil && n.Locks.Unsupported:
		return "this version of " + n.Hook.Title() + " has no API for locking"
	}
	return ""
}

func (r *Reader) locksOf(ctx context.Context, hook *trigger.Hook) (*trigger.HookLocks, error) {
	locks, found := r.locks[hook.ID]
	if found || !ChecksLocks(hook) {
		return locks, nil
	}
	state, err := trigger.HookStateOf(ctx, r.store, r.tenantID, trigger.HookComparisonID(hook.ID))
	if err != nil {
		return nil, fmt.Errorf("read whether connection %s can lock: %w", hook.Name(), err)
	}
	if state.Comparison != nil {
		locks = state.Comparison.Locks
	}
	r.locks[hook.ID] = locks
	return locks, nil
}
