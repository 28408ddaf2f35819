package enginetest

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// judge holds the store, at rest, to what took effect and what people were told.
func (s *simulation) judge() error {
	if s.store.ledger.broken != "" {
		return errors.New(s.store.ledger.broken)
	}
	events, err := s.store.judgeLog()
	if err != nil {
		return fmt.Errorf("E2, E3: %w", err)
	}
	if err := s.store.judgeCards(); err != nil {
		return fmt.Errorf("E1, E4: %w", err)
	}
	for _, eid := range s.acked {
		if !slices.ContainsFunc(events, func(e trigger.Event) bool { return e.EID == eid }) {
			return fmt.Errorf("E3: a person was told of %s, which is not in the log", s.store.ledger.name(eid))
		}
	}
	if err := s.judgeLaunches(events); err != nil {
		return err
	}
	found, err := (&ops.Fsck{Store: InAnHour{Store: s.store.Store}}).Check(s.store.ctx)
	if err == nil && len(found.Findings) > 0 {
		text, _ := json.Marshal(found.Findings[0])
		err = fmt.Errorf("fsck: %s", text)
	}
	return err
}

// judgeLaunches: each event has the rows that it owes, and each row has launched, or there is a reason why
// not.
func (s *simulation) judgeLaunches(events []trigger.Event) error {
	list, err := s.rows()
	if err != nil {
		return err
	}
	rows := make(map[string]*trigger.Effect)
	settings := make(map[string][]*trigger.Effect) // the rows that wanted a setting of the label
	for i := range list {
		row, err := s.store.EffectGet(s.store.ctx, Tenant, list[i].ID)
		if err != nil {
			return err
		}
		rows[row.ID] = row
		if row.Plan == nil || len(row.Consume) == 0 {
			continue // it has not tried to use a label
		}
		setting := settingOf(row)
		for _, other := range settings[setting] {
			if row.ConsumeMarked && other.ConsumeMarked {
				return fmt.Errorf("W7: %s and %s have used one setting of a label", other.ID, row.ID)
			}
		}
		settings[setting] = append(settings[setting], row)
	}
	for _, id := range slices.Sorted(maps.Keys(rows)) {
		row := rows[id]
		if why := s.unjustified(row, settings[settingOf(row)]); why != "" {
			return fmt.Errorf("%s: %s is %s %s %s", why, row.ID, row.State, row.Outcome, row.Reason)
		}
		s.countExcuse(row)
		if err := s.judgeLeave(row); err != nil {
			return err
		}
	}
	if err := s.judgeActions(rows); err != nil {
		return err
	}
	if err := s.judgeRounds(rows, events); err != nil {
		return err
	}
	for _, id := range simSubIDs {
		sub, err := s.store.Store.Subscriptions().Get(s.store.ctx, Tenant, id)
		if err != nil {
			return err
		}
		if s.tally.Excepts("disabledTrigger", s.disabled[id]) {
			continue
		}
		for i := range events {
			e := &events[i]
			if fires, err := match.Stored(sub).Fires(match.NewFacts(e)); err != nil || fires && rows[trigger.EffectID(e.ID(), id)] == nil {
				return errors.Join(err, fmt.Errorf("T1: %s of %s fires %s, and there is no row", e.Kind, e.CardID, id))
			}
		}
	}
	return nil
}

// countExcuse counts the reasons for which unjustified accepts a row that may have done nothing.
func (s *simulation) countExcuse(row *trigger.Effect) {
	isIdle := row.State == trigger.StateDone && !row.Outcome.Launched() && !row.Outcome.Applied()
	s.tally.Excepts("rowInDoubt", row.State == trigger.StateReconcile)
	s.tally.Excepts("discardedRow", row.State == trigger.StateDiscarded)
	s.tally.Excepts("endedRow", isIdle)
}

// settingOf names the setting of the one-shot label that the row's event saw.
func settingOf(row *trigger.Effect) string {
	if row.Event.After == nil {
		return ""
	}
	return fmt.Sprint(row.CardID, row.Event.After.Incarnation, row.Event.After.LabelRev(ShipIt))
}

// unjustified returns the guarantee that a row breaks by how it ended. takers are the rows that wanted to
// use its label.
func (s *simulation) unjustified(row *trigger.Effect, takers []*trigger.Effect) string {
	sent := s.bots.sent[row.IdempotencyKey()]
	changed := func(kind tracker.Kind) bool {
		return slices.ContainsFunc(s.store.ledger.changes, func(d durable) bool {
			return d.card == row.CardID && d.event.Kind == kind && d.event.Actor.Kind == tracker.ActorHuman
		})
	}
	// No change of its card ends a message. The other triggers do work, act, consume a label, or count rounds.
	isMessage := row.SubscriptionID == "plain"
	ok := false
	switch row.State {
	case trigger.StateReconcile:
		return map[bool]string{false: "W8"}[row.BotID == "unsafe" && s.bots.inDoubt[row.ID]]
	case trigger.StateDiscarded:
		ok = s.discarded[row.SubscriptionID] || len(row.History) > 0
	case trigger.StateRunning, trigger.StateFailed:
		ok = row.LatestRun().State != "" && sent != nil && sent.started > 0
	case trigger.StateDone:
		switch row.Outcome {
		case trigger.OutcomeApplied, trigger.OutcomeMoveSkipped:
			ok = true // judgeActions has more to say
		case trigger.OutcomeReceived, trigger.OutcomeOutdated:
			ok = row.SubscriptionID == "revise" // judgeRounds has more to say
		case trigger.OutcomeSuperseded:
			ok = row.Cue.Rejected // its row may be inserted after that of the run's start
		case trigger.OutcomeLaunched, trigger.OutcomeSucceeded:
			ok = sent != nil && sent.started > 0
		case trigger.OutcomeCardLeft:
			ok = row.Left != nil // judgeLeave has more to say
		case trigger.OutcomeStopped:
			// Its card has left, before or after its run reported a deferral (W20). In the second case, the
			// stop belongs to the deferred generation, and the row's own has not started.
			stopped := *row
			if steps := row.LatestRun().Steps; len(steps) > 1 && steps[len(steps)-2].State == trigger.RunDeferred {
				stopped.Generation = steps[len(steps)-1].Generation
			}
			sent = s.bots.sent[stopped.IdempotencyKey()]
			ok = row.Left != nil && sent != nil && sent.started > 0
		case trigger.OutcomeCardGone:
			ok = !isMessage && changed(tracker.KindDeleted)
		case trigger.OutcomeLabelTakenOff:
			ok = changed(tracker.KindUnlabeled)
		case trigger.OutcomeOneShotSpent:
			ok = slices.ContainsFunc(takers, func(o *trigger.Effect) bool { return o != row }) || changed(tracker.KindDeleted)
		case trigger.OutcomeNoLongerMatches:
			ok = !isMessage && row.DoneAt.Sub(row.Event.At) > time.Hour // then the card as it is counts too
		case trigger.OutcomeSubscriptionDisabled:
			ok = s.disabled[row.SubscriptionID]
		}
	}
	return map[bool]string{false: "T8, W6"}[ok]
}
