package storetest

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (b *suite) TestProjections_RevisionsAndNames(t *testing.T) {
	ctx := t.Context()
	p := &trigger.Projection{
		TenantID: tenant, ID: "p1", Revision: 1, ProjectionSpec: trigger.ProjectionSpec{
			FromBoardID: "b1", ToBoardID: "b2", Columns: map[string]string{"open": "next", "a.b$c": "done"},
		}, ActiveFromSeq: 7,
		UpdatedAt: b.store.Now(),
	}
	require.NoError(t, b.store.Projections().Save(ctx, p))
	requireConflict(t, b.store.Projections().Save(ctx, p))
	foreign := *p
	foreign.TenantID = "other"
	require.NoError(t, b.store.Projections().Save(ctx, &foreign), "another tenant's is another")
	got, err := b.store.Projections().Get(ctx, tenant, "p1")
	require.NoError(t, err)
	require.Equal(t, p, got)
	next := *p
	next.Revision, next.Disabled, next.Columns = 2, true, map[string]string{"open": "next"}
	skipped := next
	skipped.Revision = 3
	requireConflict(t, b.store.Projections().Save(ctx, &skipped))
	require.NoError(t, b.store.Projections().Save(ctx, &next))
	requireConflict(t, b.store.Projections().Save(ctx, &next))
	second := *p
	second.ID = "p0"
	require.NoError(t, b.store.Projections().Save(ctx, &second))
	list, err := b.store.Projections().List(ctx, tenant)
	require.NoError(t, err)
	require.Equal(t, []trigger.Projection{second, next}, list, "by name")
	_, err = b.store.Projections().Get(ctx, "other", "p0")
	require.ErrorIs(t, err, tracker.ErrNotFound)
	_, err = b.store.Projections().Get(ctx, tenant, "nobody")
	require.ErrorIs(t, err, tracker.ErrNotFound)
}

func (b *suite) TestConfig_RevisionsAndNames(t *testing.T) {
	ctx := t.Context()
	now := b.store.Now()
	require.NoError(t, b.store.Tenants().Save(ctx, &trigger.Tenant{ID: tenant, Name: "Acme", Revision: 1, UpdatedAt: now}))
	require.ErrorIs(t, b.store.Tenants().Save(ctx, &trigger.Tenant{ID: tenant, Revision: 1}), tracker.ErrConflict)
	got, err := b.store.Tenants().Get(ctx, "", tenant)
	require.NoError(t, err)
	require.Equal(t, &trigger.Tenant{ID: tenant, Name: "Acme", Revision: 1, UpdatedAt: now}, got)
	_, err = b.store.Tenants().Get(ctx, "", "nobody")
	require.ErrorIs(t, err, tracker.ErrNotFound)

	board := &tracker.Board{TenantID: tenant, ID: "b1", BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "open", Name: "Open"}, {ID: "done", Name: "Done", Terminal: true}}}, Revision: 1, UpdatedAt: now}
	require.NoError(t, b.store.Boards().Save(ctx, board))
	gotBoard, err := b.store.Boards().Get(ctx, tenant, "b1")
	require.NoError(t, err)
	require.Equal(t, board, gotBoard)
	require.NoError(t, b.store.Boards().Save(ctx, &tracker.Board{TenantID: "other", ID: "b1", Revision: 1}), "another tenant's is another")
	board.Revision, board.Columns = 2, board.Columns[:1]
	require.NoError(t, b.store.Boards().Save(ctx, board))
	require.ErrorIs(t, b.store.Boards().Save(ctx, board), tracker.ErrConflict, "a save is conditional on the revision before it")
	boards, err := b.store.Boards().List(ctx, tenant)
	require.NoError(t, err)
	require.Equal(t, []tracker.Board{*board}, boards)

	bot := &trigger.Bot{TenantID: tenant, ID: "x", BotSpec: trigger.BotSpec{
		URL: "http://h", Replay: trigger.ReplaySafe, Headers: map[string]string{"X-Api_Key": "${secret}"},
		Body: `{"$set":{"a.b":"${card.title}"}}`, Answer: trigger.BotAnswer{RunID: "answer.id", Statuses: &[]int{302, 409}},
	}, Secret: "sealed", Revision: 1, UpdatedAt: now}
	require.NoError(t, b.store.Bots().Save(ctx, bot))
	gotBot, err := b.store.Bots().Get(ctx, tenant, "x")
	require.NoError(t, err)
	require.Equal(t, bot, gotBot)
	bots, err := b.store.Bots().List(ctx, tenant)
	require.NoError(t, err)
	require.Equal(t, []trigger.Bot{*bot}, bots)

	hook := &trigger.Hook{TenantID: tenant, ID: "h", HookSpec: trigger.HookSpec{Provider: "github", BoardID: "b1", Columns: trigger.HookColumns{Open: "open", Closed: "done"}}, Secret: "sealed", Revision: 1, UpdatedAt: now}
	require.NoError(t, b.store.Hooks().Save(ctx, hook))
	gotHook, err := b.store.Hooks().Get(ctx, tenant, "h")
	require.NoError(t, err)
	require.Equal(t, hook, gotHook)
	hooks, err := b.store.Hooks().List(ctx, tenant)
	require.NoError(t, err)
	require.Equal(t, []trigger.Hook{*hook}, hooks)
	_, err = b.store.Hooks().Get(ctx, "other", "h")
	require.ErrorIs(t, err, tracker.ErrNotFound)
}

func (b *suite) TestConfig_SubscriptionRefs(t *testing.T) {
	ctx := t.Context()
	full := &trigger.Subscription{
		TenantID: tenant, ID: "s1", Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{
			BotID: "bot1", Rank: -3, On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindLabeled}, BoardID: "b1", Actors: []string{"mona"}},
			If:      trigger.Conditions{Columns: []string{"open"}, LabelsAll: []string{"a"}, LabelsAny: []string{"b"}, LabelsNone: []string{"c"}, Assignees: []string{"d"}},
			Consume: []string{"a"}, Args: map[string]string{"k": "v"}, When: `card.title != ""`,
		}, ActiveFromSeq: 7,
		UpdatedAt: b.store.Now(),
		Failing:   "when: division by zero", FailingSince: b.store.Now(),
	}
	require.NoError(t, b.store.Subscriptions().Save(ctx, full))
	require.NoError(t, b.store.Subscriptions().Save(ctx, &trigger.Subscription{TenantID: tenant, ID: "s2", Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{Disabled: true}}))
	require.NoError(t, b.store.Subscriptions().Save(ctx, &trigger.Subscription{TenantID: "other", ID: "s3", Revision: 1}))
	got, err := b.store.Subscriptions().Get(ctx, tenant, "s1")
	require.NoError(t, err)
	require.Equal(t, full, got)
	refs, err := b.store.SubscriptionRefs(ctx, tenant)
	require.NoError(t, err)
	require.Equal(t, []trigger.SubscriptionRef{{ID: "s1", Revision: 1, UpdatedAt: b.sub(t, "s1").UpdatedAt}}, refs)
	list, err := b.store.Subscriptions().List(ctx, tenant)
	require.NoError(t, err)
	require.Len(t, list, 2)
}

func (b *suite) TestTimesKeepMilliseconds(t *testing.T) {
	ctx := t.Context()
	at := time.Date(2026, 5, 4, 3, 2, 1, 987_654_321, time.FixedZone("x", 7200))
	want := time.Date(2026, 5, 4, 1, 2, 1, 987_000_000, time.UTC)
	require.NoError(t, b.store.Tenants().Save(ctx, &trigger.Tenant{ID: tenant, Revision: 1, UpdatedAt: at}))
	got, err := b.store.Tenants().Get(ctx, "", tenant)
	require.NoError(t, err)
	require.Equal(t, want, got.UpdatedAt.UTC())
	before := time.Now()
	now := b.store.Now()
	require.Equal(t, now, now.UTC().Truncate(time.Millisecond))
	const skew = 5 * time.Second
	require.WithinRange(t, now, before.Add(-skew), time.Now().Add(skew))
}

// TestConfig_PagesOfSubscriptions: by id, not by name; of one tenant, whose neighbours'
// keys begin alike; each that stays once, also while others come and go.
func (b *suite) TestConfig_PagesOfSubscriptions(t *testing.T) {
	ctx := t.Context()
	save := func(tenantID, id, name string) {
		require.NoError(t, b.store.Subscriptions().Save(ctx, &trigger.Subscription{TenantID: tenantID, ID: id, Revision: 1}))
	}
	for i := range 7 {
		save(tenant, fmt.Sprintf("s%d", i), fmt.Sprintf("name-%d", 9-i))
	}
	for _, other := range []string{tenant + "-2", tenant + "0", "a"} {
		save(other, "s3", "x")
	}
	var ids []string
	for after := ""; ; {
		page, err := b.store.Subscriptions().Page(ctx, tenant, after, 3)
		require.NoError(t, err)
		require.LessOrEqual(t, len(page), 3)
		for i := range page {
			require.Equal(t, tenant, page[i].TenantID)
			ids = append(ids, page[i].ID)
		}
		if len(page) < 3 {
			break
		}
		after = page[2].ID
		switch after {
		case "s2":
			require.NoError(t, b.store.Subscriptions().Delete(ctx, tenant, "s2", 1)) // where the next page begins
			save(tenant, "s1x", "before")
			save(tenant, "s4x", "later")
		case "s4x":
			require.NoError(t, b.store.Subscriptions().Delete(ctx, tenant, "s0", 1))
		}
	}
	require.Equal(t, []string{"s0", "s1", "s2", "s3", "s4", "s4x", "s5", "s6"}, ids)
	page, err := b.store.Subscriptions().Page(ctx, tenant, "s6", 3)
	require.NoError(t, err)
	require.Empty(t, page)
}

// TestConfig_ARotationIsKept: both secrets and the time survive, and go.
func (b *suite) TestConfig_ARotationIsKept(t *testing.T) {
	ctx := t.Context()
	now := b.store.Now()
	bot := &trigger.Bot{TenantID: tenant, ID: "x", BotSpec: trigger.BotSpec{URL: "http://h", Replay: trigger.ReplaySafe}, Secret: "old", NextSecret: "new", RotatingSince: now, Revision: 1, UpdatedAt: now}
	require.NoError(t, b.store.Bots().Save(ctx, bot))
	hook := &trigger.Hook{TenantID: tenant, ID: "h", HookSpec: trigger.HookSpec{Provider: "github", BoardID: "b1"}, Secret: "old", NextSecret: "new", RotatingSince: now, Revision: 1, UpdatedAt: now}
	require.NoError(t, b.store.Hooks().Save(ctx, hook))
	check := func() {
		gotBot, err := b.store.Bots().Get(ctx, tenant, "x")
		require.NoError(t, err)
		require.Equal(t, bot, gotBot)
		gotHook, err := b.store.Hooks().Get(ctx, tenant, "h")
		require.NoError(t, err)
		require.Equal(t, hook, gotHook)
	}
	check()
	bot.Secret, bot.NextSecret, bot.RotatingSince, bot.Revision = "new", "", time.Time{}, 2
	require.NoError(t, b.store.Bots().Save(ctx, bot))
	hook.Secret, hook.NextSecret, hook.RotatingSince, hook.Revision = "new", "", time.Time{}, 2
	require.NoError(t, b.store.Hooks().Save(ctx, hook))
	check()
}

func (b *suite) sub(t *testing.T, id string) *trigger.Subscription {
	t.Helper()
	s, err := b.store.Subscriptions().Get(t.Context(), tenant, id)
	require.NoError(t, err)
	return s
}
