// Package runner executes the launches of a pull bot on this machine. It runs a script for each, optionally
// in a git worktree, or forwards it to a local server.
package runner

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/runner/worktree"
	"github.com/triggerd/triggerd/pkg/botkit"
)

// The environment variables by which a script's triggerd commands find their run.
const (
	ReportURLEnv = "LAUNCH_REPORT_URL"
	CardEnv      = "LAUNCH_CARD"
)

// ErrNoScripts is the error of New on a platform where a script could outlive its runner.
var ErrNoScripts = errors.New("scripts need Linux or macOS")

// Params configures a Runner.
type Params struct {
	// These fields are those of botkit.Puller. Instance defaults to a name derived from the host's.
	Server, Token, Tenant, Bot, Instance string
	For                                  []string
	Parallel                             int
	CheckServer                          func() error

	// Command is the shell command to run for each launch, and Terminal receives its output.
	Command  string
	Terminal io.Writer
	// Worktrees, if set, gives each card its own working directory.
	Worktrees *worktree.Set
	// Forward receives the launches if Command is empty.
	Forward Forward

	Events Events
}

// Events are the callbacks by which a Runner reports progress. All are required, and may be called concurrently.
type Events struct {
	Started, Succeeded func(run *botkit.Run)
	// Failed and Outage are those of botkit.Puller.
	Failed, Outage  func(run *botkit.Run, err error)
	WorktreeEntered func(run *botkit.Run, dir string)
	// WorktreeRemoved gets the worktree of a finished card, or the first error that prevents its removal.
	WorktreeRemoved func(dir string, err error)
}

// task does the work of a launch in dir or, if that is empty, in the working directory.
type task func(ctx context.Context, run *botkit.Run, dir string) error

// Runner fetches launches and executes them.
type Runner struct {
	puller *botkit.Puller
	work   botkit.Work
	events Events
}

// New returns a Runner. It does not contact the server.
func New(p Params) (r *Runner, err error) {
	var do task
	if p.Command == "" {
		do = p.Forward.task()
	} else if do, err = scriptTask(p.Command, p.Terminal); err != nil {
		return nil, err
	}
	puller := &botkit.Puller{
		Server: p.Server, Token: p.Token, Tenant: p.Tenant, Bot: p.Bot, For: p.For, Parallel: p.Parallel,
		CheckServer: p.CheckServer, Failed: p.Events.Failed, Outage: p.Events.Outage,
	}
	work := func(ctx context.Context, run *botkit.Run) error { return do(ctx, run, "") }
	id := uuid.NewString()[:8]
	if p.Worktrees != nil {
		trees := &worktrees{set: p.Worktrees, do: do, events: p.Events, failedAt: make(map[string]time.Time)}
		work = trees.work
		id = trees.instanceID()
		puller.Keeps = p.Worktrees.Cards
		puller.Finished = trees.removeFinished
	}
	host, _ := os.Hostname()
	puller.Instance = cmp.Or(p.Instance, host+"-"+id)
	return &Runner{puller: puller, work: work, events: p.Events}, nil
}

// Run executes launches until ctx ends, and then waits for those in progress to stop.
func (r *Runner) Run(ctx context.Context) error {
	return r.puller.Run(ctx, func(ctx context.Context, run *botkit.Run) error {
		r.events.Started(run)
		err := r.work(ctx, run)
		if err == nil {
			r.events.Succeeded(run)
		}
		return err
	})
}

// Name returns the name of a run's card or, without one, of its trigger.
func Name(run *botkit.Run) string {
	if run.Card == nil {
		return run.Subscription.Name
	}
	return run.Card.Name
}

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
