package lint_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/manage/lint"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestOnlyEditorsAreToldTheCommandThatImportsComments(t *testing.T) {
	t.Parallel()
	hook := &trigger.Hook{ID: "github", HookSpec: trigger.HookSpec{Provider: "github", BoardID: "work"}}
	tenant := lint.Tenant{Hooks: func() (map[string]*trigger.Hook, bool) { return map[string]*trigger.Hook{hook.ID: hook}, true }}
	var s trigger.Subscription
	s.On.BoardID = "work"
	s.If.Columns = []string{"todo"}
	s.Idle = "9d"
	require.Contains(t, tenant.LacksComments(&s), "`triggerd connections edit")
	s.ByMember = true
	require.Contains(t, tenant.LacksComments(&s), "ask an editor")
	require.NotContains(t, tenant.LacksComments(&s), "triggerd")
}
