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
	// LoginTerms is a clause that says who may log in; "" if everybody may.
	LoginTerms string
}

var keyVariables = map[string]string{
	"claude": "ANTHROPIC_API_KEY", "codex": "OPENAI_API_KEY", "gemini": "GEMINI_API_KEY", "opencode": "OPENCODE_API_KEY",
}

var loginTerms = map[string]string{
	"claude": ", if Anthropic's terms allow that for your account (https://code.claude.com/docs/en/agent-sdk/overview)",
	"gemini": ", if your organization has a license",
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
	c.LoginTerms = loginTerms[c.Name]
	return c
}

func isInstalled(command string) bool {
	_, err := exec.LookPath(strings.Fields(command)[0])
	return err == nil
}
