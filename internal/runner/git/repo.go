package git

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/base/atomicfile"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// Repo is the user's checkout. Its commands have the configuration that Open has read.
type Repo struct {
	Tree
	// Worktrees contains the directories in which agents work. It is beside the checkout, because agents'
	// sandboxes protect .git, and tools would search a directory inside the checkout.
	Worktrees string
	// HasLFS is set if Git LFS is installed.
	HasLFS bool

	common string // the directory that all worktrees share
	// unnested has the variables for innerGit.
	unnested []string
}

var (
	// defaults apply unless the user has set them.
	defaults = []setting{{"user.name", "triggerd"}, {"user.email", "triggerd@localhost"}, {"http.lowSpeedLimit", "1"}, {"http.lowSpeedTime", "120"}}
	// overrides replace what the user has set.
	overrides = []setting{
		{"core.hooksPath", os.DevNull},
		{"core.fsmonitor", ""},
		{"submodule.recurse", "false"},
		{"rerere.enabled", "false"},
		{"core.logAllRefUpdates", "true"}, // the log of a remote's branch shows what was once pushed
		{"gc.auto", "0"},
		{"maintenance.auto", "false"},
	}
	// omitted matches the settings that the commands don't get. Included files are already read.
	omitted = lazyregexp.MustCompile(`^(include|includeif|alias|branch|hook)\.|^merge\..+\.|^remote\..+\.mirror$|^core\.(bare|worktree)$|^extensions\.worktreeconfig$`)
	// format matches the settings that git reads only from a file.
	format        = lazyregexp.MustCompile(`^(core\.repositoryformatversion|extensions\.\w+)$`)
	filterCommand = lazyregexp.MustCompile(`^filter\..+\.(clean|smudge|process)$`)
)

// inCheckout precedes a filter's command, which would otherwise find the agent's version of a script.
const inCheckout = `unset GIT_DIR GIT_COMMON_DIR GIT_WORK_TREE GIT_INDEX_FILE; cd "$TRIGGERD_CHECKOUT" || exit; `

// Open returns the repository that contains dir.
func Open(ctx context.Context, dir string) (*Repo, error) {
	out, err := Tree{Dir: dir}.Run(ctx, "rev-parse", "--show-toplevel", "--absolute-git-dir")
	if err != nil {
		return nil, fmt.Errorf("start this command in a git repository: %w", err)
	}
	if strings.Count(out, "\n") > 1 {
		return nil, errors.New("the path of this repository has a line break, which the runner's worktrees don't support: rename the directory")
	}
	r := &Repo{}
	r.Dir, r.GitDir, _ = strings.Cut(out, "\n")
	r.Worktrees = r.Dir + ".worktrees"
	if r.Resolve(ctx, "HEAD") == "" {
		return nil, fmt.Errorf("the repository %s has no commit to branch from: create one first", r.Dir)
	}
	if r.common, err = r.Run(ctx, "rev-parse", "--git-common-dir"); err != nil {
		return nil, err
	}
	r.common = absolute(r.Dir, r.common)
	r.HasLFS = r.Succeeds(ctx, "lfs", "version")
	formatFile, err := r.readConfig(ctx)
	if err != nil {
		return nil, err
	}
	view := filepath.Join(r.common, "triggerd")
	if err := errors.Join(r.writeView(view, formatFile), r.installInnerGit(ctx, filepath.Join(view, "programs"))); err != nil {
		return nil, fmt.Errorf("prepare %s: %w", view, err)
	}
	r.env = []string{
		"GIT_COMMON_DIR=" + view, "GIT_CONFIG_GLOBAL=" + os.DevNull, "GIT_CONFIG_NOSYSTEM=1", "TRIGGERD_CHECKOUT=" + r.Dir,
		"GIT_DIR=" + r.GitDir, "GIT_WORK_TREE=" + r.Dir,
	}
	return r, nil
}

// readConfig reads the user's configuration, and returns the part that has to be in a file.
func (r *Repo) readConfig(ctx context.Context) (formatFile string, err error) {
	out, err := r.Run(ctx, "config", "--list", "-z")
	config := slices.Concat(defaults, r.lfsDefaults())
	for _, entry := range Paths(out) {
		key, value, hasValue := strings.Cut(entry, "\n")
		if !hasValue {
			value = "true"
		}
		switch {
		case omitted.MatchString(key), strings.Contains(value, r.Worktrees):
		case strings.HasPrefix(key, "filter.lfs.") && !r.HasLFS: // it would fail every checkout
		case key == "lfs.storage":
			config = append(config, r.lfsStorage(value)...)
		case format.MatchString(key):
			section, name, _ := strings.Cut(key, ".")
			formatFile += fmt.Sprintf("[%s]\n%s = %s\n", section, name, strconv.Quote(value))
		case filterCommand.MatchString(key) && value != "":
			config = append(config, setting{key, inCheckout + value})
		default:
			config = append(config, setting{key, value})
		}
	}
	r.config = slices.Concat(config, overrides)
	return formatFile, err
}

// writeView creates the directory that stands in for the common one. Other runners may be using it.
func (r *Repo) writeView(view, formatFile string) error {
	if err := os.MkdirAll(view, 0o750); err != nil {
		return err
	}
	for _, name := range []string{"HEAD", "objects", "refs", "packed-refs", "reftable", "logs", "info", "shallow", "worktrees"} {
		if err := os.Symlink(filepath.Join("..", name), filepath.Join(view, name)); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	return atomicfile.Write(filepath.Join(view, "config"), func(w io.Writer) error {
		_, err := io.WriteString(w, formatFile)
		return err
	})
}

// CheckVersion returns an error if git is too old to take its configuration from the environment.
func (r *Repo) CheckVersion(ctx context.Context) error {
	var major, minor int
	version, err := r.Run(ctx, "version")
	if _, unknown := fmt.Sscanf(version, "git version %d.%d", &major, &minor); unknown == nil && major == 2 && minor < 32 {
		return fmt.Errorf("%s is too old: install 2.32 or later", version)
	}
	return err
}

// AsUser returns the checkout with its current configuration and its hooks.
func (r *Repo) AsUser() Tree { return Tree{Dir: r.Dir} }

// WithoutHooks returns the checkout for the commands that register worktrees. They need the repository's own
// directory, and must not read or write a working tree's files.
func (r *Repo) WithoutHooks() Tree { return Tree{Dir: r.Dir, config: overrides} }

// Worktree returns a linked worktree. It does not trust the file .git in it.
func (r *Repo) Worktree(dir string) (Tree, error) {
	want, err := os.Stat(dir)
	if err != nil {
		return Tree{}, err
	}
	entries, _ := os.ReadDir(filepath.Join(r.common, "worktrees"))
	for _, entry := range entries {
		gitDir := filepath.Join(r.common, "worktrees", entry.Name())
		link, _ := os.ReadFile(filepath.Join(gitDir, "gitdir"))
		found, err := os.Stat(filepath.Dir(absolute(gitDir, string(link)))) //nolint:gosec // the path is only compared
		if err == nil && os.SameFile(found, want) {
			tree := r.On(dir).WithEnv("GIT_DIR=" + gitDir)
			tree.GitDir = gitDir
			return tree, nil
		}
	}
	return Tree{}, fmt.Errorf("%s is no worktree of %s: move it away, or run `git worktree repair` for it", dir, r.Dir)
}

// UnlockRefs removes the lock files that a killed git has left for a ref, or below it, if they are older than
// age.
func (r *Repo) UnlockRefs(ref string, age time.Duration) {
	for _, root := range []string{ref, ref + ".lock"} {
		_ = filepath.Walk(filepath.Join(r.common, root), func(path string, info fs.FileInfo, err error) error {
			if err == nil && strings.HasSuffix(path, ".lock") && time.Since(info.ModTime()) >= age {
				_ = os.Remove(path) //nolint:gosec // whoever can replace a directory here can also delete its files
			}
			return nil
		})
	}
}

func absolute(dir, path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir, path)
}
