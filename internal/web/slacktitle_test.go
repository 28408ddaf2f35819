package web

import (
	"encoding/json"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	chat "github.com/triggerd/triggerd/internal/rule/message"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestSlackPrefersTitles(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.run(t)
	token := s.token(t, trigger.RoleEditor)
	s.do(t, token, http.MethodPost, "/bots", `{"name":"chat","kind":"slack","url":"https://slack.example/hook"}`, nil)
	s.do(t, token, http.MethodPost, "/subscriptions", `{"name":"sort","title":"Sort <!channel> bills","on":{"kinds":["card.created"]},"do":{"add_labels":["bill"]}}`, nil)
	s.do(t, token, http.MethodPost, "/subscriptions", `{"name":"tell","title":"Tell us","if":{"labels_all":["bill"]},"bot":"chat"}`, nil)
	s.cardIn(t, token, "Invoice", "todo")
	var body trigger.LaunchBody
	require.NoError(t, json.Unmarshal([]byte(wait.Receive(t, "a launch", s.Launched).Body), &body))
	require.Equal(t, "sort", body.Event.Actor.Name)
	require.Equal(t, map[string]string{"sort": "Sort <!channel> bills", "tell": "Tell us"}, body.Event.TriggerTitles)
	require.Contains(t, chat.Slack(&body), "(Sort &lt;!channel&gt; bills)")
}
