package application

import (
	"slices"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// checkBoards compares the application's boards with triggerd's.
func (h *history) checkBoards() {
	h.t.Helper()
	for name, own := range h.app.boards {
		stored := decode[struct {
			Columns []entry
			Status  struct {
				Version int64
				Retired bool
			}
		}](h.t, h.call("GET boards/"+name, ""))
		assert.Equal(h.t, own.Version, stored.Status.Version, name)
		assert.Equal(h.t, own.Delete, stored.Status.Retired, name)
		assert.ElementsMatch(h.t, own.Columns, stored.Columns, name)
		assert.ElementsMatch(h.t, own.People, decode[struct{ Items []entry }](h.t, h.call("GET boards/"+name+"/people", "")).Items, name)
		assert.ElementsMatch(h.t, own.Labels, decode[struct{ Items []entry }](h.t, h.call("GET boards/"+name+"/labels", "")).Items, name)
	}
}

// checkEchoes requires a launch of the feed for each change of a card, except for a deletion and for a change after which
// the card equals the change's state. Only imports and changes with an id are bulk work.
func (h *history) checkEchoes(events []trigger.Event) {
	h.t.Helper()
	rows, err := h.store.EffectList(h.t.Context(), trigger.EffectQuery{TenantID: tenant, Limit: 100_000})
	require.NoError(h.t, err)
	launches := make(map[int64]*trigger.Effect)
	for i := range rows {
		row := &rows[i]
		if row.Feed {
			launches[row.EventSeq] = row
		}
		h.cover("skipped move", row.Skipped != nil && row.Skipped.Reason == trigger.SkipRetired)
		h.cover("skipped name", row.Undeclared != nil)
	}
	for i := range events {
		e := &events[i]
		launch := launches[e.Seq]
		if !e.FromApplication() {
			assert.NotNil(h.t, launch, "event %d", e.Seq)
			continue
		}
		c := h.commitOf(e)
		about := asJSON(h.t, c)
		if c.Delete {
			assert.Nil(h.t, launch, about)
			continue
		}
		agrees := c.State != nil && assert.ObjectsAreEqual(*c.State, sentState{values: valuesOf(e.After), Locked: e.After.Locked})
		assert.Equal(h.t, agrees, launch == nil, about)
		if launch != nil {
			assert.Equal(h.t, c.Bulk != "" || c.Import != nil, launch.Bulk, about)
		}
		h.cover("echo", c.State != nil && !agrees)
		h.cover("skipped echo", agrees)
		h.cover("bulk change", c.Bulk != "" && launch != nil)
		h.cover("group in a change", c.Import == nil && len(c.RemoveLabels) == 0 && len(removedLabels(e)) > 0)
	}
}

// commitOf returns the change of an event.
func (h *history) commitOf(e *trigger.Event) change {
	h.t.Helper()
	i := slices.IndexFunc(h.commits, func(c committed) bool { return tracker.KeyedCardID(c.Key) == e.CardID && c.Version == e.Change.Version })
	require.GreaterOrEqual(h.t, i, 0, "event %d has no change", e.Seq)
	return h.commits[i].change
}

func removedLabels(e *trigger.Event) []string {
	if e.Before == nil {
		return nil
	}
	return edited(e.Before.Labels, nil, e.After.Labels)
}

// checkActions requires that no action or undo has moved a card into a column that triggerd knew to be retired, and that
// each action has respected the people, labels and groups that triggerd knew.
func (h *history) checkActions(events []trigger.Event) {
	h.t.Helper()
	for i := range events {
		e := &events[i]
		if e.Action == nil && !e.IsUndo() {
			continue
		}
		snapshots := h.knownAt(tracker.NameOf(e.After.BoardID), e.At)
		h.tally.Excepts("crossedBoardChange", len(snapshots) > 1)
		holds := func(what string, under func(boardChange) bool) {
			assert.True(h.t, slices.ContainsFunc(snapshots, under), "event %d of %s %s: %+v", e.Seq, e.Actor.Name, what, snapshots)
		}
		if column := e.After.ColumnID; column != e.Before.ColumnID {
			holds("has moved its card into the retired column "+column, func(b boardChange) bool { return !b.retires(column) })
		}
		if e.IsUndo() { // it restores what the card had
			continue
		}
		for _, label := range edited(e.After.Labels, nil, e.Before.Labels) {
			holds("has added the undeclared label "+label, func(b boardChange) bool { return allows(b.Labels, label) })
			holds("has left another label in the group of "+label, func(b boardChange) bool {
				return !slices.ContainsFunc(b.rivalsOf([]string{label}), func(rival string) bool { return slices.Contains(e.After.Labels, rival) })
			})
			h.cover("group in an action", len(removedLabels(e)) > 0)
		}
		row, err := h.store.EffectGet(h.t.Context(), tenant, e.Action.Effect)
		require.NoError(h.t, err)
		for _, person := range edited(e.After.Assignees, nil, e.Before.Assignees) {
			holds("has assigned the undeclared person "+person, func(b boardChange) bool { return person == row.Event.Actor.Login() || allows(b.People, person) })
		}
	}
}

// knownAt returns the snapshot that triggerd had at a time. At the instant of a board change, it returns the old and the
// new one.
func (h *history) knownAt(board string, at time.Time) []boardChange {
	possible := []boardChange{{}}
	for _, snapshot := range h.known[board] {
		switch {
		case snapshot.confirmedAt.Before(at):
			possible = []boardChange{snapshot.boardChange}
		case !snapshot.sentAt.After(at):
			possible = append(possible, snapshot.boardChange)
		}
	}
	return possible
}
