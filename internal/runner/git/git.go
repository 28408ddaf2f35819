// Package git runs the runner's git commands. They never prompt, and start no program that an agent could
// have written or named.
//
// A list of dangerous settings would never be complete. So the configuration is read once, by Open, and
// passed in the environment. Instead of the repository's own directory, git gets one that links to
// everything in it except its configuration and its hooks.
package git

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/runner/cause"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/redact"
)

const (
	// commandTimeout limits each command. It allows for the checkout of a large repository.
	commandTimeout = 10 * time.Minute
	// exitGrace is how long a command may take to remove its lock files, and to close its output.
	exitGrace = 2 * time.Second
)

type setting struct{ key, value string }

// Tree runs commands in a working tree.
type Tree struct {
	Dir string
	// GitDir has the tree's HEAD and index.
	GitDir string

	env    []string
	config []setting
	// answers has the output of the commands that match constantQuery. It may be nil.
	answers map[string]string
}

// Remembering returns a tree that does not repeat a successful query about given commits. It is for one run, and
// not safe for concurrent use.
func (t Tree) Remembering() Tree {
	t.answers = make(map[string]string)
	return t
}

// constantQuery matches the commands that only read objects, and name each by its id.
var constantQuery = lazyregexp.MustCompile(`^(rev-parse|merge-base|diff-tree|log)( -[\w=%-]+)*( [0-9a-f]{40,64}(\^\{commit\})?( --not)?)+( --)?$`)

// With returns the tree with one more setting.
func (t Tree) With(key, value string) Tree {
	t.config = append(slices.Clip(t.config), setting{key, value})
	return t
}

// WithEnv returns the tree with more variables, each as NAME=VALUE.
func (t Tree) WithEnv(variables ...string) Tree {
	t.env = slices.Concat(t.env, variables)
	return t
}

// Run returns the output of a command, without its last line break. An error contains git's message.
func (t Tree) Run(ctx context.Context, args ...string) (string, error) {
	line := strings.Join(args, " ")
	if out, known := t.answers[line]; known {
		return out, nil
	}
	out, err := t.Pipe(ctx, "", args...)
	if err == nil && t.answers != nil && constantQuery.MatchString(line) {
		t.answers[line] = out
	}
	return out, err
}

// Succeeds reports whether a command exits with 0.
func (t Tree) Succeeds(ctx context.Context, args ...string) bool {
	_, err := t.Run(ctx, args...)
	return err == nil
}

// Resolve returns the commit that a name stands for; "" if there is none.
func (t Tree) Resolve(ctx context.Context, name string) string {
	if name == "" {
		return ""
	}
	commit, _ := t.Run(ctx, "rev-parse", "--verify", "--quiet", "--end-of-options", name+"^{commit}")
	return commit
}

// Contains reports whether a commit is in the history of tip.
func (t Tree) Contains(ctx context.Context, tip, commit string) bool {
	if tip == "" || commit == "" {
		return false
	}
	return tip == commit || t.Succeeds(ctx, "merge-base", "--is-ancestor", commit, tip)
}

// MergeBase returns the newest ancestor of a commit that one of the others has too; "" if there is none.
func (t Tree) MergeBase(ctx context.Context, commit string, others ...string) string {
	ancestor, _ := t.Run(ctx, append([]string{"merge-base", commit}, others...)...)
	return ancestor
}

// Changed returns the paths in which two commits or trees differ. The options are those of `git diff-tree`.
func (t Tree) Changed(ctx context.Context, from, to string, options ...string) ([]string, error) {
	args := []string{"diff-tree", "-r", "-z", "--name-only", "--ignore-submodules=none"}
	out, err := t.Run(ctx, slices.Concat(args, options, []string{from, to, "--"})...)
	return Paths(out), err
}

// Pipe is Run with a standard input.
func (t Tree) Pipe(ctx context.Context, input string, args ...string) (string, error) {
	var out strings.Builder
	err := t.stream(ctx, strings.NewReader(input), &out, args...)
	return strings.TrimSuffix(out.String(), "\n"), err
}

// ExitError is the error of a command that git has ended with a failure.
type ExitError struct {
	Code int
	text string
}

func (e *ExitError) Error() string { return e.text }

// stream runs a command, and writes its output to out.
func (t Tree) stream(ctx context.Context, input io.Reader, out io.Writer, args ...string) error {
	ctx, cancel := context.WithTimeoutCause(ctx, commandTimeout, fmt.Errorf("it has not ended within %.0f minutes", commandTimeout.Minutes()))
	defer cancel()
	cmd := exec.CommandContext(ctx, "git", args...) //nolint:gosec // no argument is a card's or an agent's text
	cmd.Dir = t.Dir
	cmd.Env = t.environ()
	cmd.Stdin = input
	cmd.WaitDelay = exitGrace
	detach(cmd)
	var stderr strings.Builder
	cmd.Stdout = out
	cmd.Stderr = &stderr
	err := cmd.Run()
	switch exit, exited := errors.AsType[*exec.ExitError](err); {
	case err == nil, errors.Is(err, exec.ErrWaitDelay): // such as ssh's shared connection, which stays
		err = nil
	case ctx.Err() != nil:
		err = fmt.Errorf("git %s: %w", args[0], context.Cause(ctx))
		if errors.Is(ctx.Err(), context.DeadlineExceeded) && slices.Contains(remoteCommands, args[0]) {
			err = cause.Blame(cause.Outage, err)
		}
	case exited:
		text := fmt.Sprintf("git %s: %s", args[0], cmp.Or(message(stderr.String()), exit.String()))
		err = cause.Blame(causeOf(args[0], text), &ExitError{Code: exit.ExitCode(), text: text})
	}
	return err
}

var remoteCommands = []string{"fetch", "ls-remote", "push", "lfs"}

// causeOf returns whose fault the failure of a command is. Any checkout may download files of Git LFS.
func causeOf(command, text string) cause.Kind {
	if slices.Contains(remoteCommands, command) || strings.Contains(text, "smudge") {
		return cause.OfMessage(text)
	}
	return cause.OfLocal(text)
}

func (t Tree) environ() []string {
	env := slices.Concat(os.Environ(), t.env, []string{"GIT_TERMINAL_PROMPT=0", "GCM_INTERACTIVE=never", "SSH_ASKPASS_REQUIRE=never", "GIT_OPTIONAL_LOCKS=0"})
	env = append(env, "LANGUAGE=en") // for causeOf
	if len(t.config) == 0 {
		return env
	}
	for i, s := range t.config {
		env = append(env, fmt.Sprintf("GIT_CONFIG_KEY_%d=%s", i, s.key), fmt.Sprintf("GIT_CONFIG_VALUE_%d=%s", i, s.value))
	}
	return append(env, "GIT_CONFIG_COUNT="+strconv.Itoa(len(t.config)))
}

var (
	hint        = lazyregexp.MustCompile(`(?m)^hint:.*$`)
	credentials = lazyregexp.MustCompile(`://[^/\s]+@`)
)

// message returns git's standard error as one line, without the credentials of a remote's URL.
func message(stderr string) string {
	text := credentials.ReplaceAllString(hint.ReplaceAllString(redact.Terminal(stderr), ""), "://")
	return strings.Join(strings.Fields(text), " ")
}

// Paths splits the output of a command with -z.
func Paths(out string) []string {
	return strings.FieldsFunc(out, func(r rune) bool { return r == 0 })
}
