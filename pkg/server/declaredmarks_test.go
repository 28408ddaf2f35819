package server

import (
	"context"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/event"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

const markedRules = `
tenants:
  - id: marked
    bots:
      - {name: notify, url: "https://app.example/notify", title: Notify, for_members: true, secret: {env: KEY}, inputs: [{name: who, type: person}]}
    triggers:
      - {name: assign, on: {kinds: [card.created]}, do: {assign: [leaver]}}
      - {name: offered, on: {kinds: [card.created]}, bot: notify, args: {who: leaver}}
`

// The lists together exceed the cache of lists, as those of a large customer do.
func TestT6_AMarkOnATriggerReadsNoListsAgain(t *testing.T) {
	t.Parallel()
	const boards = 24
	ctx := t.Context()
	store := testdb.Store(t)
	var listReads atomic.Int64
	monitor := &event.CommandMonitor{Started: func(_ context.Context, e *event.CommandStartedEvent) {
		if coll, _ := e.Command.Lookup(e.CommandName).StringValueOK(); coll == "board_lists" {
			listReads.Add(1)
		}
	}}
	observed, err := boardmongo.Connect(ctx, boardmongo.Params{URI: testdb.URI(t), Database: store.Database().Name(), Monitor: monitor})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, observed.Close(context.WithoutCancel(ctx))) })
	b := setup(t, func(_ *bundle, p *Params) { p.Store = observed })
	require.NoError(t, store.Tenants().Save(ctx, &trigger.Tenant{ID: "marked", Revision: 1}))
	_, token, err := api.TokenCreate(ctx, store, api.TokenParams{Name: "test", Role: trigger.RoleEditor, TenantID: "marked"})
	require.NoError(t, err)
	declare := func(board int, version int64, people ...tracker.BoardPerson) {
		change := tracker.BoardChange{Board: "b" + strconv.Itoa(board), Version: version, Columns: []tracker.Column{{ID: "todo"}}, People: people}
		for i := len(people); i < tracker.BoardPeopleMax; i++ {
			id := change.Board + "-" + strconv.Itoa(i)
			change.People = append(change.People, tracker.BoardPerson{ID: id, Name: id + strings.Repeat("n", 50)})
		}
		_, err := engine.ApplyBoardChange(ctx, store, engine.NewBoard(store, zerolog.Nop()), "marked", change)
		require.NoError(t, err)
	}
	marks := func() int {
		as[struct{}](t, http.StatusOK, b.get(t, token, "/v1/tenants/marked/subscriptions"))
		return len(as[ops.HealthReport](t, http.StatusOK, b.get(t, token, "/v1/tenants/marked/status")).Troubles)
	}
	leaver := tracker.BoardPerson{ID: "leaver"}
	declare(0, 1, leaver)
	file, err := apply.Parse("rules", []byte(markedRules))
	require.NoError(t, err)
	_, err = apply.Apply(ctx, file, apply.Params{Store: store, Clock: store, Sealer: b.Sealer, Getenv: func(string) (string, bool) { return strings.Repeat("k", 32), true }})
	require.NoError(t, err)
	for board := 1; board < boards; board++ {
		declare(board, 1)
	}
	require.Zero(t, marks())

	declare(0, 2)
	require.Equal(t, 2, marks())
	require.Positive(t, listReads.Swap(0), "a process reads each list once")
	require.Equal(t, 2, marks())
	require.Zero(t, listReads.Load())

	declare(boards-1, 2, leaver)
	require.Zero(t, marks())
	require.LessOrEqual(t, listReads.Load(), int64(1), "only the list that has changed")
}
