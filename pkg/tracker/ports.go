package tracker

import (
	"context"
	"fmt"
	"time"
)

// CardWrite is one conditional write to one card (E1, no lost changes).
type CardWrite struct {
	// PrevIncarnation and PrevRev identify the version of the card that was read. Both
	// are zero for a new card: the write fails if the card exists.
	PrevIncarnation string
	PrevRev         int64
	// Prev, if set, is that version. A store may then write only the fields in which Next differs.
	Prev *Card
	// Next is the card after the write, with Rev = PrevRev+1 and a new LastWrite. The
	// store ignores its Pending and PendingAt, which it keeps itself.
	Next *Card
	// Event, if set, is appended to the card's pending events in the same atomic write,
	// which also sets PendingAt.
	Event *BoardEvent
	// Comment, if set, is added to the card's comments in the same write. A new card has
	// no other comments, also if it replaces a deleted card.
	Comment *Comment
	// KeepComments, if set, replaces the card's earlier comments in the same write. It is
	// set when some of them are dropped to make room for Comment, and without Comment
	// when a tracker has edited or deleted some.
	KeepComments *[]Comment
}

// CardStore stores cards. A card is found by its tenant and id. All reads return only what
// a majority of the database has confirmed.
type CardStore interface {
	// CardsGet returns the cards that exist, in any order. It returns a deleted card, with
	// Deleted set, until CardPendingRemove removes it (E4, deleted cards).
	CardsGet(ctx context.Context, tenantID string, cardIDs []string) ([]*Card, error)
	// CardsWrite writes several different cards with one command. Each write is applied
	// or not by itself, and has its own error:
	//
	//   - nil if it was applied;
	//   - ErrConflict if the card is not as the write expects;
	//   - any other error if the result is unknown.
	//
	// The result of a single write is always known if the database answers. Among several
	// writes, one that was not applied may get any error.
	CardsWrite(ctx context.Context, ws ...CardWrite) []error
	// CardPendingRemove removes the pending events that the cards had when they were read,
	// with one write for each card (E3, nothing is lost). Later events stay. A card without
	// any loses its PendingAt. If it was Deleted when it was read, the card itself is removed,
	// with its comments (E4, deleted cards): until then a sweeper finds it after a crash.
	// Missing cards and events are no error.
	CardPendingRemove(ctx context.Context, tenantID string, cards []*Card) error
	// CardsPending returns up to limit cards of all tenants whose PendingAt is not after
	// before, oldest first.
	CardsPending(ctx context.Context, before time.Time, limit int) ([]PendingCard, error)
	// CardPendingTouch sets the card's PendingAt to now if it has not changed since it was
	// read, and reports whether it did (E3, nothing is lost).
	CardPendingTouch(ctx context.Context, p PendingCard, now time.Time) (bool, error)
	// CardPendingEIDs returns which of the events are still pending on a card (R4,
	// retention).
	CardPendingEIDs(ctx context.Context, tenantID string, eids []string) ([]string, error)
	// CardList returns a page of cards, without deleted ones. A call reads a limited
	// number of cards.
	CardList(ctx context.Context, p CardListParams) (CardPage, error)
	// CardNumbersTake returns the first of n numbers for new cards (Card.Number), or
	// ErrNotFound if the tenant has no log. No number is returned twice, also if its card is
	// deleted or was never written. CardsWrite refuses a number that another card has, with ErrConflict.
	CardNumbersTake(ctx context.Context, tenantID string, n int) (int64, error)
	// CardsNamed returns the cards with one of the names, in any order and without deleted
	// ones. It ignores the names' hosts. An address may have several cards, if a repository
	// got the name of another one. The cards need to have only what a name is made of: ID,
	// BoardID, FormerBoards, Number, External, Upstream.Seen and CreatedAt. It needs indexes by number and address.
	// For a short name (CardName.IsShort), it returns either all cards whose address ends with it, or none.
	// For a CardName.DisplayName, it returns either up to NamesakesMax cards with exactly that name, or none. A store that
	// returns them also gives each card its DisplayName, AppKey and OnDeclaredBoard.
	CardsNamed(ctx context.Context, tenantID string, names []CardName) ([]Card, error)
	// CardCount counts the cards of a column, or of the whole board if columnID is empty,
	// up to CardCountMax and without deleted ones.
	CardCount(ctx context.Context, tenantID, boardID, columnID string) (int, error)
	// CardComments returns the card's comments, oldest first, or ErrNotFound. A deleted
	// card has its comments until it is removed.
	CardComments(ctx context.Context, tenantID, cardID string) ([]Comment, error)
}

// CardReader reads cards, as CardStore does.
type CardReader interface {
	CardsGet(ctx context.Context, tenantID string, cardIDs []string) ([]*Card, error)
}

// CardGet reads one card, or returns ErrNotFound. The card may be Deleted.
func CardGet(ctx context.Context, store CardReader, tenantID, cardID string) (*Card, error) {
	cards, err := store.CardsGet(ctx, tenantID, []string{cardID})
	if err == nil && len(cards) == 0 {
		err = ErrNotFound
	}
	if err != nil {
		return nil, fmt.Errorf("get card %s/%s: %w", tenantID, cardID, err)
	}
	return cards[0], nil
}

// PendingCard is a card that a sweeper has to look at: it has pending events, or it is
// deleted and has to be removed.
type PendingCard struct {
	TenantID  string    `json:"tenant_id"`
	CardID    string    `json:"id"`
	PendingAt time.Time `json:"pending_at"`
}

// Changer computes the next state of a card. It gets a copy of the card, or nil if there is
// none, and the database's time. It returns
//
//   - the card to write and the event that reports the change. The event's Before may be
//     set if it differs from the card that was read;
//   - a nil event if only internal fields change;
//   - a nil card if there is nothing to write.
//
// It is called again after each conflict, so any side effects must be idempotent.
type Changer func(card *Card, now time.Time) (*Card, *BoardEvent, error)

// Changed is what became of a change.
type Changed struct {
	// Card is the card as written, or as read when nothing was to be written.
	Card *Card
	// Event is the event that the change made, nil if none. It is durable.
	Event *BoardEvent
	// Written is false when nothing was to be written.
	Written bool
}
