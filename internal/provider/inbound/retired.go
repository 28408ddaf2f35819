package inbound

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/triggerd/triggerd/internal/model/retired"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// marksPerStep is how many cards one step marks.
	marksPerStep = 100
	// retiredMax is how many retired repositories are stored for the status.
	retiredMax = 100
)

// retirement is the task that finds out whether a repository is archived or deleted, and marks its cards accordingly.
type retirement struct {
	pass    *pass
	repo    string
	cardIDs []string // those that are left
	// missing is set once the tracker has responded with 404, and known once pass.retired has the result.
	missing, known bool
}

// planRetirements adds a task for each repository, except those that another hook of the board may follow.
func (c *Comparison) planRetirements(ctx context.Context, p *pass, cardIDs map[string][]string) error {
	hooks, err := c.Store.Hooks().List(ctx, c.Hook.TenantID)
	if err != nil {
		return err
	}
	p.retired = make(map[string]string)
	p.missing = make(map[string][]string)
	for _, repo := range slices.Sorted(maps.Keys(cardIDs)) {
		owns := func(h trigger.Hook) bool { return h.BoardID == c.Hook.BoardID && h.Owns(repo) }
		if !c.Hook.Owns(repo) && slices.ContainsFunc(hooks, owns) {
			continue
		}
		for _, note := range c.Progress.state.Comparison.Retired {
			if note.Repository == repo {
				p.retired[repo] = note.Text
			}
		}
		p.tasks = append(p.tasks, (&retirement{pass: p, repo: repo, cardIDs: cardIDs[repo]}).task())
	}
	return nil
}

// recheck asks again for a repository that counts as deleted. Call it when a request there succeeds.
func (p *pass) recheck(repo string) {
	if cardIDs := p.missing[repo]; cardIDs != nil {
		delete(p.missing, repo)
		p.tasks = append(p.tasks, (&retirement{pass: p, repo: repo, cardIDs: cardIDs}).task())
	}
}

func (r *retirement) task() *passTask { return &passTask{name: r.repo, repo: r.repo, step: r.step} }

func (r *retirement) step(ctx context.Context, c *Comparison) (done bool, _ error) {
	if !r.known {
		err := r.ask(ctx, c)
		return !r.known, err
	}
	some := r.cardIDs[:min(len(r.cardIDs), marksPerStep)]
	cards, err := c.liveCards(ctx, some)
	if err != nil {
		return false, err
	}
	on := r.pass.retired[r.repo] != ""
	for id, card := range cards {
		if retired.Is(card) == on {
			continue
		}
		if _, err := c.Board.Change(ctx, c.Hook.TenantID, id, retired.Mark(on)); err != nil && !errors.As(err, new(*tracker.FieldError)) {
			return false, err
		}
	}
	r.cardIDs = r.cardIDs[len(some):]
	return len(r.cardIDs) == 0, nil
}

// ask reads the repository's state. A deletion takes two proofs, as that of an issue does.
func (r *retirement) ask(ctx context.Context, c *Comparison) error {
	archived, err := c.Source.Archived(ctx, r.repo)
	failure, failed := errors.AsType[*trigger.LaunchError](err)
	missing := failed && failure.Status == http.StatusNotFound
	skipped := fmt.Sprintf("so sweeps and timers skip its unfinished cards (%d)", len(r.cardIDs))
	switch {
	case missing && !r.missing:
		r.missing = true
		again := r.task()
		again.retryAt = c.Store.Now().Add(proofsApart)
		r.pass.tasks = append(r.pass.tasks, again)
		return nil
	case missing:
		r.pass.missing[r.repo] = r.cardIDs
		r.pass.retired[r.repo] = "it was deleted or the token can't see it, " + skipped + ": check the token's access, or delete the cards"
	case failed && failure.Permanent && !provider.EndsPoll(ctx, err): // polls report that, if the hook follows the repository
		return nil
	case err != nil:
		return err
	case archived:
		r.pass.retired[r.repo] = "it is archived, " + skipped + ": unarchive it, or delete the cards"
	default:
		delete(r.pass.retired, r.repo)
	}
	r.known = true
	return nil
}

// retiredNotes returns the next trigger.HookComparison.Retired.
func (p *pass) retiredNotes() (notes []trigger.HookNote) {
	for _, repo := range slices.Sorted(maps.Keys(p.retired)) {
		notes = append(notes, trigger.HookNote{Repository: repo, Text: p.retired[repo]})
	}
	return notes[:min(len(notes), retiredMax)]
}

// RepositoryError marks the error of a note that is about a whole repository, and so is a problem of its own.
type RepositoryError struct{ Err error }

func (e *RepositoryError) Error() string { return e.Err.Error() }

func (e *RepositoryError) Unwrap() error { return e.Err }
