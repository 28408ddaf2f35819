package rows

import (
	"context"
	"errors"
	"fmt"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Normalize completes events of one tenant that carry no snapshot of their card:
// older versions and other emitters write such events. They get the card as it is now. The
// cards are read with one command, or one by one if that fails. lacksCard gets the index of each
// event whose card is gone or, with the error, could not be read.
func Normalize(ctx context.Context, cards tracker.CardReader, tenantID string, events []trigger.Event, lacksCard func(i int, err error)) {
	var ids []string
	need := make(map[string]bool)
	for i := range events {
		e := &events[i]
		e.ResetUndoDepth() // release 0.6.0 may have relayed it
		if needsCard(e) && !need[e.CardID] {
			need[e.CardID] = true
			ids = append(ids, e.CardID)
		}
	}
	if len(ids) == 0 {
		return
	}
	found := make(map[string]*tracker.Card)
	errs := make(map[string]error)
	if list, err := cards.CardsGet(ctx, tenantID, ids); err == nil {
		for _, c := range list {
			found[c.ID] = c
		}
	} else {
		for _, id := range ids {
			c, err := tracker.CardGet(ctx, cards, tenantID, id)
			switch {
			case err == nil:
				found[id] = c
			case !errors.Is(err, tracker.ErrNotFound):
				errs[id] = fmt.Errorf("normalize from card %s: %w", id, err)
			}
		}
	}
	for i := range events {
		e := &events[i]
		if !needsCard(e) {
			continue
		}
		card := found[e.CardID]
		switch {
		case errs[e.CardID] != nil:
			lacksCard(i, errs[e.CardID])
		case card == nil || card.Deleted:
			lacksCard(i, nil)
		default:
			e.After, e.BoardID, e.CardRev = card.Snapshot(), card.BoardID, card.Rev
			if e.Before == nil && e.Kind != tracker.KindCreated {
				e.Before = e.After // unknown: assume that nothing changed
			}
		}
	}
}

func needsCard(e *trigger.Event) bool {
	return e.Source != trigger.SourceVoid && e.Undecodable == "" && e.After == nil && e.CardID != ""
}
