package api

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// PreviewBody is a change of a card: a column, or labels. Without both it stands for a move to each
// column of the board.
type PreviewBody struct {
	Column string `json:"column,omitempty" maxLength:"64" doc:"a column of the card's board, by id or name; its current column means a reorder"`
	NamesBody
}

func (a *API) registerPreview(api *routeTable) {
	onPost(api, "/v1/tenants/{tenant}/cards/{card}/preview", func(ctx context.Context, in *struct {
		CardInput
		Body PreviewBody
	},
	) (*one[Page[ops.Preview]], error) {
		card, err := a.Board.CardGet(ctx, in.Tenant, in.Card)
		if err != nil {
			return nil, a.fail(err)
		}
		edits, err := a.previewed(ctx, card, &in.Body)
		if err != nil {
			return nil, a.fail(inBody(err))
		}
		events := make([]*tracker.BoardEvent, len(edits))
		for i, f := range edits {
			var before *tracker.Card
			if events[i], err = a.Board.Foresee(ctx, card, a.changer(ctx, in.Tenant, in.Card, &MatchInput{}, &before, f)); err != nil {
				return nil, a.fail(inBody(err))
			}
		}
		found, err := a.explainer.Preview(ctx, card, events)
		if err != nil {
			return nil, a.fail(err)
		}
		return &one[Page[ops.Preview]]{Page[ops.Preview]{Items: found}}, nil
	}, named("preview-card", "Show what a move to a column or a change of labels would start. Without either, show it for each column of the card's board. Changes nothing."),
		readsOnly, labelsBody, newCallLimit(8, false).apply)
}

// previewed returns the edits that a preview is about. They are those of the calls that change cards.
func (a *API) previewed(ctx context.Context, card *tracker.Card, body *PreviewBody) ([]edit, error) {
	labels := len(body.Add)+len(body.Remove) > 0
	switch {
	case labels && body.Column != "":
		return nil, tracker.Fieldf("column", "can't be combined with add and remove")
	case labels:
		return []edit{a.labeling(&body.NamesBody)}, body.check()
	}
	var columns []string
	if body.Column == "" {
		board, err := a.Store.Boards().Get(ctx, card.TenantID, card.BoardID)
		if err != nil {
			return nil, err
		}
		for _, c := range board.Columns {
			columns = append(columns, c.ID)
		}
	} else {
		_, id, err := a.column(ctx, card.TenantID, card.BoardID, body.Column)
		if err != nil {
			return nil, err
		}
		columns = []string{id}
	}
	edits := make([]edit, len(columns))
	for i, id := range columns {
		edits[i] = func(_ context.Context, card *tracker.Card, now time.Time) (*tracker.BoardEvent, error) {
			return tracker.Edit{Column: id, Position: a.Board.Bottom(card, id, now)}.Apply(card)
		}
	}
	return edits, nil
}
