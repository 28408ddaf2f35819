package engine

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// historyMax is how many of a card's newest rows, and of its newest events, are searched for approvals.
const historyMax = 200

// searchHistory adds the approvals that the card does not record: those of rows that have had no attempt,
// and those from earlier releases.
func (c *textCheck) searchHistory(ctx context.Context) error {
	events, err := c.events(ctx)
	if err != nil {
		return err
	}
	// Events before 0.3.0 have no Account, and cards no AuthorEdit.
	author := c.text.TextAuthor().Login
	byAuthor := func(e *trigger.Event) bool { return e.Actor.ID == author && e.Actor.Via != "" }
	for i := range events {
		e := &events[i]
		if e.Kind == tracker.KindEdited && (byAuthor(e) || e.Actor.ID == "") {
			c.text.AuthorEdit.Rev = max(c.text.AuthorEdit.Rev, e.CardRev)
		}
		if !byAuthor(e) {
			c.add(e.SettingApprovals()...)
		}
	}
	rows, err := c.Outbox.EffectList(ctx, trigger.EffectQuery{TenantID: c.text.TenantID, CardIDs: []string{c.text.ID}, Newest: true, Limit: historyMax}.Select(trigger.ViewWhole))
	if err != nil {
		return err
	}
	for i := range rows {
		row := &rows[i]
		approval, ok := row.TextApproval()
		if !ok || isAnother(row, c.text) || row.Approval() == nil && byAuthor(&row.Event) {
			continue
		}
		bot, err := c.botOf(ctx, row)
		if err != nil && !errors.Is(err, tracker.ErrNotFound) {
			return err
		}
		if bot == nil || !onlyNotifies(row, bot) {
			c.add(approval)
		}
	}
	return nil
}

// onlyNotifies reports whether the row is a message that nobody was asked to release. The person who fired it has
// decided nothing about the card.
func onlyNotifies(row *trigger.Effect, bot *trigger.Bot) bool {
	return bot.Kind == trigger.BotSlack && row.Approval() == nil
}

// events returns the card's newest changes.
func (c *textCheck) events(ctx context.Context) ([]trigger.Event, error) {
	events, err := c.Board.Log.EventListByCard(ctx, c.text.TenantID, c.text.ID, laterSeq, historyMax)
	return slices.DeleteFunc(events, func(e trigger.Event) bool { return e.After == nil || e.After.Incarnation != c.text.Incarnation }), err
}

// findOpener finds the author of a GitHub issue that has not been reported since the upgrade. If the log no
// longer has its creation, the author may be an outsider.
func (c *textCheck) findOpener(ctx context.Context) error {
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
