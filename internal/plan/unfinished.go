package plan

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/store/rowscan"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// fewCards is the number of cards up to which one query for all of their rows is the cheapest.
	fewCards = 10
	// activeMax is the number of live or held rows from which a list of their cards saves nothing.
	activeMax = 500
)

// playedStates are those of the rows that have yet to act.
var playedStates = []trigger.State{trigger.StatePending, trigger.StateClaimed, trigger.StateWaiting, trigger.StateHeld}

// unfinishedRows reads the rows of cards in playedStates. On MongoDB, a query for several states of some cards also
// examines their finished rows. So it asks for the waiting rows, and for the other states only of the cards that have such rows.
type unfinishedRows struct {
	// active has the cards that have had a live or held row during the plan. It is nil before the first read.
	active map[string]bool
	// tooMany is set if active lacks some.
	tooMany bool
}

func (u *unfinishedRows) read(ctx context.Context, store trigger.Store, tenantID string, cardIDs []string) ([]trigger.Effect, error) {
	live := trigger.EffectQuery{TenantID: tenantID, Live: true}
	held := trigger.EffectQuery{TenantID: tenantID, EffectFilter: trigger.EffectFilter{State: trigger.StateHeld}}
	if u.active == nil && len(cardIDs) > fewCards {
		u.active = make(map[string]bool)
		if err := u.addActive(ctx, store, live, held); err != nil {
			return nil, err
		}
	}
	if u.tooMany || len(cardIDs) <= fewCards {
		return rowsOfCards(ctx, store, tenantID, cardIDs, playedStates)
	}
	waiting, err := rowsOfCards(ctx, store, tenantID, cardIDs, []trigger.State{trigger.StateWaiting})
	if err == nil {
		err = u.addActive(ctx, store, live) // a timer may have come due meanwhile
	}
	if err != nil {
		return nil, err
	}
	isActive := func(cardID string) bool { return u.tooMany || u.active[cardID] }
	waiting = slices.DeleteFunc(waiting, func(row trigger.Effect) bool { return isActive(row.CardID) })
	cardIDs = slices.DeleteFunc(slices.Clone(cardIDs), func(id string) bool { return !isActive(id) })
	others, err := rowsOfCards(ctx, store, tenantID, cardIDs, playedStates)
	return append(waiting, others...), err
}

func (u *unfinishedRows) addActive(ctx context.Context, store trigger.Store, queries ...trigger.EffectQuery) error {
	for _, q := range queries {
		q.Limit = activeMax
		rows, err := store.EffectList(ctx, q.Select(trigger.ViewStatus))
		if err != nil {
			return err
		}
		u.tooMany = u.tooMany || len(rows) == activeMax
		for i := range rows {
			u.active[rows[i].CardID] = true
		}
	}
	return nil
}

func rowsOfCards(ctx context.Context, store trigger.Store, tenantID string, cardIDs []string, states []trigger.State) (rows []trigger.Effect, _ error) {
	if len(cardIDs) == 0 {
		return nil, nil
	}
	q := trigger.EffectQuery{TenantID: tenantID, CardIDs: cardIDs, States: states, Limit: rowsPerRead}.Select(trigger.ViewWhole)
	for row, err := range rowscan.Each(ctx, store, q, nil) {
		if err != nil {
			return nil, err
		}
		if slices.Contains(states, row.State) {
			rows = append(rows, *row)
		}
	}
	return rows, nil
}
