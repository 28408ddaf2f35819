package apply

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
)

const topLevelFile = `boards:
  - {name: work, columns: [{id: todo}, {id: done}]}
  - {name: roadmap, columns: [{id: shipped}]}
bots:
  - {name: agent, url: "https://bot.example", secret: {env: IMPLEMENTER_SECRET}}
hooks:
  - {name: ci, provider: webhook, event: {kind: ci.failed}, secret: {file: /run/secrets/github}}
subscriptions:
  - {name: ship, on: {board: work, to: done}, bot: agent}
projections:
  - {name: plan, from: work, to: roadmap, columns: {done: shipped}}
`

func TestTopLevelListsLeaveTheTenantAlone(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.mustApply(t, "tenants: [{id: home, name: Home, launches_per_day: 20}]")
	before, err := b.Tenants().Get(t.Context(), "", "home")
	require.NoError(t, err)

	require.Regexp(t, `(?s)^= tenant home\n.*\n6 created, 0 updated, 1 unchanged\n$`, b.mustApply(t, topLevelFile).String())
	after, err := b.Tenants().Get(t.Context(), "", "home")
	require.NoError(t, err)
	require.Equal(t, before, after)

	nested := "tenants:\n- id: home\n  name: Home\n  launches_per_day: 20\n  " + strings.ReplaceAll(topLevelFile, "\n", "\n  ")
	require.False(t, b.mustApply(t, nested).Changed(), "both forms describe the same resources")
	require.False(t, b.mustApply(t, "tenants: [{id: home}]").Changed(), "a bare id only selects the tenant")
	require.False(t, b.mustApply(t, "tenants: [{id: home, name: Home}]").Changed(), "provisioning again keeps the limit")
	require.Equal(t, []string{"name: Home → home"}, b.mustApply(t, "tenants: [{id: home, name: home}]").Changes[0].Details)
	require.Equal(t, []string{"launches_per_day: 20 → 0"}, b.mustApply(t, "tenants: [{id: home, launches_per_day: 0}]").Changes[0].Details)
}

func TestTopLevelListsNeedOneTenant(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.mustApply(t, "tenants: [{id: home}, {id: other}]")
	_, err := b.apply(t, topLevelFile)
	requireFaults(t, err, fault{1, "", "there are several tenants"})

	b.params.Tenant = "nowhere"
	_, err = b.apply(t, topLevelFile)
	require.ErrorIs(t, err, tracker.ErrNotFound)

	file, err := Parse("triggers.yaml", []byte(topLevelFile))
	require.NoError(t, err)
	for _, tenant := range []string{"other", "home"} {
		b.params.Tenant = tenant
		result, err := Apply(t.Context(), file, b.params)
		require.NoError(t, err)
		require.Contains(t, result.String(), "6 created")
		require.Contains(t, result.String(), "POST /v1/tenants/"+tenant+"/hooks/ci")
	}

	home, err := b.Tenants().Get(t.Context(), "", "home")
	require.NoError(t, err)
	home.DeletingAt = b.Now()
	home.Revision++
	require.NoError(t, b.Tenants().Save(t.Context(), home))
	_, err = b.apply(t, topLevelFile)
	requireFaults(t, err, fault{1, "", "the tenant is being deleted"})
}

func TestTopLevelErrorsHaveThePathAsWritten(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.mustApply(t, "tenants: [{id: home}]")
	for _, c := range []struct {
		from, to string
		want     fault
	}{
		{"bot: agent", "bot: agnet", fault{9, "subscriptions[0].bot", "no bot"}},
		{"bot: agent", "bot: agent, rnak: 1", fault{9, "subscriptions[0].rnak", "unknown field"}},
		{"bot: agent", "bot: agent, disabled: 3", fault{9, "subscriptions[0].disabled", "must be true or false"}},
		{"name: roadmap", "name: work", fault{3, "boards[1].name", "work is already used on line 2"}},
		{"IMPLEMENTER_SECRET", "UNSET", fault{5, "bots[0].secret.env", "not set"}},
		{"hooks:", "launches_per_day: 5\nhooks:", fault{6, "launches_per_day", "unknown field"}},
		{topLevelFile, "tenants: []\nbots: []\n", fault{2, "bots", "can't be combined with tenants"}},
	} {
		_, err := b.apply(t, strings.Replace(topLevelFile, c.from, c.to, 1))
		requireFaults(t, err, c.want)
	}

	file, err := Parse("triggers.yaml", []byte(topLevelFile))
	require.NoError(t, err)
	_, err = file.Secrets(func(string) (string, bool) { return "", false }, b.params.ReadFile)
	requireFaults(t, err, fault{5, "bots[0].secret.env", "not set"})
}
