package editplan

import (
	"cmp"

	"github.com/triggerd/triggerd/internal/model/trackercap"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// Examples returns a card for each state and status that an issue in a column usually has. They stand in for the real
// card in a warning, which has none, and in a log, whose events lack the state. pull is nil for an issue.
func (n Connection) Examples(columnID string, pull *Pull) (cards []*tracker.Card) {
	if n.Board == nil {
		return nil
	}
	column := cmp.Or(n.column(columnID), &tracker.Column{ID: columnID})
	m := n.mapping(column)
	for _, status := range n.usualStatuses(m, columnID) {
		for _, state := range n.usualStates(m, column, status, pull) {
			card := &tracker.Card{BoardID: m.BoardID, ColumnID: columnID, External: &tracker.External{Provider: n.Hook.Provider, PullRequest: pull != nil}}
			card.PullRequest.Merged = pull != nil && pull.Merged
			card.Upstream.Facts = map[string]tracker.Fact{m.StatusKey(): {Value: status}}
			StoreFact(&card.Upstream, FactState, tracker.Fact{Value: state})
			cards = append(cards, card)
		}
	}
	return cards
}

// usualStatuses returns the ids of the statuses that an issue in a column can have; "" stands for none.
func (n Connection) usualStatuses(m *Mapping, columnID string) (ids []string) {
	switch own := m.statusFor(columnID); {
	case own != nil && own[0].Value != createdStatus:
		ids = []string{own[0].Value}
	case m.Project != nil && !m.StatusIsLabel: // the issue has kept the status of an earlier column
		for _, status := range m.Project.Statuses {
			ids = append(ids, status.ID)
		}
	}
	mayBeOffProject := n.Hook.Project != "" && (columnID == m.OpenColumn || m.Closes(columnID))
	if len(ids) == 0 || mayBeOffProject {
		ids = append(ids, "")
	}
	return ids
}

// usualStates returns the states that an issue with a status in a column can have; "" stands for open.
func (n Connection) usualStates(m *Mapping, column *tracker.Column, status string, pull *Pull) []string {
	can := trackercap.Of(n.Hook.Provider)
	switch {
	case pull != nil && pull.Merged:
		return []string{StateClosed}
	case can.StatusCloses && status != "":
		return []string{m.stateWithStatusOf(m.StatusColumn(status))}
	case m.IsNotPlanned(column.ID) && can.CloseReason:
		return []string{StateNotPlanned}
	case m.Closes(column.ID) && (status == "" || m.StatusIsLabel):
		return []string{StateClosed}
	case m.Closes(column.ID), column.Terminal:
		return []string{"", StateClosed}
	}
	return []string{""}
}

// PlanMoves plans a change's move for each of some cards.
func (n Connection) PlanMoves(c *Change, cards ...*tracker.Card) (plans []MovePlan) {
	for _, card := range cards {
		plans = append(plans, n.PlanMove(card, c.To, c.Pull != nil && c.Pull.Meant))
	}
	return plans
}
