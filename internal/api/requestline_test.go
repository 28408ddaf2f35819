package api

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestATestLaunchHasTheMethodTheURLAndAMark(t *testing.T) {
	t.Parallel()
	b := setup(t)
	url, got, _ := b.tried(t, launch.HTTPParams{Networks: launch.Loopback})
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	url += "/tickets/${card.number}?title=${card.title}"
	created := body[Bot](t, b.post(t, editor, "/v1/tenants/acme/bots", `{"name":"desk","method":"PATCH","url":"`+url+`"}`), http.StatusCreated)
	require.Equal(t, trigger.BotSpec{Method: "PATCH", URL: url}, created.BotSpec)

	require.True(t, body[BotTest](t, b.post(t, editor, "/v1/tenants/acme/bots/desk/test", ""), http.StatusOK).Accepted)
	r := <-got
	require.Equal(t, "PATCH /tickets/1?title=A%20test%20launch", r.Method+" "+r.RequestURI)
	require.Equal(t, "true", r.Header.Get(launch.HeaderTest))
}
