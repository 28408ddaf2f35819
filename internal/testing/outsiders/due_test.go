package outsiders

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
)

func (i *jiraIssue) setDue(by, date string) {
	i.deliver("", object{
		"webhookEvent": "jira:issue_updated", "user": jiraUser(by), "changelog": object{"items": []object{{"field": "duedate", "to": date}}},
		"issue": object{"id": "1", "key": "ENG-1", "fields": object{
			"summary": i.title, "status": object{"id": i.status, "name": i.status}, "duedate": date, "created": i.created, "updated": i.tick(),
		}},
	})
	require.Equal(i.t, date, i.card().Due)
}

func TestW15_ADueDateApprovesNoText(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newJira)
	w.trigger("edits", `"on":{"kinds":["card.edited"]},"bot":"agent","outsiders":"hold"`)
	w.Open(eve, "todo")
	w.issue.(*jiraIssue).setDue(mona, "2037-03-31")
	require.Equal(t, unapproved, w.result("edits"))

	got := w.Send(t, w.admin, http.MethodPatch, "/v1/tenants/acme/cards/ENG-1", "", `{"due":"none","title":"Another"}`)
	require.Equal(t, http.StatusUnprocessableEntity, got.Status)
	require.Contains(t, got.Body, "change it on Jira")
	require.Equal(t, "Title", w.card().Title)
}

func TestW15_ADueDateVoidsNoApproval(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newJira)
	w.trigger("later", `"on":{"kinds":["ci.failed"]},"if":{"labels_all":["go"]},"bot":"agent","outsiders":"hold"`)
	w.Open(eve, "todo")
	w.Label(mona, "go")
	w.issue.(*jiraIssue).setDue(eve, "2037-03-31")

	card := w.card() // without its record, the approval is searched in the log
	card.Approvals = nil
	write := tracker.CardWrite{Next: card, PrevIncarnation: card.Incarnation, PrevRev: card.Rev}
	card.Rev++
	require.NoError(t, w.Mem.CardsWrite(t.Context(), write)[0])
	w.send("ci.failed")
	require.Equal(t, launched, w.result("later"))
}

func TestW15_AnOutsidersDueDateStartsNoBot(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newJira)
	w.trigger("dated", `"when":"has(card.due)","bot":"agent"`)
	w.Open(eve, "todo")
	w.issue.(*jiraIssue).setDue(eve, "2037-03-31")
	require.Equal(t, unapproved, w.result("dated"))
}
