package ops

import (
	"context"
	"errors"
	"fmt"

	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const missingIndexAdvice = "A running replica restores the index if its MongoDB user may. Otherwise run `triggerd schema apply` as a user with the role readWrite."

// OutboxTroubles returns the rejected documents of the event outbox, by cause, and the cards and boards whose
// changes are stuck: a tenant's or, if tenantID is empty, all. An admin also gets those that belong to no tenant.
// A missing index of an outbox is a trouble of every tenant.
func OutboxTroubles(ctx context.Context, store trigger.Store, tenantID string, admin bool) (out []Trouble, err error) {
	outbox := storeports.Of(store).Outbox
	if outbox == nil {
		return nil, nil
	}
	var tenants []string
	if tenantID != "" {
		tenants = []string{tenantID}
		if admin {
			tenants = append(tenants, "")
		}
	}
	rejected, err := outbox.OutboxRejected(ctx, tenants)
	if out, err = withMissingIndex(out, err); err != nil {
		return nil, fmt.Errorf("read the rejected documents of the outbox: %w", err)
	}
	for _, r := range rejected {
		out = append(out, Trouble{
			Kind: TroubleOutbox, Severity: SeverityWarning, Tenant: r.TenantID, Cause: r.Cause, Count: r.Count, AtLeast: r.AtLeast, Document: r.FirstID,
			Next: "In MongoDB, fix each document and unset its field `_rejected`, or delete it.",
		})
	}
	boards, err := stuckBoardTroubles(ctx, store, tenants)
	if out, err = withMissingIndex(append(out, boards...), err); err != nil {
		return nil, err
	}
	cards, err := stuckCardTroubles(ctx, store, tenants)
	if out, err = withMissingIndex(append(out, cards...), err); err != nil {
		return nil, err
	}
	return withMissingIndex(out, probeCardIndex(ctx, store))
}

// firstOfEachKey returns the first stuck document of each card or board.
func firstOfEachKey(all []cardoutbox.Stuck) (out []cardoutbox.Stuck) {
	seen := make(map[[2]string]bool)
	for _, s := range all {
		if key := [2]string{s.TenantID, s.Key}; !seen[key] {
			seen[key] = true
			out = append(out, s)
		}
	}
	return out
}

// nameFirst returns a trouble for each of a tenant's first documents. The last one also counts the others.
func nameFirst(stuck []cardoutbox.Stuck, most int, troubleOf func(cardoutbox.Stuck) (Trouble, error)) (out []Trouble, _ error) {
	named := make(map[string][]int) // the indexes of each tenant's troubles
	for _, s := range stuck {
		if indexes := named[s.TenantID]; len(indexes) == most {
			last := &out[indexes[most-1]]
			last.Count++
			last.AtLeast = last.AtLeast || s.More
			continue
		}
		named[s.TenantID] = append(named[s.TenantID], len(out))
		t, err := troubleOf(s)
		if err != nil {
			return nil, err
		}
		out = append(out, t)
	}
	return out, nil
}

// withMissingIndex turns the error of a read that lacks its index into a further trouble. It returns any other error.
func withMissingIndex(troubles []Trouble, err error) ([]Trouble, error) {
	missing, ok := errors.AsType[*cardoutbox.MissingIndexError](err)
	if !ok {
		return troubles, err
	}
	return append(troubles, Trouble{Kind: TroubleOutboxIndex, Severity: SeverityWarning, Cause: missing.Error(), Count: 1, Next: missingIndexAdvice}), nil
}

// probeCardIndex uses the index by which replicas find a card's changes. No other trouble needs that index.
func probeCardIndex(ctx context.Context, store trigger.Store) error {
	outbox := storeports.Of(store).CardOutbox
	if outbox == nil {
		return nil
	}
	if _, err := outbox.CardOutboxCounts(ctx, "", []string{""}); err != nil {
		return fmt.Errorf("check the index of card_outbox: %w", err)
	}
	return nil
}
