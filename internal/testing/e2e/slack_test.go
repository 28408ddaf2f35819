package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/slacktest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The connection is refreshed, and then its replica is killed amid a burst. Each event is in the log once.
func TestSlackSocketSurvivesARefreshAndAKill(t *testing.T) {
	t.Parallel()
	slack := slacktest.New(t)
	flags, env, _, store := configured(t, "http://127.0.0.1:1")
	cli := func(args ...string) string {
		out, errOut, _ := chaos.Run(t, env, append(append(args, "--tenant", "acme"), flags...)...)
		return out + errOut
	}
	tokenFile := func(token string) string {
		file := filepath.Join(t.TempDir(), "token")
		require.NoError(t, os.WriteFile(file, []byte(token+"\n"), 0o600))
		return file
	}
	serve := func(name string) *chaos.Replica {
		return chaos.Serve(t, env, name, append([]string{"--github-every", "1s"}, flags...)...)
	}
	out := cli("connections", "create", "slack", "--provider", "webhook", "--auth", "slack", "--slack-server", slack.URL, "--slack-token-file", tokenFile("xoxb-1-bot"))
	require.NotContains(t, out, "/hooks/", "it needs no address")
	victim := serve("alpha")
	chaos.Eventually(t, "the wrong token in status", func() bool { return strings.Contains(cli("status"), "such as a bot token") })
	cli("connections", "edit", "slack", "--slack-token-file", tokenFile(slacktest.Token))
	slack.Await(1)
	survivor := serve("beta")

	var sent []*slacktest.Delivery
	burst := func(n int) {
		for range n {
			sent = append(sent, slack.Event(fmt.Sprint("Ev", len(sent)), fmt.Sprintf(`"type":"app_mention","ts":"%d.0","text":"hello"`, len(sent))))
		}
	}
	awaitAll := func() {
		for _, d := range sent {
			d.Await()
		}
	}
	logged := func() (events []trigger.Event) {
		head, err := store.HeadGet(t.Context(), "acme")
		require.NoError(t, err)
		all, err := store.EventList(t.Context(), "acme", 0, head.Seq)
		require.NoError(t, err)
		for i := range all {
			if all[i].Kind == "slack.app_mention" {
				events = append(events, all[i])
			}
		}
		return events
	}
	slack.Warn()
	burst(4)
	slack.Await(2)
	burst(4)
	awaitAll() // without a retry: the old connection is still read
	slack.Refresh()
	slack.Await(1)

	burst(40)
	sent[10].Await()
	victim.Kill()
	slack.Await(0)
	acked := 0
	for _, d := range sent {
		if d.Acked() {
			acked++
		}
	}
	require.GreaterOrEqual(t, len(logged()), acked)
	burst(2) // nobody is connected
	slack.Await(1)
	slack.Retry()
	awaitAll()

	events, distinct := logged(), make(map[string]bool)
	for i := range events {
		distinct[events[i].EID] = true
	}
	require.Len(t, events, len(sent))
	require.Len(t, distinct, len(sent))
	require.NotContains(t, cli("status"), "Slack")
	survivor.Stop(t)
	for _, hidden := range []string{slacktest.Token, "xoxb-1", slacktest.TicketPrefix} {
		require.NotContains(t, victim.Logged()+survivor.Logged(), hidden)
	}
}
