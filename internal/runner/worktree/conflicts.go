package worktree

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/runner/git"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// Merge is a merge or a replay whose conflicts are not resolved.
type Merge struct {
	// Base names the other side. Theirs is its commit, and Ours that of the worktree before the merge.
	Base   string `json:"base"`
	Ours   string `json:"ours"`
	Theirs string `json:"theirs"`
	// Conflicts are the paths to resolve, and Unmarked those of them that have no conflict markers.
	Conflicts []string            `json:"conflicts,omitempty"`
	Unmarked  map[string]Unmarked `json:"unmarked"`
}

// Unmarked is a conflict that no marker shows.
type Unmarked struct {
	// How says what the two sides have done. Digest identifies the file as git has left it.
	How    string `json:"how"`
	Digest string `json:"digest"`
}

// The lines that mark a conflict. The inner one is also common in other texts, such as below a heading.
const (
	outerMarker = "^(<{7,}|>{7,}|[|]{7,}) "
	innerMarker = "^={7}[[:space:]]*$"
)

var commitID = lazyregexp.MustCompile(`(?m)^[0-9a-f]{40,64}\b`)

// conflicted returns the stages of each path that `git ls-files` lists with an option, such as "12".
func (w *Worktree) conflicted(ctx context.Context, option string) (map[string]string, error) {
	out, err := w.Run(ctx, "ls-files", "-z", option)
	stages := make(map[string]string)
	for _, entry := range git.Paths(out) {
		about, path, _ := strings.Cut(entry, "\t")
		stages[path] += about[len(about)-1:]
	}
	return stages, err
}

// howConflicts describes a conflict without markers by its stages: 1 is the ancestor, 2 ours, and 3 theirs.
func howConflicts(stages, other string) string {
	switch stages {
	case "12":
		return "changed here, but deleted in " + other
	case "13":
		return "deleted here, but changed in " + other
	case "123", "23":
		return "changed both here and in " + other + ", and git can't merge it as text"
	}
	return "moved or replaced differently here and in " + other
}

// noteConflicts stores a merge in State, with git's unmerged paths and those that State already has.
func (w *Worktree) noteConflicts(ctx context.Context, m Merge) error {
	stages, err := w.conflicted(ctx, "--unmerged")
	if err != nil {
		return err
	}
	m.Conflicts = slices.Collect(maps.Keys(stages))
	m.Unmarked = make(map[string]Unmarked)
	marked := w.grep(ctx, outerMarker, m.Conflicts)
	for path, of := range stages {
		hasBothSides := strings.HasSuffix(of, "23")
		if !hasBothSides || !slices.Contains(marked, path) {
			m.Unmarked[path] = Unmarked{How: howConflicts(of, m.Base), Digest: w.digest(path)}
		}
	}
	if earlier := w.State.Merge; earlier != nil {
		m.Conflicts = append(m.Conflicts, earlier.Conflicts...)
		maps.Copy(m.Unmarked, earlier.Unmarked)
	}
	slices.Sort(m.Conflicts)
	m.Conflicts = slices.Compact(m.Conflicts)
	w.State.Merge = &m
	return nil
}

// upgradeMerge completes a merge that version 0.4.0 has stored. It did so before git began, with all work
// committed, and added only the paths afterwards.
func (w *Worktree) upgradeMerge(ctx context.Context) error {
	m := w.State.Merge
	switch {
	case m == nil || m.Unmarked != nil:
		return nil
	case len(m.Conflicts) > 0:
		return w.noteConflicts(ctx, *m)
	case w.Resolve(ctx, "HEAD") == m.Ours:
		w.State.Undo = new(w.CleanAt(m.Ours))
	}
	w.State.Merge = nil
	return nil
}

// Conflicts is what remains of the conflicts that git has reported, also those of the agent's own commands.
type Conflicts struct {
	// Marked has the paths that still have a marker, and Untouched those without markers that nobody has changed.
	Marked, Untouched []string
	// Aborted is set if the agent has abandoned State.Merge.
	Aborted bool
}

// Conflicts returns the unresolved conflicts. It stages the changes.
func (w *Worktree) Conflicts(ctx context.Context, h History) (c Conflicts, err error) {
	files, err := w.stage(ctx)
	if err != nil {
		return c, err
	}
	staged, err := w.conflicted(ctx, "--resolve-undo")
	if err != nil {
		return c, err
	}
	paths := append(slices.Collect(maps.Keys(staged)), w.State.Conflicted...)
	if m := w.State.Merge; m != nil {
		c.Aborted = !w.Includes(ctx, h, m.Theirs)
		paths = append(paths, m.Conflicts...)
		for _, path := range slices.Sorted(maps.Keys(m.Unmarked)) {
			if w.digest(path) == m.Unmarked[path].Digest && !w.movesGitlink(ctx, path, m.Ours, files) {
				c.Untouched = append(c.Untouched, path)
			}
		}
	}
	for _, marker := range []string{outerMarker, innerMarker} {
		if found := w.grep(ctx, marker, paths); len(found) > 0 && len(c.Marked) == 0 {
			if c.Marked, err = w.changedFromAll(ctx, h.Floor, files, found, "--text", "-G"+marker); err != nil {
				return c, err
			}
		}
	}
	return c, nil
}

// DropAbortedMerge forgets a merge that somebody has abandoned, so that it can start again.
func (w *Worktree) DropAbortedMerge(ctx context.Context) error {
	m := w.State.Merge
	if m == nil || w.Includes(ctx, History{Head: "HEAD", Merging: w.mergeHeads()}, m.Theirs) {
		return nil
	}
	if len(w.grep(ctx, outerMarker, m.Conflicts)) > 0 { // only git's record of it is gone, as after `git reset`
		return w.setMergeHeads([]string{m.Theirs})
	}
	return w.ForgetConflicts(ctx)
}

// ForgetConflicts records that all conflicts are resolved or abandoned.
func (w *Worktree) ForgetConflicts(ctx context.Context) error {
	noted := w.State.Merge != nil || w.State.Conflicted != nil
	if _, err := w.Run(ctx, "update-index", "--clear-resolve-undo"); err != nil || !noted {
		return err
	}
	w.State.Conflicted = nil
	w.State.Merge = nil
	return w.SaveState()
}

// grep returns those of some files that have a matching line.
func (w *Worktree) grep(ctx context.Context, pattern string, paths []string) []string {
	if len(paths) == 0 {
		return nil
	}
	args := []string{"--literal-pathspecs", "grep", "--no-color", "-Elz", "-e", pattern, "--"}
	found, _ := w.Run(context.WithoutCancel(ctx), append(args, paths...)...) // fails if it finds nothing
	return git.Paths(found)
}
