package trigger

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// SeqReserver is an extra of the MongoDB store, which several replicas share.
type SeqReserver interface {
	// SeqReserve is SeqAllocate for a writer that will match the events itself. If the head was clean, its
	// DrainAfter becomes the database's time plus hold. cursor is the head's, or 0 if it is unknown.
	SeqReserve(ctx context.Context, tenantID string, n int, lost bool, hold time.Duration) (first, cursor int64, err error)
}

// CombinedReader is an extra of the MongoDB store, which can read several tables in one command. Each
// result is as current as that of a separate read.
type CombinedReader interface {
	// MatchConfigGet returns what a tail needs for a batch of events.
	MatchConfigGet(ctx context.Context, q MatchConfigQuery) (MatchConfig, error)
	// CardAndBoardGet returns a card and a board. Either is nil if it is missing or can't be decoded.
	CardAndBoardGet(ctx context.Context, tenantID, cardID, boardID string) (*tracker.Card, *tracker.Board, error)
}

// MatchConfigQuery selects the parts of a MatchConfig other than Refs.
type MatchConfigQuery struct {
	TenantID           string
	Projections, Hooks bool
	BotIDs             []string
}

// MatchConfig is a tenant's configuration, as far as a query selects it.
type MatchConfig struct {
	Refs        []SubscriptionRef // as from Tables.SubscriptionRefs
	Projections []Projection
	Hooks       []Hook
	// Bots are those that have the names of the query's ids, by id. Damaged ones are left out.
	Bots map[string]*Bot
}
