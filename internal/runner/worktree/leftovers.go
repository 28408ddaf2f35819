package worktree

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/runner/git"
	"github.com/triggerd/triggerd/internal/runner/untrusted"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// envFileMaxBytes is the size of the largest environment file that SetupEnvFiles reads.
const envFileMaxBytes = 1 << 20

// noteLeftovers records the files that the setup has created. Of the ignored ones, only environment files matter.
func (w *Worktree) noteLeftovers(ctx context.Context) error {
	paths, err := w.untracked(ctx)
	if err != nil {
		return err
	}
	ignored, err := w.Run(ctx, "ls-files", "-z", "--others", "--ignored", "--exclude-standard", "--directory")
	envFiles := slices.DeleteFunc(git.Paths(ignored), func(path string) bool { return !envFile.MatchString(path) })
	for _, path := range slices.Concat(paths, envFiles) {
		w.State.Leftovers[path] = w.fingerprint(path)
	}
	return err
}

// yieldLeftovers removes the setup's files that are in the way of those that a commit adds.
func (w *Worktree) yieldLeftovers(ctx context.Context, ours, theirs string) error {
	if len(w.State.Leftovers) == 0 {
		return nil
	}
	added, err := w.Changed(ctx, ours, theirs, "--diff-filter=A")
	for _, path := range added {
		if w.isLeftover(path) {
			_ = os.Remove(w.direct(path)) // otherwise the merge names it
			delete(w.State.Leftovers, path)
		}
	}
	return err
}

// SetupEnvFiles returns the contents of the environment files that the setup has created or linked.
func (w *Worktree) SetupEnvFiles() (texts []string) {
	for path := range w.State.Leftovers {
		if !w.IsSetupEnv(path) {
			continue
		}
		name := w.direct(path)
		if w.isLeftover(path) && !w.set.Confined { // so a link is not the agent's
			name, _ = filepath.EvalSymlinks(name)
		}
		text, _ := untrusted.Read(name, envFileMaxBytes)
		texts = append(texts, string(text))
	}
	return texts
}

// direct returns the absolute path of a file; "" if a link leads to its directory.
func (w *Worktree) direct(path string) string {
	for dir := filepath.Dir(path); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Readlink(filepath.Join(w.Dir, dir)); err == nil {
			return ""
		}
	}
	return filepath.Join(w.Dir, path)
}

// isLeftover reports whether a file is as the setup has left it.
func (w *Worktree) isLeftover(path string) bool {
	left, ok := w.State.Leftovers[path]
	return ok && (left == w.stamp(path) || left == w.fingerprint(path))
}

// fingerprint changes with a file. That of an environment file is its content's, so that an agent can restore it.
func (w *Worktree) fingerprint(path string) string {
	if envFile.MatchString(path) {
		return w.digest(path)
	}
	return w.stamp(path)
}

func (w *Worktree) stamp(path string) string {
	info, err := os.Lstat(filepath.Join(w.Dir, path))
	if err != nil {
		return ""
	}
	return fmt.Sprint(info.Size(), info.ModTime().UnixNano())
}

// digest identifies the content of a file, or the target of a link.
func (w *Worktree) digest(path string) string {
	name := w.direct(path)
	sum := sha256.New()
	if target, err := os.Readlink(name); err == nil {
		fmt.Fprint(sum, "link to ", target)
	} else if file, err := untrusted.Open(name); err == nil {
		defer func() { _ = file.Close() }()
		fmt.Fprint(sum, "file with ")
		_, _ = io.Copy(sum, file)
	}
	return hex.EncodeToString(sum.Sum(nil))
}

// envFile matches the files in which projects keep their local settings and secrets.
var envFile = lazyregexp.MustCompile(`(^|/)\.env(\.[^/]+)?$`)

// IsSetupEnv reports whether a path is an environment file that the setup has created. The runner never stages one.
func (w *Worktree) IsSetupEnv(path string) bool {
	_, left := w.State.Leftovers[path]
	return left && envFile.MatchString(path)
}

// Unstaged returns the changed files that the runner does not commit: the setup's environment files, and nested repositories.
func (w *Worktree) Unstaged(ctx context.Context) (envFiles, repositories []string, err error) {
	paths, err := w.untracked(ctx)
	for _, path := range slices.DeleteFunc(paths, w.isLeftover) {
		if w.IsSetupEnv(path) {
			envFiles = append(envFiles, path)
		} else if strings.HasSuffix(path, "/") {
			repositories = append(repositories, path)
		}
	}
	return envFiles, repositories, err
}
