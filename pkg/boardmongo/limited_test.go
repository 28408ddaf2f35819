package boardmongo_test

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestT6_TheRowsOfAnEventShareItsData(t *testing.T) {
	t.Parallel()
	store := open(t)
	var rows []trigger.Effect
	for i, data := range []string{`"same"`, `"same"`, `"else"`} {
		row := enginetest.Effect(1, trigger.LaneActions, store.Now())
		row.ID += fmt.Sprintf("-%d", i)
		row.Event.Data = json.RawMessage(data)
		rows = append(rows, row)
	}
	_, err := store.EffectMaterialize(t.Context(), enginetest.Tenant, rows)
	require.NoError(t, err)
	read, err := store.EffectList(t.Context(), trigger.EffectQuery{TenantID: enginetest.Tenant, Limit: 10})
	require.NoError(t, err)
	require.Same(t, &read[0].Event.Data[0], &read[1].Event.Data[0])
	require.JSONEq(t, `"else"`, string(read[2].Event.Data))
}
