package web

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestCard_BlockersAndDueTime(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.run(t)
	token := s.token(t, trigger.RoleEditor)
	const conditions = `"bot":"implementer","on":{"board":"issues"},"if":{"labels_all":["go"]}`
	s.do(t, token, http.MethodPost, "/subscriptions", `{"name":"ship","wait_for_blockers":true,`+conditions+`}`, nil)
	s.do(t, token, http.MethodPost, "/subscriptions", `{"name":"nudge","for":"3d",`+conditions+`}`, nil)
	card := "/w/acme/cards/" + s.cardIn(t, token, "One", "todo")
	s.cardIn(t, token, "The <b>schema</b>", "todo")
	v := s.as(t, trigger.RoleEditor)

	v.post(t, card+"/blockers", "add", "issues-9").shows(t, "no card issues-9")
	got := v.post(t, card+"/blockers", "add", " issues-2 ")
	got.shows(t, "Blocked by issues-2 The &lt;b&gt;schema", "changed its blockers")
	require.Regexp(t, `(?s)id="card-blockers".*?<button class="btn">Add.*?name="remove" value="issues-2"`, got.Body, "Enter presses the first button")
	v.post(t, card+"/labels", "add", "go")
	v.until(t, card, "Start now").shows(t, "the card is blocked by issues-2", "Due ")
	v.get(t, "/w/acme/boards/issues").shows(t, "Waiting for issues-2")
	v.get(t, "/w/acme/triggers").shows(t, "has go for 3 days", "once the card’s blockers are finished")

	v.post(t, card+"/blockers", "remove", "issues-2")
	v.until(t, "/w/acme/boards/issues", " Started</span>")
}
