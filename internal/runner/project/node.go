package project

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/shellword"
)

var (
	// npmRegistry matches a line of .npmrc, unless it would expand one of the user's variables.
	npmRegistry  = lazyregexp.MustCompile(`(?m)^ *(?:@[\w.-]+:)?registry *= *([^$\n]+)$`)
	npmScope     = lazyregexp.MustCompile(`^@[\w.-]+:registry$`)
	npmLogin     = lazyregexp.MustCompile(`(?m)^ *//([^/\s]+)\S*:_(?:auth|password)`)
	yarnRegistry = lazyregexp.MustCompile(`(?m)^(?:registry|npmRegistryServer:) +(\S+)`)
	// lockedURL matches the address of a package in the lock file of Yarn 1.
	lockedURL = lazyregexp.MustCompile(`(?m)^ +resolved "(https?://[^/"]+)`)
)

// nodeManager is a package manager for package.json.
type nodeManager struct {
	name  string
	files []string
	// test runs the script of that name. runInMembers runs a script in those packages of a workspace that have it.
	test, runInMembers string
}

var (
	npm          = nodeManager{"npm", []string{"package-lock.json", "npm-shrinkwrap.json"}, "npm test", "npm run --workspaces --if-present"}
	nodeManagers = []nodeManager{
		{"pnpm", []string{"pnpm-lock.yaml", "pnpm-workspace.yaml"}, "pnpm test", "pnpm -r run"},
		{"bun", []string{"bun.lock", "bun.lockb"}, "bun run test", "bun run --filter '*'"},
		{"yarn", []string{"yarn.lock"}, "yarn test", ""},
		npm,
	}
)

func (s *survey) nodeManager() nodeManager {
	declared, _, _ := strings.Cut(s.manifest(".").PackageManager, "@")
	if i := slices.IndexFunc(nodeManagers, func(m nodeManager) bool { return m.name == declared }); i >= 0 {
		return nodeManagers[i]
	}
	if i := slices.IndexFunc(nodeManagers, func(m nodeManager) bool { return s.has(m.files...) }); i >= 0 {
		return nodeManagers[i]
	}
	return npm
}

func (s *survey) nodeCommands() commands {
	p := scripts{survey: s, manager: s.nodeManager(), packages: make(map[string]manifest), covered: make(map[script]bool)}
	for _, name := range s.find("package.json") {
		p.packages[path.Dir(name)] = s.manifest(path.Dir(name))
	}
	c := commands{setup: p.manager.name + " install", test: p.choose(testNames, false)}
	if p.manager.name == npm.name && s.has(npm.files...) {
		c.setup = "npm ci"
	}
	c.setup += s.scopeFlags
	if c.test == "" && p.manager.name == "bun" && slices.ContainsFunc(s.files, testFile.MatchString) {
		c.test = "bun test"
	}
	if c.test == "" || p.needsBuild() {
		c.build = p.choose([]string{"build"}, false)
	}
	for _, names := range lintNames {
		c.lint = chain(c.lint, p.choose(names, true))
	}
	for _, dir := range s.nested("package.json") {
		isCovered := p.covered[script{dir, "test"}] || (c.test != "" && s.inWorkspace(dir))
		if p.packages[dir].Scripts["test"] != "" && !isCovered {
			s.uncovered = append(s.uncovered, dir)
		}
	}
	return c
}

func (s *survey) nodeRegistries(ctx context.Context) {
	s.allowFrom(captures(npmRegistry), ".npmrc")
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
	switch s.nodeManager().name {
	case "pnpm":
		if registry := s.ask(ctx, nil, "pnpm", "config", "get", "registry"); webURL.MatchString(registry) {
			own["registry"] = registry
		}
	case "yarn":
		s.yarnRegistries(ctx, own["registry"])
	case "bun":
		s.share(tomlURLs, ".bunfig.toml")
		s.allowFrom(tomlURLs, "bunfig.toml")
	}
	if own["registry"] == "" {
		s.noteUnknown("npm")
	}
	s.allow(own["registry"])
	s.passCorepackSettings(own["registry"], own["registry"] != inside["registry"])
	for _, key := range slices.Sorted(maps.Keys(own)) {
		if own[key] != inside[key] {
			s.passNPMSetting(key, own[key])
		}
	}
	if s.nodeManager().name == "yarn" { // it downloads from these addresses, whatever the registry is
		s.allowFrom(captures(lockedURL), "yarn.lock")
	}
	for _, match := range npmLogin.FindAllStringSubmatch(s.read(".npmrc")+"\n"+readText(own["userconfig"]), -1) {
		if slices.Contains(s.Hosts, match[1]) {
			s.noteCredentials(".npmrc")
		}
	}
}

// corepackVariables are passed on if the user has set them, as is needed for a mirror without npm's signatures.
var corepackVariables = []string{"COREPACK_INTEGRITY_KEYS", "COREPACK_DEFAULT_TO_LATEST", "COREPACK_ENABLE_AUTO_PIN"}

// passCorepackSettings makes Corepack download the package manager from an allowed host. It ignores npm's settings,
// and has other hosts for Yarn.
func (s *survey) passCorepackSettings(registry string, custom bool) {
	const variable = "COREPACK_NPM_REGISTRY"
	switch manager := s.nodeManager().name; {
	case manager == "bun", manager == "npm" && s.manifest(".").PackageManager == "":
		return
	case os.Getenv(variable) != "":
		s.set(variable, os.Getenv(variable))
	case custom, manager == "yarn":
		s.set(variable, strings.TrimSuffix(registry, "/"))
	}
	for _, name := range corepackVariables {
		switch value, isSet := os.LookupEnv(name); {
		case len(value) > 1: // public keys, which the sandbox would take for a secret
			addOnce(&s.Env, name)
		case isSet:
			addOnce(&s.Env, name+"="+value)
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
	case key == "cafile":
		s.set("npm_config_cafile", value)
		s.show(value)
	case npmScope.MatchString(key):
		s.allow(value)
		if withoutCredentials(value) == value && slices.Contains([]string{"npm", "pnpm"}, s.nodeManager().name) {
			s.scopeFlags += " --" + key + "=" + shellword.Quote(value)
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

// yarnRegistries passes on Yarn's registry, or npm's if Corepack has not downloaded Yarn yet.
func (s *survey) yarnRegistries(ctx context.Context, fallback string) {
	if s.allowFrom(captures(yarnRegistry), ".yarnrc", ".yarnrc.yml") {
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
	s.set(variable, fallback)
}
