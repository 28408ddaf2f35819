package enginetest

import (
	"bytes"
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/maintenance"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// askedStore counts what a janitor asks for.
type askedStore struct {
	*Faults
	asked int
}

func (r *askedStore) EventRefs(ctx context.Context, tenantID string, after, upTo int64, limit int) ([]trigger.EventRef, error) {
	r.asked++
	return r.Faults.EventRefs(ctx, tenantID, after, upTo, limit)
}

func (r *askedStore) EffectsOver(ctx context.Context, tenantID, afterID string, below int64, limit int) ([]trigger.EffectSeq, error) {
	r.asked++
	return r.Faults.EffectsOver(ctx, tenantID, afterID, below, limit)
}

// TestT6_TheJanitorLetsTenantsRest: a janitor does not ask again for tenants that have nothing to
// be removed soon, and removes what is due all the same.
func TestT6_TheJanitorLetsTenantsRest(t *testing.T) {
	b := Embedded(t)
	b.LogWithHoles(t, "xxx")
	b.Drain(t)
	b.rests(t, func() int { return len(b.Events(t)) })
}

// TestT6_TheJanitorLetsTenantsRestRows: likewise of rows whose events are gone.
func TestT6_TheJanitorLetsTenantsRestRows(t *testing.T) {
	b := Embedded(t)
	ctx := t.Context()
	b.LogWithHoles(t, "xxx")
	b.Drain(t)
	rows, err := b.Real.EffectClaim(ctx, b.ClaimParams(Lane, 3, time.Hour))
	require.NoError(t, err)
	require.Len(t, rows, 3)
	for _, row := range rows {
		require.True(t, b.Settle(t, b.Done(row)))
	}
	require.NoError(t, b.Real.EventRemoveMany(ctx, Tenant, []int64{1, 2, 3}))
	b.rests(t, func() int {
		kept, err := b.Real.EffectsOver(ctx, Tenant, "", SeqMax, 10)
		require.NoError(t, err)
		return len(kept)
	})
}

func (b *Bundle) rests(t *testing.T, left func() int) {
	t.Helper()
	r := &askedStore{Faults: b.Faults}
	j := b.Janitor()
	j.Log, j.Outbox = r, r
	clean := func() int {
		before := r.asked
		require.NoError(t, j.Clean(t.Context()))
		return r.asked - before
	}
	require.Equal(t, 2, clean(), "one look ahead")
	require.Zero(t, clean(), "nothing gets old enough so soon")
	b.Pass(23 * time.Hour)
	require.Zero(t, clean())
	b.Pass(2 * time.Hour)
	require.Equal(t, 2, clean(), "it is looked after daily")
	b.Pass(maintenance.EventRetentionDefault - 26*time.Hour)
	require.NotZero(t, clean(), "an hour before they are due")
	require.NotZero(t, clean(), "it is not let alone")
	require.Equal(t, 3, left())
	b.Pass(time.Hour + time.Minute)
	clean()
	require.Zero(t, left(), "they go when they are due")
}

// other makes a tenant with one event that fires a subscription of its own.
func (b *Bundle) other(t *testing.T, name string) {
	t.Helper()
	ctx := t.Context()
	require.NoError(t, b.Real.Subscriptions().Save(ctx, &trigger.Subscription{
		TenantID: name, ID: "s", Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{BotID: "bot1", If: trigger.Conditions{LabelsAll: []string{"bug"}}},
	}))
	_, err := b.Allocate(ctx, name, 1)
	require.NoError(t, err)
	e := b.LateEvent(1)
	e.TenantID = name
	require.NoError(t, b.Real.EventInsertMany(ctx, name, []trigger.Event{e}))
}

// onlyFor limits what goes wrong to one tenant.
type onlyFor struct {
	*Faults
	tenant string
	do     func() error
}

func (o onlyFor) SubscriptionRefs(ctx context.Context, tenantID string) ([]trigger.SubscriptionRef, error) {
	if tenantID == o.tenant {
		if err := o.do(); err != nil {
			return nil, err
		}
	}
	return o.Faults.SubscriptionRefs(ctx, tenantID)
}

// cursors waits until the tenants' cursors are at the end.
func (b *Bundle) cursors(t *testing.T, names ...string) {
	t.Helper()
	require.Eventually(t, func() bool {
		for _, name := range names {
			head, err := b.Real.HeadGet(t.Context(), name)
			if err != nil || head.Cursor != head.Seq {
				return false
			}
		}
		return true
	}, 20*time.Second, 5*time.Millisecond)
}

func TestT6_AFailingTenantBacksOffAlone(t *testing.T) {
	EmbeddedVirtual(t, func(t *testing.T, b *Bundle) {
		ctx := t.Context()
		for i := range 4 {
			b.other(t, fmt.Sprint("t", i))
		}
		tries := make(chan struct{}, 1000)
		b.Tail.Config = onlyFor{b.Faults, "t1", func() error { tries <- struct{}{}; return ErrCut }}
		b.Tail.Parallel, b.Tail.Poll = 1, 10*time.Millisecond
		require.NoError(t, b.Tail.Start(ctx))
		b.cursors(t, "t0", "t2", "t3")
		<-tries
		head, err := b.Real.HeadGet(ctx, "t1")
		require.NoError(t, err)
		require.Zero(t, head.Cursor)
		require.Eventually(t, func() bool {
			dirty, err := b.Real.HeadsDirty(ctx, b.Real.Now(), 10)
			return err == nil && len(dirty) == 0
		}, 20*time.Second, 5*time.Millisecond, "it backs off")
		b.Tail.Stop()
	})
}

func TestT6_APanicStaysWithItsTenant(t *testing.T) {
	b := Embedded(t)
	ctx := t.Context()
	var log bytes.Buffer
	b.Tail = b.newTail(&log)
	b.other(t, "t0")
	b.other(t, "t1")
	b.Tail.Config = onlyFor{b.Faults, "t0", func() error { panic("boom") }}
	for range 6 {
		b.Tail.Serve(ctx, "t0")
	}
	b.Tail.Serve(ctx, "t1")
	head, err := b.Real.HeadGet(ctx, "t1")
	require.NoError(t, err)
	require.EqualValues(t, 1, head.Cursor)
	require.Contains(t, log.String(), `"tenant":"t0"`)
	dirty, err := b.Real.HeadsDirty(ctx, b.Real.Now(), 10)
	require.NoError(t, err)
	require.Empty(t, dirty, "the tenant backs off")
}

func TestT6_PreferredReplicaFirstOthersStepIn(t *testing.T) {
	EmbeddedVirtual(t, func(t *testing.T, b *Bundle) {
		ctx := t.Context()
		b.other(t, "mine")
		b.other(t, "theirs")
		b.Tail.Prefers = func(tn string) bool { return tn == "mine" }
		b.Tail.Poll = 5 * time.Millisecond
		require.NoError(t, b.Tail.Start(ctx))
		b.cursors(t, "mine")
		head, err := b.Real.HeadGet(ctx, "theirs")
		require.NoError(t, err)
		require.Zero(t, head.Cursor, "it is left to the preferred replica")
		b.Pass(3 * time.Second) // nobody came: this replica steps in
		b.cursors(t, "theirs")
		// An emit in this process is drained here at once, whoever is preferred.
		_, err = b.Allocate(ctx, "theirs", 1)
		require.NoError(t, err)
		e := b.LateEvent(2)
		e.TenantID = "theirs"
		require.NoError(t, b.Real.EventInsertMany(ctx, "theirs", []trigger.Event{e}))
		b.Tail.Wake("theirs")
		b.cursors(t, "theirs")
		b.Tail.Stop()
	})
}

// Bots that have nothing to do cost no writes, whether they fetch their launches or not.
func TestT6_IdleBotsCostNothing(t *testing.T) {
	for _, kind := range []trigger.BotKind{trigger.BotHTTP, trigger.BotPull} {
		t.Run(string(kind), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				store := &Faults{Store: boardmem.New()}
				r := NewReplica(store, "r1", AcceptsAll)
				r.ReportingBot(t, "bot", func(s *trigger.BotSpec) { *s = trigger.BotSpec{Kind: kind} })
				r.Subscribe(t, Tenant, "s1", "bot", "bug")
				r.StartAll(t)
				r.CreateCard(t, Tenant, "c1", "bug")
				Pass(time.Minute)
				if kind == trigger.BotPull {
					require.Len(t, r.Fetch(t, "one", "f"), 1)
					require.NoError(t, r.claimed(t, 0, "f", trigger.RunSucceeded))
				}
				Pass(5 * time.Minute)
				var writes []string
				store.SetHook(func(op string) { writes = append(writes, op) })
				Pass(time.Hour)
				store.SetHook(nil)
				require.Empty(t, writes)
			})
		})
	}
}
