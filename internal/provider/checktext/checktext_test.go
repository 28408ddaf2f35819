package checktext

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPatterns(t *testing.T) {
	t.Parallel()
	const name = "CI / test [go, 1.26]"
	for _, pattern := range []string{name, "*", "ci*", "*TEST*", "ci*go*]", " ci / test [* "} {
		require.True(t, Matches(pattern, name), pattern)
	}
	for _, pattern := range []string{"", "CI", "test*", "*test", "*go*test*", "C?*", name + "*]"} {
		require.False(t, Matches(pattern, name), pattern)
	}
}

func TestStatusesThatWaitForAPerson(t *testing.T) {
	t.Parallel()
	for status, want := range map[[2]string]bool{
		{"UI Review", ""}:                          true,
		{"UI Tests", "2 changes must be accepted"}: true,
		{"ci/deploy", "The job is on hold"}:        true,
		{"gate", "Waiting for approval"}:           true,
		{"license/cla", ""}:                        true,
		{"preview", "Waiting to run"}:              false,
		{"review-app", "Deploying"}:                false,
		{"acceptance", "Pending"}:                  false,
	} {
		require.Equal(t, want, WaitsForPerson(status[0], status[1]), status)
	}
}

func TestSplitKeepsTheValuesOfAMatrixTogether(t *testing.T) {
	t.Parallel()
	require.Equal(t, []string{"lint (*", "test (linux, 22)", "codecov/*"}, Split("lint (*, test (linux, 22), ,codecov/*"))
}
