package words

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/rule"
	"github.com/triggerd/triggerd/internal/rule/actionfield"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// plansMax limits the combinations of alternative steps that are tried for one trigger.
const plansMax = 16

// Issue is a card for which a person asks how to start an agent. An agent is a bot whose runs are known. Any other
// bot may be a service, such as a deployment, which only the step that starts the agent may also call.
type Issue struct {
	Card  *tracker.Card
	Board *tracker.Board
	Hook  *trigger.Hook
	// Asker takes the steps, at the time Now.
	Asker tracker.Actor
	Now   time.Time
	// Triggers are the enabled triggers that the card can fire, apart from notifications. They know Board.
	Triggers []*match.Matcher
	// Bots is indexed by id.
	Bots map[string]*trigger.Bot
	// AnyBot makes every bot count as an agent. The advice must then name the bot.
	AnyBot bool
}

// StartsAgent reports whether a trigger launches an agent for an unfinished card, without waiting for a pull
// request, a run or another system.
func (is *Issue) StartsAgent(s *trigger.Subscription) bool {
	r := rule.Of(&s.SubscriptionSpec)
	isOpen := func(c tracker.Column) bool { return r.AppliesIn(c.ID) && !is.Finishes(c.ID) }
	if !is.launchesAgent(s) || !r.Type.HasCard() || !slices.ContainsFunc(is.Board.Columns, isOpen) {
		return false
	}
	if !s.CardsSeen().Sees(is.Card.External) {
		return false
	}
	isChange := func(k tracker.Kind) bool { return k != tracker.KindDeleted && slices.Contains(tracker.Kinds(), k) }
	return !r.Clauses.Has(rule.Kinds) || slices.ContainsFunc(s.On.Kinds, isChange)
}

func (is *Issue) launchesAgent(s *trigger.Subscription) bool {
	bot := is.Bots[s.BotID]
	if bot == nil || s.Feed {
		return false
	}
	return s.Launches() && (is.AnyBot || bot.KnowsRuns())
}

// Finishes reports whether a card in the column is finished.
func (is *Issue) Finishes(columnID string) bool {
	column := is.Board.Column(columnID)
	return column != nil && (column.Terminal || columnID == is.Hook.Columns.Closed)
}

// NextStep returns the steps that fire a trigger for the issue, and the same in words, which never quote `when`. It
// takes the steps from the matcher's unmet conditions, and tries them on a copy of the card. advice is nil if no
// harmless steps fire the trigger.
func (is *Issue) NextStep(ctx context.Context, m *match.Matcher) (plan Plan, advice Phrase) {
	r := Of(&m.Subscription().SubscriptionSpec, Names{Board: is.Board})
	unchanged := is.event(&tracker.BoardEvent{}, is.Asker, is.Card.Snapshot(), is.Card)
	if r.Type.Scheduled() && fires(m, unchanged, is.Card) {
		return nil, r.advice(nil, "")
	}
	verdict := m.Verdict(unchanged)
	for _, steps := range r.plans(verdict.Unmet()) {
		// A trigger on an event needs that event last, after the card meets its conditions.
		for last := len(steps) - 1; last >= 0 && ctx.Err() == nil; last-- {
			if plan = is.try(m, slices.Concat(steps[:last], steps[last+1:], steps[last:last+1])); plan != nil {
				return plan, r.advice(plan, is.Hook.StatusLabels)
			}
		}
	}
	return nil, nil
}

// plans returns the combinations of one way to meet each condition.
func (r *Rule) plans(unmet []match.Condition) []Plan {
	plans := []Plan{nil}
	for _, condition := range unmet {
		field := rule.Field(condition.Name)
		steps := clauses[field].steps
		if steps == nil {
			continue
		}
		var longer []Plan
		for _, way := range steps(r, r.Clauses.Values(field), condition) {
			for _, plan := range plans {
				longer = append(longer, slices.Concat(plan, way))
			}
		}
		if len(longer) > 0 {
			plans = longer[:min(len(longer), plansMax)]
		}
	}
	return plans
}

// try returns the steps that change the card, up to the one that fires the trigger. It returns nil if none fires the
// trigger, or a step is impossible or harmful.
func (is *Issue) try(m *match.Matcher, plan Plan) (taken Plan) {
	card := is.Card.Clone()
	for _, step := range plan {
		if step.Verb == Comment && !is.Hook.SyncsComments() {
			return nil
		}
		e := is.change(card, step.edit(), is.Asker)
		if e == nil {
			continue
		}
		taken = append(taken, step)
		finishes, callsService := is.consequences(e, card.Clone())
		switch {
		case finishes, is.Board.Column(card.ColumnID) == nil:
			return nil
		case fires(m, e, card):
			return taken
		case callsService:
			return nil
		}
	}
	return nil
}

// fires reports whether the event fires the trigger, or leaves the card so that the trigger's schedule selects it.
func fires(m *match.Matcher, e *trigger.Event, card *tracker.Card) bool {
	if m.Subscription().Type().Scheduled() {
		holds, err := m.HoldsFor(e, e.After)
		return err == nil && holds && m.MayHold(card)
	}
	matches, err := m.Match(e)
	return err == nil && matches
}

// consequences follows an event through the actions that it fires, and applies them to the card.
func (is *Issue) consequences(first *trigger.Event, card *tracker.Card) (finishes, callsService bool) {
	planner := editplan.Planner{Boards: map[string]*tracker.Board{is.Board.ID: is.Board}, Hooks: []trigger.Hook{*is.Hook}}
	fired := make(map[*match.Matcher]bool)
	for events := []*trigger.Event{first}; len(events) > 0; events = events[1:] {
		finishes = finishes || is.Finishes(events[0].After.ColumnID)
		for _, m := range is.Triggers {
			s := m.Subscription()
			if fired[m] || s.Type().Timed() { // the agent starts before a timer is due
				continue
			}
			if matches, _ := m.Match(events[0]); !matches { // a failed evaluation fires nothing
				continue
			}
			fired[m] = true
			callsService = callsService || (s.Launches() && !is.launchesAgent(s))
			edit := tracker.Edit{Column: s.ToColumn}
			if s.Do != nil {
				var err error
				if edit, err = planner.EditOf(card, s.Do); err != nil {
					edit = actionfield.EditOf(s.Do) // its move may be an expression
				}
				if s.Do.Comment != "" {
					edit.Comment = &tracker.Comment{Body: s.Do.Comment}
				}
			}
			if e := is.change(card, edit, tracker.Actor{Kind: tracker.ActorSystem, ID: s.ID, Name: s.Name()}); e != nil {
				e.Action = &tracker.ActionRef{}
				events = append(events, e)
			}
		}
	}
	return finishes, callsService
}

// change edits the card, and returns the event. It returns nil if the edit changes nothing or is rejected.
func (is *Issue) change(card *tracker.Card, edit tracker.Edit, actor tracker.Actor) *trigger.Event {
	before := card.Snapshot()
	edited := card.Clone()
	change, err := edit.Apply(edited)
	if err != nil || change == nil {
		return nil
	}
	*card = *edited
	if edit.Comment != nil {
		change.CommentID = "example"
		change.Comment = edit.Comment.Text()
	}
	return is.event(change, actor, before, card)
}

func (is *Issue) event(change *tracker.BoardEvent, actor tracker.Actor, before *tracker.Snapshot, card *tracker.Card) *trigger.Event {
	e := &trigger.Event{TenantID: card.TenantID, Source: trigger.SourceBoard, BoardEvent: *change}
	e.At = is.Now
	e.Actor = actor
	e.BoardID = card.BoardID
	e.CardID = card.ID
	e.Card = card.Name()
	e.Before = before
	e.After = card.Snapshot()
	e.Body = card.BodyForEvent()
	e.Files = card.Files
	return e
}
