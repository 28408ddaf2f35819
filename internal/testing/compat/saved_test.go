package compat_test

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.yaml.in/yaml/v3"

	"github.com/triggerd/triggerd/internal/store/archive"
	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// readFixture returns the secrets of a release's embedded store, and the shift that makes its data a minute old.
func readFixture(t *testing.T, r release) (f fixture, shift time.Duration) {
	t.Helper()
	text, err := os.ReadFile(r.baseline("file.json"))
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &f))
	return f, time.Since(f.RecordedAt).Truncate(time.Second) - time.Minute
}

// The backup has the data of the release's embedded store, so both stores must read the same dump from it.
func TestCompat_StoredBackup(t *testing.T) {
	t.Parallel()
	for _, target := range []string{"file", "mongo"} {
		t.Run(target, func(t *testing.T) {
			t.Parallel()
			_, shift := readFixture(t, release0120)
			backup, err := os.Open(release0120.baseline("backup.gz"))
			require.NoError(t, err)
			defer func() { assert.NoError(t, backup.Close()) }()
			restore := &archive.Restore{Archive: backup, Progress: func(string, []byte) error { return nil }}
			documents := func(put func(string, []byte) error) error {
				return restore.Documents(func(collection string, raw []byte) error {
					var doc bson.D
					require.NoError(t, bson.Unmarshal(raw, &doc))
					raw, err := bson.Marshal(shifted(doc, shift))
					require.NoError(t, err)
					return put(collection, raw)
				})
			}
			finish := func(ctx context.Context, store trigger.Store) error {
				var was, is any
				require.NoError(t, json.Unmarshal(release0120.gunzip(t, "file.dump.json.gz"), &was))
				require.NoError(t, json.Unmarshal(dump(t, store), &is))
				assert.Empty(t, lost("", was, is, shift))
				require.NoError(t, restore.Finish(ctx, store))
				report, err := (&ops.Fsck{Store: store, IsSealed: seal.IsSealed}).Check(ctx)
				require.NoError(t, err)
				assert.Empty(t, report.Findings)
				return nil
			}
			if target == "file" {
				require.NoError(t, boardmem.Load(t.Context(), filepath.Join(t.TempDir(), "triggerd.db"), documents, finish))
				return
			}
			require.NoError(t, boardmongo.Load(t.Context(), boardmongo.Params{URI: testdb.URI(t), Database: testdb.Name(t)}, documents, finish))
		})
	}
}

// The export changes nothing in the store that it came from, and gives an empty store the same resources.
func TestCompat_StoredExport(t *testing.T) {
	t.Parallel()
	f, shift := readFixture(t, release0120)
	sealer, err := seal.Load(f.SealKey, "")
	require.NoError(t, err)
	saved, err := os.ReadFile(release0120.baseline("export.yaml"))
	require.NoError(t, err)
	applyTo := func(store trigger.Store, text string) apply.Result {
		file, err := apply.Parse("export.yaml", []byte(text))
		require.NoError(t, err)
		getenv := func(string) (string, bool) { return f.BotSecret, true }
		result, err := apply.Apply(t.Context(), file, apply.Params{Store: store, Sealer: sealer, Clock: store, Getenv: getenv})
		require.NoError(t, err)
		return result
	}
	result := applyTo(openFile(t, release0120, shift), string(saved))
	require.False(t, result.Changed(), result.String())

	store := boardmem.New()
	applyTo(store, strings.ReplaceAll(string(saved), "/***", "/launch")) // an export hides the paths of bots' URLs
	exported, err := apply.Export(t.Context(), tenant, store)
	require.NoError(t, err)
	var was, is struct{ Tenants []exportedTenant }
	require.NoError(t, yaml.Unmarshal(saved, &was))
	require.NoError(t, yaml.Unmarshal([]byte(exported.File), &is))
	before, after := was.Tenants[0], is.Tenants[0]
	assert.Equal(t, before.Rest, after.Rest)
	require.NotEmpty(t, before.Subscriptions)
	assert.Equal(t, before.Subscriptions, after.Triggers)
	assert.Empty(t, after.Subscriptions)
	require.NotEmpty(t, after.Connections)
	for _, hook := range before.Hooks {
		if hook["provider"] == "github" { // the export omits them, so a new connection has the defaults
			hook["commands"] = true
			hook["blockers"] = true
		}
	}
	assert.ElementsMatch(t, before.Hooks, append(after.Connections, after.Hooks...))
}

// exportedTenant separates the lists whose keys have changed from the other fields of a tenant.
type exportedTenant struct {
	Subscriptions, Triggers, Hooks, Connections []map[string]any
	Rest                                        map[string]any `yaml:",inline"`
}
