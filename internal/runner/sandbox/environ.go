package sandbox

import (
	"os"
	"path"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/secrets"
	"github.com/triggerd/triggerd/pkg/tracker"
)

var (
	// pathVariables name a toolchain or certificates. They are passed on, and their paths are visible.
	pathVariables = []string{
		"GOROOT", "JAVA_HOME", "NVM_DIR", "PYENV_ROOT", "RUSTUP_HOME", "VOLTA_HOME", "ASDF_DATA_DIR", "MISE_DATA_DIR",
		"SSL_CERT_FILE", "SSL_CERT_DIR", "NODE_EXTRA_CA_CERTS", "REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE", "GIT_SSL_CAINFO", "PIP_CERT",
	}
	plainVariables = []string{
		"USER", "LOGNAME", "SHELL", "TERM", "TZ", "LANG", "LANGUAGE", "LC_*", "CI", "GOTOOLCHAIN", "PYENV_VERSION", "RUSTUP_TOOLCHAIN",
	}
	// userDirectories would lead an agent from the bot's home to the user's, which it can't see.
	userDirectories = []string{"CLAUDE_CONFIG_DIR", "CODEX_HOME", "GEMINI_CLI_HOME", "OPENCODE_CONFIG_DIR"}
	proxyVariables  = []string{"HTTP_PROXY", "HTTPS_PROXY", "http_proxy", "https_proxy", "YARN_HTTP_PROXY", "YARN_HTTPS_PROXY"}
	// adminKeys manage an organization at a model's vendor. No agent needs one, so no prefix passes them.
	adminKeys = []string{"ANTHROPIC_ADMIN_*", "OPENAI_ADMIN_*"}

	variableForm = lazyregexp.MustCompile(`(?s)^[A-Za-z_]\w*(\*|=[^\x00]*)?$`)
)

// environ returns the variables of all commands.
func environ(p Params) (env []string, err error) {
	withheld := func(name string) bool {
		return strings.HasPrefix(name, "TRIGGERD_") || slices.Contains(p.Withheld, name)
	}
	patterns := slices.Concat(plainVariables, pathVariables)
	var assigned []string
	for _, entry := range p.Env {
		switch name, value, hasValue := strings.Cut(entry, "="); {
		case !variableForm.MatchString(entry):
			return nil, tracker.Fieldf("--sandbox-env", "must be NAME, PREFIX* or NAME=VALUE: repeat it for several")
		case withheld(name):
			return nil, tracker.Fieldf("--sandbox-env", "can't pass %s, which is the runner's own", name)
		case !hasValue:
			patterns = append(patterns, name)
		case secrets.IsDeclared(name, value): // only those of the environment are masked
			return nil, tracker.Fieldf("--sandbox-env", "must not have the value of a secret: export %s, and give only its name", name)
		default:
			assigned = append(assigned, entry)
		}
	}
	env = []string{"NODE_USE_ENV_PROXY=1"} // without it, Node.js and Corepack ignore the proxy
	for _, variable := range os.Environ() {
		name, _, _ := strings.Cut(variable, "=")
		if passes(patterns, name) && !withheld(name) && !slices.Contains(userDirectories, name) {
			env = append(env, variable)
		}
	}
	env = append(env, "MISE_TRUSTED_CONFIG_PATHS=/") // mise would ask about each new worktree
	env = append(env, assigned...)
	for _, name := range proxyVariables {
		env = append(env, name+"=http://"+proxyAddress)
	}
	direct := directHosts(p.Hosts)
	return append(env, javaOptions(env), "HOME="+Home, "NO_PROXY="+direct, "no_proxy="+direct), nil
}

// directHosts returns the value of NO_PROXY, which names the sandbox itself. If --sandbox-host has a name such as
// registry.localhost, that means the user's machine, which only the proxy reaches.
func directHosts(allowed []string) string {
	direct := []string{"localhost", "127.0.0.1", "::1"}
	for _, alias := range []string{"0.0.0.0", ".localhost"} {
		isAllowed := slices.ContainsFunc(allowed, func(text string) bool {
			h, _ := parseHost(text)
			return strings.HasSuffix(h.name, alias)
		})
		if !isAllowed {
			direct = append(direct, alias)
		}
	}
	return strings.Join(direct, ",")
}

// javaOptions returns the variable that gives the proxy to every Java program. The user's own options in env come
// last, and so override it.
func javaOptions(env []string) string {
	const assignment = "JAVA_TOOL_OPTIONS="
	var own string
	for _, variable := range env {
		if value, found := strings.CutPrefix(variable, assignment); found {
			own = " " + value
		}
	}
	name, port, _ := strings.Cut(proxyAddress, ":")
	options := []string{
		"-Dhttp.proxyHost=" + name, "-Dhttp.proxyPort=" + port, "-Dhttps.proxyHost=" + name, "-Dhttps.proxyPort=" + port,
		"-Daether.connector.http.useSystemProperties=true",   // Maven 3.9
		"-Daether.transport.apache.useSystemProperties=true", // Maven 4
	}
	return assignment + strings.Join(options, " ") + own
}

// passes reports whether the patterns of --sandbox-env pass a variable.
func passes(patterns []string, name string) bool {
	if matchesAny(adminKeys, name) {
		return slices.Contains(patterns, name)
	}
	return matchesAny(patterns, name)
}

func matchesAny(patterns []string, name string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		matches, _ := path.Match(pattern, name)
		return matches
	})
}

// Environ returns the variables that commands get instead of the runner's, except PATH.
func (s *Sandbox) Environ() []string { return slices.Clone(s.env) }
