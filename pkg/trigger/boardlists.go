package trigger

import (
	"context"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// BoardListStore stores what declared boards need beside the board itself (ADR 55).
type BoardListStore interface {
	// BoardLists has the people and the labels of declared boards.
	BoardLists() Table[BoardList]
	// BoardsDeclaredCount counts a tenant's declared boards that are not retired.
	BoardsDeclaredCount(ctx context.Context, tenantID string) (int, error)
}

// BoardList has the people or the labels of a declared board. It never changes: a board change stores a new list, and
// then makes the board refer to that list (E10, board changes).
type BoardList struct {
	TenantID string `json:"tenant_id"`
	ID       string `json:"id"`
	Revision int64  `json:"revision"`
	// Version is that of the board change that has stored the list.
	Version int64 `json:"version"`
	// Entries are in the application's order. A person has no Group.
	Entries []tracker.BoardLabel `json:"entries"`
}

// Undeclared has the people and labels that an action has skipped, because its card's board doesn't declare them.
type Undeclared struct {
	People []string `json:"people,omitempty"`
	Labels []string `json:"labels,omitempty"`
	// ExcessPeople and ExcessLabels were skipped for another reason.
	ExcessPeople []string `json:"excess_people,omitempty" doc:"the people whom a member's action skipped, because the card has 80 assignees"`
	ExcessLabels []string `json:"excess_labels,omitempty" doc:"the labels that a member's action skipped, because the card has 80"`
}
