package lint_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestOtherKindsBesideProblemsGetAWarning(t *testing.T) {
	t.Parallel()
	var refs config.References
	var s trigger.Subscription
	s.On.Kinds = trigger.ProblemKinds()
	require.Empty(t, refs.Warnings(&s))
	s.On.Kinds = append(s.On.Kinds, trigger.KindRunFailed)
	w := refs.Warnings(&s)
	require.Len(t, w, 1)
	require.Equal(t, "on.kinds[2]", w[0].Field)
}
