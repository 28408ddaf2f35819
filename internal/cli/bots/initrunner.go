package bots

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/runner/agent"
	"github.com/triggerd/triggerd/internal/runner/project"
	"github.com/triggerd/triggerd/internal/runner/sandbox"
)

// runnerSettings are the keys that init proposes for the runner's file.
type runnerSettings struct {
	Bot           string   `yaml:"bot"`
	Agent         string   `yaml:"agent"`
	Model         string   `yaml:"model,omitempty"`
	PullRequest   bool     `yaml:"pull-request"`
	RequestReview bool     `yaml:"request-review"`
	Parallel      int      `yaml:"parallel"`
	Setup         string   `yaml:"setup,omitempty"`
	Check         string   `yaml:"check,omitempty"`
	Sandbox       *bool    `yaml:"sandbox,omitempty"`
	SandboxHost   []string `yaml:"sandbox-host,omitempty,flow"`
	SandboxRead   []string `yaml:"sandbox-read,omitempty,flow"`
	SandboxEnv    []string `yaml:"sandbox-env,omitempty"`
}

// runnerFlag is something that the runner would not find by itself. A switch has no value.
type runnerFlag struct{ name, value string }

func (f runnerFlag) argument() string {
	if f.value == "" {
		return " --" + f.name
	}
	return " --" + f.name + " " + output.ShellWord(f.value)
}

// text returns the file with the settings and the flags.
func (s runnerSettings) text(flags []runnerFlag) (string, error) {
	var top yaml.Node
	if err := top.Encode(s); err != nil {
		return "", err
	}
	for _, flag := range flags {
		value := &yaml.Node{Kind: yaml.ScalarNode, Value: "true"}
		if flag.value != "" {
			value.SetString(flag.value)
		}
		top.Content = append(top.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: flag.name}, value)
	}
	var text strings.Builder
	encoder := yaml.NewEncoder(&text)
	encoder.SetIndent(2)
	err := errors.Join(encoder.Encode(&top), encoder.Close())
	return text.String(), err
}

// setUpRunner writes the runner's file unless it exists, and returns what to print.
func setUpRunner(ctx context.Context, bot string, flags []runnerFlag) ([]string, error) {
	top, path, err := findRunnerFile(ctx)
	if err != nil {
		return nil, err
	}
	kept := "Kept " + path + ", which already exists."
	switch file, err := readCloneFile(path); {
	case err == nil && !file.isFor(bot):
		kept += " It is for another bot: to run this workflow, set `bot: " + bot + "`."
		fallthrough
	case err == nil:
		return append([]string{kept}, startAdvice(file.lacking(flags))...), nil
	case !errors.Is(err, fs.ErrNotExist):
		return strings.Split(kept+" Correct it before you run `triggerd bots run`:\n"+err.Error(), "\n"), nil
	}
	settings, notes := proposeRunner(ctx, top, bot, sandbox.Probe(ctx))
	text, err := settings.text(flags)
	if err != nil {
		return nil, err
	}
	if _, err := createFile(path, "# The flags of `triggerd bots run` in this clone.\n"+text, 0o600); err != nil {
		return nil, fmt.Errorf("write the runner's settings: %w", err)
	}
	lines := []string{"Wrote " + path + ", the settings of your runner:", ""}
	for line := range strings.Lines(text) {
		lines = append(lines, "  "+strings.TrimSuffix(line, "\n"))
	}
	lines = append(lines, "")
	lines = append(lines, notes...)
	return append(lines, startAdvice("")...), nil
}

// lacking returns the arguments for the flags that the file does not have.
func (f runnerFile) lacking(flags []runnerFlag) string {
	var arguments strings.Builder
	for _, flag := range flags {
		differs := flag.value != "" && f.text(flag.name) != flag.value
		if differs || !f.has(flag.name) {
			arguments.WriteString(flag.argument())
		}
	}
	return arguments.String()
}

func startAdvice(arguments string) []string {
	command := "  triggerd bots run" + arguments
	return []string{"", "Try the settings, and start the agent in this clone:", "", command + " --dry-run", command}
}

// proposeRunner chooses the settings for a checkout, and says what is left to do. probed is the result of sandbox.Probe.
func proposeRunner(ctx context.Context, top, bot string, probed error) (_ runnerSettings, notes []string) {
	chosen := agent.Choose()
	confined := !errors.Is(probed, sandbox.ErrUnsupported)
	found := project.Inspect(ctx, top, confined)
	notes = slices.Concat(found.CI, found.Notes)
	if found.Check == "" {
		notes = append(notes, "No tests were found, so work would be published untested. Write your commands in .git/triggerd.yaml:", "")
		if found.Setup == "" {
			notes = append(notes, "  setup: COMMAND  # installs the dependencies")
		}
		notes = append(notes, "  check: COMMAND  # runs the linters and the tests", "")
	}
	if chosen.Install != "" {
		notes = append(notes, "Install the agent with `"+chosen.Install+"`, or set `agent` to another of "+strings.Join(agent.Names, ", ")+".")
	}
	model, modelNotes := chosen.Complete(top, confined)
	notes = append(notes, modelNotes...)
	if confined && probed != nil {
		notes = append(notes, strings.Split("The runner will not start until the sandbox works: "+probed.Error()+".", "\n")...)
	}
	if confined {
		notes = append(notes, "The sandbox hides your own login from the agent. Export "+chosen.KeyVariable+", or log in there once"+chosen.LoginTerms+":",
			"", "  triggerd bots shell -- "+chosen.Login)
	} else {
		notes = append(notes, "There is no sandbox, because it needs Linux, so the file has `sandbox: false`. The agent can reach all that your user can, and asks on the card before it runs a command other than the check.",
			"To leave it unattended, start the runner in a container or a virtual machine.")
	}
	settings := runnerSettings{
		Bot: bot, Agent: chosen.Name, Model: model, PullRequest: true, RequestReview: true, Parallel: 3, Setup: found.Setup, Check: found.Check,
		SandboxHost: found.Hosts, SandboxRead: found.Read, SandboxEnv: found.Env,
	}
	if !confined {
		settings.Sandbox = new(false)
	}
	return settings, notes
}
