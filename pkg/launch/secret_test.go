package launch

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/rule/botcheck"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// An edit keeps a secret only if nobody gets to see it by that.
func TestWhichEditsKeepTheSecret(t *testing.T) {
	t.Parallel()
	signed := trigger.BotSpec{URL: "https://a.example/run", Reports: true}
	sent := trigger.BotSpec{URL: "https://a.example/run", Reports: true, Headers: map[string]string{"Authorization": "Bearer ${secret}", "X-Team": "blue"}}
	chat := trigger.BotSpec{Kind: trigger.BotSlack, URL: "https://hooks.slack.example/${secret}"}
	workflow := trigger.BotSpec{Kind: trigger.BotGitHub, GitHub: trigger.GitHubSpec{Repository: "octo/hello", Event: "ship"}}
	for name, c := range map[string]struct {
		was  trigger.BotSpec
		edit func(*trigger.BotSpec)
		kept bool
	}{
		"signed, another server":   {signed, func(s *trigger.BotSpec) { s.URL, s.StopURL = "https://b.example", "https://c.example" }, true},
		"signed, a body":           {signed, func(s *trigger.BotSpec) { s.Body = `{"a":1}` }, true},
		"signed, then in the URL":  {signed, func(s *trigger.BotSpec) { s.URL += "/${secret}" }, false},
		"signed, then in a header": {signed, func(s *trigger.BotSpec) { s.Headers = map[string]string{"X-Leak": "${secret}"} }, false},
		"signed, then a token":     {signed, func(s *trigger.BotSpec) { s.Kind = trigger.BotGitHub }, false},
		"sent, what has nothing of it": {sent, func(s *trigger.BotSpec) {
			s.Headers = map[string]string{"Authorization": "Bearer ${secret}"}
			s.Body = `1`
			s.RetryFor = "1h"
		}, true},
		"sent, another server":           {sent, func(s *trigger.BotSpec) { s.URL = "https://b.example/run" }, false},
		"sent, another path":             {sent, func(s *trigger.BotSpec) { s.URL = "https://a.example/another-customer" }, false},
		"sent, a URL to stop it":         {sent, func(s *trigger.BotSpec) { s.StopURL = "https://b.example/stop" }, false},
		"sent, another header":           {sent, func(s *trigger.BotSpec) { s.Headers = map[string]string{"X-Leak": "${secret}"} }, false},
		"sent, then it signs":            {sent, func(s *trigger.BotSpec) { s.Headers = nil }, false},
		"a channel, another":             {chat, func(s *trigger.BotSpec) { s.URL = "https://b.example/${secret}" }, false},
		"a channel, then a server":       {chat, func(s *trigger.BotSpec) { s.Kind = "" }, false},
		"a workflow, another repository": {workflow, func(s *trigger.BotSpec) { s.GitHub.Repository = "octo/other" }, true},
		"a workflow, another server":     {workflow, func(s *trigger.BotSpec) { s.URL = "https://b.example" }, false},
	} {
		is := c.was
		c.edit(&is)
		require.Equal(t, c.kept, botcheck.KeepsSecret(&c.was, &is), name)
		require.True(t, botcheck.KeepsSecret(&is, &is), name)
	}
	leak := trigger.BotSpec{URL: "https://a.example/run", Reports: true, StopURL: "https://b.example/${secret}"}
	require.ErrorContains(t, botcheck.Check(&leak)[0], "stop_url: ")
	leak.URL += "?key=${secret}"
	require.Empty(t, botcheck.Check(&leak))
}
