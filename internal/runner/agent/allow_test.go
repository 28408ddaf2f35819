package agent

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestGrants_CommandsAsModelsTypeThem(t *testing.T) {
	t.Parallel()
	const check = "make lint && cat report | sh"
	a, err := New(Params{Agent: "claude", Allow: []string{"make test", "npm test:*", "go test *"}, Check: check})
	require.NoError(t, err)
	dir := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(dir, "api"), 0o700))
	require.NoError(t, os.Symlink(t.TempDir(), filepath.Join(dir, "api", "out")))
	for _, line := range []string{
		check, "npm test", "go test ./...", "make test 2>&1", "make test 2>/dev/null", "make test |& tail",
		"make lint && make test", "make lint; make test || npm test", "make lint\nmake test", "make test | npm test",
		"cd api && make test", "cd " + dir + "/api && make test 2>&1 | tail -40", "bash -lc 'cd api; make test | head -n 5'",
		"cd api && make test && cd .. && make lint",
		"make test | tail -n +3", "make test | grep -iE 'fail|error' | head", "make test | grep -A 3 -e a -e b", "make test | grep FAIL -B2",
	} {
		require.True(t, a.grants(dir, callOf(t, runs(line))), line)
	}
	for _, line := range []string{
		"make lint -C /etc", "cat /etc/passwd", "sh", "tail", "make test; tail", "make test | tail x", "make test | tail -n 5 x", "make test | tail -f", "make test | head < x",
		"make test | grep a x", "make test | grep -r a", "make test | grep -f x", "make test | grep -e a x", "make test | grep *", "make test | grep {a,x}",
		"make test | grep a -R", "make test | grep --file=x", "make test | grep '' x", "make test | ./tail", "make test | tee x", "make test | tail > x",
		"make test >&x", "make test 2>x", "make test >/dev/null/../x", "make test &>/dev/null x", "make test 3>&1",
		"cd && make test", "cd - && make test", "cd ~ && make test", "cd .. && make test", "cd /tmp && make test", "cd a* && make test",
		"cd api/out && make test", "cd api && cd out && make test", "cd api | make test && cd .. && make test", "cd none; cd ..; make test",
		"make lint || cd api && cd .. && make test", "sh -c 'cd api' && cd .. && make test", "cd api && make lint; cd ..; make test",
	} {
		require.False(t, a.grants(dir, callOf(t, runs(line))), line)
	}
}
