package postgresapp

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/pgoutbox"
	"github.com/triggerd/triggerd/internal/testing/inputs"
	"github.com/triggerd/triggerd/internal/testing/testpg"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// onReview launches the agent for each card that enters Review.
func onReview(team testpg.Team) string {
	return fmt.Sprintf(`{name: review, on: {board: %q, to: %q}, bot: agent}`, team.Board, team.Review)
}

func TestE11_AMoveFiresItsRuleOnceAndTheResultReturns(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		w.start("one")
		team := w.provision(2)
		card, last := team.Cards[0], team.Cards[1]
		w.apply(team, onReview(team),
			fmt.Sprintf(`{name: finish, on: {board: %q, to: %q}, do: {add_labels: [%q], comment: Finished.}}`, team.Board, team.Done, team.Labels[0]))

		w.postgres.losesDone.Store(2) // as if the reader had died twice after applying the changes
		for _, list := range []string{team.Review, team.Doing, team.Review, team.Done} {
			w.move(team, card, list)
		}
		results := func() []string {
			return testpg.Values[string](w.app, "select label_id::text from task_label where task_id = $1 union all select body from comment where task_id = $1", card)
		}
		wait.Until(t, "the results", func() bool { return len(results()) >= 2 })
		w.awaitReader(team)
		require.Zero(t, w.postgres.losesDone.Load())

		w.move(team, last, team.Review)
		wait.Until(t, "the launches", func() bool { return len(w.agentKeys()) >= 3 })
		require.ElementsMatch(t, []string{card, card, last}, w.agentKeys())
		require.Equal(t, []string{team.Labels[0], "Finished."}, results())
		require.Equal(t, []string{team.Labels[0]}, w.card(team, card).Labels)
		require.Contains(t, w.call("GET /metrics", ""), `triggerd_postgres_changes_total{outcome="repaired"} 0`)

		tenant, err := w.store.Tenants().Get(t.Context(), "", team.ID)
		require.NoError(t, err)
		require.True(t, tenant.Postgres)
	})
}

func TestE11_ANewBoardPrecedesItsCards(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.start("one")
		team := w.provision(1)
		var list, card string
		w.app.As(team.People[0], func() {
			board := testpg.Value[string](w.app, "insert into board (team_id, title) values ($1, 'Side') returning id::text", team.ID)
			list = testpg.Value[string](w.app, "insert into list (board_id, name) values ($1, 'Ideas') returning id::text", board)
			card = testpg.Value[string](w.app, "insert into task (list_id, title) values ($1, 'New') returning id::text", list)
		})
		w.awaitColumn(team, card, list)
		require.EqualValues(t, 1, w.card(team, card).Version, "the card was created, and needed no repair")
	})
}

func TestE11_OneReplicaReadsAndAnotherTakesOver(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		one := w.start("one")
		team := w.provision(1)
		two := w.start("two")
		w.move(team, team.Cards[0], team.Doing)
		time.Sleep(time.Minute)
		require.Equal(t, team.Doing, w.card(team, team.Cards[0]).ColumnID)
		require.Zero(t, two.postgres.collects.Load())

		// A killed replica leaves its lease behind.
		lease, err := w.store.Receipts().Get(t.Context(), "", pgoutbox.LeaseID)
		require.NoError(t, err)
		require.Equal(t, "one", lease.PostgresLease.By)
		one.Stop()
		released, err := w.store.Receipts().Get(t.Context(), "", pgoutbox.LeaseID)
		require.NoError(t, err)
		require.Empty(t, released.PostgresLease.By)
		lease.Revision = released.Revision + 1
		require.NoError(t, w.store.Receipts().Save(t.Context(), lease))

		w.move(team, team.Cards[0], team.Done)
		time.Sleep(time.Until(lease.PostgresLease.Until) - time.Millisecond)
		require.Zero(t, two.postgres.collects.Load())
		time.Sleep(time.Until(lease.At.Add(10 * time.Second)))
		require.Equal(t, team.Done, w.card(team, team.Cards[0]).ColumnID)
	})
}

func TestAReplicaThatCanReadReplacesOneThatCannot(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.startWith("one", strings.Replace(w.db.URL(testpg.Reader), w.db.Name, "mistyped", 1))
		require.Contains(t, w.awaitProblem("postgres_unavailable").Cause, `"mistyped" does not exist`)
		w.start("two")
		w.provision(1)
		w.awaitNoProblem()
	})
}

func TestAnIdleReaderSendsFewQueries(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.start("one")
		w.provision(1)
		lacking := testpg.NewTeam(w.app, 3)
		w.app.Do("select triggerd.import($1)", lacking.ID)
		time.Sleep(settles)
		const seconds = 60
		before := w.postgres.queries.Load()
		time.Sleep(seconds * time.Second)
		const statementsPerQuery = 2 // the first sets the isolation level
		require.LessOrEqual(t, statementsPerQuery*(w.postgres.queries.Load()-before), int64(5*seconds))
	})
}

func TestE11_TheReaderRepairsVersionsAfterARestoreOfPostgreSQL(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.start("one")
		team := w.provision(3)
		reused, skipped, deleted := team.Cards[0], team.Cards[1], team.Cards[2]
		dump := w.db.Dump(t)
		w.move(team, reused, team.Doing)
		w.app.Do("select triggerd.import(card => $1)", skipped)
		w.app.Do("delete from task where id = $1", deleted)
		w.awaitReader(team)
		w.Stop()

		w.restorePostgres(dump)
		w.start("one")
		for _, key := range team.Cards {
			w.move(team, key, team.Done)
		}
		for _, key := range team.Cards {
			w.awaitColumn(team, key, team.Done)
		}
		require.Contains(t, w.call("GET /metrics", ""), `triggerd_postgres_changes_total{outcome="repaired"} 3`)
	})
}

func TestE11_TheReaderRepairsAGap(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.start("one")
		team := w.provision(1)
		card := team.Cards[0]
		w.postgres.holds.Store(true)
		w.loseChanges(func() { w.move(team, card, team.Doing) })
		w.postgres.holds.Store(false)
		w.app.Do("insert into task_label values ($1, $2)", card, team.Labels[0])
		w.awaitColumn(team, card, team.Doing)
		require.Equal(t, []string{team.Labels[0]}, w.card(team, card).Labels)
	})
}

// loseChanges makes PostgreSQL take some writes for applied, as after a restore of triggerd. The reader must be held.
func (w *world) loseChanges(write func()) {
	w.t.Helper()
	write()
	w.app.Do("select triggerd.collect()")
	ids := testpg.Values[int64](w.app, "select id from triggerd.read(100, 1000000)")
	require.NotEmpty(w.t, ids)
	w.app.Do("select triggerd.done($1)", ids)
}

func TestE11_AValueThatTriggerdCannotTakeIsLeftOutAndReported(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		w.start("one")
		team := w.provision(1)
		card := team.Cards[0]
		w.apply(team, onReview(team))
		w.app.Do("insert into label (board_id, name) select $1, 'l' || n from generate_series(1, $2::int) n", team.Board, tracker.LabelsMax)
		w.app.Do("insert into task_label select $1, id from label where board_id = $2", card, team.Board)
		w.move(team, card, team.Review)
		wait.Until(t, "the move's launch", func() bool { return len(w.agentKeys()) > 0 })
		require.Equal(t, []launch{{trigger: "review", key: card, actor: team.People[0]}}, w.takeLaunches())

		wait.Until(t, "the report", func() bool { return len(w.problems("/v1/tenants/"+team.ID)) > 0 })
		problems := w.problems("/v1")
		require.Len(t, problems, 1)
		require.Equal(t, team.ID, problems[0].Tenant)
		require.EqualValues(t, "postgres_left_out", problems[0].Kind)
		require.Equal(t, "key:"+card, problems[0].Card)
		require.Contains(t, problems[0].Cause, "labels")

		w.app.Do("delete from task_label where task_id = $1 and label_id <> $2", card, team.Labels[0])
		w.awaitReader(team)
		w.checkCopies(team)
		w.awaitNoProblem()
		require.Empty(t, w.takeLaunches())
	})
}

func TestE11_TheChangesOfAMissingTenantWait(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.start("one")
		early := testpg.NewTeam(w.app, 600) // more than the outbox holds
		w.app.Do("select triggerd.import($1)", early.ID)
		require.Equal(t, early.ID, w.awaitProblem("postgres_tenant_unknown").Cause)

		other := w.provision(1)
		require.Equal(t, other.Todo, w.card(other, other.Cards[0]).ColumnID)
		require.Len(t, w.problems("/v1/tenants/"+other.ID), 1, "an admin sees it in each tenant")

		w.apply(early)
		w.awaitReader(early)
		for _, key := range early.Cards {
			require.Equal(t, early.Todo, w.card(early, key).ColumnID)
		}
		w.awaitNoProblem()
	})
}

// hookedStore calls a function before each write of cards.
type hookedStore struct {
	*boardmem.Store
	beforeWrite func(ctx context.Context, card *tracker.Card) error
}

func (s *hookedStore) CardsWrite(ctx context.Context, writes ...tracker.CardWrite) (errs []error) {
	for _, write := range writes {
		if err := s.beforeWrite(ctx, write.Next); err != nil {
			errs = append(errs, err)
		} else {
			errs = append(errs, s.Store.CardsWrite(ctx, write)...)
		}
	}
	return errs
}

var _ trigger.Store = (*hookedStore)(nil)

func TestE11_AnImportDelaysNoOtherTenant(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		var written atomic.Int64
		w.useStore(&hookedStore{Store: boardmem.New(), beforeWrite: func(context.Context, *tracker.Card) error {
			written.Add(1)
			time.Sleep(100 * time.Millisecond)
			return nil
		}})
		w.start("one")
		small := w.provision(1)
		large := testpg.NewTeam(w.app, 1500)
		w.apply(large)
		w.app.Do("select triggerd.import($1)", large.ID)
		wait.Until(t, "the import's start", func() bool { return written.Load() > 50 })

		began := time.Now()
		w.move(small, small.Cards[0], small.Done)
		w.awaitColumn(small, small.Cards[0], small.Done)
		require.Less(t, time.Since(began), 2*time.Second)
		require.Less(t, written.Load(), int64(1000))
		w.awaitReader(large)
	})
}

func TestE11_ATenantWhoseWritesHangOrFailStopsNoOther(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		var hanging, failing atomic.Value
		w.useStore(&hookedStore{Store: boardmem.New(), beforeWrite: func(ctx context.Context, card *tracker.Card) error {
			switch card.TenantID {
			case hanging.Load():
				<-ctx.Done()
				return ctx.Err()
			case failing.Load():
				return errors.New("the shard is down")
			}
			return nil
		}})
		w.start("one")
		teams := []testpg.Team{w.provision(1), w.provision(1), w.provision(1)}
		for _, team := range teams {
			w.apply(team, onReview(team))
		}
		hanging.Store(teams[0].ID)
		failing.Store(teams[1].ID)
		for _, team := range teams {
			w.move(team, team.Cards[0], team.Review)
		}
		time.Sleep(2 * time.Second)
		w.move(teams[2], teams[2].Cards[0], teams[2].Done)
		time.Sleep(2 * time.Second)
		require.Equal(t, teams[2].Done, w.card(teams[2], teams[2].Cards[0]).ColumnID)
		require.Equal(t, teams[2].Cards, w.agentKeys())

		time.Sleep(time.Minute)
		hanging.Store("")
		failing.Store("")
		time.Sleep(time.Minute)
		require.ElementsMatch(t, []string{teams[0].Cards[0], teams[1].Cards[0], teams[2].Cards[0]}, w.agentKeys())
	})
}

func TestReadsAreBoundedInBytes(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.start("one")
		team := w.provision(40)
		const bodyBytes = 200 << 10
		w.app.Do("update task set description = repeat('x', $1)", bodyBytes)
		w.awaitReader(team)
		require.Greater(t, w.postgres.largestRead.Load(), int64(bodyBytes))
		require.LessOrEqual(t, w.postgres.largestRead.Load(), int64(4<<20))
		for _, key := range team.Cards {
			require.Len(t, w.card(team, key).Body, bodyBytes)
		}
	})
}

func TestTheReaderWorksIfTransactionsAreSerializableByDefault(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.app.Do("alter database " + w.db.Name + " set default_transaction_isolation = serializable")
		w.start("one")
		team := w.provision(1)
		require.Equal(t, team.Todo, w.card(team, team.Cards[0]).ColumnID)
	})
}

func TestProgramsThatEmbedTriggerdImportNoDriverForPostgreSQL(t *testing.T) {
	t.Parallel()
	inputs.GoSources(t)
	out, err := exec.Command("go", "list", "-deps", "github.com/triggerd/triggerd/pkg/...").Output()
	require.NoError(t, err)
	require.Contains(t, string(out), "internal/app/pgreader")
	require.NotContains(t, string(out), "github.com/jackc/")
}
