package enginetest

import (
	"context"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// withoutInserts is the store of a replica that dies after it has recorded a report.
type withoutInserts struct{ trigger.Store }

func (withoutInserts) EffectMaterialize(context.Context, string, []trigger.Effect) ([]trigger.EffectRef, error) {
	return nil, ErrCut
}

// A run fails, and a person retries the launch before any replica has announced the failure.
func TestA1_ARetryThatStartsNoRunKeepsTheEarlierFailure(t *testing.T) {
	t.Parallel()
	block := func(t *testing.T, r *Replica) {
		r.CreateCard(t, Tenant, "c2")
		r.Change(t, Tenant, "c1", EditBy(Mona, tracker.Edit{BlockedBy: &[]string{"c2"}}))
	}
	replace := func(t *testing.T, r *Replica) {
		_, err := r.Board.Delete(t.Context(), Tenant, "c1", Mona)
		require.NoError(t, err)
		r.CreateCard(t, Tenant, "c1")
	}
	for name, c := range map[string]struct {
		meanwhile func(t *testing.T, r *Replica)
		want      trigger.State
	}{
		"the retry waits": {meanwhile: block, want: trigger.StateWaiting},
		"the retry ends":  {meanwhile: replace, want: trigger.StateDone},
	} {
		t.Run(name, func(t *testing.T) {
			Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
				r.Announcer.Prefers = func(string) bool { return false }
				launch := r.flowing(t, AwaitingBlockers)
				Pass(time.Minute)
				dying := engine.NewRuns(withoutInserts{r.Store}, zerolog.Nop())
				_, err := dying.Report(t.Context(), Tenant, launch.ID, 0, &trigger.Report{State: trigger.RunFailed})
				require.NoError(t, err)

				c.meanwhile(t, r)
				r.Decide(t, launch.ID, trigger.ActionReplay)
				require.Equal(t, c.want, r.Rows(t, Tenant)[0].State)
				require.Empty(t, r.Kinds(t), "the announcer has not stepped in yet")

				Pass(time.Minute)
				require.Equal(t, []string{string(trigger.KindRunFailed)}, r.Kinds(t))
				require.Equal(t, trigger.StateDone, r.action(t, ">failed").State)
				require.Equal(t, c.want, r.Rows(t, Tenant)[0].State)
			})
		})
	}
}
