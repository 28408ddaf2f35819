package pages_test

import (
	"testing"

	"github.com/triggerd/triggerd/internal/testing/slacktest"
)

func TestSlackIsConnectedWithoutAnAddress(t *testing.T) {
	t.Parallel()
	slack := slacktest.New(t)
	s := filled(t)
	p := s.open(t, to("connect"))
	p.Click("a", "Slack")
	p.CheckAccessible()
	p.Fill("App-level token", "xoxb-1-bot")
	p.Fill("Slack’s address", slack.URL)
	p.Click("button", "Connect")
	p.See("#lately", "such as a bot token")
	p.Count(0, "#address")

	p.Click("a", "Options")
	p.Fill("New app-level token", slacktest.Token)
	p.Click("button", "Save")
	p.See("#lately", "Connected to Slack")
	slack.Command("/task", "Fix the login").Await()
	p.See("#lately", "slack.command")
	p.CheckAccessible()
}
