//go:build unix

package project

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// expectation is the check for some files, and a part of the notes; "" if there are none.
type expectation struct {
	files       files
	check, note string
}

// expect inspects each checkout on a machine that has the usual programs, and fails if one of them runs.
func expect(t *testing.T, cases map[string]expectation) {
	t.Helper()
	programs := files{}
	for name := range strings.FieldsSeq("bash bun cargo cargo-clippy cmake ctest go java make mkdir mvn node npm pnpm python3 uv xargs yarn") {
		programs[name] = "#!/bin/sh\n: > $PATH/ran"
	}
	bin := programs.write(t)
	t.Setenv("PATH", bin)
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			p := Inspect(t.Context(), c.files.write(t), false)
			require.Equal(t, c.check, p.Check)
			require.Contains(t, strings.Join(p.Notes, "\n"), c.note)
			if c.note == "" {
				require.Empty(t, p.Notes)
			}
			require.NoFileExists(t, filepath.Join(bin, "ran"))
		})
	}
}

func withScripts(entries string) string { return `{"scripts": {` + entries + `}}` }

func npmProject(entries string) files { return files{"package.json": withScripts(entries)} }

func TestScripts(t *testing.T) {
	const workspace = `{"workspaces": ["libs/*"]}`
	tested := withScripts(`"test": "jest"`)
	expect(t, map[string]expectation{
		"linters": {
			npmProject(`"test": "jest", "lint": "eslint", "typecheck": "tsc", "format": "biome format", "build": "tsc"`),
			"npm run lint && npm run typecheck && npm run format && npm test", "",
		},
		"each once":     {npmProject(`"test": "run-s test:*", "pretest": "npm run lint", "lint": "eslint", "test:types": "tsc"`), "npm test", ""},
		"cycle":         {npmProject(`"test": "npm run lint", "lint": "npm test"`), "npm test", ""},
		"absent linter": {npmProject(`"test": "jest", "lint": "shellcheck a"`), "npm test", "needs shellcheck"},
		"absent runner": {npmProject(`"test": "deno test"`), "npm test", "need deno"},
		"browser":       {npmProject(`"test": "playwright test"`), "npm test", "a browser"},
		"no tests":      {npmProject(`"lint": "eslint"`), "npm run lint", "runs no tests"},
		"invalid":       {files{"package.json": "{"}, "", "package.json could not be read"},
		"Bun's script":  {files{"package.json": tested, "bun.lock": ""}, "bun run test", ""},
		"Bun's runner":  {files{"package.json": "{}", "bun.lockb": "", "a.test.ts": ""}, "bun test", ""},
		"workspace":     {files{"package.json": workspace, "libs/a/package.json": tested}, "npm run --workspaces --if-present test", ""},
		"Yarn":          {files{"package.json": workspace, "yarn.lock": "", "libs/a;b/package.json": tested}, "(cd './libs/a;b' && yarn run test)", ""},
		"not a member":  {files{"package.json": workspace, "web/package.json": tested}, "", "projects in web"},
		"built": {
			files{"package.json": `{"main": "out/a.js", "scripts": {"test": "mocha", "build": "tsc"}}`, "test/a.js": "require('..')"},
			"npm run build && npm test", "",
		},
	})
}

func TestCheckNeitherRewritesNorWatches(t *testing.T) {
	expect(t, map[string]expectation{
		"fix":       {npmProject(`"test": "jest", "lint": "npm run a", "a": "eslint --fix ."`), "npm test", rewrites},
		"formatter": {npmProject(`"test": "jest", "format": "node tidy.js"`), "npm test", rewrites},
		"member":    {files{"package.json": withScripts(`"lint": "turbo lint"`), "a/package.json": withScripts(`"lint": "prettier -w ."`)}, "", rewrites},
		"watch":     {npmProject(`"test": "jest --watchAll", "test:ci": "jest --watchAll=false"`), "npm run test:ci", watches},
		"Vitest":    {npmProject(`"test": "vitest"`), "CI=true npm test", ""},
		"target":    {files{"go.mod": "", "Makefile": "GO ?= go\ntest: tidy ## a=b\n\tgo test\ntidy:\n\t@$(GO) fmt ./...\n"}, "go test ./...", rewrites},
	})
}

func TestKinds(t *testing.T) {
	const (
		cmake = "option(ZIP \"Archives (zip)\")\noption(A_BUILD_TESTS \"\" OFF)\noption(FUZZ \"\" OFF)\noption(TINY \"\" OFF)\ninclude(CTest)"
		tests = "if (ZIP)\n if(FUZZ)\n add_test(a)\n endif()\nendif()\nif(TINY)\nelse()\nadd_test(b)\nendif()"
		build = " && cmake --build build-check --parallel 4"
	)
	expect(t, map[string]expectation{
		"go.work":       {files{"go.work": "use ./a", "a/go.mod": "", "a/a_test.go": "", "b/go.mod": "", "b/c/c_test.go": ""}, goWorkspaceTests, "projects in b."},
		"Go modules":    {files{"go.mod": "", "a/go.mod": "", "a/a_test.go": "", "b/go.mod": ""}, "go test ./... && (cd './a' && go test ./...)", ""},
		"opaque linter": {files{"Makefile": "test:\nlint:\n\t$(foreach a,$(B),(cd $(a) && revive) &&) true"}, "make test", "only make can"},
		"Maven":         {files{"pom.xml": "", "build.gradle": ""}, "mvn -B test", ""},
		"Maven modules": {files{"pom.xml": "<module>a</module>", "mvnw": ""}, "./mvnw -B verify -Dgpg.skip", ""},
		"Gradle":        {files{"settings.gradle.kts": ""}, "gradle --no-daemon check", "need gradle"},
		"CMake": {
			files{cmakeFile: cmake, "tests/" + cmakeFile: tests, "Makefile": "test check:"},
			"cmake -S . -B build-check -DZIP=ON -DA_BUILD_TESTS=ON" + build + " && ctest --test-dir build-check --output-on-failure --no-tests=error", "",
		},
		"CMake alone": {files{cmakeFile: ""}, "cmake -S . -B build-check" + build, "runs no tests"},
		"Cargo":       {files{"Cargo.toml": "[workspace.lints.clippy]\nall = 'deny'"}, "cargo clippy --workspace && cargo test --workspace", ""},
		"Python": {
			files{"uv.lock": "", "pyproject.toml": "# [tool.poetry]\ndependency-groups.dev = ['ruff>1', 'mypy', 'pytest']\ntool = {ruff = {}, mypy.files = 'a'}"},
			"uv run ruff check --no-fix && uv run mypy && uv run python -m pytest", "",
		},
		"invalid TOML":  {files{"Cargo.toml": "[a"}, "cargo test", "Cargo.toml could not be read"},
		"make lint":     {files{"Makefile": "A = $(A)$(A)\ncheck:\n\t$(A)\nlint:\n\t$(info a)\n\tgo vet"}, "make lint && make check", ""},
		"absent linter": {files{"Makefile": "test:\nlint:\n\t-revive ./..."}, "make test", "needs revive"},
		"two suites":    {files{"Makefile": "test:", "go.mod": "", "Cargo.toml": ""}, "go test ./... && cargo test", ""},
		"unknown":       {files{"mix.exs": ""}, "", "does not know the tool for mix.exs"},
		"subdirectory":  {files{"api/go.mod": "", "examples/a/go.mod": ""}, "", "projects in api."},
	})
}

func TestIgnoredFilesAreNotTheProject(t *testing.T) {
	t.Parallel()
	dir := files{"package.json": "{}", "package-lock.json": "", "go.work": "", ".gitignore": "go.work\n*-lock.json"}.write(t)
	require.NoError(t, exec.Command("git", "init", dir).Run())
	require.Equal(t, "npm install", Inspect(t.Context(), dir, false).Setup)
}

func TestGoWorkspaceTestsReachEachModule(t *testing.T) {
	t.Parallel()
	cmd := exec.Command("sh", "-c", strings.Replace(goWorkspaceTests, "go test", "go list", 1))
	cmd.Dir = files{"go.work": "use (\n.\n\"./b c\"\n)", "go.mod": "module a", "a.go": "package a", "b c/go.mod": "module b", "b c/d/d.go": "package d"}.write(t)
	cmd.Env = append(os.Environ(), "GOFLAGS=", "GOWORK=")
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, string(out))
	require.Equal(t, "a\nb/d\n", string(out))
}

func TestMavenSettings(t *testing.T) {
	const mirror = `<settings><mirrors><mirror><mirrorOf>*</mirrorOf><url>https://a.example/m2</url></mirror></mirrors>`
	const pom = `<project><url>https://site.example</url><repositories><repository><url>https://b.example</url></repository></repositories></project>`
	for servers, read := range map[string][]string{"": {"~/.m2/settings.xml"}, "<servers><server><password>s3cret</password></server></servers>": nil} {
		p := inspect(t, files{".m2/settings.xml": mirror + servers + "</settings>", "bin/mvn": "#!/bin/sh\ntouch ran"}, files{"pom.xml": pom})
		require.Equal(t, []string{"a.example", "b.example"}, p.Hosts)
		require.Equal(t, read, p.Read)
	}
}
