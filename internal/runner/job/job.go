// Package job is what the parts of the runner share about a launch in progress: its directory, its prompt,
// and the processes that it starts.
package job

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/runner/change"
	"github.com/triggerd/triggerd/internal/runner/sandbox"
	"github.com/triggerd/triggerd/pkg/botkit"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The environment variables by which a command's triggerd commands find their run.
const (
	ReportURLEnv = "LAUNCH_REPORT_URL"
	CardEnv      = "LAUNCH_CARD"
)

const (
	// promptFile is the name of the prompt in a job's private directory.
	promptFile = "prompt.md"
	// defaultPath is where commands are searched if the runner has no PATH.
	defaultPath = "/usr/local/bin:/usr/bin:/bin"
	// With these exit codes, a shell reports that it could not start a command.
	exitNotExecutable = 126
	exitNotFound      = 127
)

// Task does the work of a launch. It sets its result with Run.SetResult.
type Task func(ctx context.Context, j *Job) error

// Params is what all jobs of a runner have in common.
type Params struct {
	// Terminal receives what the runner's user should see.
	Terminal io.Writer
	// Hidden names the variables that commands don't inherit, besides triggerd's own.
	Hidden []string
	// EndDetached also ends the processes that have left a command's session, when the command exits by itself.
	EndDetached bool
	// Sandbox, if set, confines all commands.
	Sandbox *sandbox.Sandbox
}

// Job is a launch in progress.
type Job struct {
	Params
	Run *botkit.Run
	Log *Log
	// Dir is where commands run. If it is empty, that is the runner's working directory.
	Dir string
	// StateDir is a directory beside the card's worktree, for files that later rounds need.
	StateDir string
	// Branch is the worktree's branch, and PullRequest the URL of its open pull request. Both may be empty.
	Branch, PullRequest string
	// Notes are sentences about the worktree, for the prompt and the card.
	Notes []string
	// Request is the runner's own last paragraph of the prompt, if it has one.
	Request string
	// Guide is the part of the prompt that says how to name the change.
	Guide string
	// Base is the base's commit. It is set if the runner commits the work.
	Base string
	// Continues is set if the task has already run in this job, so that only Request is new to its conversation.
	// NewConversation is set if the card's conversation remembers a request that was withdrawn.
	Continues, NewConversation bool
	// Usage is what an agent has used in this job.
	Usage trigger.RunUsage
	// Model and Conversation are those of the agent.
	Model, Conversation string
	// ChangeDir, if set, has the change file, which then outlasts a crash.
	ChangeDir string
	// Heard has what people have written during the job, and its agent has been prompted with.
	Heard []trigger.Reply
	// Attachments is nil if the runner has no forge.
	Attachments Attachments
	// Box is the job's sandbox, if it has one. Mounts has the worktree there.
	Box    *sandbox.Box
	Mounts []sandbox.Mount

	// private has the prompt, and a link to this program for the PATH.
	private  string
	watchdog *watchdog
}

// Begin returns a job that can execute commands. If this process dies before End, a watchdog ends them, and
// reports that the run has failed.
func Begin(run *botkit.Run, p Params) (_ *Job, err error) {
	j := &Job{Params: p, Run: run, Log: NewLog(io.Discard)}
	if run.ReportURL != "" {
		j.Log.out = run.Output()
		if address, _, _ := strings.Cut(run.ReportURL, "?"); strings.Contains(address, trigger.ReportPath) {
			j.Log.Secrets.Add("the run's credential", path.Base(address))
		}
		run.MaskAlso(j.Log.Secrets.Values)
	}
	if j.private, err = os.MkdirTemp("", "triggerd-run-"); err != nil {
		return nil, fmt.Errorf("%w: write the prompt file: %w", botkit.ErrBroken, err)
	}
	if err = j.fillPrivate(); err == nil {
		j.watchdog, err = startWatchdog(j.environ(), j.private)
	}
	if err != nil {
		_ = os.RemoveAll(j.private)
		return nil, fmt.Errorf("start the run's watchdog: %w", err)
	}
	if p.Sandbox == nil {
		return j, nil
	}
	if err := j.openBox(); err != nil {
		j.End()
		return nil, err
	}
	return j, nil
}

func (j *Job) fillPrivate() error {
	return errors.Join(os.Symlink(Self(), filepath.Join(j.private, "triggerd")), os.Mkdir(filepath.Dir(j.ChangeFile()), 0o700))
}

func (j *Job) openBox() (err error) {
	box := sandbox.BoxParams{Sockets: filepath.Join(j.private, "ports"), ReportURL: j.Run.ReportURL, Log: io.Discard}
	if j.Run.ReportURL != "" {
		box.Log = io.MultiWriter(noteWriter{j.Log}, j.Terminal)
	}
	j.Box, err = j.Sandbox.Open(box)
	return err
}

// WithoutRun calls use with a job that belongs to no launch. It has no output but the terminal.
func WithoutRun(p Params, use func(*Job) error) error {
	j, err := Begin(&botkit.Run{}, p)
	if err != nil {
		return err
	}
	defer j.End()
	return use(j)
}

// ReportURL returns the address at which the job's commands reach its run.
func (j *Job) ReportURL() string {
	if j.Box != nil {
		return j.Box.ReportURL
	}
	return j.Run.ReportURL
}

// Launch returns the launch as JSON. In a sandbox, it has the report URL that works there.
func (j *Job) Launch() []byte {
	var fields map[string]json.RawMessage
	if j.Box == nil || json.Unmarshal(j.Run.Raw, &fields) != nil || fields["report_url"] == nil {
		return j.Run.Raw
	}
	inside, _ := json.Marshal(j.ReportURL())
	return bytes.ReplaceAll(j.Run.Raw, fields["report_url"], inside)
}

// WorkDir returns the absolute path of the directory in which commands start, as they see it.
func (j *Job) WorkDir() string {
	if j.Box != nil && j.Dir == "" {
		return sandbox.Home
	}
	dir, _ := filepath.Abs(j.Dir)
	return dir
}

// ReportPlace reports the worktree, model and conversation, so that a person can take over.
func (j *Job) ReportPlace() {
	j.Run.SetWork(trigger.RunWork{Dir: j.Dir, Branch: j.Branch, Notes: j.Notes, Model: j.Model, Conversation: j.Conversation})
}

// End releases what Begin has acquired.
func (j *Job) End() {
	if j.Box != nil {
		j.Box.Close()
	}
	j.watchdog.stop()
	_ = os.RemoveAll(j.private)
}

// ChangeFile returns the path of the file in which the task describes its change. Its directory has nothing
// else, so a sandbox can make that writable.
func (j *Job) ChangeFile() string {
	return filepath.Join(cmp.Or(j.ChangeDir, filepath.Join(j.private, "out")), "change.json")
}

// Self returns the path of this program.
func Self() string {
	path, _ := os.Executable()
	return cmp.Or(path, os.Args[0])
}

// Command is a shell command of a job.
type Command struct {
	Line string
	// Stdin is a file, or a reader that does not block. A file stays open in this process.
	Stdin io.Reader
	// Stdout also receives standard error, unless Stderr is set. Exec returns after the last write to either.
	Stdout, Stderr io.Writer
	// Env is added to the job's environment.
	Env []string
	// WholeOutput lets slow writers take their time. It needs a sandbox, which no process outlives.
	WholeOutput bool
}

// ExitError is the error of a command that has failed.
type ExitError struct {
	// Code is the exit code, if Signal is nil.
	Code   int
	Signal os.Signal
}

func (e *ExitError) Error() string {
	if e.Signal != nil {
		return "signal: " + e.Signal.String()
	}
	return fmt.Sprintf("exit status %d", e.Code)
}

// NotStarted reports whether the shell could not find or execute a command.
func (e *ExitError) NotStarted() bool { return e.Code == exitNotExecutable || e.Code == exitNotFound }

// ErrUnsupported is the error of Begin on a platform where a command could outlive its runner.
var ErrUnsupported = errors.New("commands need Linux or macOS")

// Exec runs a command in the job's directory, and returns when none of its processes is left. If ctx ends
// first, they get SIGTERM and later SIGKILL, and the error is the cause. A job runs one command at a time.
func (j *Job) Exec(ctx context.Context, c Command) error {
	if err := os.WriteFile(filepath.Join(j.private, promptFile), []byte(j.Prompt()), 0o600); err != nil {
		return fmt.Errorf("%w: write the prompt file: %w", botkit.ErrBroken, err)
	}
	c.Line = commandIn(j.Dir, c.Line)
	c.Env = append(j.environ(), c.Env...)
	if j.Box != nil {
		own := []sandbox.Mount{{Path: j.private}, {Path: filepath.Dir(j.ChangeFile()), Writable: true}}
		c.Line = j.Box.Line(c.Line, j.WorkDir(), append(own, j.Mounts...))
	}
	return j.execute(ctx, c)
}

// environ returns the environment of the job's commands.
func (j *Job) environ() []string {
	card := cmp.Or(j.Run.Card, &trigger.LaunchCard{})
	inherited := os.Environ()
	if j.Box != nil {
		inherited = j.Box.Environ()
	}
	// Python would buffer what it prints to a pipe, and lose it at a signal. The user's own value wins.
	env := append([]string{"PYTHONUNBUFFERED=1"}, inherited...)
	// An agent that processes untrusted text must not find triggerd's token.
	env = slices.DeleteFunc(env, func(v string) bool {
		name, _, _ := strings.Cut(v, "=")
		return strings.HasPrefix(name, "TRIGGERD_") || slices.Contains(j.Hidden, name)
	})
	env = append(env, CardEnv+"="+card.Name, "LAUNCH_TITLE="+card.Title, "LAUNCH_KEY="+j.Run.Key, ReportURLEnv+"="+j.ReportURL())
	if j.Base != "" {
		env = append(env, "LAUNCH_BASE="+j.Base, change.FileEnv+"="+j.ChangeFile())
	}
	return append(env, "LAUNCH_PROMPT_FILE="+filepath.Join(j.private, promptFile), "PATH="+j.private+":"+cmp.Or(os.Getenv("PATH"), defaultPath))
}
