package outbox

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/cardoutbox"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/keyed"
)

const (
	// lineChunk is how many of a card's documents one command reads.
	lineChunk = 25

	// A waiting change is tried again after as long as it has waited, within these limits. A missing version that
	// arrives in the outbox needs no retry, and neither do the changes behind a card's first one.
	retryMin       = time.Second
	retryPlaceMax  = 10 * time.Second
	retryGapMax    = time.Minute
	retryBehindMax = 10 * time.Minute
)

// cardLine applies the changes of one card of a page, in the order of their versions (E9, card changes).
type cardLine struct {
	page *changePage
	key  string
	// onPage has the page's documents that are still to be handled, by version.
	onPage []cardoutbox.Entry
	// hasOthers is set if the card may have documents beside those.
	hasOthers bool

	// blockedAt is the version of the first change that has to wait; 0 if there is none.
	blockedAt int64
	// failed is set if that change may be valid, so that no import may pass it.
	failed bool
	results
}

func (l *cardLine) run(ctx context.Context) error {
	if !l.hasOthers {
		l.takeRest(ctx)
		l.page.saveLater(l.results)
		return nil
	}
	defer func() { l.page.save(ctx, l.results) }()
	for after := int64(0); ; {
		chunk, more, err := l.readChunk(ctx, after)
		if err != nil {
			return err
		}
		for i, e := range chunk {
			if more && i == lineChunk-1 && l.blockedAt == 0 { // a later page continues here, so that other cards don't wait
				e.Wait = cardoutbox.Wait{}
				l.postponed = append(l.postponed, e)
				return nil
			}
			l.take(ctx, e)
			after = max(after, e.Change.Version)
		}
		// A blocked card is read on only up to an import or a deletion, before which other changes may apply.
		if !more || l.failed || (l.blockedAt != 0 && !slices.ContainsFunc(l.onPage, supersedes)) {
			l.takeRest(ctx)
			return nil
		}
		l.page.save(ctx, l.results)
		l.results = results{}
	}
}

func supersedes(e cardoutbox.Entry) bool { return e.Change.Supersedes() }

// readChunk reads the card's next documents. A read is no snapshot: it may show an import, and lack a change that
// was committed just before. So only a second read is trusted to have all that precedes an import.
func (l *cardLine) readChunk(ctx context.Context, after int64) (chunk []cardoutbox.Entry, more bool, err error) {
	chunk, err = l.page.changes.CardOutboxOfCard(ctx, l.page.tenantID, l.key, after, lineChunk)
	if err != nil || !slices.ContainsFunc(chunk, supersedes) {
		return chunk, len(chunk) == lineChunk, err
	}
	var highest int64
	for i := range chunk {
		highest = max(highest, chunk[i].Change.Version)
	}
	chunk, err = l.page.changes.CardOutboxOfCard(ctx, l.page.tenantID, l.key, after, lineChunk)
	read := len(chunk)
	chunk = slices.DeleteFunc(chunk, func(e cardoutbox.Entry) bool { return e.Change.Version > highest })
	return chunk, read == lineChunk || len(chunk) < read, err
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
	case l.failed || behind:
		l.postpone(e, "", retryBehindMax)
	default:
		l.record(e, l.apply(ctx, &e))
	}
}

func (l *cardLine) apply(ctx context.Context, e *cardoutbox.Entry) error {
	arrival := keyed.Arrival{Provisional: e.Wait.RetryAt.IsZero()}
	arrival.At, arrival.Bulk = l.page.backlog.date(0, e.CreatedAt, cmp.Or(e.Wait.Since, l.page.events.Store.Now()))
	if _, err := l.page.applier.Apply(ctx, e.Change, arrival); err != nil {
		return err
	}
	if !supersedes(*e) || !l.hasOthers {
		return nil
	}
	// The document itself is deleted afterwards, so a repeat finishes this after a crash.
	l.done = slices.DeleteFunc(l.done, func(o cardoutbox.Entry) bool { return o.Change.Version < e.Change.Version })
	return l.page.changes.CardOutboxDeleteBelow(ctx, l.page.tenantID, l.key, e.Change.Version)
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
		l.postpone(e, "the store has failed to apply it: see the replicas' logs", retryPlaceMax)
	}
}

// postpone makes a document wait, and with it the card's later ones.
func (l *cardLine) postpone(e cardoutbox.Entry, cause string, pauseMax time.Duration) {
	l.blockedAt = cmp.Or(l.blockedAt, e.Change.Version)
	now := l.page.events.Store.Now()
	if e.Wait.Cause == cause && e.Wait.RetryAt.After(now) {
		return
	}
	since := cmp.Or(e.Wait.Since, now)
	e.Wait = cardoutbox.Wait{Since: since, RetryAt: now.Add(min(max(now.Sub(since), retryMin), pauseMax)), Cause: cause}
	l.postponed = append(l.postponed, e)
}
