package systemd

import (
	"context"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/internal/runner/agent"
	"github.com/triggerd/triggerd/internal/runner/git"
	"github.com/triggerd/triggerd/internal/runner/sandbox"
	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

const sshAgentVariable = "SSH_AUTH_SOCK"

var (
	// ownVariables are read by the runner itself, and by git for it.
	ownVariables = []string{
		"PATH", "HOME", "TMPDIR", "XDG_CONFIG_HOME",
		"HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY", "NO_PROXY", "http_proxy", "https_proxy", "all_proxy", "no_proxy",
		"GIT_CONFIG_*", "GIT_SSH*", "GIT_SSL_*", "GIT_LFS_*", "GIT_ASKPASS", "GIT_EXEC_PATH", "GNUPGHOME",
		"GIT_AUTHOR_NAME", "GIT_AUTHOR_EMAIL", "GIT_COMMITTER_NAME", "GIT_COMMITTER_EMAIL", "EMAIL",
	}
	// toolVariables have the settings of usual tools, which commands inherit if there is no sandbox.
	toolVariables = []string{
		"GOPATH", "GOFLAGS", "GOPROXY", "GOPRIVATE", "GONOPROXY", "GOSUMDB", "GONOSUMDB", "GOCACHE", "GOMODCACHE", "CGO_*",
		"NODE_OPTIONS", "npm_config_registry", "NPM_CONFIG_REGISTRY", "VIRTUAL_ENV", "PIP_*INDEX_URL", "CARGO_HOME", "LD_LIBRARY_PATH",
		"XDG_DATA_HOME", "XDG_CACHE_HOME", "CLAUDE_CONFIG_DIR", "CODEX_HOME", "GEMINI_CLI_HOME", "OPENCODE_CONFIG_DIR",
	}

	variableName = lazyregexp.MustCompile(`^[A-Za-z_]\w*$`)
	reference    = lazyregexp.MustCompile(`\$\{?[A-Za-z_]\w*`)
)

// Runner has the settings that decide which variables a runner uses.
type Runner struct {
	Clone, Agent, ForgeURL string
	PullRequest, Sandbox   bool
	SandboxEnv             []string
	// Commands are its shell commands.
	Commands []string
	// Also has the names of further variables, or prefixes that end in *.
	Also []string
}

// Environ returns the variables of this process that the runner uses, and warnings for its user.
func (r Runner) Environ(ctx context.Context) (env map[string]string, warnings []string, err error) {
	ofRemote, warnings, err := r.remoteVariables(ctx)
	if err != nil {
		return nil, nil, err
	}
	patterns := slices.Concat(ownVariables, ofRemote, r.Also)
	_, _, inherited := agent.Needs(r.Agent, r.SandboxEnv...)
	if r.Sandbox {
		inherited = slices.Concat(inherited, r.SandboxEnv)
	} else {
		patterns = append(patterns, toolVariables...)
		for _, found := range reference.FindAllString(strings.Join(r.Commands, "\n"), -1) {
			patterns = append(patterns, strings.TrimLeft(found, "${"))
		}
		warnings = append(warnings, "without a sandbox, commands may read other variables of your shell. Add those with --env NAME")
	}
	env = make(map[string]string)
	for _, variable := range os.Environ() {
		name, value, _ := strings.Cut(variable, "=")
		used := sandbox.Inherits(inherited, name) || slices.ContainsFunc(patterns, func(pattern string) bool {
			matches, _ := path.Match(pattern, name)
			return matches
		})
		if used && variableName.MatchString(name) {
			env[name] = value
		}
	}
	return env, warnings, nil
}

// remoteVariables returns the names of the variables with the credentials for origin and its forge.
func (r Runner) remoteVariables(ctx context.Context) (names, warnings []string, err error) {
	repo := git.Repo{Tree: git.Tree{Dir: r.Clone}}
	remotes, err := repo.Remotes(ctx)
	if err != nil || len(remotes) == 0 {
		return nil, nil, err
	}
	origin := remotes[0]
	signature, _ := repo.Run(ctx, "config", "--get", "gpg.format")
	usesSSH := signature == "ssh" || (origin.Server != "" && !origin.HTTP)
	if usesSSH && os.Getenv(sshAgentVariable) != "" {
		names = append(names, sshAgentVariable)
		warnings = append(warnings, "your SSH agent may end when you log out. Give git a key that works without it")
	}
	if !r.PullRequest {
		return names, warnings, nil
	}
	servers := origin.Servers()
	if r.ForgeURL != "" {
		servers = []string{address.ParseServer(r.ForgeURL)}
	}
	forge, err := providers.Discover(ctx, servers...)
	if err != nil && (origin.HTTP || r.ForgeURL != "") { // the host of an ssh remote need not have a web server
		return nil, nil, fmt.Errorf("find the forge, to save its token: %w", err)
	}
	if forge == nil {
		return names, append(warnings, "no forge was found at origin, so no token for pull requests is saved"), nil
	}
	token := forge.Token()
	token.Find(ctx)
	names = append(names, token.ToolEnvs...)
	switch {
	case token.Value() == "":
		return nil, nil, fmt.Errorf("there is no token for %s: export %s", forge.Server(), token.Source())
	case token.Source() == token.Tool:
		return names, append(warnings, "the forge's token is from "+token.Tool+". If that needs your session's keyring, export "+provider.TokenEnv+", and repeat this command"), nil
	}
	return append(names, token.Source()), warnings, nil
}
