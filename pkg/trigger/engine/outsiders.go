package engine

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// screenEarly has a new row screened before it enters its bot's lane, if a hold is likely or would
// show late: a pull bot's rows get no attempt until it fetches them, and an approval would be requested
// first. It only affects when the hold shows, because every attempt screens its row.
func screenEarly(row *trigger.Effect, sub *trigger.Subscription, m *match.Matcher, readBot func(id string) *trigger.Bot) {
	account := row.Event.Account
	_, approves := row.TextApproval()
	textMayHold := !approves && comesFromOutside(row.Event) && sub.Outsiders != trigger.OutsidersAllow
	botID, inBotLane := trigger.BotOf(row.Lane)
	if account.IsZero() && !textMayHold || row.State.Over() || !inBotLane {
		return
	}
	bot := readBot(botID)
	if bot == nil || !textMayHold && m.OutsidersFor(&row.Event, bot.Kind) == trigger.OutsidersAllow {
		return
	}
	if account.Presumed == tracker.Outsider || bot.Kind == trigger.BotPull || sub.Approve {
		row.Lane = trigger.LanePromotions
		row.AnnounceAt = time.Time{}
		rows.SetFate(row, sub)
	}
}

// replacedWhileHeld reports whether a person has released the row from a hold for an outsider after
// its subscription had fired again for the card, as when a maintainer sets the label again. Comments
// and other events that don't change the card are each a request of their own.
func (v *Evaluator) replacedWhileHeld(ctx context.Context, row *trigger.Effect) (bool, error) {
	n := len(row.History)
	if n == 0 || row.ConsumeMarked || !row.Unsent() || row.Generation > 0 || row.Event.Source != trigger.SourceBoard || row.Event.Comment != nil || row.Event.Notice != nil {
		return false, nil
	}
	release := row.History[n-1]
	if release.Action != trigger.ActionRelease || release.Reason != trigger.ReasonOutsider && release.Reason != trigger.ReasonOutsiderEdit {
		return false, nil
	}
	found, err := v.Outbox.EffectList(ctx, trigger.EffectQuery{TenantID: row.TenantID, CardIDs: []string{row.CardID}, AfterID: row.ID, Limit: rows.RecentMax}.Select(trigger.ViewStatus))
	return slices.ContainsFunc(found, func(o trigger.Effect) bool {
		return o.SubscriptionID == row.SubscriptionID && o.Job() != trigger.JobThen && countsForCard(&o) && !isUnscreened(&o)
	}), err
}

// outsiderFate applies the subscription's policy to the row's event and to its card's text. text is nil if
// there is no card. A subscription can have been deleted only after the row passed this check and consumed its label.
func (c *candidate) outsiderFate(ctx context.Context, text *textCheck) (trigger.Fate, error) {
	v, row, bot := c.v, c.row, c.bot
	event := row.Event
	if text != nil && (!row.Job().ForBot() || len(text.approvals) == 0) {
		event.Account = rows.AccountOf(row, text.text)
	}
	required := func(s tracker.Setting) bool { return c.sub != nil && c.m.WithFiles(c.card).Requires(&row.Event, s) }
	if setter, found := rows.OutsiderBehindTimer(row, c.card, required); found {
		event.Account = setter
	}
	if text != nil && !event.Account.IsZero() && authorChoosesColumn(text.text) {
		event.Account.ChoosesColumn = true
	}
	policy := trigger.OutsidersAllow
	if c.sub != nil {
		policy = c.m.OutsidersFor(&event, bot.Kind)
	}
	if policy != trigger.OutsidersAllow && row.Approval() == nil {
		switch outsider, err := v.isOutsider(ctx, row.TenantID, event.Account); {
		case err != nil:
			return trigger.Fate{}, err
		case outsider && policy == trigger.OutsidersIgnore && !row.ConsumeMarked:
			return trigger.Fate{State: trigger.StateDone, Outcome: trigger.OutcomeOutsiderIgnored}, nil
		case outsider:
			return trigger.Fate{State: trigger.StateHeld, Reason: trigger.ReasonOutsider}, nil
		}
	}
	switch {
	case text == nil:
	case row.Job().ForBot():
		if reason, err := text.hold(ctx, bot.Kind); reason != "" || err != nil {
			return trigger.Fate{State: trigger.StateHeld, Reason: reason}, err
		}
	case editConcernsAction(row, text.m.Subscription().Do, text.text) && (policy != trigger.OutsidersAllow || !rows.AllowsEdits(row, text.m.Subscription(), bot.Kind, text.text)):
		if outsider, err := v.isOutsider(ctx, row.TenantID, text.text.TextAuthor()); outsider || err != nil {
			return trigger.Fate{State: trigger.StateHeld, Reason: trigger.ReasonOutsiderEdit}, err
		}
	}
	return trigger.Fate{State: trigger.StatePending}, nil
}

// authorChoosesColumn reports whether the card's tracker lets outsiders choose the column. Cards and events of
// 0.3.0 don't record that, and of its trackers only GitHub does not.
func authorChoosesColumn(card *tracker.Card) bool {
	return card.Author.ChoosesColumn || card.OpenedBy == "" && card.External != nil && !tracker.IsGitHub(card.External.Provider)
}

func (v *Evaluator) isOutsider(ctx context.Context, tenantID string, a tracker.Account) (bool, error) {
	checker := v.root().Trust
	if a.IsZero() || checker == nil {
		return a.Presumed == tracker.Outsider, nil
	}
	trust, err := checker.Trust(ctx, tenantID, a)
	if err != nil {
		// Not wrapped: the tracker's *trigger.LaunchError would count against the bot.
		return false, fmt.Errorf("look up the access of %s: %s", a.Login, err.Error())
	}
	return trust == tracker.Outsider, nil
}

// rescreenMax is how many of a card's newest rows Rescreen looks at.
const rescreenMax = 100

// Rescreen has workers check the card's pending launches now, after an outsider's edit. Every
// attempt checks them anyway, but a launch that waits for its bot would not show the hold before.
func Rescreen(ctx context.Context, store trigger.Store, card *tracker.Card) error {
	found, err := store.EffectList(ctx, trigger.EffectQuery{TenantID: card.TenantID, CardIDs: []string{card.ID}, Newest: true, Limit: rescreenMax})
	if err != nil {
		return err
	}
	found = slices.DeleteFunc(found, func(row trigger.Effect) bool {
		return !row.Job().ForBot() || row.State != trigger.StatePending || row.Slot != "" || !rows.EditedSinceDecision(&row, card)
	})
	if len(found) == 0 {
		return nil
	}
	marks := rows.LaneMarks{}
	for i := range found {
		marks.Due(card.TenantID, trigger.LanePromotions, found[i].NotBefore)
	}
	_, err = rows.UpdateAsRead(ctx, store, found, trigger.RescreenStep())
	return errors.Join(err, rows.MarkLanes(ctx, store, marks.List()...))
}
