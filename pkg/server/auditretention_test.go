package server

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestAuditRetentionAppliesToCallsAndSignIns(t *testing.T) {
	t.Parallel()
	for setting, want := range map[time.Duration]time.Duration{0: 400 * 24 * time.Hour, time.Hour: time.Hour} {
		b := setup(t, withTiming(func(timing *Timing) { timing.AuditRetention = setting }))
		token, err := b.server.api.SessionStart(t.Context(), api.TokenParams{Name: "ana", Role: trigger.RoleAdmin}, "")
		require.NoError(t, err)
		b.send(t, token, http.MethodPut, "/v1/pause", "", "")
		entries, err := b.Mem.Audit().List(t.Context(), "")
		require.NoError(t, err)
		require.Len(t, entries, 2)
		for _, e := range entries {
			require.Equal(t, want, trigger.KeyOf(&e).ExpireAt.Sub(e.At), e.Operation)
		}
	}
}
