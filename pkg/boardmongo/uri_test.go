package boardmongo_test

import (
	"context"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
)

// uriOf returns the test server's URI with a database.
func uriOf(t *testing.T, database string) string {
	t.Helper()
	u, err := url.Parse(testdb.URI(t))
	require.NoError(t, err)
	u.Path = "/" + database
	return u.String()
}

func TestConnect_UsesTheDatabaseOfTheURI(t *testing.T) {
	t.Parallel()
	production, explicit := testdb.Name(t), testdb.Name(t)
	require.NoError(t, bare(t, production, nil).SchemaApplyTest(t.Context(), boardmongo.TestSchema{}, silent))
	for flag, want := range map[string]string{"": production, explicit: explicit} {
		store, err := boardmongo.Connect(t.Context(), boardmongo.Params{URI: uriOf(t, production), Database: flag})
		require.NoError(t, err)
		t.Cleanup(func() { _ = store.Close(context.Background()) })
		require.Equal(t, want, store.Database().Name())
		require.Empty(t, store.Warnings())
	}
}

func TestConnect_AnInstallationStaysInItsDatabase(t *testing.T) {
	t.Parallel()
	named, fallback := testdb.Name(t), testdb.Name(t)
	chosen := func() (string, []boardmongo.Problem) {
		store := bare(t, named, nil)
		name, err := store.ChooseDatabase(t.Context(), uriOf(t, named), fallback)
		require.NoError(t, err)
		return name, store.Warnings()
	}
	insertAll(t, bare(t, named, nil), "tenants", []any{bson.M{"_id": "of another program"}})
	name, warnings := chosen()
	require.Equal(t, named, name, "a new installation")
	require.Empty(t, warnings)

	insertAll(t, bare(t, fallback, nil), "api_tokens", []any{bson.M{"_id": "/1"}})
	name, warnings = chosen()
	require.Equal(t, fallback, name, "an existing installation")
	require.Len(t, warnings, 1)
	require.Contains(t, warnings[0].Do, "--database "+fallback)

	require.NoError(t, bare(t, named, nil).Database().Collection("tenants").Drop(t.Context()))
	require.NoError(t, bare(t, named, nil).SchemaApplyTest(t.Context(), boardmongo.TestSchema{}, silent))
	name, warnings = chosen()
	require.Equal(t, named, name, "two installations")
	require.Empty(t, warnings)
}

func TestConnect_OnlyAnOlderInstallationIsTheFallback(t *testing.T) {
	t.Parallel()
	tenant := []any{bson.M{"_id": "/home"}}
	for name, c := range map[string]struct {
		before     map[string][]any
		isFallback bool
	}{
		"created by this version": {nil, false},
		"without a format marker": {map[string][]any{"tenants": tenant}, true},
		"with an older marker":    {map[string][]any{"schema": {bson.M{"_id": "format", "format": 2}}}, true},
	} {
		staging, fallback := testdb.Name(t), testdb.Name(t)
		store := bare(t, fallback, nil)
		for coll, docs := range c.before {
			insertAll(t, store, coll, docs)
		}
		require.NoError(t, store.SchemaApplyTest(t.Context(), boardmongo.TestSchema{}, silent))
		insertAll(t, store, "api_tokens", []any{bson.M{"_id": "/1"}})
		require.NoError(t, store.SchemaApplyTest(t.Context(), boardmongo.TestSchema{}, silent), "a restart changes nothing")
		chosen, err := store.ChooseDatabase(t.Context(), uriOf(t, staging), fallback)
		require.NoError(t, err)
		require.Equal(t, c.isFallback, chosen == fallback, name)
	}
}
