package inbound

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/triggerd/triggerd/internal/engine/outsiders"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// Cards changes cards as a tracker reports it.
type Cards struct {
	Store trigger.Store
	Board *engine.Board
	// Labels, if set, distinguishes a deleted label from one that was removed from an issue.
	Labels LabelLister
}

// ErrGone says that an issue gets no card, because it has left its repository.
var ErrGone = provider.ErrIssueGone

// Apply changes the card of an issue. The result has no card if the issue has none. Its event may still be
// on the card.
func (c *Cards) Apply(ctx context.Context, tenantID, cardID string, m mirror.Mapping, d *mirror.Change) (tracker.Changed, error) {
	if d.ByBot() {
		// The bot may have made this change because of a launch. Then the change has
		// the launch's cause, so that loops are recognized.
		var err error
		if m.Cause, err = rows.InheritedCause(ctx, c.Store, tenantID, m.BoardID, cardID, c.Store.Now()); err != nil {
			return tracker.Changed{}, fmt.Errorf("look up the cause: %w", err)
		}
	}
	if !d.Partial && !d.Issue.Omitted.Body { // a late webhook has an earlier text than the card
		ctx = tracker.EditWebhook(ctx, func(w *tracker.Webhook) { w.Text = cmp.Or(w.Text, textOf(&d.Issue)) })
	}
	// Once an issue is gone, a late delivery must not create its card again, whichever hook
	// receives it.
	gone := gonePrefix + cardID
	if d.Gone() && !m.OnlyExisting {
		if err := c.Remember(ctx, tenantID, gone, ""); err != nil {
			return tracker.Changed{}, err
		}
	}
	var revealed *tracker.BoardEvent
	change := func() (tracker.Changed, error) {
		changed, err := c.Board.Change(ctx, tenantID, cardID, func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			if card == nil && !d.Gone() && !m.OnlyExisting {
				receipt, err := c.Store.Receipts().Get(ctx, tenantID, gone)
				restored := err == nil && m.Trash && d.Issue.UpdatedAt.After(receipt.At)
				if !restored && !errors.Is(err, tracker.ErrNotFound) {
					return nil, nil, cmp.Or(err, ErrGone)
				}
				if m.DeletedSince, err = DeletedSince(ctx, c.Store, tenantID, cardID); err != nil {
					return nil, nil, err
				}
				return c.mergeNew(ctx, tenantID, cardID, m, d, now)
			}
			if card != nil && d.Veto != nil {
				if err := d.Veto(card); err != nil {
					return nil, nil, err
				}
			}
			var moved *tracker.Card
			if moved, revealed = mirror.RevealedMove(m, d, card, now); moved != nil {
				return moved, revealed, nil
			}
			return c.guardLabels(ctx, m.HookID, mirror.Merge(m, d))(card, now)
		})
		if !changed.Written && changed.Card != nil && changed.Card.Deleted {
			changed.Card = nil
		}
		return changed, err
	}
	changed, err := change()
	onlyCreated := changed.Event != nil && changed.Event.Kind == tracker.KindCreated && !d.ByAuthor()
	if err == nil && (onlyCreated || revealed != nil) {
		// The first change created or moved the card. The second makes the event of the
		// delivery's own action.
		first := changed.Event
		changed, err = change()
		changed.Event = cmp.Or(changed.Event, first)
	}
	if card := changed.Card; changed.Written && card.AuthorEdit.Rev == card.Rev && card.TextAuthor().Presumed == tracker.Outsider {
		// After an error, the launches are held at their next attempt instead.
		_ = outsiders.Rescreen(ctx, c.Store, card)
	}
	return changed, err
}

// textOf returns the digest of an issue's title and body, as its card would have them.
func textOf(i *provider.Issue) string { return tracker.TextDigest(mirror.Clean(i.Title), i.Body) }

// unknownText is the digest of no card's text.
const unknownText = "unknown"

// InLookUp returns the context for changes that a request to the tracker has found after a webhook.
func InLookUp(ctx context.Context) context.Context {
	return tracker.EditWebhook(ctx, func(w *tracker.Webhook) { w.LookUp = true })
}

// DeletedSince returns since when an issue has no card because that was deleted, as a whole second, because
// some trackers' times have no fractions. It returns zero if there was no card, or if the log no longer tells.
func DeletedSince(ctx context.Context, store trigger.Store, tenantID, cardID string) (time.Time, error) {
	last, err := latestEvent(ctx, store, tenantID, cardID)
	if err != nil || last == nil {
		return time.Time{}, err
	}
	if last.Kind != tracker.KindDeleted { // the deletion may not be in the log yet
		card, err := tracker.CardGet(ctx, store, tenantID, cardID)
		switch {
		case err == nil && card.Deleted:
			return nextSecond(card.UpdatedAt), nil
		case !errors.Is(err, tracker.ErrNotFound): // another delivery has just made the card
			return time.Time{}, err
		}
		// It has just come into the log. Or the card is missing in a backup that was restored.
		if last, err = latestEvent(ctx, store, tenantID, cardID); err != nil || last == nil || last.Kind != tracker.KindDeleted {
			return time.Time{}, err
		}
	}
	return nextSecond(last.At), nil
}

// latestEvent returns the latest change of a card in the log; nil if the log has none.
func latestEvent(ctx context.Context, store trigger.Store, tenantID, cardID string) (*trigger.Event, error) {
	const page = 20
	for before := int64(math.MaxInt64); ; {
		events, err := store.EventListByCard(ctx, tenantID, cardID, before, page)
		if err != nil {
			return nil, err
		}
		for i := range events {
			if events[i].Source == trigger.SourceBoard { // others can tell how a launch ended
				return &events[i], nil
			}
			before = events[i].Seq
		}
		if len(events) < page {
			return nil, nil
		}
	}
}

func nextSecond(t time.Time) time.Time { return t.Truncate(time.Second).Add(time.Second) }

// gonePrefix begins the id under which it is remembered that the issue of a card is gone.
const gonePrefix = "gone/"

// Gone reports whether a card belonged to an issue that was deleted or transferred.
func (c *Cards) Gone(ctx context.Context, tenantID, cardID string) (bool, error) {
	return c.Received(ctx, tenantID, gonePrefix+cardID)
}

// Received reports whether Remember was called for the id.
func (c *Cards) Received(ctx context.Context, tenantID, id string) (bool, error) {
	_, err := c.Store.Receipts().Get(ctx, tenantID, id)
	if errors.Is(err, tracker.ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

// Remember stores the id of what was received. It may be called again.
func (c *Cards) Remember(ctx context.Context, tenantID, id, fingerprint string) error {
	err := c.Store.Receipts().Save(ctx, &trigger.Receipt{TenantID: tenantID, ID: id, Revision: 1, Fingerprint: fingerprint, At: c.Store.Now()})
	if errors.Is(err, tracker.ErrConflict) {
		return nil
	}
	return err
}
