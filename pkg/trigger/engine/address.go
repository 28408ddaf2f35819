package engine

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/text/placeholder"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// renderRequest returns the body of a new launch. If the bot's URL has expressions, the row stores their values
// before anything is sent: otherwise an attempt after a crash could change a second record of the service (W12,
// same key, same bytes).
func (v *Evaluator) renderRequest(ctx context.Context, row *trigger.Effect, s *trigger.Subscription, b *trigger.Bot, card *tracker.Card) (string, error) {
	values, err := v.urlValues(ctx, row, s, b, card, nil)
	if err != nil {
		return "", err
	}
	body, err := v.renderLaunch(ctx, row, s, b, card)
	if err != nil || len(values)+len(row.URLValues) == 0 {
		return body, err
	}
	if len(WantedLabels(row)) > 0 {
		return body, v.storeAddress(ctx, row, values, "") // the plan will have the body
	}
	return body, v.storeAddress(ctx, row, values, body)
}

// completeAddress adds the URL values that a row with a stored body lacks, because the bot was edited since,
// or because an older replica has stored the body.
func (v *Evaluator) completeAddress(ctx context.Context, row *trigger.Effect, s *trigger.Subscription, b *trigger.Bot) error {
	known := row.URLValues.ByExpression()
	lacks := func(source string) bool {
		_, ok := known[source]
		return !ok
	}
	if !slices.ContainsFunc(placeholder.InURL(b.URL), lacks) {
		return nil
	}
	card, err := v.card(ctx, row)
	if errors.Is(err, tracker.ErrNotFound) {
		card = rows.CardOf(row)
	} else if err != nil {
		return rows.Lookup(err)
	}
	s = cmp.Or(s, &trigger.Subscription{})
	unapproved := card != nil && rows.EditedSinceDecision(row, card) && !card.Approved()
	if unapproved && s.OutsidersPolicy(b.KindOf()) != trigger.OutsidersAllow { // (W15, outsiders)
		return rows.Permanent("bot %s: url: has new expressions, and the card's author has edited its text since the first attempt: run the trigger again", b.Name())
	}
	values, err := v.urlValues(ctx, row, s, b, card, row.URLValues)
	if err != nil {
		return err
	}
	return v.storeAddress(ctx, row, values, row.Rendered)
}

func (v *Evaluator) urlValues(
	ctx context.Context, row *trigger.Effect, s *trigger.Subscription, b *trigger.Bot, card *tracker.Card, earlier trigger.URLValues,
) (trigger.URLValues, error) {
	if len(placeholder.InURL(b.URL)) == 0 {
		return nil, nil
	}
	launch, err := v.newLaunch(ctx, row, s, b, card)
	if err != nil {
		return nil, err
	}
	values, err := v.bot(b).URLValues(launch, earlier)
	if err != nil {
		return nil, cmp.Or(rows.NamesRead(row), rows.Permanent("bot %s: %v", b.Name(), err))
	}
	return values, rows.NamesRead(row)
}

func (v *Evaluator) storeAddress(ctx context.Context, row *trigger.Effect, values trigger.URLValues, body string) error {
	if err := v.Store.EffectUpdate(ctx, row.Fence(), trigger.AddressStep(values, body).WithDigests(row)); err != nil {
		return rows.Lookup(err)
	}
	row.URLValues = values
	row.Rendered = body
	return nil
}

// sentURLValues returns the row's URL values with the report URL in the place of its mark.
func (v *Evaluator) sentURLValues(row *trigger.Effect, bot *trigger.Bot) trigger.URLValues {
	values := slices.Clone(row.URLValues)
	for i := range values {
		values[i].Value = v.reports.Fill(row, bot, values[i].Value)
	}
	return values
}
