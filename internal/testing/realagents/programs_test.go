//go:build soak

package realagents_test

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"testing"

	"github.com/triggerd/triggerd/internal/testing/chaos"
)

// TestMain refuses to start an agent where it could find a network or an account.
func TestMain(m *testing.M) {
	addresses, err := net.InterfaceAddrs()
	isolated := err == nil && os.Getenv("HOME") == "/home"
	for _, address := range addresses {
		ip, ok := address.(*net.IPNet)
		isolated = isolated && ok && ip.IP.IsLoopback()
	}
	chaos.Binary, err = exec.LookPath("triggerd")
	if !isolated || err != nil {
		fmt.Fprintln(os.Stderr, "these tests need scripts/isolate: run `make soak PARTS=agents`")
		os.Exit(1)
	}
	os.Exit(m.Run())
}

// program is a real agent. Its settings have the model's address, a made-up key, and what it needs to run offline.
// MODEL stands for that address.
type program struct {
	name string
	// command starts it as an ACP agent.
	command string
	env     []string
	// files are its settings, by their path below the home directory.
	files map[string]string
	// retryAfter is the Retry-After of a 429, in seconds. Agents wait and retry by themselves, so each gets the
	// value after which it soonest reports the limit.
	retryAfter string
	// model is one of its models, and not the default.
	model string
}

var programs = []program{
	{
		name: "claude", model: "haiku", command: "claude-agent-acp", retryAfter: "3600",
		env: []string{"ANTHROPIC_BASE_URL=MODEL", "ANTHROPIC_API_KEY=made-up-key", "CLAUDE_CODE_DISABLE_NONESSENTIAL_TRAFFIC=1"},
	},
	{
		name: "codex", model: "gpt-6.2-astra", command: "codex-acp", retryAfter: "1",
		env: []string{"CODEX_SCRIPTED_API_KEY=made-up-key"},
		files: map[string]string{".codex/config.toml": `model_provider = "scripted"
check_for_update_on_startup = false
[tools.update_plan]
enabled = true
[analytics]
enabled = false
[model_providers.scripted]
name = "scripted"
base_url = "MODEL/v1"
env_key = "CODEX_SCRIPTED_API_KEY"
`},
	},
	{
		name: "gemini", model: "gemini-2.5-pro", command: "gemini --acp",
		env: []string{"GOOGLE_GEMINI_BASE_URL=MODEL", "GEMINI_API_KEY=made-up-key"},
		files: map[string]string{".gemini/settings.json": `{
	"security": {"auth": {"selectedType": "gemini-api-key"}},
	"privacy": {"usageStatisticsEnabled": false},
	"general": {"enableAutoUpdate": false, "enableAutoUpdateNotification": false}
}`},
	},
	{
		name: "opencode", model: "anthropic/seeing", command: "opencode acp", retryAfter: "1",
		env: []string{
			"ANTHROPIC_API_KEY=made-up-key", "OPENCODE_DISABLE_AUTOUPDATE=1", "OPENCODE_DISABLE_MODELS_FETCH=1",
			"OPENCODE_DISABLE_DEFAULT_PLUGINS=1", "OPENCODE_DISABLE_LSP_DOWNLOAD=1", "npm_config_offline=true",
		},
		files: map[string]string{".config/opencode/opencode.json": `{
	"model": "anthropic/scripted",
	"provider": {"anthropic": {"options": {"baseURL": "MODEL/v1"}, "models": {
		"scripted": {}, "seeing": {"attachment": true, "modalities": {"input": ["text", "image"], "output": ["text"]}}
	}}}
}`},
	},
}
