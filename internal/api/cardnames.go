package api

import (
	"context"
	"errors"
	"math"
	"net/http"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/model/cardname"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// cardNames is the middleware for operations with the parameter card. Callers may name the
// card as people do. The handler gets the card's id.
func (a *API) cardNames(api huma.API) func(huma.Context, func(huma.Context)) {
	return func(ctx huma.Context, next func(huma.Context)) {
		for _, p := range ctx.Operation().Parameters {
			if p.Name != cardParam {
				continue
			}
			text := ctx.Param(cardParam)
			if p.In == "query" {
				text = ctx.Query(cardParam)
			}
			if text == "" {
				break
			}
			id, err := a.cardID(ctx.Context(), ctx.Param("tenant"), p.In+"."+cardParam, CardText(text))
			if field, ok := errors.AsType[*tracker.FieldError](err); ok && field.Code == tracker.CodeNotFound {
				_ = huma.WriteErr(api, ctx, http.StatusNotFound, field.Want, field)
				return
			}
			if err != nil {
				if problem, ok := errors.AsType[*Problem](a.fail(err)); ok {
					for name, values := range problem.GetHeaders() {
						ctx.SetHeader(name, values[0])
					}
					_ = huma.WriteErr(api, ctx, problem.Status, problem.Detail, err)
				}
				return
			}
			ctx = paramContext{ctx, cardParam, id}
			break
		}
		next(ctx)
	}
}

const cardParam = "card"

// paramContext is a call in which one parameter has another value.
type paramContext struct {
	humaContext
	name, value string
}

func (c paramContext) Param(name string) string {
	if name == c.name {
		return c.value
	}
	return c.humaContext.Param(name)
}

func (c paramContext) Query(name string) string {
	if name == c.name {
		return c.value
	}
	return c.humaContext.Query(name)
}

// Unwrap returns the original call. humago.Unwrap needs it.
func (c paramContext) Unwrap() huma.Context { return c.humaContext }

// CardText names a card in a body: it is the card's id, or another name.
type CardText string

// Schema implements huma.SchemaProvider.
func (CardText) Schema(huma.Registry) *huma.Schema {
	most := tracker.CardTextMaxBytes
	return &huma.Schema{Type: huma.TypeString, MaxLength: &most, Description: cardname.Help}
}

// cardID returns the id of the card that a field names, or "" for "". A name of no card is returned as it
// is, unless there is another to suggest.
func (a *API) cardID(ctx context.Context, tenantID, field string, text CardText) (string, error) {
	return a.cardIDBy(ctx, a.cardsOf(tenantID), field, text)
}

// cardIDBy is cardID with a given lookup.
func (a *API) cardIDBy(ctx context.Context, lookup cardLookup, field string, text CardText) (string, error) {
	if text == "" {
		return "", nil
	}
	ids, err := lookup.ids(ctx, field, []string{string(text)})
	if err != nil {
		return "", err
	}
	if ids[0] == string(text) {
		if why := a.misnamed(ctx, lookup.tenantID, ids[0]); why != "" {
			return "", &tracker.FieldError{Field: field, Want: why, Code: tracker.CodeNotFound}
		}
	}
	return ids[0], nil
}

// misnamed returns a message with the cards that an unresolved text may have meant. It returns "" if it finds
// none, if the text is a card's id, or if the caller may not list cards.
func (a *API) misnamed(ctx context.Context, tenantID, text string) string {
	if caller(ctx).Role == trigger.RoleBot {
		return ""
	}
	suggestion, err := tracker.SuggestCards(ctx, a.Store, tenantID, text)
	if err == nil && suggestion == "" {
		suggestion, err = a.suggestDisplayName(ctx, tenantID, text)
	}
	if err != nil || suggestion == "" {
		return ""
	}
	if _, err := tracker.CardGet(ctx, a.Store, tenantID, text); !errors.Is(err, tracker.ErrNotFound) {
		return ""
	}
	return "no card has exactly this name: " + suggestion
}

// suggestDisplayName returns "did you mean #7?" for the text 7, if a card has that display name; otherwise "".
func (a *API) suggestDisplayName(ctx context.Context, tenantID, text string) (string, error) {
	if isNumber := strings.Trim(text, "0123456789") == ""; !isNumber {
		return "", nil
	}
	cards, err := a.cardsOf(tenantID).displayed(ctx, "#"+text)
	if len(cards) == 0 {
		return "", err
	}
	return "did you mean #" + text + "?", nil
}

// cardFinder implements tracker.KeyFinder and tracker.BoardHistory.
type cardFinder struct{ trigger.Store }

func (f cardFinder) IsKeyPrefix(ctx context.Context, tenantID, prefix string) (bool, error) {
	hooks, err := f.Hooks().List(ctx, tenantID)
	return slices.ContainsFunc(hooks, func(h trigger.Hook) bool {
		p := providers.Of(&h.HookSpec)
		return p != nil && p.Info().Keys && h.Follows(prefix)
	}), err
}

// boardHistoryMax is how many of a card's latest events are searched for a former board.
const boardHistoryMax = 200

func (f cardFinder) WasOnBoard(ctx context.Context, tenantID, cardID, board string) (bool, error) {
	events, err := f.EventListByCard(ctx, tenantID, cardID, math.MaxInt64, boardHistoryMax)
	return slices.ContainsFunc(events, func(e trigger.Event) bool {
		return e.Before != nil && tracker.NameOf(e.Before.BoardID) == board
	}), err
}
