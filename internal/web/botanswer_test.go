package web

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestAnswerStatusesInTheForm(t *testing.T) {
	t.Parallel()
	v := setup(t).as(t, trigger.RoleEditor)
	v.post(t, "/w/acme/bots/new", "kind", "http", "name", "desk", "url", "http://127.0.0.1:1/", "answer.accepted", "status == 302")
	require.Contains(t, v.get(t, "/w/acme/bots/desk").Body, "never sees the status 302")

	edit := func(typed string) seen {
		return v.submit(t, v.get(t, "/w/acme/bots/desk/edit"), "answer.statuses", "answer.statuses", typed)
	}
	require.Contains(t, edit("302, 429").Body, "other than 401")
	edit(" 302 409,")
	require.Contains(t, v.get(t, "/w/acme/bots/desk/edit").Body, `value="302, 409"`)
	require.NotContains(t, v.get(t, "/w/acme/bots/desk").Body, "never sees")
}
