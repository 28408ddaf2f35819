package server

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The hook's repositories and its project decide which issues become cards. The payload is of
// Codertocat/Hello-World.
func TestWhichIssuesBecomeCards(t *testing.T) {
	t.Parallel()
	byApp := map[string]any{"installation": map[string]any{"id": 1}}
	for name, c := range map[string]struct {
		edit  func(*trigger.Hook)
		body  map[string]any
		wrong string // why there is no card
	}{
		"no list":                     {func(*trigger.Hook) {}, nil, ""},
		"the repository":              {func(h *trigger.Hook) { h.Repositories = []string{"octo/x", "codertocat/hello-world"} }, nil, ""},
		"all of the owner":            {func(h *trigger.Hook) { h.Repositories = []string{"Codertocat/*"} }, nil, ""},
		"an owner whose name is like": {func(h *trigger.Hook) { h.Repositories = []string{"Coder/*"} }, nil, "don't include Codertocat/Hello-World: add it"},
		"a repository like it":        {func(h *trigger.Hook) { h.Repositories = []string{"Codertocat/Hello"} }, nil, "don't include"},
		"an App, with a list":         {func(h *trigger.Hook) { h.AppID, h.Repositories = 7, []string{"Codertocat/*"} }, byApp, ""},
		"an App, and a stranger":      {func(h *trigger.Hook) { h.AppID, h.Repositories = 7, []string{"octo/*"} }, byApp, "don't include"},
		"an App without a list":       {func(h *trigger.Hook) { h.AppID = 7 }, byApp, "others can install"},
		"an App that is not named":    {func(*trigger.Hook) {}, byApp, "others can install"},
		"a project alone":             {func(h *trigger.Hook) { h.Project = "https://github.com/orgs/octo/projects/1" }, nil, "project"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			b.editHook(t, c.edit)
			// A deletion by a stranger leaves nothing either.
			deleted := map[string]any{"action": "deleted"}
			opened := make(map[string]any)
			for k, v := range c.body {
				deleted[k], opened[k] = v, v
			}
			got := b.deliver(t, delivery{body: servertest.Changed(t, "issues.opened", opened)}).hook(t)
			if c.wrong == "" {
				require.Equal(t, "accepted", got.Status)
				require.Equal(t, []tracker.Kind{tracker.KindCreated}, b.Kinds(t))
				// From now on the card follows its issue, whatever the hook says.
				b.editHook(t, func(h *trigger.Hook) { h.Repositories = []string{"octo/other"} })
				require.Equal(t, "card.unlabeled", b.deliver(t, delivery{body: servertest.Payload(t, "issues.unlabeled")}).hook(t).Event)
				require.Equal(t, "card.deleted", b.deliver(t, delivery{body: servertest.Changed(t, "issues.opened", deleted)}).hook(t).Event)
				return
			}
			require.Equal(t, inbound.Answer{Status: "ignored", Reason: got.Reason}, got)
			require.Contains(t, got.Reason, c.wrong)
			b.deliver(t, delivery{body: servertest.Changed(t, "issues.opened", deleted)})
			require.Empty(t, b.Events(t))
			receipts, err := b.Mem.Receipts().List(t.Context(), "acme")
			require.NoError(t, err)
			require.Empty(t, receipts)
		})
	}
}

// A GitHub Enterprise Server can be anybody's, and issues have the same numbers everywhere.
func TestAServerTellsNothingOfAnother(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.deliver(t, delivery{body: servertest.Payload(t, "issues.opened")})
	hook, err := b.Mem.Hooks().Get(t.Context(), "acme", servertest.SecondID)
	require.NoError(t, err)
	hook.Server, hook.Repositories, hook.Revision = "https://ghe.example.com", []string{"octo/x"}, hook.Revision+1
	require.NoError(t, b.Mem.Hooks().Save(t.Context(), hook))
	was := b.Kinds(t)
	for _, address := range []string{"https://github.com/Codertocat/Hello-World", "//github.com?://ghe.example.com/octo/x", ""} {
		change := map[string]any{
			"action": "labeled", "label": map[string]any{"id": 666, "name": "agent"}, "issue.updated_at": "2030-01-01T00:00:00Z",
			"issue.labels": []any{map[string]any{"id": 666, "name": "agent"}}, "repository.html_url": address,
		}
		other := delivery{hook: servertest.SecondID, secret: servertest.SecondSecret, body: servertest.Changed(t, "issues.opened", change)}
		require.Equal(t, "its repository is not on the connection's server, which is https://ghe.example.com", b.deliver(t, other).hook(t).Reason)
	}
	require.Equal(t, was, b.Kinds(t))

	t.Log("the other server can't name an address elsewhere")
	change := map[string]any{"repository.html_url": "https://ghe.example.com/octo/x", "repository.full_name": "octo/x"}
	own := b.deliver(t, delivery{hook: servertest.SecondID, secret: servertest.SecondSecret, body: servertest.Changed(t, "issues.opened", change)}).hook(t)
	require.NotEqual(t, servertest.IssueCard(), own.CardID)
	card, err := tracker.CardGet(t.Context(), b.Mem, "acme", own.CardID)
	require.NoError(t, err)
	require.Equal(t, "https://ghe.example.com/octo/x/issues/1", card.External.URL)
}

// Whoever takes over a name could install a public GitHub App, and start bots by it.
func TestARepositoryThatHasTakenOverANameGetsNoCards(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.editHook(t, func(h *trigger.Hook) { h.AppID, h.Repositories = 7, []string{"codertocat/hello-world"} })
	require.NoError(t, b.Mem.HookStates().Save(t.Context(), &trigger.HookState{
		TenantID: "acme", ID: trigger.HookFollowID(servertest.HookID), Revision: 1, At: b.Mem.Now(),
		Follow: &trigger.HookFollow{Named: []trigger.HookRepository{{Name: "codertocat/hello-world", ID: 186853002}}},
	}))
	opened := func(id int) inbound.Answer {
		return b.deliver(t, delivery{body: servertest.Changed(t, "issues.opened", map[string]any{"installation": map[string]any{"id": 666}, "repository.id": id})}).hook(t)
	}
	require.Contains(t, opened(999).Reason, "is a different repository than before")
	require.Equal(t, "accepted", opened(186853002).Status)
}

func TestARenamedRepositoryStillGetsCards(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.editHook(t, func(h *trigger.Hook) {
		h.Token = "sealed"
		h.Repositories = []string{"codertocat/before"}
	})
	require.NoError(t, b.Mem.HookStates().Save(t.Context(), &trigger.HookState{
		TenantID: "acme", ID: trigger.HookFollowID(servertest.HookID), Revision: 1, At: b.Mem.Now(),
		Follow: &trigger.HookFollow{Named: []trigger.HookRepository{{Name: "codertocat/before", ID: 7}}},
	}))
	opened := func(id int, name string) inbound.Answer {
		return b.deliver(t, delivery{body: servertest.Changed(t, "issues.opened", map[string]any{"repository.id": id, "repository.full_name": name})}).hook(t)
	}
	require.Contains(t, opened(8, "Codertocat/after").Reason, "don't include", "another repository")
	require.Contains(t, opened(7, "stranger/after").Reason, "don't include", "another owner")
	require.Equal(t, "accepted", opened(7, "Codertocat/after").Status)
}
