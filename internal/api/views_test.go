package api

import (
	"fmt"
	"testing"

	"github.com/triggerd/triggerd/internal/testing/partialrows"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestFields_ShortIDs(t *testing.T) {
	partialrows.Compare(t, func(t *testing.T, w *partialrows.World, see func(any, error)) {
		a := &API{Params: Params{Store: w.Store}}
		for _, row := range w.Rows {
			for _, id := range []string{row.ID, row.ProgressID()} {
				in := &EffectInput{TenantInput: TenantInput{Tenant: partialrows.Tenant}, Effect: trigger.ShortID(id)}
				see(fmt.Sprint(a.effectID(t.Context(), in)), nil)
			}
		}
	})
}
