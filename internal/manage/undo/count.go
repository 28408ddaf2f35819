package undo

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// count adds what the undo does with the card, and what it can't restore.
func (t *trace) count(out *Summary) {
	out.addCards(&t.edit.result)
	if t.edit.result.Cards+t.edit.result.CardsLeft > 0 {
		out.setTitle(t.card.Name(), t.card.Title)
	}
	if !t.DryRun && t.hasUnmatched() {
		out.Unmatched++
	}
	applied := make(map[string]Reaction) // by row, because one that consumes a label makes two changes
	for i := range t.events {
		switch e := &t.events[i]; {
		case t.isOwn(e) && t.isPosted(e):
			out.Comments++
		case isDo(e):
			r := applied[e.Action.Effect]
			r.Trigger = tracker.NameOf(e.Actor.ID)
			r.Actions = 1
			if t.edit.reverted[e.CardRev] {
				r.Reverted = 1
			}
			if t.isPosted(e) {
				r.Comments++
			}
			applied[e.Action.Effect] = r
		}
	}
	rows := t.rows[t.card.ID]
	for i := range rows {
		switch row := &rows[i]; {
		case applied[row.ID].Actions > 0 && t.hasFired(row):
			out.addReaction(applied[row.ID])
		case t.isCanceled(row):
			out.Canceled = append(out.Canceled, trigger.ShortID(row.ID))
		case t.hasFired(row) && t.endingOf(row) == keepRow:
			out.addReaction(reactionOf(row))
		}
	}
}

// hasFired reports whether the row is another trigger's, and a change of the period has led to its event.
func (t *trace) hasFired(row *trigger.Effect) bool {
	if tracker.NameOf(row.SubscriptionID) == t.Trigger || !t.isConsequence(&row.Event) {
		return false
	}
	fromOtherCard := slices.ContainsFunc(row.Event.Cause.Chain, func(l tracker.CauseLink) bool { return l.CardID != row.CardID })
	return fromOtherCard || len(t.caused) > 0
}

// reactionOf counts a row that has had an effect, or is about to. A timer that is not due does not count.
func reactionOf(row *trigger.Effect) Reaction {
	r := Reaction{Trigger: tracker.NameOf(row.SubscriptionID)}
	underWay := !row.State.Over() && !row.Reason.AwaitsTime() && row.Reason != trigger.ReasonChanged
	launched := row.Outcome.Launched() || row.Outcome == trigger.OutcomePromoted
	switch {
	case row.Job() == trigger.JobDo && (underWay || row.Outcome.Changed()):
		r.Actions = 1
	case row.Job().ForBot() && (underWay || launched):
		r.Launches = 1
		if underWay && row.Unsent() {
			r.Queued = 1
		}
	}
	return r
}

// isCanceled reports whether on_leave has ended a launch because of a change that is undone.
func (t *trace) isCanceled(row *trigger.Effect) bool {
	ended := row.Outcome == trigger.OutcomeCardLeft || row.Outcome == trigger.OutcomeStopped
	if !ended || row.Left == nil || !row.Job().ForBot() {
		return false
	}
	if _, caused := t.causeOf(row); caused {
		return false
	}
	for _, c := range t.caused {
		if e := c.event; e.At.Equal(row.Left.At) && e.Actor.ID == row.Left.By.ID {
			return t.movedBack(e) || len(t.leftOf(e)) == 0
		}
	}
	return false
}

// countReleased lists the launches that began because a caused move had finished their blocker. Those that have not
// begun wait for the restored blocker again.
func (p *page) countReleased(ctx context.Context, out *Summary) error {
	if !slices.ContainsFunc(p.subs, func(s trigger.Subscription) bool { return s.WaitForBlockers }) {
		return nil
	}
	blockers := make(map[string]*trace)
	for _, t := range p.traces {
		blockers[t.card.ID] = t
	}
	ids, err := p.Store.CardsBlockedBy(ctx, p.TenantID, p.cardIDs())
	if err != nil {
		return err
	}
	cards, err := board.ReadCards(ctx, bytelimit.BareCards(p.Store), p.TenantID, ids)
	if err != nil {
		return err
	}
	byCard, err := p.rowsOf(ctx, ids)
	for _, card := range cards {
		rows := byCard[card.ID]
		for i := range rows {
			released := func(b tracker.Blocker) bool {
				return blockers[b.CardID] != nil && blockers[b.CardID].hasReleased(&rows[i])
			}
			if slices.ContainsFunc(card.BlockedBy, released) {
				out.addReleased(trigger.ShortID(rows[i].ID))
			}
		}
	}
	return err
}

// hasReleased reports whether a launch that waits for blockers began while a caused move kept the card finished.
func (t *trace) hasReleased(row *trigger.Effect) bool {
	m := t.matcher(row.SubscriptionID)
	if m == nil || !row.AwaitsBlockers(m.Subscription()) || row.AcceptedAt().IsZero() {
		return false
	}
	finished := func(s *tracker.Snapshot) bool { return board.Finished(t.boards, s) }
	var closing *trigger.Event // the move that had finished the card when the wait ended
	for i := range t.events {
		if e := &t.events[i]; !e.At.After(row.DueAt) && !finished(e.Before) && finished(e.After) {
			closing = e
		}
	}
	return closing != nil && t.caused[closing.CardRev].event != nil
}
