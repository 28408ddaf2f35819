package outsiders

import (
	"encoding/json"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func TestW15_AnActionsStatusLabelIsAMove(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct{ author, label, want string }{
		"a member's issue":    {mona, "status/Review", launched},
		"an outsider's issue": {eve, "status/review", unapproved},
		"an expression":       {eve, "${'STATUS/' + 'review'}", unapproved},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, newGitea)
			w.trigger("sort", `"on":{"board":"work","kinds":["card.created"]},"do":{"add_labels":["new","`+tc.label+`"]}`)
			w.trigger("deploy", `"bot":"agent","on":{"board":"work","to":"review"}`)
			w.Open(tc.author, "todo")
			require.Equal(t, tc.want, w.result("deploy"))
			require.NotNil(t, w.latest("deploy").Event.Action, "the move is the action's")
			require.Equal(t, []string{"new"}, w.card().Labels)
		})
	}
}

func TestW15_ARunNeedsTheRightToMoveForAStatusLabel(t *testing.T) {
	t.Parallel()
	for may, want := range map[string]int{`["label"]`: http.StatusForbidden, `["label","move"]`: http.StatusOK} {
		t.Run(may, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, newGitea)
			w.post("bots", `{"name":%q,"url":"http://bot.invalid/","reports":true,"may":%s}`, lasting, may)
			w.trigger("work", `"bot":"`+lasting+`","on":{"kinds":["card.created"]}`)
			w.Open(mona, "ready")
			var launch trigger.LaunchBody
			require.NoError(t, json.Unmarshal([]byte(servertest.Recv(t, w.Launched).Body), &launch))
			label := func(body string) int {
				return w.Send(t, launch.ReportURL, http.MethodPost, "/v1/tenants/acme/cards/"+w.card().ID+"/labels", "", body).Status
			}
			require.Equal(t, http.StatusOK, label(`{"add":["status/no-column","kind/review"]}`))
			require.Equal(t, want, label(`{"remove":["status/ready"]}`))
			require.Equal(t, want, label(`{"add":["status/review"]}`))
			require.Equal(t, map[bool]string{true: "review", false: "ready"}[want == http.StatusOK], w.card().ColumnID)
			require.Equal(t, []string{"status/no-column", "kind/review"}, w.card().Labels)
		})
	}
}

func TestAPersonsStatusLabelIsAMove(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newGitea)
	w.trigger("ship", `"bot":"agent","on":{"board":"work","to":"ready"}`)
	w.Open(mona, "todo")
	card := "cards/" + w.card().ID

	preview := decode[api.Page[ops.Preview]](t, w.post(card+"/preview", `{"add":["status/Ready"]}`)).Items[0]
	require.Equal(t, "ready", preview.Column)
	require.Len(t, preview.Starts, 1)
	w.post("bulk/cards/label", `{"cards":[%q],"add":["status/Ready"]}`, w.card().ID)
	require.Equal(t, launched, w.result("ship"))

	two := w.Send(t, w.admin, http.MethodPost, "/v1/tenants/acme/"+card+"/labels", "", `{"add":["status/todo","status/review"]}`)
	require.Equal(t, http.StatusUnprocessableEntity, two.Status)
	require.Contains(t, two.Body, "body.add")
	w.post(card+"/labels", `{"remove":["status/review"]}`)
	require.Equal(t, "ready", w.card().ColumnID, "the issue does not have that label")
	w.post(card+"/labels", `{"remove":["status/ready"]}`)
	require.Equal(t, "todo", w.card().ColumnID)
	require.Empty(t, w.card().Labels)
}
