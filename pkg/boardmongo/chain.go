package boardmongo

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/triggerd/triggerd/internal/base/batch"
)

// writeChain is a list of writes in one ordered command, of which each depends on the previous one. The server stops
// only at an error, so each update but the last needs write.orFail.
type writeChain struct {
	links []write
	// applied counts the links that are certainly durable. It may still grow after the caller has timed out.
	applied atomic.Int32
}

// links returns the writes of a chain, or else w itself.
func (w write) links() []write {
	if w.chain != nil {
		return w.chain.links
	}
	return []write{w}
}

// writeChained sends a chain in a command that other calls may share, and returns how many links are certainly applied.
// It drops errors: if one persists, the caller's next write reports it.
func (s *Store) writeChained(ctx context.Context, links ...write) int {
	s.chainsInFlight.Add(1)
	defer s.chainsInFlight.Add(-1)
	ctx, cancel := s.op(ctx)
	defer cancel()
	w := write{tenantID: links[0].tenantID, chain: &writeChain{links: links}}
	_, err := s.writes.Do(ctx, "", w.tenantID, w, s.sendWrites)
	if errors.Is(err, errNotSent) && w.chain.applied.Load() == 0 {
		_ = s.sendChain(ctx, &batch.Call[write, bool]{In: w})
	}
	return int(w.chain.applied.Load())
}

// sendChain sends a chain that shares no command. If the outcome of its command is unknown, it resends the links one
// by one, with their proofs. The first command may still run: it then stops at the first link that was resent.
func (s *Store) sendChain(ctx context.Context, c *batch.Call[write, bool]) error {
	if !c.Resent {
		if _, err := s.writeOrdered(ctx, []*batch.Call[write, bool]{c}); err == nil {
			return nil
		}
	}
	chain := c.In.chain
	for _, w := range chain.links[chain.applied.Load():] {
		if applied, err := s.writeAgain(ctx, w); !applied {
			return err
		}
		chain.applied.Add(1)
	}
	return nil
}
