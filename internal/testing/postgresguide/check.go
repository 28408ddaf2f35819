//go:build soak

package postgresguide

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/testpg"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// declined is the message with which each application declines create-card.
const declined = "the team has no such list"

// failOnce fails the first insert of a comment, and that of a task. A handler whose receive and writes are in different
// transactions then loses them.
const failOnce = `
create sequence comment_inserts;
create sequence task_inserts;
create function fail_once() returns trigger language plpgsql as $$
begin
  if nextval(tg_table_name || '_inserts') = 1 then
    raise 'the test fails this insert';
  end if;
  return new;
end $$;
create trigger fail_once before insert on comment for each row execute function fail_once();
create trigger fail_once before insert on task for each row execute function fail_once();`

// Save saves triggers, in JSON, as a member of the team.
func (a *App) Save(team testpg.Team, triggers ...string) {
	a.t.Helper()
	var token struct {
		Text string `json:"token"`
	}
	created := a.Call(http.MethodPost, "/v1/tokens", fmt.Sprintf(`{"name": %q, "tenant": %q, "role": "member"}`, team.People[0], team.ID))
	require.NoError(a.t, json.Unmarshal([]byte(created), &token))
	for _, trigger := range triggers {
		a.callWith(token.Text, http.MethodPost, "/v1/tenants/"+team.ID+"/subscriptions", trigger)
	}
}

// AwaitRows waits until a query returns these texts.
func (a *App) AwaitRows(query string, want ...string) {
	a.t.Helper()
	wait.Until(a.t, fmt.Sprintf("%s returns %q", query, want), func() bool {
		return slices.Equal(want, testpg.Values[string](a.Owner, query))
	})
}

// CheckLink requires that the application's route gives a link to the team's first person, and to no other.
func (a *App) CheckLink(team testpg.Team) {
	a.t.Helper()
	path := "/teams/" + team.ID + "/automations"
	status, page := a.Request(team.People[1], http.MethodGet, path, nil)
	require.Equal(a.t, http.StatusNotFound, status, page)
	require.NotContains(a.t, testpg.Values[string](a.Owner, "select tenant from triggerd.imported_tenants()"), team.ID)
	a.SignIn(team, team.People[0], "http://"+a.Address+path)
}

// CheckHandler requires that the handler stores a result and an action once, also after a failure, and declines a wrong
// action. The team has signed in, and has two cards and no trigger. moveToReview is a write of the team's first person.
func (a *App) CheckHandler(team testpg.Team, moveToReview func(card string)) {
	t := a.t
	t.Helper()
	a.Owner.Do(failOnce)
	a.Save(team,
		fmt.Sprintf(`{"name": "finish", "on": {"board": %q, "to": %q}, "do": {"move": %q, "comment": "Done by ${actor.id}."}}`,
			team.Board, team.Review, team.Done),
		fmt.Sprintf(`{"name": "follow", "on": {"board": %q, "to": %q}, "bot": "create-card", "args": {"title": "Follow up", "list": %q}}`,
			team.Board, team.Doing, team.Full),
		fmt.Sprintf(`{"name": "welcome", "on": {"board": %q, "kinds": ["card.created"]}, "do": {"comment": "Welcome."}}`, team.Board),
	)
	comments := fmt.Sprintf(`select concat_ws(' ', list_id, title, body) from comment join task on task.id = task_id
		where list_id in (%s, %s) order by body`, team.Done, team.Full)
	finished := team.Done + " Card Done by " + team.People[0] + "."
	moveToReview(team.Cards[0])
	a.AwaitRows(comments, finished)

	// The rule "welcome" reacts to the action's card.
	const move = "update task set list_id = $1 where id = $2"
	a.Owner.Do(move, team.Doing, team.Cards[1])
	a.AwaitRows(comments, finished, team.Full+" Follow up Welcome.")
	require.Equal(t, "3 2", testpg.Value[string](a.Owner, "select c.last_value || ' ' || t.last_value from comment_inserts c, task_inserts t"),
		"one attempt of each has failed")

	a.Owner.Do("delete from comment using task where task.id = task_id and list_id = $1", team.Full)
	a.Owner.Do("delete from task where list_id = $1", team.Full)
	a.Owner.Do("delete from list where id = $1", team.Full)
	a.Owner.Do(move, team.Todo, team.Cards[1])
	a.Owner.Do(move, team.Doing, team.Cards[1])
	wait.Until(t, "the declined action's problem", func() bool {
		return testpg.Value[bool](a.Owner, "select exists (select from triggerd.member_problems($1) where strpos(summary, $2) > 0)", team.ID, declined)
	})

	stdout, stderr, code := chaos.Run(t, nil, append([]string{"doctor"}, a.flags...)...)
	require.Zero(t, code, stdout+stderr)
	require.Empty(t, testpg.Values[string](a.Owner, "select message from triggerd.problems() union all select error from triggerd.stuck_keys()"))
	require.NotContains(t, a.replica.Logged(), testpg.Password)
}

// CheckBanner requires that the team's page shows the problem that [App.CheckHandler] has left.
func (a *App) CheckBanner(team testpg.Team) {
	a.t.Helper()
	status, page := a.Request(team.People[0], http.MethodGet, "/teams/"+team.ID, nil)
	require.Equal(a.t, http.StatusOK, status, page)
	require.Equal(a.t, 1, strings.Count(page, declined), page)
}
