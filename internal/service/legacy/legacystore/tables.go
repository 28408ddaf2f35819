// Package legacystore implements the store methods of version 0.1.0 on top of trigger.Store. Both
// stores embed Methods. It is separate from package legacy so that they don't import the HTTP libraries.
package legacystore

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/text/format1"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Methods has the deprecated methods of a store.
type Methods struct{ store trigger.Store }

// New returns the methods for a store.
func New(store trigger.Store) Methods { return Methods{store} }

// except returns err, unless it is the expected one.
func except(err, expected error) error {
	if errors.Is(err, expected) {
		return nil
	}
	return err
}

// get is Table.Get that also finds a migrated resource by its former UUID.
func get[T any](ctx context.Context, table trigger.Table[T], tenantID, id string) (*T, error) {
	v, err := table.Get(ctx, tenantID, id)
	if !errors.Is(err, tracker.ErrNotFound) || !format1.IsUUID(id) {
		return v, err
	}
	all, listErr := table.List(ctx, tenantID)
	for i := range all {
		if format1.UUID(trigger.KeyOf(&all[i]).ID) == id {
			return &all[i], nil
		}
	}
	return nil, cmp.Or(listErr, err)
}

// remove is Table.Delete for what get finds.
func remove[T any](ctx context.Context, table trigger.Table[T], tenantID, id string, revision int64) error {
	v, err := get(ctx, table, tenantID, id)
	if err != nil {
		return err
	}
	return table.Delete(ctx, tenantID, trigger.KeyOf(v).ID, revision)
}

// removeAny deletes a document of the installation at any revision, and reports whether it existed.
func removeAny[T any](ctx context.Context, table trigger.Table[T], id string) (bool, error) {
	var err error
	for range retry.Attempts(ctx) {
		var v *T
		if v, err = table.Get(ctx, "", id); err == nil {
			err = table.Delete(ctx, "", id, trigger.KeyOf(v).Revision)
		}
		if !errors.Is(err, tracker.ErrConflict) {
			break
		}
	}
	return err == nil, except(err, tracker.ErrNotFound)
}

// upsert reads a document, or starts with an empty one, and saves it if change returns true. change
// sets the next revision, and is called again after a conflict.
func upsert[T any](ctx context.Context, table trigger.Table[T], tenantID, id string, change func(*T) bool) (saved bool, err error) {
	for range retry.Attempts(ctx) {
		var v *T
		if v, err = table.Get(ctx, tenantID, id); errors.Is(err, tracker.ErrNotFound) {
			v = new(T)
		} else if err != nil {
			break
		}
		if !change(v) {
			return false, nil
		}
		if err = table.Save(ctx, v); !errors.Is(err, tracker.ErrConflict) {
			break
		}
	}
	return err == nil, err
}

// update is upsert for a document that must exist.
func update[T any](ctx context.Context, table trigger.Table[T], tenantID, id string, change func(*T) bool) (bool, error) {
	var missing error
	saved, err := upsert(ctx, table, tenantID, id, func(v *T) bool {
		if trigger.KeyOf(v).Revision == 0 {
			missing = tracker.ErrNotFound
		}
		return missing == nil && change(v)
	})
	return saved, cmp.Or(err, missing)
}

// Deprecated: Use Boards().Get.
func (m Methods) BoardGet(ctx context.Context, tenantID, id string) (*tracker.Board, error) {
	return get(ctx, m.store.Boards(), tenantID, id)
}

// Deprecated: Use Boards().List.
func (m Methods) BoardList(ctx context.Context, tenantID string) ([]tracker.Board, error) {
	return m.store.Boards().List(ctx, tenantID)
}

// Deprecated: Use Boards().Save.
func (m Methods) BoardSave(ctx context.Context, v *tracker.Board) error {
	return m.store.Boards().Save(ctx, v)
}

// Deprecated: Use Boards().Delete.
func (m Methods) BoardDelete(ctx context.Context, tenantID, id string, revision int64) error {
	return remove(ctx, m.store.Boards(), tenantID, id, revision)
}

// Deprecated: Use Bots().Get.
func (m Methods) BotGet(ctx context.Context, tenantID, id string) (*trigger.Bot, error) {
	return get(ctx, m.store.Bots(), tenantID, id)
}

// Deprecated: Use Bots().List.
func (m Methods) BotList(ctx context.Context, tenantID string) ([]trigger.Bot, error) {
	return m.store.Bots().List(ctx, tenantID)
}

// Deprecated: Use Bots().Save.
func (m Methods) BotSave(ctx context.Context, v *trigger.Bot) error {
	return m.store.Bots().Save(ctx, v)
}

// Deprecated: Use Bots().Delete.
func (m Methods) BotDelete(ctx context.Context, tenantID, id string, revision int64) error {
	return remove(ctx, m.store.Bots(), tenantID, id, revision)
}

// Deprecated: Use Hooks().Get.
func (m Methods) HookGet(ctx context.Context, tenantID, id string) (*trigger.Hook, error) {
	return get(ctx, m.store.Hooks(), tenantID, id)
}

// Deprecated: Use Hooks().List.
func (m Methods) HookList(ctx context.Context, tenantID string) ([]trigger.Hook, error) {
	return m.store.Hooks().List(ctx, tenantID)
}

// Deprecated: Use Hooks().Save.
func (m Methods) HookSave(ctx context.Context, v *trigger.Hook) error {
	return m.store.Hooks().Save(ctx, v)
}

// Deprecated: Use Hooks().Delete.
func (m Methods) HookDelete(ctx context.Context, tenantID, id string, revision int64) error {
	return remove(ctx, m.store.Hooks(), tenantID, id, revision)
}

// Deprecated: Use Subscriptions().Get.
func (m Methods) SubscriptionGet(ctx context.Context, tenantID, id string) (*trigger.Subscription, error) {
	return get(ctx, m.store.Subscriptions(), tenantID, id)
}

// Deprecated: Use Subscriptions().List.
func (m Methods) SubscriptionList(ctx context.Context, tenantID string) ([]trigger.Subscription, error) {
	return m.store.Subscriptions().List(ctx, tenantID)
}

// Deprecated: Use Subscriptions().Save.
func (m Methods) SubscriptionSave(ctx context.Context, v *trigger.Subscription) error {
	return m.store.Subscriptions().Save(ctx, v)
}

// Deprecated: Use Subscriptions().Delete.
func (m Methods) SubscriptionDelete(ctx context.Context, tenantID, id string, revision int64) error {
	return remove(ctx, m.store.Subscriptions(), tenantID, id, revision)
}

// Deprecated: Use Projections().Get.
func (m Methods) ProjectionGet(ctx context.Context, tenantID, id string) (*trigger.Projection, error) {
	return get(ctx, m.store.Projections(), tenantID, id)
}

// Deprecated: Use Projections().List.
func (m Methods) ProjectionList(ctx context.Context, tenantID string) ([]trigger.Projection, error) {
	return m.store.Projections().List(ctx, tenantID)
}

// Deprecated: Use Projections().Save.
func (m Methods) ProjectionSave(ctx context.Context, v *trigger.Projection) error {
	return m.store.Projections().Save(ctx, v)
}

// Deprecated: Use Projections().Delete.
func (m Methods) ProjectionDelete(ctx context.Context, tenantID, id string, revision int64) error {
	return remove(ctx, m.store.Projections(), tenantID, id, revision)
}

// Deprecated: Use Subscriptions().Page.
func (m Methods) SubscriptionPage(ctx context.Context, tenantID, afterID string, limit int) ([]trigger.Subscription, error) {
	return m.store.Subscriptions().Page(ctx, tenantID, afterID, limit)
}

// Deprecated: No trigger is behind any more, because each held launch has a row.
func (Methods) SubscriptionsBehind(context.Context, int) ([]trigger.SubscriptionKey, error) {
	return nil, nil
}

// Deprecated: Use Tenants().Get.
func (m Methods) TenantGet(ctx context.Context, id string) (*trigger.Tenant, error) {
	return m.store.Tenants().Get(ctx, "", id)
}

// Deprecated: Use Tenants().Save.
func (m Methods) TenantSave(ctx context.Context, t *trigger.Tenant) error {
	return m.store.Tenants().Save(ctx, t)
}

// Deprecated: Use Tenants().Delete.
func (m Methods) TenantRemove(ctx context.Context, id string, revision int64) error {
	return m.store.Tenants().Delete(ctx, "", id, revision)
}

// Deprecated: Use Tenants().Page.
func (m Methods) TenantIDs(ctx context.Context, afterID string, limit int) (ids []string, err error) {
	for len(ids) < limit {
		page, err := m.store.Tenants().Page(ctx, "", afterID, limit-len(ids))
		if err != nil || len(page) == 0 {
			return ids, err
		}
		for i := range page {
			afterID = page[i].ID
			if page[i].DeletingAt.IsZero() {
				ids = append(ids, afterID)
			}
		}
	}
	return ids, nil
}

// Deprecated: Use Tokens().Get.
func (m Methods) TokenGet(ctx context.Context, id string) (*trigger.Token, error) {
	return m.store.Tokens().Get(ctx, "", id)
}

// Deprecated: Use Tokens().Page.
func (m Methods) TokenList(ctx context.Context, afterID string, limit int) ([]trigger.Token, error) {
	return m.store.Tokens().Page(ctx, "", afterID, limit)
}

// Deprecated: Use Tokens().Save.
func (m Methods) TokenCreate(ctx context.Context, t *trigger.Token) error {
	t.Revision = 1
	return m.store.Tokens().Save(ctx, t)
}

// Deprecated: Use Tokens().Save.
func (m Methods) TokenRevoke(ctx context.Context, id string, at time.Time) error {
	_, err := update(ctx, m.store.Tokens(), "", id, func(t *trigger.Token) bool {
		t.Revision++
		t.RevokedAt = cmp.Or(t.RevokedAt, at)
		return true
	})
	return err
}

// Deprecated: Use trigger.ReadPauses.
func (m Methods) PauseList(ctx context.Context) ([]trigger.Pause, error) {
	return trigger.ReadPauses(ctx, m.store.Pauses(), m.store.Now())
}

// Deprecated: Use ops.DeadLetters.Pause.
func (m Methods) PauseSet(ctx context.Context, p trigger.Pause) error {
	_, err := upsert(ctx, m.store.Pauses(), "", trigger.KeyOf(&p).ID, func(have *trigger.Pause) bool {
		stays := have.Revision > 0 && have.Until.IsZero()
		p.Revision = have.Revision + 1
		*have = p
		return !stays
	})
	return err
}

// Deprecated: Use ops.DeadLetters.Resume.
func (m Methods) PauseClear(ctx context.Context, tenantID, botID string) (bool, error) {
	return removeAny(ctx, m.store.Pauses(), trigger.KeyOf(&trigger.Pause{TenantID: tenantID, BotID: botID}).ID)
}

// Deprecated: Use Audit().Save.
func (m Methods) AuditBegin(ctx context.Context, e trigger.AuditEntry) error {
	e.Revision = 1
	return m.store.Audit().Save(ctx, &e)
}

// Deprecated: Use Audit().Save.
func (m Methods) AuditComplete(ctx context.Context, tenantID, id string, end trigger.AuditEnd) error {
	_, err := update(ctx, m.store.Audit(), tenantID, id, func(e *trigger.AuditEntry) bool {
		e.Revision++
		e.AuditEnd = end
		return true
	})
	return err
}

// Deprecated: Use Audit().Page.
func (m Methods) AuditList(ctx context.Context, tenantID, afterID string, limit int) ([]trigger.AuditEntry, error) {
	return m.store.Audit().Page(ctx, tenantID, afterID, limit)
}

// Deprecated: Use Bulks().Get.
func (m Methods) BulkGet(ctx context.Context, tenantID, id string) (*trigger.Bulk, error) {
	return m.store.Bulks().Get(ctx, tenantID, id)
}

// Deprecated: Use Bulks().Save.
func (m Methods) BulkCreate(ctx context.Context, b *trigger.Bulk) error {
	b.Revision = 1
	return m.store.Bulks().Save(ctx, b)
}

// Deprecated: Use Bulks().Save.
func (m Methods) BulkAdvance(ctx context.Context, tenantID, id string, from, to, applied, refused int) (bool, error) {
	done, err := update(ctx, m.store.Bulks(), tenantID, id, func(b *trigger.Bulk) bool {
		due := b.Next == from
		b.Revision++
		b.Next = to
		b.Applied += applied
		b.Refused += refused
		return due
	})
	return done, except(err, tracker.ErrNotFound)
}

// Deprecated: Use Bulks().Save.
func (m Methods) BulkStop(ctx context.Context, tenantID, id string) error {
	_, err := update(ctx, m.store.Bulks(), tenantID, id, func(b *trigger.Bulk) bool {
		b.Revision++
		b.Stopped = true
		return true
	})
	return err
}

// Deprecated: Use Receipts().Get.
func (m Methods) DeliverySeen(ctx context.Context, tenantID, hookID, deliveryID string) (bool, error) {
	_, err := m.store.Receipts().Get(ctx, tenantID, hookID+"/"+deliveryID)
	return err == nil, except(err, tracker.ErrNotFound)
}

// Deprecated: Use Receipts().Save.
func (m Methods) DeliveryRecord(ctx context.Context, tenantID, hookID, deliveryID string, at time.Time) error {
	receipt := trigger.Receipt{TenantID: tenantID, ID: hookID + "/" + deliveryID, Revision: 1, At: at}
	return except(m.store.Receipts().Save(ctx, &receipt), tracker.ErrConflict)
}

// Deprecated: Use Receipts().Save.
func (m Methods) CreateKeyReserve(ctx context.Context, k trigger.CreateKey) (have *trigger.CreateKey, again bool, err error) {
	_, err = upsert(ctx, m.store.Receipts(), k.TenantID, k.ID, func(r *trigger.Receipt) bool {
		if r.Revision == 0 {
			*r = trigger.Receipt{TenantID: k.TenantID, ID: k.ID, Fingerprint: k.Fingerprint, ResourceID: k.ResourceID, At: k.CreatedAt}
		}
		r.Revision++
		have = &trigger.CreateKey{TenantID: r.TenantID, ID: r.ID, Fingerprint: r.Fingerprint, ResourceID: r.ResourceID, Uses: int(r.Revision), CreatedAt: r.At}
		return true
	})
	if err != nil {
		return nil, false, err
	}
	return have, have.Uses > 1, nil
}

// Deprecated: Use Receipts().Delete.
func (m Methods) CreateKeyRelease(ctx context.Context, k trigger.CreateKey) error {
	r, err := m.store.Receipts().Get(ctx, k.TenantID, k.ID)
	if err == nil && r.ResourceID == k.ResourceID {
		err = m.store.Receipts().Delete(ctx, k.TenantID, k.ID, 1)
	}
	return except(except(err, tracker.ErrNotFound), tracker.ErrConflict)
}

// Deprecated: Use Fleet().Get.
func (m Methods) FleetGet(ctx context.Context) (*trigger.Fleet, error) {
	return m.store.Fleet().Get(ctx, "", trigger.FleetID)
}

// Deprecated: Use Fleet().Save.
func (m Methods) FleetTake(ctx context.Context, by string, at, ifBefore time.Time) (bool, error) {
	return upsert(ctx, m.store.Fleet(), "", trigger.FleetID, func(f *trigger.Fleet) bool {
		due := !f.TakenAt.After(ifBefore)
		f.Revision++
		f.TakenAt = at
		f.TakenBy = by
		return due
	})
}

// Deprecated: Use Fleet().Save.
func (m Methods) FleetSave(ctx context.Context, next *trigger.Fleet) error {
	_, err := update(ctx, m.store.Fleet(), "", trigger.FleetID, func(f *trigger.Fleet) bool {
		f.Revision++
		f.CountedAt = next.CountedAt
		f.Numbers = next.Numbers
		return f.TakenAt.UnixMilli() == next.TakenAt.UnixMilli() && f.TakenBy == next.TakenBy
	})
	return except(err, tracker.ErrNotFound)
}

// Deprecated: Use Replicas().Save and List.
func (m Methods) ReplicaBeat(ctx context.Context, name string, now, since time.Time) (names []string, err error) {
	_, err = upsert(ctx, m.store.Replicas(), "", name, func(r *trigger.Replica) bool {
		r.Revision++
		r.Name = name
		r.At = now
		return true
	})
	if err != nil {
		return nil, err
	}
	all, err := m.store.Replicas().List(ctx, "")
	for i := range all {
		if !all[i].At.Before(since) {
			names = append(names, all[i].Name)
		}
	}
	return names, err
}

// Deprecated: Use Replicas().Delete.
func (m Methods) ReplicaLeave(ctx context.Context, name string) error {
	_, err := removeAny(ctx, m.store.Replicas(), name)
	return err
}
