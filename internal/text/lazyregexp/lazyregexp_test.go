package lazyregexp

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAnExpressionIsCompiledOnFirstUse(t *testing.T) {
	r := MustCompile(`^a(b+)$`)
	require.Equal(t, `^a(b+)$`, r.String())
	require.Nil(t, r.re)

	require.Equal(t, []string{"abb", "bb"}, r.FindStringSubmatch("abb"))
	require.NotNil(t, r.re)
}

func TestAnInvalidExpressionIsReported(t *testing.T) {
	r := MustCompile(`a(b`)
	require.ErrorContains(t, CompileAll(), "`a(b`")
	for range 2 {
		require.Panics(t, func() { r.MatchString("ab") })
	}
}
