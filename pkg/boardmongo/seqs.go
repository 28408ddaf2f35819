package boardmongo

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/triggerd/triggerd/internal/base/cache"
)

const (
	// guessAfter is the number of allocations in a row after which a store expects to make the next one too.
	guessAfter = 3
	// maxGuesses is the most tenants for which a store keeps a guess.
	maxGuesses = 10_000
	// headWritesKept is how many writes of a head can be proven. Others may follow one before it is resent.
	headWritesKept = 12
)

// seqGuess is what a store knows of a head's seq from its own allocations.
type seqGuess struct {
	seq      int64 // the highest result
	inFlight int64 // the seqs that are being allocated
	streak   int   // allocations since one had an unexpected result
}

// seqGuesses has a guess for each tenant. A wrong or missing guess only costs time.
type seqGuesses struct {
	mu       sync.Mutex // guards the guesses
	byTenant cache.Map[string, *seqGuess]
}

// begin returns the seq that an allocation of n will find after those in flight, and whether that is likely.
// end must be called with the new seq, or with 0 after an error.
func (g *seqGuesses) begin(tenantID string, n int64) (before int64, likely bool, end func(seq int64)) {
	g.mu.Lock()
	defer g.mu.Unlock()
	guess := g.byTenant.GetOrCreate(tenantID, maxGuesses, func() *seqGuess { return &seqGuess{} })
	before = guess.seq + guess.inFlight
	guess.inFlight += n
	return before, guess.streak >= guessAfter, func(seq int64) {
		g.mu.Lock()
		defer g.mu.Unlock()
		guess.inFlight -= n
		if seq != before+n {
			*guess = seqGuess{seq: seq, inFlight: guess.inFlight}
		}
		guess.seq = max(guess.seq, seq)
		guess.streak++
	}
}

// advanceSeq applies set, which adds n to a head's seq, and returns the new seq, and the cursor if known.
// findAndModify can't share a command. A compare-and-swap can, so it is tried first while no other replica allocates.
func (s *Store) advanceSeq(ctx context.Context, tenantID string, n int64, set bson.D) (seq, cursor int64, err error) {
	before, likely, end := s.seqs.begin(tenantID, n)
	defer func() { end(seq) }()
	if likely && s.hasBulkWrite.Load() {
		applied, err := s.updateHead(ctx, tenantID, set, numberIs("seq", before))
		if applied {
			return before + n, 0, nil
		}
		if err != nil && !errors.Is(err, errUnconfirmed) { // that leaves a hole at worst (T3)
			return 0, 0, err
		}
	}
	head, err := s.advanceHead(ctx, tenantID, "seq", mongo.Pipeline{{{Key: "$set", Value: set}}})
	if err != nil {
		return 0, 0, err
	}
	return head.Seq, head.Cursor, nil
}

// updateHead sets fields of a head to expressions, if it meets the conditions. As the proof of the write, it
// adds a random number to the head's last_writes.
func (s *Store) updateHead(ctx context.Context, tenantID string, set bson.D, conditions ...bson.D) (bool, error) {
	id := rand.Int64() //nolint:gosec // no secret
	ids := bson.D{{Key: "$concatArrays", Value: bson.A{bson.A{id}, bson.D{{Key: "$ifNull", Value: bson.A{"$last_writes", bson.A{}}}}}}}
	set = append(slices.Clip(set), bson.E{Key: "last_writes", Value: bson.D{{Key: "$slice", Value: bson.A{ids, headWritesKept}}}})
	return s.write(ctx, write{
		tenantID: tenantID, coll: collHeads, keys: []string{tenantID}, proof: bson.D{{Key: "last_writes", Value: id}},
		update: replaceIf(bson.D{{Key: "$mergeObjects", Value: bson.A{"$$ROOT", set}}}, conditions...),
	})
}
