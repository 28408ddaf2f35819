# `make help` lists the targets.

SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help

VERSION ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo dev)
LDFLAGS = -X main.version=$(VERSION)

RUFF_VERSION := 0.16.9
LINTER_VERSION := 2.15.0
LINTER := bin/golangci-lint-$(LINTER_VERSION)/bin/golangci-lint

export CGO_ENABLED := 0
export GOFLAGS := $(shell go env GOFLAGS) -trimpath

# Recipes share compiled packages through these settings. A line that starts a server must not use them: they set GOGC.
FAST := source scripts/fast-builds.sh &&

BUILD_RUNTESTS := $(FAST) go build -buildvcs=false -o bin/test/runtests ./internal/tools/runtests

# The timeout only ends a package that hangs, so it is far longer than a slow or busy machine needs.
GO_TEST := go test -vet=off -timeout 60m

.PHONY: help
help: ## List the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / {printf "  %-14s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

.PHONY: build
build: ## Build bin/triggerd
	@mkdir -p bin
	$(FAST) go build -ldflags '-w $(LDFLAGS)' -o bin/triggerd ./cmd/triggerd

.PHONY: start
start: build ## Serve on this machine, and print a link to sign in
	@TRIGGERD_MONGO_URI= exec bin/triggerd serve --sign-in-link

.PHONY: demo
demo: build ## Watch two launches, a plan, an undo, and the repair of a failing bot (embedded store)
	TRIGGERD_MONGO_URI= bin/triggerd demo

# Only the command line chooses the example's database, because the name is common.
DATABASE :=

.PHONY: kanban
ifeq ($(DATABASE),)
kanban: build bin/testdb ## Run the example of an Express and Mongoose application, with triggerd and a temporary MongoDB (DATABASE=postgres: in Go, on PostgreSQL)
	@scripts/install-kanban-packages
	@TRIGGERD_TEST_MONGO_URI= exec bin/testdb scripts/kanban bin/triggerd
else ifeq ($(DATABASE),postgres)
kanban: build
	$(FAST) go build -buildvcs=false -o bin/testpg ./internal/testing/testpg/start
	$(FAST) go build -buildvcs=false -o bin/kanban-postgres ./docs/examples/kanban-postgres
	@exec bin/testpg scripts/kanban-postgres bin/triggerd bin/kanban-postgres
else
kanban:
	$(error DATABASE=$(DATABASE) is unknown: pass DATABASE=postgres, or leave DATABASE out for MongoDB)
endif

.PHONY: ownboard
ownboard: bin/testdb ## Run the example of an application with its own cards, on a temporary MongoDB
	$(FAST) TRIGGERD_TEST_MONGO_URI= bin/testdb sh -c 'MONGO_URI=$$TRIGGERD_TEST_MONGO_URI go run ./docs/examples/ownboard'

# These suites play whole stories, and their tests are slow or need more than Go and git.
NEVER_QUICK := /internal/testing/(customevents|cuts|e2e|e2e/.*|githubtest|manycards|manytenants|models/.*|outsiders|procedures|providertest|rules|slacktest)$$

# Tests also wait, so `make quick` runs this many more packages at once than there are cores.
EXTRA_PACKAGES := 2

# The pattern of -skip matches no test. It puts the seed into the key of the test cache.
# The tests share their linked binaries with `make test-all`, because most take longer to link than to run.
.PHONY: quick
quick: export RAPID_SEED := $(or $(RAPID_SEED),1)
quick: export RUNTESTS_LINKED := $(CURDIR)/bin/test/linked/suites
quick: ## The fast tests that need only Go and git
	$(BUILD_RUNTESTS) && cores=$$(getconf _NPROCESSORS_ONLN) && \
		$(GO_TEST) -buildvcs=false -toolexec '"$(CURDIR)/bin/test/runtests" tool' -short -skip seed-$(RAPID_SEED) -p $$((cores + $(EXTRA_PACKAGES))) -parallel $$((4 * cores)) $$(go list ./... | grep -Ev '$(NEVER_QUICK)')

# docs/dev/testing.md describes these. The names are common, so other programs' variables must not narrow or break a run.
STEP :=
PACKAGES :=
TESTS :=
VARIANTS :=
JITTER ?=
CACHE := $(filter off,$(CACHE))

RUNTESTS := $(BUILD_RUNTESTS) && exec bin/test/runtests

TEST_OPTIONS = -step '$(STEP)' -packages '$(PACKAGES)' -tests '$(TESTS)' -variants '$(VARIANTS)' -jitter '$(JITTER)' -cache '$(CACHE)'

.PHONY: test test-all test-rest
test test-all test-rest: export RAPID_SEED ?= 1
test: ## The engine, both stores, the API and an application's path, on MongoDB and PostgreSQL, without root (STEP, PACKAGES, TESTS, VARIANTS=all, JITTER=seed, CACHE=off)
	@$(RUNTESTS) $(TEST_OPTIONS)

test-all: ## All but the long tests; installs a browser and other programs, as root or through sudo
	@$(RUNTESTS) -scope all $(TEST_OPTIONS)

test-rest: ## What test-all adds to test
	@$(RUNTESTS) -scope rest $(TEST_OPTIONS)

.PHONY: soak
soak: tools bin/testdb ## The nightly long tests (PARTS="cuts chaos" runs some, PARTS=weekly the others; PARTS=list names all)
	@scripts/soak $(PARTS)

# Only the command line names the repository, so that no other program's variable can.
REPOSITORY :=
TRACKER := github

.PHONY: live
live: export TRIGGERD_TEST_LIVE_REPOSITORY = $(REPOSITORY)
live: export TRIGGERD_TEST_LIVE_TRACKER = $(TRACKER)
live: ## Run the guide "Switch from Actions" on your scratch repository (REPOSITORY=URL, TRACKER=gitea; the token is in TRIGGERD_TEST_LIVE_TOKEN)
	@: "$${TRIGGERD_TEST_LIVE_REPOSITORY:?name a scratch repository, as in make live REPOSITORY=https://HOST/OWNER/NAME}"
	@: "$${TRIGGERD_TEST_LIVE_TOKEN:?set it to a token for that repository}"
	$(FAST) $(GO_TEST) -count=1 -v -tags soak -run '^TestLive$$' ./internal/cli

.PHONY: tools
tools: ## Install what all tests need, and run none
	@$(RUNTESTS) -scope all -prepare

.PHONY: npm-packages
npm-packages: ## Install the npm packages that tests read, for `go test`; `make test-all` does it too
	@scripts/install-npm-packages

# bin/testdb runs a command with a real MongoDB.
.PHONY: bin/testdb
bin/testdb:
	$(FAST) go build -buildvcs=false -o $@ ./internal/testing/testdb/start

.PHONY: chaos
chaos: export CHAOS_MINUTES ?= 3
chaos: npm-packages ## Break replicas and a database for 3 minutes (CHAOS_MINUTES=20), while people and bots work
	CGO_ENABLED=1 $(GO_TEST) -count=1 -race -gcflags='all=-l -dwarf=false' -timeout 0 -v -run 'TestChaos$$' ./internal/testing/e2e

FUZZTIME ?= 30s

# Go's fuzzer sometimes reports the end of its own time as a failure, without an input. That target runs again.
.PHONY: fuzz
fuzz: npm-packages ## Run each fuzz target for FUZZTIME, 30s by default; `make test-all` runs their seeds
	@failed=; log=$$(mktemp); trap 'rm -f "$$log"' EXIT; \
	fuzz() { go test -vet=off -run '^$$' -fuzz "^$$target\$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 100x "$$(dirname "$$file")" 2>&1 | tee "$$log"; }; \
	ran_out() { grep -qx ' *context deadline exceeded' "$$log" && ! grep -q 'Failing input' "$$log"; }; \
	for file in $$(grep -rl --include='*_test.go' '^func Fuzz' .); do \
		for target in $$(sed -n 's/^func \(Fuzz[A-Za-z0-9]*\)(.*/\1/p' "$$file"); do \
			fuzz || { ran_out && fuzz; } || failed="$$failed $$target"; \
		done; \
	done; \
	if [ -n "$$failed" ]; then echo "failed:$$failed"; exit 1; fi

.PHONY: cuts
cuts: export TRIGGERD_TEST_CUTS = $(CUTS)
cuts: npm-packages bin/testdb ## Have each command to the database fail once, from a change to a launch (CUTS="one-shot update")
	$(FAST) bin/testdb $(GO_TEST) -count=1 -v -run TestCuts ./internal/testing/cuts | grep -v '^ *=== '

.PHONY: testdb
testdb: bin/testdb ## Run a database for `go test`, until Ctrl-C
	@bin/testdb

.PHONY: screenshots
screenshots: tools ## Take the pictures in docs/ again
	@mkdir -p docs/pictures
	$(FAST) TRIGGERD_TEST_PICTURES=$(CURDIR)/docs/pictures go test -count 1 -run TestPictures ./internal/testing/e2e/pages

.PHONY: release
release: ## Archives, deb, rpm and npm packages, and checksums in dist/ (PLATFORMS="linux/amd64 …")
	@$(FAST) scripts/release $(VERSION) $(PLATFORMS)

.PHONY: ablate
ablate: npm-packages bin/testdb ## Take out the guards of internal/tools/ablate/guards.md, one at a time: a test must fail (GUARDS="W2 W7")
	$(FAST) bin/testdb go run ./internal/tools/ablate $(GUARDS)

.PHONY: bench
bench: build bin/testdb ## The whole path, from a card's move to the bot, beside the peers; over an hour (PARTS="tenant latency" runs some)
	@scripts/bench $(PARTS)

.PHONY: bench-growth
bench-growth: build bin/testdb ## What a million rows, a backlog and 10,000 tenants cost (GROWTH=flags)
	$(FAST) go build -buildvcs=false -o bin/growth ./internal/tools/growth
	bin/testdb bin/growth $(GROWTH)

.PHONY: lines
lines: ## Count the lines of product code (REV=commit counts another commit)
	@scripts/lines $(REV)

# The linter's cache holds paths. If checkouts shared it, each would be told about the files of another.
.PHONY: lint
lint: export GOLANGCI_LINT_CACHE = $(CURDIR)/bin/lint-cache
lint: conditions $(LINTER) ## Lint, and hold the import direction
	$(FAST) $(LINTER) run --allow-parallel-runners --build-tags soak ./...
	$(FAST) cd internal/tools/wholepath && $(CURDIR)/$(LINTER) run --allow-parallel-runners

.PHONY: lint-client
lint-client: ## Lint the npm package in clients/node and the page of the kanban example, and check the package's types
	@scripts/install-tools npm && scripts/install-client-packages
	cd clients/node && npm run --silent lint
	cd docs/examples/kanban/page && ../../../../clients/node/node_modules/.bin/biome check --error-on-warnings --config-path ../../../../clients/node .

.PHONY: lint-python
lint-python: ## Lint the benchmark in internal/tools/wide, and check its format
	tools=$$(scripts/install-conda ruff=$(RUFF_VERSION)) && \
		"$$tools/ruff" check --no-cache internal/tools/wide && "$$tools/ruff" format --no-cache --diff internal/tools/wide

.PHONY: conditions
conditions: ## The part of lint that rejects && mixed with || without parentheses, in lines added after 0.4.0
	$(FAST) go run ./internal/tools/conditions ca4acbf0

.PHONY: fmt
fmt: $(LINTER) ## Format
	$(LINTER) fmt ./...

.PHONY: docs
docs: ## Write what of docs/ is made from the code
	$(FAST) go generate ./internal/model/waitcause ./pkg/trigger ./pkg/trigger/engine ./pkg/server/apply ./internal/web/gallery ./internal/cli
	$(FAST) go run ./internal/tools/openapi > docs/openapi.yaml.new && mv docs/openapi.yaml.new docs/openapi.yaml
	cp docs/ops/alerts.yaml deploy/helm/triggerd/

# The linter must be built with this module's version of Go or a later one, and conda-forge's build is older.
$(LINTER):
	GOBIN=$(CURDIR)/$(@D) go install github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v$(LINTER_VERSION)
