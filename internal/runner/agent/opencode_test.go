//go:build unix

package agent

import (
	"context"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/runner/job"
	"github.com/triggerd/triggerd/internal/testing/acptest"
)

func writeSettings(t *testing.T, path, text string) {
	t.Helper()
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
}

func withDefaultModel(t *testing.T, model string, p Params, settings string) *card {
	t.Helper()
	script := does(step{Say: "Done."})
	script.Dialect = acptest.Opencode
	script.DefaultModel = model
	p.Settings.Env = []string{inlineSettings + "=" + settings}
	return newCard(t, script, p)
}

func (c *card) checkAtStart() error {
	return job.WithoutRun(job.Params{}, func(j *job.Job) error { return c.Check(c.t.Context(), j) })
}

func TestOpencode_KeepsAModelOfTheUsersProvider(t *testing.T) {
	t.Parallel()
	for line, settings := range map[string]string{"opencode": "{}", "opencode acp --own": `{"model": "small"}`} {
		c := withDefaultModel(t, "anthropic/mine", Params{Agent: line}, settings)
		require.NoError(t, c.checkAtStart())
		c.result()
		require.Empty(t, c.script.Texts("model"))
	}
}

func TestOpencode_UsesOnlyTheChosenModel(t *testing.T) {
	t.Parallel()
	for _, line := range []string{"opencode", "opencode acp --own"} {
		c := withDefaultModel(t, "opencode/free", Params{Agent: line}, "{}")
		require.ErrorContains(t, c.checkAtStart(), "is required for opencode")
		require.ErrorContains(t, c.failure(), "is required for opencode")
		require.Empty(t, c.script.Prompts())
	}
	require.True(t, programOf("npx opencode-ai acp").isOpencode)

	script := does(step{Shell: "printenv " + inlineSettings + " > settings"})
	script.Dialect = acptest.Opencode
	configured := func(line, model string) *card {
		inline := inlineSettings + `={"model": "` + model + `", "agent": {"build": {"steps": 9}},} // own`
		return newCard(t, script, Params{Agent: line, Settings: Settings{Env: []string{inline}}})
	}
	c := configured("opencode", "small")
	c.result()
	c.result()
	require.Equal(t, []string{"small", "small"}, c.script.Texts("model"), "also in the resumed conversation")
	given, err := os.ReadFile(filepath.Join(c.dir, "settings"))
	require.NoError(t, err)
	require.JSONEq(t, `{"model": "small", "agent": {"build": {"steps": 9}, "title": {"disable": true}}}`, string(given))

	c = configured("opencode", "retired")
	require.ErrorContains(t, c.failure(), `no model "retired"`)
	require.Empty(t, c.script.Prompts())

	c = configured("opencode acp --own", "small")
	err = job.WithoutRun(job.Params{}, func(j *job.Job) error { return c.Check(t.Context(), j) })
	require.ErrorContains(t, err, `this command starts with "large"`)
}

func TestOpencode_LaterSettingsOverrideEarlierOnes(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := Settings{Home: dir, Clone: dir + "/clone", Env: []string{"OPENCODE_CONFIG=" + dir + "/named", "MINE=own"}}
	require.NoError(t, syscall.Mkfifo(dir+"/named", 0o600))
	require.Empty(t, s.opencodeModel())
	require.NoError(t, os.Remove(dir+"/named"))
	for _, name := range []string{".config/opencode/opencode.json", ".config/opencode/opencode.jsonc", "named", "clone/opencode.json", "clone/.opencode/opencode.json"} {
		writeSettings(t, filepath.Join(dir, name), "\ufeff{\r\n// \"model\": \"old\"\r\n\"model\": \"{env:MINE}/"+name+"\",}")
		require.Equal(t, "own/"+name, s.opencodeModel())
	}
}

func TestOpencode_InitProposesOnlyTheUsersModel(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"HOME", "XDG_CONFIG_HOME", "PATH"} {
		t.Setenv(name, dir)
	}
	chosen := Choice{Name: "opencode"}
	model, notes := chosen.Complete("", true)
	require.Empty(t, model)
	require.Regexp(t, "will not start.*ripgrep", notes)

	writeSettings(t, dir+"/opencode/opencode.json", `{"model": "anthropic/mine"}`)
	model, _ = chosen.Complete("", true)
	require.Equal(t, "anthropic/mine", model)
	require.Equal(t, "ANTHROPIC_API_KEY", chosen.KeyVariable)
	err := withDefaultModel(t, "opencode/free", Params{Agent: "opencode", Sandboxed: true}, "{}").modelRequired()
	require.ErrorContains(t, err, "`model: anthropic/mine`")
}

func TestCheck_NamesTheModel(t *testing.T) {
	t.Parallel()
	for _, name := range Names {
		c := newCard(t, acptest.Script{Dialect: acptest.Dialect(name)}, Params{Agent: name})
		_, err := c.round(t.Context(), func(ctx context.Context, j *job.Job) error {
			err := c.Check(ctx, j)
			require.Contains(t, c.DescribeModel(j), "model is large")
			return err
		})
		require.NoError(t, err)
		require.Empty(t, c.script.Prompts())
	}
}
