package config

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestOptionsForPullRequestsAreChecked(t *testing.T) {
	t.Parallel()
	wrong := func(provider string, bots, checks []string) (fields []string) {
		for _, fault := range checkHook(&trigger.HookSpec{Provider: provider, ReviewBots: bots, IgnoreChecks: checks}) {
			fields = append(fields, fault.Field)
		}
		return fields
	}
	for _, forge := range []string{"github", "gitea", "forgejo"} {
		require.Equal(t, []string{"review_bots[2]", "review_bots[3]", "ignore_checks[1]", "ignore_checks[2]"},
			wrong(forge, []string{"@critic", "critic[bot]", "*", "a b"}, []string{"CI / test [*", " ", "a\nb"}))
	}
	for _, other := range []string{"linear", "webhook"} {
		require.Equal(t, []string{"review_bots", "ignore_checks"}, wrong(other, []string{"critic"}, []string{"lint"}))
	}
}

func TestIgnoreChecks_RejectsANameThatAListHasSplit(t *testing.T) {
	t.Parallel()
	errs := checkPullOptions(&trigger.HookSpec{Provider: "github", IgnoreChecks: []string{"test (linux, 22)", "test (mac*", "test (linux", "22)"}})
	require.Len(t, errs, 1)
	require.Equal(t, "ignore_checks[2]", errs[0].Field)
}
