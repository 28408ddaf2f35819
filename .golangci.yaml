version: "2"

linters:
  default: standard
  enable:
    - bodyclose
    - copyloopvar
    - depguard
    - durationcheck
    - errorlint
    - gocheckcompilerdirectives
    - gocritic
    - gosec
    - intrange
    - makezero
    - mirror
    - misspell
    - nilerr
    - noctx
    - nolintlint
    - perfsprint
    - predeclared
    - reassign
    - revive
    - rowserrcheck
    - testifylint
    - tparallel
    - unconvert
    - unparam
    - usestdlibvars
    - usetesting
    - wastedassign
  settings:
    # docs/dev/architecture.md has the layers. `$` ends a path: without it, an entry is a prefix.
    depguard:
      rules:
        # A layer imports only itself and the layers with lower numbers. The lower layers list what they may
        # import, and the higher ones what they may not.
        layer-01-helpers:
          files: ["**/internal/base/**", "**/internal/text/**", "**/pkg/tracker/**", "!$test"]
          list-mode: lax
          allow:
            - github.com/triggerd/triggerd/internal/base
            - github.com/triggerd/triggerd/internal/text
            - github.com/triggerd/triggerd/pkg/tracker
          deny:
            - {pkg: github.com/triggerd/triggerd, desc: that package is in a higher layer}
        layer-02-model:
          files: ["**/internal/model/**", "!$test"]
          list-mode: lax
          allow:
            - github.com/triggerd/triggerd/internal/base
            - github.com/triggerd/triggerd/internal/text
            - github.com/triggerd/triggerd/pkg/tracker
            - github.com/triggerd/triggerd/internal/model
          deny:
            - {pkg: github.com/triggerd/triggerd, desc: that package is in a higher layer}
        layer-03-contract:
          files: ["**/pkg/trigger/*.go", "!$test"]
          list-mode: lax
          allow:
            - github.com/triggerd/triggerd/internal/base
            - github.com/triggerd/triggerd/internal/text
            - github.com/triggerd/triggerd/pkg/tracker
            - github.com/triggerd/triggerd/internal/model
            - github.com/triggerd/triggerd/pkg/trigger$
          deny:
            - {pkg: github.com/triggerd/triggerd, desc: that package is in a higher layer}
        layer-04-stores:
          files: ["**/internal/store/**", "**/pkg/boardmem/**", "**/pkg/boardmongo/**", "**/pkg/seal/**", "!$test"]
          list-mode: lax
          allow:
            - github.com/triggerd/triggerd/internal/base
            - github.com/triggerd/triggerd/internal/text
            - github.com/triggerd/triggerd/pkg/tracker
            - github.com/triggerd/triggerd/internal/model
            - github.com/triggerd/triggerd/pkg/trigger$
            - github.com/triggerd/triggerd/internal/store
            - github.com/triggerd/triggerd/pkg/boardmem
            - github.com/triggerd/triggerd/pkg/boardmongo
            - github.com/triggerd/triggerd/pkg/seal
          deny:
            - {pkg: github.com/triggerd/triggerd, desc: that package is in a higher layer}
        layer-05-rules:
          files: ["**/pkg/trigger/match/**", "**/pkg/trigger/board/**", "**/internal/rule/**", "**/internal/client/**", "**/pkg/botkit/**", "!$test"]
          list-mode: lax
          allow:
            - github.com/triggerd/triggerd/internal/base
            - github.com/triggerd/triggerd/internal/text
            - github.com/triggerd/triggerd/pkg/tracker
            - github.com/triggerd/triggerd/internal/model
            - github.com/triggerd/triggerd/pkg/trigger$
            - github.com/triggerd/triggerd/internal/store
            - github.com/triggerd/triggerd/pkg/boardmem
            - github.com/triggerd/triggerd/pkg/boardmongo
            - github.com/triggerd/triggerd/pkg/seal
            - github.com/triggerd/triggerd/pkg/trigger/match
            - github.com/triggerd/triggerd/pkg/trigger/board
            - github.com/triggerd/triggerd/internal/rule
            - github.com/triggerd/triggerd/internal/client
            - github.com/triggerd/triggerd/pkg/botkit
          deny:
            - {pkg: github.com/triggerd/triggerd, desc: that package is in a higher layer}
        layer-06-engine:
          files: ["**/internal/engine/**", "**/internal/app/**", "**/pkg/trigger/engine/**", "!$test"]
          list-mode: lax
          deny:
            - {pkg: github.com/triggerd/triggerd/internal/plan, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/pkg/trigger/ops, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/internal/provider, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/pkg/launch, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/internal/manage, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/pkg/server/apply, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/internal/api, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/internal/web, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/pkg/server$, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/internal/runner, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/internal/cli$, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/internal/cli/, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/internal/testing, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/internal/tools, desc: that package is in a higher layer}
        layer-07-plans:
          files: ["**/internal/plan/**", "**/pkg/trigger/ops/**", "!$test"]
          list-mode: lax
          deny:
            - {pkg: github.com/triggerd/triggerd/internal/provider, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/pkg/launch, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/internal/manage, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/pkg/server/apply, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/internal/api, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/internal/web, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/pkg/server$, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/internal/runner, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/internal/cli$, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/internal/cli/, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/internal/testing, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/internal/tools, desc: that package is in a higher layer}
        layer-08-providers:
          files: ["**/internal/provider/**", "**/pkg/launch/**", "!$test"]
          list-mode: lax
          deny:
            - {pkg: github.com/triggerd/triggerd/internal/manage, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/pkg/server/apply, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/internal/api, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/internal/web, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/pkg/server$, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/internal/runner, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/internal/cli$, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/internal/cli/, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/internal/testing, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/internal/tools, desc: that package is in a higher layer}
        layer-09-configuration:
          files: ["**/internal/manage/**", "**/pkg/server/apply/**", "!$test"]
          list-mode: lax
          deny:
            - {pkg: github.com/triggerd/triggerd/internal/api, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/internal/web, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/pkg/server$, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/internal/runner, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/internal/cli$, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/internal/cli/, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/internal/testing, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/internal/tools, desc: that package is in a higher layer}
        layer-10-interfaces:
          files: ["**/internal/api/**", "**/internal/web/**", "**/pkg/server/*.go", "!$test"]
          list-mode: lax
          deny:
            - {pkg: github.com/triggerd/triggerd/internal/runner, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/internal/cli$, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/internal/cli/, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/internal/testing, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/internal/tools, desc: that package is in a higher layer}
        layer-11-programs:
          files: ["**/internal/runner/**", "**/internal/cli/**", "**/cmd/triggerd/**", "!$test"]
          list-mode: lax
          deny:
            - {pkg: github.com/triggerd/triggerd/internal/testing, desc: that package is in a higher layer}
            - {pkg: github.com/triggerd/triggerd/internal/tools, desc: that package is in a higher layer}
        # The order within a layer.
        store:
          files: ["**/internal/store/**", "!$test"]
          list-mode: lax
          deny:
            - {pkg: github.com/triggerd/triggerd/pkg/seal, desc: that package builds on this room}
        match-and-board:
          files: ["**/pkg/trigger/match/**", "**/pkg/trigger/board/**", "!$test"]
          list-mode: lax
          deny:
            - {pkg: github.com/triggerd/triggerd/internal/rule, desc: that package builds on these}
            - {pkg: github.com/triggerd/triggerd/internal/client, desc: that package builds on these}
            - {pkg: github.com/triggerd/triggerd/pkg/botkit, desc: that package builds on these}
        rule:
          files: ["**/internal/rule/**", "!$test"]
          list-mode: lax
          deny:
            - {pkg: github.com/triggerd/triggerd/internal/client, desc: a rule needs no server}
            - {pkg: github.com/triggerd/triggerd/pkg/botkit, desc: a rule needs no server}
        engine:
          files: ["**/internal/engine/**", "!$test"]
          list-mode: lax
          deny:
            - {pkg: github.com/triggerd/triggerd/internal/app, desc: that package builds on this room}
            - {pkg: github.com/triggerd/triggerd/pkg/trigger/engine, desc: that package builds on this room}
        app:
          files: ["**/internal/app/**", "!$test"]
          list-mode: lax
          deny:
            - {pkg: github.com/triggerd/triggerd/pkg/trigger/engine, desc: that package builds on this room}
        plan:
          files: ["**/internal/plan/**", "!$test"]
          list-mode: lax
          deny:
            - {pkg: github.com/triggerd/triggerd/pkg/trigger/ops, desc: that package builds on this room}
        provider:
          files: ["**/internal/provider/**", "!$test"]
          list-mode: lax
          deny:
            - {pkg: github.com/triggerd/triggerd/pkg/launch, desc: that package builds on this room}
        manage:
          files: ["**/internal/manage/**", "!$test"]
          list-mode: lax
          deny:
            - {pkg: github.com/triggerd/triggerd/pkg/server/apply, desc: that package builds on this room}
        api:
          files: ["**/internal/api/**", "!$test"]
          list-mode: lax
          deny:
            - {pkg: github.com/triggerd/triggerd/internal/web, desc: a command uses the API without a replica}
            - {pkg: github.com/triggerd/triggerd/pkg/server$, desc: a command uses the API without a replica}
        web:
          files: ["**/internal/web/**", "!$test"]
          list-mode: lax
          deny:
            - {pkg: github.com/triggerd/triggerd/pkg/server$, desc: the web UI calls the API}
            - {pkg: github.com/triggerd/triggerd/pkg/trigger/engine, desc: the web UI calls the API}
            - {pkg: github.com/triggerd/triggerd/internal/engine, desc: the web UI calls the API}
        runner:
          files: ["**/internal/runner/**", "!$test"]
          list-mode: lax
          deny:
            - {pkg: github.com/triggerd/triggerd/pkg/server, desc: the runner knows the server by its API}
            - {pkg: github.com/triggerd/triggerd/internal/api, desc: the runner knows the server by its API}
            - {pkg: github.com/triggerd/triggerd/internal/web, desc: the runner knows the server by its API}
            - {pkg: github.com/triggerd/triggerd/internal/manage, desc: the runner knows the server by its API}
            - {pkg: github.com/triggerd/triggerd/internal/provider/githubsync, desc: the runner knows the server by its API}
            - {pkg: github.com/triggerd/triggerd/pkg/trigger/engine, desc: the runner knows the server by its API}
            - {pkg: github.com/triggerd/triggerd/internal/engine, desc: the runner knows the server by its API}
            - {pkg: github.com/alecthomas/kong, desc: flags belong to internal/cli}
        # Drivers and I/O.
        stores-by-their-ports:
          files: ["**/internal/**", "**/pkg/**", "!**/internal/{cli,testing,tools}/**", "!**/pkg/{boardmem,boardmongo}/**", "!**/internal/store/{archive,bsondoc,pagereads}/*.go", "!$test"]
          list-mode: lax
          deny:
            - {pkg: github.com/triggerd/triggerd/pkg/boardmongo, desc: only the command line chooses a store}
            - {pkg: github.com/triggerd/triggerd/pkg/boardmem, desc: only the command line chooses a store}
            - {pkg: go.mongodb.org, desc: only the command line chooses a store}
        postgres-by-its-port:
          files: ["**/internal/**", "**/pkg/**", "!**/internal/{cli,testing,tools}/**", "!**/internal/app/postgres/appdb/*.go", "!$test"]
          list-mode: lax
          deny:
            - {pkg: github.com/triggerd/triggerd/internal/app/postgres/appdb, desc: use the port internal/model/pgoutbox}
            - {pkg: github.com/jackc, desc: use the port internal/model/pgoutbox}
            - {pkg: database/sql, desc: use the port internal/model/pgoutbox}
        no-network:
          files: ["**/pkg/trigger/**", "**/internal/engine/**", "**/internal/app/**", "**/internal/plan/**", "!$test"]
          list-mode: lax
          deny:
            - {pkg: net, desc: the engine knows no network}
        tracker:
          files: ["**/pkg/tracker/*.go", "!$test"]
          list-mode: strict
          allow: [$gostd, github.com/google/uuid, golang.org/x/text, github.com/triggerd/triggerd/internal/text/address, github.com/triggerd/triggerd/internal/text/duedate, github.com/triggerd/triggerd/internal/text/lazyregexp]
          deny:
            - {pkg: net/http, desc: the board does no I/O}
            - {pkg: os, desc: the board does no I/O}
        ruletype:
          files: ["**/internal/model/ruletype/*.go", "**/internal/text/exprtext/*.go", "!$test"]
          list-mode: strict
          allow: [$gostd]
        convert:
          files: ["**/internal/cli/convert/*.go", "!$test"]
          list-mode: lax
          deny:
            - {pkg: os, desc: the converter does no I/O}
            - {pkg: net, desc: the converter does no I/O}
            - {pkg: github.com/triggerd/triggerd/pkg/server, desc: the converter needs no server}
        editor:
          files: ["**/internal/web/internal/editor/*.go", "!$test"]
          list-mode: lax
          deny:
            - {pkg: net/http, desc: package web has the handlers}
            - {pkg: html/template, desc: package web has the templates}
        storetest:
          files: ["**/internal/testing/storetest/*.go", "!$test"]
          list-mode: lax
          deny:
            - {pkg: github.com/triggerd/triggerd/pkg/trigger/engine, desc: what a store has to do needs no engine}
            - {pkg: github.com/triggerd/triggerd/pkg/trigger/match, desc: what a store has to do needs no engine}
            - {pkg: github.com/triggerd/triggerd/pkg/trigger/ops, desc: what a store has to do needs no engine}
            - {pkg: github.com/triggerd/triggerd/pkg/boardmongo, desc: the suite knows stores by their ports}
            - {pkg: github.com/triggerd/triggerd/pkg/boardmem, desc: the suite knows stores by their ports}
            - {pkg: go.mongodb.org, desc: the suite knows stores by their ports}
        # The engine's parts: rows <- meter <- admission, links, outsiders, waiting, writeback <- actions, projections, runs.
        engine-parts:
          files: ["**/internal/engine/{rows,admission,links,meter,outsiders,waiting,writeback}/*.go", "!$test"]
          list-mode: lax
          deny:
            - {pkg: github.com/triggerd/triggerd/internal/engine/admission, desc: these parts share only rows and meter}
            - {pkg: github.com/triggerd/triggerd/internal/engine/links, desc: these parts share only rows and meter}
            - {pkg: github.com/triggerd/triggerd/internal/engine/outsiders, desc: these parts share only rows and meter}
            - {pkg: github.com/triggerd/triggerd/internal/engine/waiting, desc: these parts share only rows and meter}
            - {pkg: github.com/triggerd/triggerd/internal/engine/writeback, desc: these parts share only rows and meter}
            - {pkg: github.com/triggerd/triggerd/internal/engine/actions, desc: these parts share only rows and meter}
            - {pkg: github.com/triggerd/triggerd/internal/engine/projections, desc: these parts share only rows and meter}
            - {pkg: github.com/triggerd/triggerd/internal/engine/runs, desc: these parts share only rows and meter}
        # The command line: cli/internal/* <- the groups of commands <- cli <- cmd.
        commands:
          files: ["**/internal/cli/*/**"]
          list-mode: lax
          allow:
            - github.com/triggerd/triggerd/internal/cli/internal/
            - github.com/triggerd/triggerd/internal/cli/bench
            - github.com/triggerd/triggerd/internal/cli/convert
            - github.com/triggerd/triggerd/internal/cli/migrate
            - github.com/triggerd/triggerd/internal/cli/tracing
          deny:
            - {pkg: github.com/triggerd/triggerd/internal/cli$, desc: groups of commands share only internal/cli/internal}
            - {pkg: github.com/triggerd/triggerd/internal/cli/, desc: groups of commands share only internal/cli/internal}
        below-cli:
          files: ["!**/internal/cli/**", "!**/cmd/triggerd/*.go", "!**/chaos/nomanual/*.go", "!**/internal/tools/growth/*.go", "!**/internal/testing/providertest/*_test.go"]
          list-mode: lax
          deny:
            - {pkg: github.com/triggerd/triggerd/internal/cli$, desc: the command line is the top layer of the product}
            - {pkg: github.com/triggerd/triggerd/internal/cli/, desc: the command line is the top layer of the product}
        program:
          files: ["**/cmd/triggerd/*.go"]
          list-mode: strict
          allow: [$gostd, github.com/triggerd/triggerd/internal/cli$, github.com/triggerd/triggerd/docs$]
        embedded-manual:
          files: ["!**/cmd/triggerd/*.go"]
          list-mode: lax
          deny:
            - {pkg: github.com/triggerd/triggerd/docs$, desc: editing a page must rebuild only the program}
    misspell:
      ignore-rules: [accidently] # a real payload's spelling
    errcheck:
      exclude-functions:
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
        - (*encoding/json.Encoder).Encode # to clients that may be gone
    gosec:
      excludes:
        - G104 # errcheck is the judge of unchecked errors
        - G115 # the conversions here are bounded by their checks
        - G304 # files that the operator names are the operator's
    revive:
      rules:
        - name: exported
          arguments: [disableStutteringCheck]
        - name: context-as-argument
        - name: error-naming
        - name: error-strings
        - name: indent-error-flow
        - name: receiver-naming
        - name: unreachable-code
        - name: unused-parameter
          disabled: true # parameters of ports are named for their readers
  exclusions:
    generated: strict
    rules:
      - path: _test\.go|internal/testing/storetest/|internal/testing/enginetest/|internal/testing/servertest/|internal/testing/testdb/|internal/testing/chaos/|internal/testing/story/|internal/testing/clitest/
        linters: [gosec, noctx, unparam]
      - path: internal/tools/runtests/links\.go
        text: G302|G703 # it copies programs, at paths that the go command and runtests choose
      - path: internal/web/
        text: is unused for linter "gosec" # its taint analysis doesn't reach these handlers in every run
      - path: internal/runner/deliver/
        text: could remove embedded field "state" # the selector marks a transition
      - path: internal/testing/servertest/store\.go
        text: exported method # each is one of trigger.Store, which says what it does
      - path: internal/testing/enginetest/
        linters: [revive]
        text: exported method # the scenarios of Bundle, and methods of trigger.Store
      - path: internal/testing/enginetest/|pkg/trigger/ops/fsck_test\.go
        linters: [tparallel] # the harness calls t.Parallel

formatters:
  enable: [gofumpt, gci]
  settings:
    gci:
      sections: [standard, default, localmodule]
