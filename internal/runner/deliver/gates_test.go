package deliver

import (
	"context"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestGates_CheapOnesAreRepeatedAfterASlowOne(t *testing.T) {
	t.Parallel()
	var ran []string
	failsAt := 0
	named := func(name string) func(*candidate, context.Context) error {
		return func(*candidate, context.Context) error {
			if ran = append(ran, name); len(ran) == failsAt {
				return errWaiting
			}
			return nil
		}
	}
	list := []gate{
		{run: named("once")},
		{run: named("cheap"), repeated: true},
		{run: named("slow"), slow: true},
		{run: named("skipped"), slow: true, applies: (*candidate).hasLFS},
		{run: named("last")},
	}
	require.NoError(t, new(candidate).pass(t.Context(), list))
	require.Equal(t, "once cheap slow cheap last", strings.Join(ran, " "))

	ran = nil
	failsAt = 4
	require.ErrorIs(t, new(candidate).pass(t.Context(), list), errWaiting)
	require.Len(t, ran, failsAt)
}
