package follow

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
)

// compareItems looks for items of the project whose status the card does not have, and for issues that
// were put on the project and have no card.
func (t *turn) compareItems(ctx context.Context) error {
	if t.items == nil {
		return nil
	}
	settled := t.settled(t.itemsAt)
	for len(t.unchecked) > 0 {
		// They are sorted by repository, and one request is about one repository.
		some := t.unchecked[:min(githubapi.RecentMax, len(t.unchecked))]
		if i := slices.IndexFunc(some, func(item *githubapi.Item) bool { return item.RepositoryID != some[0].RepositoryID }); i >= 0 {
			some = some[:i]
		}
		var asked bool
		if r := t.repository(some[0].RepositoryID); r != nil {
			var err error
			if asked, err = t.compareSome(ctx, r, some, settled); err != nil && !t.leave(ctx, r, err) {
				return err
			}
		}
		t.unchecked = t.unchecked[len(some):]
		if asked {
			if err := t.Pause(ctx); err != nil {
				return err
			}
		}
	}
	if err := t.noteElsewhere(ctx); err != nil {
		return err
	}
	if len(t.unreadable) > 0 {
		t.Problems = append(t.Problems, "GitHub returns errors for the status of "+listed(t.unreadable)+": other moves continue, and this will be retried")
		t.fullAt = time.Time{}
		return nil // ItemsSeenAt stays, so that their moves still count
	}
	for id := range t.items {
		if t.failed[id] {
			t.fullAt = time.Time{}
			return nil // the next look reads and compares them
		}
	}
	if settled.After(t.ItemsSeenAt) { // the second list has what the first one may lack
		t.ItemsImported = true
	}
	if t.settle < window.GitHubOverlap { // too short a wait for the list, so the same moves are compared again
		settled = second(t.fullAt.Add(-window.ProjectList))
	}
	if settled.After(t.ItemsSeenAt) {
		t.ItemsSeenAt = settled
	}
	return nil
}

// compareSome compares items of one repository whose status was last changed up to a time. It
// reports whether it had to ask GitHub.
func (t *turn) compareSome(ctx context.Context, r *repository, items []*githubapi.Item, to time.Time) (asked bool, err error) {
	var found []*githubsync.Found
	for _, item := range items {
		if !item.StatusAt.After(to) {
			found = append(found, &githubsync.Found{Repository: r.Repository, Item: item, At: t.itemsAt, Since: t.since(r.ID, item.Number, t.ItemsSeenAt), InferMove: true})
		}
	}
	cards, err := t.cardsOf(ctx, found)
	if err != nil {
		return asked, err
	}
	var gaps []*githubsync.Found
	for _, f := range found {
		card := cards[f.CardID(t.Hook.TenantID)]
		if live(card) != nil {
			t.countElsewhere(card)
			if githubsync.Behind(t.mapping(r, f), card, f) {
				gaps = append(gaps, f)
			}
			continue
		}
		if t.ItemsImported && !f.Item.UpdatedAt.After(t.ItemsSeenAt) {
			continue // somebody has deleted the card, or no card can have what the issue has
		}
		c, err := t.client(ctx, r.FullName)
		if err != nil {
			return asked, err
		}
		f.At, asked = t.Store.Now(), true
		issue, err := githubapi.Issue[githubsync.Issue](ctx, c, r.FullName, f.Item.Number)
		switch {
		case gone(err):
			continue
		case err != nil:
			if err := t.skip(ctx, "the issue", err, f); err != nil {
				return asked, err
			}
			continue
		}
		f.Issue = &issue
		gaps = append(gaps, f)
	}
	if len(gaps) == 0 {
		return asked, nil
	}
	return true, t.catchUp(ctx, r, gaps)
}
