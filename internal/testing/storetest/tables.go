package storetest

import (
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// TestTables runs the contract of a table on each of them, with documents that have all
// fields which the store's own code looks at.
func (b *suite) TestTables(t *testing.T) {
	s, now := b.store, b.store.Now()
	checkTable(t, s.Boards(), func(tenantID, id string, rev int64) *tracker.Board {
		return &tracker.Board{TenantID: tenantID, ID: id, Revision: rev, UpdatedAt: now}
	})
	checkTable(t, s.Bots(), func(tenantID, id string, rev int64) *trigger.Bot {
		return &trigger.Bot{TenantID: tenantID, ID: id, Revision: rev, UpdatedAt: now}
	})
	checkTable(t, s.Hooks(), func(tenantID, id string, rev int64) *trigger.Hook {
		return &trigger.Hook{TenantID: tenantID, ID: id, Revision: rev, UpdatedAt: now}
	})
	checkTable(t, s.Subscriptions(), func(tenantID, id string, rev int64) *trigger.Subscription {
		return &trigger.Subscription{TenantID: tenantID, ID: id, Revision: rev, UpdatedAt: now}
	})
	checkTable(t, s.Projections(), func(tenantID, id string, rev int64) *trigger.Projection {
		return &trigger.Projection{TenantID: tenantID, ID: id, Revision: rev, UpdatedAt: now}
	})
	checkTable(t, s.Audit(), func(tenantID, id string, rev int64) *trigger.AuditEntry {
		return &trigger.AuditEntry{
			TenantID: tenantID, ID: id, Revision: rev, At: now, TokenName: "mona", Role: trigger.RoleEditor, Operation: "replay-effect",
			AuditEnd: trigger.AuditEnd{
				Outcome: trigger.AuditDone, Status: 200, EndedAt: now.Add(time.Second), Truncated: true,
				Changes: []trigger.Change{{Kind: "card", ID: "c1", Before: `{"$a.b":9007199254740993}`, After: `{}`}, {Kind: "card", ID: "c2"}},
			},
		}
	})
	items := []trigger.BulkItem{{ID: "acme/000000000001|s1", UpdatedAt: now}, {ID: "acme/000000000002|s1", UpdatedAt: now.Add(time.Second)}}
	digest := trigger.BulkDigest(trigger.ActionReplay, items)
	checkTable(t, s.Bulks(), func(tenantID, id string, rev int64) *trigger.Bulk {
		return &trigger.Bulk{
			TenantID: tenantID, ID: id, Revision: rev, Action: trigger.ActionReplay, By: "mona", Note: "why", Digest: digest, Count: 2,
			Filter: trigger.EffectFilter{State: trigger.StateFailed, UpdatedBefore: now}, Next: 2, Applied: 1, Refused: 1, Stopped: true, CreatedAt: now,
			Only: trigger.Selection{Corrected: true}, Tenants: 2, Corrected: 1, Held: 1, PartHeld: 1, PartRefused: 1,
		}
	})
	checkTable(t, s.BulkRows(), func(tenantID, id string, rev int64) *trigger.BulkRows {
		return &trigger.BulkRows{TenantID: tenantID, ID: id, Revision: rev, Items: items, CreatedAt: now}
	})
	rows, err := s.BulkRows().Get(t.Context(), tenant, "a")
	require.NoError(t, err)
	require.Equal(t, digest, trigger.BulkDigest(trigger.ActionReplay, rows.Items), "the digest holds for what was stored")
	checkTable(t, s.Receipts(), func(tenantID, id string, rev int64) *trigger.Receipt {
		return &trigger.Receipt{TenantID: tenantID, ID: id, Revision: rev, Fingerprint: "f", ResourceID: "r", At: now}
	})
	checkTable(t, s.Instances(), func(tenantID, id string, rev int64) *trigger.Instance {
		return &trigger.Instance{TenantID: tenantID, BotID: "b", Name: id, Keeps: []string{"c"}, Revision: rev, At: now}
	})
	checkTable(t, s.HookStates(), func(tenantID, id string, rev int64) *trigger.HookState {
		return &trigger.HookState{
			TenantID: tenantID, ID: id, Revision: rev, At: now,
			Follow: &trigger.HookFollow{By: "r", Until: now}, Quota: &trigger.HookQuota{NotBefore: now, Pause: time.Minute, WriteAt: now, CreateAt: now},
			Deliveries: []trigger.HookDelivery{{At: now, ID: "d", Event: "issues.labeled", Repository: "octo/hello", Status: "refused", Why: "w"}},
		}
	})
	checkTable(t, s.Usage(), func(tenantID, id string, rev int64) *trigger.Usage {
		return &trigger.Usage{TenantID: tenantID, Day: id, Launches: 7, Revision: rev, At: now}
	})
	checkTable(t, s.Tenants(), func(tenantID, id string, rev int64) *trigger.Tenant {
		return &trigger.Tenant{
			ID: tenantID + id, Name: "same", Revision: rev, UpdatedAt: now, LaunchesPerDay: 9, DeletingAt: now, ReapUntil: now,
			MemberLimits: trigger.MemberLimits{Triggers: trigger.LimitOf(50), Bots: trigger.Unlimited, RunsPerMonth: trigger.LimitOf(0)},
		}
	})
	checkTable(t, s.Tokens(), func(tenantID, id string, rev int64) *trigger.Token {
		return &trigger.Token{ID: tenantID + id, Hash: tenantID + id, Name: "same", Role: trigger.RoleBot, TenantID: tenant, BotID: "b", Revision: rev, CreatedAt: now, Invitation: rev == 1}
	})
	checkTable(t, s.Pauses(), func(tenantID, id string, rev int64) *trigger.Pause {
		return &trigger.Pause{TenantID: tenantID, BotID: id, By: "mona", Note: "why", At: now, Revision: rev}
	})
	checkTable(t, s.Replicas(), func(tenantID, id string, rev int64) *trigger.Replica {
		return &trigger.Replica{Name: tenantID + id, Revision: rev, At: now}
	})
}

// TestTables_OneOfConcurrentSaves: of concurrent saves with one revision, one succeeds.
func (b *suite) TestTables_OneOfConcurrentSaves(t *testing.T) {
	receipts := b.store.Receipts()
	for rev := range int64(3) {
		var saves sync.WaitGroup
		var saved atomic.Int32
		for i := range 8 {
			saves.Go(func() {
				err := receipts.Save(t.Context(), &trigger.Receipt{TenantID: tenant, ID: "r", Revision: rev + 1, Fingerprint: strconv.Itoa(i), At: b.store.Now()})
				if err == nil {
					saved.Add(1)
				} else {
					assert.ErrorIs(t, err, tracker.ErrConflict)
				}
			})
		}
		saves.Wait()
		require.EqualValues(t, 1, saved.Load(), "revision %d", rev+1)
	}
}

// checkTable runs the contract of trigger.Table. create returns a document; its id
// contains the tenant if the table belongs to the installation.
func checkTable[T any](t *testing.T, table trigger.Table[T], create func(tenantID, id string, rev int64) *T) {
	t.Helper()
	ctx := t.Context()
	first, foreign, second := create(tenant, "a", 1), create("other", "a", 1), create(tenant, "b", 1)
	k, other := trigger.KeyOf(first), trigger.KeyOf(foreign)
	get := func(k trigger.Key) error { _, err := table.Get(ctx, k.TenantID, k.ID); return err }

	require.ErrorIs(t, get(k), tracker.ErrNotFound, "%T", first)
	requireConflict(t, table.Save(ctx, create(tenant, "a", 2)))
	require.NoError(t, table.Save(ctx, first))
	requireConflict(t, table.Save(ctx, first))
	require.NoError(t, table.Save(ctx, foreign), "%T of another tenant", first)
	requireConflict(t, table.Save(ctx, create(tenant, "a", 3)))
	changed := create(tenant, "a", 2)
	require.NoError(t, table.Save(ctx, changed))
	requireConflict(t, table.Save(ctx, changed))
	got, err := table.Get(ctx, k.TenantID, k.ID)
	require.NoError(t, err)
	require.Equal(t, changed, got)

	require.NoError(t, table.Save(ctx, second))
	want := []T{*changed, *second}
	if other.TenantID == k.TenantID {
		want = append(want, *foreign)
	}
	page, err := table.Page(ctx, k.TenantID, "", 10)
	require.NoError(t, err)
	require.Equal(t, want, page, "by id")
	page, err = table.Page(ctx, k.TenantID, k.ID, 1)
	require.NoError(t, err)
	require.Equal(t, want[1:2], page)
	list, err := table.List(ctx, k.TenantID)
	require.NoError(t, err)
	require.Equal(t, want, list, "by id")

	requireConflict(t, table.Delete(ctx, k.TenantID, k.ID, 1))
	require.NoError(t, get(k))
	require.NoError(t, table.Delete(ctx, k.TenantID, k.ID, 2))
	require.ErrorIs(t, get(k), tracker.ErrNotFound)
	require.ErrorIs(t, table.Delete(ctx, k.TenantID, k.ID, 2), tracker.ErrNotFound)
	require.NoError(t, get(other), "another tenant's stays: %T", first)
	require.NoError(t, table.Save(ctx, create(tenant, "a", 1)), "the id can be used again: %T", first)
	if trigger.PlaceOf[T]("a~1") == "a" {
		checkNames(t, table, create)
	}
}

// checkNames checks that a name has one document, and that a later one of that name is not
// taken for an earlier one.
func checkNames[T any](t *testing.T, table trigger.Table[T], create func(tenantID, id string, rev int64) *T) {
	t.Helper()
	ctx := t.Context()
	first, second := create(tenant, "ship~aaaaaa", 1), create(tenant, "ship~bbbbbb", 1)
	require.NoError(t, table.Save(ctx, first))
	requireConflict(t, table.Save(ctx, second))
	for _, id := range []string{"ship", "ship~aaaaaa"} {
		got, err := table.Get(ctx, tenant, id)
		require.NoError(t, err)
		require.Equal(t, first, got)
	}
	_, err := table.Get(ctx, tenant, "ship~bbbbbb")
	require.ErrorIs(t, err, tracker.ErrNotFound)
	require.ErrorIs(t, table.Delete(ctx, tenant, "ship~bbbbbb", 1), tracker.ErrNotFound)
	page, err := table.Page(ctx, tenant, "ship~aaaaaa", 1)
	require.NoError(t, err)
	require.Empty(t, page, "a page begins after the name")

	require.NoError(t, table.Delete(ctx, tenant, "ship~aaaaaa", 1))
	require.NoError(t, table.Save(ctx, second))
	_, err = table.Get(ctx, tenant, "ship~aaaaaa")
	require.ErrorIs(t, err, tracker.ErrNotFound)
	requireConflict(t, table.Save(ctx, create(tenant, "ship~aaaaaa", 2)))
	got, err := table.Get(ctx, tenant, "ship")
	require.NoError(t, err)
	require.Equal(t, second, got)
	require.NoError(t, table.Delete(ctx, tenant, "ship", 1))
}
