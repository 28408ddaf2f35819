package web

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestTrigger_ForecastAndLog(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.run(t)
	v, token := s.as(t, trigger.RoleEditor), s.token(t, trigger.RoleEditor)
	s.cardIn(t, token, "Other", "todo")
	s.cardIn(t, token, "<i>Invoice", "todo", "billing")
	v.until(t, "/w/acme/triggers/new?event=created", "<b>2 cards</b>")
	edits := v.edit(t, "new").set("name", "edits", "event", "edited", "bot", noBot+"assign", "do.assign", "bo")
	require.NotContains(t, edits.send("").Body, "already meet", "no card shows that it was edited")
	v.edit(t, "new").set("name", "bill", "event", eventLabeled, "if.labels_all", "billing", "bot", noBot+"assign", "do.assign", "maria").send("")

	v.get(t, "/w/acme/triggers/bill/run-all").shows(t, "Now: 1 of 2 open cards; assigns 1 to maria")
	v.post(t, "/w/acme/triggers/bill/run-all")
	page := v.until(t, "/w/acme/triggers/bill", "<bdi>Assigned")
	require.Regexp(t, `(?s)What it did.*&lt;i&gt;Invoice.*<bdi>Assigned[^<]* maria`, page.Body)
	require.Contains(t, v.get(t, "/w/acme/runs?trigger=bill").Body, "Invoice")
	require.NotContains(t, v.get(t, "/w/acme/runs?trigger=edits").Body, "Invoice")
}
