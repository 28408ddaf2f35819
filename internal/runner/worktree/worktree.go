// Package worktree gives each card of a bot its own git worktree and branch.
//
// Beside each worktree is a file with the card's id. It records the worktree across restarts, and is
// locked while a run uses the worktree, so several processes can share a Set's directory. A directory beside
// it has what later runs need to know.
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
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/base/filelock"
	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/runner/git"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// DefaultBranchRoot precedes the bot in the name of a branch, unless the user has chosen another prefix.
const DefaultBranchRoot = "triggerd/"

const (
	recordSuffix = ".card"
	stateSuffix  = ".state"
	slugMaxBytes = 60
	lockPoll     = 200 * time.Millisecond
)

// Set is the worktrees of one bot in one repository. It is safe for concurrent use.
type Set struct {
	// Dir contains the worktrees.
	Dir  string
	Repo *git.Repo
	// BranchPrefix begins the names of the bot's branches.
	BranchPrefix string
	// DiscardIgnored lets Remove delete ignored files.
	DiscardIgnored bool
	// Confined is set if commands run in a sandbox, so that no link in a worktree is the user's.
	Confined bool

	tenant, bot string
	submodules  []submodule
	// changing is held while a worktree is added or removed: git fails if it meets a half-written one.
	changing sync.Mutex
}

// Open returns a bot's worktrees in the repository that contains dir.
func Open(ctx context.Context, dir, tenant, bot string) (*Set, error) {
	repo, err := git.Open(ctx, dir)
	if err != nil {
		return nil, err
	}
	s := &Set{Dir: filepath.Join(repo.Worktrees, tenant, bot), Repo: repo, BranchPrefix: DefaultBranchRoot + bot + "/", tenant: tenant, bot: bot}
	return s, os.MkdirAll(s.Dir, 0o750)
}

// UseBranchRoot replaces DefaultBranchRoot for new branches.
func (s *Set) UseBranchRoot(root string) { s.BranchPrefix = root + s.bot + "/" }

// Owns reports whether a branch is one of the bot's.
func (s *Set) Owns(branch string) bool {
	return strings.HasPrefix(branch, s.BranchPrefix) || strings.HasPrefix(branch, DefaultBranchRoot+s.bot+"/")
}

// Worktree is a worktree that is in use.
type Worktree struct {
	// Tree has only its Dir while the worktree does not exist.
	git.Tree
	// Branch is the worktree's branch, though an agent may have left it. Suffix is the part of its name that
	// identifies the card, for all bots.
	Branch, Suffix string
	// StateDir is for files that later runs need. It is removed with the worktree.
	StateDir string
	State    State
	// HookError is the error of a hook that failed when Acquire created the worktree.
	HookError error

	set    *Set
	record *os.File
}

// Release ends the use of the worktree.
func (w *Worktree) Release() { _ = w.record.Close() }

// Acquire returns the worktree of a card, and creates it if necessary: on the card's branch, or on a
// new one from the repository's HEAD. It waits while another run uses the worktree.
func (s *Set) Acquire(ctx context.Context, cardID, cardName string) (*Worktree, error) {
	w, err := s.Lock(ctx, cardID, cardName)
	if err != nil {
		return nil, err
	}
	if w.State.Preparing { // from now on, its files are work
		w.State.Preparing = false
		err = w.SaveState()
	}
	if err == nil && !exists(filepath.Join(w.Dir, ".git")) {
		err = w.addAsUser(ctx)
	}
	if err != nil {
		w.Release()
		return nil, err
	}
	return w, nil
}

// Lock is like Acquire, but leaves it to the caller to create a missing worktree.
func (s *Set) Lock(ctx context.Context, cardID, cardName string) (*Worktree, error) {
	name, err := s.name(ctx, cardID, cardName)
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(s.Dir, 0o750); err != nil {
		return nil, err
	}
	w, err := s.tryLock(cardID, name)
	for errors.Is(err, ErrInUse) {
		if err = retry.Sleep(ctx, lockPoll); err == nil {
			w, err = s.tryLock(cardID, name)
		}
	}
	if err != nil {
		return nil, err
	}
	_, err = w.record.WriteString(cardID)
	if err := errors.Join(err, os.MkdirAll(w.StateDir, 0o700)); err != nil {
		w.Release()
		return nil, err
	}
	return w, nil
}

func (s *Set) tryLock(cardID, name string) (*Worktree, error) {
	dir := filepath.Join(s.Dir, name)
	record, err := filelock.Lock(dir + recordSuffix)
	if errors.Is(err, filelock.ErrLocked) {
		return nil, ErrInUse
	}
	if err != nil {
		return nil, err
	}
	w := &Worktree{Suffix: s.suffix(cardID), StateDir: dir + stateSuffix, set: s, record: record}
	w.Load(stateFile, &w.State)
	w.Branch = cmp.Or(w.State.Branch, s.BranchPrefix+name)
	tree, _ := s.Repo.Worktree(dir) // it may not exist yet
	w.Tree = tree.Remembering()
	w.Dir = dir
	return w, nil
}

// Exists reports whether git knows the worktree. Only then may commands run in it.
func (w *Worktree) Exists() bool { return w.GitDir != "" }

var notSlug = lazyregexp.MustCompile(`[^a-z0-9]+`)

// name returns the name of a card's directory and branch. Its hash identifies the card, so a
// renamed card keeps the name that it first got.
func (s *Set) name(ctx context.Context, cardID, cardName string) (string, error) {
	if name := s.recorded(cardID); name != "" {
		return name, nil
	}
	suffix := s.suffix(cardID)
	branch, err := s.Repo.Run(ctx, "for-each-ref", "--count=1", "--format=%(refname:lstrip=-1)", "refs/heads/"+s.BranchPrefix+"*"+suffix)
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

// StateDir returns the StateDir of a card's worktree; "" if it has none.
func (s *Set) StateDir(cardID string) string {
	if name := s.recorded(cardID); name != "" {
		return filepath.Join(s.Dir, name+stateSuffix)
	}
	return ""
}

// addAsUser creates the worktree as the user's own command would, with the user's hooks.
func (w *Worktree) addAsUser(ctx context.Context) error {
	args := []string{w.Dir, w.Branch}
	if w.set.Repo.Resolve(ctx, "refs/heads/"+w.Branch) == "" {
		args = []string{"--no-track", "-b", w.Branch, w.Dir, "HEAD"}
	}
	existed := exists(w.Dir)
	err := w.add(ctx, w.set.Repo.AsUser(), args...)
	if err != nil && !existed && w.Exists() { // git removes a worktree whose checkout has failed
		w.HookError = err
		return nil
	}
	return err
}

func (w *Worktree) add(ctx context.Context, repo git.Tree, args ...string) error {
	ctx = context.WithoutCancel(ctx) // an interrupted checkout would look like deleted files
	w.set.changing.Lock()
	defer w.set.changing.Unlock()
	w.set.unregister(ctx, w.Dir)
	_, err := repo.Run(ctx, append([]string{"worktree", "add", "--quiet"}, args...)...)
	tree, missing := w.set.Repo.Worktree(w.Dir)
	if missing == nil {
		w.Tree = tree.Remembering()
	}
	return cmp.Or(err, missing)
}

// unregister makes git forget a worktree that was deleted by hand. `git worktree prune` would also
// affect the user's own worktrees.
func (s *Set) unregister(ctx context.Context, dir string) {
	if !exists(dir) {
		_, _ = s.Repo.WithoutHooks().Run(ctx, "worktree", "remove", dir) // fails if it is not registered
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
	w, err := s.tryLock(cardID, name)
	if err != nil {
		return dir, err
	}
	defer w.Release()
	ctx = context.WithoutCancel(ctx) // an interrupted removal would look like deleted files
	s.changing.Lock()
	defer s.changing.Unlock()
	s.unregister(ctx, dir)
	if exists(dir) {
		if err := w.checkClean(ctx); err != nil {
			return dir, err
		}
		// Without --force, git would look for changes itself, with the worktree's configuration.
		if _, err := s.Repo.WithoutHooks().Run(ctx, "worktree", "remove", "--force", dir); err != nil {
			return dir, err
		}
	}
	return dir, errors.Join(os.RemoveAll(w.StateDir), os.Remove(w.record.Name()))
}

// DeleteMerged deletes a branch if it is not checked out and all of its commits are in base.
func (s *Set) DeleteMerged(ctx context.Context, branch, base string) {
	if s.Repo.Contains(ctx, base, "refs/heads/"+branch) {
		_, _ = s.Repo.WithoutHooks().Run(ctx, "branch", "--delete", "--force", branch) // git rejects one that is checked out
	}
}

// StrandedError means that a worktree has work that exists nowhere else.
type StrandedError string

func (e StrandedError) Error() string { return string(e) }

var (
	// hiddenFile matches an entry of `git ls-files -v --stage` for a file whose changes `git status` does not show.
	hiddenFile = lazyregexp.MustCompile(`(?s)^[a-zS] [^\t]+\t(.+)`)
	gitlink    = lazyregexp.MustCompile(`(?s)^. 160000 [^\t]+\t(.+)`)
)

// checkClean returns what would be lost with a worktree.
func (w *Worktree) checkClean(ctx context.Context) error {
	if !w.Exists() || !exists(filepath.Join(w.Dir, ".git")) {
		return StrandedError("it is not a git repository any more")
	}
	if w.State.Preparing {
		return nil
	}
	switch changes, err := w.changes(ctx); {
	case err != nil:
		return err
	case len(changes) > 0:
		return StrandedError("it has uncommitted changes, such as " + changes[0])
	case !w.Succeeds(ctx, "symbolic-ref", "HEAD"):
		return StrandedError("its HEAD is detached, so its commits may be on no branch")
	}
	index, err := w.Run(ctx, "ls-files", "-z", "-v", "--stage")
	if err != nil {
		return err
	}
	for _, entry := range git.Paths(index) {
		if file := hiddenFile.FindStringSubmatch(entry); file != nil && exists(filepath.Join(w.Dir, file[1])) {
			return fmt.Errorf("git is set to overlook changes to %s", file[1])
		}
		if dir := gitlink.FindStringSubmatch(entry); dir != nil && w.hasUnknownRepository(dir[1]) {
			return fmt.Errorf("it has the submodule %s", dir[1])
		}
	}
	if edited := w.EditedSubmodules(ctx); len(edited) > 0 {
		return StrandedError("it has changes inside the submodule " + edited[0])
	}
	if w.set.DiscardIgnored {
		return nil
	}
	ignored, err := w.status(ctx, "--untracked-files=normal", "--ignored")
	if len(ignored) > 0 {
		return fmt.Errorf("it has ignored files, such as %s", ignored[0])
	}
	return err
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}
