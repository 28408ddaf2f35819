// Package outsiders decides whether an outsider's event or unapproved text holds a row, and records the approvals of
// a card's text (W15, outsiders).
package outsiders

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Screen tells outsiders from trusted people. All fields but Trust are required.
type Screen struct {
	Board  *board.Board
	Outbox trigger.EffectOutbox
	Bots   trigger.Table[trigger.Bot]
	// Trust asks trackers about people's access. Without it, tracker.Account.Presumed applies.
	Trust trigger.TrustChecker
}

// ScreenEarly has a new row screened before it enters its bot's lane, if a hold is likely or would
// show late: a pull bot's rows get no attempt until it fetches them, and an approval would be requested
// first. It only affects when the hold shows, because every attempt screens its row.
func ScreenEarly(row *trigger.Effect, sub *trigger.Subscription, m *match.Matcher, readBot func(id string) *trigger.Bot) {
	if row.Feed {
		return
	}
	account := row.Event.Account
	_, approves := row.TextApproval()
	textMayHold := !approves && rows.ComesFromOutside(row.Event) && sub.Outsiders != trigger.OutsidersAllow
	botID, inBotLane := trigger.BotOf(row.Lane)
	if (account.IsZero() && !textMayHold) || row.State.Over() || !inBotLane {
		return
	}
	bot := readBot(botID)
	if bot == nil || m.OutsidersFor(&row.Event, bot.KindOf()) == trigger.OutsidersAllow {
		return
	}
	if account.Presumed == tracker.Outsider || bot.Kind == trigger.BotPull || sub.Approve {
		row.Lane = trigger.LanePromotions
		row.AnnounceAt = time.Time{}
		rows.SetFate(row, sub)
	}
}

// ReplacedWhileHeld reports whether a person has released the row from a hold for an outsider after
// its subscription had fired again for the card, as when a maintainer sets the label again. Comments
// and other events that don't change the card are each a request of their own.
func (s Screen) ReplacedWhileHeld(ctx context.Context, row *trigger.Effect) (bool, error) {
	n := len(row.History)
	if n == 0 || row.ConsumeMarked || !row.Unsent() || row.Generation > 0 || row.Event.Source != trigger.SourceBoard || row.Event.Comment != nil || row.Event.Notice != nil {
		return false, nil
	}
	release := row.History[n-1]
	if release.Action != trigger.ActionRelease || (release.Reason != trigger.ReasonOutsider && release.Reason != trigger.ReasonOutsiderEdit) {
		return false, nil
	}
	found, err := s.Outbox.EffectList(ctx, trigger.EffectQuery{TenantID: row.TenantID, CardIDs: []string{row.CardID}, AfterID: row.ID, Limit: rows.RecentMax}.Select(trigger.ViewStatus))
	return slices.ContainsFunc(found, func(o trigger.Effect) bool {
		return o.SubscriptionID == row.SubscriptionID && o.Job() != trigger.JobThen && rows.CountsForCard(&o) && !rows.IsUnscreened(&o)
	}), err
}

// Fate applies the subscription's policy to the row's event and to its card's text. text is nil if there is no card.
func (s Screen) Fate(ctx context.Context, c rows.Candidate, text *TextCheck) (trigger.Fate, error) {
	row := c.Row
	bot := c.Bot
	event := row.Event
	if text != nil && (!row.Job().ForBot() || len(text.approvals) == 0) {
		event.Account = rows.AccountOf(row, text.text)
	}
	required := func(s tracker.Setting) bool {
		return c.Sub != nil && c.Matcher.WithFiles(c.Card).Requires(&row.Event, s)
	}
	if setter, found := rows.OutsiderBehindTimer(row, c.Card, required); found {
		event.Account = setter
	}
	policy := trigger.OutsidersAllow
	if c.Sub != nil {
		policy = c.Matcher.OutsidersFor(&event, bot.KindOf())
	}
	retriesFailure := row.Owed() && len(row.Errors) > 0 // the trigger has allowed the event before an edit
	if policy != trigger.OutsidersAllow && row.Approval() == nil {
		switch outsider, err := s.IsOutsider(ctx, row.TenantID, event.Account); {
		case err != nil:
			return trigger.Fate{}, err
		case outsider && policy == trigger.OutsidersIgnore && !row.ConsumeMarked && !retriesFailure:
			return trigger.Fate{State: trigger.StateDone, Outcome: trigger.OutcomeOutsiderIgnored}, nil
		case outsider:
			return trigger.Fate{State: trigger.StateHeld, Reason: trigger.ReasonOutsider}, nil
		}
	}
	switch {
	case text == nil:
	case row.Job().ForBot():
		if reason, err := text.Hold(ctx, bot); reason != "" || err != nil {
			return trigger.Fate{State: trigger.StateHeld, Reason: reason}, err
		}
	case text.m.Subscription().OutsidersPolicy(bot.KindOf()) != trigger.OutsidersAllow && editConcernsAction(row, text.m.Subscription().Do, text.text):
		if outsider, err := s.IsOutsider(ctx, row.TenantID, text.text.TextAuthor()); outsider || err != nil {
			return trigger.Fate{State: trigger.StateHeld, Reason: trigger.ReasonOutsiderEdit}, err
		}
	}
	return trigger.Fate{State: trigger.StatePending}, nil
}

// IsOutsider reports whether an account is an outsider's. It asks the tracker if it can.
func (s Screen) IsOutsider(ctx context.Context, tenantID string, a tracker.Account) (bool, error) {
	if a.IsZero() || s.Trust == nil {
		return a.Presumed == tracker.Outsider, nil
	}
	trust, err := s.Trust.Trust(ctx, tenantID, a)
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

// VerifyAuthors looks up the authors of comments who are only presumed to be outsiders. An import leaves that to the
// launch, and GitHub reports an organization's private members like strangers.
func (s Screen) VerifyAuthors(ctx context.Context, tenantID string, comments []tracker.Comment) error {
	for i := range comments {
		c := &comments[i]
		if !c.ByOutsider() || c.KnownOutsider {
			continue
		}
		outsider, err := s.IsOutsider(ctx, tenantID, c.Account)
		if err != nil {
			return err
		}
		if !outsider {
			c.Account.Presumed = tracker.Trusted
		}
	}
	return nil
}

// AuthorOf returns the author of a card's text, or an outsider who has edited it; nil for a card that was
// written on the board. If the tracker can't be asked, the trust that it has reported applies.
func (s Screen) AuthorOf(ctx context.Context, card *tracker.Card) *trigger.Author {
	for _, account := range []tracker.Account{card.Author, card.AuthorEdit.By} {
		if outsider, err := s.IsOutsider(ctx, card.TenantID, account); outsider || (err != nil && account.Presumed == tracker.Outsider) {
			return &trigger.Author{Name: account.Login, Outsider: true}
		}
	}
	if card.External == nil {
		return nil
	}
	return &trigger.Author{Name: cmp.Or(card.OpenedBy, card.Author.Login)}
}
