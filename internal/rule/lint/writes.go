package lint

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/rule/actionfield"
	"github.com/triggerd/triggerd/internal/rule/ruletype"
	"github.com/triggerd/triggerd/internal/service/history"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// cardChange is a field of a subscription that changes the card.
type cardChange struct {
	field string
	// option is the field of a connection's writes that takes the change to the issue.
	option string
}

func cardChanges(s *trigger.Subscription, t BoardTracker) (changes []cardChange) {
	add := func(field string, used bool, option string) {
		if used {
			changes = append(changes, cardChange{field, option})
		}
	}
	for path, a := range s.Actions() {
		for _, f := range actionfield.Of(a) {
			add(path+"."+f.Name, len(f.Values()) > 0 && (f.Writes != "" || f.Sets == history.Lock), f.Writes)
		}
	}
	add("to_column", s.ToColumn != "", "moves")
	// A connection without a token is set up to start bots by labels, and each label still fires once.
	onlyListens := t.hasAPI && !t.HasToken()
	add("consume", len(s.Consume) > 0 && !onlyListens, "labels")
	return changes
}

// warnOfWrites warns of changes that a subscription makes to a card, and that its issue does not get.
func (r *Tenant) warnOfWrites(w *warnings, s *trigger.Subscription, t BoardTracker) {
	warnOfUnwritten(w, s, t)
	for path, a := range s.Actions() {
		if a.Due != "" && !t.IsGitHub() {
			w.add(path+".due", "is skipped for issues on %s, whose due date is read-only in triggerd", t.Title())
		}
		if t.HasToken() {
			r.warnOfMove(w, s, path+".move", a.Move, t)
			r.warnOfLock(w, path+".lock", a, t)
			warnOfPullMove(w, s, path+".move", a.Move, t)
			warnOfAssignees(w, path+".assign", a.Assign, t)
		}
	}
	if t.HasToken() {
		r.warnOfMove(w, s, "to_column", s.ToColumn, t)
		warnOfPullMove(w, s, "to_column", s.ToColumn, t)
	}
}

// warnOfUnwritten gives one warning for each reason for which the connection does not write a change.
func warnOfUnwritten(w *warnings, s *trigger.Subscription, t BoardTracker) {
	var reasons []string
	fields := make(map[string][]string)
	for _, c := range cardChanges(s, t) {
		why := t.withoutAPI()
		if why == "" && actionfield.IsOff(t.Writes, c.option) {
			why = fmt.Sprintf("the connection %s has writes.%s: off", t.Name(), c.option)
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

// warnOfMove warns of a move to a column that the tracker can't show.
func (r *Tenant) warnOfMove(w *warnings, s *trigger.Subscription, field, columnID string, t BoardTracker) {
	board := r.board(t.BoardID)
	if board == nil || board.Column(columnID) == nil || columnID == t.Columns.Closed {
		return
	}
	if columnID == t.Columns.NotPlanned && !t.info.Keys { // it closes the issue, also without a status
		return
	}
	column := board.Column(columnID)
	if hasStatuses := t.info.Keys || t.Project != ""; !hasStatuses {
		if column.Terminal && !onlyFinished(s, board) {
			w.add(field, "leaves the issue open on %s: only the column %s closes it, and the connection's column for issues that are not planned", t.Title(), board.ColumnTitle(t.Columns.Closed))
		}
		return
	}
	state, err := r.HookState(trigger.HookFollowID(t.ID))
	if err != nil || state.Follow == nil || len(state.Follow.Statuses) == 0 { // the first poll reads them
		return
	}
	if !slices.ContainsFunc(state.Follow.Statuses, func(s trigger.HookStatus) bool { return s.Column == columnID }) {
		w.add(field, "changes only the card: no status on %s stands for the column %s", t.Title(), column.Title())
	}
}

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
