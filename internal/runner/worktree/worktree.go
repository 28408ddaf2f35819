// Package worktree gives each card of a bot its own git worktree and branch.
//
// Beside each worktree is a file with the card's id. It records the worktree across restarts, and is
// locked while a run uses the worktree, so several processes can share a Set's directory.
package worktree

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/base/filelock"
	"github.com/triggerd/triggerd/internal/base/retry"
)

const (
	recordSuffix = ".card"
	slugMaxBytes = 60
	lockPoll     = 200 * time.Millisecond
)

// Set is the worktrees of one bot in one repository. It is safe for concurrent use.
type Set struct {
	// Dir contains the worktrees. It is beside the repository, because agents' sandboxes protect .git,
	// and tools would search a directory inside the checkout.
	Dir string

	repo, tenant, branchPrefix string
	// changing is held while a worktree is added or removed: git fails if it meets a half-written one.
	changing sync.Mutex
}

// Open returns a bot's worktrees in the repository that contains dir.
func Open(ctx context.Context, dir, tenant, bot string) (*Set, error) {
	repo, err := git(ctx, dir, "rev-parse", "--show-toplevel")
	if err != nil {
		return nil, fmt.Errorf("start this command in a git repository: %w", err)
	}
	if _, err := git(ctx, repo, "rev-parse", "--verify", "HEAD"); err != nil {
		return nil, fmt.Errorf("the repository %s has no commit to branch from: create one first", repo)
	}
	s := &Set{Dir: filepath.Join(repo+".worktrees", tenant, bot), repo: repo, tenant: tenant, branchPrefix: "triggerd/" + bot + "/"}
	return s, os.MkdirAll(s.Dir, 0o750)
}

// Worktree is a worktree that is in use.
type Worktree struct {
	Dir, Branch string
	record      *os.File
}

// Release ends the use of the worktree.
func (w *Worktree) Release() { _ = w.record.Close() }

// Acquire returns the worktree of a card, and creates it if necessary: on the card's branch, or on a
// new one from the repository's HEAD. It waits while another run uses the worktree.
func (s *Set) Acquire(ctx context.Context, cardID, cardName string) (*Worktree, error) {
	name, err := s.name(ctx, cardID, cardName)
	if err != nil {
		return nil, err
	}
	w := &Worktree{Dir: filepath.Join(s.Dir, name), Branch: s.branchPrefix + name}
	if err := os.MkdirAll(s.Dir, 0o750); err != nil {
		return nil, err
	}
	for {
		if w.record, err = filelock.Lock(w.Dir + recordSuffix); !errors.Is(err, filelock.ErrLocked) {
			break
		}
		if err := retry.Sleep(ctx, lockPoll); err != nil {
			return nil, err
		}
	}
	if err != nil {
		return nil, err
	}
	if _, err = w.record.WriteString(cardID); err == nil && !exists(filepath.Join(w.Dir, ".git")) {
		err = s.add(context.WithoutCancel(ctx), w) // an interrupted checkout would look like deleted files
	}
	if err != nil {
		w.Release()
		return nil, err
	}
	return w, nil
}

var notSlug = regexp.MustCompile(`[^a-z0-9]+`)

// name returns the name of a card's directory and branch. Its hash identifies the card, so a
// renamed card keeps the name that it first got.
func (s *Set) name(ctx context.Context, cardID, cardName string) (string, error) {
	if name := s.recorded(cardID); name != "" {
		return name, nil
	}
	suffix := s.suffix(cardID)
	branch, err := git(ctx, s.repo, "for-each-ref", "--count=1", "--format=%(refname:lstrip=4)", "refs/heads/"+s.branchPrefix+"*"+suffix)
	slug := notSlug.ReplaceAllString(strings.ToLower(cardName), "-")
	slug = strings.Trim(slug[max(0, len(slug)-slugMaxBytes):], "-")
	return cmp.Or(branch, cmp.Or(slug, "card")+suffix), err
}

func (s *Set) suffix(cardID string) string {
	sum := sha256.Sum256([]byte(s.tenant + "/" + cardID))
	return "-" + hex.EncodeToString(sum[:6])
}

// recorded returns the name of the card's worktree, or "" if it has none.
func (s *Set) recorded(cardID string) string {
	entries, _ := os.ReadDir(s.Dir)
	for _, entry := range entries {
		if strings.HasSuffix(entry.Name(), s.suffix(cardID)+recordSuffix) {
			return strings.TrimSuffix(entry.Name(), recordSuffix)
		}
	}
	return ""
}

func (s *Set) add(ctx context.Context, w *Worktree) error {
	s.changing.Lock()
	defer s.changing.Unlock()
	s.unregister(ctx, w.Dir)
	args := []string{"worktree", "add", "--quiet", w.Dir, w.Branch}
	if _, err := git(ctx, s.repo, "show-ref", "--verify", "refs/heads/"+w.Branch); err != nil {
		args = []string{"worktree", "add", "--quiet", "-b", w.Branch, w.Dir, "HEAD"}
	}
	_, err := git(ctx, s.repo, args...)
	return err
}

// unregister makes git forget a worktree that was deleted by hand. `git worktree prune` would also
// affect the user's own worktrees.
func (s *Set) unregister(ctx context.Context, dir string) {
	if !exists(dir) {
		_, _ = git(ctx, s.repo, "worktree", "remove", dir) // fails if it is not registered
	}
}

// Cards returns the ids of the cards that have a worktree, the most recently used first.
func (s *Set) Cards() (ids []string) {
	used := make(map[string]time.Time)
	entries, _ := os.ReadDir(s.Dir)
	for _, entry := range entries {
		if !strings.HasSuffix(entry.Name(), recordSuffix) {
			continue
		}
		id, _ := os.ReadFile(filepath.Join(s.Dir, entry.Name()))
		if info, err := entry.Info(); err == nil && len(id) > 0 {
			ids = append(ids, string(id))
			used[string(id)] = info.ModTime()
		}
	}
	slices.SortFunc(ids, func(a, b string) int { return used[b].Compare(used[a]) })
	return ids
}

// ErrInUse means that a run is using the worktree.
var ErrInUse = errors.New("a run is using it")

// Remove removes a card's worktree and keeps its branch. It returns the worktree's directory, and
// an error if the worktree stays because it is in use or has anything that exists nowhere else.
func (s *Set) Remove(ctx context.Context, cardID string) (dir string, err error) {
	name := s.recorded(cardID)
	if name == "" {
		return "", nil
	}
	dir = filepath.Join(s.Dir, name)
	record, err := filelock.Lock(dir + recordSuffix)
	if errors.Is(err, filelock.ErrLocked) {
		return dir, ErrInUse
	}
	if err != nil {
		return dir, err
	}
	defer func() { _ = record.Close() }()
	ctx = context.WithoutCancel(ctx) // an interrupted removal would look like deleted files
	s.changing.Lock()
	defer s.changing.Unlock()
	s.unregister(ctx, dir)
	if exists(dir) {
		if err := checkClean(ctx, dir); err != nil {
			return dir, err
		}
		if _, err := git(ctx, s.repo, "worktree", "remove", dir); err != nil {
			return dir, err
		}
	}
	return dir, os.Remove(record.Name())
}

// DeleteMerged deletes a branch if it is not checked out and all of its commits are in HEAD.
func (s *Set) DeleteMerged(ctx context.Context, branch string) {
	_, _ = git(ctx, s.repo, "branch", "--delete", branch) // git rejects any other
}

// hiddenFile matches a line of `git ls-files -v` for a file whose changes `git status` does not show.
var hiddenFile = regexp.MustCompile(`(?m)^[a-zS] (.+)$`)

// checkClean returns what would be lost with a worktree. `git worktree remove` alone would delete
// ignored files, hidden changes and the commits of a detached HEAD.
func checkClean(ctx context.Context, dir string) error {
	status, err := git(ctx, dir, "status", "--porcelain", "--untracked-files=normal", "--ignored", "--ignore-submodules=none")
	if err != nil {
		return err
	}
	if first, _, _ := strings.Cut(status, "\n"); first != "" {
		kind, file, _ := strings.Cut(strings.TrimSpace(first), " ")
		if kind == "!!" {
			return fmt.Errorf("it has ignored files, such as %s", file)
		}
		return fmt.Errorf("it has uncommitted changes, such as %s", strings.TrimSpace(file))
	}
	if _, err := git(ctx, dir, "symbolic-ref", "HEAD"); err != nil {
		return errors.New("its HEAD is detached, so its commits may be on no branch")
	}
	files, err := git(ctx, dir, "-c", "core.quotePath=false", "ls-files", "-v")
	for _, match := range hiddenFile.FindAllStringSubmatch(files, -1) {
		if exists(filepath.Join(dir, match[1])) {
			return fmt.Errorf("git is set to overlook changes to %s", match[1])
		}
	}
	return err
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}

// git runs git in a directory and returns its output. An error contains git's message.
func git(ctx context.Context, dir string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, "git", args...) //nolint:gosec // no argument is a user's text
	cmd.Dir = dir
	out, err := cmd.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("git %s: %s", args[0], cmp.Or(strings.Join(strings.Fields(string(exit.Stderr)), " "), exit.String()))
	}
	return strings.TrimSuffix(string(out), "\n"), err
}
