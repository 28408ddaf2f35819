package project

import "context"

// kind is a build tool. A checkout can use several.
type kind struct {
	// The tool is used if the top of the checkout has one of files, and none of unless.
	files, unless []string
	// registries runs before commands, and only for a sandbox.
	registries func(*survey, context.Context)
	commands   func(*survey) commands
}

var kinds = []kind{
	{files: []string{"go.mod", "go.work"}, registries: (*survey).goRegistries, commands: (*survey).goCommands},
	{files: []string{"package.json"}, registries: (*survey).nodeRegistries, commands: (*survey).nodeCommands},
	{files: pythonFiles, registries: (*survey).pythonRegistries, commands: (*survey).pythonCommands},
	{files: []string{"Cargo.toml"}, registries: (*survey).cargoRegistries, commands: (*survey).cargoCommands},
	{files: []string{"pom.xml"}, registries: (*survey).mavenRegistries, commands: (*survey).mavenCommands},
	{files: gradleFiles, unless: []string{"pom.xml"}, registries: (*survey).gradleRegistries, commands: (*survey).gradleCommands},
	{files: []string{cmakeFile}, registries: (*survey).cmakeRegistries, commands: (*survey).cmakeCommands},
}

// unknownTools match the files of build tools for which nothing is proposed.
var unknownTools = []string{
	"Gemfile", "composer.json", "mix.exs", "rebar.config", "meson.build", "configure.ac", "MODULE.bazel", "WORKSPACE", "build.sbt", "build.xml",
	"build.zig", "Package.swift", "pubspec.yaml", "deno.json*", "*.sln", "*.slnx", "*.csproj", "*.cabal", "dune-project", "deps.edn", "project.clj",
	"Pipfile", "[Jj]ustfile", "Taskfile.y*ml",
}

// The usual names of scripts in package.json and of targets in a Makefile. The first usable one of each list is proposed.
var (
	testNames = []string{"test", "tests", "test:ci", "test:run", "test:unit", "test-unit"}
	lintNames = [][]string{
		{"check"},
		{"lint:check", "lint:ci", "lint", "check:lint", "test:lint", "eslint"},
		{
			"typecheck", "type-check", "check-types", "check:types", "check:type", "types:check", "typescript:check",
			"test:types", "test:typecheck", "lint:types", "types", "tsc", "mypy", "vet",
		},
		{"format:check", "format-check", "check:format", "check-format", "fmt:check", "fmt-check", "prettier:check", "test:format", "format"},
	}
)
