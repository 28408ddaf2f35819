package bots

import (
	"testing"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/testing/clitest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/server"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// startServer starts a server with the tenant acme, and returns an admin's client.
func startServer(t *testing.T, outgoing launch.HTTPParams) *client.Client {
	t.Helper()
	store := boardmem.New()
	launcher := launch.New(outgoing)
	t.Cleanup(launcher.Close)
	replica, err := server.New(server.Params{
		Store: store, Sealer: clitest.NewSealer(t), Launcher: launcher, Trackers: launcher.HTTP(),
		Logger: zerolog.Nop(), Name: "test", Listen: "127.0.0.1:0", Timing: server.TimingDefault(),
	})
	require.NoError(t, err)
	require.NoError(t, replica.Start(t.Context()))
	t.Cleanup(replica.Stop)

	_, token, err := api.TokenCreate(t.Context(), store, api.TokenParams{Name: "admin", Role: trigger.RoleAdmin})
	require.NoError(t, err)
	admin, err := client.New(client.Params{URL: "http://" + replica.Addr(), Token: token})
	require.NoError(t, err)
	t.Cleanup(admin.Close)
	require.NoError(t, admin.Create(t.Context(), client.Path("tenants"), api.NewTenantBody{ID: "acme", Name: "Acme"}, nil))
	return admin
}
