package main

import (
	"slices"
	"strings"
)

// corePackages are those of `make test`: the engine, both stores, the API and an application's path. Their tests run
// no program but Go, git, MongoDB, PostgreSQL and Node.js. All other packages belong to the rest, so a new one needs no entry.
var corePackages = []string{
	"./docs/examples/ownboard",
	"./internal/api",
	"./internal/app/...",
	"./internal/engine/...",
	"./internal/manage/config",
	"./internal/manage/postgres/...",
	"./internal/manage/undo",
	"./internal/plan",
	"./internal/testing/application",
	"./internal/testing/customevents",
	"./internal/testing/enginetest",
	"./internal/testing/manytenants",
	"./internal/testing/postgresapp",
	"./internal/testing/storetest",
	"./pkg/boardmem",
	"./pkg/boardmongo",
	"./pkg/server",
	"./pkg/server/apply",
	"./pkg/tracker",
	"./pkg/trigger/...",
}

// isCore reports whether an import path, a relative path or a pattern names only packages of the core.
func isCore(pkg string) bool {
	pkg = strings.TrimSuffix(step{}.relative(pkg), "/")
	return slices.ContainsFunc(corePackages, func(core string) bool {
		if tree, ok := strings.CutSuffix(core, "/..."); ok {
			return pkg == tree || strings.HasPrefix(pkg, tree+"/")
		}
		return pkg == core
	})
}

// needs says how much a run has to install.
type needs int

const (
	// coreNeeds can be met without root.
	coreNeeds needs = iota
	allNeeds
)

// needsOf returns what the steps need. Each step's packages decide, so a narrowed run installs no more than a whole one.
func needsOf(selected []step) needs {
	outsideCore := func(pkg string) bool { return !isCore(pkg) }
	for _, s := range selected {
		if s.compilesC || slices.ContainsFunc(s.packages, outsideCore) {
			return allNeeds
		}
	}
	return coreNeeds
}
