package boardmem

import (
	"context"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// BoardLists implements trigger.BoardListStore.
func (t *tables) BoardLists() trigger.Table[trigger.BoardList] { return t.boardLists }

// BoardsDeclaredCount implements trigger.BoardListStore.
func (s *store) BoardsDeclaredCount(_ context.Context, tenantID string) (n int, _ error) {
	defer s.lock()()
	for board := range s.boards.all(tenantID) {
		if board.IsDeclared() && !board.IsRetired() {
			n++
		}
	}
	return n, nil
}
