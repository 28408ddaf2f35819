package storetest

import (
	"errors"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (b *suite) TestW30_TenantsAlerted(t *testing.T) {
	for _, c := range []struct {
		tenant, id string
		kind       tracker.Kind
		disabled   bool
	}{
		{"twice", "a", trigger.KindProblemOpened, false},
		{"once", "b", trigger.KindProblemCleared, false},
		{"twice", "c", trigger.KindProblemCleared, false},
		{"disabled", "a", trigger.KindProblemOpened, true},
		{"other", "a", trigger.KindEffectFailed, false},
	} {
		s := &trigger.Subscription{TenantID: c.tenant, ID: c.id}
		s.On.Kinds = []tracker.Kind{trigger.KindRunLost, c.kind}
		s.Disabled = c.disabled
		s.Edited(b.store.Now())
		require.NoError(t, b.store.Subscriptions().Save(t.Context(), s))
	}
	ids, err := b.store.TenantsAlerted(t.Context())
	require.NoError(t, err)
	require.ElementsMatch(t, []string{"once", "twice"}, ids)
}

func (b *suite) TestW30_TenantsSuspect(t *testing.T) {
	ctx := t.Context()
	now := b.store.Now()
	old := now.Add(-time.Hour)
	run := &trigger.Run{}
	for id, row := range map[string]trigger.Effect{
		"pending":     {State: trigger.StatePending, NotBefore: now.Add(time.Hour)},
		"claimed":     {State: trigger.StateClaimed, NotBefore: now},
		"running":     {State: trigger.StateRunning},
		"unconfirmed": {State: trigger.StateReconcile},
		"failed":      {State: trigger.StateFailed},
		"blocked":     {State: trigger.StateWaiting, Reason: trigger.ReasonBlocked},
		"unwarned":    {State: trigger.StateWaiting, Reason: trigger.ReasonUnwarned},
		"new-run":     {State: trigger.StateDone, Run: run, UpdatedAt: now},
		"old-run":     {State: trigger.StateDone, Run: run, UpdatedAt: old},
		"done":        {State: trigger.StateDone, UpdatedAt: now},
		"made-good":   {State: trigger.StateFailed, MadeGoodBy: "later"},
		"timer":       {State: trigger.StateWaiting, Reason: trigger.ReasonNotDue},
		"held":        {State: trigger.StateHeld},
		"discarded":   {State: trigger.StateDiscarded},
	} {
		row.TenantID = id
		row.Kind = trigger.KindLaunch
		row.Lane = trigger.LaneBot("b")
		for seq := range int64(2) {
			row.ID = trigger.EffectID(trigger.EventID(id, seq+1), "s")
			_, err := b.store.EffectMaterialize(ctx, id, []trigger.Effect{row})
			require.NoError(t, err)
		}
	}
	for _, s := range []trigger.Subscription{
		{TenantID: "failing", Failing: "no such key"},
		{TenantID: "storm", Paused: true, PausedBy: trigger.StormGuard},
		{TenantID: "unprotected", Paused: true, PausedBy: trigger.PausedByTriggerd},
		{TenantID: "paused", Paused: true, PausedBy: "mona"},
	} {
		s.ID = "s"
		s.Revision = 1
		require.NoError(t, b.store.Subscriptions().Save(ctx, &s))
	}
	for id, problems := range map[string][]trigger.AnnouncedProblem{"announced": {{OpenedAt: now}}, "empty-ledger": {}} {
		ledger := &trigger.ProblemLedger{Triggers: []string{"s"}, Problems: problems}
		require.NoError(t, b.store.Receipts().Save(ctx, &trigger.Receipt{TenantID: id, ID: "r", Revision: 1, At: now, Problems: ledger}))
	}
	const noTenant = "" // a call for the fleet, which may have changed any tenant
	for id, at := range map[string]time.Time{"new-call": now, "old-call": old, noTenant: now} {
		require.NoError(t, b.store.Audit().Save(ctx, &trigger.AuditEntry{TenantID: id, ID: "a", Revision: 1, At: at}))
	}
	require.NoError(t, b.store.Audit().Save(ctx, &trigger.AuditEntry{TenantID: "kept-briefly", ID: "a", Revision: 1, At: now, Retention: time.Hour}))
	require.NoError(t, b.store.Audit().Save(ctx, &trigger.AuditEntry{TenantID: "kept-long", ID: "a", Revision: 1, At: old, Retention: 1000 * 24 * time.Hour}))
	refused := []trigger.HookDelivery{{Status: trigger.DeliveryAccepted}, {Status: trigger.DeliveryRefused}}
	for id, state := range map[string]trigger.HookState{
		"failed-poll":  {At: old, Follow: &trigger.HookFollow{NextAt: now, Problem: "status 401"}},
		"overdue":      {At: old, Follow: &trigger.HookFollow{NextAt: old}},
		"polled":       {At: now, Follow: &trigger.HookFollow{NextAt: now}},
		"refused":      {At: now, Deliveries: refused},
		"once-refused": {At: old, Deliveries: refused},
		"omitted":      {At: now, Deliveries: []trigger.HookDelivery{{Status: trigger.DeliveryAccepted, PayloadOmitted: true}}},
		"accepted":     {At: now, Deliveries: refused[:1]},
		"vanished":     {At: now, Comparison: &trigger.HookComparison{Vanished: []string{"bug"}}},
		"compared":     {At: now, Comparison: &trigger.HookComparison{Labels: []string{"bug"}}},
	} {
		state.TenantID = id
		state.ID = "h/state"
		state.Revision = 1
		require.NoError(t, b.store.HookStates().Save(ctx, &state))
	}
	got, err := b.store.TenantsSuspect(ctx, trigger.SuspectQuery{Since: now.Add(-time.Minute), OverdueBefore: now.Add(-time.Minute)})
	require.NoError(t, err)
	require.ElementsMatch(t, []string{"pending", "claimed", "running", "unconfirmed", "failed", "blocked", "unwarned", "failing", "storm", "unprotected", "announced"}, got.Troubled)
	require.ElementsMatch(t, []string{"new-run", "new-call", "kept-briefly", noTenant, "failed-poll", "overdue", "refused", "omitted", "vanished"}, got.Changed)
}

// versionedSuspects returns the store's search, and skips a store that has no versions.
func (b *suite) versionedSuspects(t *testing.T, q trigger.SuspectQuery) func() trigger.Suspects {
	search := func() trigger.Suspects {
		found, err := b.store.TenantsSuspect(t.Context(), q)
		require.NoError(t, err)
		return found
	}
	if search().Versions == nil {
		t.Skip("the store leaves trigger.Suspects.Versions nil")
	}
	return search
}

func (b *suite) TestT6_ASuspectsVersionChangesWithItsRowsAndTriggers(t *testing.T) {
	ctx := t.Context()
	now := b.store.Now()
	search := b.versionedSuspects(t, trigger.SuspectQuery{Since: now})
	add := func(tenantID string, from, to int64, state trigger.State) {
		var rows []trigger.Effect
		for seq := from; seq <= to; seq++ {
			at := now.Add(time.Duration(seq) * time.Millisecond)
			rows = append(rows, trigger.Effect{
				ID: trigger.EffectID(trigger.EventID(tenantID, seq), "s"), TenantID: tenantID, Kind: trigger.KindLaunch, Lane: trigger.LaneBot("b"),
				State: state, NotBefore: at, UpdatedAt: at,
			})
		}
		for some := range slices.Chunk(rows, 250) {
			_, err := b.store.EffectMaterialize(ctx, tenantID, some)
			require.NoError(t, err)
		}
	}
	changesOnly := func(tenantID string, write func()) {
		t.Helper()
		before := search().Versions
		write()
		after := search().Versions
		require.NotEqual(t, before[tenantID], after[tenantID])
		delete(before, tenantID)
		delete(after, tenantID)
		require.Equal(t, before, after)
	}
	decide := func(seq int64, action trigger.Action) func() {
		return func() {
			id := trigger.EffectID(trigger.EventID("a", seq), "s")
			_, err := trigger.Decide(ctx, b.store, trigger.Decision{TenantID: "a", EffectID: id, ID: "d", Action: action, By: "mona", At: now})
			require.NoError(t, err)
		}
	}
	changesOnly("a", func() { add("a", 1, 3, trigger.StateFailed) })
	changesOnly("m", func() { add("m", 1, 1100, trigger.StateFailed) })
	changesOnly("m", func() { add("m", 1101, 1101, trigger.StateFailed) })
	changesOnly("z", func() { add("z", 1, 2, trigger.StateFailed) })
	changesOnly("z", func() { add("z", 3, 3, trigger.StatePending) })
	changesOnly("a", decide(1, trigger.ActionDiscard))
	changesOnly("a", decide(2, trigger.ActionReplay))
	for _, s := range []trigger.Subscription{{ID: "s1", Failing: "no such key"}, {ID: "s2", Failing: "no such key"}, {ID: "s3", Paused: true, PausedBy: trigger.StormGuard}} {
		s.TenantID = "a"
		s.Revision = 1
		changesOnly("a", func() { require.NoError(t, b.store.Subscriptions().Save(ctx, &s)) })
	}
	require.ElementsMatch(t, []string{"a", "z"}, search().Live)
	before := search().Versions
	add("a", 4, 4, trigger.StateDone)
	require.Equal(t, before, search().Versions)
}

func (b *suite) TestT6_SuspectsHaveEditsAndDueLedgers(t *testing.T) {
	ctx := t.Context()
	now := b.store.Now()
	search := b.versionedSuspects(t, trigger.SuspectQuery{Since: now, EditedSince: now.Add(-time.Minute), DueBy: now})
	bot := &trigger.Bot{TenantID: "bot", ID: "b", Revision: 1, UpdatedAt: now}
	require.NoError(t, errors.Join(
		b.store.Tenants().Save(ctx, &trigger.Tenant{ID: "tenant", Revision: 1, UpdatedAt: now}),
		b.store.Tenants().Save(ctx, &trigger.Tenant{ID: "old", Revision: 1, UpdatedAt: now.Add(-time.Hour)}),
		b.store.Boards().Save(ctx, &tracker.Board{TenantID: "board", ID: "b", Revision: 1, UpdatedAt: now}),
		b.store.Bots().Save(ctx, bot),
		b.store.Subscriptions().Save(ctx, &trigger.Subscription{TenantID: "trigger", ID: "s", Revision: 1, UpdatedAt: now}),
		b.store.Projections().Save(ctx, &trigger.Projection{TenantID: "projection", ID: "p", Revision: 1, UpdatedAt: now}),
		b.store.Hooks().Save(ctx, &trigger.Hook{TenantID: "hook", ID: "h", Revision: 1, UpdatedAt: now}),
	))
	for id, at := range map[string]time.Time{"due": now, "later": now.Add(time.Second), "never": {}} {
		require.NoError(t, b.store.Receipts().Save(ctx, &trigger.Receipt{TenantID: id, ID: "r", Revision: 1, At: now, Problems: &trigger.ProblemLedger{CheckAt: at}}))
	}
	found := search()
	require.Equal(t, []string{"due"}, found.Due)
	require.ElementsMatch(t, []string{"tenant", "board", "bot", "trigger", "projection", "hook"}, slices.Collect(maps.Keys(found.Edits)))

	second := *bot
	second.ID = "second" // an apply gives all its documents one time
	require.NoError(t, b.store.Bots().Save(ctx, &second))
	later := search()
	require.NotSubset(t, found.Edits["bot"], later.Edits["bot"])
	require.Equal(t, found.Edits["hook"], later.Edits["hook"])
}

func (b *suite) TestW30_TheLedgerIsStoredWhole(t *testing.T) {
	now := b.store.Now()
	problem := trigger.ProblemReport{ID: "p1", Kind: "failed", Summary: "$2 launches failed", Count: 2}
	full := trigger.ProblemLedger{
		CheckAt: now, Triggers: []string{"a"}, Openings: []time.Time{now}, OwnerOpenings: []trigger.OwnerOpening{{Owner: "bot a", At: now}},
		Problems: []trigger.AnnouncedProblem{{Problem: problem, OpenedAt: now, ClearAfter: time.Hour}},
		Pending:  []trigger.Event{{TenantID: tenant, Problem: &problem, BoardEvent: tracker.BoardEvent{EID: "custom:1", At: now}}},
	}
	for i, ledger := range []trigger.ProblemLedger{full, {Triggers: []string{"b"}}, full} {
		require.NoError(t, b.store.Receipts().Save(t.Context(), &trigger.Receipt{TenantID: tenant, ID: "r", Revision: int64(i + 1), At: now, Problems: &ledger}))
		stored, err := b.store.Receipts().Get(t.Context(), tenant, "r")
		require.NoError(t, err)
		require.Equal(t, &ledger, stored.Problems)
	}
}
