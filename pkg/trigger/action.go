package trigger

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// LaneActions is the lane of a tenant's rows of KindAction.
const LaneActions = "actions"

// CardAction is what a trigger does itself, in `do` or `then`. Texts may contain ${…}.
type CardAction struct {
	Move         string   `json:"move,omitempty" maxLength:"4096" doc:"the column to move the card to, by name or id. Skipped if a person has moved the card since"`
	AddLabels    []string `json:"add_labels,omitempty" maxItems:"100" maxLength:"255" doc:"labels to add"`
	RemoveLabels []string `json:"remove_labels,omitempty" maxItems:"100" maxLength:"255" doc:"labels to remove"`
	Assign       []string `json:"assign,omitempty" maxItems:"100" maxLength:"255" doc:"people to assign"`
	Unassign     []string `json:"unassign,omitempty" maxItems:"100" maxLength:"255" doc:"people to unassign"`
	Comment      string   `json:"comment,omitempty" maxLength:"4096" format:"multiline" doc:"a comment to add"`
	Create       *NewCard `json:"create,omitempty" doc:"a new card; the trigger needs no card of its own for it"`
	Due          string   `json:"due,omitempty" maxLength:"4096" doc:"the card's due date: a time from the event such as 3d, a date such as 2027-03-31, or none"`
	Lock         *bool    `json:"lock,omitempty" doc:"true locks the conversation, after the action's other changes; false unlocks it"`
	LockReason   string   `json:"lock_reason,omitempty" maxLength:"63" doc:"with lock: resolved, off-topic, too heated or spam"`
}

// NewCard is the card that an action creates.
type NewCard struct {
	BoardID string   `json:"board,omitempty" ref:"board" doc:"the board; by default that of on.board"`
	Column  string   `json:"column,omitempty" maxLength:"4096" doc:"the column, by name or id; by default the first"`
	Title   string   `json:"title" maxLength:"1024" doc:"the title"`
	Body    string   `json:"body,omitempty" maxLength:"4096" format:"multiline" doc:"the description"`
	Labels  []string `json:"labels,omitempty" maxItems:"100" maxLength:"255" doc:"the labels"`
	Links   []string `json:"links,omitempty" maxItems:"50" maxLength:"255" doc:"the links, such as a pull request's URL"`

	Assignees  []string `json:"assignees,omitempty" maxItems:"100" maxLength:"255" doc:"the people to assign"`
	Issue      bool     `json:"issue,omitempty" doc:"open an issue on the board's tracker, which the card follows. Only for a schedule without a board"`
	Repository string   `json:"repository,omitempty" maxLength:"255" doc:"with issue: the repository, or Linear's team. Required unless the connection names exactly one"`
	Due        string   `json:"due,omitempty" maxLength:"4096" doc:"the new card's due date: a time from the event such as 7d, or a date"`
}

// EditsCard reports whether the action changes the trigger's card. a may be nil.
func (a *CardAction) EditsCard() bool {
	if a == nil {
		return false
	}
	setsValue := a.Move != "" || a.Due != "" || a.Lock != nil
	editsList := len(a.AddLabels)+len(a.RemoveLabels)+len(a.Assign)+len(a.Unassign) > 0
	return setsValue || editsList || a.Comment != ""
}

// Clone returns a deep copy, or nil for nil.
func (a *CardAction) Clone() *CardAction {
	if a == nil {
		return nil
	}
	out := *a
	for _, list := range []*[]string{&out.AddLabels, &out.RemoveLabels, &out.Assign, &out.Unassign} {
		*list = slices.Clone(*list)
	}
	if a.Lock != nil {
		out.Lock = new(*a.Lock)
	}
	if a.Create != nil {
		out.Create = new(*a.Create)
		out.Create.Labels = slices.Clone(a.Create.Labels)
		out.Create.Assignees = slices.Clone(a.Create.Assignees)
		out.Create.Links = slices.Clone(a.Create.Links)
	}
	return &out
}

// Texts yields each text of the action that is set, with the path of its field.
func (a *CardAction) Texts() iter.Seq2[string, *string] {
	return func(yield func(string, *string) bool) {
		more := true
		one := func(field string, value *string) {
			more = more && (*value == "" || yield(field, value))
		}
		each := func(field string, list []string) {
			for i := range list {
				more = more && yield(fmt.Sprintf("%s[%d]", field, i), &list[i])
			}
		}
		one("move", &a.Move)
		each("add_labels", a.AddLabels)
		each("remove_labels", a.RemoveLabels)
		each("assign", a.Assign)
		each("unassign", a.Unassign)
		one("comment", &a.Comment)
		one("due", &a.Due)
		if c := a.Create; c != nil {
			one("create.column", &c.Column)
			one("create.title", &c.Title)
			one("create.body", &c.Body)
			one("create.due", &c.Due)
			each("create.labels", c.Labels)
			each("create.assignees", c.Assignees)
			each("create.links", c.Links)
		}
	}
}

// Actions yields the subscription's actions with the paths of their fields, such as "do" and
// "then.started".
func (s *SubscriptionSpec) Actions() iter.Seq2[string, *CardAction] {
	return func(yield func(string, *CardAction) bool) {
		if s.Do != nil && !yield("do", s.Do) {
			return
		}
		for m, a := range s.Then.All() {
			if !yield("then."+string(m), a) {
				return
			}
		}
	}
}

// EditsCard reports whether one of the subscription's actions changes its card.
func (s *SubscriptionSpec) EditsCard() bool {
	for _, a := range s.Actions() {
		if a.EditsCard() {
			return true
		}
	}
	return false
}

// Launches reports whether the subscription sends launches to a bot, unlike one that promotes or
// has `do`.
func (s *SubscriptionSpec) Launches() bool { return s.Mode != ModePromote && s.Do == nil }

// ActionOf returns the action that a row of KindAction applies; nil if the subscription no longer has it.
func (s *SubscriptionSpec) ActionOf(row *Effect) *CardAction {
	if row.Job() == JobThen {
		return *s.Then.At(row.Cue.Moment)
	}
	return s.Do
}

// MoveSkip says why an action's move was skipped.
type MoveSkip string

// The reasons for which a move is skipped (A3, people win).
const (
	// SkipPersonMoved: a person moved the card elsewhere.
	SkipPersonMoved MoveSkip = "person_moved"
	// SkipFinished: a bot or another trigger moved the card to a terminal column.
	SkipFinished MoveSkip = "finished"
	// SkipLaterRun: a later run of the same trigger and card has started.
	SkipLaterRun MoveSkip = "later_run"
	// SkipOtherBoard: the card has left the board of the action's column, and no other reason applies.
	SkipOtherBoard MoveSkip = "other_board"
	// SkipRetired: the board's application has removed the column.
	SkipRetired MoveSkip = "retired"
)

// SkippedMove describes a move that an action did not make.
type SkippedMove struct {
	To     string   `json:"to" doc:"the name of the action's column"`
	Reason MoveSkip `json:"reason" enum:"person_moved,finished,later_run,other_board,retired"`
	// By moved the card to Column, unless the reason is SkipLaterRun or SkipRetired.
	By     tracker.Actor `json:"by,omitempty,omitzero" doc:"who moved the card"`
	Column string        `json:"column,omitempty" doc:"the name of the column that they moved it to"`
	Board  string        `json:"board,omitempty" doc:"the board of that column, if the card has changed boards"`
}

// Since is the point in a card's history after which moves override an action's.
type Since struct {
	Rev int64 `json:"rev,omitempty"`
	// At is set if the card's revision at that point is unknown. Rev is then an earlier one.
	At time.Time `json:"at,omitempty,omitzero"`
}

// Since returns the point of the row's event, or of a person's latest request to launch it again.
// Replaying a failed action is no such request: it repeats what was decided before.
func (e *Effect) Since() Since {
	for _, h := range slices.Backward(e.History) {
		switch answer := e.Reply(h.ID); {
		case answer != nil: // the new run may start long after the answer was written
			return Since{Rev: e.CardRev, At: answer.At}
		case h.From == StatePending: // it has only ended the wait for a red base
		case h.Action == ActionRerun && h.CardRev > 0:
			return Since{Rev: h.CardRev}
		case h.Action == ActionRerun, e.Job().ForBot() && (h.Action == ActionReplay || h.Action == ActionForce):
			return Since{Rev: e.CardRev, At: h.At}
		}
	}
	switch {
	case e.Job() == JobThen:
		return e.Cue.Since
	case e.Timer != "": // it fires when its time is up
		return Since{Rev: e.CardRev, At: cmp.Or(e.FiredAt, e.DueAt)}
	case IsEffectEvent(e.Event.Kind): // it shows the card as the reported row's event left it
		return Since{Rev: e.CardRev, At: e.Event.At}
	}
	return Since{Rev: e.CardRev}
}

// follows reports whether a change of the row's card comes after a point of the row. A change that has overtaken
// the row's comment comes after that comment (T12, comments in order).
func (e *Effect) follows(since Since, rev int64, at time.Time) bool {
	if since.Rev == e.CardRev && !byRerun(e) && slices.Contains(e.Event.OvertakenBy, rev) {
		return at.After(since.At)
	}
	return rev > since.Rev && at.After(since.At)
}

// byRerun reports whether a person has run the row, or the launch that it follows, again.
func byRerun(e *Effect) bool {
	if e.Job() == JobThen {
		return e.Cue.Generation > 0
	}
	return slices.ContainsFunc(e.History, func(h HistoryEntry) bool { return h.Action == ActionRerun })
}

// OverridingMove returns the latest move of the card that overrides a move by the row's action,
// or nil (A3, people win). board is the card's.
func (s *Subscription) OverridingMove(row *Effect, card *tracker.Card, board *tracker.Board) *tracker.Move {
	since := row.Since()
	moves := card.Moves
	if n := len(moves); (n == 0 || moves[n-1].Column != card.ColumnID) && card.ColumnBy.At.After(row.Event.At) {
		// An earlier version moved the card, and did not record who did.
		moves = append(slices.Clone(moves), tracker.Move{Column: card.ColumnID, Rev: card.Rev, At: card.ColumnBy.At, ByPerson: true})
	}
	expected := append([]string{s.On.To}, s.If.Columns...)
	if s.Then.Started != nil {
		expected = append(expected, s.Then.Started.Move)
	}
	ownBoardID := cmp.Or(s.On.BoardID, row.Event.BoardID, card.BoardID)
	for i, m := range slices.Backward(moves) {
		boardID := cmp.Or(m.BoardID, card.BoardID)
		isExpected := boardID == ownBoardID && slices.Contains(expected, m.Column)
		finishes := boardID == card.BoardID && board.IsTerminal(m.Column)
		own := m.Actor.Kind == tracker.ActorSystem && m.Actor.ID == s.ID
		switch {
		case !row.follows(since, m.Rev, m.At):
		case m.ByPerson && !isExpected, !m.ByPerson && !own && finishes:
			return &moves[i]
		}
	}
	return nil
}
