package engine

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/engine/runs"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// boardsFor is how long the tail remembers which columns and labels are not terminal.
const boardsFor = time.Minute

// closeQuestions closes the questions of exited runs whose cards the events have finished, whatever their
// triggers say (W16, no answer is lost).
func (t *Tail) closeQuestions(ctx context.Context, tenantID string, events []trigger.Event) error {
	finishedBy := make(map[string]tracker.Actor)
	for i := range events {
		if e := &events[i]; t.Runs != nil && e.Source == trigger.SourceBoard && t.mayFinish(ctx, e) {
			finishedBy[e.CardID] = e.Actor
		}
	}
	for cardIDs := range slices.Chunk(slices.Sorted(maps.Keys(finishedBy)), rows.PageSize) {
		q := trigger.EffectQuery{TenantID: tenantID, CardIDs: cardIDs, States: []trigger.State{trigger.StateRunning}}
		byCard, err := rows.ByCard(ctx, t.Outbox, q.Select(trigger.ViewStatus))
		if err != nil {
			return err
		}
		for _, cardID := range cardIDs {
			for _, row := range byCard[cardID] {
				if row.Question() == "" {
					continue
				}
				if _, err := runs.CloseQuestion(ctx, t.Runs, tenantID, row.ID, finishedBy[cardID]); err != nil && !errors.Is(err, tracker.ErrNotFound) {
					return err
				}
			}
		}
	}
	return nil
}

// mayFinish reports whether the event deletes its card, moves it to a column that may be terminal, or gives it a
// label that may be.
func (t *Tail) mayFinish(ctx context.Context, e *trigger.Event) bool {
	if e.Kind == tracker.KindDeleted || !e.MayFinish() {
		return e.Kind == tracker.KindDeleted
	}
	key := trigger.Key{TenantID: e.TenantID, ID: e.After.BoardID}
	board, err := t.boards.Read(key, boardsFor, recentMax, func() (*tracker.Board, error) { return t.waits.Store.Boards().Get(ctx, key.TenantID, key.ID) })
	if err != nil {
		return true
	}
	return board.Column(e.After.ColumnID) == nil || board.IsFinished(e.After.ColumnID, e.After.Labels)
}
