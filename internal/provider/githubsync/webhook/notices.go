package webhook

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// notice records that a check or a workflow has ended, or that a pull request was reviewed, for the
// cards of the pull requests. The events go straight into the log: a commit can have a hundred checks,
// which would fill the cards.
func (h *Handler) notice(ctx context.Context, d *delivery) (*inbound.Answer, error) {
	n, err := githubsync.ParseNotice(d.Body)
	if err != nil {
		return unusable(err)
	}
	if n.AppID != 0 && n.AppID == d.Hook.AppID {
		return inbound.Ignored("triggerd created this check")
	}
	var own *trigger.Effect
	if n.RunID != "" {
		own = h.runOf(ctx, d, n.RunID)
	}
	switch {
	case own != nil && !d.MayCall:
		return h.Defer(ctx, d.Request, "")
	case own != nil: // the delivery proves nothing: the hook can be another person's than the bot
		_, _ = h.Runs.Ask(ctx, own) // after a failure, GitHub is asked again as for any run
	}
	tenantID, read := d.Hook.TenantID, time.Now()
	cards, err := h.noticedCards(ctx, d, n)
	if err != nil {
		return nil, d.NotStored(err)
	}
	answer := &inbound.Answer{Status: trigger.DeliveryAccepted}
	var events []trigger.Event
	for _, card := range cards {
		if card.Deleted {
			continue
		}
		// A linked card adds no request to GitHub: there, author_association decides a review's result.
		if card.link == nil {
			if err := h.checkReviewer(ctx, d, n, card.Card); errors.Is(err, inbound.ErrLookUp) {
				return h.Defer(ctx, d.Request, "")
			} else if err != nil {
				return nil, err
			}
		}
		e, err := h.noticeEvent(ctx, d.Hook, n, card)
		if err != nil {
			return nil, d.NotStored(err)
		}
		events = append(events, e)
		answer.CardID, answer.Event = card.ID, string(n.Kind)
	}
	if len(events) == 0 && own == nil {
		return inbound.Ignored("it belongs to no pull request that has a card")
	}
	seqs, err := h.Board.Relay.Append(ctx, tenantID, events, read)
	if err != nil && !errors.Is(err, trigger.ErrEventExists) { // another hook has got it, too
		return nil, d.NotStored(err)
	}
	if len(events) > 0 {
		answer.Seq = seqs[events[len(events)-1].EID]
	}
	return answer, nil
}

// checkReviewer sets a review's result by its author's access, because author_association hides
// private members. If the look-up fails, a review that would lose its result is retried.
func (h *Handler) checkReviewer(ctx context.Context, d *delivery, n *githubsync.Notice, card *tracker.Card) error {
	reviewer := n.Account(d.Hook.ID, card)
	if h.Trust == nil || !n.HasVerdict() || reviewer.IsZero() {
		return nil
	}
	if h.callsLater(d) {
		return inbound.ErrLookUp
	}
	trust, err := h.Trust.Trust(ctx, d.Hook.TenantID, reviewer)
	switch {
	case err == nil:
		n.SetTrust(trust)
	case reviewer.Presumed == tracker.Outsider:
		return &inbound.Rejection{Status: http.StatusServiceUnavailable, Why: "the reviewer's access could not be looked up: " + err.Error() + ". Redeliver the review", Cause: err}
	}
	return nil
}

// noticeEvent returns the event for a card. Its id is the same whenever it is delivered.
func (h *Handler) noticeEvent(ctx context.Context, hook *trigger.Hook, n *githubsync.Notice, card noticed) (e trigger.Event, err error) {
	now, is := h.Store.Now(), card.Snapshot()
	e = trigger.Event{TenantID: hook.TenantID, Source: trigger.SourceCustom, BoardEvent: tracker.BoardEvent{
		EID:  fmt.Sprintf("%s:%s:%s:%s", trigger.SourceCustom, n.Kind, card.ID, n.ID),
		Kind: n.Kind, At: now, Actor: n.Actor(hook.ID), Account: n.Account(hook.ID, card.Card), Notice: new(n.Notice),
		BoardID: card.BoardID, CardID: card.ID, Card: card.Name(), CardRev: card.Rev, Before: is, After: is,
		TraceParent: tracker.TraceParentOf(ctx), OccurredAt: n.At,
	}}
	e.TakeWebhook(ctx, card.Card)
	e.MovePayload()
	if card.link != nil {
		e.Account = n.LinkedAccount(hook.ID, card.link)
		e.Notice.PullRequest = card.link.Value
		e.Notice.FromRun = new(card.link.Reported)
	}
	if n.ByBot() { // it may have followed from a launch
		e.Cause, err = rows.InheritedCause(ctx, h.Store, hook.TenantID, card.BoardID, card.ID, now)
	}
	return e, errors.Join(err, e.Validate())
}

// runOf returns the launch that has started a workflow run and is still running; nil if there is none.
func (h *Handler) runOf(ctx context.Context, d *delivery, runID string) *trigger.Effect {
	bots, err := h.Store.Bots().List(ctx, d.Hook.TenantID)
	if err != nil {
		return nil
	}
	for i := range bots {
		bot := &bots[i]
		if bot.Kind != trigger.BotGitHub || !strings.EqualFold(bot.GitHub.Repository, d.Repository.FullName) {
			continue
		}
		running, err := h.Store.EffectList(ctx, trigger.EffectQuery{TenantID: bot.TenantID, SlotsOf: bot.ID}.Select(trigger.ViewSummary))
		if err != nil {
			return nil
		}
		for _, row := range running {
			if row.RunID != runID || row.State != trigger.StateRunning {
				continue
			}
			whole, _ := h.Store.EffectGet(ctx, bot.TenantID, row.ID) // polling ends the run, too
			return whole
		}
	}
	return nil
}
