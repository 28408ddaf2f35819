package engine

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/internal/engine/rounds"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/engine/waiting"
	"github.com/triggerd/triggerd/internal/model/format1"
	"github.com/triggerd/triggerd/internal/rule/message"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// launch sends one request to the bot. If the bot is unsafe, it first saves on the row
// that the delivery has started (W8, unsafe bots).
func (v *Evaluator) launch(ctx context.Context, row *trigger.Effect, bot *trigger.Bot, body string) Evaluation {
	if row.Lane == trigger.LanePromotions { // its subscription was changed: now it waits for the bot
		row.Lane = trigger.LaneBot(bot.ID)
		err := v.Store.EffectUpdate(ctx, row.Fence(), trigger.BotLaneStep(bot.ID))
		return Evaluation{Wait: time.Millisecond, Err: rows.Lookup(err)}
	}
	if bot.MaxRunning() > 0 && row.Slot == "" {
		// It was claimed with an outdated copy of the bot (W13, limits).
		return Evaluation{Wait: recentFor / 2}
	}
	rendered := body
	if row.Plan != nil && row.Plan.Promote == nil {
		rendered = "" // the plan has it
	}
	request := rows.Request(row, bot)
	request.Body = v.reports.Fill(row, bot, body)
	request.URLValues = v.sentURLValues(row, bot)
	if bot.Kind == trigger.BotPull && v.handOut == nil { // the instance that fetched it never reported: let others fetch it
		return Evaluation{Wait: time.Millisecond, Bot: bot}
	}
	switch allowed, err := v.countForDay(ctx, row); {
	case err != nil:
		return Evaluation{Err: rows.Lookup(err), Rendered: rendered, Bot: bot}
	case !allowed:
		return v.awaitDailyLimit(row, bot)
	}
	if storesBodyFirst(row, bot) && rendered != "" && row.Rendered == "" {
		if err := v.Store.EffectUpdate(ctx, row.Fence(), trigger.RenderStep(rendered).WithDigests(row)); err != nil {
			return Evaluation{Err: rows.Lookup(err)}
		}
	}
	if bot.Kind == trigger.BotPull {
		v.handOut(request)
		return Evaluation{HandedOut: true}
	}
	secret, next, err := rows.OpenSecrets(v.Sealer, bot)
	if err != nil {
		return Evaluation{Err: rows.Lookup(fmt.Errorf("open the secret of bot %s: %w", bot.ID, err)), Rendered: rendered}
	}
	judge, err := v.bot(bot).Judge()
	if err != nil {
		return Evaluation{Err: rows.Permanent("bot %s: %v", bot.Name(), err), Rendered: rendered}
	}
	if row.Replay == trigger.ReplayUnsafe || bot.Unsafe() {
		// If the bot was safe until now, an earlier attempt may have sent the launch
		// without saving that it started. The bot must have been edited since the row was
		// created then.
		unconfirmed := row.Replay != trigger.ReplayUnsafe && row.Attempts > 1 && !bot.UpdatedAt.Before(row.CreatedAt)
		row.Replay = trigger.ReplayUnsafe // even if the bot becomes safe again
		at := v.Board.Clock.Now()
		row.DeliveryStartedAt = at
		err := v.Store.EffectUpdate(ctx, row.Fence(), trigger.StartStep(at, rendered).WithDigests(row))
		switch {
		case errors.Is(err, trigger.ErrFenceLost):
			return Evaluation{Err: err}
		case err != nil:
			// Nothing was sent. If the start was saved nevertheless, the settle removes it.
			return Evaluation{Err: rows.Lookup(fmt.Errorf("save the start of the delivery: %w", err)), Rendered: rendered}
		case unconfirmed:
			return Evaluation{Reconcile: true}
		}
	}
	request.Secret, request.NextSecret, request.Judge = secret, next, judge
	var exchange *trigger.Exchange
	if bot.Records() {
		request.Record = func(x *trigger.Exchange) { exchange = x }
	}
	got, err := v.Launcher.Launch(ctx, request)
	if err != nil {
		if le := (*trigger.LaunchError)(nil); errors.As(err, &le) && le.Definite {
			v.uncountForDay(ctx, row)
		}
		return Evaluation{Err: err, Rendered: rendered, Bot: bot, exchange: exchange}
	}
	got = got.Clean()
	ev := Evaluation{Outcome: trigger.OutcomeLaunched, RunID: got.RunID, Rendered: rendered, Bot: bot, exchange: exchange}
	if bot.KnowsRuns() || row.HasThen || got != (trigger.Report{RunID: got.RunID}) {
		ev.Said = &got
	}
	return ev
}

// storesBodyFirst reports whether a launch needs a write of its own to store its body before it is sent. An unsafe bot's
// launch stores its body with its start. For timers and sweeps, see lostAfterSending. A bot's names stay those of the
// first attempt, even after a crash (W12, same key, same bytes).
func storesBodyFirst(row *trigger.Effect, bot *trigger.Bot) bool {
	unsafe := row.Replay == trigger.ReplayUnsafe || bot.Unsafe()
	needsBody := waiting.FiredByTime(row) || bot.Names
	return bot.Kind == trigger.BotPull || (needsBody && !unsafe)
}

// recordArgs stores the digest of a launch's args before the launch is sent (W14, runs). A report can precede the
// settle, which then changes nothing. Launches without args cost no write.
func (v *Evaluator) recordArgs(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription, bot *trigger.Bot, plan trigger.LaunchPlan) error {
	hasArgs := len(sub.Args)+len(sub.Vars) > 0
	if !hasArgs || plan.Body == "" || !bot.KnowsRuns() {
		return nil
	}
	if storedWithBody := row.Rendered != "" || storesBodyFirst(row, bot) || bot.Unsafe(); storedWithBody {
		return nil
	}
	return rows.Lookup(v.Store.EffectUpdate(ctx, row.Fence(), trigger.TouchStep(v.Board.Clock.Now()).WithDigests(row)))
}

// args returns the subscription's args for the row's event and its card, which may be nil.
func (v *Evaluator) args(ctx context.Context, row *trigger.Effect, s *trigger.Subscription, card *tracker.Card) (map[string]string, error) {
	args, err := v.matcher(s).LaunchArgs(v.screen().Visible(ctx, v.eventFor(row, s, card), card))
	if err != nil {
		return nil, cmp.Or(rows.NamesRead(row), rows.Permanent("%v", err))
	}
	return args, rows.NamesRead(row)
}

// newLaunch returns what a bot's templates read of a row: its event, its card, which may be nil, its digest and its args.
func (v *Evaluator) newLaunch(ctx context.Context, row *trigger.Effect, s *trigger.Subscription, b *trigger.Bot, card *tracker.Card) (*match.Launch, error) {
	l := &match.Launch{Event: v.eventFor(row, s, card), Card: card, Key: row.IdempotencyKey(), ReportURL: v.reports.Mark(row)}
	if b.KindOf() != trigger.BotSlack && !row.Feed { // people read a message, and a feed copies the card
		l.Event, l.Card = v.screen().Visible(ctx, l.Event, card)
	}
	digest, err := v.digest(ctx, row, s, b)
	if err != nil {
		return nil, err
	}
	if digest != nil {
		l.Digest = *digest
	}
	if l.Args, err = v.matcher(s).ArgsFor(l); err != nil {
		return nil, rows.Permanent("%v", err)
	}
	return l, nil
}

// renderLaunch returns the body of the launch. card is nil if the event has none. If the body has feedback on a
// pull request, the row records that before anything is sent (W23, rounds).
func (v *Evaluator) renderLaunch(ctx context.Context, row *trigger.Effect, s *trigger.Subscription, b *trigger.Bot, card *tracker.Card) (body string, err error) {
	if s.Compact {
		return renderCompact(row, s, b, v.eventFor(row, s, card), card)
	}
	var feedback []trigger.LaunchFeedback
	var received []string
	if card != nil && b.KindOf() != trigger.BotSlack {
		if feedback, received, err = rounds.Feedback(ctx, v.Store, row, card); err != nil {
			return "", rows.Lookup(err)
		}
	}
	if s.Rounds > 0 {
		received = append(received, rounds.Passed)
	}
	body, err = v.renderBody(ctx, row, s, b, card, feedback)
	if err = cmp.Or(rows.NamesRead(row), err); err != nil || len(received)+len(row.Received) == 0 {
		return body, err
	}
	stored := body
	if len(WantedLabels(row)) > 0 {
		stored = "" // the plan will have it
	}
	if err := v.Store.EffectUpdate(ctx, row.Fence(), trigger.ReceiveStep(received, stored).WithDigests(row)); err != nil {
		return "", rows.Lookup(err)
	}
	row.Received = received
	row.Rendered = stored
	return body, nil
}

func (v *Evaluator) renderBody(
	ctx context.Context, row *trigger.Effect, s *trigger.Subscription, b *trigger.Bot, card *tracker.Card, feedback []trigger.LaunchFeedback,
) (string, error) {
	launch, err := v.newLaunch(ctx, row, s, b, card)
	if err != nil {
		return "", err
	}
	comments, err := v.comments(ctx, row, b, card)
	if err != nil {
		return "", err
	}
	row.SetTemplate(s, b)
	conversation := trigger.NewConversation(row, comments)
	conversation.Feedback = feedback
	event := launch.Event
	conversation.Command = event.ParseCommand()
	if b.Body != "" {
		launch.Conversation = (&trigger.LaunchEvent{Event: row.Event, Conversation: conversation}).TranscriptSince(time.Time{})
		row.SetArgs(launch.Args, nil)
		return v.renderTemplate(ctx, row, s, b, launch)
	}
	body := newLaunchBody(row, s, b, launch)
	body.Event.Conversation = conversation
	if body.Vars, err = v.matcher(s).LaunchVars(event, launch.Card); err != nil {
		return "", rows.Permanent("%v", err)
	}
	row.SetArgs(launch.Args, body.Vars)
	if len(body.Vars) == 0 && sharedWithOldVersion(row) {
		body.Vars = nil
	}
	if b.KindOf() == trigger.BotSlack { // a notification is not worth a look-up of the author
		err = v.completeSlackBody(ctx, &body, row, s, launch)
	} else {
		err = v.completeBody(ctx, &body, row, b, card, comments)
	}
	if err != nil {
		return "", err
	}
	if event.Source == trigger.SourceExternal || event.Webhook != nil {
		return body.JSON() // json.Marshal would escape parts of the data
	}
	out, err := json.Marshal(body)
	if err != nil {
		return "", fmt.Errorf("render launch %s: %w", row.ID, err)
	}
	return string(out), nil
}

// renderTemplate returns the body of a launch for a bot that has its own.
func (v *Evaluator) renderTemplate(ctx context.Context, row *trigger.Effect, s *trigger.Subscription, b *trigger.Bot, l *match.Launch) (text string, err error) {
	template := v.bot(b)
	if template.ReadsMessage() {
		if l.Message, err = v.plainMessage(ctx, row, s, b, l); err != nil {
			return "", err
		}
	}
	if text, err = template.Body(l); err != nil {
		return "", rows.Permanent("bot %s: %v", b.Name(), err)
	}
	return text, nil
}

// newLaunchBody returns the part of the standard body that is the same for all kinds of bots.
func newLaunchBody(row *trigger.Effect, s *trigger.Subscription, b *trigger.Bot, l *match.Launch) trigger.LaunchBody {
	event := *l.Event
	event.TraceParent = "" // it is sent in a header
	// A bot could mistake the presumed trust for the verified one.
	event.Account = tracker.Account{}
	event.TrackerAt = time.Time{}
	event.OccurredAt = time.Time{} // it is only for the storm guard
	event.OnBehalfOf = ""          // it is only for routing
	body := trigger.LaunchBody{
		Type: "launch", ReportURL: l.ReportURL, EffectID: row.ID, TenantID: row.TenantID,
		Event:        trigger.LaunchEvent{ID: row.Event.ID(), Event: event},
		Subscription: trigger.LaunchSubscription{ID: s.ID, Name: s.Name(), Revision: s.Revision},
		Bot:          trigger.LaunchBot{ID: b.ID, Name: b.Name()},
		Args:         l.Args,
	}
	if isDigest(row) {
		body.LaunchDigest = &l.Digest
		body.Event.Payload = ""
	}
	if card := l.Card; card != nil {
		body.Card = &trigger.LaunchCard{ID: card.ID, Name: card.Name(), Key: card.AppKey, Rev: card.Rev, Title: card.Title, Body: card.Body, External: card.External}
	}
	addFeed(&body, s, l.Card)
	if b.Names {
		body.Names = message.NamesIn(&body, s, l.Card)
	}
	return body
}

// completeBody adds the card's author, and for a pull bot the card's story.
func (v *Evaluator) completeBody(
	ctx context.Context, body *trigger.LaunchBody, row *trigger.Effect, b *trigger.Bot, card *tracker.Card, comments []tracker.Comment,
) error {
	if card == nil {
		return nil
	}
	body.Card.Author = v.screen().AuthorOf(ctx, card)
	if b.Kind != trigger.BotPull {
		return nil
	}
	if author := body.Card.Author; author != nil {
		author.Approved = author.Outsider && card.Approved()
	}
	return rounds.AddStory(ctx, v.Store, body, row, b, card, comments)
}

// comments returns the card's comments for a bot that takes part in its conversation: one that may read them,
// has had a reply, was deferred, or is launched by a comment.
func (v *Evaluator) comments(ctx context.Context, row *trigger.Effect, bot *trigger.Bot, card *tracker.Card) ([]tracker.Comment, error) {
	replied := len(row.Answers()) > 0 || bot.Kind == trigger.BotPull && len(row.LatestRun().Replies) > 0
	takesPart := bot.Allows(trigger.RightRead) || replied || row.ResumesDeferred() || row.Event.Comment != nil
	if card == nil || !takesPart {
		return nil, nil
	}
	var comments []tracker.Comment
	var err error
	if card.CommentCount > 0 {
		comments, err = v.Board.Comments(ctx, card)
	}
	comments = withFiringComment(comments, &row.Event)
	if err == nil && bot.KindOf() != trigger.BotSlack {
		err = v.screen().VerifyAuthors(ctx, row.TenantID, comments)
	}
	return comments, rows.Lookup(err)
}

// sharedWithOldVersion reports whether the row was created by or beside a replica of 0.2.0. That version
// sends no empty vars, and may make another attempt of the launch (W12, same key, same bytes). Rows also
// lack a key if they are from 0.1.0, which does send empty vars.
func sharedWithOldVersion(row *trigger.Effect) bool {
	return row.Key == "" && format1.UUID(row.SubscriptionID) == ""
}
