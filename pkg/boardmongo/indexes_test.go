package boardmongo_test

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/internal/tools/explain"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// TestIndexesAreUsed has the server explain what the store really sends on the
// hot paths: each command finds its documents by the index that is meant for
// it, by name, and none by a scan. Not every server explains writes; so each
// is explained as a find by its filter.
func TestIndexesAreUsed(t *testing.T) {
	t.Parallel()
	mon := newCommands()
	store := openStore(t, mon)
	ctx := t.Context()
	now := store.Now()
	seedForIndexes(t, store, now)

	const tenant, lane = "t00007", "bot:b2"
	events, rows, eids := make([]string, 100), make([]string, 100), make([]string, 100)
	for i := range events {
		events[i] = trigger.EventID(tenant, int64(i+1))
		rows[i] = trigger.EffectID(events[i], "s01")
		eids[i] = fmt.Sprintf("board:%s-%d", tenant, i+1)
	}
	require.NoError(t, store.RunOutputPut(ctx, &trigger.RunOutput{TenantID: tenant, EffectID: rows[0]}))
	claim := trigger.ClaimParams{TenantID: tenant, Lane: lane, ClaimID: "c", Worker: "w", Now: now, LeaseEnd: now.Add(time.Minute), Limit: 8}
	fence := trigger.Fence{TenantID: tenant, EffectID: rows[0], ClaimID: "x"}
	list := func(f trigger.EffectFilter) ([]trigger.Effect, error) {
		return store.EffectList(ctx, trigger.EffectQuery{TenantID: tenant, EffectFilter: f, Limit: 100})
	}
	for _, q := range []struct {
		name, coll string
		indexes    []string // of its commands, in their order
		call       func() error
	}{
		{"HeadGet", "tenant_heads", []string{"_id_"}, func() error { _, err := store.HeadGet(ctx, tenant); return err }},
		{"HeadsDirty", "tenant_heads", []string{"dirty_drain_after"}, func() error {
			found, err := store.HeadsDirty(ctx, now, 100)
			require.Len(t, found, 20)
			return err
		}},
		{"SeqAllocate", "tenant_heads", []string{"_id_"}, func() error { _, err := store.SeqAllocate(ctx, tenant, 1, false); return err }},
		{"HeadUpdate", "tenant_heads", []string{"_id_"}, func() error {
			_, err := store.HeadUpdate(ctx, &trigger.Head{TenantID: tenant, Cursor: 9}, &trigger.Head{Cursor: 10, HoleUpTo: 11, Poison: trigger.PoisonWatch{Seq: 11}}, 0)
			return err
		}},
		{"LanesDue", "lanes", []string{"due_at"}, func() error {
			found, err := store.LanesDue(ctx, now, 64)
			require.Len(t, found, 11)
			return err
		}},
		{"LaneMarkMany", "lanes", []string{"_id_"}, func() error {
			return store.LaneMarkMany(ctx, []trigger.LaneMark{{TenantID: tenant, Lane: lane, Due: now}})
		}},
		{"LaneReschedule", "lanes", []string{"_id_"}, func() error {
			_, err := store.LaneReschedule(ctx, trigger.Lane{TenantID: tenant, Lane: lane, Version: 1}, now)
			return err
		}},
		{"CardsLinked", "cards", []string{"tenant_links"}, func() error { _, err := store.CardsLinked(ctx, tenant, "link"); return err }},
		{"CardsWithOpenPulls", "cards", []string{"tenant_open_pulls"}, func() error { _, err := store.CardsWithOpenPulls(ctx, tenant, 0); return err }},
		{"CardsGet", "cards", []string{"_id_"}, func() error { _, err := store.CardsGet(ctx, tenant, []string{"c1", "c2", "c3"}); return err }},
		{"CardsPending", "cards", []string{"pending_at"}, func() error {
			found, err := store.CardsPending(ctx, now, 100)
			require.Len(t, found, 20)
			return err
		}},
		{"CardPendingTouch", "cards", []string{"_id_"}, func() error {
			_, err := store.CardPendingTouch(ctx, tracker.PendingCard{TenantID: "t00000", CardID: "c100", PendingAt: now.Add(-2 * time.Hour)}, now)
			return err
		}},
		{"CardPendingEIDs", "cards", []string{"pending_at"}, func() error { _, err := store.CardPendingEIDs(ctx, tenant, eids); return err }},
		{"TenantsDeleting", "tenants", []string{"deleting_at"}, func() error { _, err := store.TenantsDeleting(ctx); return err }},
		{"TenantsAlerted", "trigger_subscriptions", []string{"alerts"}, func() error { _, err := store.TenantsAlerted(ctx); return err }},
		{"HooksConnected", "hooks", []string{"with_token", "with_credential"}, func() error {
			found, err := store.HooksConnected(ctx)
			require.Len(t, found, 20)
			return err
		}},
		{"HooksWithToken", "hooks", []string{"with_token"}, func() error {
			found, err := store.HooksWithToken(ctx)
			require.Len(t, found, 20)
			return err
		}},
		{"Page", "audit", []string{"_id_"}, func() error { _, err := store.Audit().Page(ctx, tenant, "", 100); return err }},
		{"Page, of no tenant", "api_tokens", []string{"_id_"}, func() error { _, err := store.Tokens().Page(ctx, "", "", 100); return err }},
		{"List", "trigger_subscriptions", []string{"_id_"}, func() error { _, err := store.Subscriptions().List(ctx, tenant); return err }},
		{"Get", "bulk_decisions", []string{"_id_"}, func() error {
			_, err := store.Bulks().Get(ctx, tenant, "nobody")
			require.ErrorIs(t, err, tracker.ErrNotFound)
			return nil
		}},
		{"EventList", "board_events", []string{"_id_"}, func() error {
			found, err := store.EventList(ctx, tenant, 100, 600)
			require.Len(t, found, 500)
			return err
		}},
		{"EventListByCards", "board_events", []string{"tenant_card_seq"}, func() error {
			found, err := store.EventListByCards(ctx, tenant, []string{"c7", "c8"}, 500, 50)
			require.Len(t, found, 10)
			return err
		}},
		{"EventListByCard", "board_events", []string{"tenant_card_seq"}, func() error {
			found, err := store.EventListByCard(ctx, tenant, "c7", 1001, 50)
			require.Len(t, found, 10)
			require.EqualValues(t, 908, found[0].Seq)
			return err
		}},
		{"EffectList, of a subscription", "trigger_effects", []string{"subscription_id"}, func() error {
			found, err := store.EffectList(ctx, trigger.EffectQuery{TenantID: tenant, EffectFilter: trigger.EffectFilter{SubscriptionID: "s01"}, Newest: true, AfterID: trigger.EventID(tenant, 600), Limit: 50})
			require.Len(t, found, 50)
			require.EqualValues(t, 599, found[0].EventSeq)
			return err
		}},
		{"EffectList, by a hashed key", "trigger_effects", []string{"hashed_key"}, func() error {
			_, err := store.EffectList(ctx, trigger.EffectQuery{TenantID: tenant, HashedKey: tenant + "/00000000-0000-8000-8000-000000000000|s01"})
			return err
		}},
		{"EffectList, of several subscriptions", "trigger_effects", []string{"subscription_id"}, func() error {
			_, err := store.EffectList(ctx, trigger.EffectQuery{TenantID: tenant, SubscriptionIDs: []string{"s01", "s02"}, Newest: true, Limit: 50})
			return err
		}},
		{"EffectList, of live rows", "trigger_effects", []string{"live_tenant_lane"}, func() error {
			_, err := store.EffectList(ctx, trigger.EffectQuery{TenantID: tenant, Live: true, Limit: 50})
			return err
		}},
		{"EventRefs", "board_events", []string{"_id_"}, func() error {
			found, err := store.EventRefs(ctx, tenant, 100, 700, 500)
			require.Len(t, found, 500)
			return err
		}},
		{"EventSeqsByEID", "board_events", []string{"tenant_eid"}, func() error {
			found, err := store.EventSeqsByEID(ctx, tenant, eids)
			require.Len(t, found, len(eids))
			return err
		}},
		{"SubscriptionRefs", "trigger_subscriptions", []string{"tenant_disabled"}, func() error {
			found, err := store.SubscriptionRefs(ctx, tenant)
			require.Len(t, found, 40)
			return err
		}},
		{"SchedulesDue", "trigger_subscriptions", []string{"schedule_due_at"}, func() error {
			found, err := store.SchedulesDue(ctx, now, 100)
			require.Len(t, found, 10)
			return err
		}},
		{"ScheduleMove", "trigger_subscriptions", []string{"_id_"}, func() error {
			moved, err := store.ScheduleMove(ctx, &trigger.Subscription{TenantID: tenant, ID: "s07", Revision: 1}, trigger.ScheduleStatus{})
			require.True(t, moved)
			return err
		}},
		{"Page, from an id on", "trigger_subscriptions", []string{"_id_"}, func() error {
			found, err := store.Subscriptions().Page(ctx, tenant, "s01", 20)
			require.Len(t, found, 20)
			return err
		}},
		{"EffectMaterialize", "trigger_effects", []string{"_id_"}, func() error {
			known := make([]trigger.Effect, len(rows))
			for i, id := range rows {
				known[i] = trigger.Effect{ID: id, TenantID: tenant}
			}
			found, err := store.EffectMaterialize(ctx, tenant, known)
			require.Len(t, found, len(rows))
			return err
		}},
		{"EffectReclaim", "trigger_effects", []string{"live_tenant_lane", "_id_", "_id_"}, func() error {
			found, err := store.EffectReclaim(ctx, claim)
			require.NotNil(t, found)
			return err
		}},
		{"EffectClaim", "trigger_effects", []string{"live_tenant_lane", "_id_", "_id_"}, func() error {
			found, err := store.EffectClaim(ctx, claim)
			require.Len(t, found, claim.Limit)
			return err
		}},
		{"EffectClaim, of repositories", "trigger_effects", []string{"pending_repository", "_id_", "_id_"}, func() error {
			routed := claim
			routed.ClaimID = "routed"
			routed.Limit = 1
			routed.Routing = &trigger.Routing{Except: true, Repositories: []string{"octo/hello", ""}}
			found, err := store.EffectClaim(ctx, routed)
			require.Len(t, found, 1)
			return err
		}},
		{"EffectClaim, for a slot", "trigger_effects", []string{"live_tenant_lane", "pending_follow_up", "_id_", "_id_"}, func() error {
			slotted := claim
			slotted.ClaimID = "slotted"
			slotted.Slot = "free"
			found, err := store.EffectClaim(ctx, slotted)
			require.Len(t, found, 1)
			return err
		}},
		{"EffectClaim, for a probe", "trigger_effects", []string{"live_tenant_lane", "_id_", "_id_"}, func() error {
			probe := claim
			probe.ClaimID = "probe"
			probe.Limit = 1
			probe.Untried = true
			found, err := store.EffectClaim(ctx, probe)
			require.Len(t, found, 1)
			return err
		}},
		{"EffectClaim, for a probe that may be a busy retry", "trigger_effects", []string{"live_tenant_lane", "_id_", "_id_"}, func() error {
			probe := claim
			probe.ClaimID = "busy probe"
			probe.Limit = 1
			probe.Untried = true
			probe.OrBusy = true
			found, err := store.EffectClaim(ctx, probe)
			require.Len(t, found, 1)
			return err
		}},
		{"EffectSettleMany", "trigger_effects", []string{"_id_", "_id_"}, func() error {
			_, err := store.EffectSettleMany(ctx, []trigger.Settle{{Fence: fence, At: now, To: trigger.StateDone}})
			return err
		}},
		{"EffectNextDue", "trigger_effects", []string{"live_tenant_lane"}, func() error {
			_, found, err := store.EffectNextDue(ctx, tenant, lane)
			require.True(t, found)
			return err
		}},
		{"EffectsUnannounced", "trigger_effects", []string{"announce_at"}, func() error {
			found, err := store.EffectsUnannounced(ctx, now, 100)
			require.Len(t, found, 20)
			return err
		}},
		{"EffectsDue", "trigger_effects", []string{"announce_at"}, func() error { _, err := store.EffectsDue(ctx, now, []string{tenant}, 100); return err }},
		{"TenantsOverdue", "trigger_effects", []string{"announce_at", "schedule_due_at"}, func() error { _, err := store.TenantsOverdue(ctx, tenant, now, 100); return err }},
		{"EffectsInLines", "trigger_effects", []string{"line"}, func() error { _, err := store.EffectsInLines(ctx, tenant, []string{"a", "b"}, 2); return err }},
		{"BotUsageSince", "trigger_effects", []string{"runs_with_usage"}, func() error { _, err := store.BotUsageSince(ctx, tenant, "b2", now); return err }},
		{"EffectUpdateMany", "trigger_effects", []string{"_id_"}, func() error {
			_, err := store.EffectUpdateMany(ctx, []trigger.Effect{{ID: rows[2], TenantID: tenant, State: trigger.StateFailed}}, trigger.SetField("announce_at", now, trigger.StateFailed))
			return err
		}},
		{"EffectList, by ids", "trigger_effects", []string{"_id_"}, func() error {
			_, err := store.EffectList(ctx, trigger.EffectQuery{TenantID: tenant, IDs: rows[:3]})
			return err
		}},
		{"EffectList, of an event", "trigger_effects", []string{"_id_"}, func() error {
			found, err := store.EffectList(ctx, trigger.EffectQuery{TenantID: tenant, EventID: events[0]})
			require.Len(t, found, 1)
			return err
		}},
		{"EffectList", "trigger_effects", []string{"_id_"}, func() error {
			_, err := store.EffectList(ctx, trigger.EffectQuery{TenantID: tenant, Limit: 100})
			return err
		}},
		{"TenantsParked", "trigger_effects", []string{"open_tenant_state", "open_tenant_state", "open_tenant_state"}, func() error {
			found, err := store.TenantsParked(ctx, 1)
			require.Len(t, found, 1)
			return err
		}},
		{"EffectList, newest first", "trigger_effects", []string{"_id_"}, func() error {
			found, err := store.EffectList(ctx, trigger.EffectQuery{TenantID: tenant, Newest: true, Limit: 100})
			require.Len(t, found, 100)
			return err
		}},
		{"EffectList, failed, newest first", "trigger_effects", []string{"open_tenant_state"}, func() error {
			found, err := store.EffectList(ctx, trigger.EffectQuery{
				TenantID: tenant, EffectFilter: trigger.EffectFilter{State: trigger.StateFailed}, Newest: true, AfterID: trigger.EventID(tenant, 600), Limit: 10,
			})
			require.Len(t, found, 10)
			return err
		}},
		{"EffectList, failed", "trigger_effects", []string{"open_tenant_state"}, func() error {
			found, err := list(trigger.EffectFilter{State: trigger.StateFailed})
			require.Len(t, found, 100)
			return err
		}},
		{"EffectList, failed, of a subscription, by reason", "trigger_effects", []string{"open_tenant_state"}, func() error {
			found, err := list(trigger.EffectFilter{State: trigger.StateFailed, SubscriptionID: "s01", Reason: trigger.ReasonExhausted})
			require.Len(t, found, 100)
			return err
		}},
		{"EffectList, reconcile, by age", "trigger_effects", []string{"open_tenant_state"}, func() error {
			found, err := list(trigger.EffectFilter{State: trigger.StateReconcile, UpdatedBefore: now})
			require.Empty(t, found)
			return err
		}},
		{"EffectList, held", "trigger_effects", []string{"open_tenant_state"}, func() error {
			found, err := list(trigger.EffectFilter{State: trigger.StateHeld})
			require.Len(t, found, 100)
			return err
		}},
		{"EffectList, done", "trigger_effects", []string{"over_tenant"}, func() error {
			found, err := list(trigger.EffectFilter{State: trigger.StateDone, SubscriptionID: "s01"})
			require.Len(t, found, 100)
			return err
		}},
		{"EffectsHeld", "trigger_effects", []string{"held_for"}, func() error {
			found, err := store.EffectsHeld(ctx)
			require.Len(t, found, 10)
			return err
		}},
		{"EffectList, held for a pause", "trigger_effects", []string{"held_for"}, func() error {
			found, err := store.EffectList(ctx, trigger.EffectQuery{TenantID: tenant, EffectFilter: trigger.EffectFilter{SubscriptionID: "s01"}, HeldForPause: true, Limit: 10})
			require.Len(t, found, 10)
			return err
		}},
		{"Decide", "trigger_effects", []string{"_id_", "_id_"}, func() error {
			_, err := trigger.Decide(ctx, store, trigger.Decision{TenantID: tenant, EffectID: rows[2], ID: "d", Action: trigger.ActionReplay, At: now})
			return err
		}},
		{"EffectUpdate", "trigger_effects", []string{"_id_"}, func() error {
			require.ErrorIs(t, store.EffectUpdate(ctx, fence, trigger.StartStep(now, "body")), trigger.ErrFenceLost)
			return nil
		}},
		{"CardList, by bot", "cards", []string{"tenant_bot_board"}, func() error {
			page, err := store.CardList(ctx, tracker.CardListParams{TenantID: tenant, BotID: "bot-7", Limit: 99})
			require.Len(t, page.Cards, 5)
			return err
		}},
		{"CardList, all", "cards", []string{"tenant_board_column"}, func() error {
			page, err := store.CardList(ctx, tracker.CardListParams{TenantID: tenant, Limit: 50})
			require.Len(t, page.Cards, 50)
			return err
		}},
		{"CardList, the other boards", "cards", slices.Repeat([]string{"tenant_board_column"}, 4), func() error {
			page, err := store.CardList(ctx, tracker.CardListParams{TenantID: tenant, After: &tracker.CardKey{BoardID: "b1", ColumnID: "k9", ID: "c"}, Limit: 10})
			require.Len(t, page.Cards, 10)
			return err
		}},
		{"CardList, of a board", "cards", []string{"tenant_board_column"}, func() error {
			page, err := store.CardList(ctx, tracker.CardListParams{TenantID: tenant, BoardID: "b1", Limit: 10})
			require.Len(t, page.Cards, 10)
			return err
		}},
		{"CardList, of a column", "cards", []string{"tenant_board_column", "tenant_board_column"}, func() error {
			page, err := store.CardList(ctx, tracker.CardListParams{TenantID: tenant, BoardID: "b1", ColumnID: "k3", After: &tracker.CardKey{BoardID: "b1", ColumnID: "k3", Position: "01", ID: "c"}, Limit: 50})
			require.NotEmpty(t, page.Cards)
			return err
		}},
		{"CardList, up a column", "cards", []string{"tenant_board_column"}, func() error {
			page, err := store.CardList(ctx, tracker.CardListParams{TenantID: tenant, BoardID: "b1", ColumnID: "k3", Backward: true, Limit: 2})
			require.Len(t, page.Cards, 2)
			return err
		}},
		{"CardCount", "cards", []string{"tenant_deleted", "tenant_board_column"}, func() error {
			n, err := store.CardCount(ctx, tenant, "b1", "k3")
			require.Positive(t, n)
			return err
		}},
		{"CardsNamed", "cards", []string{"tenant_number", "tenant_address"}, func() error {
			found, err := store.CardsNamed(ctx, tenant, []tracker.CardName{{Number: 8}, {Number: 28}, {Address: "octo/hello#7"}, {Address: "octo/hello#9"}})
			require.Len(t, found, 4)
			return err
		}},
		{"CardsNamed, by display name", "cards", []string{"tenant_display_name"}, func() error {
			found, err := store.CardsNamed(ctx, tenant, []tracker.CardName{{DisplayName: "NW-8"}, {DisplayName: "#8"}})
			require.Len(t, found, 1)
			return err
		}},
		{"CardComments", "cards", []string{"_id_"}, func() error { _, err := store.CardComments(ctx, tenant, "c7"); return err }},
		{"EffectList, of a card", "trigger_effects", []string{"card_id"}, func() error {
			found, err := store.EffectList(ctx, trigger.EffectQuery{TenantID: tenant, CardIDs: []string{"c7"}, Newest: true, AfterID: rows[99], Limit: 50})
			require.Len(t, found, 1)
			return err
		}},
		{"EffectList, of a card's timers", "trigger_effects", []string{"waiting_card"}, func() error {
			_, err := store.EffectList(ctx, trigger.EffectQuery{TenantID: tenant, CardIDs: []string{"c7"}, States: []trigger.State{trigger.StateWaiting}, Limit: 50})
			return err
		}},
		{"EffectList, of the cards of a cohort", "trigger_effects", []string{"card_id"}, func() error {
			ctx, leave := new(batch.Cohort).Join(ctx)
			defer leave()
			found, err := store.EffectList(ctx, trigger.EffectQuery{TenantID: tenant, CardIDs: []string{"c10"}, States: []trigger.State{trigger.StatePending}, Limit: 50})
			require.Len(t, found, 1)
			return err
		}},
		{"EffectList, of cards", "trigger_effects", []string{"card_id"}, func() error {
			found, err := store.EffectList(ctx, trigger.EffectQuery{TenantID: tenant, CardIDs: []string{"c7", "c8"}, Limit: 50})
			require.Len(t, found, 2)
			return err
		}},
		{"EffectsOver", "trigger_effects", []string{"over_tenant"}, func() error {
			found, err := store.EffectsOver(ctx, tenant, "", 1001, 500)
			require.Len(t, found, 500)
			return err
		}},
		{"RunsList", "trigger_effects", []string{"runs"}, func() error { _, err := store.RunsList(ctx, tenant, "b2", "", 10); return err }},
		{"ChangesList", "trigger_effects", []string{"changes"}, func() error { _, err := store.ChangesList(ctx, tenant, "s1", now, 10); return err }},
		{"RunsWithUsage", "trigger_effects", []string{"runs_with_usage"}, func() error { _, err := store.RunsWithUsage(ctx, tenant, "b2", now); return err }},
		{"RunOutputGet", "run_outputs", []string{"_id_"}, func() error { _, err := store.RunOutputGet(ctx, tenant, rows[0]); return err }},
		{"OutboxWaiting", "event_outbox", []string{"rejected_tenant"}, func() error { _, err := store.OutboxWaiting(ctx, nil, nil); return err }},
		{"OutboxRejected", "event_outbox", []string{"rejected_tenant"}, func() error { _, err := store.OutboxRejected(ctx, nil); return err }},
		{"OutboxesDue", "event_outbox", []string{"rejected_tenant", "rejected_waiting_tenant", "rejected_tenant_retry"}, func() error { _, err := store.OutboxesDue(ctx); return err }},
		{"CardOutboxPage", "card_outbox", []string{"rejected_waiting_tenant", "rejected_tenant_retry"}, func() error { _, err := store.CardOutboxPage(ctx, true, nil, nil); return err }},
		{"CardOutboxCount", "card_outbox", []string{"rejected_waiting_tenant"}, func() error { _, err := store.CardOutboxCount(ctx, tenant); return err }},
		{"CardOutboxCounts", "card_outbox", []string{"tenant_key_version"}, func() error { _, err := store.CardOutboxCounts(ctx, tenant, []string{"17"}); return err }},
		{"CardMayHaveEvents", "board_events", []string{"tenant_card_seq"}, func() error { _, err := store.CardMayHaveEvents(ctx, tenant, "c1"); return err }},
		{"CardOutboxOfCard", "card_outbox", []string{"tenant_key_version", "rejected_tenant_retry"}, func() error { _, err := store.CardOutboxOfCard(ctx, tenant, "T-17", 0, 25); return err }},
		{"CardOutboxLoad", "card_outbox", []string{"_id_"}, func() error {
			stored, err := bson.Marshal(bson.M{"_id": "gone"})
			require.NoError(t, err)
			_, err = store.CardOutboxLoad(ctx, &cardoutbox.Entry{Stored: stored, Size: 1})
			require.ErrorIs(t, err, tracker.ErrNotFound)
			return nil
		}},
		{"CardOutboxDeleteBelow", "card_outbox", []string{"tenant_key_version"}, func() error { return store.CardOutboxDeleteBelow(ctx, tenant, "17", 3) }},
		{"CardOutboxStuck", "card_outbox", []string{"rejected_waiting_tenant", "rejected_waiting_tenant"}, func() error { _, err := store.CardOutboxStuck(ctx, nil, now); return err }},
		{"BoardOutboxPage", "board_outbox", []string{"rejected_tenant_retry"}, func() error { _, err := store.BoardOutboxPage(ctx, nil, nil); return err }},
		{"BoardOutboxOfTenant", "board_outbox", []string{"rejected_tenant_retry"}, func() error { _, _, err := store.BoardOutboxOfTenant(ctx, tenant); return err }},
		{"BoardOutboxDeleteRejected", "board_outbox", []string{"rejected_tenant_retry"}, func() error { return store.BoardOutboxDeleteRejected(ctx, tenant, "b", 3) }},
		{"PendingVersions", "card_outbox", []string{"tenant_key_version"}, func() error { _, err := store.PendingVersions(ctx, tenant, []string{"17"}); return err }},
		{"Backlog", "card_outbox", []string{"rejected_waiting_tenant", "rejected_tenant_retry"}, func() error { _, err := storeports.Of(store).OutboxBacklog.Backlog(ctx, tenant); return err }},
		{"Waiting", "card_outbox", []string{"rejected_waiting_tenant"}, func() error { _, err := storeports.Of(store).OutboxBacklog.Waiting(ctx, tenant); return err }},
		{"PendingDocument", "card_outbox", []string{"tenant_key_version"}, func() error { _, _, err := store.PendingDocument(ctx, tenant, "17", 0); return err }},
		{"TokenByHash", "api_tokens", []string{"hash"}, func() error { _, err := store.TokenByHash(ctx, "hash-00077"); return err }},
	} {
		mon.reset()
		require.NoError(t, q.call(), q.name)
		var used []string
		for _, find := range mon.finds() {
			require.Equal(t, q.coll, find.coll, q.name)
			p := planOf(t, store, find.body)
			t.Logf("%-24s %-13s %s", q.name, find.name, p)
			require.Empty(t, p.Scans, "%s: %s", q.name, find.name)
			pipelines := 1
			if slices.Contains([]string{"HooksConnected", "TenantsOverdue", "OutboxesDue", "CardOutboxPage", "CardOutboxOfCard", "Backlog"}, q.name) { // a $unionWith
				pipelines = len(q.indexes)
			}
			require.Len(t, p.Indexes, pipelines, "%s: %s", q.name, find.name)
			used = append(used, p.Indexes...)
		}
		if q.name == "EffectsHeld" { // reads as often as there are subscriptions with many
			used = slices.Compact(used)
		}
		assert.Equal(t, q.indexes, used, q.name)
	}

	require.NoError(t, store.Bots().Save(ctx, &trigger.Bot{TenantID: tenant, ID: "b2", Revision: 1}), "a missing collection has no plan")
	mon.reset()
	_, failed := store.FailuresOfFleet(ctx, trigger.EffectFilter{State: trigger.StateFailed, Unresolved: true}, "", 100)
	require.NoError(t, failed)
	ofFailures := mon.finds()
	require.Len(t, ofFailures, 3, "the rows, bots and triggers of all tenants")
	for i, index := range []string{"open_tenant_state", "_id_", "_id_"} {
		assert.Equal(t, []string{index}, planOf(t, store, ofFailures[i].body).Indexes, ofFailures[i].coll)
	}

	mon.reset()
	_, failed = store.OperatorSurvey(ctx)
	require.NoError(t, failed)
	_, failed = store.OperatorCount(ctx, 100)
	require.NoError(t, failed)
	for _, find := range mon.finds() {
		p := planOf(t, store, find.body)
		assert.Empty(t, p.Scans, find.coll)
		if find.coll == "trigger_effects" {
			assert.Equal(t, []string{"operator_failures"}, p.Indexes)
			assert.False(t, p.Sorts)
		}
	}

	// Instances that wait for launches ask for the first due row every second. The others are not read.
	mon.reset()
	_, _, err := store.EffectNextDue(ctx, tenant, lane)
	require.NoError(t, err)
	require.Equal(t, 1, planOf(t, store, mon.finds()[0].body).Read)

	// They don't read the backlog of other repositories, and don't sort their own.
	backlog := make([]trigger.Effect, 200)
	for i := range backlog {
		backlog[i] = trigger.Effect{
			ID: trigger.EffectID(trigger.EventID(tenant, int64(i+1)), "backlog"), TenantID: tenant, Kind: trigger.KindLaunch, Lane: "bot:pull",
			State: trigger.StatePending, NotBefore: now.Add(time.Duration(i-200) * time.Second), Repository: []string{"octo/docs", "octo/hello"}[i/100],
		}
	}
	_, err = store.EffectMaterialize(ctx, tenant, backlog)
	require.NoError(t, err)
	mon.reset()
	claim.Lane = "bot:pull"
	claim.Limit = 1
	claim.Routing = &trigger.Routing{
		Except: true, Cards: []string{"kept"}, Repositories: []string{"octo/hello", ""},
		Others: []trigger.Routing{{People: []string{"mona"}, Repositories: []string{"octo/docs", ""}}},
	}
	_, err = store.EffectClaim(ctx, claim)
	require.NoError(t, err)
	routed := planOf(t, store, mon.finds()[0].body)
	require.LessOrEqual(t, routed.Read, 2)
	require.False(t, routed.Sorts)

	// The sweep finds late lanes by the live rows of all tenants.
	mon.reset()
	late, err := store.LanesLate(ctx)
	require.NoError(t, err)
	require.NotEmpty(t, late)
	var sweep []string
	for _, find := range mon.finds() {
		p := planOf(t, store, find.body)
		t.Logf("%-24s %-13s %s", "LanesLate", find.name+" "+find.coll, p)
		require.Empty(t, p.Scans)
		require.Len(t, p.Indexes, 1)
		sweep = append(sweep, find.coll+" "+p.Indexes[0])
	}
	require.Equal(t, []string{"trigger_effects live_tenant_lane", "lanes _id_"}, slices.Compact(sweep))

	// The totals over all tenants read only the rows that they count.
	mon.reset()
	_, err = store.FleetCount(ctx, now, nil, 1000)
	require.NoError(t, err)
	var counts []string
	for _, find := range mon.finds() {
		p := planOf(t, store, find.body)
		t.Logf("%-24s %-13s %s", "FleetCount", find.name+" "+find.coll, p)
		if find.coll == "pauses" {
			continue // a few, and all of them
		}
		require.Empty(t, p.Scans)
		counts = append(counts, strings.Join(append(p.Indexes, find.coll), " "))
	}
	live, parked := "live_tenant_lane trigger_effects", "open_tenant_state trigger_effects"
	require.Equal(t, []string{live, live, parked, live, live, live, parked, parked, parked, parked, "line trigger_effects", "dirty_drain_after tenant_heads", "paused trigger_subscriptions"}, counts)

	requireSuspectsUseIndexes(t, store, mon)

	// The lift of a head reads the lowest and highest seq of a tenant's events and rows (T4,
	// heads). A collection that does not exist would have no plan.
	require.NoError(t, store.Projections().Save(ctx, &trigger.Projection{TenantID: tenant, ID: "plan", Revision: 1, ActiveFromSeq: 5}))
	mon.reset()
	_, err = store.HeadLift(ctx, tenant)
	require.NoError(t, err)
	finds := mon.finds()
	require.Len(t, finds, 3, "one read of the tenant's data, and the read and the write of its head")
	for _, find := range finds {
		p := planOf(t, store, find.body)
		t.Logf("%-24s %-13s %s", "HeadLift", find.name+" "+find.coll, p)
		require.Empty(t, p.Scans)
		if find.coll == "tenant_heads" {
			require.Equal(t, []string{"_id_"}, p.Indexes)
		}
	}
	for coll, stages := range branches(finds[0].coll, finds[0].body) {
		p := planOf(t, store, bson.D{{Key: "aggregate", Value: coll}, {Key: "pipeline", Value: stages}, {Key: "cursor", Value: bson.D{}}})
		if coll != "trigger_subscriptions" && coll != "projections" {
			index := "_id_"
			if coll == "cards" {
				index = "tenant_number"
			}
			require.Equal(t, []string{index}, p.Indexes)
			require.False(t, p.Sorts, "no log is sorted for its ends")
		}
	}
}

// requireSuspectsUseIndexes requires that the search for suspect tenants has an index for each of its conditions,
// and skips over the backlogs.
func requireSuspectsUseIndexes(t *testing.T, store *boardmongo.Store, mon *commands) {
	t.Helper()
	mon.reset()
	found, err := store.TenantsSuspect(t.Context(), trigger.SuspectQuery{Since: store.Now(), OverdueBefore: store.Now(), EditedSince: store.Now(), DueBy: store.Now()})
	require.NoError(t, err)
	require.Len(t, found.Troubled, 10)
	finds := mon.finds()
	union := finds[len(finds)-1]
	var used []string
	for _, find := range finds[:len(finds)-1] {
		p := planOf(t, store, find.body)
		require.False(t, p.Sorts)
		require.Zero(t, p.Read, p.Indexes)
		used = append(used, p.Indexes...)
	}
	require.LessOrEqual(t, len(used), 2*11, "at most a page for each tenant, and an empty one")
	require.Equal(t, []string{"live_tenant_lane", "troubled_at"}, slices.Compact(used))
	used = nil
	for coll, stages := range branches(union.coll, union.body) {
		p := planOf(t, store, bson.D{{Key: "aggregate", Value: coll}, {Key: "pipeline", Value: stages}, {Key: "cursor", Value: bson.D{}}})
		require.Empty(t, p.Scans, coll)
		require.Zero(t, p.Read, coll)
		used = append(used, slices.Compact(p.Indexes)...) // each alternative of an $or names its index
	}
	require.ElementsMatch(t, append(slices.Repeat([]string{"edited"}, 6), "failing", "paused", "with_problems", "check_at", "at_tenant", "unwarned", "card_limit", "done_runs", "failed_poll", "next_poll", "faults_at"), used)
}

// branches returns the collection and the stages of each branch of an aggregate with $unionWith.
func branches(coll string, aggregate bson.D) iter.Seq2[string, bson.A] {
	return func(yield func(string, bson.A) bool) {
		var first bson.A
		for _, stage := range aggregate[slices.IndexFunc(aggregate, func(e bson.E) bool { return e.Key == "pipeline" })].Value.(bson.A) {
			op := stage.(bson.D)[0]
			if op.Key != "$unionWith" {
				first = append(first, stage)
			} else if union := op.Value.(bson.D); !yield(union[0].Value.(string), union[1].Value.(bson.A)) {
				return
			}
		}
		yield(coll, first)
	}
}

// seedForIndexes writes enough documents that a planner prefers an index to a scan.
func seedForIndexes(t *testing.T, store *boardmongo.Store, now time.Time) {
	t.Helper()
	old := now.Add(-2 * time.Hour)
	tn := func(i int) string { return fmt.Sprintf("t%05d", i) }
	docs := map[string][]any{}
	add := func(coll string, doc any) { docs[coll] = append(docs[coll], doc) }
	for i := range 2000 {
		add("tenants", keyed("/"+tn(i), trigger.Tenant{ID: tn(i), Name: tn(i), Revision: 1}))
		head := trigger.Head{TenantID: tn(i), Seq: 9, Cursor: 9, DrainAfter: old}
		if i%100 == 99 {
			head.Cursor, head.Dirty = 8, true
		}
		add("tenant_heads", keyed(tn(i), head))
		lane := trigger.Lane{TenantID: tn(i), Lane: "bot:b1", Version: 1}
		if i%10 == 0 {
			lane.DueAt = now.Add(time.Duration(i-100) * time.Minute)
		}
		add("lanes", keyed(tn(i)+"/bot:b1", lane))
		hook := trigger.Hook{TenantID: tn(i), ID: "h1", Revision: 1}
		if i%100 == 0 {
			hook.Token = "sealed"
		}
		add("hooks", keyed(tn(i)+"/h1", hook))
		if i < 200 {
			add("hook_states", keyed(tn(i)+"/h1/follow", trigger.HookState{TenantID: tn(i), At: now, Follow: &trigger.HookFollow{NextAt: now.Add(time.Hour)}}))
		}
		token := fmt.Sprintf("%05d", i)
		add("api_tokens", keyed("/"+token, trigger.Token{ID: token, Hash: "hash-" + token}))
		card := tracker.Card{TenantID: tn(i % 20), ID: fmt.Sprint("c", i), Rev: 1, Title: "A card", Number: int64(i + 1), BoardID: fmt.Sprint("b", i%3), ColumnID: fmt.Sprint("k", i%4)}
		card.DisplayName = fmt.Sprint("NW-", card.Number)
		card.Position = tracker.PositionAt(now.Add(time.Duration(i) * time.Second))
		if i%100 == 0 {
			card.PendingAt, card.Pending = old, []tracker.BoardEvent{{EID: fmt.Sprint("board:pending-", i)}}
		}
		if i%20 == 7 && i%5 == 2 {
			card.BotID = fmt.Sprint("bot-", i%400)
		}
		add("cards", keyed(card.TenantID+"/"+card.ID, card))
	}
	for i := range 10 {
		for j := range 100 {
			id := fmt.Sprint("bulk-", j)
			add("bulk_decisions", keyed(tn(i)+"/"+id, trigger.Bulk{TenantID: tn(i), ID: id, CreatedAt: now}))
		}
		for j := range 50 {
			id := fmt.Sprintf("s%02d", j)
			s := trigger.Subscription{TenantID: tn(i), ID: id, Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{Disabled: j >= 40}}
			if j%20 == 5 {
				s.Schedule.DueAt = old.Add(time.Duration(j-5) * time.Hour)
			}
			add("trigger_subscriptions", keyed(tn(i)+"/"+id, s))
		}
		for j := range 1000 {
			e := trigger.Event{TenantID: tn(i), Seq: int64(j + 1), Source: trigger.SourceBoard, LoggedAt: old}
			e.EID, e.CardID = fmt.Sprintf("board:%s-%d", tn(i), e.Seq), fmt.Sprint("c", j%100)
			add("board_events", keyed(e.ID(), e))
			row := trigger.Effect{
				ID: trigger.EffectID(e.ID(), "s01"), TenantID: tn(i), Kind: trigger.KindLaunch, SubscriptionID: "s01", Lane: fmt.Sprint("bot:b", j%3), EventSeq: e.Seq,
				State: trigger.StateDone, NotBefore: old, UpdatedAt: old, CardID: fmt.Sprint("c", j), ClaimedAt: now,
			}
			row.Event.At, row.Event.EID = now.Add(-time.Duration(j)*time.Second), fmt.Sprint("board:", j)
			switch j % 10 {
			case 0:
				row.State = trigger.StatePending
			case 1:
				row.State, row.ClaimID = trigger.StateClaimed, "claim"
			case 2:
				row.State, row.Reason = trigger.StateFailed, trigger.ReasonExhausted
				if j%500 == 2 {
					row.AnnounceAt = old
				}
			case 3:
				row.State, row.Lane, row.NotBefore = trigger.StatePending, "bot:later", now.Add(time.Hour)
			case 4:
				row.State, row.Reason = trigger.StateHeld, trigger.ReasonPaused
			case 5:
				row.State = trigger.StateDiscarded
			}
			add("trigger_effects", keyed(row.ID, row))
		}
	}
	for coll, docs := range docs {
		insertAll(t, store, coll, docs)
	}
	issues := make([]tracker.CardWrite, 200)
	for i := range issues {
		issues[i].Next = &tracker.Card{
			TenantID: tn(7), ID: fmt.Sprint("issue", i), Rev: 1, LastWrite: "w", Title: "An issue", BoardID: "issues", ColumnID: "open",
			External: &tracker.External{Provider: "github", Repo: "octo/hello", Number: int64(i)},
		}
	}
	require.NoError(t, errors.Join(store.CardsWrite(t.Context(), issues...)...))
}

// planOf returns the server's plan for a command.
func planOf(t *testing.T, store *boardmongo.Store, body bson.D) explain.Plan {
	t.Helper()
	p, err := explain.Command(context.WithoutCancel(t.Context()), store.Database(), body)
	require.NoError(t, err)
	// These partial indexes are small, so a scan of the whole index is fine.
	p.Scans = slices.DeleteFunc(p.Scans, func(scan string) bool {
		return slices.Contains([]string{"all of pending_at", "all of dirty_drain_after", "all of deleting_at", "all of paused", "all of with_token", "all of alerts"}, scan)
	})
	return p
}
