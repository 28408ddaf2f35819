package config

import (
	"cmp"
	"fmt"

	"github.com/triggerd/triggerd/internal/model/lockstate"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// normalizeActions rewrites the people and lock reasons of a spec's actions. It copies the actions, because other copies
// of the spec share them.
func normalizeActions(s *trigger.SubscriptionSpec) {
	s.Do = s.Do.Clone()
	for _, m := range trigger.Moments() {
		*s.Then.At(m) = (*s.Then.At(m)).Clone()
	}
	for _, a := range s.Actions() {
		a.Assign = tracker.ParsePeople(a.Assign)
		a.Unassign = tracker.ParsePeople(a.Unassign)
		a.LockReason = cmp.Or(lockstate.ParseReason(a.LockReason), a.LockReason)
		if a.Create != nil {
			a.Create.Assignees = tracker.ParsePeople(a.Create.Assignees)
		}
	}
}

// eachActionColumn calls f for each column that a subscription's actions name. Columns with expressions
// are looked up when the action is applied.
func eachActionColumn(s *trigger.Subscription, f func(field, boardID string, column *string)) {
	for path, a := range s.Actions() {
		if a.Move != "" && !match.HasExpression(a.Move) && !s.ScheduledOnce() { // that has no card
			f(path+".move", s.On.BoardID, &a.Move)
		}
		if c := a.Create; c != nil && c.Column != "" && !match.HasExpression(c.Column) && c.BoardID+s.On.BoardID != "" {
			f(path+".create.column", cmp.Or(c.BoardID, s.On.BoardID), &c.Column)
		}
	}
}

// checkActions returns the actions that lack a board, or wait for reports that the bot does not send.
func (r *References) checkActions(s *trigger.Subscription) (found []tracker.FieldError) {
	for path, a := range s.Actions() {
		if a.Create != nil && a.Create.BoardID+s.On.BoardID == "" {
			found = append(found, tracker.FieldError{Field: path + ".create.board", Want: "is required without on.board"})
		}
	}
	bot := r.Bots[tracker.NameOf(s.BotID)]
	for m := range s.Then.All() {
		if bot != nil && !bot.KnowsRuns() && m.NeedsReports() {
			found = append(found, tracker.FieldError{Field: "then." + string(m), Want: fmt.Sprintf(
				"never happens: the bot %s does not report its runs. Set reports: true on the bot, or use only started and failed", bot.Name())})
		}
	}
	return found
}
