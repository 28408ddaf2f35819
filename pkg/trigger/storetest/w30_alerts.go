package storetest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (b *suite) TestW30_TenantsAlerted(t *testing.T) {
	index, ok := b.store.(trigger.AlertIndex)
	if !ok {
		t.Skip("the store does not implement trigger.AlertIndex")
	}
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
	ids, err := index.TenantsAlerted(t.Context())
	require.NoError(t, err)
	require.ElementsMatch(t, []string{"once", "twice"}, ids)
}

func (b *suite) TestW30_TheLedgerIsStoredWhole(t *testing.T) {
	now := b.store.Now()
	problem := trigger.ProblemReport{ID: "p1", Kind: "failed", Summary: "$2 launches failed", Count: 2}
	full := trigger.ProblemLedger{
		Triggers: []string{"a"}, Openings: []time.Time{now},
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
