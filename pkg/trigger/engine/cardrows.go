package engine

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// rowChange is what an event does to the existing rows of a card.
type rowChange struct {
	cardID string
	// step applies to rows in its From states. Rows whose changes share the pointer are written together.
	step *trigger.Step
	// applies selects among those rows. It also gets the card's unfinished rows, oldest first, and the
	// finished ones too if history is set.
	applies func(row *trigger.Effect, ofCard []trigger.Effect) bool
	history bool
}

// unfinishedStates are the states of rows that an event can change. Most of a card's rows are in the others.
var unfinishedStates = slices.DeleteFunc(trigger.States(), trigger.State.Over)

// rowsPage is how many rows are read at once, and for how many cards.
const rowsPage = 500

// review applies a batch's events to the rows of their cards, including the batch's own. It runs
// before the cursor moves, so it is repeated after a crash. It reads nothing unless a subscription
// of the tenant needs it.
func (t *Tail) review(ctx context.Context, tenantID string, events []trigger.Event, batch *matchedBatch) error {
	if t.waits == nil {
		return nil
	}
	subs := batch.subs
	if err := t.leave(ctx, tenantID, leaveEvents(events, batch), subs); err != nil {
		return fmt.Errorf("apply on_leave: %w", err)
	}
	unblocked, err := t.waits.blockerChanges(ctx, tenantID, events, subs)
	if err != nil {
		return err
	}
	// Of several changes for a row, the first applies.
	changes := slices.Concat(timerChanges(events, subs, t.Clock.Now()), unblocked)
	if err := changeRows(ctx, t.Outbox, tenantID, changes); err != nil {
		return fmt.Errorf("review the rows of changed cards: %w", err)
	}
	if len(unblocked) > 0 {
		t.waits.wake()
	}
	return nil
}

// leaveEvents returns the events to which on_leave must still be applied. If that was done for a comment, only
// the batch's own rows are new, and only later events of their cards concern them.
func leaveEvents(events []trigger.Event, batch *matchedBatch) []trigger.Event {
	if !batch.leaveApplied {
		return events
	}
	return slices.DeleteFunc(slices.Clone(events), func(e trigger.Event) bool {
		return !slices.ContainsFunc(batch.rows, func(row trigger.Effect) bool { return row.CardID == e.CardID && row.EventSeq < e.Seq })
	})
}

// changeRows applies the changes. If a row was written concurrently, it reads the rows again.
func changeRows(ctx context.Context, outbox trigger.EffectOutbox, tenantID string, changes []rowChange) error {
	byCard := make(map[string][]rowChange)
	states := unfinishedStates
	for _, c := range changes {
		byCard[c.cardID] = append(byCard[c.cardID], c)
		if c.history {
			states = nil
		}
	}
	for cardIDs := range slices.Chunk(slices.Sorted(maps.Keys(byCard)), rowsPage) {
		err := updateRows(ctx, outbox, trigger.EffectQuery{TenantID: tenantID, CardIDs: cardIDs, States: states}, func(row *trigger.Effect, ofCard []trigger.Effect) *trigger.Step {
			for _, c := range byCard[row.CardID] {
				if c.step.Allows(row) && c.applies(row, ofCard) {
					return c.step
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// updateRows applies to each row of the query the step that stepFor returns, if any. It starts
// again until no row has changed between the read and the write.
func updateRows(ctx context.Context, outbox trigger.EffectOutbox, q trigger.EffectQuery, stepFor func(row *trigger.Effect, ofCard []trigger.Effect) *trigger.Step) error {
	written := make(map[string]bool)
	for range retry.Attempts(ctx) {
		byCard, err := rowsByCard(ctx, outbox, q)
		if err != nil {
			return err
		}
		bySteps := make(map[*trigger.Step][]trigger.Effect)
		var steps []*trigger.Step // in a fixed order, so that a simulation's seed repeats its history
		for _, cardID := range slices.Sorted(maps.Keys(byCard)) {
			rows := byCard[cardID]
			for i := range rows {
				if step := stepFor(&rows[i], rows); step != nil && !written[rows[i].ID] {
					if bySteps[step] == nil {
						steps = append(steps, step)
					}
					bySteps[step] = append(bySteps[step], rows[i])
				}
			}
		}
		complete := true
		for _, step := range steps {
			for page := range slices.Chunk(bySteps[step], rowsPage) {
				n, err := outbox.EffectUpdateMany(ctx, page, *step)
				if err != nil {
					return err
				}
				complete = complete && n == len(page)
				for i := range page {
					written[page[i].ID] = n == len(page)
				}
			}
		}
		if complete {
			return nil
		}
	}
	return fmt.Errorf("rows keep changing: %w", tracker.ErrConflict)
}

// rowsByCard reads all rows of a query, oldest first.
func rowsByCard(ctx context.Context, outbox trigger.EffectOutbox, q trigger.EffectQuery) (map[string][]trigger.Effect, error) {
	byCard := make(map[string][]trigger.Effect)
	for q.Limit = rowsPage; ; {
		rows, err := outbox.EffectList(ctx, q)
		for i := range rows {
			byCard[rows[i].CardID] = append(byCard[rows[i].CardID], rows[i])
			q.AfterID = rows[i].ID
		}
		if err != nil || len(rows) < rowsPage {
			return byCard, err
		}
	}
}
