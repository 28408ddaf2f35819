package follow

import (
	"context"

	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/poll"
)

// sweepPages is how many pages of blockers a catch-up reads. A poll reads one.
const sweepPages = 10

// sweep is how far the blockers of the hook's open issues are compared.
type sweep struct {
	repository int // an index of lists.repos
	after      string
}

// compareBlockers compares the blockers of the next open issues with their cards. A dependency does not
// change its issue's updated_at, so compareIssues finds it only with another change.
func (t *turn) compareBlockers(ctx context.Context) error {
	if !t.Hook.SyncsBlockers() || len(t.repos) == 0 || t.quiet {
		return nil
	}
	pages := sweepPages
	if t.Fast {
		pages = 1
	}
	for range pages {
		if t.sweep.repository >= len(t.repos) {
			t.sweep = sweep{}
		}
		r := &t.repos[t.sweep.repository]
		next, err := t.comparePage(ctx, r)
		if t.sweep.after = next; next == "" { // also after an error, so that no repository holds up the others
			t.sweep.repository++
		}
		if err != nil && !skippable(ctx, err) {
			return err
		}
		if err != nil && !t.failed[r.ID] {
			t.Note("the blockers of "+r.FullName, err)
		}
		if t.sweep.repository == len(t.repos) {
			break
		}
	}
	return nil
}

// comparePage compares the next page of a repository's issues, and returns where the following one begins.
func (t *turn) comparePage(ctx context.Context, r *repository) (next string, err error) {
	c, err := t.client(ctx, r.FullName)
	if err != nil {
		return "", err
	}
	at := t.Store.Now()
	page, next, err := c.Blockers(ctx, r.NodeID, t.sweep.after)
	if err != nil || len(page) == 0 {
		return "", err
	}
	found := make([]*githubsync.Found, 0, len(page))
	for number := range page {
		found = append(found, &githubsync.Found{Repository: r.Repository, Issue: &githubsync.Issue{Number: number}})
	}
	ids, err := t.cardIDs(ctx, found...)
	if err != nil {
		return "", err
	}
	cards, err := t.Store.CardsGet(ctx, t.Hook.TenantID, ids)
	if err != nil {
		return "", &poll.StoreError{Err: err}
	}
	for _, card := range cards {
		if live(card) == nil || card.External == nil {
			continue
		}
		blockers := page[card.External.Number]
		if err := t.findFormerBlockers(ctx, blockers); err != nil {
			return "", err
		}
		if err := t.shared().SetBlockers(ctx, t.Hook, card, githubsync.BlockerCardIDs(card.TenantID, r.HTMLURL, blockers), at); err != nil {
			return "", &poll.StoreError{Err: err}
		}
	}
	return next, nil
}

// findFormerBlockers notes the migrated cards of blockers in repositories that the hook follows.
func (t *turn) findFormerBlockers(ctx context.Context, blockers []githubapi.IssueRef) error {
	err := githubsync.FormerCards{Cards: t.Store, Hook: t.Hook}.OfBlockers(ctx, blockers, func(id int64) string {
		if r := t.repository(id); r != nil {
			return r.FullName
		}
		return ""
	})
	if err != nil {
		return &poll.StoreError{Err: err}
	}
	return nil
}
