package testdb

import (
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAServerMayOpenMoreFilesThanAnOrdinaryLogin(t *testing.T) {
	t.Parallel()
	const login = `ulimit -S -n 1024 && exec "$@"`
	cmd := exec.CommandContext(t.Context(), "sh", "-c", login, "login", "sh", "-c", tied, "sh", "-c", "ulimit -S -n")
	_, err := cmd.StdinPipe() // the script kills its program when this input ends
	require.NoError(t, err)
	printed, err := cmd.Output()
	require.NoError(t, err)

	limit, err := strconv.Atoi(strings.TrimSpace(string(printed)))
	require.NoError(t, err)
	require.Greater(t, limit, 1024)
}
