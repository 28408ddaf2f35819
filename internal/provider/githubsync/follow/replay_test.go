package follow

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestARejectedWriteIsRetriedWhenTheTokenWorks(t *testing.T) {
	inWorlds(t, func(t *testing.T, w *world) {
		w.Repo("octo/hello")
		w.connect(repositories("octo/hello", "octo/gone"))
		row := trigger.Effect{
			ID: trigger.HookEffectID(trigger.EventID(tenant, 1), hookID, "write"), TenantID: tenant, Kind: trigger.KindProjection,
			HookID: hookID, Lane: trigger.LaneHook(hookID), State: trigger.StateFailed, Replay: trigger.ReplaySafe,
			CreatedAt: w.now(), UpdatedAt: w.now(), Errors: []trigger.AttemptError{{Status: http.StatusUnauthorized}},
		}
		_, err := w.store.EffectMaterialize(t.Context(), tenant, []trigger.Effect{row})
		require.NoError(t, err)
		r := w.poller()
		for _, step := range []struct {
			token string
			want  trigger.State
		}{{"revoked", trigger.StateFailed}, {githubtest.FineToken, trigger.StatePending}} {
			r.as(step.token).wait()
			got, err := w.store.EffectGet(t.Context(), tenant, row.ID)
			require.NoError(t, err)
			require.Equal(t, step.want, got.State)
		}
	})
}
