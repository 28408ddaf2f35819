package triggersfile

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/testing/clitest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// applied applies a file to a store and returns what was shown.
func applied(t *testing.T, path string, store trigger.Store, sealer trigger.Sealer, dryRun bool) (string, error) {
	t.Helper()
	out := new(strings.Builder)
	file, err := Read(path)
	if err == nil {
		err = file.Apply(t.Context(), store, sealer, dryRun, output.Streams{Out: out, Err: out})
	}
	require.NotContains(t, out.String(), "s3cret")
	if err != nil {
		require.NotContains(t, err.Error(), "s3cret")
	}
	return out.String(), err
}

// Paths in the file are relative to its folder, wherever the command runs.
func TestPathsOfSecrets(t *testing.T) {
	t.Parallel()
	absolute := filepath.Join(t.TempDir(), "bot")
	require.NoError(t, os.WriteFile(absolute, []byte("s3cret-elsewhere-0123456789"), 0o600))
	cwd, err := os.Getwd()
	require.NoError(t, err)
	for name, c := range map[string]struct {
		text string
		want string
	}{
		"beside the file": {clitest.GoodTriggers, clitest.FileBotSecret},
		"absolute":        {clitest.Edit(t, clitest.GoodTriggers, "{file: secrets/bot}", "{file: "+absolute+"}"), "s3cret-elsewhere-0123456789"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			file := clitest.WriteTriggers(t, c.text)
			relative, err := filepath.Rel(cwd, file)
			require.NoError(t, err)
			for _, path := range []string{file, relative} {
				store, sealer := boardmem.New(), clitest.NewSealer(t)
				_, err := applied(t, path, store, sealer, false)
				require.NoError(t, err)
				bots, err := store.Bots().List(t.Context(), "acme")
				require.NoError(t, err)
				require.Len(t, bots, 1)
				got, err := sealer.Open(trigger.BotOwner("acme", bots[0].ID), bots[0].Secret)
				require.NoError(t, err)
				require.Equal(t, c.want, string(got))
				hooks, err := store.Hooks().List(t.Context(), "acme")
				require.NoError(t, err)
				got, err = sealer.Open(trigger.HookOwner("acme", hooks[0].ID), hooks[0].Secret)
				require.NoError(t, err)
				require.Equal(t, clitest.FileHookSecret, string(got))
			}
		})
	}
}

func TestApplyShowsWhatItChanges(t *testing.T) {
	t.Parallel()
	store, sealer := boardmem.New(), clitest.NewSealer(t)
	file := clitest.WriteTriggers(t, clitest.GoodTriggers)
	out, err := applied(t, file, store, sealer, true)
	require.NoError(t, err)
	require.Contains(t, out, "dry run, nothing was written: 5 to create")
	_, err = store.Tenants().Get(t.Context(), "", "acme")
	require.Error(t, err)

	out, err = applied(t, file, store, sealer, false)
	require.NoError(t, err)
	for _, line := range []string{"+ tenant acme", "+ board issues", "+ bot implementer", "+ connection github", "+ trigger greet", "5 created, 0 updated, 0 unchanged"} {
		require.Contains(t, out, line)
	}
	require.Contains(t, out, "POST /v1/tenants/acme/hooks/github\n")

	out, err = applied(t, file, store, sealer, false)
	require.NoError(t, err)
	require.Equal(t, 1, strings.Count(out, "nothing to change"), "said once:\n%s", out)

	require.NoError(t, os.WriteFile(file, []byte(clitest.Edit(t, clitest.GoodTriggers, "9/launch", "9/run")), 0o600))
	out, err = applied(t, file, store, sealer, false)
	require.NoError(t, err)
	require.Contains(t, out, "~ bot implementer")
	require.Contains(t, out, "0 created, 1 updated, 4 unchanged")
}

// A file that is refused has changed nothing, and nothing else is said.
func TestARefusedFile(t *testing.T) {
	t.Parallel()
	store := boardmem.New()
	for name, c := range map[string]struct {
		from, to string
		sealer   trigger.Sealer
		says     []string
	}{
		"no such secret file": {"secrets/bot", "secrets/none", clitest.NewSealer(t), []string{":9: tenants[0].bots[0].secret.file", "no such file"}},
		"no such variable":    {"{file: secrets/bot}", "{env: TRIGGERD_TEST_UNSET}", clitest.NewSealer(t), []string{":9: tenants[0].bots[0].secret.env", "not set"}},
		"no such board":       {"board: issues\n        columns", "board: isues\n        columns", clitest.NewSealer(t), []string{"tenants[0].hooks[0].board"}},
		"no seal key":         {"name: greet", "name: greet2", seal.Missing{}, []string{"TRIGGERD_SEAL_KEY", "openssl rand"}},
	} {
		file := clitest.WriteTriggers(t, clitest.Edit(t, clitest.GoodTriggers, c.from, c.to))
		out, err := applied(t, file, store, c.sealer, false)
		require.Error(t, err, name)
		require.Empty(t, out, name)
		for _, s := range c.says {
			require.ErrorContains(t, err, s, name)
		}
		_, err = store.Tenants().Get(t.Context(), "", "acme")
		require.Error(t, err, name)
	}
}
