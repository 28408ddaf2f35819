package api

import (
	"context"
	"errors"

	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// DisplayNames has what people call the people, labels and cards that a caller has asked for.
type DisplayNames struct {
	Declared bool                 `json:"declared" doc:"the board is declared; without board: the tenant has such a board. Otherwise people and labels are called by their ids"`
	People   map[string]string    `json:"people" doc:"the declared names by id, or the id if no people are declared. A person whom the list lacks is omitted"`
	Labels   map[string]string    `json:"labels" doc:"the same for labels"`
	Groups   map[string]string    `json:"groups,omitempty" doc:"the groups of those labels that have one, by the label's id"`
	Cards    map[string]ShownCard `json:"cards" doc:"by the text in the request. A card that doesn't exist is omitted"`
}

// ShownCard is a card as a list for people shows it.
type ShownCard struct {
	Name  string `json:"name" doc:"what stands beside the title, such as work-7 or NW-103; empty if the title stands alone"`
	Title string `json:"title"`
	URL   string `json:"url,omitempty" doc:"the card's address in its application, if it has a url, or its board a card_url"`
}

type displayNamesInput struct {
	TenantInput
	Board  string   `query:"board" maxLength:"64" pattern:"^[A-Za-z0-9_-]+$" doc:"whose people and labels are meant; by default, any board's"`
	People []string `query:"person,explode" maxItems:"100" doc:"a person's id; may be repeated"`
	Labels []string `query:"label,explode" maxItems:"100" doc:"a label's id; may be repeated"`
	Cards  []string `query:"card_name,explode" maxItems:"100" doc:"a card's name or id, on any board; may be repeated"`
}

func (a *API) registerDisplayNames(api *routeTable) {
	onGet(api, "/v1/tenants/{tenant}/display-names", a.displayNames,
		named("get-display-names", "Get the names that an application has declared for some people, labels and cards."))
}

func (a *API) displayNames(ctx context.Context, in *displayNamesInput) (*one[DisplayNames], error) {
	if _, err := a.Store.Tenants().Get(ctx, "", in.Tenant); err != nil {
		return nil, a.fail(err)
	}
	names := declared.NewNames(ctx, a.Store.Boards(), a.Store, in.Tenant)
	out := DisplayNames{People: namesByID(names.PersonName, in.Board, in.People), Labels: namesByID(names.LabelName, in.Board, in.Labels)}
	out.Groups = namesByID(func(boardID, id string) (string, bool) {
		group := names.LabelGroup(boardID, id)
		return group, group != ""
	}, in.Board, in.Labels)
	out.Declared = names.Board(in.Board).IsDeclared() || (in.Board == "" && names.HasDeclaredBoard())
	var err error
	out.Cards, err = a.shownCards(ctx, in, display.On(names, ""))
	if err = errors.Join(err, names.Err()); err != nil {
		return nil, a.fail(err)
	}
	return &one[DisplayNames]{out}, nil
}

func namesByID(nameOf func(boardID, id string) (string, bool), boardID string, ids []string) map[string]string {
	found := make(map[string]string, len(ids))
	for _, id := range ids {
		if name, ok := nameOf(boardID, id); ok {
			found[id] = name
		}
	}
	return found
}

func (a *API) shownCards(ctx context.Context, in *displayNamesInput, names display.Names) (map[string]ShownCard, error) {
	shown := make(map[string]ShownCard, len(in.Cards))
	if len(in.Cards) == 0 {
		return shown, nil
	}
	ids, err := tracker.CardIDs(ctx, cardFinder{a.Store}, in.Tenant, "query.card_name", in.Cards)
	if err != nil {
		return nil, err
	}
	cards, err := board.ReadCards(ctx, a.Store, in.Tenant, ids)
	for _, card := range cards {
		for i, id := range ids {
			if id == card.ID {
				shown[in.Cards[i]] = ShownCard{Name: names.Card(card), Title: card.Title, URL: names.ApplicationURL(card)}
			}
		}
	}
	return shown, err
}
