# `make help` lists the targets.

SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help

VERSION ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo dev)
LDFLAGS := -X main.version=$(VERSION)

LINTER_VERSION := 2.12.2
LINTER := bin/golangci-lint-$(LINTER_VERSION)/bin/golangci-lint

# Everything is compiled as for a release, so that builds, tests and the linter share the build cache.
export CGO_ENABLED := 0
export GOFLAGS := $(shell go env GOFLAGS) -trimpath

# -count=1: the test cache does not know the programs that tests build and run.
# The timeout only ends a package that hangs, so it is far longer than a slow or busy machine needs.
GO_TEST := go test -vet=off -count=1 -timeout 60m

.PHONY: help
help: ## List the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / {printf "  %-14s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

.PHONY: build
build: ## Build bin/triggerd
	@mkdir -p bin
	go build -ldflags '$(LDFLAGS)' -o bin/triggerd ./cmd/triggerd

.PHONY: start
start: build ## Serve on this machine, and print a link to sign in
	@TRIGGERD_MONGO_URI= exec bin/triggerd serve --sign-in-link

.PHONY: demo
demo: build ## Watch sample GitHub deliveries fire two triggers (embedded store)
	TRIGGERD_MONGO_URI= bin/triggerd demo

# The tests whose subject is concurrency run with the race detector. `make soak` runs more of them with it.
# They need a build of their own, which is faster without inlining.
RACE := -race -gcflags='all=-l -dwarf=false'
RACE_PACKAGES := ./internal/testing/enginetest ./internal/loop ./internal/base/startstop ./internal/stream ./pkg/boardmem ./pkg/trigger/board ./pkg/trigger/engine ./pkg/trigger/engine/internal/admission
RACE_SUBJECTS := (E1|E2|W1|W2|W4|W10|Streams)_
RACE_TESTS := ^Test$(RACE_SUBJECTS)|^Test(Embedded|FileStore)$$/^Test$(RACE_SUBJECTS)|^Test(StartStop|StopWaits|Loop|Preclaims|NoWrite)

# All packages but the browser's tests and the exhaustive models.
SUITES := $$(go list ./... | grep -Ev '/internal/testing/(e2e/pages$$|models/)')

# These suites play whole stories, and their tests are slow or need more than Go and git.
NEVER_QUICK := /internal/testing/(customevents|cuts|e2e|e2e/publish|githubtest|outsiders|providertest|slacktest)$$

# Much of the time goes into linking, which is faster with fewer garbage collections.
.PHONY: quick
quick: export GOGC := 400
quick: export RAPID_SEED := $(or $(RAPID_SEED),1)
quick: ## The fast tests that need only Go and git
	$(GO_TEST) -short -p 4 -parallel 8 $$(grep -Ev '$(NEVER_QUICK)' <<<"$(SUITES)")

.PHONY: test
test: export GOGC ?= 400
test: export RAPID_SEED ?= 1
test: tools bin/testdb ## All suites, the random ones with fixed seeds; installs what they need
	bin/testdb $(GO_TEST) -p 3 -parallel 4 $(SUITES)
	$(GO_TEST) -parallel 3 ./internal/testing/e2e/pages # by itself: a browser keeps the processors busy
	cd internal/tools/wholepath && $(GO_TEST) .
	CGO_ENABLED=1 $(GO_TEST) $(RACE) -parallel 4 -run '$(RACE_TESTS)' $(RACE_PACKAGES)
	@bwrap --unshare-all --ro-bind / / --proc /proc true 2>/dev/null || echo "This machine can't have a sandbox, so only the refusal of --sandbox was tested."

.PHONY: soak
soak: tools bin/testdb ## The long tests (PARTS="cuts chaos" runs some; PARTS=list names all)
	@scripts/soak $(PARTS)

.PHONY: tools
tools:
	@scripts/install-tools cc=build-essential chromium-headless-shell curl git-lfs ssh=openssh-client openssl python3
	@[ "$$(uname)" != Linux ] || scripts/install-tools bwrap=bubblewrap || true
	@scripts/install-npm-packages

.PHONY: npm-packages
npm-packages: ## Install the npm packages that tests read, for `go test`; `make test` does it too
	@scripts/install-npm-packages

# bin/testdb runs a command with a real MongoDB.
.PHONY: bin/testdb
bin/testdb:
	go build -o $@ ./internal/testing/testdb/start

.PHONY: chaos
chaos: export CHAOS_MINUTES ?= 3
chaos: npm-packages ## Break replicas and a database for 3 minutes (CHAOS_MINUTES=20), while people and bots work
	CGO_ENABLED=1 $(GO_TEST) $(RACE) -timeout 0 -v -run 'TestChaos$$' ./internal/testing/e2e

FUZZTIME ?= 30s

# Go's fuzzer sometimes reports the end of its own time as a failure, without an input. That target runs again.
.PHONY: fuzz
fuzz: npm-packages ## Run each fuzz target for FUZZTIME, 30s by default; `make test` runs their seeds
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
	bin/testdb $(GO_TEST) -timeout 1h -v -run TestCuts ./internal/testing/cuts | grep -v '^ *=== '

.PHONY: testdb
testdb: bin/testdb ## Run a database for `go test`, until Ctrl-C
	@bin/testdb

.PHONY: screenshots
screenshots: tools ## Take the pictures in docs/ again
	@mkdir -p docs/pictures
	TRIGGERD_TEST_PICTURES=$(CURDIR)/docs/pictures go test -count 1 -run TestPictures ./internal/testing/e2e/pages

.PHONY: release
release: ## Archives, deb and rpm packages, and checksums in dist/ (PLATFORMS="linux/amd64 …")
	@scripts/release $(VERSION) $(PLATFORMS)

.PHONY: ablate
ablate: npm-packages bin/testdb ## Take out the guards of internal/tools/ablate/guards.md, one at a time: a test must fail (GUARDS="W2 W7")
	bin/testdb go run ./internal/tools/ablate $(GUARDS)

.PHONY: bench
bench: build bin/testdb ## The whole path, from a card's move to the bot, beside the peers; an hour (PARTS="tenant latency" runs some)
	@scripts/bench $(PARTS)

.PHONY: bench-growth
bench-growth: build bin/testdb ## What a million rows, a backlog and 10,000 tenants cost (GROWTH=flags)
	bin/testdb sh -c 'TRIGGERD_MONGO_URI=$$TRIGGERD_TEST_MONGO_URI exec bin/triggerd bench-growth $(GROWTH)'

.PHONY: lines
lines: ## Count the lines of product code (REV=commit counts another commit)
	@scripts/lines $(REV)

# The linter's cache holds paths. If checkouts shared it, each would be told about the files of another.
.PHONY: lint
lint: export GOLANGCI_LINT_CACHE = $(CURDIR)/bin/lint-cache
lint: conditions $(LINTER) ## Lint, and hold the import direction
	$(LINTER) run --allow-parallel-runners --build-tags soak ./...
	cd internal/tools/wholepath && $(CURDIR)/$(LINTER) run --allow-parallel-runners

.PHONY: conditions
conditions: ## The part of lint that rejects && mixed with || without parentheses, in lines added after 0.4.0
	go run ./internal/tools/conditions ca4acbf0

.PHONY: fmt
fmt: $(LINTER) ## Format
	$(LINTER) fmt ./...

.PHONY: docs
docs: ## Write what of docs/ is made from the code
	go generate ./pkg/trigger ./pkg/trigger/engine ./pkg/server/apply ./cmd/triggerd
	go run ./internal/tools/openapi > docs/openapi.yaml.new && mv docs/openapi.yaml.new docs/openapi.yaml
	cp docs/ops/alerts.yaml deploy/helm/triggerd/

# conda-forge has the linter built. To compile it takes minutes.
$(LINTER):
	if command -v micromamba >/dev/null; then \
		exec micromamba create --yes --quiet --prefix bin/golangci-lint-$(LINTER_VERSION) --override-channels --channel conda-forge golangci-lint=$(LINTER_VERSION); \
	else \
		GOBIN=$(CURDIR)/$(@D) exec go install github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v$(LINTER_VERSION); \
	fi
