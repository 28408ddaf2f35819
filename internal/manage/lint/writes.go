package lint

import (
	"cmp"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/internal/rule/actionfield"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// cardChange is a field of a subscription that changes the card.
type cardChange struct {
	field string
	part  editplan.Part
}

func cardChanges(s *trigger.Subscription, t BoardTracker, n editplan.Connection) (changes []cardChange) {
	add := func(field string, used bool, part editplan.Part) {
		if used {
			changes = append(changes, cardChange{field, part})
		}
	}
	for path, a := range s.Actions() {
		action := n.Rewrite(a)
		for _, f := range actionfield.Of(action.CardAction) {
			part := editplan.PartOf(f)
			if part == editplan.Move {
				f.Name = action.MoveField
			}
			add(path+"."+f.Name, len(f.Values()) > 0 && part != editplan.Due, part)
		}
	}
	add("to_column", s.ToColumn != "", editplan.Move)
	// A connection without a token is set up to start bots by labels, and each label still fires once.
	onlyListens := t.hasAPI && !t.HasToken()
	add("consume", len(s.Consume) > 0 && !onlyListens, editplan.Labels)
	return changes
}

// warnOfWrites warns of changes that a subscription makes to a card, and that its issue does not get.
func (r *Tenant) warnOfWrites(w *warnings, s *trigger.Subscription, t BoardTracker) {
	n := r.planner().Connection(t.Hook)
	issue := tracker.External{Provider: t.Provider}
	warnOfUnwritten(w, s, t, n)
	for path, a := range s.Actions() {
		if a.Due != "" && issue.OwnsDue() {
			w.add(path+".due", "is skipped for issues on %s, whose due date is read-only in triggerd", t.Title())
		}
		if t.HasToken() {
			action := n.Rewrite(a)
			warnOfMove(w, s, path+"."+action.MoveField, action, n)
			warnOfStatusLabels(w, path, action)
			r.warnOfLock(w, path+".lock", a, t)
			warnOfAssignees(w, path+".assign", a.Assign, t)
		}
	}
	warnOfMove(w, s, "to_column", n.Rewrite(&trigger.CardAction{Move: s.ToColumn}), n)
}

// warnOfStatusLabels warns of status labels that don't work as the move for which they stand.
func warnOfStatusLabels(w *warnings, path string, action editplan.Rewritten) {
	field := path + ".add_labels"
	switch {
	case action.SeveralColumns:
		w.add(field, "has the labels of several columns, so the action fails: keep one")
	case action.Overridden != "":
		w.add(field, "has the label of the column %s, which is ignored because the action also has a move: remove the label", action.Overridden)
	case path == "then.started" && action.MoveField == "add_labels":
		w.add(field, "moves the card with a status label, so the run has no working column: write move instead")
	}
}

// warnOfUnwritten gives one warning for each reason for which the connection does not write a change.
func warnOfUnwritten(w *warnings, s *trigger.Subscription, t BoardTracker, n editplan.Connection) {
	var reasons []string
	fields := make(map[string][]string)
	for _, c := range cardChanges(s, t, n) {
		why := t.withoutAPI()
		if why == "" && c.part != editplan.Lock { // see warnOfLock
			why = n.WhyNotWritten(c.part)
		}
		if why != "" && fields[why] == nil {
			reasons = append(reasons, why)
		}
		// Several steps of a run may make the same kind of change. The first stands for all.
		sameKind := func(field string) bool { return lastName(field) == lastName(c.field) }
		if !slices.ContainsFunc(fields[why], sameKind) {
			fields[why] = append(fields[why], c.field)
		}
	}
	for _, why := range reasons {
		more := ""
		if others := fields[why][1:]; len(others) > 0 {
			more = ". The same applies to " + strings.Join(others, ", ")
		}
		w.add(fields[why][0], "changes only the card, and never reaches the issue on %s: %s%s", t.Title(), why, more)
	}
}

// lastName returns the last name in a field's path.
func lastName(field string) string { return field[strings.LastIndex(field, ".")+1:] }

// warnOfAssignees warns of people that the tracker can't assign.
func warnOfAssignees(w *warnings, field string, people []string, t BoardTracker) {
	if t.info.OneAssignee && len(people) > 1 {
		w.add(field, "names %d people, but an issue on %s has only one assignee", len(people), t.Title())
	}
	for _, who := range people {
		if !match.HasExpression(who) && strings.ContainsAny(who, " ,;@/") {
			w.add(field, "%q is not a login, so %s can't assign it: give each person's login, such as octocat", who, t.Title())
		}
	}
}

// warnOfLocalCards warns of a new card that people who work in the board's tracker never see.
func (r *Tenant) warnOfLocalCards(w *warnings, s *trigger.Subscription) {
	for path, a := range s.Actions() {
		if a.Create == nil || a.Create.Issue {
			continue
		}
		boardID := cmp.Or(a.Create.BoardID, s.On.BoardID)
		trackers, _ := r.TrackersOf(boardID)
		if boardID == "" || len(trackers) == 0 {
			continue
		}
		remedy := "let an HTTP bot call its API"
		if s.Type().Allows(ruletype.NewIssue) && slices.ContainsFunc(trackers, BoardTracker.HasToken) {
			remedy = "set create.issue: true"
		}
		w.add(path+".create", "the card stays local, and does not appear on %s: to open an issue there, %s", trackers[0].Title(), remedy)
	}
}
