// Package follow polls GitHub for a hook that has a token, in the turns that package poll gives it. It
//
//   - imports the issues when the hook is connected,
//   - finds changes that GitHub did not deliver, and
//   - makes the statuses of the hook's project the columns of the board.
package follow

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

const (
	// keptMax is how many repositories and items of projects a replica keeps in memory for the hooks of a
	// tenant. A GitHub Enterprise Server can be anybody's.
	keptMax = 100_000
	// pointGap is the least time between fast polls for each point that an idle poll costs. That makes 900 of
	// the 5,000 points an hour. The periodic full reads cost less than 100.
	pointGap = 4 * time.Second
	// pageGap is the least time between two full reads of a changing project, for each of its pages.
	pageGap = 2 * time.Second
)

// Poller polls GitHub.
type Poller struct {
	Store trigger.Store
	Board *engine.Board
	// Client returns the client for a hook and an owner of repositories. It leaves a part of what
	// GitHub allows to others.
	Client func(ctx context.Context, hook *trigger.Hook, owner string) (*githubapi.Client, error)
	// Gone reports whether a card belonged to an issue that was deleted or transferred.
	Gone func(ctx context.Context, tenantID, cardID string) (bool, error)
	// Trust, if set, looks up the access of the authors of comments.
	Trust trigger.TrustChecker
	// GitHubNow, if set, returns the time on the clock of a hook's GitHub.
	GitHubNow func(hook *trigger.Hook) time.Time
	// Clock, if set, replaces GitHubNow with an estimate that the polls share with others.
	Clock func(hook *trigger.Hook) *provider.Clock
	// Backoff, if set, returns how long a hook's polls have to pause because its rate limit is low.
	Backoff func(hook *trigger.Hook) time.Duration
	// BacklogWait, if set, returns how long the reads that nobody awaits have to pause.
	BacklogWait func(hook *trigger.Hook) time.Duration

	// Tests set these to replace the constants.
	keptMax, skippedMax int
}

// turn is a poll.Turn of a hook on GitHub.
type turn struct {
	*Poller
	*poll.Turn
	*trigger.HookFollow
	*lists
	// settle is how old a change must be to count as missed.
	settle time.Duration
	// quiet is set if conditional requests have shown that no issue has changed.
	quiet bool
	// tenantHooks are the tenant's hooks, once they are needed.
	tenantHooks []trigger.Hook
	failed      map[int64]bool // repositories that GitHub does not show
	silent      int            // how many of them it gave no answer about
	failures    int            // requests about issues that have failed
	whySkipped  string         // the latest of those failures
}

// Poll is GitHub's poll.Poller.
func (f *Poller) Poll(ctx context.Context, given *poll.Turn) error {
	t := &turn{Poller: f, Turn: given, HookFollow: given.Follow, lists: poll.MemoryOf[lists](given), settle: given.Timing.Settle, failed: make(map[int64]bool)}
	if t.Fast {
		t.settle = window.History
	}
	t.FastMin = time.Duration(t.idlePoints()) * pointGap // by the previous turn's lists, for the watcher's budget
	err := t.work(ctx)
	t.FastMin = time.Duration(t.idlePoints()) * pointGap
	if skipped := t.skipped(); skipped != "" {
		t.Problems = append(t.Problems, skipped)
	}
	if err != nil || len(t.Problems) > 0 {
		t.completeAt = time.Time{}
	} else if !t.quiet {
		t.completeAt = t.Began
	}
	if err == nil {
		err = t.compareAll(ctx)
	}
	if err == nil {
		err = t.importClosed(ctx)
	}
	if f.Backoff != nil {
		t.Rest = f.Backoff(t.Hook)
	}
	return err
}

func (t *turn) work(ctx context.Context) error {
	steps := []func(context.Context) error{
		t.readProject, t.listRepositories, t.pollDuringImport, t.importIssues,
		t.compareIssues, t.compareItems, t.compareSkipped, t.compareOpenPulls, t.compareBlockers,
	}
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return err
		}
	}
	if len(t.Problems) > 0 && len(t.failed) >= len(t.repos) {
		t.Outage = true
		return nil // nothing has shown that the token works
	}
	if err := inbound.ReplayFailed(ctx, t.Store, t.Hook); err != nil {
		return &poll.StoreError{Err: err}
	}
	return nil
}

// idlePoints returns what a fast poll that finds nothing costs of GitHub's rate limit.
func (t *turn) idlePoints() int {
	lists := 2 * len(t.repos) // issues and pull requests
	points := (lists+99)/100 + (len(t.cursors)+githubapi.ProbePages-1)/githubapi.ProbePages
	if t.Hook.SyncsBlockers() {
		points++
	}
	return points + t.stampRequests
}

// pollItems reports whether this poll can keep the project's items as they were last read. An error makes
// it report false, so that the full read runs into it and explains it.
func (t *turn) pollItems(ctx context.Context) (keep bool) {
	pages := len(t.cursors)
	age := t.Began.Sub(t.fullAt)
	switch {
	case t.items == nil || !t.ItemsImported || t.after != "" || t.revision != t.Hook.Revision || age >= max(t.Timing.Every, time.Duration(pages)*itemsEvery):
		return false
	case age < time.Duration(pages)*pageGap:
		return true
	}
	c, err := t.client(ctx, t.Hook.Project)
	if err != nil {
		return false
	}
	changed, err := c.ProjectChanged(ctx, t.ProjectID, t.cursors, t.settled(t.itemsAt).Add(-window.GitHubOverlap))
	if changed || err != nil {
		return false
	}
	t.itemsAt = t.Began
	return true
}

// room returns an error if the lists of the tenant's hooks are too long together.
func (t *turn) room() error {
	if limit := cmp.Or(t.keptMax, keptMax); t.TenantMemory() > limit {
		return fmt.Errorf("the tenant's connections follow more than %d repositories and project items, which is the limit: remove some", limit)
	}
	return nil
}

// client returns the client for a repository, OWNER/NAME, or for an owner.
func (t *turn) client(ctx context.Context, of string) (*githubapi.Client, error) {
	c, err := t.Client(ctx, t.Hook, ownerOf(of))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", ownerOf(of), err)
	}
	return c, nil
}

// disabled reports whether a repository has no issues at all.
func disabled(err error) bool {
	var failed *trigger.LaunchError
	return errors.As(err, &failed) && failed.Status == http.StatusGone
}

// gone reports whether the issue that was requested is deleted or transferred.
func gone(err error) bool {
	failed, ok := errors.AsType[*trigger.LaunchError](err)
	return ok && (failed.Status == http.StatusNotFound || failed.Status == http.StatusGone || failed.Status == http.StatusMovedPermanently)
}

// unanswered reports whether GitHub gave no answer, perhaps because of what it was asked for.
func unanswered(ctx context.Context, err error) bool {
	var failed *trigger.LaunchError
	return ctx.Err() == nil && errors.As(err, &failed) && !failed.Busy && (!failed.Permanent || failed.Status == 0)
}

// isPartial reports whether an answer of GitHub concerns only what was asked for, so that the rest can go
// on.
func isPartial(err error) bool {
	var failed *trigger.LaunchError
	var project *projectError
	return errors.As(err, &project) || errors.As(err, &failed) && failed.Permanent && !failed.Busy && failed.Status != http.StatusUnauthorized
}

// projectError says what a person has to mend about the hook's project.
type projectError struct{ text string }

func (e *projectError) Error() string { return e.text }
