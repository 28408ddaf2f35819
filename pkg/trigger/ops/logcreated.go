package ops

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// CreatedCard is the card that an action has created.
type CreatedCard struct {
	CardID string `json:"card_id"`
	Card   string `json:"card"`
	Title  string `json:"title" doc:"the card's first title"`
}

// addCreated names the cards that the actions without a card have created, as far as those cards' newest events show that.
func (x *Explainer) addCreated(ctx context.Context, tenantID string, entries []LogEntry) error {
	var cardIDs []string
	var seqs []int64
	for i := range entries {
		if entry := &entries[i]; entry.createdID != "" {
			cardIDs = append(cardIDs, entry.createdID)
			seqs = append(seqs, entry.EventSeq)
		}
	}
	if len(cardIDs) == 0 {
		return nil
	}
	byCard, err := history.ByCard(ctx, x.store, tenantID, cardIDs, slices.Min(seqs), timelineEvents)
	for i := range entries {
		entry := &entries[i]
		events := byCard[entry.createdID]
		isCreation := func(e trigger.Event) bool { return e.Before == nil && e.After != nil }
		if at := slices.IndexFunc(events, isCreation); at >= 0 {
			entry.Created = &CreatedCard{CardID: entry.createdID, Card: events[at].Card, Title: events[at].After.Title}
			entry.Changed = "created the card"
		}
	}
	return err
}
