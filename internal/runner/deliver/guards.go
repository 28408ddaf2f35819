package deliver

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/runner/agent"
	"github.com/triggerd/triggerd/internal/runner/git"
	"github.com/triggerd/triggerd/internal/runner/worktree"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/secrets"
)

// fileMaxBytes is the size from which GitHub warns about a file.
const fileMaxBytes = 50 << 20

// content is what a push would send.
type content struct {
	finder *secrets.Finder
	// leaks says where each secret is.
	leaks map[string][]string
	// files has the paths of all files outside Git LFS, and large those above fileMaxBytes.
	files, large []string
	lfsObjects   []string
}

// guardContent refuses commits that have what must not be pushed. It returns their objects of Git LFS.
func (r *Round) guardContent(ctx context.Context, commit string, published []string) (lfsObjects []string, err error) {
	names := r.job.Log.Secrets.Names()
	c := content{finder: secrets.NewFinder(names), leaks: make(map[string][]string)}
	if err := r.tree.Objects(ctx, commit, published, func(o git.Object) error { return c.add(o, r.d.repo) }); err != nil {
		return nil, err
	}
	leaks, err := r.newLeaks(ctx, c.leaks, names)
	if err != nil {
		return nil, err
	}
	c.large = slices.DeleteFunc(c.large, func(path string) bool { return r.wasLarge(ctx, path, published) })
	envFiles, _, err := r.tree.Unstaged(ctx)
	if err != nil {
		return nil, err
	}
	for _, path := range c.files {
		if r.tree.IsSetupEnv(path) {
			envFiles = append(envFiles, path)
		}
	}
	misplaced, err := r.tree.InLFS(ctx, c.files)
	broken := r.tree.BrokenSubmodules(ctx)
	refuse := func(f fault, format string, paths []string) error {
		slices.Sort(paths)
		return &refusal{fault: f, reason: fmt.Sprintf(format, r.mask(worktree.List(slices.Compact(paths)))), advice: repairAdvice}
	}
	switch {
	case err != nil:
		return nil, err
	case len(leaks) > 0:
		return nil, refuse(forbidden, "its commits have the value of a secret in %s", leaks)
	case len(envFiles) > 0:
		return nil, refuse(forbidden, "it changes %s, which --setup has created and may have secrets: restore that file, delete it or add it to .gitignore", envFiles)
	case len(misplaced) > 0 && !r.d.repo.HasLFS:
		return nil, fmt.Errorf("the work changes %s: %w", worktree.List(misplaced), git.ErrNoLFS)
	case len(misplaced) > 0:
		return nil, refuse(forbidden, "%s belongs in Git LFS, but was committed without it", misplaced)
	case len(broken) > 0:
		return nil, refuse(forbidden, "the submodule %s is at a commit that its remote lacks", broken)
	case len(c.large) > 0 && r.result.Allowed[largeFile] == "":
		return nil, refuse(largeFile, "its commits have a file above 50 MiB outside Git LFS: %s", c.large)
	}
	return c.lfsObjects, nil
}

// add adds an object, and for a pointer the file that Git LFS has for it.
func (c *content) add(o git.Object, repo *git.Repo) error {
	in := bufio.NewReader(o.Content)
	switch {
	case o.Size == 0:
		return nil
	case o.Type == "tree":
		return c.search(in, "a file's name")
	case o.Type == "commit":
		for line := "header"; len(line) > len("\n"); { // an author's name may be a weak password too
			line, _ = in.ReadString('\n')
		}
		return c.search(in, "a commit message")
	}
	start, _ := in.Peek(git.PointerMaxBytes)
	if id := git.ParsePointer(start); id != "" && o.Size < git.PointerMaxBytes {
		c.lfsObjects = append(c.lfsObjects, id)
		if file, err := os.Open(repo.LFSObject(id)); err == nil { // otherwise its upload fails
			defer func() { _ = file.Close() }()
			return c.search(io.MultiReader(in, file), o.Path)
		}
	} else {
		c.files = append(c.files, o.Path)
	}
	if o.Size > fileMaxBytes {
		c.large = append(c.large, o.Path)
	}
	return c.search(in, o.Path)
}

// search records the secrets that a stream has.
func (c *content) search(in io.Reader, where string) error {
	found, err := c.finder.Find(in)
	for _, value := range found {
		c.leaks[value] = append(c.leaks[value], where)
	}
	return err
}

// wasLarge reports whether a file is above fileMaxBytes in one of some commits.
func (r *Round) wasLarge(ctx context.Context, path string, commits []string) bool {
	return slices.ContainsFunc(commits, func(commit string) bool {
		out, _ := r.tree.Run(ctx, "cat-file", "-s", commit+":"+path) // fails if it is missing
		size, _ := strconv.ParseInt(out, 10, 64)
		return size > fileMaxBytes
	})
}

// guardProtected refuses an agent's own changes to protected paths, unless a person has granted their content.
func (r *Round) guardProtected(ctx context.Context, commit, tip string) error {
	if !r.d.Agent || r.d.Permissions == agent.Allow {
		return nil
	}
	ctx = context.WithoutCancel(ctx)
	parents := strings.Fields(tip)
	if merged := cmp.Or(r.tree.MergeBase(ctx, r.BaseCommit, commit), r.BaseCommit); !r.tree.Contains(ctx, tip, merged) {
		parents = append(parents, merged)
	}
	changed, err := r.tree.Changed(ctx, parents[0], commit)
	if err != nil {
		return err
	}
	refused := &refusal{fault: protectedChange, advice: "Undo your changes to these files, unless a person says otherwise."}
	var paths, diffs []string
	for _, path := range slices.DeleteFunc(changed, func(path string) bool { return !agent.Protected(path) }) {
		diff, err := r.ungrantedChange(ctx, commit, path, parents)
		if err != nil {
			return err
		}
		if diff != "" {
			paths = append(paths, path)
			diffs = append(diffs, diff)
			refused.grants = append(refused.grants, agent.Grant{Path: path, To: r.digest(ctx, commit, path)})
		}
	}
	if len(paths) == 0 {
		return nil
	}
	refused.reason = "it changes protected files: " + worktree.List(paths)
	for i, diff := range diffs {
		if diffs[i] = withoutNames(diff); len(paths) > 1 {
			diffs[i] = paths[i] + "\n" + diffs[i]
		}
	}
	quoted, whole := agent.Quote("The changes:", strings.Join(diffs, "\n"), r.job.Log.Secrets.Values()...)
	refused.detail = quoted
	if !whole || len(quoted) > quotedMaxBytes {
		refused.detail = fmt.Sprintf("The changes can't be shown here in full. To read them, run `git diff %.12s %.12s` in the runner's clone.", parents[0], commit)
	}
	if r.d.Permissions == agent.Deny {
		refused.fault = forbidden
	}
	return refused
}

// namingLine matches the lines of a diff's header that only name the file.
var namingLine = lazyregexp.MustCompile(`(?m)^(diff|index|---|\+\+\+) .*\n`)

// withoutNames returns the diff of one file without those lines.
func withoutNames(diff string) string {
	hunks := strings.Index(diff, "\n@@") + 1
	return namingLine.ReplaceAllString(diff[:hunks], "") + diff[hunks:]
}

// ungrantedChange returns the diff of a file, unless it is granted, or all of it comes from one of some parents.
func (r *Round) ungrantedChange(ctx context.Context, commit, path string, parents []string) (string, error) {
	var published []string
	for _, parent := range parents {
		published = append(published, r.digest(ctx, parent, path))
	}
	if agent.LoadGrants(r.tree.StateDir).Cover(path, r.digest(ctx, commit, path), published) {
		return "", nil
	}
	whole, err := r.tree.Scratch(ctx, commit, parents...)
	if err != nil {
		return "", err
	}
	return r.tree.Run(ctx, "--literal-pathspecs", "diff-tree", "--cc", "--no-commit-id", "--text", "--no-ext-diff", "--no-textconv", whole, "--", path)
}

// digest identifies the content of a path in a commit.
func (r *Round) digest(ctx context.Context, commit, path string) string {
	text, err := r.tree.Run(ctx, "cat-file", "blob", commit+":"+path)
	if err != nil { // it is missing, or a submodule
		text, _ = r.tree.Run(ctx, "rev-parse", "--verify", "--quiet", commit+":"+path)
	}
	return agent.Digest(text)
}
