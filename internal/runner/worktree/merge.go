package worktree

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/triggerd/triggerd/internal/base/atomicfile"
	"github.com/triggerd/triggerd/internal/runner/git"
)

// MergeParams describes a merge.
type MergeParams struct {
	// Name is what people call Commit, and Message is that of the merge.
	Name, Commit, Message string
	// Strict makes a conflict an error, which leaves the worktree as it was.
	Strict bool
}

// Merge merges a commit. If the worktree has conflicts or uncommitted work, the merge stays open.
func (w *Worktree) Merge(ctx context.Context, h History, p MergeParams) error {
	ctx = context.WithoutCancel(ctx)
	return w.step(ctx, func(was Checkpoint) error {
		uncommitted, err := w.Changed(ctx, h.Head, was.Files)
		if err != nil {
			return err
		}
		parent, err := w.Scratch(ctx, h.Head, append([]string{h.Head}, h.Merging...)...)
		if err != nil {
			return err
		}
		if err := w.combine(ctx, p.Name, parent, p.Commit); err != nil {
			return err
		}
		conflict := w.State.Merge
		if conflict != nil && p.Strict {
			return fmt.Errorf("the work conflicts with %s in %s. Nothing is lost: run `git merge %[1]s` in %[3]s, resolve that, and retry",
				p.Name, List(conflict.Conflicts), w.Dir)
		}
		if err := w.placeOn(ctx, append([]string{h.Head, p.Commit}, h.Merging...)); err != nil {
			return err
		}
		if conflict != nil || len(uncommitted)+len(h.Merging) > 0 {
			return nil
		}
		if err := w.Commit(ctx, p.Message); err != nil {
			return err
		}
		if len(h.Commits) == 0 && !h.Rewritten { // the merge has nobody's work
			w.State.Settled = w.Resolve(ctx, "HEAD")
		}
		return nil
	})
}

// ReplayParams describes a replay.
type ReplayParams struct {
	// From is the commit above which the work lies. Name is what people call Onto.
	From, Onto, Name string
	// IsBase is set if Onto is the base, and not a shared commit.
	IsBase bool
	// Strict makes a conflict ErrConflict, which leaves the worktree as it was.
	Strict bool
}

// ErrConflict is the error of a strict replay.
var ErrConflict = errors.New("the work has conflicts")

// Replay moves the branch to another commit, and applies only the worktree's own changes there. They are then
// uncommitted, and may have conflicts.
func (w *Worktree) Replay(ctx context.Context, h History, p ReplayParams) error {
	ctx = context.WithoutCancel(ctx)
	return w.step(ctx, func(Checkpoint) error {
		theirs, err := w.Scratch(ctx, p.Onto, p.From)
		if err != nil {
			return err
		}
		if err := w.combine(ctx, p.Name, p.From, theirs); err != nil {
			return err
		}
		ancestors := []string{p.Onto}
		if h.Base != "" && !w.Contains(ctx, p.From, h.Base) { // the work includes a merge of the base
			ancestors = append(ancestors, h.Base)
			if err := w.completeBase(ctx, h.Base, p); err != nil {
				return err
			}
		}
		if w.State.Merge != nil && p.Strict {
			return ErrConflict
		}
		if w.State.Merge != nil {
			w.State.Merge.Theirs = p.Onto
		}
		if err := w.placeOn(ctx, ancestors); err != nil {
			return err
		}
		w.keepMessages(h)
		w.State.Settled = ""
		w.State.Shared = p.Onto
		if p.IsBase {
			w.State.Shared = ""
			w.State.Start = p.Onto
		}
		return nil
	})
}

// completeBase adds the changes of the base that a replay has lost with an earlier merge. A commit that has the
// base as a parent, but lacks them, would revert them there.
func (w *Worktree) completeBase(ctx context.Context, base string, p ReplayParams) error {
	if w.Contains(ctx, p.Onto, w.MergeBase(ctx, base, p.From)) {
		return nil
	}
	return w.combine(ctx, p.Name, p.Onto, base)
}

// combine merges a commit into the worktree's files, as if those were committed on parent. It adds conflicts to
// State.Merge, and leaves HEAD detached.
func (w *Worktree) combine(ctx context.Context, name, parent, theirs string) error {
	ours, err := w.snapshot(ctx, parent)
	if err != nil {
		return err
	}
	if err := errors.Join(w.setMergeHeads(nil), w.yieldLeftovers(ctx, ours, theirs)); err != nil {
		return err
	}
	if _, err := w.Run(ctx, "update-ref", "--no-deref", "HEAD", ours); err != nil {
		return err
	}
	_, err = w.Run(ctx, "merge", "--quiet", "--ff", "--no-commit", "--no-stat", "--no-autostash", "--no-verify-signatures", theirs)
	exit, exited := errors.AsType[*git.ExitError](err)
	if !exited || exit.Code != 1 || len(w.mergeHeads()) == 0 { // it has succeeded, or was interrupted
		return err
	}
	return w.noteConflicts(ctx, Merge{Base: name, Ours: parent, Theirs: theirs})
}

// mergeHeads returns the commits of the open merge, if there is one.
func (w *Worktree) mergeHeads() []string {
	text, _ := os.ReadFile(filepath.Join(w.GitDir, "MERGE_HEAD"))
	return commitID.FindAllString(string(text), -1)
}

func (w *Worktree) setMergeHeads(commits []string) error {
	path := filepath.Join(w.GitDir, "MERGE_HEAD")
	if len(commits) == 0 {
		return os.RemoveAll(path)
	}
	return writeLine(path, strings.Join(commits, "\n"))
}

// writeLine replaces one of git's files. It follows no link.
func writeLine(path, text string) error {
	return atomicfile.Write(path, func(out io.Writer) error {
		_, err := fmt.Fprintln(out, text)
		return err
	})
}

// Rebasing reports whether the worktree is in the middle of a rebase.
func (w *Worktree) Rebasing() bool {
	in := func(dir string) bool {
		return exists(filepath.Join(dir, "rebase-merge")) || exists(filepath.Join(dir, "rebase-apply"))
	}
	return in(w.GitDir) || (w.set.Confined && in(w.privateDir()))
}

// Unfinished reports whether the worktree is in the middle of a merge or a rebase.
func (w *Worktree) Unfinished() bool { return len(w.mergeHeads()) > 0 || w.Rebasing() }
