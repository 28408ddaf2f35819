package project

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/runner/sandbox"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

var (
	// npmRegistry matches a line of .npmrc, unless it would expand one of the user's variables.
	npmRegistry  = lazyregexp.MustCompile(`(?m)^ *(?:@[\w.-]+:)?registry *= *([^$\n]+)$`)
	npmScope     = lazyregexp.MustCompile(`^@[\w.-]+:registry$`)
	npmLogin     = lazyregexp.MustCompile(`(?m)^ *//([^/\s]+)\S*:_(?:auth|password)`)
	yarnRegistry = lazyregexp.MustCompile(`(?m)^(?:registry|npmRegistryServer:) +(\S+)`)
)

// manifest is a package.json.
type manifest struct {
	PackageManager string
	Scripts        struct{ Test, Build string }
}

func (s *survey) manifest() (m manifest) {
	_ = json.Unmarshal([]byte(s.read("package.json")), &m) // the set-up reports an invalid one
	return m
}

func (s *survey) nodeManager() string {
	switch name, _, _ := strings.Cut(s.manifest().PackageManager, "@"); {
	case slices.Contains([]string{"npm", "pnpm", "yarn"}, name):
		return name
	case s.has("pnpm-lock.yaml"):
		return "pnpm"
	case s.has("yarn.lock"):
		return "yarn"
	}
	return "npm"
}

func (s *survey) nodeCommands() (setup, check string) {
	manager := s.nodeManager()
	setup = manager + " install"
	if manager == "npm" && s.has("package-lock.json", "npm-shrinkwrap.json") {
		setup = "npm ci"
	}
	switch scripts := s.manifest().Scripts; {
	case scripts.Test != "" && !strings.Contains(scripts.Test, "no test specified"): // as `npm init` writes it
		check = manager + " test"
	case scripts.Build != "":
		check = manager + " run build"
	}
	return setup + s.scopeFlags, check
}

func (s *survey) nodeRegistries(ctx context.Context) {
	s.allowFrom(npmRegistry, ".npmrc")
	registryLines := strings.Join(npmRegistry.FindAllString(s.read(".npmrc"), -1), "\n")
	for name, text := range map[string]string{".npmrc": registryLines, "package.json": "{}"} {
		if err := os.WriteFile(filepath.Join(s.scratch, name), []byte(text), 0o600); err != nil {
			s.noteUnknown("npm")
			return
		}
	}
	own := s.npmSettings(ctx, nil)
	own["registry"] = cmp.Or(own["registry"], os.Getenv("npm_config_registry"), os.Getenv("NPM_CONFIG_REGISTRY"))
	addHiddenRegistries(own, registryLines+"\n"+readText(own["userconfig"]))
	inside := s.npmSettings(ctx, s.withoutNodeSettings())
	addHiddenRegistries(inside, registryLines)
	switch s.nodeManager() {
	case "pnpm":
		if registry := s.ask(ctx, nil, "pnpm", "config", "get", "registry"); webURL.MatchString(registry) {
			own["registry"] = registry
		}
	case "yarn":
		s.yarnRegistries(ctx)
	}
	if own["registry"] == "" {
		s.noteUnknown("npm")
	}
	s.allow(own["registry"])
	for _, key := range slices.Sorted(maps.Keys(own)) {
		if own[key] != inside[key] {
			s.passNPMSetting(key, own[key])
		}
	}
	for _, match := range npmLogin.FindAllStringSubmatch(s.read(".npmrc")+"\n"+readText(own["userconfig"]), -1) {
		if slices.Contains(s.Hosts, match[1]) {
			s.noteCredentials(".npmrc")
		}
	}
}

// addHiddenRegistries adds those of an .npmrc that npm does not print, because their URLs have credentials.
func addHiddenRegistries(settings map[string]string, npmrc string) {
	for _, line := range npmRegistry.FindAllString(npmrc, -1) {
		key, value, _ := strings.Cut(line, "=")
		key = strings.TrimSpace(key)
		settings[key] = cmp.Or(settings[key], strings.Trim(value, ` "'`))
	}
}

// passNPMSetting passes on a setting of the user's if it concerns registries.
func (s *survey) passNPMSetting(key, value string) {
	switch {
	case key == "registry":
		s.set("npm_config_registry", value)
		if s.manifest().PackageManager != "" {
			s.set("COREPACK_NPM_REGISTRY", strings.TrimSuffix(value, "/"))
		}
	case key == "cafile":
		s.set("npm_config_cafile", value)
		s.show(value)
	case npmScope.MatchString(key):
		s.allow(value)
		if withoutCredentials(value) == value && s.nodeManager() != "yarn" {
			s.scopeFlags += " --" + key + "=" + sandbox.Quote(value)
		} else {
			s.note("If the project needs your setting %s, repeat it in `triggerd bots shell`.", key)
		}
	}
}

// withoutNodeSettings returns the variables that hide the user's settings from npm.
func (s *survey) withoutNodeSettings() (env []string) {
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(strings.ToLower(name), "npm_config_") {
			env = append(env, name+"=")
		}
	}
	return append(env, "npm_config_userconfig="+filepath.Join(s.scratch, "user"), "npm_config_globalconfig="+filepath.Join(s.scratch, "global"))
}

// npmSettings returns those that are strings.
func (s *survey) npmSettings(ctx context.Context, env []string) map[string]string {
	settings := make(map[string]string)
	_ = json.Unmarshal([]byte(s.ask(ctx, env, "npm", "config", "list", "--json")), &settings) // it skips other types
	return settings
}

func (s *survey) yarnRegistries(ctx context.Context) {
	if s.allowFrom(yarnRegistry, ".yarnrc", ".yarnrc.yml") {
		return
	}
	variable := "YARN_REGISTRY"
	if s.has(".yarnrc.yml") || strings.Contains(s.read("yarn.lock"), "\n__metadata:") { // Yarn 2 or later
		variable = "YARN_NPM_REGISTRY_SERVER"
	}
	for _, key := range []string{"npmRegistryServer", "registry"} {
		if registry := s.ask(ctx, nil, "yarn", "config", "get", key); webURL.MatchString(registry) {
			s.set(variable, registry)
			return
		}
	}
	s.noteUnknown("Yarn")
}
