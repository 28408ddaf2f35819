package boardmem

import (
	"fmt"
	"math"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// populate stores n documents of each kind for a tenant. None is due, and the rows take turns at
// every state but discarded.
func populate(t *testing.T, s *store, tenant string, n int) {
	t.Helper()
	defer s.lock()()
	now := s.Now()
	later := now.Add(time.Hour)
	states := slices.DeleteFunc(trigger.States(), func(s trigger.State) bool { return s == trigger.StateDiscarded })
	for i := range n {
		id, seq := fmt.Sprintf("d%04d", i), int64(i+1)
		k := key{tenant, id}
		s.cards.put(k, tracker.Card{
			TenantID: tenant, ID: id, Rev: 1, BoardID: "work", ColumnID: "done", Position: id, Number: seq, Body: strings.Repeat("x", 1000),
			BlockedBy: []tracker.Blocker{{CardID: id}}, Links: []tracker.Link{{Key: id}}, External: &tracker.External{Repo: "o/r", Number: seq},
			Pending: []tracker.BoardEvent{{EID: id}}, PendingAt: later,
		})
		s.insertEvent(&trigger.Event{TenantID: tenant, Seq: seq, BoardEvent: tracker.BoardEvent{EID: id, CardID: id}})
		s.putEffect(trigger.Effect{
			TenantID: tenant, ID: trigger.EffectID(trigger.EventID(tenant, seq), "s"), EventSeq: seq, Kind: trigger.KindLaunch, State: states[i%len(states)],
			Lane: "bot:b", BotID: "b", SubscriptionID: "s", CardID: id, Reason: trigger.PauseReasons()[0], NotBefore: later, AnnounceAt: later,
		})
		s.audit.put(k, trigger.AuditEntry{TenantID: tenant, ID: id, Revision: 1, At: now})
		s.outputs.put(k, trigger.RunOutput{TenantID: tenant, EffectID: id})
		other := tenant + id // configuration grows with the number of tenants
		s.heads.put(headKey(other), trigger.Head{TenantID: other})
		s.mark(trigger.LaneMark{TenantID: other, Lane: "bot:b", Due: later})
		s.tenants.put(key{"", other}, trigger.Tenant{ID: other})
		s.tokens.put(key{"", other}, trigger.Token{ID: other, TenantID: other, Hash: other})
		s.hooks.put(key{other, "h"}, trigger.Hook{TenantID: other, ID: "h"})
		s.subscriptions.put(key{other, "s"}, trigger.Subscription{TenantID: other, ID: "s", Schedule: trigger.ScheduleStatus{DueAt: later}})
	}
}

// calls returns arguments for each method of the store, without the context.
func calls(now time.Time) map[string][][]any {
	const tenant, card = "m", "d0003"
	event := trigger.EventID(tenant, 4)
	row := trigger.EffectID(event, "s")
	claim := trigger.ClaimParams{TenantID: tenant, Lane: "bot:b", ClaimID: "c", Now: now.Add(2 * time.Hour), LeaseEnd: now.Add(3 * time.Hour), Limit: 2}
	slotted, early := claim, claim
	slotted.Slotted = true
	early.Now = now
	slot := claim
	slot.Slot = trigger.SlotID(tenant, "b", 1)
	var lists [][]any
	for _, q := range []trigger.EffectQuery{
		{Limit: 3},
		{Limit: 3, AfterID: event},
		{IDs: []string{row}},
		{EventID: event},
		{CardIDs: []string{card, "none"}, Limit: 3},
		{SlotsOf: "b"},
		{EffectFilter: trigger.EffectFilter{SubscriptionID: "s"}, Limit: 3},
		{EffectFilter: trigger.EffectFilter{SubscriptionID: "none"}, Limit: 3},
		{EffectFilter: trigger.EffectFilter{SubscriptionID: "s"}, HeldForPause: true, Limit: 3},
		{EffectFilter: trigger.EffectFilter{State: trigger.StateDiscarded}, Limit: 3},
		{EffectFilter: trigger.EffectFilter{State: trigger.StateFailed, Unresolved: true}, Limit: 3},
		{EffectFilter: trigger.EffectFilter{State: trigger.StateDone, SubscriptionID: "none"}, Limit: 3},
		{EffectFilter: trigger.EffectFilter{State: trigger.StatePending, SubscriptionID: "s", BotID: "none"}, Limit: 3},
		{EffectFilter: trigger.EffectFilter{State: trigger.StateWaiting, Reason: trigger.ReasonBlocked}, Limit: 3},
	} {
		q.TenantID = tenant
		lists = append(lists, []any{q})
		q.Newest = true
		lists = append(lists, []any{q})
	}
	return map[string][][]any{
		"CardsGet":          {{tenant, []string{card}}},
		"CardsWrite":        {{tracker.CardWrite{Next: &tracker.Card{TenantID: tenant, ID: "new", Rev: 1, Number: 5000, BoardID: "other"}}}},
		"CardsNamed":        {{tenant, []tracker.CardName{{Number: 3}, {Address: "o/r#4"}, {DisplayName: "NW-1"}}}},
		"CardsBlockedBy":    {{tenant, []string{card}}},
		"CardsLinked":       {{tenant, card}},
		"CardsPending":      {{now, 10}, {now.Add(2 * time.Hour), 3}},
		"CardPendingEIDs":   {{tenant, []string{"d0005", "none"}}},
		"CardPendingRemove": {{tenant, []*tracker.Card{{ID: card}}}},
		"CardPendingTouch":  {{tracker.PendingCard{TenantID: tenant, CardID: card}, now}},
		"CardNumbersTake":   {{tenant, 1}},
		"CardComments":      {{tenant, card}},
		"CardCount":         {{tenant, "work", "done"}, {tenant, "work", ""}},
		"CardList": {
			{tracker.CardListParams{TenantID: tenant, Limit: 3}},
			{tracker.CardListParams{TenantID: tenant, BotID: "none", Limit: 3}},
			{tracker.CardListParams{TenantID: tenant, BoardID: "work", ColumnID: "todo", Limit: 3}},
			{tracker.CardListParams{TenantID: tenant, BoardID: "work", ColumnID: "done", Backward: true, Limit: 1}},
			{tracker.CardListParams{TenantID: tenant, After: &tracker.CardKey{BoardID: "work", ColumnID: "done", Position: "e"}, Limit: 3}},
		},
		"SeqAllocate":        {{tenant, 1, false}},
		"EventInsertMany":    {{tenant, []trigger.Event{trigger.VoidEvent(tenant, 6000)}}},
		"EventFillVoids":     {{tenant, []int64{6001}}},
		"EventRefs":          {{tenant, int64(0), int64(math.MaxInt64), 3}},
		"EventSeqsByEID":     {{tenant, []string{card, "none"}}},
		"EventList":          {{tenant, int64(2), int64(5)}},
		"EventListByCard":    {{tenant, card, int64(math.MaxInt64), 3}},
		"EventRemoveMany":    {{tenant, []int64{1}}},
		"HeadGet":            {{tenant}},
		"HeadsDirty":         {{now.Add(time.Hour), 10}},
		"HeadList":           {{tenant, 3}},
		"HeadLift":           {{tenant}},
		"HeadUpdate":         {{&trigger.Head{TenantID: tenant}, &trigger.Head{Cursor: 1}, time.Second}},
		"EffectMaterialize":  {{tenant, []trigger.Effect{{TenantID: tenant, ID: row}}}},
		"EffectClaim":        {{claim}, {slotted}, {early}, {slot}},
		"EffectReclaim":      {{claim}, {early}},
		"EffectSettleMany":   {{[]trigger.Settle{{Fence: trigger.Fence{TenantID: tenant, EffectID: row, ClaimID: "c"}, To: trigger.StateDone, Outcome: trigger.OutcomeLaunched, At: now}}}},
		"EffectUpdate":       {{trigger.Fence{TenantID: tenant, EffectID: row, ClaimID: "c"}, trigger.Step{}}},
		"EffectUpdateMany":   {{[]trigger.Effect{{TenantID: tenant, ID: row}}, trigger.Step{}}},
		"EffectGet":          {{tenant, row}},
		"EffectList":         lists,
		"EffectsHeld":        {{}},
		"EffectsUnannounced": {{now, 10}, {now.Add(2 * time.Hour), 3}},
		"EffectsDue":         {{now.Add(2 * time.Hour), []string(nil), 3}},
		"TenantsOverdue":     {{"", now, 10}},
		"EffectNextDue":      {{tenant, "bot:b"}},
		"EffectsOver":        {{tenant, "", int64(5000), 3}},
		"EffectRemoveMany":   {{tenant, []string{row}, now}},
		"TenantsParked":      {{10}},
		"LaneMarkMany":       {{[]trigger.LaneMark{{TenantID: tenant, Lane: "bot:b", Due: now}}}},
		"LanesDue":           {{now, 10}},
		"LaneReschedule":     {{trigger.Lane{TenantID: tenant, Lane: "bot:b"}, now}},
		"LanesLate":          {{}},
		"SchedulesDue":       {{now, 10}},
		"ScheduleMove":       {{&trigger.Subscription{TenantID: tenant, ID: "s"}, trigger.ScheduleStatus{}}},
		"SubscriptionRefs":   {{"md0003"}},
		"TokenByHash":        {{"none"}},
		"TokensGet":          {{[]string{"md0003"}}},
		"TokensRevoke":       {{"md0003", now}},
		"HooksWithToken":     {{}},
		"TenantsAlerted":     {{}},
		"TenantsSuspect":     {{trigger.SuspectQuery{Since: now.Add(time.Hour)}}},
		"TenantsSurvey":      {{trigger.SuspectQuery{Since: now.Add(time.Hour)}}},
		"OperatorSurvey":     {{}},
		"OperatorCount":      {{10}},
		"EffectsOfFleet":     {{trigger.EffectFilter{State: trigger.StateFailed}, "a", 3}},
		"HooksConnected":     {{}},
		"TenantsDeleting":    {{}},
		"TenantPurge":        {{"none", 10}, {"z", 3}},
		"FleetCount":         {{now, []trigger.Pause(nil), 10_000}},
		"RunOutputGet":       {{tenant, card}},
		"RunOutputPut":       {{&trigger.RunOutput{TenantID: tenant, EffectID: card}}},
		"LaunchesCount":      {{tenant, "b", time.Time{}.Add(-time.Hour), now}},
		"ChangesList":        {{tenant, "s", time.Time{}, 3}},
		"UsageSum":           {{tenant, time.Time{}, 3}},
		"ClockSync":          {{}},

		"BoardsDeclaredCount": {{tenant}},
		"BotUsageSince":       {{tenant, "b", now.Add(-time.Hour)}},
		"CardLinksGet":        {{tenant, []string{card}}},
		"CardsWithOpenPulls":  {{tenant, 3}},
		"EffectsInLine":       {{tenant, "line", 2}},
		"EffectsInLines":      {{tenant, []string{"line", "none"}, 2}},
		"RunsList":            {{tenant, "", "", 3}, {tenant, "b", "", 3}},
		"RunsWithUsage":       {{tenant, "b", now.Add(-time.Hour)}},
		"Dump":                {}, // it reads every document
	}
}

// No call visits more documents or index entries when the store has five times as many.
func TestNoQueryScans(t *testing.T) {
	t.Parallel()
	visits := func(n int) map[string]int64 {
		s := newStore()
		for _, tenant := range []string{"a", "m", "z"} {
			populate(t, s, tenant, n)
		}
		_, err := s.HeadLift(t.Context(), "m")
		require.NoError(t, err)
		out := make(map[string]int64)
		measure := func(name string, call func()) {
			before := s.visited
			call()
			out[name] = s.visited - before
		}
		all := calls(s.Now())
		for method := range reflect.TypeFor[trigger.Store]().Methods() {
			assert.True(t, method.Type.NumIn() == 0 || all[method.Name] != nil, "add %s to calls", method.Name)
		}
		for method, fn := range reflect.ValueOf(s).Methods() {
			for i, args := range all[method.Name] {
				in := []reflect.Value{reflect.ValueOf(t.Context())}
				for _, arg := range args {
					in = append(in, reflect.ValueOf(arg))
				}
				measure(fmt.Sprint(method.Name, " ", i), func() { fn.Call(in) })
			}
		}
		measure("Page", func() { _, _ = s.Audit().Page(t.Context(), "m", "d0010", 3) })
		measure("List", func() { _, _ = s.Subscriptions().List(t.Context(), "md0003") })
		measure("Save", func() {
			_ = s.Audit().Save(t.Context(), &trigger.AuditEntry{TenantID: "m", ID: "new", Revision: 1, At: s.Now()})
		})
		return out
	}
	small, large := visits(80), visits(400)
	for name := range large {
		// From sweepFrom documents on, Save also looks for the first expired one.
		assert.LessOrEqual(t, large[name], small[name]+1, name)
	}
}

// The tail reviews a card's unfinished rows for many events, so that must not read its history.
func TestUnfinishedRowsOfACard(t *testing.T) {
	t.Parallel()
	s := newStore()
	_, err := s.EffectMaterialize(t.Context(), "acme", []trigger.Effect{
		{TenantID: "acme", ID: "1", CardID: "c", State: trigger.StateDone}, {TenantID: "acme", ID: "2", CardID: "c", State: trigger.StateFailed},
	})
	require.NoError(t, err)
	for _, state := range []trigger.State{trigger.StateFailed, trigger.StateDone} {
		rows, err := s.EffectList(t.Context(), trigger.EffectQuery{TenantID: "acme", CardIDs: []string{"c"}, States: []trigger.State{state}, Limit: 1})
		require.NoError(t, err)
		require.Len(t, rows, 1)
		require.Equal(t, state, rows[0].State)
	}
}

func TestTermsSortAsTheirFields(t *testing.T) {
	t.Parallel()
	fields := rapid.SliceOfN(rapid.StringOfN(rapid.RuneFrom([]rune("\x00\x01\x02/a")), 0, 3, -1), 1, 3)
	rapid.Check(t, func(t *rapid.T) {
		a, b := fields.Draw(t, "a"), fields.Draw(t, "b")
		require.Equal(t, slices.Compare(a, b), strings.Compare(term(a...), term(b...)))
		s, at := prefixed(a...), term(b...)
		require.Equal(t, len(a) <= len(b) && slices.Equal(a, b[:len(a)]), s.from <= at && at < s.to)
		require.Equal(t, key{a[0], b[0]}, keyIn(entry(term(a[1:]...), key{a[0], b[0]})))
		m, n := rapid.Int64().Draw(t, "m"), rapid.Int64().Draw(t, "n")
		require.Equal(t, m < n, number(m) < number(n))
	})
}

func inMemory[T any](d *docs[T]) int { return len(d.records) }

func openTemp(t *testing.T) *store {
	t.Helper()
	s, err := resume(filepath.Join(t.TempDir(), "triggerd.db"))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, s.Close()) })
	return s
}

// Documents leave memory after they are written and after they are read, and opening loads none.
func TestOnlyTheCacheIsInMemory(t *testing.T) {
	t.Parallel()
	s := openTemp(t)
	s.cache.limit = 20_000
	history := func(s *store) int {
		return inMemory(s.cards.docs) + inMemory(s.events.docs) + inMemory(s.effects.docs) + inMemory(s.audit.docs) + inMemory(s.outputs)
	}
	populate(t, s, "acme", 200)
	require.Less(t, history(s), 100)
	want := s.documents(t)
	require.Less(t, history(s), 100)

	path := s.db.Path()
	require.NoError(t, s.Close())
	again, err := open(path)
	require.NoError(t, err)
	require.Zero(t, history(again))
	require.Equal(t, want, again.documents(t))
	require.NoError(t, again.Close())
}

// A call waits for the unwritten changes that it shows, also by their absence, and for no others.
func TestReadsWaitForWhatTheyShow(t *testing.T) {
	t.Parallel()
	s, ctx := openTemp(t), t.Context()
	_, err := s.HeadLift(ctx, "acme")
	require.NoError(t, err)
	allocate := func() { _, _ = s.SeqAllocate(ctx, "acme", 1, false) }
	removeLane := func() {
		require.NoError(t, s.LaneMarkMany(ctx, []trigger.LaneMark{{TenantID: "acme", Lane: "l", Due: s.Now()}}))
		_, _ = s.LaneReschedule(ctx, trigger.Lane{TenantID: "acme", Lane: "l", Version: s.marks}, time.Time{})
	}
	removeCard := func() {
		card := &tracker.Card{TenantID: "acme", ID: "c", Rev: 1, Deleted: true}
		require.NoError(t, s.CardsWrite(ctx, tracker.CardWrite{Next: card})[0])
		require.NoError(t, s.CardPendingRemove(ctx, "acme", []*tracker.Card{card}))
	}
	for name, c := range map[string]struct {
		change, call func()
		waits        bool
	}{
		"the document":       {allocate, func() { _, _ = s.HeadGet(ctx, "acme") }, true},
		"an index":           {allocate, func() { _, _ = s.HeadsDirty(ctx, s.Now(), 1) }, true},
		"a removed entry":    {removeLane, func() { _, _ = s.LanesDue(ctx, s.Now(), 1) }, true},
		"a deleted document": {removeCard, func() { _, _ = s.CardsGet(ctx, "acme", []string{"c"}) }, true},
		"a count":            {removeCard, func() { _, _ = s.CardCount(ctx, "acme", "work", "") }, true},
		"a poison's attempt": {allocate, func() {
			_, _ = s.HeadUpdate(ctx, &trigger.Head{TenantID: "acme"}, &trigger.Head{Poison: trigger.PoisonWatch{Seq: 1, Tries: 1}}, 0)
		}, true},
		"another collection": {allocate, func() { _, _ = s.TokenByHash(ctx, "hash") }, false},
	} {
		c.change()
		require.False(t, s.latest.closed, name)
		c.call()
		require.Equal(t, c.waits, s.latest.closed, name)
	}

	allocate()
	seq, path := s.heads.get(headKey("acme")).Seq, s.db.Path()
	require.NoError(t, s.Close())
	again, err := read(path)
	require.NoError(t, err)
	require.Equal(t, seq, again.heads.get(headKey("acme")).Seq, "Close writes what is left")
}

func TestExpiredDocumentsAreDeleted(t *testing.T) {
	t.Parallel()
	s := newStore()
	save := func(id string, at time.Time) {
		require.NoError(t, s.Receipts().Save(t.Context(), &trigger.Receipt{TenantID: "acme", ID: id, Revision: 1, At: at}))
	}
	for i := range sweepFrom / 2 {
		save(fmt.Sprint("old", i), s.Now().AddDate(-1, 0, 0))
	}
	for i := range sweepFrom {
		save(fmt.Sprint("new", i), s.Now())
	}
	left, err := s.Receipts().List(t.Context(), "acme")
	require.NoError(t, err)
	require.Len(t, left, sweepFrom)
	require.Equal(t, "new999", left[sweepFrom-1].ID)
}
