package inbound

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func changesBlocker(r *provider.Report) bool {
	return r.Single && (r.Actions[0].Kind == provider.Blocked || r.Actions[0].Kind == provider.Unblocked)
}

// applyBlockers applies what the report says about the blockers of a card, which may be nil.
func (a *applier) applyBlockers(ctx context.Context, card *tracker.Card) error {
	if card == nil {
		return nil
	}
	if !changesBlocker(a.report) {
		return a.SetBlockers(ctx, a.Hook, card, a.report.Blockers, a.asked)
	}
	changed, err := a.Board.Edit(ctx, card.TenantID, card.ID, mirror.ChangeBlocker(a.Hook.ID, a.deliveryID, a.report.Actions[0]))
	a.count(changed.Event)
	return err
}

// SetBlockers gives a card the blockers that the tracker listed when it was asked, unless they are unknown.
func (c *Cards) SetBlockers(ctx context.Context, hook *trigger.Hook, card *tracker.Card, cardIDs []string, asked time.Time) error {
	if !hook.SyncsBlockers() || cardIDs == nil {
		return nil
	}
	set := mirror.ListBlockers(hook.ID, cardIDs, cmp.Or(asked, c.Store.Now()))
	if next, _, _ := set(card.Clone(), time.Time{}); next == nil {
		return nil
	}
	_, err := c.Board.Edit(ctx, card.TenantID, card.ID, set)
	return err
}

// ReadBlockers asks the tracker for a card's blockers, and stores them. An issue without a card does not block, so it
// also reads the open blockers that have none yet. It returns the names of those that still have none, also with an error.
func (h *Handler) ReadBlockers(ctx context.Context, hook *trigger.Hook, card *tracker.Card) (cardless []string, _ error) {
	f, err := h.readingFeed(hook)
	if err != nil {
		return nil, err
	}
	asked := h.Store.Now()
	blockers, err := f.Reader.BlockersOf(ctx, card.External)
	if err == nil {
		err = h.SetBlockers(ctx, hook, card, provider.CardIDsOf(blockers), asked)
	}
	if err != nil {
		return nil, err
	}
	blockers = slices.DeleteFunc(blockers, func(b provider.Blocker) bool { return b.Open == nil })
	missing, unread := h.withoutCards(ctx, card.TenantID, provider.CardIDsOf(blockers))
	for _, b := range blockers {
		if slices.Contains(missing, b.CardID) {
			unread = cmp.Or(h.readBlocker(ctx, hook, card.External.Repo, b.Open), unread)
		}
	}
	missing, err = h.withoutCards(context.WithoutCancel(ctx), card.TenantID, missing)
	for _, b := range blockers {
		if slices.Contains(missing, b.CardID) {
			cardless = append(cardless, nameOf(b.Open))
		}
	}
	return cardless, cmp.Or(err, unread)
}

// readBlocker applies a blocker through each hook on the same server that may give it a card.
func (h *Handler) readBlocker(ctx context.Context, blocked *trigger.Hook, blockedRepo string, issue *tracker.External) error {
	hooks, err := h.Store.Hooks().List(ctx, blocked.TenantID)
	for i := 0; err == nil && i < len(hooks); i++ {
		hook := &hooks[i]
		sameServer := hook.Title() == blocked.Title() && hook.ServerURL() == blocked.ServerURL()
		mayFollow := followsReference(hook, blockedRepo, issue.Repo) || (hook.Project != "" && hook.Owns(issue.Repo))
		if sameServer && mayFollow && hook.HasToken() {
			err = h.CatchUp(ctx, hook, issue)
		}
	}
	return err
}
