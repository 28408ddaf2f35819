package boardmongo

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// sharedRowsMax is the most rows of one shared read. Beyond it, each caller reads its own page.
const sharedRowsMax = 1000

type cardRowsCall = batch.Call[trigger.EffectQuery, []bson.Raw]

// cardIndexFor returns the index for a query by cards. Most of a card's rows are finished, and most queries are for its timers.
func cardIndexFor(q trigger.EffectQuery) string {
	if slices.Equal(q.States, []trigger.State{trigger.StateWaiting}) {
		return indexCardWaiting
	}
	return indexCard
}

// sharesCardRows reports whether a query is for the unfinished rows of a few cards, while other tenants send their own.
func (s *Store) sharesCardRows(ctx context.Context, q trigger.EffectQuery) bool {
	fewCards := len(q.CardIDs) > 0 && len(q.CardIDs) <= maxShared
	unfinished := len(q.States) > 0 && !slices.ContainsFunc(q.States, trigger.State.Over)
	plain := q.EffectFilter == trigger.EffectFilter{} && !q.Newest && !q.HeldForPause && !q.WithFeed
	showsCard := len(q.Fields) == 0 || slices.Contains(q.Fields, "card_id")
	return fewCards && unfinished && plain && showsCard && batch.InCohort(ctx)
}

// cardRowsShared answers such a query with a command that other tenants share, or returns errTooLarge.
func (s *Store) cardRowsShared(ctx context.Context, q trigger.EffectQuery) ([]trigger.Effect, error) {
	ctx, cancel := s.op(ctx)
	defer cancel()
	q.CardIDs = slices.Clone(q.CardIDs) // the call may outlive its caller
	key := fmt.Sprint(q.States) + strings.Join(q.Fields, " ")
	docs, err := s.cardRows.Do(ctx, key, q.TenantID, q, s.readCardRows)
	if err != nil {
		return nil, err
	}
	slices.SortFunc(docs, func(a, b bson.Raw) int { return strings.Compare(textOf(a, "_id"), textOf(b, "_id")) })
	rows := make([]trigger.Effect, min(len(docs), q.Limit))
	for i := range rows {
		rows[i] = decodeRow(docs[i])
	}
	return rows, nil
}

// readCardRows reads the rows of queries that differ only in their tenants, cards and pages.
func (s *Store) readCardRows(ctx context.Context, calls []*cardRowsCall) error {
	first := calls[0].In
	ranges := make(bson.A, len(calls))
	tenantIDs := make([]string, len(calls))
	for i, c := range calls {
		prefix := docKey(c.In.TenantID, "")
		ranges[i] = append(idBetween(max(prefix, c.In.AfterID), prefixEnd(prefix)),
			bson.E{Key: "card_id", Value: in(c.In.CardIDs)}, bson.E{Key: "state", Value: in(first.States)})
		tenantIDs[i] = c.In.TenantID
	}
	filter := bson.D{{Key: "$or", Value: ranges}, listedWithCard}
	if s.isSharded(collEffects) {
		filter = append(filter, bson.E{Key: "tenant_id", Value: in(sortedSet(tenantIDs))})
	}
	opts := options.Find().SetProjection(projectionOf(first)).SetHint(cardIndexFor(first)).SetLimit(sharedRowsMax)
	docs, err := findEach(ctx, s, collEffects, filter, lookup{limited: true}.reader(), opts)
	if errors.Is(err, errTooLarge) || len(docs) == sharedRowsMax {
		for _, c := range calls {
			c.Err = errTooLarge
		}
		return nil
	}
	byTenant := make(map[string][]bson.Raw)
	for _, raw := range docs {
		tenantID := textOf(raw, "tenant_id")
		byTenant[tenantID] = append(byTenant[tenantID], raw)
	}
	for _, c := range calls {
		for _, raw := range byTenant[c.In.TenantID] {
			if textOf(raw, "_id") > c.In.AfterID && slices.Contains(c.In.CardIDs, textOf(raw, "card_id")) {
				c.Out = append(c.Out, raw)
			}
		}
	}
	return err
}
