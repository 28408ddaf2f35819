// Package runner executes the launches of a pull bot on this machine. It runs an agent or a script for each,
// optionally in a git worktree, or forwards it to a local server.
//
// The room is in layer 11 of docs/dev/architecture.md. It knows the server only by its API, so its packages may
// import the layers up to provider, apart from the engine.
package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/model/runlog"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/runner/job"
	"github.com/triggerd/triggerd/pkg/botkit"
)

// Params configures a Runner.
type Params struct {
	// These fields are those of botkit.Puller. Instance defaults to a name derived from the host's.
	Server, Token, Tenant, Bot, Instance string
	For                                  []string
	Parallel, ParallelWaiting            int
	CheckServer                          func() error

	// Each launch goes to the first of these that is set: an agent, a shell command, or a local server.
	Agent   job.Task
	Command string
	Forward Forward
	// Job configures the processes of Agent and Command.
	Job job.Params
	// Worktrees, if set, gives each card its own working directory.
	Worktrees *Worktrees

	Events Events
}

// Events are the callbacks by which a Runner reports progress. All are required, and may be called concurrently.
type Events struct {
	Started, Succeeded func(run *botkit.Run)
	// Failed and Outage are those of botkit.Puller.
	Failed, Outage func(run *botkit.Run, err error)
}

// Runner fetches launches and executes them.
type Runner struct {
	puller *botkit.Puller
	work   botkit.Work
	events Events
	// worktrees may be nil.
	worktrees *Worktrees
}

// New returns a Runner. It does not contact the server.
func New(p Params) *Runner {
	puller := &botkit.Puller{
		Server: p.Server, Token: p.Token, Tenant: p.Tenant, Bot: p.Bot, For: p.For, Parallel: p.Parallel,
		ParallelWaiting: p.ParallelWaiting, CheckServer: p.CheckServer, Failed: p.Events.Failed, Outage: p.Events.Outage,
	}
	puller.Asked = func(run *botkit.Run, question string) {
		fmt.Fprintf(p.Job.Terminal, "%s: needs input on its card: %s\n", Name(run), wording.QuestionLine(question, true))
	}
	puller.Succeeded = func(run *botkit.Run) {
		if p.Worktrees != nil && p.Worktrees.Deliverer != nil {
			p.Worktrees.succeeded(run)
		}
		if run.OpenQuestion() != "" {
			fmt.Fprintf(p.Job.Terminal, "%s: waits for an answer, which starts the next run\n", Name(run))
			return
		}
		p.Events.Succeeded(run)
	}
	task := p.Agent
	if p.Command != "" {
		task = scriptTask(p.Command)
	}
	id := uuid.NewString()[:8]
	if p.Worktrees != nil {
		task = p.Worktrees.wrap(task)
		id = p.Worktrees.instanceID()
		p.Worktrees.configure(puller)
		if p.Worktrees.Deliverer != nil {
			makeUnattended(puller, p, id)
		}
	}
	work := p.Forward.work()
	if task != nil {
		do := asJob(task, p)
		work = func(ctx context.Context, run *botkit.Run) error { return p.Worktrees.verdict(ctx, do(ctx, run)) }
	}
	host, _ := os.Hostname()
	puller.Instance = cmp.Or(p.Instance, host+"-"+id)
	return &Runner{puller: puller, work: work, events: p.Events, worktrees: p.Worktrees}
}

// makeUnattended lets a runner's cards outlast its restarts. id identifies its worktrees.
func makeUnattended(puller *botkit.Puller, p Params, id string) {
	puller.Unattended = true
	puller.StateDir = filepath.Join(p.Worktrees.Set.Repo.GitDir, "triggerd-runners", id)
	puller.Failed = func(run *botkit.Run, err error) {
		if errors.Is(err, botkit.ErrShutDown) {
			fmt.Fprintf(p.Job.Terminal, "%s: %s\n", Name(run), err)
			return
		}
		p.Events.Failed(run, err)
	}
}

// asJob returns the work that executes a task as a job.
func asJob(task job.Task, p Params) botkit.Work {
	return func(ctx context.Context, run *botkit.Run) error {
		params := p.Job
		if p.Agent != nil || p.Parallel > 1 {
			params.Terminal = cardTerminal{out: p.Job.Terminal, name: Name(run)}
		}
		j, err := job.Begin(run, params)
		if err != nil {
			return err
		}
		defer j.End()
		began := time.Now()
		err = task(ctx, j)
		if p.Agent != nil {
			logEnd(j, time.Since(began), err)
		}
		return j.Log.Secrets.MaskError(err)
	}
}

// logEnd says how an agent's run has ended, and what it has cost.
func logEnd(j *job.Job, took time.Duration, err error) {
	if err != nil {
		j.Log.Text(runlog.Ended, "The work was not completed: "+err.Error())
	}
	text := fmt.Sprintf("The run took %s. Usage: %s.", wording.Span(took), wording.Usage(&j.Usage))
	j.Log.Note(text)
	fmt.Fprintf(j.Terminal, "  %s\n", text)
}

// Run executes launches until ctx ends, and then waits for those in progress to stop.
func (r *Runner) Run(ctx context.Context) error {
	if r.worktrees != nil && r.worktrees.Deliverer != nil {
		var watcher sync.WaitGroup
		defer watcher.Wait()
		watching, stop := context.WithCancel(ctx)
		defer stop()
		watcher.Go(func() { r.worktrees.Deliverer.WatchBases(watching) })
	}
	return r.puller.Run(ctx, func(ctx context.Context, run *botkit.Run) error {
		r.events.Started(run)
		return r.work(ctx, run)
	})
}

// Name returns the name of a run's card or, without one, of its trigger.
func Name(run *botkit.Run) string {
	if run.Card == nil {
		return run.Subscription.Name
	}
	return run.Card.Name
}
