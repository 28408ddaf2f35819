package inbound

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/tracker"
)

const (
	// listPagesMax ends a list that a server continues for ever.
	listPagesMax = 5000
	// hiddenMax is after how many hidden issues a repository's look-ups end, because the token may see none.
	hiddenMax = 50
)

// repair is the task that lists a repository's open issues, and then looks up the issues that the list lacks.
type repair struct {
	pass *pass
	repo string
	// page is the next page, until listed is set.
	page   string
	pages  int
	listed bool
	// missing has the ids of the unfinished cards whose issues have not been seen yet.
	missing []string
	hidden  int
	// cardless has the listed issues that have no card.
	cardless []Snapshot
}

func (r *repair) step(ctx context.Context, c *Comparison) (done bool, err error) {
	if r.listed {
		err = r.lookUpNext(ctx, c)
	} else {
		err = r.readPage(ctx, c)
	}
	if errors.Is(err, ErrNotFollowed) {
		return true, nil
	}
	return r.listed && (len(r.missing) == 0 || r.hidden == hiddenMax), err
}

func (r *repair) readPage(ctx context.Context, c *Comparison) error {
	var next string
	r.cardless = nil
	seen := make(map[string]bool)
	err := r.apply(ctx, c, func() (page []Snapshot, err error) {
		page, next, err = c.Source.OpenIssues(ctx, r.repo, r.page)
		if len(seen) == 0 { // only the first reading is compared
			for _, s := range page {
				seen[s.CardID] = true
			}
		}
		return page, err
	})
	if err != nil {
		return err
	}
	if err := r.planRestores(ctx, c); err != nil {
		return err
	}
	r.missing = slices.DeleteFunc(r.missing, func(id string) bool { return seen[id] })
	r.page = next
	r.pages++
	r.listed = next == "" || r.pages == listPagesMax
	return nil
}

// planRestores adds a task for each issue of the page whose card triggerd has removed.
func (r *repair) planRestores(ctx context.Context, c *Comparison) error {
	for _, s := range r.cardless {
		gone, err := c.Gone(ctx, c.Hook.TenantID, s.CardID)
		if err != nil {
			return err
		}
		if gone {
			card := &tracker.Card{TenantID: c.Hook.TenantID, ID: s.CardID, External: &s.Change.Issue.External}
			step := func(ctx context.Context, c *Comparison) (bool, error) { return true, c.restore(ctx, card) }
			r.pass.tasks = append(r.pass.tasks, &passTask{name: card.Name(), repo: r.repo, step: step})
		}
	}
	return nil
}

// lookUpNext asks for the next missing issue. Its absence from the list proves nothing.
func (r *repair) lookUpNext(ctx context.Context, c *Comparison) error {
	id := r.missing[0]
	cards, err := c.liveCards(ctx, []string{id})
	card := cards[id]
	if card != nil && (mirror.IsOpen(card) || mirror.LacksClosing(card)) {
		err = r.apply(ctx, c, func() ([]Snapshot, error) {
			snapshot, err := c.Source.Locate(ctx, card)
			return []Snapshot{snapshot}, err
		})
	}
	r.missing = r.missing[1:]
	if errors.Is(err, provider.ErrIssueHidden) {
		r.hidden++
		r.pass.hidden = append(r.pass.hidden, id)
		return nil
	}
	if errors.Is(err, provider.ErrIssueGone) {
		err = r.remove(ctx, c, card)
	} else if err == nil {
		err = c.forget(ctx, c.Hook.TenantID, missingPrefix+id)
	}
	if err != nil {
		r.missing = append(r.missing, id)
	}
	return err
}

// remove removes a card, or adds the task that seeks the second proof.
func (r *repair) remove(ctx context.Context, c *Comparison, card *tracker.Card) error {
	wait, err := RemoveIfProven(ctx, &c.Cards, c.Hook, card, r.pass.id)
	if err == nil && wait > 0 {
		again := &repair{pass: r.pass, repo: r.repo, listed: true, missing: []string{card.ID}}
		r.pass.tasks = append(r.pass.tasks, &passTask{name: card.Name(), repo: r.repo, step: again.step, retryAt: c.Store.Now().Add(wait)})
	}
	return err
}

// apply repairs the cards of the issues that read returns. If any differs, it reads them again first: a tracker can
// return a person's new label with the issue's previous time, and that change must be left to a poll.
func (r *repair) apply(ctx context.Context, c *Comparison, read func() ([]Snapshot, error)) error {
	snapshots, err := read()
	if err != nil {
		return err
	}
	differing, err := r.differing(ctx, c, snapshots)
	if len(differing) == 0 {
		return err
	}
	if snapshots, err = read(); err != nil {
		return err
	}
	for _, again := range snapshots {
		first, differs := differing[again.CardID]
		if !differs || again.Change == nil || !again.Change.Issue.UpdatedAt.Equal(first.Change.Issue.UpdatedAt) {
			continue
		}
		if err := r.write(ctx, c, first); err != nil && !errors.As(err, new(*tracker.FieldError)) {
			return err
		}
	}
	_, _ = c.Board.Relay.CardMany(ctx, c.Hook.TenantID, slices.Sorted(maps.Keys(differing))) // after an error, the sweeper relays the events
	return nil
}

// differing returns the snapshots that would change their cards, by card id, counts the labels of all, and
// collects those without a card.
func (r *repair) differing(ctx context.Context, c *Comparison, snapshots []Snapshot) (map[string]Snapshot, error) {
	ids := make([]string, len(snapshots))
	for i, s := range snapshots {
		ids[i] = s.CardID
	}
	cards, err := c.liveCards(ctx, ids)
	if err != nil {
		return nil, err
	}
	differing := make(map[string]Snapshot)
	for _, s := range snapshots {
		card := cards[s.CardID]
		if s.Change == nil {
			continue
		}
		if card == nil {
			r.cardless = append(r.cardless, s)
			continue
		}
		r.pass.labels.count(card, &s.Change.Issue)
		if next, _, _ := mirror.Repair(c.Mapping, s.Change, s.PolledUntil)(card, c.Store.Now()); next != nil {
			differing[s.CardID] = s
		}
	}
	return differing, nil
}

func (r *repair) write(ctx context.Context, c *Comparison, s Snapshot) error {
	_, err := c.Board.Change(ctx, c.Hook.TenantID, s.CardID, func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		next, event, err := c.guardLabels(ctx, c.Hook.ID, mirror.Repair(c.Mapping, s.Change, s.PolledUntil))(card, now)
		if event != nil {
			event.Bulk = r.pass.id
		}
		return next, event, err
	})
	return err
}
