package ops

import (
	"context"
	"errors"

	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// fsckBoardPage is how many boards are read together: each may have the groups of a thousand labels.
const fsckBoardPage = 50

// declaredBoards checks the declared boards of the tenants for which wanted holds. It doesn't rely on heads, because
// a tenant can have boards before its first event.
func (l *fsckLook) declaredBoards(ctx context.Context, wanted func(tenantID string) bool) error {
	for after := ""; ; {
		tenants, err := l.Tenants().Page(ctx, "", after, fsckTenants)
		if err != nil {
			return err
		}
		for i := range tenants {
			if after = tenants[i].ID; !wanted(after) {
				continue
			}
			if err := l.boardsOf(ctx, l.BoardLists(), after); err != nil {
				return err
			}
		}
		if len(tenants) < fsckTenants {
			return nil
		}
	}
}

func (l *fsckLook) boardsOf(ctx context.Context, lists trigger.Table[trigger.BoardList], tenantID string) error {
	for after := ""; ; {
		boards, err := l.Boards().Page(ctx, tenantID, after, fsckBoardPage)
		if err != nil {
			return err
		}
		for i := range boards {
			after = boards[i].Name()
			if err := l.declaredBoard(ctx, lists, &boards[i]); err != nil {
				return err
			}
		}
		if len(boards) < fsckBoardPage {
			return nil
		}
	}
}

func (l *fsckLook) declaredBoard(ctx context.Context, lists trigger.Table[trigger.BoardList], board *tracker.Board) error {
	if !board.IsDeclared() {
		return nil
	}
	if at := board.Declared.SwitchedAt; board.Declared.TimersPending && l.now.Sub(at) > l.patience {
		l.add(ProblemBoardTimers, board.TenantID, board.Name(), at, "the timers of board %s have not followed its deletion or its return", board.Name())
	}
	for _, kind := range []declared.Kind{declared.OfPeople, declared.OfLabels} {
		missing, err := l.lacksList(ctx, lists, board, kind)
		if err != nil {
			return err
		}
		if missing {
			l.add(ProblemBoardList, board.TenantID, board.Name(), board.UpdatedAt, "the %s of board %s are missing", kind, board.Name())
		}
	}
	return nil
}

// lacksList reads the table itself, because declared.Read would find a lost list in its cache.
func (l *fsckLook) lacksList(ctx context.Context, lists trigger.Table[trigger.BoardList], board *tracker.Board, kind declared.Kind) (bool, error) {
	ref := kind.Ref(board)
	if ref.ID == "" {
		return false, nil
	}
	if _, err := lists.Get(ctx, board.TenantID, ref.ID); !errors.Is(err, tracker.ErrNotFound) {
		return false, err
	}
	current, err := l.Boards().Get(ctx, board.TenantID, board.ID) // a board change may have replaced the list
	if errors.Is(err, tracker.ErrNotFound) {
		return false, nil
	}
	return kind.Ref(current) == ref, err
}
