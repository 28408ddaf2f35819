package kanbanpostgres_test

import (
	"net/http"
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/browser"
	"github.com/triggerd/triggerd/internal/testing/testpg"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// The test plays the README's steps, and continues with the other action, two problems and Ctrl-C.
func TestTheKanbanExampleOnPostgreSQL(t *testing.T) {
	t.Parallel()
	e := start(t)
	p := browser.Open(t, e.appURL)
	p.Allow("favicon")
	e.checkRoles(p)
	e.saveRules(p)
	e.checkResults(p)
	e.checkMadeUpTickets()
	e.checkProblem(p)
	e.checkDecline(p)
	p.Go("about:blank") // the page would report that the application is gone
	e.checkInterrupt()
}

func (e *example) saveRules(p *browser.Page) {
	const triggers = "/w/northwind/triggers"
	const imported = "select tenant from triggerd.imported_tenants()"
	p.See(".card", "Write the pricing page")
	require.Empty(e.t, testpg.Values[string](e.db, imported))
	p.Click("a", "Automations")
	p.At(triggers)
	require.Equal(e.t, []string{"northwind"}, testpg.Values[string](e.db, imported))

	begin := func(column, action string) {
		p.Click("a", "New trigger")
		p.Fill("What happens", "a card enters")
		p.Count(1, "[name='on.to']")
		p.Fill("Column", column)
		p.Fill("What it does", action)
	}
	also := func(action string) {
		p.Click("[popovertarget=and-do]", "")
		p.Click("#and-do button", action)
	}
	save := func(sentence string) {
		p.See("#says", "would have fired")
		p.Click("button.main", "Save")
		p.At(triggers)
		p.See("tbody tr", sentence)
	}
	begin("Review", "Archive the card")
	save("Review")

	begin("Doing", "label it")
	p.Fill("Add labels", "Design")
	also("comment")
	p.Fill("Comment", "Work has begun")
	save("Work has begun")

	begin("Done", "Create a card")
	p.Fill("Title", "Announce ‹title›")
	p.Fill("Board", "Website")
	p.Fill("List", "Doing")
	save("Create a card")

	begin("To do", "label it")
	p.Fill("Add labels", "high, Completed")
	also("assign")
	p.Fill("Assign", "Ravi")
	also("set its due date")
	p.Fill("Due date", "2099-07-01")
	also("move it")
	p.Fill("Move to", "Doing")
	save("Ravi")
	p.Click("a", "Kanban")
}

func (e *example) checkResults(p *browser.Page) {
	p.Click(".card", "Write the pricing page")
	p.Fill("List", "Doing")
	p.Click("button", "Save")
	p.Gone("dialog", "Title")
	e.awaitRows("select label_id from card_label where card_id = 'c2'", "design")
	e.awaitRows("select card_id || ': ' || body from comment", "c2: Work has begun")
	p.See(".card", "Design Low priority")
	drag := p.Lift(".card", "Write the pricing page")
	drag.Over(".list h3", "Review")
	drag.Drop()
	p.See(".archive .card", "Write the pricing page")
	e.awaitRows("select id from card where archived", "c2")

	e.write(http.MethodPut, "boards/website/cards/c4", `{"list": "done"}`)
	e.awaitRows("select list_id || ': ' || title from card where number > 5", "doing: Announce Speed up the search")
	// The rule for Doing reacts to the new card only if its change has a cause.
	e.awaitRows("select label_id from card_label join card on id = card_id where number > 5", "design")

	e.write(http.MethodPut, "boards/website/cards/c3", `{"list": "todo", "priority": "low"}`)
	e.awaitRows(`
		select concat_ws(' ', list_id, priority, completed::text, due_at at time zone 'America/Los_Angeles',
			array(select member_id from card_assignee where card_id = id order by member_id))
		from card where id = 'c3'`, "doing high true 2099-07-01 18:00:00 {u2,u3}")

	// A date that returns, as by an undo, has its time of day again.
	e.write(http.MethodPut, "boards/website/cards/c3", `{"list": "todo", "dueAt": null}`)
	e.awaitRows("select (due_at at time zone 'America/Los_Angeles')::text from card where id = 'c3' and due_at is not null", "2099-07-01 18:00:00")
}

// checkRoles requires that Ravi, who is no administrator, gets no link.
func (e *example) checkRoles(p *browser.Page) {
	p.See("a", "Automations")
	p.Fill("You are", "Ravi")
	p.Gone("a", "Automations")
	p.Go(e.appURL + "/?team=nobody")
	p.See("#failure", "There is no such team.")
	p.Count(0, ".card")
	p.Go(e.appURL + "/?team=northwind")
	p.See(".card", "Write the pricing page")
	p.Gone("a", "Automations") // the user is still Ravi
	p.Fill("You are", "Mona")
	status, response := e.send(http.MethodGet, "/teams/northwind/automations", "", http.Header{"X-User": {"u2"}})
	require.Equal(e.t, http.StatusForbidden, status)
	require.Contains(e.t, response, "only the team's administrators")
}

func (e *example) checkMadeUpTickets() {
	const create = `{"tenant": "northwind", "action": "create-card", "args": {"title": "Made up", "board": "website", "list": "doing"}}`
	for _, body := range []string{create, `{"ticket":"MADEUP"}`, ""} {
		status, response := e.send(http.MethodPost, "/triggerd", body, http.Header{})
		require.Equal(e.t, http.StatusOK, status, response)
	}
	require.Equal(e.t, 6, testpg.Value[int](e.db, "select count(*) from card"))
}

// checkDecline deletes the list in which a rule creates its cards.
func (e *example) checkDecline(p *browser.Page) {
	e.db.Do("delete from list where id = 'doing'")
	e.write(http.MethodPut, "boards/website/cards/c1", `{"list": "done"}`)
	p.See(".problem", "the board has no such list")
	require.Equal(e.t, 6, testpg.Value[int](e.db, "select card_count from team"))
}

func (e *example) checkProblem(p *browser.Page) {
	const others = `{"_id": "todo", "name": "To do"}, {"_id": "doing", "name": "Doing"}, {"_id": "done", "name": "Done"}`
	// A rule names the list Review.
	e.write(http.MethodPut, "boards/website", `{"lists": [`+others+`]}`)
	p.See(".problem", "no longer exists")
	p.See(".problem a[href^='/teams/northwind/automations']", "Open the automations")
	e.write(http.MethodPut, "boards/website", `{"lists": [`+others+`, {"_id": "review", "name": "Review"}]}`)
	p.Gone(".problem", "no longer exists")
}

func (e *example) checkInterrupt() {
	t := e.t
	data := testpg.Value[string](e.db, "show data_directory")
	postgres := testpg.Value[int](e.db, "select pg_backend_pid()")
	e.interrupt()
	wait.Until(t, "the end of all processes", func() bool { return syscall.Kill(-e.group, 0) != nil && syscall.Kill(postgres, 0) != nil })
	require.NoDirExists(t, data)
	left, err := os.ReadDir(e.tempDir)
	require.NoError(t, err)
	require.Empty(t, left)
}
