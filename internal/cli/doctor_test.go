package cli

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
)

func TestDoctor(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	require.NoError(t, store.Database().Collection("cards").Indexes().DropOne(t.Context(), "pending_at"))
	_, err := store.HeadLift(t.Context(), "acme")
	require.NoError(t, err)
	flags := []string{"doctor", "--mongo-uri", testdb.URI(t), "--database", store.Database().Name()}
	got := command(t, flags...)
	require.Equal(t, exit.Troubles, got.code, got.err)
	require.Contains(t, got.out, "✗ Indexes are missing or not ready: cards.pending_at.")

	require.NoError(t, store.SchemaApply(t.Context()))
	got = command(t, append(flags, "-o", "json")...)
	require.Zero(t, got.code, got.err)
	var d boardmongo.Diagnosis
	require.NoError(t, json.Unmarshal([]byte(got.out), &d))
	require.Contains(t, d.Server, "MongoDB ")

	got = command(t, "doctor")
	require.Zero(t, got.code)
	require.Contains(t, got.out, "no database to check")
}
