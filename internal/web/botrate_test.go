package web

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestRateInTheForm(t *testing.T) {
	t.Parallel()
	v := setup(t).as(t, trigger.RoleEditor)
	v.post(t, "/w/acme/bots/new", "kind", "http", "name", "crm", "url", "http://127.0.0.1:1/", "rate", "300 / min")
	require.Contains(t, v.get(t, "/w/acme/bots/crm").Body, "At most 300/m")

	edit := func(typed string) seen { return v.submit(t, v.get(t, "/w/acme/bots/crm/edit"), "rate", "rate", typed) }
	require.Contains(t, edit("fast").Body, "must be a whole number of requests")
	edit(" ") // submit leaves out an empty field
	require.NotContains(t, v.get(t, "/w/acme/bots/crm").Body, "At most 300/m")
}
