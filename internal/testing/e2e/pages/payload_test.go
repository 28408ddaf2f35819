package pages_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/chaos"
)

func TestPayloadsAreSwitchedByFlagsAndOptions(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.practice(t)
	cli := func(args ...string) string {
		out, errOut, code := chaos.Run(t, []string{"TRIGGERD_SERVER=" + s.URL, "TRIGGERD_TOKEN=" + s.token(t), "TRIGGERD_TENANT=home"}, args...)
		require.Zero(t, code, errOut)
		return out
	}
	const on = `payload +true`
	cli("connect", "jira", "https://jira.example/browse/ENG", "--payload", "--wait", "1ms")
	cli("connect", "jira", "https://jira.example/browse/ENG", "--wait", "1ms")
	require.Regexp(t, on, cli("connections", "show", "jira"), "a repair keeps it")
	cli("connections", "edit", "jira", "--no-payload")
	require.NotRegexp(t, on, cli("connections", "show", "jira"))

	p := s.open(t, "/w/home/connect/jira/options")
	p.Click("label", "as event.data")
	p.Click("button", "Save")
	p.At("/w/home/connect/jira")
	require.Regexp(t, on, cli("connections", "show", "jira"))
}
