package inbound

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A proxy without a route, or a tracker that restarts, can make an issue look deleted. So a removal takes two proofs,
// and the comparison reverses it if the issue is open after all.

const (
	// proofsApart is the least time between the proofs. After proofLasts, the first may be from another outage.
	proofsApart = time.Minute
	proofLasts  = 30 * time.Minute
	// missingPrefix begins the id of the receipt of a card's first proof.
	missingPrefix = "missing/"
)

// removedID is the id of the receipt that says that a repository has lost a card, which may have been its last.
func removedID(hook *trigger.Hook, repo string) string {
	return "removed/" + hook.ID + "/" + strings.ToLower(repo)
}

// RemoveIfProven records provider.ErrIssueGone for a card. After the second proof it deletes the card, as the issue's webhook
// would have. Until then, it returns how long to wait before asking the tracker again. bulk may be empty.
func RemoveIfProven(ctx context.Context, c *Cards, hook *trigger.Hook, card *tracker.Card, bulk string) (wait time.Duration, _ error) {
	if _, err := c.Board.CardGet(ctx, hook.TenantID, card.ID); errors.Is(err, tracker.ErrNotFound) {
		return 0, nil
	}
	first, err := c.receipt(ctx, hook.TenantID, missingPrefix+card.ID)
	if err != nil {
		return 0, err
	}
	switch age := c.Store.Now().Sub(first.At); {
	case age > proofLasts:
		return proofsApart, c.renew(ctx, hook.TenantID, first.ID)
	case age < proofsApart:
		return proofsApart - age, nil
	}
	if err := c.renew(ctx, hook.TenantID, removedID(hook, card.External.Repo)); err != nil {
		return 0, err
	}
	return 0, c.Remove(ctx, hook, card.ID, bulk)
}

// Remove deletes the card of an issue that is known to be gone.
func (c *Cards) Remove(ctx context.Context, hook *trigger.Hook, cardID, bulk string) error {
	if err := c.renew(ctx, hook.TenantID, gonePrefix+cardID); err != nil {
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

// restore imports the issue of a card that triggerd has removed. card only names the issue.
func (c *Comparison) restore(ctx context.Context, card *tracker.Card) error {
	tenantID := c.Hook.TenantID
	gone, err := c.receipt(ctx, tenantID, gonePrefix+card.ID)
	if err != nil || gone.Revision == 0 {
		return err
	}
	deleted, err := DeletedSince(ctx, c.Store, tenantID, card.ID)
	if err != nil {
		return err
	}
	if deleted.Sub(gone.At) > proofsApart { // the issue has returned from the trash, and a person has deleted its new card
		return c.forget(ctx, tenantID, gone.ID)
	}
	// A list can have an issue for a moment after its deletion.
	found, err := c.Source.Locate(ctx, card)
	if errors.Is(err, provider.ErrIssueGone) || errors.Is(err, provider.ErrIssueHidden) {
		return nil
	}
	if err != nil {
		return err
	}
	for _, id := range []string{missingPrefix + card.ID, gone.ID} {
		if err := c.forget(ctx, tenantID, id); err != nil {
			return err
		}
	}
	if err = found.Import(ctx); err != nil { // the retry needs the receipt
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), trigger.StoreTimeoutDefault)
		defer cancel()
		return errors.Join(err, c.renew(ctx, tenantID, gone.ID))
	}
	return nil
}

// receipt returns a receipt. If there is none, its revision is 0.
func (c *Cards) receipt(ctx context.Context, tenantID, id string) (*trigger.Receipt, error) {
	r, err := c.Store.Receipts().Get(ctx, tenantID, id)
	if errors.Is(err, tracker.ErrNotFound) {
		return &trigger.Receipt{TenantID: tenantID, ID: id}, nil
	}
	return r, err
}

// renew stores a receipt with the current time.
func (c *Cards) renew(ctx context.Context, tenantID, id string) error {
	r, err := c.receipt(ctx, tenantID, id)
	if err != nil {
		return err
	}
	r.Revision++
	r.At = c.Store.Now()
	if err := c.Store.Receipts().Save(ctx, r); !errors.Is(err, tracker.ErrConflict) {
		return err
	}
	return nil
}

// forget deletes a receipt, if it exists.
func (c *Cards) forget(ctx context.Context, tenantID, id string) error {
	r, err := c.receipt(ctx, tenantID, id)
	if err != nil || r.Revision == 0 {
		return err
	}
	return c.Store.Receipts().Delete(ctx, tenantID, id, r.Revision)
}
