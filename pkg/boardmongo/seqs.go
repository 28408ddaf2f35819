package boardmongo

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/base/cache"
)

const (
	// guessAfter is the number of allocations in a row after which a store expects to make the next one too.
	guessAfter = 3
	// maxGuesses is the most tenants for which a store keeps a guess.
	maxGuesses = 10_000
	// headWritesKept is the length of a head's last_writes. Others may follow a write before it is resent or read.
	// It suffices because a relay combines the concurrent allocations of a tenant.
	headWritesKept = 32
	// A store is contended if other writers have overtaken more than contendedShare of its allocations, in a
	// moving average over contendedOver allocations.
	contendedShare = 0.2
	contendedOver  = 32
)

// seqGuess is what a store knows of a head's seq from its own allocations.
type seqGuess struct {
	seq      int64 // the highest result
	inFlight int64 // the seqs that are being allocated
	streak   int   // allocations since one had an unexpected result
}

// seqGuesses has a guess for each tenant. A wrong or missing guess only costs time.
type seqGuesses struct {
	mu             sync.Mutex // guards the guesses
	byTenant       cache.Map[string, *seqGuess]
	overtakenShare float64 // the moving share of allocations that another writer has overtaken
}

// contended reports whether other replicas often write to the same tenants.
func (g *seqGuesses) contended() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.overtakenShare > contendedShare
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
		g.overtakenShare -= g.overtakenShare / contendedOver
		if overtaken := guess.seq > 0 && seq > before+n; overtaken {
			g.overtakenShare += 1.0 / contendedOver
		}
		if seq != before+n {
			*guess = seqGuess{seq: seq, inFlight: guess.inFlight}
		}
		guess.seq = max(guess.seq, seq)
		guess.streak++
	}
}

// taken reports whether this store has allocated a seq, or is about to.
func (g *seqGuesses) taken(tenantID string, seq int64) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	guess, ok := g.byTenant.Get(tenantID)
	return ok && (guess.seq >= seq || guess.inFlight > 0)
}

// advanceSeq applies set, which adds n to a head's seq, and returns the new seq, and the cursor if known.
// findAndModify can't share a command, so it comes last. A compare-and-swap can, while no other replica
// allocates. Otherwise a busy store writes the head and reads it back, both in shared commands. So does a cohort,
// which a wrong guess would split. kind is equal for equal values of set.
func (s *Store) advanceSeq(ctx context.Context, tenantID string, n int64, set bson.D, kind string) (seq, cursor int64, err error) {
	before, likely, end := s.seqs.begin(tenantID, n)
	defer func() { end(seq) }()
	applied := false
	gathered := batch.InCohort(ctx)
	if likely && !gathered && s.hasBulkWrite.Load() {
		applied, err = s.write(ctx, headWrite(tenantID, newProof(), set, numberIs("seq", before)))
	}
	shares := s.hasBulkWrite.Load() && (gathered || s.writes.Delay() > 0)
	if !applied && err == nil && shares {
		before, cursor, err = s.updateAndReadHead(ctx, tenantID, set, kind)
		applied = err == nil
	}
	if applied {
		return before + n, cursor, nil
	}
	if err != nil && !errors.Is(err, errUnconfirmed) { // that leaves a hole at worst (T3)
		return 0, 0, err
	}
	head, err := s.advanceHead(ctx, tenantID, "seq", mongo.Pipeline{{{Key: "$set", Value: set}}})
	if err != nil {
		return 0, 0, err
	}
	return head.Seq, head.Cursor, nil
}

// updateAndReadHead sets fields of a head, and returns the seq that the write found, and the cursor.
// The write records that seq after its proof. It is not applied a second time while the proof is there.
func (s *Store) updateAndReadHead(ctx context.Context, tenantID string, set bson.D, kind string) (before, cursor int64, err error) {
	id := rand.Int64() //nolint:gosec // no secret
	w := mergeIn(ctx, headWrite(tenantID, bson.A{id, "$seq"}, set, lacksProof(id)), template{
		kind: kind, values: bson.A{id},
		update: func(v bson.A) mongo.Pipeline { return replaceIf(nextHead(bson.A{v[0], "$seq"}, set), lacksProof(v[0])) },
	})
	if _, err := s.write(ctx, w); err != nil {
		return 0, 0, err
	}
	docs, err := s.findShared(ctx, lookup{coll: collHeads, field: "_id"}, tenantID, tenantID)
	head, err := decodeOne[struct {
		Cursor     int64   `json:"cursor"`
		LastWrites []int64 `json:"last_writes"`
	}](collHeads, docs, err)
	if err != nil {
		return 0, 0, err
	}
	at := slices.Index(head.LastWrites, id)
	if at < 0 || at+1 == len(head.LastWrites) {
		return 0, 0, errUnconfirmed
	}
	return head.LastWrites[at+1], head.Cursor, nil
}

// lacksProof returns the condition that a head's last_writes lack a number.
func lacksProof(id any) bson.D {
	return bson.D{{Key: "$not", Value: bson.D{{Key: "$in", Value: bson.A{id, lastWrites}}}}}
}

// newProof returns the numbers of a headWrite that needs only its proof.
func newProof() bson.A {
	return bson.A{rand.Int64()} //nolint:gosec // no secret
}

var lastWrites = bson.D{{Key: "$ifNull", Value: bson.A{"$last_writes", bson.A{}}}}

// headWrite returns a conditional update of a head, which adds numbers to its last_writes. The first is a
// random one, as the proof of the write.
func headWrite(tenantID string, numbers bson.A, set bson.D, conditions ...bson.D) write {
	return write{
		tenantID: tenantID, coll: collHeads, keys: []string{tenantID}, proof: bson.D{{Key: "last_writes", Value: numbers[0]}},
		update: replaceIf(nextHead(numbers, set), conditions...),
	}
}

// nextHead returns the expression for a head after a headWrite.
func nextHead(numbers bson.A, set bson.D) bson.D {
	all := bson.D{{Key: "$concatArrays", Value: bson.A{numbers, lastWrites}}}
	set = append(slices.Clip(set), bson.E{Key: "last_writes", Value: bson.D{{Key: "$slice", Value: bson.A{all, headWritesKept}}}})
	return bson.D{{Key: "$mergeObjects", Value: bson.A{"$$ROOT", set}}}
}
