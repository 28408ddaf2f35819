package cli

import (
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCommandsShowAnUndeliveredAction(t *testing.T) {
	t.Parallel()
	o := serveQueues(t)
	token, err := os.ReadFile(o.flags[3])
	require.NoError(t, err)
	post := func(path, body string) {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, o.flags[1]+"/v1/tenants/acme/"+path, strings.NewReader(body))
		require.NoError(t, err)
		request.Header.Set("Authorization", "Bearer "+string(token))
		response, err := http.DefaultClient.Do(request)
		require.NoError(t, err)
		require.NoError(t, response.Body.Close())
		require.Less(t, response.StatusCode, http.StatusMultipleChoices, path)
	}
	post("bots", `{"name": "app", "url": "https://app.example/feed"}`)
	post("subscriptions", `{"name": "sync", "feed": true, "bot": "app"}`)
	post("subscriptions/sync/pause", `{}`)
	o.ok(t, "triggers", "create", "start", "--board", "work", "--to", "todo", "--do", "move=ready")
	post("card-changes", `{"key": "k", "version": 1, "actor": "u1", "create": {"board": "work", "column": "todo"}}`)
	o.awaitOutput(t, "moved it", "triggers", "log", "start")
	post("card-changes", `{"key": "k", "version": 2, "delete": true}`)
	commands := [][]string{
		// A normal table shortens the reason once the launch's age is wider than "now".
		{"triggers", "log", "start", "-o", "wide"},
		{"launches", "ls", "--trigger", "start", "-o", "wide"},
		{"launches", "show", "1/start"},
	}
	for _, args := range commands {
		o.awaitOutput(t, "undelivered: the card was deleted first", args...)
	}
}
