package appdb

import (
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/pgoutbox"
	"github.com/triggerd/triggerd/internal/testing/testpg"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// movingAddress stands for a name in DNS: a new connection reaches the current target, and an open one stays where it is.
type movingAddress struct {
	net.Listener
	target atomic.Pointer[testpg.Server]
}

func addressOf(server *testpg.Server) string { return fmt.Sprintf("127.0.0.1:%d", server.Port) }

func newMovingAddress(t *testing.T, target *testpg.Server) *movingAddress {
	t.Helper()
	socket, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = socket.Close() })
	a := &movingAddress{Listener: socket}
	a.target.Store(target)
	go func() {
		for client, err := socket.Accept(); err == nil; client, err = socket.Accept() {
			go a.forward(t.Context(), client)
		}
	}()
	return a
}

func (a *movingAddress) forward(ctx context.Context, client net.Conn) {
	defer func() { _ = client.Close() }()
	server, err := new(net.Dialer).DialContext(ctx, "tcp", addressOf(a.target.Load()))
	if err != nil {
		return
	}
	go func() {
		_, _ = io.Copy(server, client)
		_ = server.Close()
	}()
	_, _ = io.Copy(client, server)
}

func TestAfterASwitchoverTheCallsReachTheNewPrimary(t *testing.T) {
	t.Parallel()
	former := testpg.StartServer(t)
	database := former.Kanban(t)
	team := testpg.NewTeam(database.Connect(t, testpg.App), 1)
	address := newMovingAddress(t, former)
	db, err := Open(t.Context(), strings.Replace(database.URL(testpg.Reader), addressOf(former), address.Addr().String(), 1))
	require.NoError(t, err)
	defer db.Close()
	require.NoError(t, db.Check(t.Context()))

	primary := former.SwitchOver(t)
	promoted := testpg.Database{Server: primary, Name: database.Name}
	promoted.Connect(t, testpg.App).Do("select triggerd.import($1)", team.ID)
	standby := database.Connect(t, testpg.Owner)
	wait.Until(t, "the import's arrival on the standby", func() bool {
		return testpg.Value[int](standby, "select count(*) from triggerd.imported_tenants()") == 1
	})
	_, err = db.Collect(t.Context(), nil)
	var explained *pgoutbox.Error
	require.ErrorAs(t, err, &explained)
	require.Contains(t, explained.Cause, "it is read-only")

	address.target.Store(primary)
	collected, err := db.Collect(t.Context(), nil)
	require.NoError(t, err)
	require.Positive(t, collected.Handled)
}

func TestAfterAFailoverTheCallsReachTheCopy(t *testing.T) {
	t.Parallel()
	server := testpg.StartServer(t)
	database := server.Kanban(t)
	db, err := Open(t.Context(), database.URL(testpg.Reader))
	require.NoError(t, err)
	defer db.Close()
	require.NoError(t, db.Import(t.Context(), "kept"))
	standby := server.Copy(t)
	require.NoError(t, db.Import(t.Context(), "lost"))

	server.FailOver(t, standby)
	require.NoError(t, db.Import(t.Context(), "later"))
	tenants, err := db.ImportedTenants(t.Context())
	require.NoError(t, err)
	require.Equal(t, []string{"kept", "later"}, tenants)
	const timeline = "select left(pg_walfile_name(pg_current_wal_lsn()), 8)"
	require.Equal(t, "00000002", testpg.Value[string](database.Connect(t, testpg.Admin), timeline))
}
