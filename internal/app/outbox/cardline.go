package outbox

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/app/keyed"
	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// lineChunk is how many of a card's documents one command reads, if they are small.
	lineChunk = 25
	// chunkBytes is the most that such a command returns.
	chunkBytes = lineChunk*cardoutbox.UnitBytes + cardoutbox.InlineMax

	// smallCardBytes is the most that the body of a usual card has, and the document of a usual change.
	smallCardBytes = 16 << 10

	// A waiting change is tried again after as long as it has waited, within these limits. A missing version that
	// arrives in the outbox needs no retry, and neither do the changes behind a card's first one.
	retryMin       = time.Second
	retryPlaceMax  = 10 * time.Second
	retryGapMax    = time.Minute
	retryBehindMax = 10 * time.Minute

	causeStoreFailed = "the store has failed to apply it: see the replicas' logs"
)

// cardLine applies the changes of one card of a page, in the order of their versions (E9, card changes).
type cardLine struct {
	page *changePage
	key  string
	// applier is newer than the latest read of the card's documents.
	applier *keyed.Applier
	// onPage has the page's documents that are still to be handled, by version.
	onPage []cardoutbox.Entry
	// hasOthers is set if the card may have documents beside those.
	hasOthers bool

	// blockedAt is the version of the first change that has to wait; 0 if there is none.
	blockedAt int64
	// failed is set if that change may be valid, so that no import may pass it.
	failed bool
	// setAside is set once a large change has left the card to the queue of the waiting changes.
	setAside bool
	// overtaken is set if a large change was gone when its turn came. A later page reads the card again.
	overtaken bool

	// after is the highest version that was taken from a chunk, and taken is the number of those documents.
	after int64
	taken int
	results
}

func (l *cardLine) run(ctx context.Context) error {
	if !l.hasOthers {
		l.takeRest(ctx)
		l.page.saveLater(l.results)
		return nil
	}
	for {
		if more, err := l.takeChunk(ctx); err != nil || !more {
			return err
		}
	}
}

// takeChunk handles the card's next documents, and reports whether the line continues with further ones.
func (l *cardLine) takeChunk(ctx context.Context) (continues bool, err error) {
	held := l.page.chunks.Await(ctx, l.page.tenantID, chunkBytes)
	defer held.Release()
	chunk, more, err := l.readChunk(ctx)
	if err != nil {
		return false, err
	}
	size := 0
	for i := range chunk {
		size += len(chunk[i].Stored)
	}
	held.Keep(size)
	if l.applier, err = l.page.applierFor(ctx, chunk); err != nil {
		return false, err
	}
	defer l.saveNow(ctx)
	for i, e := range chunk {
		if more && i == len(chunk)-1 && l.mayPauseAt(e) { // so that other cards don't wait
			l.continueLater(e)
			return false, nil
		}
		l.take(ctx, e)
		l.after = max(l.after, e.Change.Version)
		l.taken++
	}
	ended := l.failed || l.setAside || l.overtaken
	// A blocked card is read on only up to an import or a deletion, before which other changes may apply.
	blocked := l.blockedAt != 0 && !slices.ContainsFunc(l.onPage, supersedes)
	if !more || ended || blocked {
		l.takeRest(ctx)
		return false, nil
	}
	return true, nil
}

// mayPauseAt reports whether the line has made progress, and could apply a document that a later page can find.
func (l *cardLine) mayPauseAt(e cardoutbox.Entry) bool {
	if l.blockedAt != 0 || l.failed || l.setAside || l.overtaken {
		return false
	}
	return l.taken > 0 && e.Invalid == nil
}

// continueLater makes a later page begin with a document.
func (l *cardLine) continueLater(e cardoutbox.Entry) {
	l.page.noteContinues()
	switch {
	case e.IsSummary():
		l.page.setAside(&l.results, e)
	case !isOfBacklog(&e): // that one is due already, and would lose its date
		e.Wait = cardoutbox.Wait{}
		l.postponed = append(l.postponed, e)
	}
}

// saveNow saves the results, and drops their documents.
func (l *cardLine) saveNow(ctx context.Context) {
	unsaved := l.results
	l.results = results{}
	l.page.save(ctx, unsaved)
}

// isOfBacklog reports whether a document was set aside as a part of a backlog.
func isOfBacklog(e *cardoutbox.Entry) bool { return e.Wait.Since.IsZero() && !e.Wait.RetryAt.IsZero() }

func supersedes(e cardoutbox.Entry) bool { return e.Change.Supersedes() }

// readChunk reads the card's next documents. A read is no snapshot: it may show an import, and lack a change that
// was committed just before. So only a second read is trusted to have all that precedes an import.
func (l *cardLine) readChunk(ctx context.Context) (chunk []cardoutbox.Entry, more bool, err error) {
	chunk, err = l.page.changes.CardOutboxOfCard(ctx, l.page.tenantID, l.key, l.after, lineChunk)
	if err != nil || !slices.ContainsFunc(chunk, supersedes) {
		return chunk, isFull(chunk), err
	}
	var highest int64
	for i := range chunk {
		highest = max(highest, chunk[i].Change.Version)
	}
	chunk, err = l.page.changes.CardOutboxOfCard(ctx, l.page.tenantID, l.key, l.after, lineChunk)
	read := len(chunk)
	full := isFull(chunk)
	chunk = slices.DeleteFunc(chunk, func(e cardoutbox.Entry) bool { return e.Change.Version > highest })
	return chunk, full || len(chunk) < read, err
}

// isFull reports whether a chunk has reached the limit of its read.
func isFull(chunk []cardoutbox.Entry) bool {
	units := 0
	for i := range chunk {
		units += chunk[i].Units()
	}
	return units >= lineChunk
}

func (l *cardLine) takeRest(ctx context.Context) {
	for len(l.onPage) > 0 {
		l.take(ctx, l.onPage[0])
	}
}

// take applies, postpones or rejects the card's next document.
func (l *cardLine) take(ctx context.Context, e cardoutbox.Entry) {
	l.onPage = slices.DeleteFunc(l.onPage, func(o cardoutbox.Entry) bool { return o.ID == e.ID })
	behind := l.blockedAt != 0 && e.Change.Version > l.blockedAt && !supersedes(e)
	switch {
	case e.Invalid != nil:
		l.rejected = append(l.rejected, e)
	case l.overtaken: // the document stays as it is
	case l.setAside:
		if e.Wait.RetryAt.IsZero() {
			l.page.setAside(&l.results, e)
		}
	case l.failed || behind:
		l.postpone(e, "", retryBehindMax)
	case e.IsSummary() && l.page.isNew:
		l.setAside = true
		l.page.setAside(&l.results, e)
	case e.IsSummary():
		l.takeLarge(ctx, e)
	default:
		l.record(e, l.apply(ctx, &e))
	}
}

// takeLarge loads the document of a summary, takes it, and saves the result before it releases the document's bytes.
func (l *cardLine) takeLarge(ctx context.Context, summary cardoutbox.Entry) {
	defer l.page.largeChanges.Await(ctx, l.page.tenantID, summary.Size).Release()
	switch e, err := l.page.changes.CardOutboxLoad(ctx, &summary); {
	case errors.Is(err, tracker.ErrNotFound):
		l.overtaken = true
		l.page.noteShared()
	case err != nil:
		l.record(summary, err)
	default:
		l.take(ctx, e)
		l.saveNow(ctx)
	}
}

func (l *cardLine) apply(ctx context.Context, e *cardoutbox.Entry) error {
	arrival := keyed.Arrival{Provisional: e.Wait.RetryAt.IsZero()}
	arrival.At, arrival.Bulk = l.page.backlog.date(0, e.CreatedAt, cmp.Or(e.Wait.Since, l.page.events.Store.Now()))
	if isOfBacklog(e) {
		arrival.At, arrival.Bulk = dateInBacklog(e.CreatedAt, e.Wait.RetryAt)
	}
	if err := l.applyWithinBudget(ctx, e, arrival); err != nil {
		return err
	}
	if !supersedes(*e) || !l.hasOthers {
		return nil
	}
	// The document itself is deleted afterwards, so a repeat finishes this after a crash.
	l.done = slices.DeleteFunc(l.done, func(o cardoutbox.Entry) bool { return o.Change.Version < e.Change.Version })
	return l.page.changes.CardOutboxDeleteBelow(ctx, l.page.tenantID, l.key, e.Change.Version)
}

// applyWithinBudget first assumes that the card is small, so that a whole cohort fits into the budget.
func (l *cardLine) applyWithinBudget(ctx context.Context, e *cardoutbox.Entry, arrival keyed.Arrival) error {
	apply := func(bytes int) error {
		defer l.page.cards.Await(ctx, l.page.tenantID, bytes).Release()
		_, err := l.applier.Apply(ctx, e.Change, arrival)
		return err
	}
	if len(e.Stored) <= smallCardBytes && !l.page.countsLarge.Load() {
		arrival.BodyMax = smallCardBytes
		if err := apply(smallCardBytes); !errors.Is(err, keyed.ErrLargeCard) {
			return err
		}
		l.page.countsLarge.Store(true)
		arrival.BodyMax = 0
	}
	return apply(tracker.BodyMaxBytes)
}

// record notes the result of applying a document.
func (l *cardLine) record(e cardoutbox.Entry, err error) {
	version, _ := errors.AsType[*trigger.VersionError](err)
	field, _ := errors.AsType[*tracker.FieldError](err)
	switch {
	case err == nil:
		l.done = append(l.done, e)
		l.blockedAt = 0
	case version != nil && version.Version > version.Expected:
		l.postpone(e, version.Error(), retryGapMax)
	case version != nil:
		e.Invalid = version
		l.rejected = append(l.rejected, e)
	case field != nil && field.Code == tracker.CodeNotFound:
		l.postpone(e, field.Error(), retryPlaceMax)
	case field != nil:
		e.Invalid = field
		l.rejected = append(l.rejected, e)
	default:
		l.page.fail(err)
		l.failed = true
		l.postpone(e, causeStoreFailed, retryPlaceMax)
	}
}

// postpone makes a document wait, and with it the card's later ones.
func (l *cardLine) postpone(e cardoutbox.Entry, cause string, pauseMax time.Duration) {
	l.blockedAt = cmp.Or(l.blockedAt, e.Change.Version)
	now := l.page.events.Store.Now()
	if e.Wait.Cause == cause && e.Wait.RetryAt.After(now) {
		return
	}
	e.Wait = nextWait(e.Wait, now, cause, pauseMax)
	l.postponed = append(l.postponed, e)
}

// nextWait returns the wait of a change that can't be applied now.
func nextWait(last cardoutbox.Wait, now time.Time, cause string, pauseMax time.Duration) cardoutbox.Wait {
	since := cmp.Or(last.Since, now)
	return cardoutbox.Wait{Since: since, RetryAt: now.Add(min(max(now.Sub(since), retryMin), pauseMax)), Cause: cause}
}
