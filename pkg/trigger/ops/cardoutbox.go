package ops

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// stuckCardsMax is how many of a tenant's cards are named. The last trouble counts the others too.
const stuckCardsMax = 10

// The advice puts those repairs first after which the card's later changes still fire their triggers.
const (
	rejectedChangeAdvice = "Correct the document, and unset its field _rejected. If the card already has that version, delete the document."
	missingPlaceAdvice   = "If the cause names a board or column, create it. The change then applies within about ten seconds."
	importAdvice         = "Import the card only as a last resort: that discards its waiting changes, and they fire no trigger."

	// stuckChangeAdvice is for all stuck changes together.
	stuckChangeAdvice = "For a rejected change: " + rejectedChangeAdvice + " For a waiting one: " + missingPlaceAdvice +
		" If the cause names a missing version that is lost, insert an empty change with only tenant_id, key and that version. " + importAdvice
)

// stuckCards returns one document for each card whose changes are rejected, or have waited since before a time.
func stuckCards(ctx context.Context, store trigger.Store, tenantIDs []string, before time.Time) ([]cardoutbox.Stuck, error) {
	outbox := storeports.Of(store).CardOutbox
	if outbox == nil {
		return nil, nil
	}
	all, err := outbox.CardOutboxStuck(ctx, tenantIDs, before)
	if err != nil {
		return nil, fmt.Errorf("read the stuck changes of cards: %w", err)
	}
	return firstOfEachKey(all), nil
}

// stuckCardTroubles returns the cards of some tenants, or with nil of all, whose changes need a person.
func stuckCardTroubles(ctx context.Context, store trigger.Store, tenantIDs []string) ([]Trouble, error) {
	cards, err := stuckCards(ctx, store, tenantIDs, store.Now().Add(-healthPatience))
	if err != nil {
		return nil, err
	}
	return nameFirst(cards, stuckCardsMax, func(s cardoutbox.Stuck) (t Trouble, err error) {
		t = stuckCardTrouble(s)
		t.Next, err = stuckCardAdvice(ctx, store, s)
		return t, err
	})
}

func stuckCardTrouble(s cardoutbox.Stuck) Trouble {
	t := Trouble{Kind: TroubleCardChanges, Severity: SeverityWarning, Tenant: s.TenantID, Cause: s.Cause, Count: 1, Document: s.ID}
	if s.Key != "" {
		t.Card = tracker.KeyPrefix + s.Key
	}
	if !s.Since.IsZero() {
		t.Since = &s.Since
	}
	return t
}

// stuckCardAdvice returns the advice for one stuck change. It offers an empty change only for a version that is missing:
// under any other version, the empty change would replace a real one.
func stuckCardAdvice(ctx context.Context, store trigger.Store, s cardoutbox.Stuck) (string, error) {
	if s.Since.IsZero() {
		return rejectedChangeAdvice + " " + importAdvice, nil
	}
	expected := int64(1)
	card, err := tracker.CardGet(bytelimit.Bare(ctx), store, s.TenantID, tracker.KeyedCardID(s.Key))
	if err == nil {
		expected = card.Version + 1
	} else if !errors.Is(err, tracker.ErrNotFound) {
		return "", fmt.Errorf("read the card of a stuck change: %w", err)
	}
	switch {
	case s.Version <= expected:
		return missingPlaceAdvice + " " + importAdvice, nil
	case expected == 1:
		return "Insert the card's earlier changes, beginning with the one that creates the card. " + importAdvice, nil
	}
	insert := fmt.Sprintf("db.card_outbox.insertOne({tenant_id: %q, key: %q, version: %d})", s.TenantID, s.Key, expected)
	return fmt.Sprintf("Insert the change with version %d. If that change is lost, insert an empty one: %s. %s", expected, insert, importAdvice), nil
}

// stuckCardTitle is Title for TroubleCardChanges. least is empty, or "at least ".
func (t *Trouble) stuckCardTitle(least string) string {
	change := "a change"
	if t.Card != "" {
		change += " of the card " + t.Card
	}
	switch {
	case t.Count > 1:
		return "changes of " + least + wording.Plural(t.Count, "more card") + " are stuck in card_outbox, such as " + change
	case t.Since != nil:
		return change + " waits in card_outbox, with _id " + t.Document
	}
	return change + " was rejected in card_outbox, with _id " + t.Document
}

// cardChanges finds the changes in card_outbox that are rejected, or have waited for too long.
func (l *fsckLook) cardChanges(ctx context.Context) error {
	cards, err := stuckCards(ctx, l.Store, nil, l.now.Add(-l.patience))
	for _, s := range cards {
		if t := stuckCardTrouble(s); !l.deleting[s.TenantID] {
			l.add(ProblemCardChange, s.TenantID, s.ID, s.Since, "%s: %s", t.Title(), s.Cause)
		}
	}
	return err
}
