package postgresapp

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/engine/maintenance"
	"github.com/triggerd/triggerd/internal/testing/testpg"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmem"
)

// botTitles returns the titles of a tenant's bots by name.
func (w *world) botTitles(tenantID string) map[string]string {
	w.t.Helper()
	bots, err := w.store.Bots().List(w.t.Context(), tenantID)
	require.NoError(w.t, err)
	titles := make(map[string]string)
	for i := range bots {
		titles[bots[i].Name()] = bots[i].Title
	}
	return titles
}

func TestAnOfferReachesAllTenantsWithinAMinute(t *testing.T) {
	withHandler(t, func(t *testing.T, w *world, _ *appHandler) {
		const tenants = 250 // more than one round updates
		w.postgres.setupLasts.Store(int64(2 * time.Second))
		w.app.Do("select triggerd.import('t' || n) from generate_series(1, $1::int) n", tenants)
		w.call("POST /v1/tenants", `{"id": "staff", "name": "Staff"}`)
		time.Sleep(time.Minute)
		w.app.Do("select triggerd.offer('archive', 'Archive the card'), triggerd.offer('note', 'Write a note')")
		time.Sleep(20 * time.Second)
		for n := range tenants {
			require.Equal(t, map[string]string{"app": "", "app-problems": "", "archive": "Archive the card", "note": "Write a note"}, w.botTitles(fmt.Sprint("t", n+1)))
		}
		require.Empty(t, w.botTitles("staff"))
	})
}

func TestAWithdrawnActionMarksItsTriggersUntilItReturns(t *testing.T) {
	withHandler(t, func(t *testing.T, w *world, _ *appHandler) {
		team := w.imported(1)
		member := w.signIn(w.link(team, team.People[0]))
		path := "/v1/tenants/" + team.ID + "/subscriptions"
		member.call("POST "+path, fmt.Sprintf(`{"name": "note", "on": {"board": %q, "to": %q}, "bot": "note", "args": {"text": "hello"}}`, team.Board, team.Doing))
		banner := func() []string {
			return testpg.Values[string](w.app, "select summary from triggerd.member_problems($1)", team.ID)
		}

		w.app.Do("select triggerd.withdraw('note')")
		wait.Until(t, "the banner", func() bool { return len(banner()) > 0 })
		require.Contains(t, member.call("GET "+path+"/note", ""), `"dangling":["bot"]`)
		for _, page := range []string{"/triggers", "/triggers/note", "/attention"} {
			require.Equal(t, http.StatusOK, member.get("/w/"+team.ID+page).status, page)
		}

		w.app.Do(`select triggerd.offer('note', 'Take a note', '[{"name": "text"}]')`)
		wait.Until(t, "the end of the banner", func() bool { return len(banner()) == 0 })
		w.moveAs("ann", team.Cards[0], team.Doing)
		wait.Until(t, "the action", func() bool { return len(w.notes(team)) == 1 })
	})
}

func TestAnOfferLeavesATenantsOwnBotsAndFeed(t *testing.T) {
	withHandler(t, func(t *testing.T, w *world, _ *appHandler) {
		team := w.provision(1)
		member := w.signIn(w.link(team, team.People[0]))
		member.call("POST /v1/tenants/"+team.ID+"/bots", `{"name": "archive", "url": "https://hooks.example/archive"}`)
		w.app.Do("select triggerd.offer('archive', 'Archive the card')")
		time.Sleep(2 * settles)
		require.Equal(t, map[string]string{
			"app": "", "agent": "", "app-problems": "", "note": "Take a note", "archive": "", "archive-provided": "Archive the card",
		}, w.botTitles(team.ID))
		require.Contains(t, w.call("GET /v1/tenants/"+team.ID+"/bots/app", ""), "https://app.example/feed")

		w.addTrigger(team, "archive", team.Doing, `"bot": "archive-provided", "args": {"text": "archived"}`)
		w.moveAs("ann", team.Cards[0], team.Doing)
		wait.Until(t, "the action", func() bool { return len(w.notes(team)) == 1 })
	})
}

func TestAFileSwitchesASignedFeedToTicketsAndAnExportApplies(t *testing.T) {
	withHandler(t, func(t *testing.T, w *world, _ *appHandler) {
		team := w.provision(1)
		apply := func(file string) string {
			body, err := json.Marshal(api.ApplyBody{File: file})
			require.NoError(t, err)
			return w.call("POST /v1/tenants/"+team.ID+"/apply", string(body))
		}
		apply("bots: [{name: app, handler: true}]")
		w.addTrigger(team, "comment", team.Doing, commenting)
		w.moveAs("ann", team.Cards[0], team.Doing)
		w.awaitDelivered(team, "sync")
		require.Equal(t, []string{"ann"}, w.comments(team))
		require.Equal(t, 1, testpg.Value[int](w.app, "select count(*) from triggerd.tickets"))

		var export struct{ File string }
		require.NoError(t, json.Unmarshal([]byte(w.call("GET /v1/tenants/"+team.ID+"/export", "")), &export))
		require.Contains(t, export.File, "handler: true")
		require.NotRegexp(t, `"action":"(created|updated)"`, apply(export.File))
	})
}

func TestForgetDeletesATenantThatALaterImportCreatesAnew(t *testing.T) {
	withHandler(t, func(t *testing.T, w *world, _ *appHandler) {
		team, deleted := w.imported(1), w.imported(1)
		w.addTrigger(team, "comment", team.Doing, commenting)
		w.app.Do("select triggerd.forget($1, and_delete => true), triggerd.import($1)", team.ID)
		require.Equal(t, http.StatusConflict, w.newVisitor(w.replica).open(w.link(team, team.People[0])).status)
		time.Sleep(settles) // a deletion is refused until the import's event is matched
		w.call("DELETE /v1/tenants/"+deleted.ID, "")
		time.Sleep(maintenance.ReapAfterDefault + 5*time.Minute)

		require.Nil(t, w.tenant(deleted.ID), "a tenant that an operator has deleted has come back by itself")
		require.NotContains(t, w.call("GET /v1/tenants/"+team.ID+"/subscriptions", ""), `"comment"`)
		require.Equal(t, team.Todo, w.card(team, team.Cards[0]).ColumnID)
		require.Contains(t, w.call("GET /v1/audit", ""), "PostgreSQL")
	})
}

func TestAnImportOfAllLeavesOutADeletedTenantOfABackup(t *testing.T) {
	withHandler(t, func(t *testing.T, w *world, _ *appHandler) {
		deleted, returned := w.imported(1), w.imported(1)
		w.Stop()
		w.app.Do("select triggerd.forget($1, and_delete => true), triggerd.forget($2, and_delete => true)", deleted.ID, returned.ID)
		w.app.Do("select triggerd.import($1)", returned.ID)
		w.db.Connect(t, testpg.Owner).Do("delete from triggerd.requests") // carried out after the backup
		w.start("restored")

		require.JSONEq(t, `{"items": [{"id": "`+returned.ID+`"}]}`, w.call("GET /v1/postgres/tenants", ""))
		require.NotNil(t, w.tenant(deleted.ID))
	})
}

func TestAnImportOrALinkBringsBackTheTenantsThatARestoreHasLost(t *testing.T) {
	withHandler(t, func(t *testing.T, w *world, _ *appHandler) {
		imported, linked := w.imported(2), w.imported(2)
		time.Sleep(2 * settles)
		w.Stop()
		w.useStore(boardmem.New())
		w.start("restored")
		w.call("POST /v1/tenants", `{"id": "0", "name": "Staff"}`)

		var ids []string
		for after, isLast := "", false; !isLast; {
			var page api.Page[struct{ ID string }]
			require.NoError(t, json.Unmarshal([]byte(w.call("GET /v1/postgres/tenants?limit=1&after="+after, "")), &page))
			for _, tenant := range page.Items {
				ids = append(ids, tenant.ID)
			}
			after = page.Next
			isLast = after == ""
		}
		require.Equal(t, []string{imported.ID, linked.ID}, ids)
		w.call("POST /v1/tenants/"+imported.ID+"/postgres/import", "")
		w.signIn(w.link(linked, linked.People[0]))
		for _, team := range []testpg.Team{imported, linked} {
			w.awaitColumn(team, team.Cards[1], team.Todo)
			require.Contains(t, w.botTitles(team.ID), "note")
		}
		status, _ := w.request("POST /v1/tenants/misspelt/postgres/import", "")
		require.Equal(t, http.StatusNotFound, status)
	})
}
