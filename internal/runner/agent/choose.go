package agent

import (
	"os/exec"
	"slices"
	"strings"
)

// Choice is an agent to propose to a user.
type Choice struct {
	Name string
	// Install is the command that installs it; "" if it is installed.
	Install string
	// Login is the command that logs in inside a sandbox, and KeyVariable the alternative.
	Login, KeyVariable string
}

var keyVariables = map[string]string{
	"claude": "ANTHROPIC_API_KEY", "codex": "OPENAI_API_KEY", "gemini": "GEMINI_API_KEY", "opencode": "OPENCODE_API_KEY",
}

// Choose returns the first known agent that is installed, or else one that lacks only its adapter, or else the first.
func Choose() (c Choice) {
	at := slices.IndexFunc(Names, func(name string) bool { return isInstalled(programs[name].command) })
	if at < 0 {
		at = max(0, slices.IndexFunc(Names, isInstalled))
		c.Install = programs[Names[at]].install
	}
	c.Name = Names[at]
	c.Login = programs[c.Name].sandbox.login
	c.KeyVariable = keyVariables[c.Name]
	return c
}

func isInstalled(command string) bool {
	_, err := exec.LookPath(strings.Fields(command)[0])
	return err == nil
}
