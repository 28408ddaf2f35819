package webhook

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/testing/partialrows"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestFields_WorkflowRuns(t *testing.T) {
	partialrows.Compare(t, func(t *testing.T, w *partialrows.World, see func(any, error)) {
		bot := w.Bots[0]
		bot.Kind = trigger.BotGitHub
		bot.GitHub.Repository = "octo/hello"
		bot.Revision++
		require.NoError(t, w.Store.Bots().Save(t.Context(), &bot))
		h := new(Handler)
		h.Store = w.Store
		d := &delivery{Request: &inbound.Request{Hook: &trigger.Hook{TenantID: partialrows.Tenant}}, Repository: &githubsync.Repository{FullName: "octo/hello"}}
		for _, row := range w.Rows {
			see(h.runOf(t.Context(), d, row.RunID), nil)
		}
	})
}
