package main

import (
	"context"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

func TestACommitLaunchesAndARollbackDoesNot(t *testing.T) {
	t.Parallel()
	app := testdb.Name(t)
	store := testdb.Store(t)
	ctx, cancel := context.WithTimeout(t.Context(), wait.Deadline)
	defer cancel()
	var out strings.Builder
	require.NoError(t, run(ctx, testdb.URI(t), app, store.Database().Name(), &out))
	require.Equal(t, "T-1 was rolled back\nlaunched for T-2\n", out.String())

	var cards []string
	require.NoError(t, store.Database().Client().Database(app).Collection("cards").Distinct(ctx, "_id", bson.D{}).Decode(&cards))
	require.Equal(t, []string{"T-2"}, cards)
	launches, err := store.Database().Collection("trigger_effects").CountDocuments(ctx, bson.D{})
	require.NoError(t, err)
	require.EqualValues(t, 1, launches)
}
