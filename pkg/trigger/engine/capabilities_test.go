package engine

import (
	"bytes"
	"strings"
	"testing"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/bulkwork"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/admission"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/backlog"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/gate"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
)

func TestNewWarnsOfWhatAStoreLacks(t *testing.T) {
	t.Parallel()
	store := boardmem.New()
	var log bytes.Buffer
	New(Params{Store: store, Logger: zerolog.New(&log)})
	require.Empty(t, log.String())

	New(Params{Logger: zerolog.New(&log), Store: struct {
		trigger.Store
		trigger.RunIndex
	}{store, store}})
	for _, missing := range []string{"BlockerIndex", "ConnectedHooks", "CheckFormat", "LinkIndex", "OpenPullIndex", "RunOutputs", "QueueIndex"} {
		require.Equal(t, 1, strings.Count(log.String(), missing), missing)
	}
	require.NotContains(t, log.String(), "RunIndex")
}

func TestW31_AWrappedOutboxKeepsThePace(t *testing.T) {
	t.Parallel()
	store := boardmem.New()
	_, err := store.HeadLift(t.Context(), "acme") // creates the head
	require.NoError(t, err)
	w := New(Params{Store: store}).Worker
	w.Outbox = struct{ trigger.EffectOutbox }{store}
	w.Lanes = struct{ trigger.Lanes }{store}
	lane := rows.Lane{TenantID: "acme", Name: bulkwork.Lane{Kind: bulkwork.Actions, HookID: "hook"}.Name()}
	w.pool = admission.NewPool(8*backlog.WritesMax, 0, 0)
	g := w.newGate(t.Context())
	visits, err := g.BeginVisits(t.Context(), admission.NewVisits(w.pool, w.Wake).BeginRound(), []trigger.Lane{{TenantID: lane.TenantID, Lane: lane.Name}})
	require.NoError(t, err)
	require.Greater(t, visits[0].Room(), backlog.WritesMax)
	admitted, err := g.Admit(t.Context(), gate.Request{Lane: lane, Rows: visits[0].Share, Visit: visits[0]})
	require.NoError(t, err)
	require.Positive(t, admitted.Rows)
	require.LessOrEqual(t, admitted.Rows, backlog.WritesMax)
}
