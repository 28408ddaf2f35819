package provider

import (
	"context"
	"errors"
)

// These actions lock and unlock a conversation.
const (
	Locked   Kind = "locked"
	Unlocked Kind = "unlocked"
)

// ErrNoLocks is among a Writer's errors if the server has no API for WriteLock. The change then stays on the board.
var ErrNoLocks = errors.New("the server can't lock conversations")

// LockChecker is an optional interface of a Client for which locking needs more than other writes do.
type LockChecker interface {
	// MayLock reports whether the token may lock conversations in a repository, or fails with ErrNoLocks.
	MayLock(ctx context.Context, repo string) (bool, error)
}
