package ops

import (
	"context"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// stuckBoardsMax is how many of a tenant's boards are named. The last trouble counts the others too.
const stuckBoardsMax = 10

const (
	rejectedBoardAdvice = "Fix the cause, and send the board again with a higher version, which also removes the rejected document. " +
		"If the document names no valid board or tenant, or is outdated, delete it."
	failingBoardAdvice = "Look for warnings of the outbox in the logs of the replicas. They retry the change every minute."
)

// stuckBoards returns one document for each board whose changes are rejected, or have failed since before a time.
func stuckBoards(ctx context.Context, store trigger.Store, tenantIDs []string, before time.Time) ([]cardoutbox.Stuck, error) {
	outbox := storeports.Of(store).CardOutbox
	if outbox == nil {
		return nil, nil
	}
	all, err := outbox.BoardOutboxStuck(ctx, tenantIDs, before)
	if err != nil {
		return nil, fmt.Errorf("read the stuck changes of boards: %w", err)
	}
	return firstOfEachKey(all), nil
}

// stuckBoardTroubles returns the boards of some tenants, or with nil of all, whose changes need a person.
func stuckBoardTroubles(ctx context.Context, store trigger.Store, tenantIDs []string) ([]Trouble, error) {
	boards, err := stuckBoards(ctx, store, tenantIDs, store.Now().Add(-healthPatience))
	if err != nil {
		return nil, err
	}
	return nameFirst(boards, stuckBoardsMax, func(s cardoutbox.Stuck) (Trouble, error) { return stuckBoardTrouble(s), nil })
}

func stuckBoardTrouble(s cardoutbox.Stuck) Trouble {
	t := Trouble{
		Kind: TroubleBoardChanges, Severity: SeverityWarning, Tenant: s.TenantID, Board: s.Key, Cause: s.Cause, Count: 1, Document: s.ID,
		Next: rejectedBoardAdvice,
	}
	if !s.Since.IsZero() {
		t.Since = &s.Since
		t.Next = failingBoardAdvice
	}
	return t
}

// stuckBoardTitle is Title for TroubleBoardChanges. least is empty, or "at least ".
func (t *Trouble) stuckBoardTitle(least string) string {
	change := "a change"
	if t.Board != "" {
		change += " of the board " + t.Board
	}
	switch {
	case t.Count > 1:
		return "changes of " + least + wording.Plural(t.Count, "more board") + " are stuck in board_outbox, such as " + change
	case t.Since != nil:
		return change + " keeps failing in board_outbox, with _id " + t.Document
	}
	return change + " was rejected in board_outbox, with _id " + t.Document
}

// boardChanges finds the changes in board_outbox that are rejected, or have failed for too long.
func (l *fsckLook) boardChanges(ctx context.Context) error {
	boards, err := stuckBoards(ctx, l.Store, nil, l.now.Add(-l.patience))
	for _, s := range boards {
		if t := stuckBoardTrouble(s); !l.deleting[s.TenantID] {
			l.add(ProblemBoardChange, s.TenantID, s.ID, s.Since, "%s: %s", t.Title(), s.Cause)
		}
	}
	return err
}
