package worktree

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/runner/cause"
	"github.com/triggerd/triggerd/internal/runner/git"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// Commit commits what is uncommitted, also to conclude a merge. The message gets BotTrailer.
func (w *Worktree) Commit(ctx context.Context, message string) error {
	ctx = context.WithoutCancel(ctx)
	merging := slices.DeleteFunc(w.mergeHeads(), func(commit string) bool { return w.Contains(ctx, "HEAD", commit) })
	if err := w.setMergeHeads(merging); err != nil {
		return err
	}
	differs, err := w.Differs(ctx, "HEAD")
	if err != nil {
		return err
	}
	if differs || len(merging) > 0 {
		message = withTrailer(message, BotTrailer+": "+w.set.bot)
		_, err = w.Pipe(ctx, message, "commit", "--quiet", "--allow-empty", "--cleanup=whitespace", "--file=-")
		err = w.blameSigning(ctx, err)
	}
	return err
}

// trailers matches a message whose last paragraph has only trailers.
var trailers = lazyregexp.MustCompile(`\n(\n[\w-]+: .+)+$`)

// withTrailer returns a message that has a trailer.
func withTrailer(message, trailer string) string {
	message = strings.TrimSpace(message)
	switch {
	case slices.Contains(strings.Split(message, "\n"), trailer):
		return message
	case trailers.MatchString(message):
		return message + "\n" + trailer
	}
	return message + "\n\n" + trailer
}

// Fold takes back the commits above some parents. Their changes stay in the files, and the agent's messages in State.
func (w *Worktree) Fold(ctx context.Context, h History, parents []string) error {
	w.keepMessages(h)
	if err := w.SaveState(); err != nil {
		return err
	}
	return w.place(context.WithoutCancel(ctx), parents[0], parents[1:]...)
}

// keepMessages adds the messages of the agent's commits to State.Messages.
func (w *Worktree) keepMessages(h History) {
	if len(h.Commits) > 0 && h.Commits[0].ByAgent() { // it has replaced the commit that had the earlier ones
		w.State.Messages = nil
	}
	for _, commit := range h.Commits {
		if commit.ByAgent() && !slices.Contains(w.State.Messages, commit.Message) {
			w.State.Messages = append(slices.Clip(w.State.Messages), commit.Message)
		}
	}
}

// Restage applies the current rules to the files of folded commits, since the agent may have changed the rules
// instead of the files: it converts them to Git LFS, and drops new ones that are ignored since a refused commit.
func (w *Worktree) Restage(ctx context.Context, refused string, floor []string) error {
	files, err := w.stage(ctx)
	if err != nil {
		return err
	}
	own, err := w.Changed(ctx, floor[0], files, "--diff-filter=AM")
	if err != nil {
		return err
	}
	large, err := w.InLFS(ctx, own)
	if err != nil {
		return err
	}
	stale := slices.DeleteFunc(own, func(path string) bool { return !w.IsSetupEnv(path) && !slices.Contains(large, path) })
	if err := cmp.Or(w.updateIndex(ctx, stale, "--force-remove"), w.updateIndex(ctx, large, "--add")); err != nil {
		return err
	}
	changed, _ := w.Changed(ctx, refused, files) // git may have collected that commit
	if !slices.ContainsFunc(changed, func(file string) bool { return path.Base(file) == ".gitignore" }) {
		return nil
	}
	out, err := w.Run(ctx, "ls-files", "-z", "--cached", "--ignored", "--exclude-standard")
	if err != nil {
		return err
	}
	added, err := w.changedFromAll(ctx, floor, files, git.Paths(out), "--diff-filter=A")
	if err != nil {
		return err
	}
	return w.updateIndex(ctx, added, "--force-remove")
}

// changedFromAll returns those of some paths in which a tree differs from each of some commits.
func (w *Worktree) changedFromAll(ctx context.Context, commits []string, files string, paths []string, options ...string) ([]string, error) {
	paths = slices.Sorted(slices.Values(paths))
	for _, commit := range commits {
		changed, err := w.Changed(ctx, commit, files, options...)
		if err != nil {
			return nil, err
		}
		paths = slices.DeleteFunc(changed, func(path string) bool {
			_, found := slices.BinarySearch(paths, path)
			return !found
		})
		slices.Sort(paths)
	}
	return paths, nil
}

// Sign completes each commit of the branch that some others lack: with a signature if the clone signs its commits,
// and with the committer's sign-off if signOff is set. A commit that lacks nothing keeps its id.
func (w *Worktree) Sign(ctx context.Context, signOff bool, others ...string) error {
	ctx = context.WithoutCancel(ctx)
	signs, err := w.Signs(ctx)
	if err != nil || (!signs && !signOff) {
		return err
	}
	commits, err := w.Log(ctx, "HEAD", others...)
	if err != nil || len(commits) == 0 {
		return err
	}
	committer, err := w.Run(ctx, "var", "GIT_COMMITTER_IDENT")
	if err != nil {
		return err
	}
	trailer := "Signed-off-by: " + committer[:strings.LastIndex(committer, ">")+1]
	replaced := make(map[string]string)
	current := func(id string) string { return cmp.Or(replaced[id], id) }
	for _, commit := range commits {
		signed := Commit{ID: commit.ID, Message: commit.Message}
		if signOff {
			signed.Message = withTrailer(commit.Message, trailer)
		}
		for _, parent := range commit.Parents {
			signed.Parents = append(signed.Parents, current(parent))
		}
		lacksSignature := signs && !w.hasSignature(ctx, commit.ID)
		if signed.Message == commit.Message && slices.Equal(signed.Parents, commit.Parents) && !lacksSignature {
			continue
		}
		if replaced[commit.ID], err = w.recreate(ctx, signed, signs); err != nil {
			return w.blameSigning(ctx, err)
		}
	}
	if len(replaced) == 0 {
		return nil
	}
	return w.step(ctx, func(was Checkpoint) error {
		w.State.Settled = current(w.State.Settled)
		w.State.Shared = current(w.State.Shared)
		return w.place(ctx, current(was.Head))
	})
}

// blameSigning replaces the error of a commit, which may be nil, if no card's commit could be signed.
func (w *Worktree) blameSigning(ctx context.Context, err error) error {
	if err == nil || cause.Of(err) != cause.Card {
		return err
	}
	return cmp.Or(w.set.Repo.CheckSigning(ctx), err)
}

// hasSignature reports whether a commit has a signature of any format. Verifying one would need a list of trusted keys.
func (w *Worktree) hasSignature(ctx context.Context, commit string) bool {
	text, _ := w.Run(ctx, "cat-file", "commit", commit)
	header, _, _ := strings.Cut(text, "\n\n")
	return strings.Contains(header, "\ngpgsig")
}

// recreate returns a copy of a commit with its files and its author, and the given message and parents.
func (w *Worktree) recreate(ctx context.Context, c Commit, signs bool) (string, error) {
	const author = "--format=GIT_AUTHOR_NAME=%an%x00GIT_AUTHOR_EMAIL=%ae%x00GIT_AUTHOR_DATE=%aI"
	variables, err := w.Run(ctx, "log", "-1", "--no-show-signature", author, c.ID, "--")
	if err != nil {
		return "", err
	}
	args := []string{"commit-tree", c.ID + "^{tree}"}
	if signs {
		args = append(args, "--gpg-sign")
	}
	for _, parent := range c.Parents {
		args = append(args, "-p", parent)
	}
	return w.WithEnv(git.Paths(variables)...).Pipe(ctx, c.Message+"\n", args...)
}
