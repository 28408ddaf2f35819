package storetest

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (b *suite) TestEffectList_Filters(t *testing.T) {
	at := b.store.Now().Add(-time.Hour)
	row := func(n int, state trigger.State, sub, bot string, reason trigger.Reason, updated time.Time) {
		b.in(t, n, state, func(e *trigger.Effect) {
			e.SubscriptionID, e.BotID, e.Reason, e.UpdatedAt = sub, bot, reason, updated
		})
	}
	row(1, trigger.StateFailed, "s1", "b1", trigger.ReasonExhausted, at)
	row(2, trigger.StateFailed, "s1", "b2", trigger.ReasonPermanent, at.Add(time.Minute))
	row(3, trigger.StateFailed, "s2", "b1", trigger.ReasonExhausted, at.Add(2*time.Minute))
	row(4, trigger.StateHeld, "s2", "b1", "", at.Add(3*time.Minute))
	row(5, trigger.StatePending, "s1", "b1", "", at.Add(4*time.Minute))
	for name, c := range map[string]struct {
		f    trigger.EffectFilter
		want []int64
	}{
		"none":         {trigger.EffectFilter{}, []int64{1, 2, 3, 4, 5}},
		"state":        {trigger.EffectFilter{State: trigger.StateFailed}, []int64{1, 2, 3}},
		"subscription": {trigger.EffectFilter{State: trigger.StateFailed, SubscriptionID: "s1"}, []int64{1, 2}},
		"bot":          {trigger.EffectFilter{State: trigger.StateFailed, BotID: "b1"}, []int64{1, 3}},
		"reason":       {trigger.EffectFilter{State: trigger.StateFailed, Reason: trigger.ReasonExhausted}, []int64{1, 3}},
		"before":       {trigger.EffectFilter{State: trigger.StateFailed, UpdatedBefore: at.Add(2 * time.Minute)}, []int64{1, 2}},
		"from":         {trigger.EffectFilter{State: trigger.StateFailed, UpdatedFrom: at.Add(2 * time.Minute)}, []int64{3}},
		"all": {trigger.EffectFilter{
			State: trigger.StateFailed, SubscriptionID: "s2", BotID: "b1", Reason: trigger.ReasonExhausted,
			UpdatedFrom: at.Add(time.Minute), UpdatedBefore: at.Add(time.Hour),
		}, []int64{3}},
		"nothing": {trigger.EffectFilter{State: trigger.StateFailed, BotID: "b9"}, nil},
	} {
		rows, err := b.store.EffectList(t.Context(), trigger.EffectQuery{TenantID: tenant, EffectFilter: c.f, Limit: 10})
		require.NoError(t, err)
		var got []int64
		for i := range rows {
			got = append(got, rows[i].EventSeq)
			require.True(t, c.f.Accepts(&rows[i]), "%s: the one filter is the other", name)
		}
		require.Equal(t, c.want, got, name)
	}
}

// TestEffectList_ByCard: newest first, several rows of an event too, of no
// other card and tenant, each untouched one once.
func (b *suite) TestEffectList_ByCard(t *testing.T) {
	ctx := t.Context()
	now := b.store.Now()
	row := func(tenantID, card, sub string, seq int64) trigger.Effect {
		return trigger.Effect{
			ID: trigger.EffectID(trigger.EventID(tenantID, seq), sub), TenantID: tenantID, Kind: trigger.KindLaunch, Lane: "bot:b", State: trigger.StatePending,
			NotBefore: now, SubscriptionID: sub, BotID: "b", EventSeq: seq, CardID: card, CreatedAt: now, UpdatedAt: now, Rendered: "body",
		}
	}
	var want []string
	for seq := int64(1); seq <= 9; seq++ {
		for _, sub := range []string{"s1", "s2", "s3"} {
			r := row(tenant, "c1", sub, seq*400) // beyond the first span
			want = append(want, r.ID)
			b.materialize(t, r, row(tenant, "c2", sub, seq*400+1))
		}
	}
	slices.Reverse(want)
	_, err := b.store.EffectMaterialize(ctx, "other", []trigger.Effect{row("other", "c1", "s1", 5)})
	require.NoError(t, err)
	var got []string
	before := ""
	for page := 0; ; page++ {
		rows, err := b.store.EffectList(ctx, trigger.EffectQuery{TenantID: tenant, CardIDs: []string{"c1"}, Newest: true, AfterID: before, Limit: 4})
		require.NoError(t, err)
		for i := range rows {
			require.Empty(t, rows[i].Rendered, "no bodies")
			got = append(got, rows[i].ID)
			before = rows[i].ID
		}
		if page == 1 { // new ones come before the page
			newer := row(tenant, "c1", "s9", 9*400)
			b.materialize(t, newer)
			b.settleFirst(t)
		}
		if len(rows) < 4 {
			break
		}
		require.Less(t, page, 20)
	}
	require.Equal(t, want, got)
	rows, err := b.store.EffectList(ctx, trigger.EffectQuery{TenantID: tenant, CardIDs: []string{"nobody"}, Newest: true, Limit: 4})
	require.NoError(t, err)
	require.Empty(t, rows)
}

// settleFirst settles some row.
func (b *suite) settleFirst(t *testing.T) {
	t.Helper()
	require.True(t, b.settle(t, b.done(b.claimOne(t, "bot:b", time.Minute))))
}

func (b *suite) TestEffectList_ByEveryField(t *testing.T) {
	ctx := t.Context()
	now := b.store.Now()
	var all []trigger.Effect
	for i, state := range trigger.States() {
		for j, reason := range []trigger.Reason{"", trigger.ReasonPermanent, trigger.ReasonPoison} {
			row := inState(len(all)+1, state, now.Add(time.Duration(len(all))*time.Second))
			row.Reason = reason
			row.SubscriptionID, row.BotID = fmt.Sprint("s", i%2), fmt.Sprint("bot", j%2)
			all = append(all, row)
		}
	}
	b.materialize(t, all...)
	foreign := inState(1, trigger.StateFailed, now)
	foreign.ID, foreign.TenantID = "acm/"+foreign.ID, "acm"
	_, err := b.store.EffectMaterialize(ctx, "acm", []trigger.Effect{foreign})
	require.NoError(t, err)

	mid := now.Add(10 * time.Second)
	filters := []trigger.EffectFilter{
		{},
		{State: "unheard-of"},
		{State: trigger.StateFailed, SubscriptionID: "s1", BotID: "bot1", Reason: trigger.ReasonPermanent, UpdatedFrom: now, UpdatedBefore: now.Add(time.Hour)},
	}
	fields := []trigger.EffectFilter{
		{SubscriptionID: "s1"},
		{BotID: "bot1"},
		{Reason: trigger.ReasonPoison},
		{UpdatedBefore: mid},
		{UpdatedFrom: mid},
		{UpdatedFrom: now.Add(5 * time.Second), UpdatedBefore: mid},
		{SubscriptionID: "nobody"},
	}
	for _, state := range trigger.States() {
		filters = append(filters, trigger.EffectFilter{State: state})
		for _, f := range fields {
			f.State = state
			filters = append(filters, f)
		}
	}
	for _, f := range filters {
		var want []string
		for i := range all {
			if f.Accepts(&all[i]) {
				want = append(want, all[i].ID)
			}
		}
		for _, newest := range []bool{false, true} {
			var got []string
			for q := (trigger.EffectQuery{TenantID: tenant, EffectFilter: f, Newest: newest, Limit: 2}); ; {
				page, err := b.store.EffectList(ctx, q)
				require.NoError(t, err)
				if len(page) == 0 {
					break
				}
				require.LessOrEqual(t, len(page), 2)
				for _, row := range page {
					got = append(got, row.ID)
				}
				q.AfterID = got[len(got)-1]
			}
			require.Equal(t, want, got, "%+v, newest: %t", f, newest)
			slices.Reverse(want)
		}
	}
	// Each field of its own makes a difference.
	for _, f := range fields[:6] {
		n := 0
		for i := range all {
			if f.Accepts(&all[i]) {
				n++
			}
		}
		require.NotZero(t, n)
		require.Less(t, n, len(all))
	}
}

func (b *suite) TestEffectList_BySubscription(t *testing.T) {
	ctx := t.Context()
	seqs := []int{1, 2, 900, 5000, 9000, 9999, 10_000}
	for _, n := range seqs {
		b.materialize(t, inState(n, []trigger.State{trigger.StateDone, trigger.StateFailed, trigger.StatePending}[n%3], b.store.Now()))
	}
	other := effect(9998, lane, b.store.Now())
	other.ID, other.SubscriptionID = trigger.EffectID(trigger.EventID(tenant, 9998), "s2"), "s2"
	b.materialize(t, other)
	slices.Reverse(seqs)
	list := func(tenantID string, before int64, limit int) []trigger.Effect {
		rows, err := b.store.EffectList(ctx, trigger.EffectQuery{
			TenantID: tenantID, EffectFilter: trigger.EffectFilter{SubscriptionID: "s1"}, Newest: true, AfterID: trigger.EventID(tenantID, before), Limit: limit,
		})
		require.NoError(t, err)
		return rows
	}
	for _, before := range []int64{1, 2, 901, 9000, 10_001, 1 << 40} {
		for _, limit := range []int{1, 3, 100} {
			var want []string
			have := []string(nil)
			for _, n := range seqs {
				if int64(n) < before && len(want) < limit {
					want = append(want, effect(n, lane, startedAt).ID)
				}
			}
			for _, row := range list(tenant, before, limit) {
				have = append(have, row.ID)
			}
			require.Equal(t, want, have, "before %d, %d", before, limit)
		}
	}
	require.Empty(t, list("other", 1<<40, 10))
}

func (b *suite) TestEffectList_PagesSeeEachRowOnce(t *testing.T) {
	ctx := t.Context()
	var want []string
	for i := range 25 {
		row := effect(i+1, lane, b.store.Now())
		b.materialize(t, row)
		want = append(want, row.ID)
	}
	var got []string
	after := ""
	for {
		page, err := b.store.EffectList(ctx, trigger.EffectQuery{TenantID: tenant, EffectFilter: trigger.EffectFilter{State: trigger.StatePending}, AfterID: after, Limit: 7})
		require.NoError(t, err)
		if len(page) == 0 {
			break
		}
		for _, row := range page {
			got = append(got, row.ID)
		}
		after = got[len(got)-1]
	}
	require.Equal(t, want, got)
	none, err := b.store.EffectList(ctx, trigger.EffectQuery{TenantID: tenant, EffectFilter: trigger.EffectFilter{State: trigger.StateDone}, Limit: 7})
	require.NoError(t, err)
	require.Empty(t, none)
	none, err = b.store.EffectList(ctx, trigger.EffectQuery{TenantID: "acm", Limit: 7})
	require.NoError(t, err)
	require.Empty(t, none)
}

func (b *suite) TestEffectList_ByIDs(t *testing.T) {
	now := b.store.Now()
	failed := b.in(t, 3, trigger.StateFailed, func(e *trigger.Effect) { e.AnnounceAt = now })
	done := b.in(t, 1, trigger.StateDone)
	b.in(t, 2, trigger.StateDone)
	ids := []string{failed.ID, done.ID, "absent"}
	rows, err := b.store.EffectList(t.Context(), trigger.EffectQuery{TenantID: tenant, IDs: ids, Fields: []string{"state", "announce_at"}})
	require.NoError(t, err)
	require.Len(t, rows, 2)
	for i, want := range []trigger.Effect{done, failed} {
		got := rows[i]
		require.Equal(t, []any{want.ID, want.State, want.AnnounceAt}, []any{got.ID, got.State, got.AnnounceAt})
	}
	for _, q := range []trigger.EffectQuery{{TenantID: "other", IDs: ids}, {TenantID: tenant, IDs: []string{}}} {
		rows, err = b.store.EffectList(t.Context(), q)
		require.NoError(t, err)
		require.Empty(t, rows)
	}
}

// A query that an index can't serve would read all rows of a tenant.
func (b *suite) TestEffectList_RefusesWhatNoIndexFinds(t *testing.T) {
	now := b.store.Now()
	for _, q := range []trigger.EffectQuery{
		{EffectFilter: trigger.EffectFilter{BotID: "bot1"}},
		{EffectFilter: trigger.EffectFilter{Reason: trigger.ReasonPoison}},
		{EffectFilter: trigger.EffectFilter{UpdatedFrom: now}},
		{EffectFilter: trigger.EffectFilter{UpdatedBefore: now}},
		{HeldForPause: true},
		{EffectFilter: trigger.EffectFilter{SubscriptionID: "s1", BotID: "bot1"}},
		{IDs: []string{"x"}, AfterID: "a"},
	} {
		q.TenantID, q.Limit = tenant, 10
		_, err := b.store.EffectList(t.Context(), q)
		require.ErrorContains(t, err, "no index finds rows by", "%+v", q)
	}
	_, err := b.store.EffectList(t.Context(), trigger.EffectQuery{TenantID: tenant})
	require.ErrorContains(t, err, "needs a limit")
}

func (b *suite) TestListsHoldNoBodies(t *testing.T) {
	row := effect(1, lane, b.store.Now())
	row.Plan, row.Rendered = &trigger.LaunchPlan{Body: "large"}, "large"
	b.materialize(t, row)
	byEvent, err := b.store.EffectList(t.Context(), trigger.EffectQuery{TenantID: tenant, EventID: trigger.EventID(tenant, 1)})
	require.NoError(t, err)
	for _, rows := range [][]trigger.Effect{b.rows(t), byEvent} {
		require.Len(t, rows, 1)
		require.Nil(t, rows[0].Plan)
		require.Empty(t, rows[0].Rendered)
	}
	require.Equal(t, "large", b.row(t, row.ID).Plan.Body)
}

// TestPagesOfRowsHoldNoSnapshots: a page of rows has only the titles of the cards that their
// events saw: a filter may go through thousands of rows.
func (b *suite) TestPagesOfRowsHoldNoSnapshots(t *testing.T) {
	ctx := t.Context()
	row := effect(1, lane, b.store.Now())
	row.CardID = "c1"
	row.Event = trigger.Event{TenantID: tenant, Seq: 1, BoardEvent: tracker.BoardEvent{
		Kind: tracker.KindMoved, CardID: "c1", Before: &tracker.Snapshot{Title: "old"}, After: &tracker.Snapshot{Title: "new", DisplayName: "NW-1", Labels: []string{"bug"}, Rev: 2},
	}}
	b.materialize(t, row)
	for _, state := range []trigger.State{"", trigger.StatePending, trigger.StateDiscarded} {
		if state == trigger.StateDiscarded { // read by an index
			_, err := trigger.Decide(ctx, b.store, trigger.Decision{TenantID: tenant, EffectID: row.ID, ID: "d1", Action: trigger.ActionDiscard, By: "ann", At: b.store.Now()})
			require.NoError(t, err)
		}
		page, err := b.store.EffectList(ctx, trigger.EffectQuery{TenantID: tenant, EffectFilter: trigger.EffectFilter{State: state}, Limit: 10})
		require.NoError(t, err)
		ofCard, err := b.store.EffectList(ctx, trigger.EffectQuery{TenantID: tenant, CardIDs: []string{"c1"}, Limit: 10})
		require.NoError(t, err)
		fields, err := b.store.EffectList(ctx, trigger.EffectQuery{TenantID: tenant, CardIDs: []string{"c1"}, Limit: 10, Fields: []string{"event.kind", "event.after.title", "event.after.display_name"}})
		require.NoError(t, err)
		for _, rows := range [][]trigger.Effect{page, ofCard, fields} {
			require.Len(t, rows, 1, state)
			require.Equal(t, tracker.KindMoved, rows[0].Event.Kind)
			require.Nil(t, rows[0].Event.Before)
			require.Equal(t, &tracker.Snapshot{Title: "new", DisplayName: "NW-1"}, rows[0].Event.After, "only what lists call the card")
		}
	}
	got := b.row(t, row.ID)
	require.Equal(t, "old", got.Event.Before.Title)
	require.Equal(t, "new", got.Event.After.Title, "the row keeps them")
}

func (b *suite) TestTenantsParked(t *testing.T) {
	ctx, now := t.Context(), b.store.Now()
	for i, of := range []struct {
		tenant string
		state  trigger.State
	}{
		{"t5", trigger.StateHeld},
		{"t1", trigger.StateFailed},
		{"t1", trigger.StateFailed},
		{"t2", trigger.StateDone},
		{"t3", trigger.StateReconcile},
		{"t4", trigger.StatePending},
		{"t4", trigger.StateDiscarded},
		{"t4", trigger.StateClaimed},
	} {
		row := inState(i+1, of.state, now)
		row.TenantID, row.ID = of.tenant, trigger.EffectID(trigger.EventID(of.tenant, row.EventSeq), "s1")
		_, err := b.store.EffectMaterialize(ctx, of.tenant, []trigger.Effect{row})
		require.NoError(t, err)
	}
	for limit, want := range map[int][]string{10: {"t1", "t3", "t5"}, 2: {"t1", "t3"}} {
		got, err := b.store.TenantsParked(ctx, limit)
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
}
