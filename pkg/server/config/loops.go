package config

import (
	"cmp"
	"maps"
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// loopSearchMax is how many subscriptions warnOfLoops follows from one action.
const loopSearchMax = 50

// warnOfLoops warns of actions whose change may fire their own subscription, directly or through the
// actions of others.
func (r *References) warnOfLoops(w *warnings, s *trigger.Subscription) {
	for path, a := range s.Actions() {
		const cut = "That is cut as a loop, so the trigger does not act or launch a second time"
		if r.mayFire(s, a, s) {
			w.add(path, "may fire this trigger again. %s", cut)
		} else if last := r.leadsBack(s, a); last != nil && (s.Rounds == 0 || !last.Launches()) {
			w.add(path, "may fire this trigger again, through the trigger %s. %s", last.Name(), cut)
		}
	}
}

// others returns the other subscriptions of the tenant, by name.
func (r *References) others(s *trigger.Subscription) map[string]*trigger.Subscription {
	others := make(map[string]*trigger.Subscription)
	if r.stored != nil {
		others = ByName(r.stored())
	}
	maps.Copy(others, ByName(r.Planned))
	delete(others, s.Name())
	return others
}

// leadsBack returns another subscription that an action of s may lead to, and whose own action may
// fire s; nil if there is none.
func (r *References) leadsBack(s *trigger.Subscription, a *trigger.CardAction) *trigger.Subscription {
	others := r.others(s)
	names := slices.Sorted(maps.Keys(others))
	var reached []*trigger.Subscription
	follow := func(from *trigger.Subscription, a *trigger.CardAction) {
		for _, name := range names {
			if o := others[name]; o != nil && len(reached) < loopSearchMax && !o.Disabled && o.EditsCard() && r.mayFire(from, a, o) {
				reached = append(reached, o)
				delete(others, name)
			}
		}
	}
	follow(s, a)
	for i := 0; i < len(reached); i++ { //nolint:intrange // reached grows in the loop
		for _, next := range reached[i].Actions() {
			if r.mayFire(reached[i], next, s) {
				return reached[i]
			}
			follow(reached[i], next)
		}
	}
	return nil
}

// mayFire reports whether an action of one subscription may fire s. It does not evaluate `when`.
func (r *References) mayFire(from *trigger.Subscription, a *trigger.CardAction, s *trigger.Subscription) bool {
	if len(s.On.Actors) > 0 || s.On.From != "" || s.Sweeps() {
		return false
	}
	onBoard := func(id string) bool { return s.On.BoardID == "" || id == "" || id == s.On.BoardID }
	wanted := slices.Concat(s.If.LabelsAll, s.If.LabelsAny)
	addsWanted := slices.ContainsFunc(a.AddLabels, tracker.InFold(wanted))
	allowed := func(column string) bool { return len(s.If.Columns) == 0 || slices.Contains(s.If.Columns, column) }
	enters := func(column string) bool { return allowed(column) && (s.On.To == "" || s.On.To == column) }
	kinds := match.KindsOf(s)
	if c := a.Create; c != nil && (len(kinds) == 0 || slices.Contains(kinds, tracker.KindCreated)) && from == s {
		column := c.Column
		if board := r.Boards[tracker.NameOf(cmp.Or(c.BoardID, s.On.BoardID))]; column == "" && board != nil && len(board.Columns) > 0 {
			column = board.Columns[0].ID
		}
		if onBoard(c.BoardID) && enters(column) && (len(wanted) == 0 || slices.ContainsFunc(c.Labels, tracker.InFold(wanted))) {
			return true
		}
	}
	if !onBoard(from.On.BoardID) || a.Move != "" && !allowed(a.Move) || slices.ContainsFunc(a.AddLabels, tracker.InFold(s.If.LabelsNone)) ||
		slices.ContainsFunc(a.RemoveLabels, tracker.InFold(s.If.LabelsAll)) {
		return false // the conditions don't hold after the action
	}
	if len(kinds) == 0 { // it fires when its conditions become true, and they still are after `do`
		return (from != s || s.Do == nil) && (addsWanted || slices.Contains(s.If.Columns, a.Move))
	}
	changes := map[tracker.Kind]bool{
		tracker.KindMoved:      a.Move != "" && enters(a.Move),
		tracker.KindLabeled:    addsWanted || len(wanted) == 0 && len(a.AddLabels) > 0,
		tracker.KindUnlabeled:  len(a.RemoveLabels) > 0,
		tracker.KindAssigned:   len(a.Assign) > 0,
		tracker.KindEdited:     a.Due != "",
		tracker.KindUnassigned: len(a.Unassign) > 0,
		tracker.KindCommented:  a.Comment != "" && (s.On.Command == "" || tracker.ParseCommand(a.Comment).Name == s.On.Command),
	}
	return slices.ContainsFunc(kinds, func(k tracker.Kind) bool { return changes[k] })
}
