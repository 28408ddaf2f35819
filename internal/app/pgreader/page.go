package pgreader

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/app/keyed"
	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/model/changejson"
	"github.com/triggerd/triggerd/internal/model/pgoutbox"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// cardsAtOnce is how many cards of a page are changed concurrently. Their writes share commands.
const cardsAtOnce = 25

// returnsField marks the import of a card that a person has brought back. The API has no such field.
const returnsField = "returns"

// baseField has the keyed.Base of a tenant's repeated import. The API has no such field either.
const baseField = "base"

var (
	// errOtherHistory says that a valid change doesn't follow from triggerd's card, as after a restore of either side.
	errOtherHistory = errors.New("the card has another history")
	// errAboveImport rejects an import whose version is below the card's, because a further import would fail too.
	errAboveImport = tracker.Fieldf("version", "triggerd has a higher version than this import, whose version is PostgreSQL's time in milliseconds: "+
		"check that clock, and that no other sender changes the tenant's cards")
)

// page is the work on one tenant's rows of a read.
type page struct {
	*Reader
	tenantID string
	rows     []pgoutbox.Row
	applier  *keyed.Applier
	// ended is closed once the other fields are final.
	ended chan struct{}

	resultsMu sync.Mutex
	results
	// err is the first error of the store. The rows that it has stopped are in no result.
	err error
}

// results says what has become of some rows.
type results struct {
	done []int64
	// outOfStep has a row of each card whose versions differ between the two sides. The rows lack their changes.
	outOfStep []strayRow
	rejected  []rejection
}

// strayRow is a row that doesn't follow from triggerd's copy.
type strayRow struct {
	pgoutbox.Row
	// appliedUntil is the time of the card's latest change that triggerd has applied.
	appliedUntil time.Time
}

type rejection struct {
	id     int64
	reason string
}

func (r *results) add(other results) {
	r.done = append(r.done, other.done...)
	r.outOfStep = append(r.outOfStep, other.outOfStep...)
	r.rejected = append(r.rejected, other.rejected...)
}

// apply applies the tenant's boards, and then each card's rows in sequence.
func (p *page) apply(ctx context.Context) error {
	if err := p.markFed(ctx, p.tenantID); err != nil {
		return err
	}
	p.applier = keyed.NewApplier(p.Store, p.Board, p.tenantID) // it reads no board before the first card
	for _, line := range p.lines(pgoutbox.KindBoard) {
		if err := p.applyLine(ctx, line, p.applyBoard); err != nil {
			return err // the cards may need the board
		}
	}
	cards := p.lines(pgoutbox.KindCard)
	lines := make(chan []pgoutbox.Row, len(cards))
	for _, line := range cards {
		lines <- line
	}
	close(lines)
	batch.Fork(ctx, min(len(cards), cardsAtOnce), func(ctx context.Context) {
		for line := range lines {
			p.fail(task.Run(&p.Logger, func() error { return p.applyLine(ctx, line, p.applyCard) }))
		}
	})
	return nil
}

// lines returns the rows of each board, or of each card, in the order of the read.
func (p *page) lines(kind pgoutbox.Kind) (lines [][]pgoutbox.Row) {
	indexes := make(map[string]int)
	for _, row := range p.rows {
		if row.Kind != kind {
			continue
		}
		i, found := indexes[row.Key]
		if !found {
			i = len(lines)
			indexes[row.Key] = i
			lines = append(lines, nil)
		}
		lines[i] = append(lines[i], row)
	}
	return lines
}

// applyLine applies the rows of one card or board, up to the first that can't be applied. It returns the store's errors.
func (p *page) applyLine(ctx context.Context, line []pgoutbox.Row, apply func(ctx context.Context, row pgoutbox.Row) error) error {
	var r results
	defer func() {
		p.resultsMu.Lock()
		defer p.resultsMu.Unlock()
		p.add(r)
	}()
	for _, row := range line {
		err := apply(ctx, row)
		invalid, isInvalid := errors.AsType[*tracker.FieldError](err)
		switch {
		case err == nil:
			r.done = append(r.done, row.ID)
			continue
		case isOutOfStep(err):
			stray, err := p.strayRow(ctx, row)
			if err != nil {
				return fmt.Errorf("read the latest change of the card %s: %w", row.Key, err)
			}
			r.outOfStep = append(r.outOfStep, stray)
		case isInvalid:
			r.rejected = append(r.rejected, rejection{row.ID, invalid.Error()})
		default:
			return fmt.Errorf("apply a change of the %s %s: %w", row.Kind, row.Key, err)
		}
		break
	}
	return nil
}

func (p *page) strayRow(ctx context.Context, row pgoutbox.Row) (stray strayRow, err error) {
	stray.Row = row
	stray.Change = nil
	if row.Kind == pgoutbox.KindCard {
		stray.appliedUntil, err = p.applier.AppliedUntil(ctx, row.Key)
	}
	return stray, err
}

// isOutOfStep reports whether a valid change doesn't follow from triggerd's copy, so that an import repairs it.
func isOutOfStep(err error) bool {
	_, isVersion := errors.AsType[*trigger.VersionError](err)
	return isVersion || errors.Is(err, errOtherHistory)
}

// decode returns the fields of a row's change.
func decode(row pgoutbox.Row) (fields changejson.Object, _ error) {
	if len(row.Change) > changejson.MaxBytes {
		return nil, tracker.Fieldf("change", "must have at most %d bytes", changejson.MaxBytes)
	}
	if json.Unmarshal(row.Change, &fields) != nil {
		return nil, tracker.Fieldf("change", "must be a JSON object")
	}
	return fields, nil
}

func (p *page) applyBoard(ctx context.Context, row pgoutbox.Row) error {
	fields, err := decode(row)
	if err != nil {
		return err
	}
	change, err := changejson.ReadBoard(fields)
	if err != nil {
		return err
	}
	_, err = keyed.ApplyBoardChange(ctx, p.Store, p.Board, p.tenantID, change)
	return err
}

func (p *page) applyCard(ctx context.Context, row pgoutbox.Row) error {
	fields, err := decode(row)
	if err != nil {
		return err
	}
	arrival := keyed.Arrival{Forks: true}
	_, arrival.Returns = fields[returnsField]
	if base, found := fields[baseField]; found && json.Unmarshal(base, &arrival.Base) != nil {
		return tracker.Fieldf(baseField, "must have a version and a rev")
	}
	delete(fields, returnsField)
	delete(fields, baseField)
	change, err := changejson.Read(fields)
	if err != nil {
		return err
	}
	changejson.ReplaceControls(&change)
	_, err = p.applier.Apply(ctx, change, arrival)
	if field, ok := errors.AsType[*tracker.FieldError](err); ok && (field.Field == "key" || field.Field == "create") {
		return errOtherHistory // the change is valid, so only one side takes the card for existing
	}
	if !errors.Is(err, keyed.ErrVersionSkipped) {
		return err
	}
	appliedUntil, err := p.applier.AppliedUntil(ctx, row.Key)
	isNew := change.At.Truncate(time.Millisecond).After(appliedUntil) // and not collected again after a failover
	switch {
	case err != nil:
		return err
	case change.Supersedes() && isNew:
		return errAboveImport
	}
	return errOtherHistory
}

// fail keeps the first error. err may be nil.
func (p *page) fail(err error) {
	p.resultsMu.Lock()
	defer p.resultsMu.Unlock()
	p.err = cmp.Or(p.err, err)
}
