package api

import (
	"context"
	"strings"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// effectsList names the list of a tenant's effects in its cursors.
const effectsList = "effects"

// The limits of reads for one page of effects: rows in a read, and reads.
const (
	effectsRead  = 1000
	effectsReads = 5
)

// TitleRows is how many rows that pass the other filters a page searches for a title, in at most titleReads reads.
const (
	TitleRows  = 1000
	titleReads = 100
)

// effectPage reads a page of effects, newest event first. An index serves a filter by card, state
// or subscription. Other filters are applied here, to a limited number of rows. So the page
// may be short, and the next one continues from there.
func (a *API) effectPage(ctx context.Context, p trigger.EffectQuery, cursor string, reads int) (*Page[*trigger.Effect], error) {
	const list = effectsList
	var err error
	if p.AfterID, err = readEffectCursor(list, p.TenantID, cursor); err != nil {
		return nil, err
	}
	page, wanted, limit := &Page[*trigger.Effect]{}, p.EffectFilter, p.Limit
	switch {
	case p.CardIDs != nil:
		p.EffectFilter = trigger.EffectFilter{}
	case wanted.State != "":
		p.EffectFilter = trigger.EffectFilter{State: wanted.State}
	default:
		p.EffectFilter = trigger.EffectFilter{SubscriptionID: wanted.SubscriptionID}
	}
	p.Limit++
	if p.EffectFilter != wanted {
		p.Limit = effectsRead
	}
	for range reads {
		rows, err := a.Store.EffectList(ctx, p)
		if err != nil {
			return nil, err
		}
		for i := range rows {
			if !listsRow(wanted, &rows[i]) {
				continue
			}
			if len(page.Items) == limit {
				page.Next = newCursor(list, p.AfterID)
				return page, nil
			}
			page.Items = append(page.Items, &rows[i])
			p.AfterID = rows[i].ID
		}
		if len(rows) < p.Limit {
			return page, nil
		}
		p.AfterID = rows[len(rows)-1].ID
	}
	page.Next = newCursor(list, p.AfterID)
	return page, nil
}

// titledPage is effectPage for the rows whose card had a text in its title or display name. No index serves that, so it
// reads the titles of TitleRows rows, and the rest only of those that match.
func (a *API) titledPage(ctx context.Context, q trigger.EffectQuery, cursor, text string) (*Page[*trigger.Effect], error) {
	titles := q.Select(trigger.ViewTitle)
	titles.Limit = TitleRows
	scanned, err := a.effectPage(ctx, titles, cursor, titleReads)
	if err != nil {
		return nil, err
	}
	page := &Page[*trigger.Effect]{Next: scanned.Next}
	text = tracker.Fold(text)
	var ids []string
	for _, row := range scanned.Items {
		if card := row.Event.After; card == nil || !HasTitle(card.Title, card.DisplayName, text) {
			continue
		}
		if len(ids) == q.Limit {
			page.Next = newCursor(effectsList, ids[len(ids)-1])
			break
		}
		ids = append(ids, row.ID)
	}
	if len(ids) == 0 {
		return page, nil
	}
	rows, err := a.Store.EffectList(ctx, trigger.EffectQuery{TenantID: q.TenantID, IDs: ids, Newest: true})
	for i := range rows {
		if listsRow(q.EffectFilter, &rows[i]) { // it may have changed meanwhile
			page.Items = append(page.Items, &rows[i])
		}
	}
	return page, err
}

// HasTitle reports whether a card's title or display name contains a folded text.
func HasTitle(title, displayName, text string) bool {
	return strings.Contains(tracker.Fold(title), text) || strings.Contains(tracker.Fold(displayName), text)
}

// listsRow reports whether a list with the filter has the row. The row of an event for which a trigger could not be
// evaluated lacks the trigger's id, but counts as that trigger's.
func listsRow(filter trigger.EffectFilter, row *trigger.Effect) bool {
	if id, _, ok := engine.FailedEvaluation(row); ok && id == filter.SubscriptionID {
		filter.SubscriptionID = ""
	}
	return filter.Accepts(row)
}

// readEffectCursor returns the id in a cursor of a list of effects; "" if the cursor is
// empty.
func readEffectCursor(list, tenantID, cursor string) (string, error) {
	id, err := readCursor(list, cursor)
	if err == nil && id != "" && (!effectIDForm.MatchString(id) || !strings.HasPrefix(id, tenantID+"/")) {
		err = errCursor()
	}
	return id, err
}
