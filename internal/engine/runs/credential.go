package runs

import (
	"context"
	"errors"
	"fmt"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/model/runlog"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Credential is a run in progress, as its report URL identifies it.
type Credential struct {
	Row *trigger.Effect
	Bot *trigger.Bot
}

// Credential returns the run of a row's generation and claim, or trigger.ErrStop if it is over.
func (r *Runs) Credential(ctx context.Context, tenantID, effectID string, generation int, claim string) (*Credential, error) {
	row, bot, err := r.readRun(ctx, tenantID, effectID)
	if err != nil {
		return nil, err
	}
	if row.CheckClaim(claim) != nil || !row.RunLasts(generation, claim, &bot.BotSpec, r.Clock.Now()) {
		return nil, trigger.ErrStop
	}
	return &Credential{Row: row, Bot: bot}, nil
}

// Owns reports whether the card is the run's.
func (c *Credential) Owns(card *tracker.Card) bool {
	return card.ID == c.Row.CardID && !rows.CardRecreated(c.Row, card)
}

// Attribute records on an event that the run caused it. It continues the launch's cause, so that a
// run does not start itself.
func (c *Credential) Attribute(e *tracker.BoardEvent, card *tracker.Card) {
	e.ByRun = c.Row.ID
	e.Cause = c.Row.Event.Cause.Then(c.Row.SubscriptionID, c.Row.CardID)
	rows.InheritAccount(e, c.Row)
	rows.InheritAuthor(e, c.Row, card)
}

// SaveOutput replaces the output of a run. claim is as in trigger.Report. It returns
// trigger.ErrStop if the run is over or is not the row's latest.
func (r *Runs) SaveOutput(ctx context.Context, output trigger.RunOutput, claim string) error {
	fail := func(err error) error { return fmt.Errorf("save the output of %s: %w", output.EffectID, err) }
	row, bot, err := r.readRun(ctx, output.TenantID, output.EffectID)
	if err != nil {
		return fail(err)
	}
	if row.CheckClaim(claim) != nil || !row.AcceptsOutput(output.Generation, claim, &bot.BotSpec, r.Clock.Now()) {
		return fail(trigger.ErrStop)
	}
	output.EffectID = row.ID
	output.Text = trigger.CleanOutput(output.Text)
	if output.Earlier, err = earlierLogs(ctx, r.Outbox, row); err != nil {
		return fail(err)
	}
	return r.Outbox.RunOutputPut(ctx, &output)
}

// earlierLogs returns the logs of the runs before a row's current one (W29, the log).
func earlierLogs(ctx context.Context, outputs trigger.RunOutputs, row *trigger.Effect) (string, error) {
	if row.Generation == 0 {
		return "", nil
	}
	stored, err := outputs.RunOutputGet(ctx, row.TenantID, row.ID)
	switch {
	case errors.Is(err, tracker.ErrNotFound):
		return "", nil
	case err != nil:
		return "", err
	case stored.Generation == row.Generation:
		return stored.Earlier, nil
	}
	return runlog.BeforeRerun(stored.Earlier + stored.Text), nil
}
