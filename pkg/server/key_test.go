package server

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// unreadableBots has bots that can't be read.
type unreadableBots struct{ trigger.Store }

func (s unreadableBots) Bots() trigger.Table[trigger.Bot] { return unreadable{s.Store.Bots()} }

type unreadable struct{ trigger.Table[trigger.Bot] }

func (unreadable) List(context.Context, string) ([]trigger.Bot, error) {
	return nil, errors.New("a damaged bot")
}

// TestWrongSecretsDontStopAReplica: a replica refuses its seal key only if it is certain that the
// key opens nothing.
func TestWrongSecretsDontStopAReplica(t *testing.T) {
	t.Parallel()
	// bot makes a bot whose secret has another key.
	bot := func(t *testing.T, b *bundle, tenant, id string) {
		t.Helper()
		key, err := seal.ParseKey(seal.NewKey())
		require.NoError(t, err)
		other, err := seal.New(key)
		require.NoError(t, err)
		sealed, err := other.Seal(trigger.BotOwner(tenant, id), []byte("x"))
		require.NoError(t, err)
		require.NoError(t, b.Mem.Bots().Save(t.Context(), &trigger.Bot{TenantID: tenant, ID: id, BotSpec: trigger.BotSpec{URL: "http://127.0.0.1:1/"}, Secret: sealed, Revision: 1}))
	}
	t.Run("one old secret", func(t *testing.T) {
		t.Parallel()
		b := build(t)
		bot(t, b, "acme", "aaa")
		require.NoError(t, b.server.Start(t.Context()))
		b.server.Stop()
	})
	t.Run("many tenants with other keys", func(t *testing.T) {
		t.Parallel()
		b := build(t)
		for i := range 250 {
			id := fmt.Sprintf("aa%03d", i)
			require.NoError(t, b.Mem.Tenants().Save(t.Context(), &trigger.Tenant{ID: id, Name: id, Revision: 1}))
			bot(t, b, id, "implementer")
		}
		require.NoError(t, b.server.Start(t.Context()))
		b.server.Stop()
	})
	t.Run("many tenants, and a key that opens nothing", func(t *testing.T) {
		t.Parallel()
		b := build(t, withSealKeys(t, seal.NewKey()))
		for i := range 250 {
			id := fmt.Sprintf("aa%03d", i)
			require.NoError(t, b.Mem.Tenants().Save(t.Context(), &trigger.Tenant{ID: id, Name: id, Revision: 1}))
		}
		require.ErrorIs(t, b.server.Start(t.Context()), seal.ErrOtherKey)
	})
	t.Run("bots that can't be read", func(t *testing.T) {
		t.Parallel()
		b := build(t, func(_ *bundle, p *Params) { p.Store = unreadableBots{p.Store} })
		require.NoError(t, b.server.Start(t.Context()))
		b.server.Stop()
	})
}
