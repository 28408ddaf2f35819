package providers_test

import (
	"fmt"
	"maps"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
)

func TestJiraReportsTheFirstMoveOfAnExistingIssue(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ from, to, fromColumn, toColumn string }{
		{"Backlog", "To Do", "", "to-do"},
		{"Backlog", "In Progress", "", "in-progress"},
		{"Backlog", "Done", "", "done"},
		{"Rejected", "Done", "", "done"},
		{"Rejected", "To Do", "", "to-do"},
		{"In Progress", "Done", "in-progress", "done"},
		{"In Progress", "To Do", "in-progress", "to-do"},
		{"Done", "To Do", "done", "to-do"},
		{"To Do", "Review", "to-do", "review"},
	} {
		t.Run(c.from+" to "+c.to, func(t *testing.T) {
			t.Parallel()
			s, r := receiveJira(t)
			issue := s.open("old", c.from)
			s.flush()
			s.clock = s.clock.Add(time.Hour)
			issue.Move(c.to)
			again := s.webhooks
			require.Equal(t, []string{fmt.Sprintf(`moved by human "Ms alice" from %q to %q`, c.fromColumn, c.toColumn)}, r.deliver(nil))
			s.webhooks = again
			s.webhooks[0].Header.Set("X-Atlassian-Webhook-Identifier", "another")
			require.Empty(t, r.deliver(nil), "a replay is no move")
		})
	}
}

func TestLinearReportsTheFirstMoveWithoutAToken(t *testing.T) {
	t.Parallel()
	for _, teams := range [][]string{{"ENG"}, {"ENG", "OPS"}} {
		s, r := receiveLinear(t, teams...)
		s.Age = time.Hour
		issue := s.Open("ENG", "old")
		r.pending()
		issue.Move("Done")
		require.Equal(t, []string{`moved by human "alice" from "" to "done"`}, r.deliver(nil), teams)
		issue.Move("Ready")
		require.Equal(t, []string{`moved by human "alice" from "done" to "ready"`}, r.deliver(nil), teams)
	}
}

var bySlack = map[string]any{"type": "integration", "id": "i", "service": "slack"}

func TestLinearFindsTheAuthorOfANewIssue(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		edits edits
		by    string
	}{
		"a member":                    {nil, `human "alice"`},
		"no creatorId":                {edits{"data.creatorId": nil}, `human "alice"`},
		"an actor without a type":     {edits{"actor.type": nil}, `human "alice"`},
		"no actor":                    {edits{"actor": nil}, `human ""`},
		"neither":                     {edits{"actor": nil, "data.creatorId": nil}, `human ""`},
		"no team":                     {edits{"data.team": nil}, `human "alice"`},
		"an agent":                    {edits{"actor.email": "a@oauthapp.linear.app"}, `bot "alice"`},
		"an integration":              {edits{"actor": bySlack, "data.creatorId": nil}, `bot "slack"`},
		"an automation":               {edits{"actor": nil, "data.creatorId": nil, "data.botActor": map[string]any{"type": "workflow"}}, `bot "workflow"`},
		"an external user's id":       {edits{"actor": bySlack, "data.externalUserCreatorId": "e"}, `human "external/e", an outsider`},
		"a member for somebody":       {edits{"data.externalUserCreatorId": "e"}, `human "external/e", an outsider`},
		"an external actor":           {edits{"actor": map[string]any{"type": "externalUser", "id": "e", "name": "Mona"}, "data.externalUserCreatorId": "e"}, `human "external/Mona", an outsider`},
		"an external actor, typeless": {edits{"actor": map[string]any{"id": "e", "name": "Mona"}, "data.externalUserCreatorId": "e"}, `human "external/Mona", an outsider`},
	} {
		s, r := receiveLinear(t, "ENG")
		s.Open("ENG", "new")
		require.Equal(t, []string{"created by " + c.by}, r.deliver(c.edits), name)
	}
}

func TestLinearKeepsAnAuthorThatAWebhookDoesNotName(t *testing.T) {
	t.Parallel()
	for _, e := range []edits{{"data.externalUserCreatorId": "e", "data.creatorId": nil}, {"data.creatorId": nil}, {"data.creatorId": "user-bob"}, {}} {
		s, r := receiveLinear(t, "ENG")
		issue := s.Open("ENG", "new")
		r.deliver(edits{"actor": bySlack, "data.externalUserCreator": map[string]any{"id": "e", "name": "Mona"}})
		author := r.card().Author
		require.Equal(t, "external/Mona", author.Login)
		issue.Label("agent")
		require.Equal(t, []string{`labeled by human "alice"`}, r.deliver(e), e)
		require.Equal(t, author, r.card().Author, e)

		for title, actor := range map[string]any{"relayed": bySlack, "by nobody": nil} {
			issue.Label("agent") // only for a later time
			edit := edits{"actor": actor, "data.title": title, "updatedFrom": map[string]any{"title": "new"}}
			maps.Copy(edit, e)
			require.Equal(t, []string{`edited by human "external/Mona", an outsider`}, r.deliver(edit), edit)
		}
	}
}

func TestLinearOmitsAnObjectOfAnIssue(t *testing.T) {
	t.Parallel()
	for path, by := range map[string]string{"data.assignee": "alice", "data.labels": "alice", "data.team": "alice", "actor": ""} {
		s, r := receiveLinear(t, "ENG")
		issue := s.Open("ENG", "new")
		issue.Label("agent")
		issue.Assign("bob")
		r.deliver(nil)
		issue.Move("Ready")
		require.Equal(t, []string{fmt.Sprintf(`moved by human %q from "backlog" to "ready"`, by)}, r.deliver(edits{path: nil}), path)
		require.Equal(t, []string{"agent"}, r.card().Labels, path)
		require.Equal(t, []string{"bob"}, r.card().Assignees, path)
	}

	s, r := receiveLinear(t, "ENG")
	issue := s.Open("ENG", "new")
	issue.Label("agent")
	r.deliver(nil)
	issue.Label("seen")
	require.Empty(t, r.deliver(edits{"data.labels": nil}), "the new label has no name, and the other one stays")
	issue.Label("seen")
	require.Empty(t, r.deliver(edits{"data.labels": nil, "data.labelIds": nil}))
	issue.Assign("alice")
	require.Equal(t, []string{`assigned by human "alice"`, `labeled by human ""`}, r.deliver(edits{"data.assignee": nil}), "the actor has the assignee's name")
	require.Equal(t, []string{"alice"}, r.card().Assignees)
	issue.Move("Ready")
	status, _ := r.post(r.pending()[0], edits{"data.state": nil})
	require.Equal(t, http.StatusBadRequest, status, "the schema requires the state")
}

func TestLinearOmitsAnObjectOfAComment(t *testing.T) {
	t.Parallel()
	s, r := receiveLinear(t, "ENG")
	issue := s.Open("ENG", "new")
	r.deliver(nil)
	for _, c := range []struct {
		edits edits
		by    string
	}{
		{edits{"data.user": nil}, `human "alice"`},
		{edits{"data.issue": nil}, `human "alice"`},
		{edits{"actor": nil}, `human "alice"`},
		{edits{"data.user": nil, "actor": nil}, `human "unknown"`},
		{edits{"data.user": nil, "actor": bySlack}, `human "unknown"`},
		{edits{"data.user": nil, "data.userId": nil, "actor": bySlack}, `bot "slack"`},
		{edits{"data.user": nil, "data.userId": nil, "actor": nil}, `bot "linear"`},
		{edits{"data.user": nil, "data.userId": nil, "actor": bySlack, "data.externalUserId": "e"}, `human "external/e", an outsider`},
		{edits{"data.externalUserId": "e"}, `human "external/e", an outsider`},
		{edits{"data.externalUserId": "e", "actor": map[string]any{"type": "externalUser", "id": "e", "name": "Mona"}}, `human "external/Mona", an outsider`},
	} {
		issue.Comment("/fix")
		require.Equal(t, []string{"commented by " + c.by}, r.deliver(c.edits), c.edits)
	}
}

func TestJiraOmitsAFieldOfAnIssue(t *testing.T) {
	t.Parallel()
	customer := map[string]any{"accountId": "qm:1", "accountType": "customer", "displayName": "Mona"}
	for _, omitted := range [][]string{{"description"}, {"labels"}, {"assignee"}, {"reporter"}, {"creator"}, {"creator", "reporter"}} {
		s, r := receiveJira(t)
		issue := s.open("new", "To Do")
		issue.Label("agent")
		issue.Assign("bob")
		e := edits{"issue.fields.reporter": customer}
		r.deliver(e)
		was := r.card()
		require.Equal(t, tracker.Outsider, was.Author.Presumed)
		for _, field := range omitted {
			e["issue.fields."+field] = nil
		}
		issue.Move("Done")
		require.Equal(t, []string{`moved by human "Ms alice" from "to-do" to "done"`}, r.deliver(e), omitted)
		now := r.card()
		require.Equal(t, []any{was.Author, "Text", []string{"agent"}, []string{"Ms bob"}}, []any{now.Author, now.Body, now.Labels, now.Assignees}, omitted)
	}

	s, r := receiveJira(t)
	issue := s.open("new", "To Do")
	require.Equal(t, []string{`created by human "Ms alice"`}, r.deliver(edits{"issue.fields.creator": nil, "issue.fields.reporter": nil}))
	issue.Move("Done")
	require.Equal(t, []string{`moved by human "" from "to-do" to "done"`}, r.deliver(edits{"changelog": nil}))
	require.Zero(t, r.card().Author)
}

func TestJiraDataCenterHasMembers(t *testing.T) {
	t.Parallel()
	s, r := receiveJira(t)
	s.dataCenter = true
	issue := s.open("new", "To Do")
	issue.Assign("bob")
	issue.Comment("/fix")
	require.Equal(t, []string{`created by human "alice"`, `assigned by human "alice"`, `commented by human "alice"`}, r.deliver(nil))
	require.Equal(t, []string{"bob"}, r.card().Assignees)
	for _, e := range []edits{{"comment.visibility": map[string]any{"type": "role"}}, {"comment.updated": "2099-01-02T03:04:05.000+0000"}} {
		issue.Comment("/fix")
		require.Empty(t, r.deliver(e), e)
	}
}

func TestAnIgnoredWebhookSaysWhy(t *testing.T) {
	t.Parallel()
	s, r := receiveJira(t)
	issue := s.open("old", "To Do")
	_, answer := r.post(r.pending()[0], edits{"issue.key": "OPS-1"})
	require.Contains(t, answer.Reason, "check the connection's repositories")
	issue.Comment("/fix")
	_, answer = r.post(r.pending()[0], nil)
	require.Equal(t, "ENG-1 has no card yet, and the webhook of a comment can't create one: change the issue, then comment again", answer.Reason)
}
