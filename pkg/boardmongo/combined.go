package boardmongo

import (
	"context"
	"errors"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// MatchConfigGet implements trigger.CombinedReader.
func (s *Store) MatchConfigGet(ctx context.Context, q trigger.MatchConfigQuery) (trigger.MatchConfig, error) {
	all := func(coll string, wanted bool) query {
		if !wanted {
			return query{lookup{coll: coll, field: keyPrefix}, nil}
		}
		return query{lookup{coll: coll, field: keyPrefix}, []string{q.TenantID}}
	}
	bots := query{lookup: lookup{coll: collBots, field: "_id"}}
	for _, id := range q.BotIDs {
		bots.values = append(bots.values, docKey(q.TenantID, tracker.NameOf(id))) // a repeated name is harmless
	}
	docs, err := s.findTogether(ctx, q.TenantID, enabledSubscriptions(q.TenantID), all(collProjections, q.Projections), all(collHooks, q.Hooks), bots)
	if err != nil {
		return trigger.MatchConfig{}, err
	}
	out := trigger.MatchConfig{Bots: make(map[string]*trigger.Bot)}
	var errs [3]error
	out.Refs, errs[0] = s.refs.decode(q.TenantID, docs[0])
	out.Projections, errs[1] = decodeAll[trigger.Projection](docs[1], nil)
	out.Hooks, errs[2] = decodeAll[trigger.Hook](docs[2], nil)
	for i := range docs[3] {
		if bot, err := decodeOne[trigger.Bot](collBots, docs[3][i:i+1], nil); err == nil {
			out.Bots[bot.ID] = bot
		}
	}
	return out, errors.Join(errs[:]...)
}

// CardAndBoardGet implements trigger.CombinedReader.
func (s *Store) CardAndBoardGet(ctx context.Context, tenantID, cardID, boardID string) (*tracker.Card, *tracker.Board, error) {
	docs, err := s.findTogether(ctx, tenantID,
		query{lookup{coll: collCards, field: "_id", projection: withoutComments}, []string{docKey(tenantID, cardID)}},
		query{lookup{coll: collBoards, field: "_id"}, []string{docKey(tenantID, tracker.NameOf(boardID))}})
	if err != nil {
		return nil, nil, err
	}
	card, _ := decodeOne[tracker.Card](collCards, docs[0], nil)
	board, _ := decodeOne[tracker.Board](collBoards, docs[1], nil)
	return card, board, nil
}
