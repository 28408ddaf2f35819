package sandbox

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWithHome(t *testing.T) {
	t.Setenv("USER", "remote")
	const others = "# local\nbo:x:7:1000::/home/bo:/bin/sh\n"
	require.Equal(t, others+"ana:x:1000:7:Ana:"+Home+":/bin/zsh\n", withHome(others+"ana:x:1000:7:Ana:/home/ana:/bin/zsh\n", 1000))
	require.Regexp(t, `^remote:x:1000:\d+::`+Home+":/bin/sh\n"+others+"$", withHome(others, 1000))
}
