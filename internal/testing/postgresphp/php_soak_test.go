//go:build soak

package postgresphp

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/postgresguide"
	"github.com/triggerd/triggerd/internal/testing/testpg"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

func TestMain(m *testing.M) {
	defer chaos.Build()()
	m.Run()
}

// application is the application in PHP, with the team of the test's story.
type application struct {
	*postgresguide.App
	t    *testing.T
	team testpg.Team
}

func newApplication(t *testing.T) *application {
	t.Helper()
	db := testpg.New(t)
	a := &application{t: t, App: postgresguide.New(t, db, db.URL)}
	a.Write("tables.sql", strings.ReplaceAll(testpg.TablesSQL, "timestamptz", "timestamp")+"alter table member add is_admin boolean not null default false")
	a.Run("php", "migrate.php")
	a.Serve("/triggerd", "php", "-S", a.Address, "index.php")
	return a
}

// newTeam creates a team, whose first person is its administrator, and opens the automations.
func (a *application) newTeam(cards int) testpg.Team {
	a.t.Helper()
	team := testpg.NewTeam(a.Owner, cards)
	a.Owner.Do("update member set is_admin = true where person_id = $1", team.People[0])
	a.CheckLink(team)
	return team
}

// submit sends a user's form to the application.
func (a *application) submit(user, path string, form url.Values) string {
	a.t.Helper()
	status, text := a.Request(user, http.MethodPost, path, form)
	require.Equal(a.t, http.StatusOK, status, text)
	return text
}

// card is a card of triggerd's API.
type card struct {
	Key, Column, Due string
	Labels           []string
}

// awaitCards waits until triggerd has read everything, and has some cards in the same state.
func (a *application) awaitCards(keys []string, column, due, label string) {
	a.t.Helper()
	wait.Until(a.t, fmt.Sprintf("the cards %v in the column %s, due on %s", keys, column, due), func() bool {
		var page struct{ Items []card }
		require.NoError(a.t, json.Unmarshal([]byte(a.Call(http.MethodGet, "/v1/tenants/"+a.team.ID+"/cards?limit=100", "")), &page))
		others := slices.DeleteFunc(slices.Clone(keys), func(key string) bool {
			return slices.ContainsFunc(page.Items, func(c card) bool {
				return c.Key == key && c.Column == column && c.Due == due && slices.Equal(c.Labels, []string{label})
			})
		})
		return len(others) == 0 && a.IsRead(a.team)
	})
}

// awaitComments waits until the application has as many comments as wanted, and requires those. Each begins with its card's key.
func (a *application) awaitComments(want []string) {
	a.t.Helper()
	var got []string
	wait.Until(a.t, fmt.Sprintf("the comments %q", want), func() bool {
		got = testpg.Values[string](a.Owner, "select task_id || ' ' || body from comment")
		return len(got) >= len(want)
	})
	require.ElementsMatch(a.t, want, got)
}

func TestSoakPHPFollowsTheGuide(t *testing.T) {
	a := newApplication(t)
	a.team = a.newTeam(20)
	team := a.team
	ann, bo, cy := team.People[0], team.People[1], team.People[2]
	fresh, checked := team.Labels[0], team.Labels[1]
	a.Save(team,
		`{"name": "greet", "on": {"kinds": ["card.created"]}, "do": {"comment": "Created by ${actor.id}."}}`,
		fmt.Sprintf(`{"name": "check", "on": {"board": %q, "to": %q}, "do": {"move": %q, "add_labels": [%q], "remove_labels": [%q], "assign": [%q],
			"due": "2031-01-02", "comment": "Checked for ${actor.id}."}}`, team.Board, team.Review, team.Done, checked, fresh, cy),
		fmt.Sprintf(`{"name": "reopen", "on": {"board": %q, "kinds": ["card.commented"]}, "when": "actor.kind == 'human'",
			"do": {"move": %q, "comment": "Reopened by ${actor.id}."}}`, team.Board, team.Doing),
	)

	// Each of these times is on March 15 in the team's zone, Tokyo, and the first two are on March 14 in UTC.
	var tasks, comments []string
	for _, hour := range []string{"00:00", "08:30", "12:00", "17:00", "23:30"} {
		id := a.submit(ann, "/tasks", url.Values{"list": {team.Todo}, "title": {hour}, "label": {fresh}, "due": {"2031-03-15 " + hour}})
		require.Equal(t, id, testpg.Value[string](a.Owner, "select id::text from task where title = $1", hour), "lastInsertId()")
		tasks = append(tasks, id)
		comments = append(comments, id+" Created by "+ann+".")
	}
	require.ElementsMatch(t, tasks, testpg.Values[string](a.Owner, "select task_id::text from task_label"))
	a.awaitComments(comments)
	a.awaitCards(tasks, team.Todo, "2031-03-15", fresh)

	// One request commits five times.
	require.Equal(t, "5", a.submit(bo, "/moves", url.Values{"list": {team.Review}, "tasks[]": tasks}))
	for _, id := range tasks {
		comments = append(comments, id+" Checked for "+bo+".")
	}
	a.awaitComments(comments)
	a.awaitCards(tasks, team.Done, "2031-01-02", checked)
	const stored = "select id::text from task where list_id = $1 and assignee_id = $2 and due_at = '2031-01-02 03:00'"
	require.ElementsMatch(t, tasks, testpg.Values[string](a.Owner, stored, team.Done, cy))

	// Only a person's comment reopens a card, and no rule's.
	a.submit(cy, "/comments", url.Values{"task": {tasks[0]}, "text": {"Not yet."}})
	a.awaitComments(append(comments, tasks[0]+" Not yet.", tasks[0]+" Reopened by "+cy+"."))
	a.awaitCards(tasks[:1], team.Doing, "2031-01-02", checked)
	a.awaitCards(tasks[1:], team.Done, "2031-01-02", checked)

	other := a.newTeam(2)
	a.CheckHandler(other, func(card string) {
		require.Equal(t, "1", a.submit(other.People[0], "/moves", url.Values{"list": {other.Review}, "tasks[]": {card}}))
	})
	a.CheckBanner(other)
}
