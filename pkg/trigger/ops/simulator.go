package ops

import (
	"cmp"
	"context"

	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// simulator evaluates a subscription on past events, and writes nothing.
type simulator struct {
	m *match.Matcher
	// loose is the same subscription, but accepts events of all actors.
	loose *match.Matcher
	// boards, by id, has the names of columns for verdicts.
	boards map[string]*tracker.Board
	// names has the display names for verdicts, or is nil.
	names tracker.NameSource
	// bot is the kind of the subscription's bot, for its policy on outsiders. Only a dry run sets it.
	bot trigger.BotKind
}

// readBoards returns a tenant's boards by id.
func readBoards(ctx context.Context, tables trigger.Tables, tenantID string) (map[string]*tracker.Board, error) {
	list, err := tables.Boards().List(ctx, tenantID)
	boards := make(map[string]*tracker.Board, len(list))
	for i := range list {
		boards[list[i].ID] = &list[i]
	}
	return boards, err
}

// newSimulator makes a simulator of a draft. The error is a *tracker.FieldError.
func newSimulator(s *trigger.Subscription) (simulator, error) {
	return simulatorOf(s, match.Stored, match.Stored)
}

// simulator returns that of a stored subscription, which is compiled once.
func (x *Explainer) simulator(s *trigger.Subscription) (simulator, error) {
	return simulatorOf(s, x.matchers.Of, x.looseMatchers.Of)
}

func simulatorOf(s *trigger.Subscription, compile, compileLoose func(*trigger.Subscription) *match.Matcher) (simulator, error) {
	sim := simulator{m: compile(s)}
	if err := sim.m.Broken(); err != nil {
		return sim, err
	}
	loose := *s
	loose.On.Actors = nil
	if s.Type() == ruletype.State {
		loose.On = trigger.EventFilter{Cards: cmp.Or(s.CardsSeen(), trigger.CardsAll)} // the conditions become true, whatever the filters of events say
	}
	if sim.loose = compileLoose(&loose); sim.loose.Broken() != nil {
		sim.loose = sim.m // `when` needs the filters
	}
	return sim, nil
}

// on returns the simulator for a tenant's boards.
func (sim simulator) on(boards map[string]*tracker.Board) simulator {
	sim.boards = boards
	sim.m = sim.m.WithBoards(boards)
	sim.loose = sim.loose.WithBoards(boards)
	return sim
}

// verdict returns what the subscription makes of an event.
func (sim simulator) verdict(e *trigger.Event) match.Verdict {
	why := e.Undecodable
	if why == "" {
		v, err := recovered(func() (match.Verdict, error) { return sim.m.VerdictOn(sim.boards, withNames(e, sim.names)), nil })
		if err == nil {
			if v.Conditions == nil {
				v.Conditions = []match.Condition{} // a JSON list in every answer
			}
			return v
		}
		why = err.Error()
	}
	return match.Verdict{
		EventID: e.ID(), EventSeq: e.Seq, SubscriptionID: sim.m.Subscription().ID, Error: why,
		Summary: "It can't be evaluated: " + why + ".", Conditions: []match.Condition{},
	}
}

// concerns reports whether the event fires the subscription, or can't be evaluated.
func (sim simulator) concerns(e *trigger.Event) bool {
	fires, err := recovered(func() (bool, error) { return sim.m.Match(e) })
	return fires || err != nil
}

// firesForAnybody reports whether the event would fire the subscription if any person
// had caused it.
func (sim simulator) firesForAnybody(e *trigger.Event) bool {
	anybody := *e
	anybody.Actor.Kind = tracker.ActorHuman
	fires, err := recovered(func() (bool, error) { return sim.loose.Match(&anybody) })
	return fires && err == nil
}

// holds reports whether the conditions are true after the event.
func (sim simulator) holds(e *trigger.Event) bool {
	created := *e
	created.Before, created.Kind = nil, tracker.KindCreated
	return sim.firesForAnybody(&created)
}

// recovered turns a panic into an error, as the tail does.
func recovered[T any](f func() (T, error)) (v T, err error) {
	err = task.Run(nil, func() error {
		v, err = f()
		return err
	})
	return v, err
}
