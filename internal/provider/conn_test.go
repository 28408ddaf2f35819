package provider_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestNoWebhooks(t *testing.T) {
	t.Parallel()
	at := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	rejected := trigger.HookDelivery{At: at.Add(time.Hour), Status: trigger.DeliveryRefused}
	heard := &trigger.HookState{Deliveries: []trigger.HookDelivery{rejected, {At: at, Status: trigger.DeliveryAccepted}}}
	hook := &trigger.Hook{Token: "sealed"}

	require.True(t, provider.NoWebhooks(hook, &trigger.HookState{}, time.Time{}), "no webhook has arrived")
	require.False(t, provider.NoWebhooks(hook, heard, at))
	require.True(t, provider.NoWebhooks(hook, heard, at.Add(time.Minute)), "only a rejected one has arrived since")
	require.False(t, provider.NoWebhooks(&trigger.Hook{}, &trigger.HookState{}, at), "polling needs a token")
	hook.Project = "https://github.com/users/mona/projects/1"
	require.True(t, provider.NoWebhooks(hook, heard, at), "a person's project sends no webhooks")
}
