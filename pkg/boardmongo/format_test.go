package boardmongo_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/event"

	"github.com/triggerd/triggerd/internal/store/storeformat"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
)

func TestFormat_IsCheckedBeforeTheFirstWrite(t *testing.T) {
	t.Parallel()
	format1 := bson.M{"_id": "indexes", "version": 6, "begun": 6}
	marker := func(format int) bson.M { return bson.M{"_id": "format", "format": format} }
	for name, c := range map[string]struct {
		schema            []bson.M
		tenants           []string
		rejected, warning string
	}{
		"new":                        {},
		"unmarked":                   {tenants: []string{"/acme"}},
		"marked":                     {schema: []bson.M{marker(2)}, tenants: []string{"/acme"}},
		"format 1":                   {schema: []bson.M{format1}, tenants: []string{"acme", "0day"}, rejected: "has format 1"},
		"format 1 without tenants":   {schema: []bson.M{format1}, rejected: "has format 1"},
		"format 1 under a marker":    {schema: []bson.M{format1, marker(2)}, tenants: []string{"acme"}, rejected: "has format 1"},
		"formats 1 and 2":            {schema: []bson.M{format1}, tenants: []string{"acme", "/acme"}, warning: "also has data of format 1"},
		"a later format":             {schema: []bson.M{marker(3)}, tenants: []string{"/acme"}, rejected: "Use the newer version"},
		"a later format and the 1st": {schema: []bson.M{format1, marker(3)}, tenants: []string{"/acme"}, rejected: "has format 3"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			database := testdb.Name(t)
			setup := bare(t, database, nil)
			for _, doc := range c.schema {
				insertAll(t, setup, "schema", []any{doc})
			}
			for _, key := range c.tenants {
				insertAll(t, setup, "tenants", []any{bson.M{"_id": key}})
			}
			readsOnly := &event.CommandMonitor{Started: func(_ context.Context, e *event.CommandStartedEvent) {
				assert.Contains(t, []string{"hello", "find", "endSessions"}, e.CommandName)
			}}
			store, err := boardmongo.Connect(t.Context(), boardmongo.Params{URI: testdb.URI(t), Database: database, Monitor: readsOnly})
			if c.rejected != "" {
				require.ErrorIs(t, err, storeformat.ErrUnsupported)
				require.ErrorContains(t, err, c.rejected)
				return
			}
			require.NoError(t, err)
			require.NoError(t, store.Close(t.Context()))
			if c.warning == "" {
				require.Empty(t, store.Warnings())
				return
			}
			require.Len(t, store.Warnings(), 1)
			require.Contains(t, store.Warnings()[0].What, c.warning)
		})
	}
}

func TestFormat_SchemaApplyWritesTheMarkerOnce(t *testing.T) {
	t.Parallel()
	store := bare(t, testdb.Name(t), nil)
	markers := store.Database().Collection("schema")
	formatAfterApply := func() int {
		require.NoError(t, store.SchemaApplyTest(t.Context(), boardmongo.TestSchema{}, silent))
		var marker struct{ Format int }
		require.NoError(t, markers.FindOne(t.Context(), bson.M{"_id": "format"}).Decode(&marker))
		return marker.Format
	}
	require.Equal(t, 2, formatAfterApply())
	_, err := markers.UpdateByID(t.Context(), "format", bson.M{"$set": bson.M{"format": 3}})
	require.NoError(t, err)
	require.Equal(t, 3, formatAfterApply(), "the marker of a migration was overwritten")
}
