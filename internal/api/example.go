package api

import (
	"context"
	"errors"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/manage/example"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (a *API) registerExample(api *routeTable) {
	onPost(api, "/v1/tenants/{tenant}/example", func(ctx context.Context, in *struct {
		TenantInput
		Body *noBody
	},
	) (*one[Board], error) {
		return a.addExample(ctx, in.Tenant)
	}, named("add-example", "Create the board example with a few cards and a stale policy, for trying the plan. Existing resources are not changed."), smallBody)
}

// addExample creates what is missing of the example, and returns its board.
func (a *API) addExample(ctx context.Context, tenantID string) (*one[Board], error) {
	found, err := a.readExample(ctx, tenantID)
	if err != nil {
		return nil, a.fail(err)
	}
	if obstacle := found.obstacle(); obstacle != "" {
		return nil, huma.Error409Conflict("the example was not added: " + obstacle)
	}
	if !found.applied() {
		if err := a.applyAdditions(ctx, tenantID, "the example", example.File); err != nil {
			return nil, err
		}
	}
	board, err := a.Store.Boards().Get(ctx, tenantID, example.Board)
	if err != nil {
		return nil, a.fail(err)
	}
	for _, card := range example.Cards() {
		body := CardBody{Title: card.Title, Body: card.Body, Labels: []NameText{NameText(card.Label)}}
		if _, err := a.ensureCard(ctx, board, "/"+card.Title, body); err != nil {
			return nil, err
		}
	}
	return &one[Board]{newBoard(board)}, nil
}

// exampleState is what a tenant has before the example is added.
type exampleState struct {
	*links
	// boardID and cards describe the board with the example's name, if there is one.
	boardID string
	cards   int
}

// readExample counts the cards before it reads the triggers. A concurrent call writes in the opposite order, so its
// cards are never taken for a user's.
func (a *API) readExample(ctx context.Context, tenantID string) (*exampleState, error) {
	var found exampleState
	board, err := a.Store.Boards().Get(ctx, tenantID, example.Board)
	if err == nil {
		found.boardID = board.ID
		found.cards, err = a.Store.CardCount(ctx, tenantID, board.ID, "")
	}
	if err != nil && !errors.Is(err, tracker.ErrNotFound) {
		return nil, err
	}
	found.links, err = a.links(ctx, tenantID)
	return &found, err
}

// applied reports whether the board has the example's policy, which people may have edited since.
func (e *exampleState) applied() bool {
	return e.boardID != "" && slices.ContainsFunc(e.subscriptions, func(s trigger.Subscription) bool {
		return s.Name() == example.LastTrigger && s.Policy == example.Policy && s.On.BoardID == e.boardID
	})
}

// obstacle says why the example would affect something of the user's; "" if it wouldn't.
func (e *exampleState) obstacle() string {
	hasOtherCards := e.cards > 0 && !e.applied()
	if hasOtherCards || e.boardIsLinked() || e.refs.Board(e.boardID).IsDeclared() {
		return "the board " + example.Board + " is in use. To see a plan without a board, run `triggerd demo`"
	}
	for i := range e.subscriptions {
		if s := &e.subscriptions[i]; example.MayLaunchOrCreate(&s.SubscriptionSpec, e.boardID) {
			return "its cards could fire the trigger " + s.Name() + ". Limit that trigger to another board, or run `triggerd demo`"
		}
	}
	return ""
}

// boardIsLinked reports whether a connection or a projection uses the board.
func (e *exampleState) boardIsLinked() bool {
	if e.boardID == "" {
		return false
	}
	connects := func(h trigger.Hook) bool { return h.BoardID == e.boardID }
	mirrors := func(p trigger.Projection) bool { return p.FromBoardID == e.boardID || p.ToBoardID == e.boardID }
	return slices.ContainsFunc(e.hooks, connects) || slices.ContainsFunc(e.refs.Projections, mirrors)
}
