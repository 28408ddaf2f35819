// Package chain finds the triggers that another trigger's actions can fire. It applies an action to example cards,
// and gives each resulting event to the real matcher. A test in `when` that no example can decide counts as met.
package chain

import (
	"cmp"
	"slices"
	"sync"

	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// The limits count steps instead of time, so the results are the same on every machine.
const (
	// examplesPerPair is how many cards are tried for one action and one trigger.
	examplesPerPair = 256
	// examplesMax is how many cards a Finder tries in all. After that, it only tries one card for a trigger's own actions.
	examplesMax = 60_000
	// compileCost is the cost of compiling an expression, in cards.
	compileCost = 20
	// loopLengthMax is how many triggers Loop follows from one action.
	loopLengthMax = 50
)

// Finder answers the questions of one request. It remembers its results by the addresses of the triggers, so don't
// change a trigger after a call. The zero value is ready, and safe for concurrent use.
type Finder struct {
	mu       sync.Mutex
	spent    int
	forms    map[Action][]Action
	fired    map[pair]bool
	matchers map[variant]*match.Matcher
}

// Action is one of a trigger's actions.
type Action struct {
	*trigger.CardAction
	Of *trigger.Subscription
}

// pair is an action, and a trigger that the action may fire.
type pair struct {
	action Action
	target *trigger.Subscription
}

// variant is a trigger with the part of its `when` that examples can decide.
type variant struct {
	trigger *trigger.Subscription
	when    string
	// beforeAction is set for the conditions that a card has met when the trigger's action is applied.
	beforeAction bool
}

// Boards are the tenant's boards, by id.
type Boards = map[string]*tracker.Board

// Fires reports whether an action's edit, or the card that it creates, can fire a trigger or start its timer.
func (f *Finder) Fires(planner *editplan.Planner, a Action, target *trigger.Subscription) bool {
	return f.editFires(planner, pair{a, target}) || f.creationFires(planner.Boards, pair{a, target})
}

// FiredBy returns those of the enabled triggers that an action can fire.
func (f *Finder) FiredBy(planner *editplan.Planner, a Action, triggers []*trigger.Subscription) (fired []*trigger.Subscription) {
	for _, target := range triggers {
		if !target.Disabled && f.Fires(planner, a, target) {
			fired = append(fired, target)
		}
	}
	return fired
}

// Loop returns the last trigger of a chain by which an action can fire its own trigger. That is the action's own
// trigger if no other takes part, and nil if there is no loop.
func (f *Finder) Loop(planner *editplan.Planner, a Action, others []*trigger.Subscription) *trigger.Subscription {
	if f.Fires(planner, a, a.Of) {
		return a.Of
	}
	editors := slices.DeleteFunc(slices.Clone(others), func(s *trigger.Subscription) bool { return s.Disabled || !s.EditsCard() })
	reached := f.FiredBy(planner, a, editors)
	soleReaction := len(reached) == 1 // otherwise another reaction may change the card first
	// A loop is cut for each card by itself, so the cards that the other triggers create don't count.
	for i := 0; i < min(len(reached), loopLengthMax); i++ { //nolint:intrange // reached grows in the loop
		for _, action := range reached[i].Actions() {
			next := Action{action, reached[i]}
			if soleReaction && i == 0 && f.leavesNothing(planner, a, next) {
				continue
			}
			if f.editFires(planner, pair{next, a.Of}) {
				return reached[i]
			}
			for _, s := range editors {
				if len(reached) < loopLengthMax && !slices.Contains(reached, s) && f.editFires(planner, pair{next, s}) {
					reached = append(reached, s)
				}
			}
		}
	}
	return nil
}

func (f *Finder) editFires(planner *editplan.Planner, p pair) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	fires, known := f.fired[p]
	if known || !p.action.EditsCard() || f.exhausted(p) {
		return fires
	}
	if f.fired == nil {
		f.fired = make(map[pair]bool)
	}
	formFires := func(form Action) bool { return f.tryExamples(planner.Boards, pair{form, p.target}) }
	f.fired[p] = !p.syncsLabel() && slices.ContainsFunc(f.executed(planner, p.action), formFires)
	return f.fired[p]
}

func (f *Finder) exhausted(p pair) bool { return f.spent > examplesMax && p.target != p.action.Of }

// weight is how many cards one example counts as. It is 1 unless the triggers have long lists or texts.
func (p pair) weight() int {
	a := p.action
	entries := len(a.AddLabels) + len(a.RemoveLabels) + len(a.Assign) + len(a.Unassign)
	for _, c := range []*trigger.Conditions{&a.Of.If, &p.target.If} {
		entries += len(c.LabelsAll) + len(c.LabelsAny) + len(c.LabelsNone) + len(c.Assignees)
	}
	text := len(a.Comment) + len(a.Of.When) + len(p.target.When)
	return 1 + (entries*entries+text)/256 // lists are compared with each other
}

func (f *Finder) tryExamples(boards Boards, p pair) bool {
	ownWhen := p.action.knownBefore().decidable(p.action.Of.When)
	targetWhen := p.knownOfEdit().decidable(p.target.When)
	own := f.matcher(variant{trigger: p.action.Of, when: ownWhen.String(), beforeAction: true})
	target := f.matcher(variant{trigger: p.target, when: targetWhen.String()}).WithBoards(boards)
	var noEvent trigger.Event
	for card := range p.examples(ownWhen, targetWhen) {
		f.spent += p.weight()
		if holds, _ := own.HoldsFor(&noEvent, snapshot(card)); holds && matches(target, p.edit(card)) {
			return true
		}
		if f.spent > examplesMax {
			break
		}
	}
	return false
}

func (f *Finder) creationFires(boards Boards, p pair) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if p.action.Create == nil || f.exhausted(p) {
		return false
	}
	f.spent += p.weight()
	when := p.knownOfCreation().decidable(p.target.When)
	target := f.matcher(variant{trigger: p.target, when: when.String()})
	return matches(target.WithBoards(boards), p.action.create(boards))
}

// matches reports whether an event, which may be nil, fires a trigger. A failed evaluation fires nothing.
func matches(m *match.Matcher, e *trigger.Event) bool {
	if e == nil {
		return false
	}
	fires, err := m.Match(e)
	return fires && err == nil
}

func (f *Finder) matcher(v variant) *match.Matcher {
	if m := f.matchers[v]; m != nil {
		return m
	}
	s := *v.trigger
	if v.beforeAction {
		s.SubscriptionSpec = trigger.SubscriptionSpec{On: trigger.EventFilter{Cards: cmp.Or(s.CardsSeen(), trigger.CardsAll)}, If: s.If}
		s.If.Columns = columnsBeforeAction(v.trigger)
	}
	if s.When = v.when; s.When != "" {
		f.spent += compileCost
	}
	if f.matchers == nil {
		f.matchers = make(map[variant]*match.Matcher)
	}
	f.matchers[v] = match.Stored(&s)
	return f.matchers[v]
}

// columnsBeforeAction returns the columns in which a trigger's action can find its card; none if it can in all.
func columnsBeforeAction(s *trigger.Subscription) []string {
	switch {
	case s.Do == nil: // the run may move the card
		return nil
	case s.On.To != "":
		return []string{s.On.To}
	}
	return s.If.Columns
}
