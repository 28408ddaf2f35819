package launch

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestSlack_NamesALinkedPullRequest(t *testing.T) {
	t.Parallel()
	body := &trigger.LaunchBody{Card: &trigger.LaunchCard{Name: "work-1", Title: "Printer"}}
	body.Event.Kind = tracker.KindPullLinked
	body.Event.Actor = tracker.Actor{Kind: tracker.ActorSystem, ID: "links"}
	body.Event.Notice = &tracker.Notice{Name: "Fix <!here>", URL: "https://git.example.com/octo/hello/pulls/2"}
	require.Equal(t, "work-1 Printer got a pull request: <https://git.example.com/octo/hello/pulls/2|Fix &lt;!here&gt;>", sendSlack(t, body))
}
