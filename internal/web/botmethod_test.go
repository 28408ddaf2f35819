package web

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestBotMethodInTheForm(t *testing.T) {
	t.Parallel()
	v := setup(t).as(t, trigger.RoleEditor)
	require.Contains(t, v.get(t, "/w/acme/bots/new?kind=http").Body, `value="http" checked`)
	const url = "http://127.0.0.1:1/tickets/${card.number}?by=${actor.login}"
	v.post(t, "/w/acme/bots/new", "kind", "http", "name", "desk", "http_method", "PATCH", "url", url)
	edit := func(typed string) seen { return v.submit(t, v.get(t, "/w/acme/bots/desk/edit"), "body", "body", typed) }
	require.Contains(t, edit(`{"labels": ${json(card.labels)}}`).Body, "put quotes around each expression")
	edit(`{"labels": "${json(card.labels)}"}`)
	require.Contains(t, v.get(t, "/w/acme/bots/desk").Body, "<code>PATCH "+url+"</code>")
}
