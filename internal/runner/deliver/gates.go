package deliver

import (
	"cmp"
	"context"
	"fmt"

	"github.com/triggerd/triggerd/internal/runner/job"
)

// gates lists what must hold before a push. The first gate that fails decides: a *refusal gets a remedy,
// errOvertaken starts publishing again, and any other error ends the run.
var gates = []gate{
	// The commits have no secret, and no large or misplaced file.
	{run: (*candidate).checkContent},
	// An agent's commits add no installed packages, caches or very many files, or a person has allowed that.
	{run: (*candidate).checkBulk},
	// The commit passes --check, or a person has allowed its failure.
	{run: (*candidate).checkCommand, applies: (*candidate).hasCheck, slow: true},
	// A person has granted each change to a protected file.
	{run: (*candidate).checkProtected},
	// The base was not rewritten during the check.
	{run: (*candidate).checkBase, applies: (*candidate).hasCheck, slow: true},
	// The run was not stopped, and has no open question.
	{run: (*candidate).checkRun, repeated: true},
	// The pull request is neither merged nor closed.
	{run: (*candidate).checkPull, repeated: true},
	// The agent has read all that trusted people have written.
	{run: (*candidate).checkComments, applies: (*candidate).hasAgent, repeated: true},
	// Origin has the files of Git LFS.
	{run: (*candidate).upload, applies: (*candidate).hasLFS, slow: true},
}

type gate struct {
	// run returns nil if the candidate passes.
	run func(c *candidate, ctx context.Context) error
	// applies is nil if every candidate has to pass the gate.
	applies func(c *candidate) bool
	// slow is set if the gate can take minutes. repeated is set if the gate is cheap, and a person can change its
	// outcome at any time: it runs again after each later gate that is slow.
	slow, repeated bool
}

// candidate is a commit that is about to be pushed, with what the gates have read.
type candidate struct {
	r *Round
	// tip is the commit of the card's branch on origin; "" if origin lacks the branch.
	commit, tip string
	// published has the commits whose history origin has already.
	published  []string
	lfsObjects []string
	// warnings are sentences about faults that don't prevent the push.
	warnings []string
}

// pass runs some gates in order, and returns nil if the candidate passes all.
func (c *candidate) pass(ctx context.Context, list []gate) error {
	var repeated []gate
	for _, g := range list {
		if g.applies != nil && !g.applies(c) {
			continue
		}
		if err := g.run(c, ctx); err != nil {
			return err
		}
		if g.repeated {
			repeated = append(repeated, g)
		} else if g.slow {
			if err := c.pass(ctx, repeated); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c *candidate) hasCheck() bool { return c.r.d.Check != "" }
func (c *candidate) hasAgent() bool { return c.r.d.Agent }
func (c *candidate) hasLFS() bool   { return len(c.lfsObjects) > 0 }

func (c *candidate) checkContent(ctx context.Context) (err error) {
	c.lfsObjects, err = c.r.guardContent(ctx, c.commit, c.published)
	return err
}

func (c *candidate) checkCommand(ctx context.Context) error { return c.r.check(ctx, c.commit) }

func (c *candidate) checkProtected(ctx context.Context) error {
	return c.r.guardProtected(ctx, c.commit, c.tip)
}

// checkBase returns errOvertaken if the base was rewritten. The push's lease covers only the card's branch.
func (c *candidate) checkBase(ctx context.Context) error {
	r := c.r
	if err := r.d.fetch(ctx, r.source, r.base.branch); err != nil {
		return err
	}
	if !r.tree.Contains(ctx, r.d.repo.Resolve(ctx, r.base.ref), r.BaseCommit) {
		return errOvertaken
	}
	return nil
}

func (c *candidate) checkRun(ctx context.Context) error { return c.r.mayPublish(ctx) }

func (c *candidate) checkPull(ctx context.Context) error { return c.r.requireOpenPull(ctx) }

// checkComments returns the work to the agent if a person has commented or edited the card since its last turn.
func (c *candidate) checkComments(ctx context.Context) error {
	j := c.r.job
	unheard, err := j.Run.Unheard(ctx)
	if err != nil {
		return cmp.Or(context.Cause(ctx), fmt.Errorf("read the comments on the card: %w", err))
	}
	if len(unheard) == 0 {
		return nil
	}
	for _, reply := range unheard {
		j.Log.Reply(reply)
	}
	j.Heard = append(j.Heard, unheard...)
	return &refusal{fault: newComment, reason: "a person has written on the card meanwhile", advice: job.PromptOf(unheard)}
}

func (c *candidate) upload(ctx context.Context) error { return c.r.uploadLFS(ctx, c.lfsObjects) }
