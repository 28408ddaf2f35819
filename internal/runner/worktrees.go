package runner

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/runner/cause"
	"github.com/triggerd/triggerd/internal/runner/deliver"
	"github.com/triggerd/triggerd/internal/runner/job"
	"github.com/triggerd/triggerd/internal/runner/worktree"
	"github.com/triggerd/triggerd/pkg/botkit"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// removeRetryAfter is the time between attempts to remove a finished card's worktree.
const removeRetryAfter = 30 * time.Second

// WorktreeParams configures Worktrees.
type WorktreeParams struct {
	Set *worktree.Set
	// Repositories are those that the worktrees are of, as OWNER/NAME. If there are any, the runner takes no
	// card of another repository.
	Repositories []string
	// Deliverer, if set, prepares each worktree and publishes its work.
	Deliverer *deliver.Deliverer
	// Entered gets the directory of each run.
	Entered func(run *botkit.Run, dir string)
	// Removed gets the worktree of a finished card, or the first error that prevents its removal.
	Removed func(dir string, err error)
}

// Worktrees runs a task in the worktree of each card, and removes those of finished cards.
type Worktrees struct {
	WorktreeParams

	mu sync.Mutex
	// kept has the finished cards whose worktree could not be removed.
	kept map[string]keptWorktree
}

type keptWorktree struct {
	dir string
	err error
	at  time.Time
}

// NewWorktrees returns the Worktrees of a Runner.
func NewWorktrees(p WorktreeParams) *Worktrees {
	return &Worktrees{WorktreeParams: p, kept: make(map[string]keptWorktree)}
}

// configure tells a runner's puller what the worktrees require of it.
func (t *Worktrees) configure(puller *botkit.Puller) {
	puller.Keeps = t.Set.Cards
	puller.Finished = t.removeFinished
	puller.Stranded = t.stranded
	puller.Repositories = t.Repositories
	if t.Deliverer != nil {
		puller.OwnPullsOnly = t.Deliverer.PullRequest
		puller.Resume = t.Deliverer.EndedWaits
	}
}

// wrap returns a task that runs another in the worktree of its card.
func (t *Worktrees) wrap(do job.Task) job.Task {
	return func(ctx context.Context, j *job.Job) error { return t.work(ctx, j, do) }
}

// verdict turns a run's error into a deferral if the surroundings are to blame, and the runner delivers the work.
func (t *Worktrees) verdict(ctx context.Context, err error) error {
	delivers := t != nil && t.Deliverer != nil
	if !delivers || err == nil || ctx.Err() != nil {
		return err
	}
	return cause.Verdict(cmp.Or(cause.FullDisk(t.Set.Dir, os.TempDir()), err))
}

// instanceID returns an id that is the same after a restart. Under a new name, the runner would
// have to wait until the cards that its former name keeps are released.
func (t *Worktrees) instanceID() string {
	sum := sha256.Sum256([]byte(t.Set.Dir))
	return hex.EncodeToString(sum[:4])
}

// worktreeID returns the id of a run's card. A launch without a card gets a worktree for that run only.
func worktreeID(run *botkit.Run) string {
	if run.Card == nil {
		return run.EffectID
	}
	return run.Card.ID
}

// work runs the task in the worktree of the run's card.
func (t *Worktrees) work(ctx context.Context, j *job.Job, do job.Task) error {
	id := worktreeID(j.Run)
	acquire := t.Set.Acquire
	work := t.workPlain
	if t.Deliverer != nil {
		acquire = t.Set.Lock
		work = t.workAndDeliver
	}
	tree, err := acquire(ctx, id, Name(j.Run))
	if err != nil {
		return fmt.Errorf("prepare the worktree: %w", err)
	}
	t.mu.Lock()
	delete(t.kept, id)
	t.mu.Unlock()
	j.Dir = tree.Dir
	j.StateDir = tree.StateDir
	j.Branch = tree.Branch
	if err := tree.Reclaim(ctx, j); err != nil {
		tree.Release()
		return err
	}
	base, err := work(ctx, j, tree, do)
	tree.Release()
	if j.Run.Card == nil {
		if _, err := t.Set.Remove(ctx, id); err == nil {
			t.Set.DeleteMerged(ctx, tree.Branch, base)
		}
	}
	return err
}

// workPlain runs the task in the worktree as it is, and returns the commit that its work is based on.
func (t *Worktrees) workPlain(ctx context.Context, j *job.Job, tree *worktree.Worktree, do job.Task) (base string, err error) {
	t.Entered(j.Run, tree.Dir)
	if tree.HookError != nil {
		fmt.Fprintf(io.MultiWriter(j.Terminal, j.Log), "The worktree was created, but a git hook failed: %s\n", tree.HookError)
	}
	base = t.Set.Repo.Resolve(ctx, "HEAD")
	j.Run.SetWork(trigger.RunWork{Dir: tree.Dir, Branch: tree.Branch})
	err = tree.Lend(ctx, j, func() error { return do(ctx, j) })
	reportWork(ctx, j, tree, nil, "", base, "refs/remotes/origin/HEAD") // a script may have pulled
	return base, err
}

// workAndDeliver is like workPlain, but prepares the worktree and publishes its work.
func (t *Worktrees) workAndDeliver(ctx context.Context, j *job.Job, tree *worktree.Worktree, do job.Task) (base string, err error) {
	round := t.Deliverer.Round(j, tree)
	if err = round.Prepare(ctx); err != nil {
		err = fmt.Errorf("prepare the worktree: %w", err)
	} else {
		t.Entered(j.Run, tree.Dir)
		j.ReportPlace()
		err = round.Run(ctx, do)
	}
	reportWork(ctx, j, tree, j.Notes, round.Replaced, cmp.Or(round.BaseCommit, tree.State.Start, "HEAD"))
	return round.BaseCommit, err
}

// reportWork records the state of the worktree with the run, also if that was stopped.
func reportWork(ctx context.Context, j *job.Job, tree *worktree.Worktree, notes []string, replaced string, bases ...string) {
	work, err := tree.Work(context.WithoutCancel(ctx), bases...)
	work.Notes = notes
	if refusals := j.Box.Refusals(); refusals != "" {
		work.Notes = append(work.Notes, refusals)
	}
	work.Replaced = replaced
	work.Model = j.Model
	work.Conversation = j.Conversation
	if err != nil {
		work.Notes = append(work.Notes, fmt.Sprintf("The worktree could not be inspected: %s.", err))
	}
	if work.Dir != "" || len(work.Notes) > 0 {
		j.Run.SetWork(work)
	}
}

// succeeded drops a run's saved result. A further run of its launch is no retry.
func (t *Worktrees) succeeded(run *botkit.Run) {
	if dir := t.Set.StateDir(worktreeID(run)); dir != "" {
		deliver.Forget(dir)
	}
}

// removeFinished removes the worktree of a finished card, if nothing is lost with it.
func (t *Worktrees) removeFinished(ctx context.Context, cardID string) {
	t.mu.Lock()
	last, failed := t.kept[cardID]
	t.mu.Unlock()
	if time.Since(last.at) < removeRetryAfter {
		return
	}
	dir, err := t.Set.Remove(ctx, cardID)
	if errors.Is(err, worktree.ErrInUse) {
		return
	}
	t.mu.Lock()
	delete(t.kept, cardID)
	if err != nil {
		t.kept[cardID] = keptWorktree{dir: dir, err: err, at: time.Now()}
	}
	t.mu.Unlock()
	if dir != "" && (err == nil || !failed) {
		t.Removed(dir, err)
	}
}

// stranded returns the finished cards whose worktree has work.
func (t *Worktrees) stranded() (cards []trigger.Stranded) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(t.kept)) {
		if _, err := os.Stat(t.kept[id].dir); err != nil { // a person has discarded it
			delete(t.kept, id)
		} else if reason, ok := errors.AsType[worktree.StrandedError](t.kept[id].err); ok {
			cards = append(cards, trigger.Stranded{CardID: id, Dir: t.kept[id].dir, Reason: string(reason)})
		}
	}
	return cards
}
