package actions

import (
	"cmp"
	"context"
	"crypto/sha256"
	"slices"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/engine/writeback"
	"github.com/triggerd/triggerd/internal/model/bulkwork"
	"github.com/triggerd/triggerd/internal/text/disarm"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// openIssue applies an action with create.issue. The row drafts the issue, moves to a lane of its hook, so that
// a tracker holds up no other action, and lets Outward open the issue and bring its card.
func (x *Executor) openIssue(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription, action *trigger.CardAction) Result {
	planned, err := x.planCreate(ctx, row, sub, action)
	if err != nil {
		return failedPlan(err)
	}
	if planned.card == nil {
		return Result{Outcome: planned.outcome}
	}
	draft, err := x.draftIssue(ctx, row, sub, action.Create, planned.card)
	if err != nil {
		return failedPlan(err)
	}
	if lane := bulkwork.IssuesLane(draft.HookID); row.Lane != lane {
		return Result{Lane: lane}
	}
	row.Posted.Issue = draft
	if written, err := writeback.Write(ctx, x.Outbox, x.Outward, row); written.Outcome != trigger.OutcomeWritten {
		return Result{Outcome: written.Outcome, Again: written.Again, Err: err}
	}
	return x.writeOnce(ctx, row, row.Posted.Issue.CardID, func(card *tracker.Card) (cardWrite, error) {
		return planIssueCard(row, planned.card, card)
	})
}

// issueKey returns the NewIssue.Key of a row. Linear accepts only a UUID of version 4 as an id.
func issueKey(row *trigger.Effect) string {
	return uuid.NewHash(sha256.New(), uuid.NameSpaceURL, []byte(row.IdempotencyKey()), 4).String()
}

// beganIssue reports whether an earlier attempt of the row may have opened an issue.
func beganIssue(row *trigger.Effect) bool {
	earlier := row.Posted.Issue
	return earlier != nil && earlier.Key == issueKey(row) && !earlier.Began.IsZero()
}

// draftIssue returns the issue for a planned card. Once that may exist, edits of the trigger no longer count.
func (x *Executor) draftIssue(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription, create *trigger.NewCard, card *tracker.Card) (*trigger.NewIssue, error) {
	if beganIssue(row) {
		return row.Posted.Issue, nil
	}
	hooks, err := x.Store.Hooks().List(ctx, row.TenantID)
	if err != nil {
		return nil, err
	}
	hook, repository, invalid := (&trigger.NewCard{Repository: create.Repository, Assignees: card.Assignees}).IssueTarget(hooks, card.BoardID)
	if invalid != nil {
		return nil, invalid
	}
	draft := &trigger.NewIssue{
		Key: issueKey(row), HookID: hook.ID, Repository: repository,
		Title: card.Title, Body: card.Body, Labels: card.Labels, Assignees: card.Assignees,
	}
	if create.Column != "" {
		draft.Column = card.ColumnID
	}
	if row.Job() == trigger.JobThen { // a run's text must mention nobody
		markdown := x.Evaluator.Matcher(sub).TrackerComment(&trigger.CardAction{Comment: create.Body}, row, &tracker.Card{External: &tracker.External{}})
		draft.Body = cmp.Or(markdown, disarm.After("", redact.Prose(card.Body)))
	}
	return draft, nil
}

// planIssueCard gives the card of a new issue what the issue could not be opened with: its links, and on GitHub
// its due date and its column, which is then written back. card is nil if there is none.
func planIssueCard(row *trigger.Effect, planned, card *tracker.Card) (w cardWrite, err error) {
	switch {
	case card == nil && row.Attempts < trigger.AttemptsMin:
		return w, &trigger.LaunchError{Message: "the issue was opened, but it has no card: the tracker does not show it yet, or one of them was deleted"}
	case card == nil:
		return cardWrite{outcome: trigger.OutcomeCardGone}, nil
	}
	w.outcome = trigger.OutcomeApplied
	column := row.Posted.Issue.Column
	movedByPerson := slices.ContainsFunc(card.Moves, func(m tracker.Move) bool { return m.ByPerson && m.Rev > 1 })
	if movedByPerson || column == card.ColumnID || card.BoardID != planned.BoardID { // (A3, people win)
		column = ""
	}
	edit := tracker.Edit{Column: column}
	if planned.Due != "" && !card.External.OwnsDue() {
		edit.Due = &planned.Due
	}
	if WrittenBy(row, card) != "" || (column == "" && edit.Due == nil && len(planned.Links) == 0) {
		return w, nil
	}
	for _, link := range planned.Links {
		if card.Link(link.Value) == nil {
			card.Links = append(card.Links, link)
		}
	}
	if w.event, err = edit.Apply(card); w.event != nil {
		Attribute(w.event, row, nil)
	}
	card.ActionMarks = append(card.ActionMarks, tracker.ActionMark{Effect: row.ID, Generation: row.Generation})
	w.card = card
	return w, err
}

// AttributeNewIssue makes the creation of a card the action of the row that has opened its issue, and not that of
// the token's account.
func AttributeNewIssue(e *tracker.BoardEvent, row *trigger.Effect, cardID string) {
	author := e.Account // it is still checked (W15, outsiders)
	Attribute(e, row, nil)
	e.Account = author
	e.Cause = e.Cause.With(row.SubscriptionID, cardID)
}
