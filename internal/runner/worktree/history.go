package worktree

import (
	"context"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/runner/git"
)

// BotTrailer names the bot in each commit that the runner creates.
const BotTrailer = "Triggerd-Bot"

// Commit is a commit that is not shared yet.
type Commit struct {
	ID, Message string
	Parents     []string
}

// ByAgent reports whether the agent has written the commit's message.
func (c Commit) ByAgent() bool {
	byRunner := strings.Contains(c.Message, "\n"+BotTrailer+": ") || c.Message == unfinishedWork
	return len(c.Parents) == 1 && !byRunner
}

// History says which part of the worktree is its own work.
type History struct {
	// Head is the branch's commit, and Merging has the further parents of the next one.
	Head    string
	Merging []string
	// Tip is the commit of the ref that the branch takes in; "" if there is none.
	Tip string
	// Floor has the commits that are not its work: the shared one, and those that it has merged. They are the
	// parents of a commit that has all of the work.
	Floor []string
	// Base is the newest commit of the base that the work has.
	Base string
	// Commits are those above Floor, oldest first.
	Commits []Commit
	// Rewritten is set if the agent has amended, rebased or dropped a commit of Floor.
	Rewritten bool
}

// Observe returns the worktree's history, given the base and the ref that its branch takes in, if there is one.
func (w *Worktree) Observe(ctx context.Context, base, takesIn string) (h History, err error) {
	h.Head = w.Resolve(ctx, "HEAD")
	h.Tip = w.Resolve(ctx, takesIn)
	w.State.Shared = w.Resolve(ctx, w.State.Shared)
	if h.Tip != "" {
		w.findShared(ctx, takesIn)
	}
	h.Merging = slices.DeleteFunc(w.mergeHeads(), func(commit string) bool { return w.Contains(ctx, h.Head, commit) })
	heads := append([]string{h.Head}, h.Merging...)
	h.Base = w.MergeBase(ctx, base, heads...)
	floor := []string{w.Resolve(ctx, w.State.Settled), w.Resolve(ctx, w.State.Shared)}
	h.Rewritten = slices.ContainsFunc(floor, func(commit string) bool { return commit != "" && !w.Includes(ctx, h, commit) })
	if w.Includes(ctx, h, w.State.Start) {
		floor = append(floor, w.State.Start)
	}
	if h.Tip != "" {
		floor = append(floor, w.MergeBase(ctx, h.Tip, heads...))
	}
	if m := w.State.Merge; m != nil && w.Includes(ctx, h, m.Theirs) {
		floor = append(floor, m.Theirs)
	}
	if h.Floor, err = w.independent(ctx, append(floor, h.Base)...); err != nil || h.Floor[0] == h.Head {
		return h, err
	}
	h.Commits, err = w.Log(ctx, h.Head, h.Floor...)
	return h, err
}

// Includes reports whether the next commit will have another among its ancestors.
func (w *Worktree) Includes(ctx context.Context, h History, commit string) bool {
	has := func(head string) bool { return w.Contains(ctx, head, commit) }
	return has(h.Head) || slices.ContainsFunc(h.Merging, has)
}

// Log returns the commits of head that some others lack, oldest first.
func (w *Worktree) Log(ctx context.Context, head string, others ...string) (commits []Commit, err error) {
	args := []string{"log", "-z", "--no-show-signature", "--topo-order", "--reverse", "--format=%H%x20%P%n%B", head, "--not"}
	out, err := w.Run(ctx, slices.Concat(args, others, []string{"--"})...)
	for _, entry := range git.Paths(out) {
		header, message, _ := strings.Cut(entry, "\n")
		ids := strings.Fields(header)
		commits = append(commits, Commit{ID: ids[0], Parents: ids[1:], Message: strings.TrimSpace(message)})
	}
	return commits, err
}

// Differs reports whether the worktree's files differ from those of a commit. It stages them.
func (w *Worktree) Differs(ctx context.Context, commit string) (bool, error) {
	files, err := w.stage(ctx)
	if err != nil {
		return false, err
	}
	changed, err := w.Changed(ctx, commit, files)
	return len(changed) > 0, err
}

// findShared corrects State.Shared from the log of the ref that the branch takes in. State misses a push
// just before a crash, one by the agent, and all of those before the worktree was recreated.
func (w *Worktree) findShared(ctx context.Context, ref string) {
	found, _ := w.Run(ctx, "merge-base", "--fork-point", ref, "HEAD") // fails if there is none
	if found != "" && !w.Contains(ctx, w.State.Shared, found) {
		w.State.Shared = found
	}
}
