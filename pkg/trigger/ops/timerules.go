package ops

import (
	"context"
	"maps"
	"slices"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/engine/writestate"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// This file has what preview and explain say about idle timers and schedules over cards.

// postponeIdle sets NotBefore of waiting idle timers to when they will fire. The stored time lacks later activity.
func postponeIdle(ctx context.Context, store trigger.Store, tenantID string, rows ...*trigger.Effect) error {
	var ids []string
	byCard := make(map[string][]*trigger.Effect)
	for _, row := range rows {
		if row != nil && row.Idle != "" && row.Reason.AwaitsTime() {
			ids = append(ids, row.CardID)
			byCard[row.CardID] = append(byCard[row.CardID], row)
		}
	}
	cards, err := board.ReadCards(ctx, store, tenantID, ids)
	for _, card := range cards {
		for _, row := range byCard[card.ID] {
			if at := trigger.IdleAt(card, row.Idle); at.After(row.NotBefore) {
				row.NotBefore = at
			}
		}
	}
	return err
}

// byRetiredBoard answers for a timer whose card is on a retired board, unless the timer has fired. It reports whether it
// has answered.
func (q *question) byRetiredBoard(ctx context.Context) (bool, error) {
	if !q.sub.Timed() || q.h.card == nil || !q.h.boards[q.h.card.BoardID].IsRetired() {
		return false, nil
	}
	const why = "The application has deleted the card's board. Its timers have ended, and start from zero if the board returns."
	row, err := q.lastChangedRow(ctx)
	if err != nil {
		return false, err
	}
	if row != nil && row.State != trigger.StateWaiting && row.Outcome != trigger.OutcomeNoLongerMatches {
		q.note(why)
		return false, nil
	}
	q.say(AnswerCondition, why)
	q.out.Short = "its board is retired"
	return true, nil
}

// byIdle answers for an idle timer that is not waiting, with the card's latest row and for any timer with the fact
// that the card is finished. It reports whether it has answered.
func (q *question) byIdle(ctx context.Context) (bool, error) {
	if !q.sub.Timed() || q.h.card == nil || q.sub.Disabled {
		return false, nil
	}
	finished := q.sim.m.Finished(q.h.card.Snapshot())
	if !q.sub.IdleTimed() && !finished {
		return false, nil
	}
	if e := q.deciding(); e != nil && (e.Seq == 0 || e.Seq > q.h.head.Cursor) {
		return false, nil
	}
	row, err := q.lastChangedRow(ctx)
	switch {
	case err != nil:
		return false, err
	case row != nil && !q.sub.IdleTimed():
		return false, nil
	case row != nil:
		q.see(&row.Event)
		q.note("The time starts again when the conditions next become true, or at the next activity while they hold.")
		return true, q.byRow(ctx, row)
	case finished:
		q.say(AnswerCondition, "The card is finished. A timer skips it, unless the trigger names its column.")
		q.out.Short = "the card is finished"
		return true, nil
	}
	return false, nil
}

// lastChangedRow returns the subscription's row that was written last, among cardRows; nil if there is none.
// A timer can outlast newer rows, which have ended as its duplicates.
func (q *question) lastChangedRow(ctx context.Context) (*trigger.Effect, error) {
	all, err := q.cardRows(ctx)
	last := new(trigger.Effect)
	for i := range all {
		row := &all[i]
		if row.SubscriptionID == q.sub.ID && row.Job() != trigger.JobThen && row.UpdatedAt.After(last.UpdatedAt) {
			last = row
		}
	}
	if err != nil || last.ID == "" {
		return nil, err
	}
	return q.row(ctx, last.ID)
}

// bySweep answers for a schedule over cards: with the card's latest row, if any, and what the next time will do.
func (q *question) bySweep(ctx context.Context) error {
	sweep := nextSweep(q.sub, q.store.Now())
	event := q.sim.m.SweepEvent(sweep, q.h.card)
	verdict := q.sim.m.SweepVerdict(withNames(&event, q.h.names), q.h.card)
	row, err := q.newestRow(ctx)
	if err != nil {
		return err
	}
	outsiders, err := engine.NewChecker(q.store).Outsiders(ctx, q.sim.m, &event, q.h.card)
	if err != nil {
		return err
	}
	unchanged, err := q.sweepLeavesUnchanged(ctx, &event)
	if err != nil {
		return err
	}
	answer := AnswerSchedule
	next := wording.NextSweep(&q.sub.SubscriptionSpec, sweep.At)
	skips := "its next run, at " + wording.Time(sweep.At) + ", skips the card"
	switch unmet := verdict.Unmet(); {
	case q.sub.Disabled:
		answer = AnswerDisabled
		next = "the trigger is disabled"
	case verdict.Error != "":
		answer = AnswerEvaluation
		next = "its conditions can't be evaluated for the card: " + verdict.Error
	case len(unmet) > 0:
		next = skips + ": " + q.words().Lacked(&unmet[0])
	case unchanged:
		next = skips + ", because the action would change nothing"
	case row != nil && (&engine.Selected{Rows: []trigger.Effect{*row}}).Busy(q.sub):
		next = skips + ", unless this run has ended by then"
	case outsiders == trigger.OutsidersIgnore:
		next = skips + ", because an outsider made it match"
	case outsiders == trigger.OutsidersHold:
		next += ", and then waits for approval because of an outsider"
	}
	if skipped := &q.sub.Schedule.Skipped; skipped.Why != "" {
		q.note("Skipped: %s.", skipped.Text())
	}
	if row != nil {
		q.out.Event = briefOf(&row.Event)
		err := q.byRow(ctx, row)
		q.out.Sentence += " " + wording.Sentence(next)
		return err
	}
	q.say(answer, "%s", wording.Sentence(next))
	q.out.Short = next
	q.out.Verdict = &verdict
	return nil
}

// sweepLeavesUnchanged reports whether the sweep of an event would skip the card as unchanged.
func (q *question) sweepLeavesUnchanged(ctx context.Context, e *trigger.Event) (bool, error) {
	if !writestate.SkipsUnchanged(q.sub) {
		return false, nil
	}
	planner, err := writestate.ReadPlanner(ctx, q.store, q.sub.TenantID, q.sub.On.BoardID, maps.Clone(q.h.boards))
	if err != nil {
		return false, err
	}
	return writestate.LeavesUnchanged(ctx, q.store, planner, q.sim.m, e, q.h.card)
}

// addSweep adds a schedule over cards to a preview, if the event would make the card match at its next time.
func (f *forecast) addSweep(ctx context.Context, p *Preview, m compiled, e *trigger.Event) error {
	sweep := nextSweep(m.sub, f.store.Now())
	after := withChange(f.card, &e.BoardEvent)
	was, _ := m.Selects(new(m.SweepEvent(sweep, f.card)), f.card) // a failed evaluation counts as false
	event := m.SweepEvent(sweep, after)
	if is, _ := m.Selects(&event, after); was || !is {
		return nil
	}
	if unchanged, err := writestate.LeavesUnchanged(ctx, f.store, f.planner, m.Matcher, &event, after); unchanged || err != nil {
		return err
	}
	r := &fired{row: new(rows.New(m.sub, &event, f.store)), compiled: m, Foreseen: newForeseen(m.sub)}
	if err := f.foreseeActions(ctx, r); err != nil {
		return err
	}
	r.Why = AnswerSchedule
	r.Short = wording.NextSweep(&m.sub.SubscriptionSpec, sweep.At)
	if m.sub.ByMember && f.allowance.UsedUp(sweep.At) {
		r.Foreseen = f.atRunLimit(r.Foreseen)
	}
	p.Waits = append(p.Waits, r.Foreseen)
	return nil
}

// restarts reports whether the event would start an idle timer that has fired before.
func (f *forecast) restarts(m compiled, e *trigger.Event) bool {
	return m.Restarts(e) && !slices.ContainsFunc(f.rows, func(row trigger.Effect) bool {
		return row.SubscriptionID == m.sub.ID && row.State == trigger.StateWaiting
	})
}

// noteUnexplained names the update from which idle counts, if no event shows it.
func (q *question) noteUnexplained() {
	if q.sub.Idle == "" || q.h.card == nil {
		return
	}
	if at := q.h.card.Upstream.UnexplainedAt; !at.IsZero() && at.Equal(q.h.card.LastActive()) {
		q.note("The issue was updated at %s, and nothing in its history explains that update. It counts as activity.", wording.Time(at))
	}
}
