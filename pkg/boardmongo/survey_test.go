package boardmongo_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestW30_OneTenantsRowsHideNoOthers(t *testing.T) {
	t.Parallel()
	sent := newCommands()
	store := openStore(t, sent)
	var docs []any
	for tenant, rows := range map[string]int64{"a": 1, "flood": 1100, "good": 200, "z": 2} {
		for seq := range rows {
			doc := bson.M{"_id": fmt.Sprint(tenant, "/", seq), "tenant_id": tenant, "state": "failed"}
			if tenant == "good" {
				doc["made_good_by"] = "later"
			}
			docs = append(docs, doc)
		}
	}
	for page := range slices.Chunk(docs, 300) {
		insertAll(t, store, "trigger_effects", page)
	}
	sent.reset()
	survey, err := store.TenantsSurvey(t.Context(), trigger.SuspectQuery{Since: store.Now(), OverdueBefore: store.Now()})
	require.NoError(t, err)
	require.Equal(t, trigger.Survey{Failed: map[string]int{"a": 1, "flood": 1000, "z": 2}}, survey)
	_, err = store.EffectsOfFleet(t.Context(), trigger.EffectFilter{State: trigger.StateFailed}, "a", 5)
	require.NoError(t, err)

	finds := sent.finds()
	require.Len(t, finds, 6, "three pages of failed rows, one of held rows, the union, and the list")
	for i, most := range map[int]int{0: 1000, 1: 1000, 2: 2, 3: 0, 5: 5} {
		plan := planOf(t, store, finds[i].body)
		require.False(t, plan.Sorts, i)
		require.LessOrEqual(t, plan.Read, most, i)
	}
	for coll, stages := range branches(finds[4].coll, finds[4].body) {
		plan := planOf(t, store, bson.D{{Key: "aggregate", Value: coll}, {Key: "pipeline", Value: stages}, {Key: "cursor", Value: bson.D{}}})
		require.Empty(t, plan.Scans, stages)
		require.Zero(t, plan.Read, stages)
	}
}

func TestW30_RejectedDocumentsOfAllTenantsAreCounted(t *testing.T) {
	t.Parallel()
	store := openStore(t, newCommands())
	const tenants = 51
	for i := range tenants {
		insertAll(t, store, "event_outbox", slices.Repeat([]any{bson.M{"_rejected": fmt.Sprint("t", i)}}, 100))
	}
	rejected, err := store.OutboxRejected(t.Context(), nil)
	require.NoError(t, err)
	require.Len(t, rejected, tenants)
}
