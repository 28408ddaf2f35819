package cli

import (
	"encoding/json"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func TestFsckOfAFile(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "triggerd.db")
	store, err := boardmem.Open(path)
	require.NoError(t, err)
	_, err = store.HeadLift(t.Context(), "acme")
	require.NoError(t, err)
	got := command(t, "fsck", "--data", path)
	require.Equal(t, exit.Failed, got.code)
	require.Contains(t, got.err, "Stop the server first")
	require.NoError(t, store.Close())

	got = command(t, "fsck", "--data", path)
	require.Zero(t, got.code, got.err)
	require.Equal(t, "no problems found in the stored data\n", got.out)
	require.Contains(t, got.err, "No replica is running")
	require.Contains(t, command(t, "fsck", "--data", path, "-o", "yaml").out, "findings:")

	// An event fired a subscription, and was passed without an effect.
	store, err = boardmem.Open(path)
	require.NoError(t, err)
	require.NoError(t, store.Subscriptions().Save(t.Context(), &trigger.Subscription{TenantID: "acme", ID: "greet~k3f9x2", Revision: 1}))
	seq, err := store.SeqAllocate(t.Context(), "acme", 1, false)
	require.NoError(t, err)
	require.NoError(t, store.EventInsertMany(t.Context(), "acme", []trigger.Event{{
		TenantID: "acme", Seq: seq, Source: trigger.SourceBoard,
		BoardEvent: tracker.BoardEvent{EID: "board:1", Kind: tracker.KindCreated, CardID: "c1", After: &tracker.Snapshot{}},
	}}))
	head, err := store.HeadGet(t.Context(), "acme")
	require.NoError(t, err)
	next := *head
	next.Cursor = seq
	_, err = store.HeadUpdate(t.Context(), head, &next, 0)
	require.NoError(t, err)
	require.NoError(t, store.Close())

	got = command(t, "fsck", "--data", path, "-o", "json")
	require.Equal(t, exit.Failed, got.code, got.err)
	var report ops.FsckReport
	require.NoError(t, json.Unmarshal([]byte(got.out), &report))
	require.Len(t, report.Findings, 1)
	require.Equal(t, ops.ProblemNoEffect, report.Findings[0].Problem)
	got = command(t, "fsck", "--data", path)
	require.Equal(t, exit.Failed, got.code)
	require.Contains(t, got.out, "acme: card.created of card c1 fired greet, but there is no launch.\n    Since ")

	store, err = boardmem.Open(path)
	require.NoError(t, err)
	require.NoError(t, store.Bots().Save(t.Context(), &trigger.Bot{TenantID: "acme", ID: "greeter~k3f9x2", Secret: "hunter2", Revision: 1}))
	require.NoError(t, store.Tokens().Save(t.Context(), &trigger.Token{ID: "t1", Name: "ci", Hash: "hunter2", Revision: 1}))
	require.NoError(t, store.Close())
	got = command(t, "fsck", "--data", path)
	require.Equal(t, exit.Failed, got.code)
	require.Contains(t, got.out, "acme: a secret of the bot greeter is stored in plain text.")
	require.Contains(t, got.out, "all tenants: the API token ci is stored in plain text.")
	require.NotContains(t, got.out+got.err, "hunter2")
}

func TestFsckOfAMisspeltDatabase(t *testing.T) {
	t.Parallel()
	for _, args := range [][]string{{"fsck"}, {"migrate"}, {"migrate", "--dry-run"}} {
		got := command(t, append(args, "--mongo-uri", testdb.URI(t), "--database", "tirggerd")...)
		require.Equal(t, exit.Failed, got.code, args)
		require.Contains(t, got.err, `has no database "tirggerd"`, args)
	}
}
