package pace

import (
	"context"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestW31_ALimitHoldsOnlyTheConnectionsOfItsAccount(t *testing.T) {
	t.Parallel()
	withKey := func(account string) *trigger.Hook {
		hook := linearHook()
		hook.Credential = trigger.Sealed(account)
		return hook
	}
	installed := func(repository string) *trigger.Hook {
		return &trigger.Hook{TenantID: "acme", Token: "key", HookSpec: trigger.HookSpec{Provider: "github", AppID: 7, Repositories: []string{repository}}}
	}
	identify := func(_ context.Context, hook *trigger.Hook) (string, error) { return string(hook.Credential), nil }
	for owner, hooks := range map[string]map[string]*trigger.Hook{
		"":     {"limited": withKey("ana"), "same": withKey("ana"), "other": withKey("bo")},
		"octo": {"limited": installed("octo/web"), "same": installed("Octo/api"), "other": installed("else/web")},
	} {
		store := boardmem.New()
		for id, hook := range hooks {
			hook.ID = id
			hook.Revision = 1
			require.NoError(t, store.Hooks().Save(t.Context(), hook))
		}
		require.NoError(t, ShareByAccount(t.Context(), store, hooks["same"], identify))
		New(store, hooks["limited"], owner, zerolog.Nop()).Limited(t.Context(), time.Hour, false)
		require.ErrorContains(t, New(store, hooks["same"], owner, zerolog.Nop()).Wait(WithBulk(t.Context()), Read), "rate limited")
		for id, want := range map[string]int{"same": 0, "other": 1} {
			n, _, err := AdmitWrites(t.Context(), store, hooks[id], 1)
			require.NoError(t, err)
			require.Equal(t, want, n, id)
		}
	}
}
