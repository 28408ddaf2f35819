package keyed

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/base/cron"
	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/engine/unblock"
	"github.com/triggerd/triggerd/internal/engine/waiting"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// formerColumnsMax is how many removed columns a board remembers.
const formerColumnsMax = 200

// BoardChanged is the result of a board change.
type BoardChanged struct {
	// Board is the board after the change. Before is the board that the change has replaced, if any.
	Board, Before *tracker.Board
	// Written is false if the board already had the change's version, or a higher one.
	Written bool
}

// boardApplication is one call of ApplyBoardChange.
type boardApplication struct {
	store    trigger.Store
	tenantID string
	change   tracker.BoardChange
	digest   string
	// fromOutbox is set if an object mapper may have written the change.
	fromOutbox bool
	// storedLists is set once an attempt may have stored a list.
	storedLists bool
}

// ApplyBoardChange applies a board's snapshot with one conditional write of the board (E10, board changes). A rejected
// change gets a *trigger.VersionError or a *tracker.FieldError. After any other error, a repeat finishes the work.
func ApplyBoardChange(ctx context.Context, store trigger.Store, b *board.Board, tenantID string, change tracker.BoardChange) (BoardChanged, error) {
	return applyBoardChange(ctx, store, b, tenantID, change, false)
}

// ApplyOutboxBoardChange is ApplyBoardChange for a document of board_outbox. Object mappers store an empty array for a
// field that the application has never set, so an empty list counts as absent unless the board has that list.
func ApplyOutboxBoardChange(ctx context.Context, store trigger.Store, b *board.Board, tenantID string, change tracker.BoardChange) (BoardChanged, error) {
	return applyBoardChange(ctx, store, b, tenantID, change, true)
}

func applyBoardChange(ctx context.Context, store trigger.Store, b *board.Board, tenantID string, change tracker.BoardChange, fromOutbox bool) (changed BoardChanged, err error) {
	if err := change.Validate(); err != nil {
		return changed, err
	}
	x := &boardApplication{fromOutbox: fromOutbox, store: store, tenantID: tenantID, change: change.Normalized()}
	x.digest = digestOfChange(x.change)
	err = tracker.ErrConflict
	for range retry.Attempts(ctx) {
		if changed, err = x.attempt(ctx); !errors.Is(err, tracker.ErrConflict) {
			break
		}
	}
	if changed.Board != nil {
		err = errors.Join(x.removeUnusedLists(ctx, changed), err)
	}
	if outbox := storeports.Of(store).CardOutbox; err == nil && outbox != nil && changed.Written {
		err = outbox.BoardOutboxDeleteRejected(ctx, tenantID, change.Board, change.Version)
	}
	if err == nil && (changed.Board.Declared.TimersPending || len(changed.Board.Declared.PendingLabels) > 0) {
		err = x.settleTimers(ctx, b, changed.Board)
	}
	return changed, err
}

// digestOfChange returns the same hash for an empty and an absent list, as the stored digests have it.
func digestOfChange(change tracker.BoardChange) string {
	if len(change.People) == 0 {
		change.People = nil
	}
	if len(change.Labels) == 0 {
		change.Labels = nil
	}
	return digestOf(change)
}

// digestOf returns a hash of a change or a list, which have only strings, numbers and flags.
func digestOf[T tracker.BoardChange | []tracker.BoardLabel](value T) string {
	digest := sha256.New()
	_ = json.NewEncoder(digest).Encode(value)
	return hex.EncodeToString(digest.Sum(nil)[:16])
}

// attempt returns tracker.ErrConflict if the board has changed since it was read.
func (x *boardApplication) attempt(ctx context.Context) (BoardChanged, error) {
	was, err := x.store.Boards().Get(ctx, x.tenantID, x.change.Board)
	if err != nil && !errors.Is(err, tracker.ErrNotFound) {
		return BoardChanged{}, err
	}
	if was.IsDeclared() && was.Declared.Version >= x.change.Version {
		if was.Declared.Version == x.change.Version && was.Declared.Digest != x.digest {
			err = &trigger.VersionError{Version: x.change.Version, Expected: x.change.Version + 1}
		}
		return BoardChanged{Board: was}, err
	}
	if err := x.checkBoard(ctx, was); err != nil {
		return BoardChanged{}, err
	}
	next := x.nextBoard(was, x.store.Now())
	if err := x.storeLists(ctx, was, next); err != nil {
		return BoardChanged{}, err
	}
	if err := x.save(ctx, was, next); err != nil {
		return BoardChanged{}, err
	}
	return BoardChanged{Board: next, Before: was, Written: true}, nil
}

// save stores a board. Even a new column can finish cards, because the application may have moved them there first.
func (x *boardApplication) save(ctx context.Context, was, next *tracker.Board) error {
	save := func() error { return x.store.Boards().Save(ctx, next) }
	becomesTerminal := func(c tracker.Column) bool { return c.Terminal && !was.IsTerminal(c.ID) }
	labels := next.Declared.TerminalLabels
	mayFinishCards := slices.ContainsFunc(next.Columns, becomesTerminal) || len(was.TerminalLabels(labels)) < len(labels)
	if was == nil || !mayFinishCards {
		return save()
	}
	return unblock.After(ctx, x.store, x.tenantID, save)
}

// checkBoard rejects the takeover of a connected board, and a board beyond the tenant's limit. was may be nil.
func (x *boardApplication) checkBoard(ctx context.Context, was *tracker.Board) error {
	if was != nil && !was.IsDeclared() {
		hooks, err := x.store.Hooks().List(ctx, x.tenantID)
		if err != nil {
			return err
		}
		if i := slices.IndexFunc(hooks, func(h trigger.Hook) bool { return h.BoardID == was.ID }); i >= 0 {
			return tracker.Fieldf("board", "has the connection %s, so an application can't declare it: use another id, or delete the connection", hooks[i].Name())
		}
	}
	isCounted := was.IsDeclared() && !was.IsRetired()
	if isCounted || x.change.Delete {
		return nil
	}
	n, err := x.store.BoardsDeclaredCount(ctx, x.tenantID)
	if err == nil && n >= tracker.DeclaredBoardsMax {
		return tracker.Fieldf("board", "a tenant can have at most %d declared boards: delete one first", tracker.DeclaredBoardsMax)
	}
	return err
}

// nextBoard returns the board after the change, still without its lists. was may be nil.
func (x *boardApplication) nextBoard(was *tracker.Board, now time.Time) *tracker.Board {
	c := &x.change
	next := tracker.Board{TenantID: x.tenantID, ID: tracker.NewID(c.Board, uuid.NewString())}
	var before tracker.Declaration
	if was != nil {
		next = *was
	}
	if was.IsDeclared() {
		before = *was.Declared
	}
	declared := &tracker.Declaration{
		Version: c.Version, Digest: x.digest, Title: c.Title, CardURL: c.CardURL, Retired: c.Delete, LabelGroups: groupsOf(c.Labels),
		SwitchedAt: before.SwitchedAt, TimersPending: before.TimersPending, OneAssignee: c.OneAssignee, TerminalLabels: terminalOf(c.Labels),
	}
	if zone, err := cron.Zone(c.TimeZone); err == nil {
		declared.TimeZone = zone.String()
	} else {
		declared.UnknownTimeZone = tracker.DisplayName(c.TimeZone)
	}
	if c.Delete { // the history of its cards still names the board
		declared.Title = before.Title
		declared.CardURL = before.CardURL
		declared.TerminalLabels = before.TerminalLabels
	}
	if was != nil {
		switched := waiting.Toggled(before.TerminalLabels, declared.TerminalLabels)
		declared.PendingLabels = waiting.Toggled(before.PendingLabels, switched)
	}
	if was != nil && before.Retired != c.Delete {
		declared.SwitchedAt = now
		declared.TimersPending = true
	}
	known := slices.Concat(before.FormerColumns, next.Columns)
	next.Columns = append([]tracker.Column{}, c.Columns...)
	former := slices.DeleteFunc(known, func(column tracker.Column) bool { return next.Column(column.ID) != nil })
	declared.FormerColumns = former[max(0, len(former)-formerColumnsMax):]
	next.Declared = declared
	next.Revision++
	next.UpdatedAt = now
	return &next
}

// terminalOf returns the ids of the terminal labels.
func terminalOf(labels []tracker.BoardLabel) (ids []string) {
	for _, label := range labels {
		if label.Terminal {
			ids = append(ids, label.ID)
		}
	}
	return ids
}

// groupsOf returns the ids of each group's labels.
func groupsOf(labels []tracker.BoardLabel) (groups [][]string) {
	indexes := make(map[string]int) // by the group's folded name
	for _, label := range labels {
		if label.Group == "" {
			continue
		}
		i, found := indexes[tracker.Fold(label.Group)]
		if !found {
			i = len(groups)
			indexes[tracker.Fold(label.Group)] = i
			groups = append(groups, nil)
		}
		groups[i] = append(groups[i], label.ID)
	}
	return groups
}

// settleTimers lets the timers follow the board's latest switch and its terminal labels, and then clears the request.
func (x *boardApplication) settleTimers(ctx context.Context, b *board.Board, switched *tracker.Board) error {
	if err := waiting.FollowSwitch(ctx, x.store, b, switched); err != nil {
		return fmt.Errorf("update the timers of board %s: %w", switched.Name(), err)
	}
	settled := *switched
	settled.Declared = new(*switched.Declared)
	settled.Declared.TimersPending = false
	settled.Declared.PendingLabels = nil
	settled.Revision++
	if err := x.store.Boards().Save(ctx, &settled); !errors.Is(err, tracker.ErrConflict) {
		return err
	}
	return nil // another call has cleared the request, or has taken it over with a later change
}
