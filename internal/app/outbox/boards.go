package outbox

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/app/keyed"
	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// boardPatience is how long a board change that the store fails to apply holds back its tenant's card changes.
const boardPatience = 10 * time.Second

// boardQueue returns the queue of the board changes.
func (r *Reader) boardQueue() *queue[cardoutbox.BoardEntry] {
	return newQueue(r, source[cardoutbox.BoardEntry]{
		read:     r.changes.BoardOutboxPage,
		tenantOf: func(e *cardoutbox.BoardEntry) string { return e.TenantID },
		storedOf: func(e *cardoutbox.BoardEntry) []byte { return e.Stored },
		pages:    newBudget(changeReadLimit),
		send: func(ctx context.Context, tenantID string, page []cardoutbox.BoardEntry, _ *backlog) (outcome, error) {
			tenant, err := r.checkTenant(ctx, tenantID)
			if err != nil {
				return outcome{}, err
			}
			p := &boardPage{Reader: r, tenant: tenant}
			err = p.send(ctx, page)
			return outcome{shared: p.shared}, err
		},
	})
}

// applyBoardChanges applies all board changes of a tenant. Call it after reading card changes that may be newer.
func (r *Reader) applyBoardChanges(ctx context.Context, tenant tenantState) error {
	for {
		if more, err := r.applyBoardPage(ctx, tenant); err != nil || !more {
			return err
		}
	}
}

// applyBoardPage asks for all of the tenant's budget, so that its cards don't apply the same page side by side. It keeps
// only the page's bytes, because other tenants' card changes need the rest to look for their own board changes.
func (r *Reader) applyBoardPage(ctx context.Context, tenant tenantState) (more bool, err error) {
	held := r.boardReads.Await(ctx, tenant.id, changeReadLimit.tenant)
	defer held.Release()
	page, more, err := r.changes.BoardOutboxOfTenant(ctx, tenant.id)
	if err != nil {
		return false, err
	}
	size := 0
	for i := range page {
		size += len(page[i].Stored)
	}
	held.Keep(size)
	return more, (&boardPage{Reader: r, tenant: tenant}).send(ctx, page)
}

// boardPage is the work on one page of a tenant's board changes.
type boardPage struct {
	*Reader
	tenant tenantState

	done, postponed []cardoutbox.BoardEntry
	// shared is set if another reader has deleted one of the documents.
	shared bool
}

// send applies, postpones or rejects each document. The highest version wins in any order, but the order of the
// versions keeps a deletion from being lost before the board's return.
func (p *boardPage) send(ctx context.Context, page []cardoutbox.BoardEntry) (err error) {
	slices.SortStableFunc(page, func(a, b cardoutbox.BoardEntry) int { return cmp.Compare(rank(&a), rank(&b)) })
	for i := range page {
		err = cmp.Or(err, p.take(ctx, page[i]))
	}
	return errors.Join(err, p.save(ctx))
}

// rank puts an unreadable version last. It may be the newest, so no change of its own page should remove its rejection.
func rank(e *cardoutbox.BoardEntry) int64 { return cmp.Or(e.Change.Version, math.MaxInt64) }

func (p *boardPage) take(ctx context.Context, e cardoutbox.BoardEntry) error {
	if e.Invalid != nil {
		return p.reject(ctx, e, e.Invalid)
	}
	if wait, waits := p.waitForTenant(p.tenant, e.Wait); waits {
		e.Wait = wait
		p.postponed = append(p.postponed, e)
		return nil
	}
	switch {
	case p.tenant.unusable != nil:
		return p.reject(ctx, e, p.tenant.unusable)
	case e.IsSummary():
		return p.takeLarge(ctx, e)
	}
	changed, err := keyed.ApplyOutboxBoardChange(ctx, p.events.Store, p.events.Board, p.tenant.id, e.Change)
	if changed.Written && changed.Board.Declared.UnknownTimeZone != "" {
		p.logger.Warn().Str("tenant", p.tenant.id).Str("board", e.Change.Board).Msg("outbox: a board's time_zone is unknown, and is ignored")
	}
	return p.record(ctx, e, err)
}

// takeLarge loads the document of a summary, takes it, and saves the result before it releases the document's bytes.
func (p *boardPage) takeLarge(ctx context.Context, summary cardoutbox.BoardEntry) error {
	defer p.largeChanges.Await(ctx, p.tenant.id, summary.Size).Release()
	e, err := p.changes.BoardOutboxLoad(ctx, &summary)
	switch {
	case errors.Is(err, tracker.ErrNotFound):
		p.shared = true
		return nil
	case err != nil:
		return p.record(ctx, summary, err)
	}
	err = p.take(ctx, e)
	return errors.Join(err, p.save(ctx))
}

// record notes the result of applying a document. It returns an error if card changes must not continue.
func (p *boardPage) record(ctx context.Context, e cardoutbox.BoardEntry, err error) error {
	if err == nil {
		p.done = append(p.done, e)
		return nil
	}
	if version, ok := errors.AsType[*trigger.VersionError](err); ok {
		return p.reject(ctx, e, version)
	}
	if field, ok := errors.AsType[*tracker.FieldError](err); ok {
		return p.reject(ctx, e, field)
	}
	now := p.events.Store.Now()
	e.Wait = nextWait(e.Wait, now, causeStoreFailed, retryGapMax)
	e.Wait.Transient = now.Sub(e.Wait.Since) < boardPatience
	p.postponed = append(p.postponed, e)
	if e.Wait.Transient {
		return err
	}
	p.logger.Warn().Err(err).Str("tenant", p.tenant.id).Msg("outbox: a board change keeps failing; card changes no longer wait for it")
	return nil
}

func (p *boardPage) reject(ctx context.Context, e cardoutbox.BoardEntry, cause error) error {
	return p.changes.BoardOutboxReject(ctx, &e, p.tenant.viewer, cause.Error())
}

// save deletes or marks the documents, and drops them. After an error they are read again, and count as repeats.
func (p *boardPage) save(ctx context.Context) error {
	deleted, err := p.changes.BoardOutboxDelete(ctx, p.done)
	p.shared = p.shared || deleted < len(p.done)
	err = errors.Join(err, p.changes.BoardOutboxPostpone(ctx, p.postponed))
	p.done = nil
	p.postponed = nil
	return err
}
