package pgreader

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/internal/app/keyed"
	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/model/pgoutbox"
	"github.com/triggerd/triggerd/pkg/tracker"
)

const (
	// verifyEvery is how often the reader asks whether PostgreSQL has restarted or failed over.
	verifyEvery = 5 * time.Second
	// verifyPage is how many tenants, cards or boards one call reads.
	verifyPage = 500
)

// verify compares the tenants' copies with triggerd's after PostgreSQL has restarted, failed over or been restored. It may
// then have lost commits that triggerd has read. The repairs arrive like any change, so they overtake none.
func (r *Reader) verify(ctx context.Context) error {
	for r.holdsLease() {
		unverified, err := r.Database.Unverified(ctx, verifyPage)
		var failures error
		for i := 0; err == nil && i < len(unverified) && r.holdsLease(); i++ {
			if err = r.verifyTenant(ctx, unverified[i]); !isOfDatabase(err) && ctx.Err() == nil {
				failures = errors.Join(failures, err) // the other tenants continue
				err = nil
			}
		}
		if isOfDatabase(err) { // the reading loop reports it
			return nil
		}
		if err != nil || failures != nil || len(unverified) < verifyPage {
			return errors.Join(err, failures)
		}
	}
	return nil
}

func isOfDatabase(err error) bool {
	_, ok := errors.AsType[*pgoutbox.Error](err)
	return ok
}

func (r *Reader) verifyTenant(ctx context.Context, u pgoutbox.Unverified) error {
	usable, err := r.usableTenants(ctx, []string{u.TenantID})
	if err != nil {
		return err
	}
	if usable[u.TenantID] != nil {
		if err := r.verifyBoards(ctx, u.TenantID); err != nil {
			return fmt.Errorf("compare the boards of the tenant %s: %w", u.TenantID, err)
		}
		if err := r.verifyCards(ctx, u.TenantID); err != nil {
			return fmt.Errorf("compare the cards of the tenant %s: %w", u.TenantID, err)
		}
	}
	return r.Database.Verified(ctx, u)
}

func (r *Reader) verifyBoards(ctx context.Context, tenantID string) error {
	versions := make(map[string]int64)
	var names []string
	for after, isLast := "", false; !isLast; {
		boards, err := r.Store.Boards().Page(ctx, tenantID, after, verifyPage)
		if err != nil {
			return err
		}
		for i := range boards {
			after = boards[i].ID
			if boards[i].IsDeclared() && !boards[i].IsRetired() {
				names = append(names, boards[i].Name())
				versions[boards[i].Name()] = boards[i].Declared.Version
			}
		}
		isLast = len(boards) < verifyPage
	}
	if _, err := r.Database.Prune(ctx, tenantID, pgoutbox.KindBoard, names); err != nil {
		return err
	}
	return r.probeDiffering(ctx, tenantID, pgoutbox.KindBoard, func(copies []pgoutbox.Copy) (keys []string, _ error) {
		for _, theirs := range copies {
			if versions[theirs.Key] != theirs.Version {
				keys = append(keys, theirs.Key)
			}
		}
		return keys, nil
	})
}

func (r *Reader) verifyCards(ctx context.Context, tenantID string) error {
	err := r.probeDiffering(ctx, tenantID, pgoutbox.KindCard, func(copies []pgoutbox.Copy) ([]string, error) {
		return r.differingCards(ctx, tenantID, copies)
	})
	if err != nil {
		return err
	}
	for params := (tracker.CardListParams{TenantID: tenantID, Limit: verifyPage}); ; {
		page, err := r.Store.CardList(bytelimit.Bare(ctx), params)
		if err != nil {
			return err
		}
		var keys []string
		for i := range page.Cards {
			if key := page.Cards[i].AppKey; key != "" {
				keys = append(keys, key)
			}
		}
		if _, err := r.Database.Prune(ctx, tenantID, pgoutbox.KindCard, keys); err != nil || page.Next == nil {
			return err
		}
		params.After = page.Next
	}
}

// differingCards returns the keys of those copies that triggerd lacks, or has with another version or state.
func (r *Reader) differingCards(ctx context.Context, tenantID string, copies []pgoutbox.Copy) (keys []string, _ error) {
	ids := make([]string, len(copies))
	for i := range copies {
		ids[i] = tracker.KeyedCardID(copies[i].Key)
	}
	cards, err := r.Store.CardsGet(bytelimit.Bare(ctx), tenantID, ids)
	if err != nil {
		return nil, err
	}
	byKey := make(map[string]*tracker.Card, len(cards))
	for _, card := range cards {
		if !card.Deleted {
			byKey[card.AppKey] = card
		}
	}
	for _, theirs := range copies {
		card := byKey[theirs.Key]
		switch {
		case card == nil, card.Version != theirs.Version:
			keys = append(keys, theirs.Key)
		case theirs.Rev > card.Rev: // triggerd was restored, and a probe would revert the application's result
		case !keyed.EqualsState(card, theirs.State):
			keys = append(keys, theirs.Key)
		}
	}
	return keys, nil
}

// probeDiffering reads the schema's copies in pages, and probes the keys that differing returns for each page.
func (r *Reader) probeDiffering(ctx context.Context, tenantID string, kind pgoutbox.Kind, differing func([]pgoutbox.Copy) ([]string, error)) error {
	for after := ""; ; {
		copies, err := r.Database.Copies(ctx, tenantID, kind, after, verifyPage)
		if err != nil || len(copies) == 0 {
			return err
		}
		keys, err := differing(copies)
		if err == nil && len(keys) > 0 {
			err = r.Database.Probe(ctx, tenantID, kind, keys)
		}
		if err != nil || len(copies) < verifyPage {
			return err
		}
		after = copies[len(copies)-1].Key
	}
}
