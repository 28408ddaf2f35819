package web

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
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
	v.until(t, withForecast("/w/acme/triggers/new?event=created"), "<b>2 cards</b>")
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

func TestTrigger_PagesOfAPolicy(t *testing.T) {
	t.Parallel()
	const at = "/w/acme/triggers/"
	s := setup(t)
	s.run(t)
	v, token := s.as(t, trigger.RoleEditor), s.token(t, trigger.RoleEditor)
	s.do(t, token, http.MethodPost, "/boards", `{"name":"local","columns":[{"id":"todo"}]}`, nil)
	for _, body := range []string{
		`{"name":"sweep","on":{"board":"issues","schedule":"0 9 29 2 *"},"do":{"add_labels":["old"],"assign":["bo"],"comment":"Hello"}}`,
		`{"name":"mark","on":{"board":"issues"},"if":{"labels_all":["dusty"]},"approve":true,"do":{"add_labels":["old"]}}`,
		`{"name":"review","on":{"board":"issues"},"if":{"labels_all":["old"]},"bot":"implementer"}`,
		`{"name":"quiet","on":{"board":"local"},"idle":"60d","do":{"comment":"Anyone?"}}`,
	} {
		s.do(t, token, http.MethodPost, "/subscriptions", body, nil)
	}
	s.cardIn(t, token, "Invoice", "todo")
	v.until(t, withForecast(at+"sweep"), "adds old to 1")
	v.post(t, at+"sweep/run-all")
	sweep := v.until(t, withForecast(at+"sweep"), "and commented</bdi>")
	mark := v.get(t, withForecast(at+"mark"))
	undo := v.until(t, at+"sweep/undo", "reacted with 1 launch")

	assert.Equal(t, 1, strings.Count(mark.Body, "would have fired"))
	assert.Contains(t, mark.Body, "Can fire: review")
	assert.Contains(t, mark.Body, "Act only if the card still matches")
	assert.Contains(t, sweep.Body, `the next time</h3><p class="forecast">Next sweep`)
	assert.NotContains(t, sweep.Body, "Last times", "a card is not a time")
	assert.Contains(t, sweep.Body, "Added old, assigned")
	assert.Contains(t, undo.Body, "<h2>What it restores</h2>", "a phone hides the table's head")
	assert.NotContains(t, undo.Body, `runs?trigger=review">still queued`, "it has begun")
	assert.Contains(t, v.get(t, at+"quiet/run-all").Body, "activity within 60d")
}
