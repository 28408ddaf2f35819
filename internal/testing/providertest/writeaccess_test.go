package providertest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

const failedStep = `"state":"failed"`

func (h *housekeeping) status() string { return h.call(http.MethodGet, "status", "") }

func (h *housekeeping) check() string { return h.call(http.MethodGet, "hooks/"+hookID+"/check", "") }

func (h *housekeeping) useToken(token string) {
	h.editHook(func(hook *trigger.Hook) {
		sealed, err := h.Sealer.Seal(hook.Owner(), []byte(token))
		require.NoError(h.t, err)
		*hook.TokenField() = sealed
	})
}

// connectWith connects the repository again, and returns the steps.
func (h *housekeeping) connectWith(token string) string {
	follow := []string{h.Spec.Server + "/" + h.Spec.Repositories[0]}
	path := "github"
	body, err := json.Marshal(api.ConnectBody{Follow: follow, Token: token, Board: boardID, Minimal: true, ImportClosed: true})
	if h.gitea != nil {
		path = "connect"
		body, err = json.Marshal(api.TrackerBody{Provider: "gitea", Follow: follow, Token: token, Board: boardID, StatusLabels: "status", ImportClosed: true})
	}
	require.NoError(h.t, err)
	return h.call(http.MethodPost, path, string(body))
}

func TestW30_ATokenThatOnlyReadsIsAProblemOnceATriggerWouldWrite(t *testing.T) {
	t.Parallel()
	keepHouse(t, reportsReadOnlyToken, byPolls)
}

func reportsReadOnlyToken(t *testing.T, h *housekeeping) {
	h.issue("one")
	h.untilIn("one", "backlog")
	var token string
	if h.gitea != nil {
		token = h.gitea.Token(t, giteatest.Robot, "read:issue", "read:repository", "read:organization")
	} else {
		token = h.github.NewPublicToken(githubtest.Me)
	}
	connected := h.connectWith(token)
	require.Contains(t, connected, `"import_closed":true`)
	require.Contains(t, connected, "Warning: the token may not change the issues and pull requests of")
	require.NotContains(t, connected, failedStep)
	const warn = `name: warn, ` + yearly + `, do: {add_labels: [Stale]}`
	h.rule(warn + ", disabled: true")
	require.NotContains(t, h.check(), failedStep)
	require.NotContains(t, h.status(), ops.TroubleReadOnly)

	h.rule(warn + ", disabled: false")
	require.Contains(t, h.status(), ops.TroubleReadOnly)
	require.Regexp(t, failedStep+`[^}]*will fail: warn`, h.check())
	require.NotContains(t, h.connectWith(token), failedStep)

	h.useToken(h.Token)
	require.NotContains(t, h.status(), ops.TroubleReadOnly)
	require.Len(t, h.Events(t), 1, "the probes change nothing")
}

func TestW30_APollFindsWhatATokenMayNotWrite(t *testing.T) {
	t.Parallel()
	keepHouseOn(t, "github", byPolls, func(t *testing.T, h *housekeeping) {
		h.issue("issue")
		h.pull("pull")
		repo := h.github.Repo("octo/hello")
		repo.Grant("stranger", "none")
		repo.Grant("triager", "triage")
		h.rule(`name: lock, ` + yearly + `, do: {lock: true}`)
		for want, token := range map[string]string{
			"change the pull requests of":            h.github.NewToken(githubtest.Me, "issues:write", "pull_requests:read"),
			"change the issues of":                   h.github.NewToken(githubtest.Me, "issues:read", "pull_requests:write"),
			"change the issues and pull requests of": h.github.NewToken("stranger", "repo"),
			"lock the conversations of":              h.github.NewToken("triager", "repo"),
		} {
			h.useToken(token)
			require.Contains(t, h.status(), want)
		}

		h.useToken(h.github.NewToken("triager", "repo"))
		repo.Grant("triager", "write")
		time.Sleep(16 * time.Minute)
		require.NotContains(t, h.status(), ops.TroubleReadOnly)
	})
}

func TestARuleForAnUnfollowedRepositoryIsReported(t *testing.T) {
	t.Parallel()
	keepHouseOn(t, "github", byPolls, func(t *testing.T, h *housekeeping) {
		const rule = `name: warn, ` + yearly + `, do: {add_labels: [Stale]}, when: 'fold(card.external.repo) in %s'`
		require.Contains(t, h.rule(fmt.Sprintf(rule, `["old/hello"]`)), "follows old/hello")
		require.Contains(t, h.status(), ops.TroubleRepository)
		require.NotContains(t, h.rule(fmt.Sprintf(rule, `["old/hello", "octo/hello"]`)), "follows old/hello")
		require.NotContains(t, h.status(), ops.TroubleRepository)
	})
}

func TestAServerWithoutGraphQLIsNotBlamedOnTheToken(t *testing.T) {
	t.Parallel()
	keepHouseOn(t, "github", byWebhooks, func(t *testing.T, h *housekeeping) {
		h.failing.Store(&failingRequests{path: "/graphql", status: http.StatusNotFound})
		require.Contains(t, h.check(), "has no GraphQL API")
		body := fmt.Sprintf(`{"follow": [%q], "token": %q}`, h.Spec.Server+"/octo/hello", h.Token)
		require.Contains(t, h.Send(t, h.admin, http.MethodPost, "/v1/tenants/"+tenantID+"/github", "", body).Body, "has no GraphQL API")
	})
}
