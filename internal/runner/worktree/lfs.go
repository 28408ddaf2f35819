package worktree

import "context"

// DownloadLFS stores the files of Git LFS that a merge of a commit would bring, because git in a sandbox can't
// download them. After a failure, such a merge leaves pointers.
func (w *Worktree) DownloadLFS(ctx context.Context, commit string) {
	if !w.set.Confined || !w.set.Repo.HasLFS {
		return
	}
	changed, _ := w.Changed(ctx, "HEAD", commit, "--diff-filter=d")
	paths, _ := w.InLFS(ctx, changed)
	for _, path := range paths {
		// Unlike `git lfs fetch`, the filter downloads only what a checkout would.
		if w.Feed(ctx, nil, "cat-file", "--filters", commit+":"+path) != nil {
			return
		}
	}
}
