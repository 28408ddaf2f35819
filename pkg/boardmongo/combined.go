package boardmongo

import (
	"context"
	"errors"

	"github.com/triggerd/triggerd/internal/store/chain"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// MatchConfigGet implements trigger.CombinedReader.
func (s *Store) MatchConfigGet(ctx context.Context, q trigger.MatchConfigQuery) (trigger.MatchConfig, error) {
	config, _, err := s.readConfig(ctx, q, nil)
	return config, err
}

// readConfig reads a tenant's configuration, and the tenant too if tenantKeys has its key.
func (s *Store) readConfig(ctx context.Context, q trigger.MatchConfigQuery, tenantKeys []string) (trigger.MatchConfig, *trigger.Tenant, error) {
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
	tenants := query{lookup{coll: collTenants, field: "_id"}, tenantKeys}
	cached, _ := s.refs.tenants.Get(q.TenantID)
	docs, err := s.findTogether(ctx, q.TenantID, cached.nextQuery(q.TenantID), all(collProjections, q.Projections), all(collHooks, q.Hooks), bots, tenants)
	if err != nil {
		return trigger.MatchConfig{}, nil, err
	}
	out := trigger.MatchConfig{Bots: make(map[string]*trigger.Bot)}
	var errs [3]error
	out.Refs, errs[0] = s.currentRefs(ctx, q.TenantID, cached, docs[0])
	out.Projections, errs[1] = decodeAll[trigger.Projection](docs[1], nil)
	out.Hooks, errs[2] = decodeAll[trigger.Hook](docs[2], nil)
	for i := range docs[3] {
		if bot, err := decodeOne[trigger.Bot](collBots, docs[3][i:i+1], nil); err == nil {
			out.Bots[bot.ID] = bot
		}
	}
	tenant, _ := decodeOne[trigger.Tenant](collTenants, docs[4], nil)
	return out, tenant, errors.Join(errs[:]...)
}

// CardAndBoardGet implements trigger.CombinedReader.
func (s *Store) CardAndBoardGet(ctx context.Context, tenantID, cardID, boardID string) (*tracker.Card, *tracker.Board, error) {
	state, err := s.readMove(ctx, tenantID, cardID, boardID, nil)
	return state.Card, state.Board, err
}

// readMove reads a card and a board, and the head too if headKeys has its key.
func (s *Store) readMove(ctx context.Context, tenantID, cardID, boardID string, headKeys []string) (chain.MoveState, error) {
	docs, err := s.findTogether(ctx, tenantID,
		query{lookup{coll: collCards, field: "_id", projection: withoutComments}, []string{docKey(tenantID, cardID)}},
		query{lookup{coll: collBoards, field: "_id"}, []string{docKey(tenantID, tracker.NameOf(boardID))}},
		query{lookup{coll: collHeads, field: "_id"}, headKeys})
	if err != nil {
		return chain.MoveState{}, err
	}
	card, _ := decodeOne[tracker.Card](collCards, docs[0], nil)
	board, _ := decodeOne[tracker.Board](collBoards, docs[1], nil)
	head, _ := decodeOne[trigger.Head](collHeads, docs[2], nil)
	return chain.MoveState{Card: card, Board: board, Head: head}, nil
}
