package githubsync

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/model/format1"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// This file supports cards that were migrated from format 1. Their ids come from the repository's
// name, because its numeric id was not stored.

// formerCard is an issue that may have such a card.
type formerCard struct {
	repository string
	number     int64
	id         *string // receives the card's id if it exists
}

// FormerCards finds migrated cards, so that their issues don't get a second card.
type FormerCards struct {
	Cards tracker.CardReader
	Hook  *trigger.Hook
}

// OfDelivery makes d.CardID return the id of the issue's migrated card, if it has one.
func (c FormerCards) OfDelivery(ctx context.Context, d *IssueDelivery) error {
	return c.find(ctx, formerCard{d.Repository.FullName, d.Issue.Number, &d.formerID})
}

// OfFound is OfDelivery for issues that GitHub has listed.
func (c FormerCards) OfFound(ctx context.Context, found ...*Found) error {
	issues := make([]formerCard, len(found))
	for i, f := range found {
		issues[i] = formerCard{f.Repository.FullName, f.Number(), &f.formerID}
	}
	return c.find(ctx, issues...)
}

// OfDependency is OfDelivery for the blocker.
func (c FormerCards) OfDependency(ctx context.Context, d *DependencyDelivery) error {
	return c.find(ctx, formerCard{d.blockerRepository, d.blocker.Number, &d.blocker.FormerCardID})
}

// OfBlockers is OfDelivery for blockers that GitHub has listed. nameOf returns a repository's name.
func (c FormerCards) OfBlockers(ctx context.Context, blockers []githubapi.IssueRef, nameOf func(repositoryID int64) string) error {
	issues := make([]formerCard, len(blockers))
	for i, b := range blockers {
		issues[i] = formerCard{nameOf(b.RepositoryID), b.Number, &blockers[i].FormerCardID}
	}
	return c.find(ctx, issues...)
}

// find reads nothing unless the hook or its board was migrated.
func (c FormerCards) find(ctx context.Context, issues ...formerCard) error {
	if len(issues) == 0 || format1.UUID(c.Hook.ID) == "" && format1.UUID(c.Hook.BoardID) == "" {
		return nil
	}
	ids := make([]string, len(issues))
	for i, issue := range issues {
		name := fmt.Sprintf("%s\x00%s\x00%s\x00%d", c.Hook.TenantID, Provider, strings.ToLower(issue.repository), issue.number)
		ids[i] = uuid.NewSHA1(provider.CardNamespace, []byte(name)).String()
	}
	cards, err := c.Cards.CardsGet(ctx, c.Hook.TenantID, ids)
	if err != nil {
		return fmt.Errorf("look up migrated cards: %w", err)
	}
	for i, issue := range issues {
		if slices.ContainsFunc(cards, func(card *tracker.Card) bool { return card.ID == ids[i] }) {
			*issue.id = ids[i]
		}
	}
	return nil
}
