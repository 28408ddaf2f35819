package postgresapp

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/pgoutbox"
	"github.com/triggerd/triggerd/internal/service/outboxwait"
	"github.com/triggerd/triggerd/internal/testing/testpg"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestT7_SavingWaitsForTheNotesInPostgreSQL(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.start("one")
		w.start("two") // it gets the requests, and lacks the lease

		// The trigger names a board that triggerd doesn't have yet, in a tenant that it doesn't know to be fed.
		team := testpg.NewTeam(w.app, 2)
		w.apply(team)
		w.app.Do("select triggerd.import($1)", team.ID)
		w.call("POST /v1/tenants/"+team.ID+"/subscriptions", `{"name": "first", "on": {"board": "`+team.Board+`", "to": "`+team.Full+`"}, "bot": "agent"}`)

		w.move(team, team.Cards[0], team.Review)
		require.NotContains(t, w.apply(team, onReview(team)), outboxwait.Warning().Message)
		w.move(team, team.Cards[1], team.Review)
		time.Sleep(settles)
		require.Equal(t, team.Cards[1:], w.agentKeys())
	})
}

func TestT7_SavingWarnsIfPostgreSQLsChangesMayRemain(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.start("one")
		team := w.provision(1)
		other := testpg.Team{ID: "other"}
		w.apply(other)
		save := func(tenantID, name string) string {
			return w.call("POST /v1/tenants/"+tenantID+"/subscriptions", `{"name": "`+name+`", "on": {"kinds": ["card.created"]}, "bot": "agent"}`)
		}
		warning := outboxwait.Warning().Message

		w.postgres.holds.Store(true)
		w.move(team, team.Cards[0], team.Doing)
		began := time.Now()
		require.Contains(t, save(team.ID, "slow"), warning)
		require.Equal(t, outboxwait.Limit, time.Since(began).Round(time.Second))

		w.cutReader()
		require.Contains(t, save(team.ID, "unreachable"), warning)
		require.NotContains(t, save(other.ID, "unreachable"), warning)

		w.Stop()
		w.startWith("forgetful", "")
		require.Contains(t, save(team.ID, "unset"), warning)
		require.NotContains(t, save(other.ID, "unset"), warning)

		w.Stop()
		failing := &unreadableLease{Store: w.store}
		w.store = failing
		w.startWith("unlucky", "")
		require.True(t, failing.hasFailed.Load())
		require.Contains(t, save(team.ID, "unread"), warning)
		require.NotContains(t, save(other.ID, "unread"), warning)
	})
}

// unreadableLease is a store that fails each read of the reader's lease.
type unreadableLease struct {
	trigger.Store
	hasFailed atomic.Bool
}

func (s *unreadableLease) Receipts() trigger.Table[trigger.Receipt] {
	return receiptsWithoutLease{Table: s.Store.Receipts(), hasFailed: &s.hasFailed}
}

type receiptsWithoutLease struct {
	trigger.Table[trigger.Receipt]
	hasFailed *atomic.Bool
}

func (r receiptsWithoutLease) Get(ctx context.Context, tenantID, id string) (*trigger.Receipt, error) {
	if id == pgoutbox.LeaseID {
		r.hasFailed.Store(true)
		return nil, errors.New("injected fault")
	}
	return r.Table.Get(ctx, tenantID, id)
}
