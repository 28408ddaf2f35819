package providers_test

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

var (
	securityLevel = edits{"issue.fields.security": jiraObject{"id": "10000", "name": "Staff only"}}
	internalNote  = edits{"comment.jsdPublic": false}
)

// receiveJiraWith is receiveJira for a connection that keeps payloads.
func receiveJiraWith(t *testing.T, includeRestricted bool) (*jiraSite, *receiver) {
	t.Helper()
	s := newJiraSite(t)
	spec := trigger.HookSpec{Provider: "jira", Server: jiraServer, Repositories: []string{"ENG"}, Payload: true, IncludeRestricted: includeRestricted}
	return s, newReceiver(t, spec, s.flush)
}

// logged returns the tenant's events, as a viewer can read them.
func (r *receiver) logged() string {
	text, err := json.Marshal(r.Events(r.t))
	require.NoError(r.t, err)
	return string(text)
}

func (r *receiver) comments() (texts []string) {
	comments, err := r.Mem.CardComments(r.t.Context(), "acme", r.card().ID)
	require.NoError(r.t, err)
	for _, c := range comments {
		texts = append(texts, c.Body)
	}
	return texts
}

func TestJiraIgnoresAnIssueWithASecurityLevel(t *testing.T) {
	t.Parallel()
	s, r := receiveJiraWith(t, false)
	issue := s.open("Layoffs", "To Do")
	_, answer := r.post(s.flush()[0], securityLevel)
	require.Contains(t, answer.Reason, "security level")
	issue.Comment("The names")
	require.Empty(t, r.deliver(nil))
	require.Empty(t, r.Events(t))

	issue.Label("public")
	r.deliver(nil)
	require.Equal(t, []string{"public"}, r.card().Labels, "without the level, it gets a card")
}

func TestJiraRemovesTheCardOfAnIssueThatGetsASecurityLevel(t *testing.T) {
	t.Parallel()
	s, r := receiveJiraWith(t, false)
	issue := s.open("A crash", "To Do")
	r.deliver(nil)
	issue.title = "An exploit"
	issue.Label("security")
	require.Equal(t, []string{`deleted by human "Ms alice"`}, r.deliver(securityLevel))
	issue.Comment("The exploit")
	require.Empty(t, r.deliver(nil))
	require.NotContains(t, r.logged(), "exploit")

	issue.Label("disclosed")
	r.deliver(nil)
	require.Equal(t, "An exploit", r.card().Title)
}

func TestJiraTakesOnlyTheCommandsOfAnInternalNote(t *testing.T) {
	t.Parallel()
	inDataCenter := edits{"comment.properties": []jiraObject{{"key": "other", "value": 1}, {"key": "sd.public.comment", "value": jiraObject{"internal": true}}}}
	for dataCenter, marked := range map[bool]edits{false: internalNote, true: inDataCenter} {
		s, r := receiveJiraWith(t, false)
		s.dataCenter = dataCenter
		issue := s.open("A refund", "To Do")
		r.deliver(nil)
		issue.Comment("A suspected fraud")
		require.Empty(t, r.deliver(marked))
		issue.Comment("A suspected fraud\n/triage as billing\nThe fraud team knows")
		require.Len(t, r.deliver(marked), 1)
		events := r.Events(t)
		last := events[len(events)-1]
		require.Equal(t, tracker.Command{Name: "triage", Text: "as billing"}, last.ParseCommand())
		require.Equal(t, tracker.OmittedRestricted, last.Webhook.Omitted)
		require.NotContains(t, r.logged(), "fraud")
		issue.Comment("Refunded")
		r.deliver(edits{"comment.jsdPublic": true})
		require.Equal(t, []string{"/triage as billing", "Refunded"}, r.comments())
	}
}

func TestJiraIncludesRestrictedTextOnRequest(t *testing.T) {
	t.Parallel()
	s, r := receiveJiraWith(t, true)
	issue := s.open("Layoffs", "To Do")
	r.deliver(securityLevel)
	issue.Comment("The names")
	r.deliver(internalNote)
	require.Equal(t, "Layoffs", r.card().Title)
	require.Equal(t, []string{"The names"}, r.comments())
}
