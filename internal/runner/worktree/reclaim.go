package worktree

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/runner/cause"
	"github.com/triggerd/triggerd/internal/runner/git"
	"github.com/triggerd/triggerd/internal/runner/job"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

const (
	// These limit what is read from a private git directory.
	exportMaxBytes     = 2 << 30
	exportHeadMaxBytes = 1 << 20
	exportTimeout      = 10 * time.Minute
)

// exportScript runs in the sandbox. It prints a line for each field of exported, and then a pack with the new objects.
const exportScript = `set -e
export GIT_CONFIG_GLOBAL=/dev/null GIT_NO_REPLACE_OBJECTS=1
head=$(git rev-parse --verify HEAD)
tip=$(git rev-parse --verify --quiet "$BRANCH" || :)
merging=$(cat "$GIT_DIR/MERGE_HEAD" 2>/dev/null || :)
cp -p "$GIT_DIR/index" /tmp/index
export GIT_INDEX_FILE=/tmp/index
git diff-files -z --name-only --diff-filter=U | git update-index -z --add --remove --stdin
index=$(git write-tree)
printf '%s\n' "$(git symbolic-ref --quiet HEAD || :)" "$head" "$tip" "$index"
echo $merging
git ls-files -z --resolve-undo | tr -d '\n'
echo
printf '%s\n' $head $tip $merging $index "^$LENT" | git pack-objects --quiet --revs --local --stdout`

var objectID = lazyregexp.MustCompile(`^([0-9a-f]{40}|[0-9a-f]{64})$`)

// exported is the state of a private git directory, as the sandbox reports it.
type exported struct {
	// branch is the ref that is checked out, tip the commit of the worktree's own, and index a tree.
	branch, head, tip, index string
	merging, conflicted      []string
}

// Reclaim gives the worktree what git has done in the sandbox since Lend, also in a run that has crashed. If
// somebody has committed outside meanwhile, only the files count.
func (w *Worktree) Reclaim(ctx context.Context, j *job.Job) (err error) {
	loan := w.State.Loan
	if loan == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), exportTimeout)
	defer cancel()
	w.tidyPrivate()
	w.tidyFiles()
	changed := j.Box != nil && w.Exists() && w.privateStamp() != loan.Stamp
	if changed && w.Resolve(ctx, "HEAD") == loan.Head {
		if err = w.importPrivate(ctx, j); err != nil {
			err = cmp.Or(cause.FullDisk(w.StateDir), fmt.Errorf("read what git has done in the sandbox: %w", err))
		}
	}
	if cause.Of(err) != cause.Card {
		return err
	}
	w.State.Loan = nil
	return cmp.Or(err, w.SaveState())
}

// tidyPrivate removes the locks of a killed git from the private directory, and all links, pipes and the like.
func (w *Worktree) tidyPrivate() {
	_ = filepath.WalkDir(w.privateDir(), func(path string, entry fs.DirEntry, err error) error {
		isSpecial := err == nil && !entry.IsDir() && !entry.Type().IsRegular()
		if isSpecial || strings.HasSuffix(path, ".lock") {
			_ = os.Remove(path) //nolint:gosec // WalkDir follows no link, and no command is running
		}
		return nil
	})
}

// tidyFiles removes named pipes, at which git would wait forever, and a link through which it would read its
// submodules. It can commit neither.
func (w *Worktree) tidyFiles() {
	_ = filepath.WalkDir(w.Dir, func(path string, entry fs.DirEntry, err error) error {
		is := func(kind fs.FileMode) bool { return err == nil && entry.Type() == kind }
		if is(fs.ModeNamedPipe) || (is(fs.ModeSymlink) && entry.Name() == ".gitmodules") {
			_ = os.Remove(path) //nolint:gosec // as above
		}
		return nil
	})
}

func (w *Worktree) importPrivate(ctx context.Context, j *job.Job) error {
	state, err := w.receive(ctx, j)
	if err != nil {
		return err
	}
	complete := []string{"rev-list", "--objects", "--quiet", state.index + "^{tree}"}
	for _, commit := range state.commits() {
		complete = append(complete, commit+"^{commit}")
	}
	branch := "refs/heads/" + w.Branch
	steps := [][]string{append(complete, "^"+w.State.Loan.Head, "--"), {"read-tree", "--reset", state.index}}
	if state.branch != branch || state.tip == "" {
		steps = append(steps, []string{"update-ref", "--no-deref", "HEAD", state.head})
	}
	if state.tip != "" {
		steps = append(steps, []string{"update-ref", branch, state.tip})
	}
	if state.tip != "" && state.branch == branch {
		steps = append(steps, []string{"symbolic-ref", "HEAD", branch})
	}
	if err := w.importLFS(ctx); err != nil {
		return err
	}
	w.Unlock()
	for _, args := range steps {
		if _, err := w.Run(ctx, args...); err != nil {
			return err
		}
	}
	w.State.Conflicted = slices.Compact(slices.Sorted(slices.Values(append(w.State.Conflicted, state.conflicted...))))
	return w.setMergeHeads(state.merging)
}

func (e *exported) commits() []string {
	return slices.Concat([]string{e.head}, strings.Fields(e.tip), e.merging)
}

// receive runs exportScript, and stores its objects after the checks that a server applies to a push.
func (w *Worktree) receive(ctx context.Context, j *job.Job) (exported, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	from, to := io.Pipe()
	var last job.Tail
	ended := make(chan error)
	j.Mounts = w.mounts()
	go func() {
		env := []string{"BRANCH=refs/heads/" + w.Branch, "LENT=" + w.State.Loan.Head, "GIT_DIR=" + w.GitDir}
		err := j.Exec(ctx, job.Command{Line: exportScript, Env: env, Stdout: to, Stderr: &last, WholeOutput: true})
		_ = to.Close()
		ended <- err
	}()
	in := bufio.NewReaderSize(io.LimitReader(from, exportMaxBytes), exportHeadMaxBytes)
	state, err := readExported(in)
	if err == nil {
		err = w.Feed(ctx, in, "unpack-objects", "-q", "--strict")
	}
	_ = from.Close()
	if err != nil {
		cancel()
	}
	if err := cmp.Or(err, <-ended); err != nil {
		return state, fmt.Errorf("%w%s", err, last.Suffix())
	}
	return state, nil
}

func readExported(in *bufio.Reader) (e exported, err error) {
	var merging, conflicted string
	for _, field := range []*string{&e.branch, &e.head, &e.tip, &e.index, &merging, &conflicted} {
		line, err := in.ReadSlice('\n')
		if err != nil {
			return e, errors.New("its git directory is damaged")
		}
		*field = strings.TrimSpace(string(line))
	}
	e.merging = strings.Fields(merging)
	for _, id := range append([]string{e.head, cmp.Or(e.tip, e.head), e.index}, e.merging...) {
		if !objectID.MatchString(id) {
			return e, errors.New("its git directory names something that is no object")
		}
	}
	for _, entry := range git.Paths(conflicted) {
		if _, path, _ := strings.Cut(entry, "\t"); filepath.IsLocal(path) {
			e.conflicted = append(e.conflicted, path)
		}
	}
	return e, nil
}

// importLFS stores the files that Git LFS has got in the sandbox, under ids that it computes again.
func (w *Worktree) importLFS(ctx context.Context) error {
	const idDigits = 64
	root, err := os.OpenRoot(w.privateDir())
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }()
	repo := w.set.Repo
	return fs.WalkDir(root.FS(), ".", func(path string, entry fs.DirEntry, err error) error {
		isObject := err == nil && strings.HasPrefix(path, "lfs/objects/") && entry.Type().IsRegular() && len(entry.Name()) == idDigits
		if !isObject || !repo.HasLFS || exists(repo.LFSObject(entry.Name())) {
			return nil
		}
		file, err := root.Open(path)
		if err != nil {
			return err
		}
		defer func() { _ = file.Close() }()
		return repo.Feed(ctx, io.LimitReader(file, exportMaxBytes), "lfs", "clean")
	})
}
