package inbound

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/engine/actions"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// mergeNew is mirror.Merge for an issue without a card. If an action has opened the issue, the card gets the
// same event whether that action's row, a webhook or a poll comes first.
func (c *Cards) mergeNew(ctx context.Context, tenantID, cardID string, m mirror.Mapping, d *mirror.Change, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
	card, event, err := mirror.Merge(m, d)(nil, now)
	if err != nil || event == nil || event.Kind != tracker.KindCreated {
		return card, event, err
	}
	row, err := c.openerOf(ctx, tenantID, &d.Issue)
	if errors.Is(err, tracker.ErrNotFound) {
		return card, event, nil
	}
	if err != nil {
		return nil, nil, err
	}
	if card, event, err = mirror.Merge(m, d.OpenedAs(m, row.Posted.Issue))(nil, now); err == nil {
		actions.AttributeNewIssue(event, row, cardID)
	}
	return card, event, err
}

// openerOf returns the row that has opened an issue, or tracker.ErrNotFound.
func (c *Cards) openerOf(ctx context.Context, tenantID string, issue *provider.Issue) (*trigger.Effect, error) {
	key := provider.IssueKey(issue)
	if key == "" {
		return nil, tracker.ErrNotFound
	}
	receipt, err := c.Store.Receipts().Get(ctx, tenantID, provider.IssueReceipt(key))
	if err != nil {
		return nil, err
	}
	row, err := c.Store.EffectGet(ctx, tenantID, receipt.ResourceID)
	if err == nil && !isDrafted(issue, row.Posted.Issue) {
		return nil, tracker.ErrNotFound
	}
	return row, err
}

// isDrafted reports whether an issue with a draft's key is the draft's, and no copy with another person's text.
// draft may be nil.
func isDrafted(issue *provider.Issue, draft *trigger.NewIssue) bool {
	switch {
	case draft == nil || !strings.EqualFold(issue.Repo, draft.Repository):
		return false
	case issue.ID == draft.Key:
		return true
	case draft.Opened != nil:
		return issue.Number == draft.Opened.Number
	}
	return issue.Title == strings.TrimSpace(draft.Title) && issue.Body == provider.MarkedBody(draft)
}
