package customevents

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestTheManualsTriggerHoldsAStrangersIssueUntilItIsReleased(t *testing.T) {
	t.Parallel()
	r, bodies := startWithBot(t, boardmem.New(), jiraHook+example(t, "docs/outsiders.md", "guarded.yaml"))
	byCustomer := strings.NewReplacer(`"accountId"`, `"accountType": "customer", "accountId"`, `"summary"`, `"labels": ["agent"], "summary"`)
	r.signed("jira", byCustomer.Replace(jiraCreated(1, "Low", "")))

	var held []api.Effect
	require.Eventually(t, func() bool {
		held = list[api.Effect](r, "/effects?state=held")
		return len(held) == 1
	}, servertest.Wait, 10*time.Millisecond)
	require.Equal(t, trigger.ReasonOutsider, held[0].Reason)
	require.Empty(t, bodies)

	r.call(http.StatusOK, "POST "+home+"/effects/"+url.PathEscape(held[0].ID)+"/release", `{}`)
	require.Equal(t, "APP-1", decode[trigger.LaunchBody](r, receive(t, bodies)).Card.Name)
}
