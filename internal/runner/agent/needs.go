package agent

import (
	"encoding/json"
	"os"
	"slices"
	"strings"

	"github.com/coder/acp-go-sdk"
)

// needs is what an agent requires in a sandbox.
type needs struct {
	// hosts are those of its model and its login. Each of urls is a variable that can name another.
	hosts, urls []string
	// env has the patterns of the variables with its key and settings.
	env []string
	// clouds add to the hosts and variables, if they are switched on.
	clouds []cloud
	// mode replaces the usual one. Codex's own sandbox does not work inside another.
	mode acp.SessionModeId
	// login is a command that needs no browser in the sandbox.
	login string
	// isCodex is set for the agent that needs codexVariables.
	isCodex bool
}

var (
	claudeNeeds = needs{
		hosts:  []string{"api.anthropic.com", "console.anthropic.com", "platform.claude.com", "claude.ai"},
		urls:   []string{"ANTHROPIC_BASE_URL"},
		env:    []string{"ANTHROPIC_*", "CLAUDE_*"},
		clouds: claudeClouds,
		login:  "claude-agent-acp --cli auth login",
	}
	codexNeeds = needs{
		hosts:   []string{"api.openai.com", "auth.openai.com", "chatgpt.com"},
		urls:    []string{"OPENAI_BASE_URL"},
		env:     []string{"OPENAI_*", "CODEX_*"},
		mode:    "agent-full-access",
		login:   "codex-acp cli login --device-auth",
		isCodex: true,
	}
	geminiNeeds = needs{
		hosts:  []string{"generativelanguage.googleapis.com", "cloudcode-pa.googleapis.com", "oauth2.googleapis.com"},
		urls:   []string{"GOOGLE_GEMINI_BASE_URL"},
		env:    []string{"GEMINI_*", "GOOGLE_GEMINI_*", "GOOGLE_API_KEY", "GOOGLE_CLOUD_PROJECT"},
		clouds: geminiClouds,
		login:  "env NO_BROWSER=true gemini",
	}
	opencodeNeeds = needs{
		hosts: slices.Concat([]string{"opencode.ai", "models.opencode.ai", "models.dev"}, claudeNeeds.hosts, codexNeeds.hosts, geminiNeeds.hosts),
		urls:  slices.Concat(claudeNeeds.urls, codexNeeds.urls),
		env:   []string{"OPENCODE_*", "ANTHROPIC_*", "OPENAI_*", "GEMINI_API_KEY", "GOOGLE_GENERATIVE_AI_API_KEY"},
		login: "opencode auth login",
	}
)

// codexVariables makes Codex use the key and the address in the usual variables, which it would ignore.
func codexVariables() (env []string) {
	if os.Getenv("OPENAI_API_KEY")+os.Getenv("CODEX_API_KEY") != "" {
		env = append(env, `DEFAULT_AUTH_REQUEST={"methodId":"api-key"}`)
	}
	if url := os.Getenv("OPENAI_BASE_URL"); url != "" && os.Getenv("CODEX_CONFIG") == "" {
		config, _ := json.Marshal(map[string]string{"openai_base_url": url})
		env = append(env, "CODEX_CONFIG="+string(config))
	}
	return env
}

// Needs returns the command line for a value of --agent, and the hosts and variables that a sandbox has to allow
// for it. Only a known agent has any. sandboxEnv has the values of --sandbox-env, which may switch on a cloud.
func Needs(name string, sandboxEnv ...string) (command string, hosts, env []string) {
	p := programOf(canonical(name))
	hosts = slices.Clone(p.sandbox.hosts)
	for _, variable := range p.sandbox.urls {
		if url := os.Getenv(variable); url != "" {
			hosts = append(hosts, url)
		}
	}
	env = slices.Clone(p.sandbox.env)
	v := variablesOf(append(os.Environ(), sandboxEnv...))
	for _, c := range p.sandbox.clouds {
		if v.isOn(c.variable) {
			cloudHosts, cloudEnv := c.needs(v)
			hosts = append(hosts, slices.DeleteFunc(cloudHosts, func(host string) bool { return host == "" })...)
			env = append(env, cloudEnv...)
		}
	}
	return p.command, hosts, env
}

// canonical returns a value of --agent with a known name in lower case.
func canonical(value string) string {
	value = strings.TrimSpace(value)
	if name := strings.ToLower(value); slices.Contains(Names, name) {
		return name
	}
	return value
}
