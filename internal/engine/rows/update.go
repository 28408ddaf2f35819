package rows

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"math"
	"reflect"
	"slices"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/store/rowscan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A conditional write that matches nothing has usually lost a race, and the winner continues the work.
// If nobody has changed the document, the work is stuck. UpdateAsRead tells the two apart, for callers
// that don't repeat the write until it matches, as UpdateEach does.

const (
	// PageSize is how many rows are read at once, and for how many cards.
	PageSize = 500
	// RecentMax is how many of a card's newest rows a search reads.
	RecentMax = 1000
	// LaterSeq stands for the unknown seq of an event that is later than a row's.
	LaterSeq = math.MaxInt64
	// heldBytesMax bounds the rows that UpdateEach holds at once. It divides cards with more into splitParts parts.
	heldBytesMax = 2 * bytelimit.Page
	splitParts   = 8
)

var (
	emptyRowBytes  = int(reflect.TypeFor[trigger.Effect]().Size())
	errTooManyRows = errors.New("the rows of the cards exceed the limit of a read")
)

// Unfinished are the states of rows that an event can change. Most of a card's rows are in the others.
var Unfinished = slices.DeleteFunc(trigger.States(), trigger.State.Over)

// UpdateAsRead is EffectUpdateMany, but returns an error if it has skipped a row that has not changed.
func UpdateAsRead(ctx context.Context, outbox trigger.EffectOutbox, rows []trigger.Effect, step trigger.Step) (int, error) {
	n, err := outbox.EffectUpdateMany(ctx, rows, step)
	if err != nil {
		return n, err
	}
	return n, CheckSkipped(ctx, outbox, rows, step, n)
}

// CheckSkipped returns an error if a step that matched n rows of one tenant has skipped one that has not
// changed. It reads nothing if none was skipped.
func CheckSkipped(ctx context.Context, outbox trigger.EffectOutbox, rows []trigger.Effect, step trigger.Step, n int) error {
	read := make(map[string]*trigger.Effect)
	var ids []string
	for i := range rows {
		if step.Allows(&rows[i]) {
			read[rows[i].ID] = &rows[i]
			ids = append(ids, rows[i].ID)
		}
	}
	if n >= len(ids) {
		return nil
	}
	stored, err := outbox.EffectList(ctx, trigger.EffectQuery{TenantID: rows[0].TenantID, IDs: ids}.Select(trigger.ViewStatus))
	if err != nil {
		return err
	}
	unchanged := slices.DeleteFunc(stored, func(is trigger.Effect) bool {
		was := read[is.ID]
		return is.State != was.State || is.ClaimID != was.ClaimID || !is.UpdatedAt.Equal(was.UpdatedAt) || !is.AnnounceAt.Equal(was.AnnounceAt)
	})
	if len(unchanged) <= n { // a step may leave the compared fields of the rows that it matches as they are
		return nil
	}
	return NotWritten("effect " + unchanged[0].ID)
}

// NotWritten returns the error for a conditional write that has skipped an unchanged document.
func NotWritten(what string) error {
	return fmt.Errorf("%s was not written, although it has not changed since it was read: run triggerd fsck", what)
}

// UpdateEach applies to each row of the query the step that stepFor returns, if any. Rows whose steps
// share the pointer are written together. It starts again until no row has changed between the read and
// the write. If the rows of the query's cards exceed heldBytesMax, it takes fewer cards at a time.
func UpdateEach(ctx context.Context, outbox trigger.EffectOutbox, q trigger.EffectQuery, stepFor StepFor) error {
	return updateInParts(ctx, outbox, q, stepFor, make(map[string]bool))
}

// StepFor returns the step for a row, or nil. ofCard has the query's rows of the same card, oldest first.
type StepFor func(row *trigger.Effect, ofCard []trigger.Effect) *trigger.Step

// updateInParts implements UpdateEach. written has the ids of the rows that need no further write.
func updateInParts(ctx context.Context, outbox trigger.EffectOutbox, q trigger.EffectQuery, stepFor StepFor, written map[string]bool) error {
	if err := updateAtOnce(ctx, outbox, q, stepFor, written); !errors.Is(err, errTooManyRows) {
		return err
	}
	part := q
	for part.CardIDs = range slices.Chunk(q.CardIDs, (len(q.CardIDs)+splitParts-1)/splitParts) {
		if err := updateInParts(ctx, outbox, part, stepFor, written); err != nil {
			return err
		}
	}
	return nil
}

func updateAtOnce(ctx context.Context, outbox trigger.EffectOutbox, q trigger.EffectQuery, stepFor StepFor, written map[string]bool) error {
	maxBytes := math.MaxInt // the rows of one card can't be divided
	if len(q.CardIDs) > 1 {
		maxBytes = heldBytesMax
	}
	for range retry.Attempts(ctx) {
		byCard, err := byCardWithin(ctx, outbox, q, maxBytes)
		if err != nil {
			return err
		}
		var groups Groups[*trigger.Step]
		for _, cardID := range slices.Sorted(maps.Keys(byCard)) {
			rows := byCard[cardID]
			for i := range rows {
				if step := stepFor(&rows[i], rows); step != nil && !written[rows[i].ID] {
					groups.Add(step, &rows[i])
				}
			}
		}
		complete := true
		for step, rows := range groups.All() {
			for page := range slices.Chunk(rows, PageSize) {
				n, err := outbox.EffectUpdateMany(ctx, page, *step)
				if err != nil {
					return err
				}
				complete = complete && n == len(page)
				for i := range page {
					written[page[i].ID] = n == len(page)
				}
			}
		}
		if complete {
			return nil
		}
	}
	return fmt.Errorf("rows keep changing: %w", tracker.ErrConflict)
}

// Each is rowscan.Each with the engine's page size.
func Each(ctx context.Context, outbox trigger.EffectOutbox, q trigger.EffectQuery) iter.Seq2[*trigger.Effect, error] {
	q.Limit = PageSize
	return rowscan.Each(ctx, outbox, q, nil)
}

// ByCard reads all rows of a query, oldest first.
func ByCard(ctx context.Context, outbox trigger.EffectOutbox, q trigger.EffectQuery) (map[string][]trigger.Effect, error) {
	return byCardWithin(ctx, outbox, q, math.MaxInt)
}

// byCardWithin is ByCard, but returns errTooManyRows if the rows take more memory than maxBytes.
func byCardWithin(ctx context.Context, outbox trigger.EffectOutbox, q trigger.EffectQuery, maxBytes int) (map[string][]trigger.Effect, error) {
	byCard := make(map[string][]trigger.Effect)
	bytes := 0
	for row, err := range Each(ctx, outbox, q) {
		if err != nil {
			return nil, err
		}
		if bytes += emptyRowBytes + bytelimit.Size(&row.Event); bytes > maxBytes {
			return nil, errTooManyRows
		}
		byCard[row.CardID] = append(byCard[row.CardID], *row)
	}
	return byCard, nil
}

// Groups collects rows that change alike, so that each group takes one write. The zero value is ready.
type Groups[K comparable] struct {
	keys []K
	rows map[K][]trigger.Effect
}

// Add adds a row to the group of a key.
func (g *Groups[K]) Add(key K, row *trigger.Effect) {
	if g.rows == nil {
		g.rows = make(map[K][]trigger.Effect)
	}
	if g.rows[key] == nil {
		g.keys = append(g.keys, key)
	}
	g.rows[key] = append(g.rows[key], *row)
}

// All yields the groups in the order of their first rows, so that a simulation's seed repeats its history.
func (g *Groups[K]) All() iter.Seq2[K, []trigger.Effect] {
	return func(yield func(K, []trigger.Effect) bool) {
		for _, key := range g.keys {
			if !yield(key, g.rows[key]) {
				return
			}
		}
	}
}
