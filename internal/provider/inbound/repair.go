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
	"github.com/triggerd/triggerd/pkg/trigger"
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
	r.missing = slices.DeleteFunc(r.missing, func(id string) bool { return seen[id] })
	r.page = next
	r.pages++
	r.listed = next == "" || r.pages == listPagesMax
	return nil
}

// lookUpNext asks for the next missing issue. Its absence from the list proves nothing.
func (r *repair) lookUpNext(ctx context.Context, c *Comparison) error {
	id := r.missing[0]
	cards, err := c.liveCards(ctx, []string{id})
	if card := cards[id]; card != nil && mirror.IsOpen(card) {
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
		err = c.Remove(ctx, c.Hook, id, r.pass.id)
	}
	if err != nil {
		r.missing = append(r.missing, id)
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

// differing returns the snapshots that would change their cards, by card id, and counts the labels of all.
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
		if card == nil || s.Change == nil {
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
		next, event, err := mirror.Repair(c.Mapping, s.Change, s.PolledUntil)(card, now)
		if event != nil {
			event.Bulk = r.pass.id
		}
		return next, event, err
	})
	return err
}

// Remove deletes a card after provider.ErrIssueGone, as the issue's webhook would have. bulk may be empty.
func (c *Cards) Remove(ctx context.Context, hook *trigger.Hook, cardID, bulk string) error {
	if err := c.Remember(ctx, hook.TenantID, gonePrefix+cardID, ""); err != nil {
		return err
	}
	_, err := c.Board.Edit(ctx, hook.TenantID, cardID, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card == nil || card.BoardID != hook.BoardID {
			return nil, nil, nil
		}
		card.Deleted = true
		return card, &tracker.BoardEvent{Kind: tracker.KindDeleted, Actor: mirror.Importer(hook.ID), FromColumn: card.ColumnID, Bulk: bulk}, nil
	})
	return err
}
