package project

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

var (
	// scriptRunner matches a call whose arguments name scripts, and inMembers one that runs those of a workspace's packages.
	scriptRunner = words(`npm|pnpm|yarn|bun run|node --run|run-[sp]|npm-run-all2?|concurrently|turbo|lerna|nx`)
	inMembers    = words(`-r|-F|-C|-w|-ws|--(recursive|filter|prefix|cwd|workspaces?)(=\S+)?|workspaces?|turbo|lerna|nx`)
	// watchesOutsideCI matches test runners that run once only if the variable CI is set.
	watchesOutsideCI = words(`vitest|(react-scripts|craco|react-app-rewired) test`)
	// systemPrograms are those that scripts usually expect on the machine. Others come from the dependencies.
	systemPrograms = strings.Fields("bun bunx cargo deno docker docker-compose go java make node npm npx pnpm python python3 ruff shellcheck uv yarn")

	testFile = lazyregexp.MustCompile(`((^|/)(tests?|__tests__|spec)(/.*)?|[._](test|spec))\.[cm]?[jt]sx?$`)
	imported = lazyregexp.MustCompile(`\b(?:from|require|import)[\s(]*["']([^"'\n]+)`)
)

// script is a script of the package.json in a directory.
type script struct{ dir, name string }

// scripts chooses among the scripts of a package and of its workspace.
type scripts struct {
	survey  *survey
	manager nodeManager
	// packages are keyed by their directories; the top one is ".".
	packages map[string]manifest
	// covered are the scripts that the check already runs.
	covered map[script]bool
}

// calls returns what scripts run, and adds the scripts that they reach to seen.
func (p scripts) calls(seen map[script]bool, list ...script) (calls []call) {
	for _, next := range list {
		texts := p.packages[next.dir].Scripts
		if seen[next] || texts[next.name] == "" {
			continue
		}
		seen[next] = true
		calls = append(calls, p.calls(seen, script{next.dir, "pre" + next.name}, script{next.dir, "post" + next.name})...)
		for _, c := range callsOf(texts[next.name]) {
			calls = append(calls, c)
			calls = append(calls, p.calls(seen, p.startedBy(next.dir, c)...)...)
		}
	}
	return calls
}

// startedBy returns the scripts that a call in a directory starts.
func (p scripts) startedBy(dir string, c call) (list []script) {
	if !scriptRunner.MatchString(c.String()) {
		return nil
	}
	dirs := []string{dir}
	if inMembers.MatchString(c.String()) {
		dirs = p.members()
	}
	for _, dir := range dirs {
		for _, name := range slices.Sorted(maps.Keys(p.packages[dir].Scripts)) {
			if slices.ContainsFunc(strings.Fields(c[1:].String()), func(word string) bool { return namesScript(word, name) }) {
				list = append(list, script{dir, name})
			}
		}
	}
	return list
}

// namesScript reports whether an argument selects a script: by its name, a glob, or pnpm's /regular expression/.
func namesScript(argument, name string) bool {
	if len(argument) > 2 && strings.HasPrefix(argument, "/") && strings.HasSuffix(argument, "/") {
		matched, _ := regexp.MatchString(strings.Trim(argument, "/"), name)
		return matched
	}
	pattern := strings.TrimPrefix(strings.TrimPrefix(argument, "pnpm:"), "npm:")
	if !strings.Contains(pattern, "**") && strings.Count(pattern, ":") != strings.Count(name, ":") {
		return false
	}
	return pattern != "*" && matches(pattern, name)
}

func (p scripts) members() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(p.packages)), func(dir string) bool { return dir == "." })
}

// command returns the command for a script of the top package, or else of the workspace, and the scripts that it starts.
func (p scripts) command(name string) (command string, list []script) {
	if p.packages["."].Scripts[name] != "" {
		if name == "test" {
			return p.manager.test, []script{{".", name}}
		}
		return p.manager.name + " run " + name, []script{{".", name}}
	}
	for _, dir := range p.members() {
		if p.packages[dir].Scripts[name] != "" && p.survey.inWorkspace(dir) {
			list = append(list, script{dir, name})
			command = chain(command, inDir(dir, p.manager.name+" run "+name))
		}
	}
	wouldFail := name == "test" && slices.ContainsFunc(p.members(), func(dir string) bool { return p.packages[dir].placeholder })
	if p.manager.runInMembers != "" && !wouldFail {
		command = p.manager.runInMembers + " " + name
	}
	return command, list
}

// choose returns the command for the first usable one of the scripts; "" if there is none, or the check covers it.
// An optional script is left out if it lacks a program.
func (p scripts) choose(names []string, optional bool) string {
	for _, name := range names {
		command, list := p.command(name)
		if list == nil {
			continue
		}
		if p.calls(maps.Clone(p.covered), list...) == nil {
			return ""
		}
		calls := p.calls(make(map[script]bool), list...)
		external := slices.DeleteFunc(slices.Clone(calls), p.isProvided)
		reason := flawOf(name, calls)
		if optional {
			reason = cmp.Or(reason, p.survey.lack(external))
		}
		if reason != "" {
			p.survey.noteLeftOut(command, reason)
			continue
		}
		p.calls(p.covered, list...)
		p.survey.need(external...)
		p.survey.noteServices(calls)
		if anyMatches(calls, watchesOutsideCI) {
			return strings.ReplaceAll(command, p.manager.name+" ", "CI=true "+p.manager.name+" ")
		}
		return command
	}
	return ""
}

// isProvided reports whether the program of a call is there once the set-up has passed.
func (p scripts) isProvided(c call) bool {
	return c[0] == p.manager.name || !slices.Contains(systemPrograms, c[0]) || p.packages["."].dependsOn(c[0])
}
