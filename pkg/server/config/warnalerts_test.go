package config

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestOtherKindsBesideProblemsGetAWarning(t *testing.T) {
	t.Parallel()
	var w warnings
	var s trigger.Subscription
	s.On.Kinds = trigger.ProblemKinds()
	warnOfKinds(&w, &s)
	require.Empty(t, w)
	s.On.Kinds = append(s.On.Kinds, trigger.KindRunFailed)
	warnOfKinds(&w, &s)
	require.Len(t, w, 1)
	require.Equal(t, "on.kinds[2]", w[0].Field)
}
