package member

import (
	"context"

	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ErrPrivateBoard is the reason for which a member's link opens nothing. It doesn't name the board, which is private.
const ErrPrivateBoard DeniedError = "the triggers show the cards of all boards, and you don't have access to every board: ask an administrator"

// CheckBoards returns ErrPrivateBoard if a token is a member's link without AllBoards, or came from one, and a live board
// of its tenant lists people without the member (T13, members).
func CheckBoards(ctx context.Context, store trigger.Tables, token *trigger.Token) error {
	isLink := token.Invitation || token.Invited || token.Session
	if token.Role != trigger.RoleMember || token.AllBoards || !isLink {
		return nil
	}
	boards, err := store.Boards().List(ctx, token.TenantID)
	if err != nil {
		return err
	}
	for i := range boards {
		if boards[i].IsRetired() {
			continue
		}
		people, err := declared.People(ctx, store, &boards[i])
		if err != nil {
			return err
		}
		if !people.Allows(token.Name) {
			return ErrPrivateBoard
		}
	}
	return nil
}
