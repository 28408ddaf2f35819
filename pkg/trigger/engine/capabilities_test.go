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
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/backlog"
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
	admitted, _, err := w.admitBulk(t.Context(), lane, 2*backlog.WritesMax)
	require.NoError(t, err)
	require.Positive(t, admitted)
	require.LessOrEqual(t, admitted, backlog.WritesMax)
}
