// Package keyed applies an application's changes to the copies of its cards (E9, card changes; ADR 50).
package keyed

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/model/bulkwork"
	"github.com/triggerd/triggerd/internal/model/changejson"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// applyTimeout ends a change well before the tombstone of a card that was deleted meanwhile is removed.
const applyTimeout = 15 * time.Second

// Applier applies some changes of one tenant, also concurrently. It reads each board that it needs and the
// connections once, so use it only briefly.
type Applier struct {
	store    trigger.Store
	board    *board.Board
	tenantID string
	boards   readOnce[*tracker.Board] // a tenant can have a thousand others
	hooks    readOnce[[]trigger.Hook]
}

// NewApplier returns an Applier that has not read anything yet.
func NewApplier(store trigger.Store, b *board.Board, tenantID string) *Applier {
	a := &Applier{store: store, board: b, tenantID: tenantID}
	a.boards.read = a.readBoard
	a.hooks.read = func(ctx context.Context, tenantID string) ([]trigger.Hook, error) {
		return store.Hooks().List(ctx, tenantID)
	}
	return a
}

// Arrival says how a change has arrived.
type Arrival struct {
	// At and Bulk say how the storm guard counts it, as in tracker.BoardEvent, unless the change has its own time.
	At   time.Time
	Bulk string
	// Provisional says that the caller retries after a gap. A missing card then counts as a gap, without a query for
	// its deletion, so that a flood of such changes costs few commands.
	Provisional bool
	// Forks says that the sender may lose changes that triggerd has applied, and then use their versions again. A change
	// is a repeat only if the log has it with the same time, and create applies to a missing card at any higher version.
	Forks bool
	// Returns says that an import brings its card back, as from an archive. If triggerd lacks the card or has deleted it,
	// the change's actor then moves the card into its column. The import of an existing card ignores Returns.
	Returns bool
	// Base, if set, makes an import an empty change if the card follows from it. The card then keeps its results.
	Base *Base
	// BodyMax, if set, is the length of a card's body for which the caller has memory. A longer one causes ErrLargeCard.
	BodyMax int
}

// ErrLargeCard says that a card exceeds Arrival.BodyMax. The caller applies the change again, with a higher limit.
var ErrLargeCard = errors.New("the card's body is too long for this attempt")

// Base is the sender's copy of a card before an import.
type Base struct {
	Version int64 `json:"version"`
	// Rev is that of the latest result that the sender has stored. Only a restore takes the card below it.
	Rev int64 `json:"rev"`
}

// leadsTo reports whether a card has all that the sender's copy has. Both may be nil.
func (b *Base) leadsTo(card *tracker.Card) bool {
	if b == nil || card == nil {
		return false
	}
	return card.Version == b.Version && card.Rev >= b.Rev
}

// application is one call of Apply.
type application struct {
	*Applier
	change  tracker.CardChange
	arrival Arrival
	cardID  string
	digest  string
	// madeAt is the change's At, which is no part of its digest.
	madeAt time.Time
	// launch is the row that the change's cause names; nil if the change has no cause that counts.
	launch *trigger.Effect
}

// Apply applies a change with one write, which also stores its version. A repeat writes nothing. A rejected change
// gets a *trigger.VersionError or a *tracker.FieldError, whose code is not_found for a missing board or column.
func (a *Applier) Apply(ctx context.Context, change tracker.CardChange, arrival Arrival) (changed tracker.Changed, err error) {
	if err := change.Validate(); err != nil {
		return changed, err
	}
	x := &application{Applier: a, change: change, arrival: arrival, cardID: tracker.KeyedCardID(change.Key)}
	x.madeAt = change.At
	x.change.At = time.Time{}
	if change.Refusal {
		x.change.Actor = ""
		x.change.Cause = ""
	}
	if change.Import != nil { // as precise as in the outbox
		x.change.Import = new(*change.Import)
		x.change.Import.ActiveAt = change.Import.ActiveAt.UTC().Truncate(time.Millisecond)
		x.change.Import.CreatedAt = change.Import.CreatedAt.UTC().Truncate(time.Millisecond)
		if _, err := x.change.Import.CreatedAt.MarshalJSON(); err != nil {
			return changed, tracker.Fieldf("import.created_at", "must have a year from 0 to 9999")
		}
	}
	digest := sha256.New()
	if changejson.Write(digest, x.change) != nil { // nothing else can fail
		return changed, tracker.Fieldf("import.active_at", "must have a year from 0 to 9999")
	}
	if arrival.Forks {
		_, _ = fmt.Fprint(digest, x.madeAt.UnixMicro()) // a hash doesn't fail
	}
	x.digest = hex.EncodeToString(digest.Sum(nil)[:12])

	ctx, cancel := context.WithTimeout(ctx, applyTimeout)
	defer cancel()
	for range retry.Attempts(ctx) {
		changed, err = a.board.Edit(ctx, a.tenantID, x.cardID, func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			return x.next(ctx, card, now)
		})
		if !errors.Is(err, errCreatedMeanwhile) {
			return changed, err
		}
	}
	return changed, errors.Join(err, ctx.Err())
}

// ApplyOne applies a change that is not in the outbox. An import or a deletion also removes the card's earlier
// changes from there.
func ApplyOne(ctx context.Context, store trigger.Store, b *board.Board, tenantID string, change tracker.CardChange) (tracker.Changed, error) {
	changed, err := NewApplier(store, b, tenantID).Apply(ctx, change, Arrival{})
	if outbox := storeports.Of(store).CardOutbox; err == nil && outbox != nil && change.Supersedes() {
		err = outbox.CardOutboxDeleteBelow(ctx, tenantID, change.Key, change.Version)
	}
	return changed, err
}

// next is the tracker.Changer of the change.
func (x *application) next(ctx context.Context, card *tracker.Card, now time.Time) (_ *tracker.Card, event *tracker.BoardEvent, err error) {
	c := &x.change
	if card != nil && x.arrival.BodyMax > 0 && len(card.Body) > x.arrival.BodyMax {
		return nil, nil, ErrLargeCard
	}
	if applies, err := x.checkVersion(ctx, card); !applies {
		return nil, nil, err
	}
	if x.launch, err = x.findLaunch(ctx); err != nil {
		return nil, nil, fmt.Errorf("find the cause of version %d: %w", c.Version, err)
	}
	isNew := card == nil
	switch {
	case c.Delete:
		card, event = x.deleted(card)
	case c.Import != nil && !x.arrival.Base.leadsTo(card):
		card, event, err = x.imported(ctx, card, now)
	default:
		card, event, err = x.edited(ctx, card)
	}
	if err != nil {
		return nil, nil, err
	}
	onBoard, err := x.boardOf(ctx, card)
	if err != nil {
		return nil, nil, err
	}
	card.OnDeclaredBoard = onBoard.IsDeclared()
	card.Version = c.Version
	event.Change.Version = c.Version
	event.Change.Digest = x.digest
	if x.arrival.Forks && !x.madeAt.IsZero() {
		event.Change.Position = x.madeAt.UnixMicro()
	}
	event.Change.NoEcho = EqualsState(card, c.State)
	if err := x.attribute(ctx, event, card, isNew); err != nil {
		return nil, nil, fmt.Errorf("apply version %d: %w", c.Version, err)
	}
	event.OccurredAt = cmp.Or(x.ownTime(now), event.OccurredAt, x.arrival.At)
	event.Bulk = x.bulk(event)
	if event.Actor.Kind == tracker.ActorBot && c.Create == nil { // it may be the reaction to a launch
		if event.Cause, err = rows.InheritedCause(ctx, x.store, x.tenantID, card.BoardID, x.cardID, now); err != nil {
			return nil, nil, fmt.Errorf("apply version %d: %w", c.Version, err)
		}
	}
	return card, event, nil
}

// ownTime returns the change's At, between 1970 and now; zero if the change has none.
func (x *application) ownTime(now time.Time) time.Time {
	switch {
	case x.madeAt.IsZero():
		return time.Time{}
	case x.madeAt.After(now):
		return now
	}
	return time.UnixMilli(max(x.madeAt.UnixMilli(), 0)).UTC()
}

// bulk returns the tracker.BoardEvent.Bulk of the change's event, which so far has that of the change's cause.
func (x *application) bulk(event *tracker.BoardEvent) string {
	inherited := event.Bulk
	switch {
	case x.change.Bulk != "":
		return bulkwork.Change + x.change.Bulk
	case x.change.Import != nil && event.Kind != tracker.KindMoved: // a return is a move
		return bulkwork.Import
	case inherited != "", !x.madeAt.IsZero():
		return inherited
	}
	return x.arrival.Bulk
}
