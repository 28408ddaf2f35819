package runner

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/internal/runner/worktree"
	"github.com/triggerd/triggerd/pkg/botkit"
)

// removeRetryAfter is the time between attempts to remove a finished card's worktree.
const removeRetryAfter = 30 * time.Second

// worktrees runs a task in the worktree of each card, and removes those of finished cards.
type worktrees struct {
	set    *worktree.Set
	do     task
	events Events
	// failedAt has the time at which the removal of a card's worktree last failed. Only removeFinished uses it.
	failedAt map[string]time.Time
}

// instanceID returns an id that is the same after a restart. Under a new name, the runner would
// have to wait until the cards that its former name keeps are released.
func (t *worktrees) instanceID() string {
	sum := sha256.Sum256([]byte(t.set.Dir))
	return hex.EncodeToString(sum[:4])
}

// work runs the task in the worktree of the run's card. A launch without a card gets a worktree for
// that run only.
func (t *worktrees) work(ctx context.Context, run *botkit.Run) error {
	id := run.EffectID
	if run.Card != nil {
		id = run.Card.ID
	}
	tree, err := t.set.Acquire(ctx, id, Name(run))
	if err != nil {
		return fmt.Errorf("prepare the worktree: %w", err)
	}
	t.events.WorktreeEntered(run, tree.Dir)
	err = t.do(ctx, run, tree.Dir)
	tree.Release()
	if run.Card == nil {
		if _, err := t.set.Remove(ctx, id); err == nil {
			t.set.DeleteMerged(ctx, tree.Branch)
		}
	}
	return err
}

// removeFinished removes the worktree of a finished card, if nothing is lost with it.
func (t *worktrees) removeFinished(ctx context.Context, cardID string) {
	last, failed := t.failedAt[cardID]
	if time.Since(last) < removeRetryAfter {
		return
	}
	switch dir, err := t.set.Remove(ctx, cardID); {
	case dir == "", errors.Is(err, worktree.ErrInUse):
	case err == nil:
		delete(t.failedAt, cardID)
		t.events.WorktreeRemoved(dir, nil)
	default:
		t.failedAt[cardID] = time.Now()
		if !failed {
			t.events.WorktreeRemoved(dir, err)
		}
	}
}
