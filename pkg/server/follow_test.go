package server

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A replica imports the issues of a hook that gets a token. When a webhook is lost, the bot starts all
// the same, once.
func TestALostWebhookStartsABot(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	// GitHub tells times in seconds. So that its clock is never behind, it is a second ahead.
	gh.Clock(func() time.Time { return time.Now().Add(time.Second) })
	issue := gh.Repo("octo/hello").Fill(1, func(int) githubtest.IssueSpec {
		return githubtest.IssueSpec{Title: "A bug", Labels: []string{"ready"}, CreatedAt: time.Now().Add(-time.Hour)}
	})[0]
	b := start(t, func(_ *bundle, p *Params) {
		http := launch.NewHTTP(launch.HTTPParams{Networks: launch.Loopback})
		t.Cleanup(http.Close)
		p.GitHub, p.Timing.GitHubEvery = http, time.Second
	})
	require.NoError(t, b.Mem.Subscriptions().Save(t.Context(), &trigger.Subscription{
		TenantID: "acme", ID: "greet", Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{BotID: servertest.BotID, On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindLabeled}}},
	}))
	sealed, err := b.Sealer.Seal(trigger.HookOwner("acme", servertest.HookID), []byte(githubtest.Token))
	require.NoError(t, err)
	b.Hidden = append(b.Hidden, githubtest.Token, string(sealed))
	b.editHook(t, func(h *trigger.Hook) {
		h.Token, h.Server, h.Repositories, h.UpdatedAt = sealed, gh.URL, []string{"octo/hello"}, b.Mem.Now()
	})
	viewer := b.token(t, "acme")
	status := func() *api.HookGitHub {
		return as[api.Hook](t, 200, b.get(t, viewer, "/v1/tenants/acme/hooks/"+servertest.HookID)).GitHub
	}
	require.Eventually(t, func() bool { s := status(); return s.Import != nil && !s.Import.EndedAt.IsZero() }, servertest.Wait, servertest.Tick)
	require.Equal(t, 1, status().Import.Done)
	require.Equal(t, []tracker.Kind{tracker.KindImported}, b.Kinds(t))

	issue.Label("mona", "urgent") // GitHub has no webhook
	require.Contains(t, servertest.Recv(t, b.Launched).Key, "|greet")
	require.Eventually(t, func() bool { return status().Missed == 1 }, servertest.Wait, servertest.Tick)
	asked := status().AskedAt
	require.Eventually(t, func() bool { return status().AskedAt.After(asked.Add(2 * time.Second)) }, servertest.Wait, 10*servertest.Tick)
	require.Empty(t, b.Launched)
	require.Empty(t, status().Problem)
}
