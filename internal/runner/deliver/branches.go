package deliver

import (
	"context"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/runner/worktree"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// A card's branches are named triggerd/BOT/CARD-HASH, or have another prefix. The hash is the same for all bots. Each
// pull request has a series of branches, one for each bot; from the second series on, its number follows the hash.
var branchName = lazyregexp.MustCompile(`^[\w./@+-]+/[a-z0-9-]+?(-[0-9a-f]{12})(?:-(\d{1,6}))?$`)

// seriesOf returns the number of a branch's series; 0 if it is no branch of the card.
func (r *Round) seriesOf(branch string) int {
	parts := branchName.FindStringSubmatch(branch)
	if parts == nil || parts[1] != r.tree.Suffix {
		return 0
	}
	n, _ := strconv.Atoi(parts[2])
	return max(n, 1)
}

// checkout says which code a round works on.
type checkout struct {
	// branch is the bot's own, and takesIn the ref of the card's branch, if there is one.
	branch, takesIn string
	// follows is set if that is another bot's local branch.
	follows string
}

func (r *Round) pullBranch() string { return r.pull.BranchIn(r.d.account.Repository) }

// findNamedPull reads the pull request that the launch names: the one that a run has reported, or else the
// card itself. It ignores one from a fork, and a reported one that is not from a branch of the card.
func (r *Round) findNamedPull(ctx context.Context) (err error) {
	repository, number := provider.ParsePull(r.card.PullRequest)
	if r.forge() != nil && number != 0 && strings.EqualFold(repository, r.repository) {
		if r.pull, err = r.forge().Get(ctx, r.repository, number); err != nil || (r.pull != nil && r.seriesOf(r.pullBranch()) > 0) {
			return err
		}
		r.pull = nil
	}
	if r.card.External == nil || !r.card.External.PullRequest {
		return nil
	}
	if r.cardIsOnForge() {
		if r.pull, err = r.forge().Get(ctx, r.repository, r.card.External.Number); err != nil {
			return err
		}
	}
	if r.pull == nil || slices.Contains([]string{"", r.base.branch, r.base.defaultBranch}, r.pullBranch()) {
		r.pull = nil
		r.note("The worktree does not have the commits of this pull request: only --pull-request checks one out, and only from a branch of origin other than the base.")
	}
	return nil
}

// cardIsOnForge reports whether the card is an issue or a pull request of the repository on the forge.
func (r *Round) cardIsOnForge() bool {
	issue := r.card.External
	return r.forge() != nil && issue != nil && issue.Key == "" && (r.forge().Has(issue.URL) || issue.URL == "")
}

// chooseBranch chooses the branch, the target and the pull request. With keep, it starts no new series.
func (r *Round) chooseBranch(ctx context.Context, keep bool) (checkout, error) {
	local, pushed, err := r.branches(ctx)
	if err != nil {
		return checkout{}, err
	}
	series := r.currentSeries(slices.Concat(local, pushed))
	others := func(branch string) bool { return r.seriesOf(branch) != series }
	local = slices.DeleteFunc(local, others)
	pushed = slices.DeleteFunc(pushed, others)
	p := checkout{branch: r.ownBranch(series, slices.Concat(local, pushed))}
	r.target = p.branch
	switch {
	case r.pull != nil:
		r.target = r.pullBranch()
	case len(pushed) > 0 && !slices.Contains(pushed, p.branch):
		r.target = pushed[0]
	}
	if ref := trackingRef(r.d.origin, r.target); r.d.repo.Resolve(ctx, ref) != "" {
		p.takesIn = ref
	}
	// A branch that origin lacks may have been deleted there after a merge.
	mayBeDeleted := slices.Contains(local, p.branch) && (r.tree.IsNew() || r.tree.State.Shared != "")
	if r.pull == nil && (p.takesIn != "" || mayBeDeleted) {
		if err := r.findPull(ctx); err != nil {
			return p, err
		}
	}
	ended := r.pull.Ended() || (r.pull == nil && r.merged(ctx, p))
	switch {
	case ended && !keep:
		r.leavePull()
		r.target = r.ownBranch(series+1, nil)
		return checkout{branch: r.target}, nil
	case p.takesIn == "":
		if p.follows = r.followed(ctx, p.branch, series, local); p.follows != "" {
			p.takesIn = "refs/heads/" + p.follows
		}
	}
	return p, nil
}

// leavePull forgets an ended pull request. The agent's conversation remembers its work, so the prompt says so.
func (r *Round) leavePull() {
	if r.pull != nil {
		r.note("The pull request %s was %s, so this run is on a new branch from the base.", r.pull.URL, howEnded(r.pull))
	}
	r.pull = nil
}

// branchRoots returns how the names of the card's branches may begin. They may be from before --branch-prefix.
func (r *Round) branchRoots() []string {
	roots := []string{worktree.DefaultBranchRoot, r.d.BranchPrefix}
	for _, branch := range []string{r.tree.Branch, r.card.Branch} {
		if r.seriesOf(branch) > 0 && !strings.Contains(branch, "..") {
			roots = append(roots, path.Dir(branch))
		}
	}
	slices.Sort(roots)
	var shortest []string
	for _, root := range roots {
		covers := func(other string) bool {
			return strings.HasPrefix(root, other) && !strings.Contains(root[len(other):], "/")
		}
		if !slices.ContainsFunc(shortest, covers) {
			shortest = append(shortest, root)
		}
	}
	return shortest
}

// branches returns the card's branches here and on origin.
func (r *Round) branches(ctx context.Context) (local, pushed []string, err error) {
	args := []string{"for-each-ref", "--format=%(refname)"}
	for _, root := range r.branchRoots() {
		pattern := root + "*/*" + r.tree.Suffix + "*"
		args = append(args, "refs/heads/"+pattern, trackingRef(r.d.origin, pattern))
	}
	refs, err := r.d.repo.Run(ctx, args...)
	for ref := range strings.FieldsSeq(refs) {
		if branch, ok := strings.CutPrefix(ref, "refs/heads/"); ok {
			local = append(local, branch)
		} else {
			pushed = append(pushed, strings.TrimPrefix(ref, trackingRef(r.d.origin, "")))
		}
	}
	return local, pushed, err
}

// currentSeries returns the series of an open pull request, or else the latest. It forgets an ended pull
// request of an earlier one.
func (r *Round) currentSeries(branches []string) int {
	latest := max(1, r.seriesOf(r.card.Branch))
	for _, branch := range branches {
		latest = max(latest, r.seriesOf(branch))
	}
	if r.pull == nil {
		return latest
	}
	series := max(1, r.seriesOf(r.pullBranch()))
	if r.pull.Ended() && series < latest {
		r.leavePull()
		return latest
	}
	return series
}

// ownBranch returns the bot's branch in a series. An existing one keeps the name that the card had then.
func (r *Round) ownBranch(series int, existing []string) string {
	if slices.Contains(existing, r.tree.State.Branch) {
		return r.tree.State.Branch
	}
	for _, branch := range existing {
		if r.d.Set.Owns(branch) {
			return branch
		}
	}
	first := r.d.Set.BranchPrefix + filepath.Base(r.tree.Dir)
	if series == 1 {
		return first
	}
	return fmt.Sprintf("%s-%d", first, series)
}

// findPull reads the target's pull request, if there is a forge.
func (r *Round) findPull(ctx context.Context) error {
	var pull *provider.Pull
	var err error
	if r.pull != nil {
		pull, err = r.forge().Get(ctx, r.repository, r.pull.Number)
	} else if r.forge() != nil {
		pull, err = r.forge().Find(ctx, r.repository, r.head())
	}
	if err != nil {
		return fmt.Errorf("read the card's pull request: %w", err)
	}
	r.pull = pull
	return nil
}

func (r *Round) head() provider.Head {
	return provider.Head{Repository: r.d.account.Repository, Branch: r.target}
}

// merged reports whether the base has all changes of the card's branch. Without a pull request, that is the
// only sign of a merge.
func (r *Round) merged(ctx context.Context, p checkout) bool {
	repo := r.d.repo
	tip := p.takesIn
	if tip == "" {
		if tip = repo.Resolve(ctx, "refs/heads/"+p.branch); tip == "" || tip == r.tree.State.Start || r.tree.State.Preparing {
			return false
		}
	}
	if repo.Contains(ctx, r.BaseCommit, tip) {
		return true
	}
	tree, err := repo.Run(ctx, "merge-tree", "--write-tree", r.BaseCommit, tip) // for a squash; fails before git 2.38
	return err == nil && repo.Succeeds(ctx, "diff-tree", "--quiet", r.BaseCommit, tree, "--")
}

// followed returns the other bot's unpushed branch that a branch takes in; "" if there is none. The first bot
// with commits follows nobody.
func (r *Round) followed(ctx context.Context, branch string, series int, local []string) string {
	other := r.card.Branch
	if other == branch || r.seriesOf(other) != series {
		other = ""
	}
	switch known := r.tree.State.Follows; {
	case slices.Contains(local, branch) && !r.d.repo.Contains(ctx, r.BaseCommit, "refs/heads/"+branch), other == "":
		other = known
	case !slices.Contains(local, other):
		r.note("The worktree does not have the commits of %s, because that branch was not pushed.", other)
		other = known
	}
	if !slices.Contains(local, other) {
		return ""
	}
	return other
}
