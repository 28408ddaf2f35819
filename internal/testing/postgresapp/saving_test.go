package postgresapp

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/app/outboxwait"
	"github.com/triggerd/triggerd/internal/model/pgoutbox"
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
		w.apply(team, onReview(team))
		w.move(team, team.Cards[1], team.Review)
		time.Sleep(settles)
		require.Equal(t, team.Cards[1:], w.agentKeys())
	})
}

func TestT7_ANewTriggerFiresForNoNoteThatRemains(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.start("one")
		team := w.provision(4)
		w.postgres.holds.Store(true)
		open := w.db.Connect(t, testpg.Owner)
		open.Do("begin")
		open.Do("update task set list_id = $1 where id::text = $2", team.Review, team.Cards[2])
		w.move(team, team.Cards[0], team.Review)
		w.move(team, team.Cards[1], team.Review)

		began := time.Now()
		require.NotContains(t, w.apply(team, onReview(team)), `"warnings"`)
		require.Equal(t, outboxwait.Limit, time.Since(began).Round(time.Second))
		open.Do("commit")
		w.move(team, team.Cards[1], team.Doing)
		w.move(team, team.Cards[1], team.Review)
		w.move(team, team.Cards[3], team.Review)
		w.postgres.holds.Store(false)
		w.awaitReader(team)
		time.Sleep(settles)
		require.ElementsMatch(t, team.Cards[1:], w.agentKeys())
	})
}

func TestT7_TheClockDecidesIfPostgreSQLCannotBeAsked(t *testing.T) {
	t.Parallel()
	for name, lose := range map[string]func(w *world) (restore func()){
		"unreachable": (*world).cutReader,
		"unset": func(w *world) func() {
			w.Stop()
			w.startWith("forgetful", "")
			return func() { w.start("two") }
		},
		"the lease is unreadable": func(w *world) func() {
			w.Stop()
			store := w.store
			failing := &unreadableLease{Store: store}
			w.store = failing
			w.startWith("unlucky", "")
			require.True(w.t, failing.hasFailed.Load())
			w.store = store
			return func() { w.start("two") }
		},
	} {
		t.Run(name, func(t *testing.T) {
			virtual(t, func(t *testing.T, w *world) {
				w.start("one")
				team := w.provision(2)
				restore := lose(w)
				w.move(team, team.Cards[0], team.Review)
				time.Sleep(time.Hour) // the virtual clock passes PostgreSQL's
				w.apply(team, onReview(team))
				w.move(team, team.Cards[1], team.Review)
				w.app.Do("update triggerd.journal set at = $1 where key = $2", time.Now().Add(time.Second), team.Cards[1])
				restore()
				time.Sleep(time.Minute)
				w.awaitReader(team)
				time.Sleep(settles)
				require.Equal(t, team.Cards[1:], w.agentKeys())
			})
		})
	}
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
