package enginetest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// A row that stays as it is is seen once, whatever becomes of the others
// between the pages.
func TestEffectList_PagesStayWhileRowsChange(t *testing.T) {
	b := Embedded(t)
	const n = 30
	var changing []trigger.Effect
	for i := range n {
		if row := b.RowIn(t, i+1, trigger.StateFailed); i%3 == 0 {
			changing = append(changing, row)
		}
	}
	seen := make(map[int64]int)
	for after := ""; ; {
		rows, err := b.Real.EffectList(t.Context(), trigger.EffectQuery{
			TenantID: Tenant, EffectFilter: trigger.EffectFilter{State: trigger.StateFailed}, AfterID: after, Limit: 4,
		})
		require.NoError(t, err)
		if len(rows) == 0 {
			break
		}
		for i := range rows {
			seen[rows[i].EventSeq]++
		}
		after = rows[len(rows)-1].ID
		if len(changing) > 1 { // from both ends
			last := len(changing) - 1
			b.Decide(t, changing[0], trigger.ActionDiscard)
			b.Decide(t, changing[last], trigger.ActionReplay)
			changing = changing[1:last]
		}
	}
	for i := range n {
		if i%3 != 0 {
			require.Equal(t, 1, seen[int64(i+1)], "row %d", i+1)
		} else {
			require.LessOrEqual(t, seen[int64(i+1)], 1, "row %d", i+1)
		}
	}
	require.Less(t, len(seen), n, "some went before their page came")
}
