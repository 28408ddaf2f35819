package inbound

import (
	"cmp"
	"context"
	"errors"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// deniedLocksMax limits trigger.HookLocks.Denied.
const deniedLocksMax = 10

// planLockChecks adds a task for each repository that finds out whether the token can lock there.
func (c *Comparison) planLockChecks(p *pass) {
	if c.Locks == nil {
		return
	}
	for _, repo := range c.Source.Repositories() {
		step := func(ctx context.Context, c *Comparison) (bool, error) { return true, c.checkLocks(ctx, p, repo) }
		p.tasks = append(p.tasks, &passTask{name: "the permissions in " + repo, repo: repo, step: step})
	}
}

// checkLocks leaves out a repository that can't be read: only warnings need the result, and polls report the error.
func (c *Comparison) checkLocks(ctx context.Context, p *pass, repo string) error {
	allowed, err := c.Locks.MayLock(ctx, repo)
	switch {
	case errors.Is(err, provider.ErrNoLocks):
		p.locks = &trigger.HookLocks{Unsupported: true}
	case provider.EndsPoll(ctx, err):
		return err
	case err == nil:
		p.locks = cmp.Or(p.locks, &trigger.HookLocks{})
		if !allowed && len(p.locks.Denied) < deniedLocksMax {
			p.locks.Denied = append(p.locks.Denied, repo)
		}
	}
	return nil
}
