package engine

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// launch sends one request to the bot. If the bot is unsafe, it first saves on the row
// that the delivery has started (W8, unsafe bots).
func (v *Evaluator) launch(ctx context.Context, row *trigger.Effect, bot *trigger.Bot, body string) Evaluation {
	if row.Lane == trigger.LanePromotions { // its subscription was changed: now it waits for the bot
		row.Lane = trigger.LaneBot(bot.ID)
		err := v.Outbox.EffectUpdate(ctx, row.Fence(), trigger.BotLaneStep(bot.ID))
		return Evaluation{Wait: time.Millisecond, Err: lookup(err)}
	}
	if bot.MaxRunning() > 0 && row.Slot == "" {
		// It was claimed by what was known of the bot some time ago (W13, limits).
		return Evaluation{Wait: recentFor / 2}
	}
	rendered := body
	if row.Plan != nil && row.Plan.Promote == nil {
		rendered = "" // the plan has it
	}
	request := trigger.LaunchRequest{
		Key: row.IdempotencyKey(), Attempt: row.Attempts, Generation: row.Generation, Bot: bot.BotSpec, Body: v.Reports.Fill(row, bot, body),
		TenantID: row.TenantID, EffectID: row.ID, SubscriptionID: row.SubscriptionID, BotID: bot.ID, TraceParent: row.Event.TraceParent,
	}
	if bot.Kind == trigger.BotPull && v.handOut == nil { // no report came from who had fetched it: now others may
		return Evaluation{Wait: time.Millisecond, Bot: bot}
	}
	if wait, err := v.countForDay(ctx, row); wait > 0 || err != nil {
		return Evaluation{Wait: wait, Err: lookup(err), Rendered: rendered, Bot: bot}
	}
	if bot.Kind == trigger.BotPull {
		if rendered != "" && row.Rendered == "" {
			if err := v.Outbox.EffectUpdate(ctx, row.Fence(), trigger.RenderStep(rendered)); err != nil {
				return Evaluation{Err: lookup(err)}
			}
		}
		v.handOut(request)
		return Evaluation{HandedOut: true}
	}
	secret, next, err := openSecrets(v.Sealer, bot)
	if err != nil {
		return Evaluation{Err: lookup(fmt.Errorf("open the secret of bot %s: %w", bot.ID, err)), Rendered: rendered}
	}
	judge, err := v.bot(bot).Judge()
	if err != nil {
		return Evaluation{Err: permanentError("bot %s: %v", bot.Name(), err), Rendered: rendered}
	}
	if row.Replay == trigger.ReplayUnsafe || bot.Unsafe() {
		// If the bot was safe until now, an earlier attempt may have sent the launch
		// without saving that it started. The bot must have been edited since the row was
		// created then.
		doubt := row.Replay != trigger.ReplayUnsafe && row.Attempts > 1 && !bot.UpdatedAt.Before(row.CreatedAt)
		row.Replay = trigger.ReplayUnsafe // even if the bot becomes safe again
		at := v.Board.Clock.Now()
		row.DeliveryStartedAt = at
		err := v.Outbox.EffectUpdate(ctx, row.Fence(), trigger.StartStep(at, rendered))
		switch {
		case errors.Is(err, trigger.ErrFenceLost):
			return Evaluation{Err: err}
		case err != nil:
			// Nothing was sent. If the start was saved nevertheless, the settle removes it.
			return Evaluation{Err: lookup(fmt.Errorf("save the start of the delivery: %w", err)), Rendered: rendered}
		case doubt:
			return Evaluation{Reconcile: true}
		}
	}
	request.Secret, request.NextSecret, request.Judge = secret, next, judge
	got, err := v.Launcher.Launch(ctx, request)
	if err != nil {
		if le := (*trigger.LaunchError)(nil); errors.As(err, &le) && le.Definite {
			v.uncountForDay(ctx, row)
		}
		return Evaluation{Err: err, Rendered: rendered, Bot: bot}
	}
	got = got.Clean()
	ev := Evaluation{Outcome: trigger.OutcomeLaunched, RunID: got.RunID, Rendered: rendered, Bot: bot}
	if bot.KnowsRuns() || row.HasThen || got != (trigger.Report{RunID: got.RunID}) {
		ev.Said = &got
	}
	return ev
}

// openSecrets opens the secrets that sign the bot's launches. next is nil unless the secret
// is being rotated.
func openSecrets(sealer trigger.Sealer, bot *trigger.Bot) (secret, next []byte, err error) {
	if bot.Secret == "" {
		return nil, nil, nil
	}
	owner := trigger.BotOwner(bot.TenantID, bot.ID)
	if secret, err = sealer.Open(owner, bot.Secret); err != nil || bot.NextSecret == "" {
		return secret, nil, err
	}
	next, err = sealer.Open(owner, bot.NextSecret)
	return secret, next, err
}

// args returns the subscription's args for the row's event and its card, which may be nil.
func (v *Evaluator) args(row *trigger.Effect, s *trigger.Subscription, card *tracker.Card) (map[string]string, error) {
	args, err := v.matcher(s).LaunchArgs(&row.Event, card)
	if err != nil {
		return nil, permanentError("%v", err)
	}
	return args, nil
}

// renderLaunch returns the body of the launch. card is nil if the event has none.
func (v *Evaluator) renderLaunch(ctx context.Context, row *trigger.Effect, s *trigger.Subscription, b *trigger.Bot, card *tracker.Card) (string, error) {
	args, err := v.args(row, s, card)
	if err != nil {
		return "", err
	}
	conversation, err := v.conversation(ctx, row, b, card)
	if err != nil {
		return "", err
	}
	if b.Body != "" {
		text, err := v.bot(b).Body(&match.Launch{Event: &row.Event, Card: card, Args: args, Key: row.IdempotencyKey(), ReportURL: v.Reports.Mark(row), Conversation: conversation.Transcript()})
		if err != nil {
			return "", permanentError("bot %s: %v", b.Name(), err)
		}
		return text, nil
	}
	vars, err := v.matcher(s).LaunchVars(&row.Event, card)
	if err != nil {
		return "", permanentError("%v", err)
	}
	if len(vars) == 0 && v.sharedWithOldVersion(row) {
		vars = nil
	}
	event := row.Event
	event.TraceParent = "" // it is sent in a header
	// A bot could mistake the presumed trust for the verified one.
	event.Account = tracker.Account{}
	event.TrackerAt = time.Time{}
	event.OnBehalfOf = "" // it is only for routing
	body := trigger.LaunchBody{
		Type: "launch", ReportURL: v.Reports.Mark(row), EffectID: row.ID, TenantID: row.TenantID,
		Event:        trigger.LaunchEvent{ID: row.Event.ID(), Event: event, Conversation: conversation},
		Subscription: trigger.LaunchSubscription{ID: s.ID, Name: s.Name(), Revision: s.Revision},
		Bot:          trigger.LaunchBot{ID: b.ID, Name: b.Name()},
		Args:         args,
		Vars:         vars,
	}
	if card != nil {
		body.Card = &trigger.LaunchCard{ID: card.ID, Name: card.Name(), Rev: card.Rev, Title: card.Title, Body: card.Body, External: card.External}
		if b.Kind != trigger.BotSlack { // a notification is not worth a look-up
			body.Card.Author = v.authorOf(ctx, card)
		}
	}
	if b.Kind == trigger.BotSlack && event.ToColumn != "" {
		board, err := v.Config.Boards().Get(ctx, row.TenantID, event.BoardID)
		if err != nil && !errors.Is(err, tracker.ErrNotFound) {
			return "", lookup(err)
		}
		body.Event.ColumnNames = map[string]string{event.ToColumn: board.ColumnTitle(event.ToColumn)}
		if event.FromColumn != "" {
			body.Event.ColumnNames[event.FromColumn] = board.ColumnTitle(event.FromColumn)
		}
	}
	if event.Source == trigger.SourceExternal {
		return trigger.EncodeJSON(body) // json.Marshal would escape parts of the data
	}
	out, err := json.Marshal(body)
	if err != nil {
		return "", fmt.Errorf("render launch %s: %w", row.ID, err)
	}
	return string(out), nil
}

// authorOf returns the author of a card's text, or an outsider who has edited it; nil for a card that was
// written on the board. If the tracker can't be asked, the trust that it has reported applies.
func (v *Evaluator) authorOf(ctx context.Context, card *tracker.Card) *trigger.Author {
	for _, account := range []tracker.Account{card.Author, card.AuthorEdit.By} {
		if outsider, err := v.isOutsider(ctx, card.TenantID, account); outsider || err != nil && account.Presumed == tracker.Outsider {
			return &trigger.Author{Name: account.Login, Outsider: true}
		}
	}
	if card.External == nil {
		return nil
	}
	return &trigger.Author{Name: cmp.Or(card.OpenedBy, card.Author.Login)}
}
