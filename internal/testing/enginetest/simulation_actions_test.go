package enginetest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing/synctest"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// simFlow is the subscription whose bot reports its runs. Each action comments, so that each makes
// an event.
var simFlow = trigger.SubscriptionSpec{
	On: trigger.EventFilter{To: "ready"},
	Then: trigger.Then{
		Started:    &trigger.CardAction{Move: "doing", Comment: "started"},
		NeedsInput: &trigger.CardAction{Comment: "asks"},
		Succeeded:  &trigger.CardAction{Move: "review", Comment: "succeeded"},
		Failed:     &trigger.CardAction{Move: "open", Comment: "failed"},
		Stopped:    &trigger.CardAction{Comment: "stopped"},
	},
}

var simTidy = trigger.SubscriptionSpec{On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindEdited}}, Do: &trigger.CardAction{Move: "review", Comment: "edited"}}

// runReports has the bot of simFlow report about one of the launches that it got, at one of the replicas.
func (s *simulation) runReports(r *rand.Rand) string {
	p := s.any(r, s.up)
	rows, _ := s.rows()
	rows = slices.DeleteFunc(rows, func(row trigger.Effect) bool {
		sent := s.bots.sent[row.IdempotencyKey()]
		return row.BotID != "flow" || sent == nil || sent.started == 0 || row.Run.Ended()
	})
	if p == nil || len(rows) == 0 {
		return ""
	}
	row := rows[r.IntN(len(rows))]
	state := []trigger.RunState{trigger.RunGoing, trigger.RunNeedsInput, trigger.RunSucceeded, trigger.RunSucceeded, trigger.RunFailed, trigger.RunDeferred}[r.IntN(6)]
	s.people++
	ctx := context.WithValue(p.ctx, personKey{}, fmt.Sprint("run ", s.people))
	s.acting.Go(func() { _, _ = p.Runs.Report(ctx, Tenant, row.ID, row.Generation, &trigger.Report{State: state}) })
	synctest.Wait()
	return fmt.Sprintf("%s reports at %s: %s", row.ID, p.name, state)
}

// judgeActions: each moment of a run has its row, each action was applied once and in order, and none has
// undone a person's move.
func (s *simulation) judgeActions(rows map[string]*trigger.Effect) error {
	applied := make(map[string]int)
	latest := make(map[string]*trigger.Cue) // by launch
	for i, change := range s.store.ledger.changes {
		e := &change.event
		if e.Action == nil {
			continue
		}
		row := rows[e.Action.Effect]
		applied[row.ID]++
		if before := latest[row.LaunchID]; before != nil && before.Compare(row.Cue) > 0 {
			return fmt.Errorf("A2: %s was applied after %s", row.ID, before.Moment)
		}
		latest[row.LaunchID] = row.Cue
		if e.Kind == tracker.KindMoved && slices.ContainsFunc(s.store.ledger.changes[:i], func(d durable) bool { return overrides(&d.event, row, rows[row.LaunchID]) }) {
			return fmt.Errorf("A3: %s moved the card after a person did", row.ID)
		}
	}
	for id, row := range rows {
		if n := applied[id]; n > 1 || n == 0 && row.Outcome.Applied() || n == 1 && !row.Outcome.Applied() && row.State != trigger.StateDiscarded {
			return fmt.Errorf("A1: %s was applied %d times, and is %s %s", id, n, row.State, row.Outcome)
		}
		begun := false // a run of this or of a deferred generation has started
		steps := row.LatestRun().Steps
		for i, step := range steps {
			if i > 0 && step.Generation != steps[i-1].Generation {
				begun = begun && steps[i-1].State == trigger.RunDeferred && steps[i-1].Generation == step.Generation-1
			}
			started := trigger.ThenID(id, &trigger.Cue{Moment: trigger.MomentStarted, Generation: step.Generation})
			if first := i == 0 || step.Generation != steps[i-1].Generation; first && begun && rows[started] != nil {
				return fmt.Errorf("W20: %s repeats the start of a deferred run", started)
			}
			resumes := begun && step.State == trigger.RunGoing
			if begun = begun || step.State != trigger.RunDeferred; resumes || step.State == trigger.RunDeferred {
				continue
			}
			cue := trigger.Cue{Moment: trigger.Moment(step.State), Generation: step.Generation, Step: step.N}
			switch step.State {
			case trigger.RunGoing:
				cue = trigger.Cue{Moment: trigger.MomentStarted, Generation: step.Generation}
			case trigger.RunLost:
				cue.Moment = trigger.MomentFailed
			}
			if owed := trigger.ThenID(id, &cue); rows[owed] == nil {
				return fmt.Errorf("A1: there is no row %s", owed)
			}
		}
	}
	return nil
}

// overrides reports whether an event is a person's move that a row's action must not undo. launch is nil
// for a `do`.
func overrides(e *tracker.BoardEvent, row, launch *trigger.Effect) bool {
	if e.Kind != tracker.KindMoved || e.Actor.Kind != tracker.ActorHuman || e.After.Incarnation != row.Event.After.Incarnation || e.CardRev <= row.CardRev {
		return false
	}
	return launch == nil || e.ToColumn != "ready" && e.ToColumn != "doing" &&
		!slices.ContainsFunc(launch.History, func(h trigger.HistoryEntry) bool { return h.Action == trigger.ActionReplay && !h.At.Before(e.At) })
}
