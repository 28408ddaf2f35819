package customevents

import (
	"encoding/hex"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A hook's backlog without timestamps looks like a storm. The manual's triggers for problems report the pause.
func TestW30_ThePauseAfterABacklogIsAnnounced(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	onBothStores(t, func(t *testing.T, store trigger.Store) {
		r := start(t, store, guarded, "SECRET")
		for page, variable := range map[string]string{"docs/recipes.md": "SLACK_WEBHOOK", "docs/ops/monitoring.md": "PAGER_SECRET"} {
			blocks := manual.Read(t, page).Blocks
			i := slices.IndexFunc(blocks, func(b manual.Block) bool { return strings.Contains(b.Text, string(trigger.KindProblemOpened)) })
			require.GreaterOrEqual(t, i, 0, page)
			r.call(http.StatusOK, "POST /v1/apply", fmt.Sprintf(`{"file":%q,"secrets":[{"env":%q,"text":%q}]}`, inTenant(blocks[i].Text), variable, secret))
		}
		for i := range burst {
			body := fmt.Sprintf(`{"build":%d}`, i)
			r.deliver(http.StatusOK, "ci", body, "X-Hub-Signature-256", "sha256="+hex.EncodeToString(mac(secret, body)))
		}
		bodies := make(map[string]trigger.LaunchBody)
		for len(bodies) < 2 {
			body := decode[trigger.LaunchBody](r, wait.Receive(t, "an alert", r.launched).Body)
			if strings.Contains(body.Event.Problem.Summary, "trigger first is paused") {
				bodies[body.Bot.Name] = body
			}
		}
		problem := bodies["slack"].Event.Problem
		require.Equal(t, "subscription_paused", problem.Kind)
		require.Regexp(t, `^http://localhost:\d+/w/home/attention$`, problem.URL)
		require.Equal(t, map[string]string{"action": "trigger", "key": problem.ID, "summary": problem.Summary, "link": problem.URL}, bodies["pager"].Args)
	})
}
