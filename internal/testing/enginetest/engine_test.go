package enginetest

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// A card that comes to carry the label launches the bot once.
func TestEngine_ACardLaunchesItsBotOnce(t *testing.T) {
	var launched []string
	Virtual(t, func(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
		launched = append(launched, r.Key)
		return trigger.Launched{RunID: "run"}, nil
	}, func(t *testing.T, r *Replica) {
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		r.StartCore(t)
		r.CreateCard(t, Tenant, "c1", "bug")
		Pass(time.Minute)
		require.Len(t, launched, 1)
		require.Equal(t, trigger.StateDone, r.Rows(t, Tenant)[0].State)
	})
}
