package main

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/triggerd/triggerd/internal/runner/worktree"
	"github.com/triggerd/triggerd/pkg/botkit"
)

// recheckAfter is how long a finished card's worktree is not examined again after it had to stay.
const recheckAfter = 30 * time.Second

// botWorktrees are the worktrees of `bots run --worktree`.
type botWorktrees struct {
	*worktree.Set
	std streams
	// stayed has the time at which a card's worktree last had to stay. Only finished uses it.
	stayed map[string]time.Time
}

// instance returns a name that is the same after a restart. Under a new name, the runner would
// have to wait until the cards that its former name keeps are released.
func (t *botWorktrees) instance() string {
	host, _ := os.Hostname()
	sum := sha256.Sum256([]byte(t.Dir))
	return fmt.Sprintf("%s-%x", host, sum[:4])
}

// work runs a script in the worktree of the run's card. A launch without a card gets a worktree for
// that run only.
func (t *botWorktrees) work(ctx context.Context, run *botkit.Run, script scriptFunc) error {
	id := run.EffectID
	if run.Card != nil {
		id = run.Card.ID
	}
	tree, err := t.Acquire(ctx, id, name(run))
	if err != nil {
		return fmt.Errorf("prepare the worktree: %w", err)
	}
	t.std.note("%s: in %s", name(run), tree.Dir)
	err = script(ctx, run, tree.Dir)
	tree.Release()
	if run.Card == nil {
		if _, err := t.Remove(ctx, id); err == nil {
			t.DeleteMerged(ctx, tree.Branch)
		}
	}
	return err
}

// finished removes the worktree of a finished card, if nothing is lost with it.
func (t *botWorktrees) finished(ctx context.Context, cardID string) {
	last, stayed := t.stayed[cardID]
	if time.Since(last) < recheckAfter {
		return
	}
	switch dir, err := t.Remove(ctx, cardID); {
	case dir == "", errors.Is(err, worktree.ErrInUse):
	case err == nil:
		delete(t.stayed, cardID)
		t.std.note("Removed the worktree %s, because its card is finished. Its branch stays.", dir)
	default:
		t.stayed[cardID] = time.Now()
		if !stayed {
			t.std.note("Keeping a worktree that could not be removed safely: %s. To discard it: git worktree remove --force %s", err, shellWord(dir))
		}
	}
}
