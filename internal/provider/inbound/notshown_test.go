package inbound

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestAnIssueWithoutACardIsRetriedForALimitedTime(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		cards := &Cards{Store: boardmem.New()}
		hook := &trigger.Hook{TenantID: "acme", ID: "gitea"}
		issue := &tracker.External{ID: "1"}
		require.ErrorIs(t, cards.checkGone(t.Context(), hook, issue), ErrNotShown)
		time.Sleep(CardlessFor - time.Second)
		require.ErrorIs(t, cards.checkGone(t.Context(), hook, issue), ErrNotShown)
		time.Sleep(time.Second)
		require.NoError(t, cards.checkGone(t.Context(), hook, issue))
		require.NoError(t, cards.checkGone(t.Context(), hook, &tracker.External{ID: "2", PullRequest: true}), "it would get no card")
	})
}
