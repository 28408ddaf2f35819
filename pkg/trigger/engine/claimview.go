package engine

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// claimView caches the configuration and cards for the rows of one claim. The rows are
// executed concurrently, and most have the same subscription and bot.
type claimView struct {
	EvaluatorConfig
	board *Board
	subs  *cachedTable[trigger.Subscription]
	bots  *cachedTable[trigger.Bot]

	cardIDs   []string // of the claim's rows
	cardsMu   sync.Mutex
	cardsRead bool
	cards     map[string]*tracker.Card // by id; nil if reading them failed
	cardsCut  bool                     // the cards that it lacks may exist

	boards rows.BoardCache

	rivals map[int64]int // known.rivals, or nil
	head   *trigger.Head // or nil
	lines  claimLines
}

// known is what this replica has just read or written for a batch. Preclaimed rows use it in place of
// reads, within the same age limit (viewMaxAge). It is read-only.
type known struct {
	at      time.Time // when the configuration was read
	cardsAt time.Time // no card is older, and it is not after at
	subs    map[string]*activeSubscription
	bots    map[string]*trigger.Bot
	cards   map[string]*tracker.Card
	// rivals counts the rows that want a label, or may after a replay, by the seq of their event.
	rivals map[int64]int
	cohort *batch.Cohort // of the drain, or nil
}

// newKnown returns what a batch that was matched at a time knows. now is the database's time.
func newKnown(ctx context.Context, b *matchedBatch, at time.Time, cards []*tracker.Card, now time.Time) *known {
	k := &known{at: at, cardsAt: at, subs: b.subs, bots: b.bots, cards: make(map[string]*tracker.Card, len(cards)), rivals: make(map[int64]int)}
	k.cohort = batch.CohortOf(ctx)
	for _, card := range cards {
		age := now.Sub(card.UpdatedAt)
		if have := k.cards[card.ID]; have != nil && have.Incarnation == card.Incarnation && have.Rev > card.Rev {
			continue
		}
		k.cards[card.ID] = card
		if written := time.Now().Add(-age); written.Before(k.cardsAt) {
			k.cardsAt = written
		}
	}
	for i := range b.rows {
		row := &b.rows[i]
		if len(row.Consume) > 0 || row.Job() == trigger.JobEvent {
			k.rivals[row.EventSeq]++
		}
		if row.State == trigger.StateHeld {
			k.subs = nil // the storm guard may have paused one since
		}
	}
	return k
}

// botOf returns the bot of a lane, if it is known. k may be nil.
func (k *known) botOf(lane rows.Lane) *trigger.Bot {
	if id, ok := trigger.BotOf(lane.Name); ok && k != nil {
		return k.bots[id]
	}
	return nil
}

// adopt fills the cache of a new evaluator for the rows of a claim, without the cards if one is older than
// maxAge. It returns the time of the oldest value.
func (v *Evaluator) adopt(k *known, claimed []trigger.Effect, maxAge time.Duration) time.Time {
	c := v.view
	c.rivals = k.rivals
	for id, bot := range k.bots {
		c.bots.entry(id).value = bot
	}
	current := time.Since(k.cardsAt) <= maxAge
	for i := range claimed {
		row := &claimed[i]
		if m := k.subs[row.SubscriptionID]; m != nil {
			c.subs.entry(row.SubscriptionID).value = m.Subscription()
		}
		card := k.cards[row.CardID]
		current = current && (row.CardID == "" || card != nil && card.Rev >= row.CardRev && !rows.CardRecreated(row, card))
	}
	if !current {
		return k.at
	}
	c.cards = k.cards
	c.cardsRead = true
	return k.cardsAt
}

// unrivaled reports whether the row is known to be the only one of its event that wants a label.
func (v *Evaluator) unrivaled(row *trigger.Effect) bool {
	return v != nil && v.view != nil && v.view.rivals[row.EventSeq] == 1
}

func newClaimView(config EvaluatorConfig, board *Board, rows []trigger.Effect) *claimView {
	c := &claimView{
		EvaluatorConfig: config, board: board,
		subs: &cachedTable[trigger.Subscription]{Table: config.Subscriptions()}, bots: &cachedTable[trigger.Bot]{Table: config.Bots()},
	}
	c.lines.init(rows)
	for i := range rows {
		if id := rows[i].CardID; id != "" && !slices.Contains(c.cardIDs, id) {
			c.cardIDs = append(c.cardIDs, id)
		}
	}
	return c
}

// claimCardsBytes bounds the cards that a claim keeps while its rows wait for slots.
const claimCardsBytes = 2 << 20

// readCards reads the cards of the claim's rows once, up to claimCardsBytes.
func (c *claimView) readCards(ctx context.Context, tenantID string) {
	batch.Lock(ctx, &c.cardsMu)
	defer c.cardsMu.Unlock()
	if c.cardsRead {
		return
	}
	c.cardsRead = true
	found, cut, err := bytelimit.Read(ctx, claimCardsBytes, func(ctx context.Context) ([]*tracker.Card, error) {
		return c.board.Cards.CardsGet(ctx, tenantID, c.cardIDs)
	})
	if err != nil {
		return
	}
	c.cardsCut = cut
	c.cards = make(map[string]*tracker.Card, len(found))
	for _, card := range found {
		c.cards[card.ID] = card
	}
}

// cardGet returns a card of the claim's rows.
func (c *claimView) cardGet(ctx context.Context, tenantID, id string) (*tracker.Card, error) {
	c.readCards(ctx, tenantID)
	if c.cards == nil { // a damaged card makes the others unreadable too: read this one alone
		return c.board.CardGet(ctx, tenantID, id)
	}
	card := c.cards[id]
	if card == nil && c.cardsCut {
		return c.board.CardGet(ctx, tenantID, id)
	}
	if card == nil || card.Deleted {
		return nil, fmt.Errorf("card %s/%s: %w", tenantID, id, tracker.ErrNotFound)
	}
	return card, nil
}

// boards returns some of the tenant's boards by id. The rows of a claim share them, so the caller must not change them.
func (v *Evaluator) boards(ctx context.Context, tenantID string, ids ...string) (map[string]*tracker.Board, error) {
	if v.view == nil {
		return declared.ReadBoards(ctx, v.Config.Boards(), tenantID, ids...)
	}
	return v.view.boards.Read(ctx, v.Config.Boards(), tenantID, ids)
}

func (c *claimView) Subscriptions() trigger.Table[trigger.Subscription] { return c.subs }
func (c *claimView) Bots() trigger.Table[trigger.Bot]                   { return c.bots }

// cachedTable caches the results of Get, for a table of one tenant.
type cachedTable[T any] struct {
	trigger.Table[T]
	read cache.Map[string, *cached[T]]
}

// cached is a value that is read at most once. value is nil until then.
type cached[T any] struct {
	mu    sync.Mutex
	value *T
}

func (r *cachedTable[T]) entry(id string) *cached[T] {
	return r.read.GetOrCreate(id, recentMax, func() *cached[T] { return &cached[T]{} })
}

// Get returns the cached value, or reads it. Errors are not cached. Callers must not change
// the value.
func (r *cachedTable[T]) Get(ctx context.Context, tenantID, id string) (*T, error) {
	one := r.entry(id)
	batch.Lock(ctx, &one.mu)
	defer one.mu.Unlock()
	if one.value != nil {
		return one.value, nil
	}
	value, err := r.Table.Get(ctx, tenantID, id)
	if err == nil {
		one.value = value
	}
	return value, err
}

const (
	// recentFor is how long a worker caches a bot or a tenant.
	recentFor = 2 * time.Second
	// recentMax bounds how many values are remembered.
	recentMax = 10_000
)

// recent remembers for a short time what was read: a hint, which somebody else has to check.
type recent[K comparable, T any] = cache.Expiring[K, *T]

// botWatch remembers the bots whose rows a worker claims. It is a hint for the claim: the
// evaluator reads the bot again, and launches nothing that needs a slot and has none (W13,
// limits). The zero value is ready.
type botWatch struct{ recent[rows.Lane, trigger.Bot] }

// of returns the bot of a lane; nil if the lane is not a bot's, or if the bot can't be read. Then
// the evaluator says what that means for a row.
func (w *botWatch) of(ctx context.Context, v *Evaluator, lane rows.Lane) *trigger.Bot {
	id, ok := trigger.BotOf(lane.Name)
	if !ok {
		return nil
	}
	bot, _ := w.Read(lane, recentFor, recentMax, func() (*trigger.Bot, error) { return v.Config.Bots().Get(ctx, lane.TenantID, id) })
	return bot
}
