package main

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/triggerd/triggerd/internal/listing"
	"github.com/triggerd/triggerd/pkg/server/api"
)

type cardsShowCmd struct {
	cardFlags
	webFlag
	outputFlag
	apiFlags
	// prepare, if set, changes the card before it is shown as text, without its runs' texts.
	prepare func(card item)
}

// Run shows one card.
func (c *cardsShowCmd) Run(ctx context.Context, std streams) error {
	return c.of(ctx, &c.apiFlags, std, func(a *apiClient) error {
		var text json.RawMessage
		if _, err := a.Get(ctx, c.path("cards", c.ID), nil, &text); err != nil {
			return c.missing(err)
		}
		if c.Web {
			return c.browse(ctx, a, c.path("cards", c.ID))
		}
		if !c.forPeople() {
			return c.print(a.out, text)
		}
		card, err := decodeItem(c.nameColumns(ctx, a, c.path())(text))
		if err != nil {
			return err
		}
		if launches, ok := card["effects"].([]any); ok && c.Output != "wide" {
			card["effects"] = slices.DeleteFunc(launches, func(e any) bool { return !listing.IsWork(&effectOf(mapping(e)).Effect) })
		}
		if c.prepare != nil {
			c.prepare(card)
		}
		if err := showCard(a.out, card, c.Output == "wide"); err != nil || c.prepare != nil {
			return err
		}
		detail := itemAs[api.CardDetail](card)
		if err := printWaits(ctx, a, c.Tenant, detail.Effects); err != nil {
			return err
		}
		return printCardRuns(a.out, detail)
	})
}
