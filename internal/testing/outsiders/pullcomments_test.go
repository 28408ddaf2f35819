package outsiders

import (
	"bytes"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// The payload has the pull request's title and body, which the card does not show.
func TestW15_AnApprovalCoversNoPayloadOfAPullRequestsComment(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"github", "gitea"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, providers[name])
			w.withPayloads()
			w.post("bots", `{"name":%q,"url":"http://bot.invalid/"}`, lasting)
			w.trigger("fix", `"outsiders":"hold","on":{"command":"fix"},"bot":"lasting"`)
			w.Open(eve, "todo")
			w.issue.(pulls).OpenPull()
			w.issue.(forge).CommentOnPull(mona, "/fix")

			launch := w.released("fix")

			require.Equal(t, tracker.OmittedOutdated, launch.Event.Webhook.Omitted)
			require.Empty(t, launch.Event.Data)
		})
	}
}

func TestABotsCommentOnALinkedPullRequestIsNoDuplicate(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newGitHub)
	i := w.issue.(*gitHubIssue)
	i.Open(mona, "todo")
	i.OpenPull()
	i.gh.Hold()
	i.pull.Comment(planner, "Deployed")
	delivery := i.gh.Held()[0]
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, w.URL+"/v1/tenants/acme/hooks/tracker", bytes.NewReader(delivery.Body))
	require.NoError(t, err)
	request.Header = delivery.Header

	require.Contains(t, w.Do(t, request).Body, `"ignored"`)
}
