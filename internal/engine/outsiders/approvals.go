package outsiders

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// A launch needs a trusted person's approval of an outsider's text (W15, outsiders). The card records the
// approvals: the board those that set a label, an assignee or a column, and the worker those that count for
// all triggers. For what the card lacks, its rows and events are searched.

// TextCheck decides whether the text of a card holds a launch.
type TextCheck struct {
	screen Screen
	row    *trigger.Effect
	m      *match.Matcher
	// text is a copy of the card, with what else is known about its author and their edits.
	text *tracker.Card
	// approvals are those that were found so far, and count for the row.
	approvals []tracker.Approval
}

// NewTextCheck returns the check of a card's text for a row. It reads nothing yet.
func (s Screen) NewTextCheck(row *trigger.Effect, m *match.Matcher, card *tracker.Card) *TextCheck {
	c := &TextCheck{screen: s, row: row, m: m.WithFiles(card), text: new(*card)}
	c.add(card.Approvals...)
	if own, ok := row.TextApproval(); ok {
		c.add(own)
	}
	if card.Author.IsZero() && !card.AuthorEdit.By.IsZero() { // an outsider has replaced a trusted author's text
		c.add(tracker.OutdatedApproval())
	}
	return c
}

func (c *TextCheck) add(approvals ...tracker.Approval) {
	for _, a := range approvals {
		if a.ForAll() || c.m.Requires(&c.row.Event, a.For) {
			c.approvals = append(c.approvals, a)
		}
	}
}

// approved reports whether one of the approvals covers the current text.
func (c *TextCheck) approved() bool {
	return slices.ContainsFunc(c.approvals, c.text.Covers)
}

// Hold returns the reason for which the launch is held; "" if it is not.
func (c *TextCheck) Hold(ctx context.Context, bot *trigger.Bot) (trigger.Reason, error) {
	sub := c.m.Subscription()
	if c.approved() || sub.OutsidersPolicy(bot.KindOf()) == trigger.OutsidersAllow {
		return "", nil
	}
	edited := rows.EditedSinceDecision(c.row, c.text)
	notifiesOfHold := sub.Outsiders == "" && c.row.Event.Kind == trigger.KindEffectHeld && !bot.DoesWork()
	if notifiesOfHold && !edited { // if it were held in turn, nobody would learn of either
		return "", nil
	}
	if err := c.findAuthor(ctx); err != nil {
		return "", err
	}
	if outsider, err := c.screen.IsOutsider(ctx, c.row.TenantID, c.text.TextAuthor()); !outsider || err != nil {
		return "", err
	}
	switch err := c.searchHistory(ctx); {
	case err != nil || c.approved():
		return "", err
	case edited || len(c.approvals) > 0:
		return trigger.ReasonOutsiderEdit, nil
	}
	return trigger.ReasonOutsider, nil
}

// Record stores the row's approval on its card for all triggers, because the card outlasts rows and events.
// It returns the card for the rest of the attempt.
func (c *TextCheck) Record(ctx context.Context, card *tracker.Card) (*tracker.Card, error) {
	if len(c.approvals) == 0 || card.TextAuthor().IsZero() || card.Deleted {
		return card, nil
	}
	approval := c.approvals[max(0, slices.IndexFunc(c.approvals, c.text.Covers))]
	approval.For = tracker.Setting{}
	if card.Approved() || !card.Clone().Approve(approval) {
		return card, nil
	}
	changed, err := c.screen.Board.EditFrom(ctx, card, func(now *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if now == nil || now.Incarnation != card.Incarnation || now.Approved() || !now.Approve(approval) {
			return nil, nil, nil
		}
		return now, nil, nil
	})
	if changed.Written && changed.Card.Rev == card.Rev+1 { // otherwise it may have a text that was not checked
		return changed.Card, nil
	}
	return card, err
}

// Withholds reports whether the text is an outsider's, and has no approval on its card.
func (c *TextCheck) Withholds(ctx context.Context) (bool, error) {
	if c.approved() {
		return false, nil
	}
	if err := c.findAuthor(ctx); err != nil {
		return false, err
	}
	return c.screen.IsOutsider(ctx, c.row.TenantID, c.text.TextAuthor())
}

// PassOn gives the card that a row creates, which may repeat the text of source, that text's author and approval.
func PassOn(row *trigger.Effect, m *match.Matcher, source, created *tracker.Card) {
	c := Screen{}.NewTextCheck(row, m, source)
	author := c.text.TextAuthor()
	switch {
	case author.IsZero() || !created.Author.IsZero() && created.Author.Login != author.Login:
		return
	case c.approved():
		created.Approvals = []tracker.Approval{{Rev: 1}}
		return
	case len(c.approvals) > 0:
		created.Approvals = []tracker.Approval{tracker.OutdatedApproval()}
	}
	created.Author = author
}

// findAuthor finds out who wrote the text of a card that an earlier release has created without saying so. A
// mirror has no such author once its title is approved on the original.
func (c *TextCheck) findAuthor(ctx context.Context) error {
	known := !c.text.TextAuthor().IsZero() || c.text.OpenedBy != ""
	switch {
	case c.text.MirrorOf != nil:
	case known:
		return nil
	default:
		return c.findOpener(ctx)
	}
	original, err := c.screen.Board.CardGet(ctx, c.text.TenantID, c.text.MirrorOf.CardID)
	switch {
	case errors.Is(err, tracker.ErrNotFound):
		return nil
	case err != nil:
		return err
	case original.Title == c.text.Title && original.Approved():
		c.text.Author = tracker.Account{}
		return nil
	case known:
		return nil
	}
	check := &TextCheck{screen: c.screen, text: original}
	err = check.findAuthor(ctx)
	c.text.Author = original.TextAuthor()
	return err
}

// searchHistory adds the approvals that the card does not record: those of rows that have had no attempt,
// and those from earlier releases.
func (c *TextCheck) searchHistory(ctx context.Context) error {
	events, err := c.events(ctx)
	if err != nil {
		return err
	}
	// Events before 0.3.0 have no Account, and cards no AuthorEdit.
	author := c.text.TextAuthor().Login
	byAuthor := func(e *trigger.Event) bool { return e.Actor.ID == author && e.Actor.Via != "" }
	for i := range events {
		e := &events[i]
		if e.Kind == tracker.KindEdited && !e.DueOnly && (byAuthor(e) || e.Actor.ID == "") {
			c.text.AuthorEdit.Rev = max(c.text.AuthorEdit.Rev, e.CardRev)
		}
		if !byAuthor(e) {
			c.add(e.SettingApprovals()...)
		}
	}
	found, err := c.screen.Outbox.EffectList(ctx, trigger.EffectQuery{TenantID: c.text.TenantID, CardIDs: []string{c.text.ID}, Newest: true, Limit: rows.HistoryMax}.Select(trigger.ViewWhole))
	if err != nil {
		return err
	}
	for i := range found {
		row := &found[i]
		approval, ok := row.TextApproval()
		if !ok || rows.CardRecreated(row, c.text) || row.Approval() == nil && byAuthor(&row.Event) {
			continue
		}
		bot, err := rows.Bot(ctx, c.screen.Bots, row)
		if err != nil && !errors.Is(err, tracker.ErrNotFound) {
			return err
		}
		if bot == nil || !DecidesNothing(row, bot) {
			c.add(approval)
		}
	}
	return nil
}

// DecidesNothing reports whether the row is a message or a reaction to any activity, which nobody was asked to
// release. The person who fired it has decided nothing about the card.
func DecidesNothing(row *trigger.Effect, bot *trigger.Bot) bool {
	return (bot.KindOf() == trigger.BotSlack || row.Event.Kind == tracker.KindActivity) && row.Approval() == nil
}

// events returns the card's newest changes, without their bodies.
func (c *TextCheck) events(ctx context.Context) ([]trigger.Event, error) {
	events, err := c.screen.Board.Log.EventListByCard(bytelimit.Bare(ctx), c.text.TenantID, c.text.ID, rows.LaterSeq, rows.HistoryMax)
	return slices.DeleteFunc(events, func(e trigger.Event) bool { return e.After == nil || e.After.Incarnation != c.text.Incarnation }), err
}

// findOpener finds the author of a GitHub issue that has not been reported since the upgrade. If the log no
// longer has its creation, the author may be an outsider.
func (c *TextCheck) findOpener(ctx context.Context) error {
	issue := c.text.External
	if issue == nil || !tracker.IsGitHub(issue.Provider) || c.text.Upstream.Seen.IsZero() {
		return nil
	}
	events, err := c.events(ctx)
	c.text.Author = tracker.Account{Login: "unknown", Presumed: tracker.Outsider}
	if i := slices.IndexFunc(events, func(e trigger.Event) bool { return e.Kind == tracker.KindCreated }); i >= 0 {
		opener := events[i].Actor
		owner, _, _ := strings.Cut(issue.Repo, "/")
		c.text.Author = tracker.Account{Login: opener.ID, HookID: strings.TrimPrefix(opener.Via, "hook:"), Repo: issue.Repo, Presumed: tracker.Outsider}
		if opener.Kind != tracker.ActorHuman || strings.EqualFold(opener.ID, owner) {
			c.text.Author = tracker.Account{}
		}
	}
	return err
}
