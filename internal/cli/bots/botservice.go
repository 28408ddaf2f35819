package bots

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/input"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/runner/job"
	"github.com/triggerd/triggerd/internal/runner/systemd"
	"github.com/triggerd/triggerd/pkg/tracker"
)

const tokenFileEnv = "TRIGGERD_TOKEN_FILE"

// serverVariables lead a runner to its server.
var serverVariables = []string{"TRIGGERD_SERVER", call.TokenEnv, tokenFileEnv, "TRIGGERD_INSECURE_HTTP", "TRIGGERD_TENANT"}

type botServiceCmd struct {
	Config string      `env:"-" help:"The runner's file, instead of the clone's .git/triggerd.yaml. It gets its own unit." placeholder:"FILE"`
	Env    input.Names `env:"-" help:"Another variable to save: NAME or PREFIX*. Repeatable." placeholder:"NAME"`
}

// Help implements kong.HelpProvider.
func (botServiceCmd) Help() string {
	return `Run it in the clone, in a shell in which the dry run passes. It saves the variables that the runner uses, readable only by you, and prints how to start the unit. Repeat it when a variable changes.

    triggerd bots service`
}

// Run writes the unit and its variables. It starts nothing.
func (c *botServiceCmd) Run(ctx context.Context, std output.Streams) error {
	if runtime.GOOS != "linux" {
		return errors.New("a systemd unit needs Linux: have your service manager run `triggerd bots run` in the clone")
	}
	unit, err := c.unit(ctx)
	if err != nil {
		return err
	}
	runner, err := c.runner(std, unit.Clone)
	if err != nil {
		return err
	}
	env, warnings, err := runner.Environ(ctx)
	if err != nil {
		return err
	}
	if path, err := filepath.Abs(env[tokenFileEnv]); err == nil && env[tokenFileEnv] != "" {
		env[tokenFileEnv] = path
	}
	unit.Env = env
	if err := unit.Write(); err != nil {
		return fmt.Errorf("write the service: %w", err)
	}
	for _, warning := range warnings {
		std.Note("warning: %s.", warning)
	}
	_, err = fmt.Fprintf(std.Out, serviceAdvice, output.Plain(unit.Path()), output.Plain(unit.EnvPath()), strings.Join(slices.Sorted(maps.Keys(env)), ", "), unit.Name())
	return err
}

const serviceAdvice = `Wrote %s
Wrote %s
It has these variables, and only you can read it: %s

Stop this bot's other runner in the clone, if it has one. Then start the service, and keep it running after you log out:

  systemctl --user enable %[4]s
  systemctl --user restart %[4]s
  loginctl enable-linger

To read its log: journalctl --user -u %[4]s
`

// unit returns the unit, without its variables.
func (c *botServiceCmd) unit(ctx context.Context) (unit systemd.Unit, err error) {
	var usual string
	if unit.Clone, usual, err = findRunnerFile(ctx); err != nil {
		return unit, fmt.Errorf("run this command in the runner's clone: %w", err)
	}
	if config, err := filepath.Abs(c.Config); err == nil && c.Config != "" && config != usual {
		unit.Config = config
	}
	unit.Program = installedProgram()
	unit.ConfigHome, err = os.UserConfigDir()
	return unit, err
}

// runner reads the runner's file, and rejects what would keep a service from working.
func (c *botServiceCmd) runner(std output.Streams, clone string) (none systemd.Runner, _ error) {
	file, err := typedFlags{"config": {given: c.Config != "", text: c.Config}}.readFile()
	switch {
	case err != nil:
		return none, err
	case file.path == "":
		return none, errors.New("this clone has no .git/triggerd.yaml with the runner's flags: run `triggerd init`, or pass --config")
	case !file.has("bot") || !slices.ContainsFunc(workerKeys, file.has):
		return none, fmt.Errorf("%s needs the key bot, and one of %s", file.path, strings.Join(workerKeys, ", "))
	case file.text("dry-run") == "true":
		return none, file.locate(tracker.Fieldf("--dry-run", "would make the service take no card: remove the line"))
	case strings.Contains(strings.Join(c.Env, ""), "="):
		return none, tracker.Fieldf("--env", "must be NAME or PREFIX*: export the variable first")
	}
	runner := systemd.Runner{
		Clone: clone, Agent: file.text("agent"), ForgeURL: file.text("forge-url"), Also: slices.Concat(serverVariables, c.Env),
		PullRequest: file.isOn("pull-request", nil), Sandbox: file.isOn("sandbox", nil),
		Commands: []string{file.text("agent"), file.text("exec"), file.text("setup"), file.text("check")},
	}
	if runner.Sandbox {
		runner.SandboxEnv = file.settings["sandbox-env"].values
	}
	return runner, errors.Join(file.locate(requireVariables(std, "--sandbox-env", runner.SandboxEnv)), requireVariables(std, "--env", c.Env))
}

// installedProgram returns the path of this program. It prefers a link in PATH, whose target an upgrade may remove.
func installedProgram() string {
	link, _ := exec.LookPath("triggerd")
	if target, _ := filepath.EvalSymlinks(link); filepath.IsAbs(link) && target == job.Self() {
		return link
	}
	return job.Self()
}
