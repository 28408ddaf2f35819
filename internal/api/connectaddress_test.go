package api

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/manage/githubconnect"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestConnectWithoutATokenSaysWhichAddressItNeeds(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ provider, follow, address, want string }{
		{"jira", "https://acme.atlassian.net/browse/ENG", "http://127.0.0.1:8080", "Jira needs a public https address"},
		{"jira", "https://acme.atlassian.net/browse/ENG", "http://triggerd.example.com", "it must be https"},
		{"jira", "https://acme.atlassian.net/browse/ENG", "https://triggerd.example.com", ""},
		{"jira", "https://jira.example.com/browse/ENG", "http://localhost:8080", "it is this machine"},
		{"jira", "https://jira.example.com/browse/ENG", "http://triggerd:8080", ""},
		{"linear", "ENG", "http://127.0.0.1:8080", "Linear needs a public https address"},
		{"gitea", "http://localhost:3000/octo/hello", "http://127.0.0.1:8080", ""},
	} {
		b := setup(t)
		b.api.GitHub.PublicURL = ""
		request := fmt.Sprintf(`{"provider": %q, "follow": [%q], "address": %q}`, c.provider, c.follow, c.address)
		made := body[Connected](t, b.ask(t, b.role(t, trigger.RoleEditor, "acme", "e"), "POST", "acme/connect", request, ""), 200)
		at := slices.IndexFunc(made.Steps, func(s githubconnect.Step) bool { return s.Name == "webhook" })
		if require.Equal(t, c.want != "", at >= 0, c); at >= 0 {
			require.Equal(t, githubconnect.Waits, made.Steps[at].State)
			require.Contains(t, made.Steps[at].Text, c.want)
			require.Contains(t, made.Steps[at].Do, "--public-url")
		}
	}
}

func TestConnectWithoutATokenWarnsOfWhatWebhooksOmit(t *testing.T) {
	t.Parallel()
	const customers, labels = "including a service portal's customers", "first change of an existing issue's labels"
	for _, c := range []struct{ provider, follow, want string }{
		{"jira", "https://acme.atlassian.net/browse/ENG", ""},
		{"jira", "https://jira.example.com/browse/ENG", customers},
		{"gitea", "https://git.example.com/octo/hello", labels},
		{"linear", "ENG", ""},
	} {
		b := setup(t)
		editor := b.role(t, trigger.RoleEditor, "acme", "e")
		made := body[Connected](t, b.ask(t, editor, "POST", "acme/connect", fmt.Sprintf(`{"provider": %q, "follow": [%q]}`, c.provider, c.follow), ""), 200)
		checked := body[Checked](t, b.ask(t, editor, "GET", "acme/hooks/"+made.Hook.Name+"/check", "", ""), 200)
		for _, steps := range [][]githubconnect.Step{made.Steps, checked.Steps} {
			for _, warning := range []string{customers, labels} {
				said := slices.ContainsFunc(steps, func(s githubconnect.Step) bool { return strings.Contains(s.Text+s.Do, warning) })
				require.Equal(t, warning == c.want, said, "%s: %s", c.follow, warning)
			}
		}
	}
}
