package api

import (
	"encoding/json"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A hook takes no token that GitHub refuses. One that GitHub can't be asked about is stored.
func TestAHooksTokenIsTried(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	gh := githubtest.New(t)
	app := gh.App("triggerd-octo", "", "")
	b.Hidden = append(b.Hidden, githubtest.Token, "ghp_wrong")
	key, err := json.Marshal(string(app.Key))
	require.NoError(t, err)
	hook := func(more string) string {
		return `{"name":"octo","provider":"github","board":"issues","columns":{"open":"todo","closed":"done"},"server":"` + gh.URL + `",` + more + `}`
	}
	requireRefused(t, b.ask(t, editor, "POST", "acme/hooks", hook(`"token":"ghp_wrong"`), ""), 422, "body.token")
	require.Equal(t, 201, b.ask(t, editor, "POST", "acme/hooks", hook(`"token":"`+githubtest.Token+`"`), "").Status)
	requireRefused(t, b.ask(t, editor, "PUT", "acme/hooks/octo", hook(`"token":"ghp_wrong"`), "*"), 422, "body.token")
	as := func(id int64) string {
		return hook(`"app_id":` + strconv.FormatInt(id, 10) + `,"token":` + string(key))
	}
	requireRefused(t, b.ask(t, editor, "PUT", "acme/hooks/octo", as(app.ID+1), "*"), 422, "body.token")
	require.Equal(t, 200, b.ask(t, editor, "PUT", "acme/hooks/octo", as(app.ID), "*").Status)
	gh.Down(true)
	require.Equal(t, 200, b.ask(t, editor, "PUT", "acme/hooks/octo", hook(`"token":"ghp_wrong"`), "*").Status)
}
