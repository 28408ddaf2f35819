package deliver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/model/runlog"
	"github.com/triggerd/triggerd/internal/runner/git"
)

// errOvertaken means that the branch has changed on origin since the runner fetched it.
var errOvertaken = errors.New("somebody else has changed the branch meanwhile")

// lfsBatch is how many objects one command uploads.
const lfsBatch = 500

// vetAndPush pushes the branch if it passes the gates. tip is its commit on origin, if it has one.
func (r *Round) vetAndPush(ctx context.Context, tip string, rewrites bool) error {
	if r.target == r.base.branch || r.target == r.base.defaultBranch {
		return fmt.Errorf("the card's branch %s is the base, to which the runner never pushes", r.target)
	}
	published := strings.Fields(tip + " " + r.BaseCommit)
	if err := r.tree.Sign(ctx, r.d.SignOff, published...); err != nil {
		return fmt.Errorf("sign the commits: %w", err)
	}
	commit := r.tree.Resolve(ctx, "HEAD")
	keepsTip := tip == "" || rewrites || r.tree.Contains(ctx, commit, tip)
	if commit == "" || !keepsTip { // an empty source would delete the branch
		return cmp.Or(context.Cause(ctx), fmt.Errorf("the branch in %s lacks the commits of %s", r.tree.Dir, r.target))
	}
	c := candidate{r: r, commit: commit, tip: tip, published: published}
	if err := c.pass(ctx, gates); err != nil {
		return err
	}
	if err := r.updateTitle(ctx); err != nil { // the checks that the push starts have to see it
		return err
	}
	r.state.warned(c.warnings)
	return r.push(ctx, commit, tip)
}

// uploadLFS uploads objects of Git LFS. It runs in the user's checkout, so no .lfsconfig of the agent applies.
func (r *Round) uploadLFS(ctx context.Context, ids []string) error {
	if !r.d.repo.HasLFS {
		return fmt.Errorf("the work has pointers to large files: %w", git.ErrNoLFS)
	}
	for batch := range slices.Chunk(ids, lfsBatch) {
		args := append([]string{"lfs", "push", "--object-id", r.d.origin.Name}, batch...)
		_, err := r.d.repo.Run(ctx, args...)
		if err != nil && r.d.isOnForge(r.d.origin) {
			_, err = r.d.withTokenHelper(r.d.repo.Tree).Run(ctx, args...)
		}
		if err != nil {
			return fmt.Errorf("nothing was pushed, because the files of Git LFS could not be uploaded: %w", err)
		}
	}
	return nil
}

// push moves origin's branch from tip to a commit. The lease also protects a branch that a person has just reset
// to an earlier commit, which git would fast-forward.
func (r *Round) push(ctx context.Context, commit, tip string) error {
	before := r.record.Before
	if err := r.state.pushing(commit, tip); err != nil {
		return err
	}
	ref := "refs/heads/" + r.target
	out, err := r.d.remotely(ctx, r.d.origin, "push", "--porcelain", "--no-follow-tags", "--no-recurse-submodules",
		"--force-with-lease="+ref+":"+tip, r.d.origin.Name, commit+":"+ref)
	if err != nil {
		r.job.Log.Text(runlog.Failed, "The push\n"+err.Error())
		err = r.pushError(out, err, tip == "")
		if strings.Contains(out, "[remote rejected]") {
			return cmp.Or(r.state.pushRejected(before), err)
		}
		return err
	}
	r.job.Log.Note(fmt.Sprintf("Pushed %.8s to %s.", commit, r.target))
	return r.state.pushed()
}
