package ops

import (
	"context"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/engine/writestate"
	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ActionEntry says what became of one action of a launch's `then`.
type ActionEntry struct {
	ID      string          `json:"id"`
	Then    trigger.Moment  `json:"then" doc:"its key in then, such as succeeded"`
	State   trigger.State   `json:"state"`
	Outcome trigger.Outcome `json:"outcome,omitempty"`
	Short   string          `json:"short" doc:"the result in a few words"`
}

// addActions adds what became of the actions of a launch.
func (q *question) addActions(ctx context.Context, launch *trigger.Effect) error {
	if !launch.HasThen {
		return nil
	}
	rows, err := q.store.EffectList(ctx, trigger.EffectQuery{TenantID: launch.TenantID, EventID: trigger.EffectEventID(launch.ID)})
	rows = slices.DeleteFunc(rows, func(row trigger.Effect) bool { return row.Job() != trigger.JobThen || row.LaunchID != launch.ID })
	slices.SortFunc(rows, func(a, b trigger.Effect) int { return compareRows(&a, &b) })
	for i := range rows {
		row := &rows[i]
		text := wording.Of(row)
		q.out.Actions = append(q.out.Actions, ActionEntry{ID: row.ID, Then: row.Cue.Moment, State: row.State, Outcome: row.Outcome, Short: text.Text})
		q.note("then.%s (%s): %s", row.Cue.Moment, trigger.ShortID(row.ID), text.Sentences())
	}
	return err
}

// compareRows orders rows by id, and the `then` rows of one launch as they act.
func compareRows(a, b *trigger.Effect) int {
	if a.Job() != trigger.JobThen || b.Job() != trigger.JobThen || a.LaunchID != b.LaunchID {
		return strings.Compare(a.ID, b.ID)
	}
	return a.Cue.Compare(b.Cue)
}

// readPlanner sets f.planner. It reads the connections only if a label of the card can stand for a column.
func (f *forecast) readPlanner(ctx context.Context) (err error) {
	f.planner = &editplan.Planner{Boards: f.boardsByID}
	changesLabels := func(m compiled) bool {
		return m.sub.Do != nil && len(m.sub.Do.AddLabels)+len(m.sub.Do.RemoveLabels) > 0
	}
	if editplan.MayHaveStatusLabels(f.card) && slices.ContainsFunc(f.matchers, changesLabels) {
		f.planner, err = writestate.ReadPlanner(ctx, f.store, f.card.TenantID, f.card.BoardID, f.boardsByID)
	}
	return err
}

// foreseeActions adds what the trigger's actions would do. Those of `then` depend on the run, so their
// expressions are not evaluated.
func (f *forecast) foreseeActions(ctx context.Context, r *fired) error {
	names := display.On(f.names, r.row.Event.BoardID)
	for moment, a := range r.sub.Then.All() {
		r.Then = append(r.Then, ForeseenAction{Then: moment, Does: wording.DoesOn(a, names)})
	}
	if r.sub.Do == nil {
		return nil
	}
	after := r.row.Event.After
	card := f.card.Clone()
	card.ColumnID = after.ColumnID
	card.Title = after.Title
	card.Labels = after.Labels
	card.Assignees = after.Assignees
	card.Due = after.Due
	card.Locked = after.Locked
	declared, err := writestate.ReadDeclared(ctx, f.store, f.boardsByID[card.BoardID], card, r.sub.Do)
	if err != nil {
		return err
	}
	switch tried, err := tryDo(f.planner, declared, r.Matcher, r.row, card); {
	case err != nil:
		r.fail(err)
		r.Does = wording.DoesOn(r.sub.Do, names)
	case len(tried.changes) > 0:
		r.Does = wording.DoesOn(tried.action, names) + tried.skips
	default:
		r.Does = wording.DoesOn(&trigger.CardAction{}, names) + tried.skips
	}
	return nil
}

// ForeseenAction is what an action of `then` would do.
type ForeseenAction struct {
	Then trigger.Moment `json:"then" doc:"its key in then, such as succeeded"`
	Does string         `json:"does"`
}
