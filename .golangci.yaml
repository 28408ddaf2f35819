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
    # Imports point one way (docs/dev/architecture.md):
    # tracker <- trigger <- match <- engine <- ops <- server/api <- server <- cli <- cmd
    # boardmongo, boardmem and launch import tracker and trigger alone.
    # `$` ends a path: without it a package is allowed with all below it.
    depguard:
      rules:
        # The layers of internal/, from the bottom.
        helpers:
          files: ["**/internal/{base,cron,loop,text}/**", "!$test"]
          list-mode: lax
          allow: [github.com/triggerd/triggerd/internal/base, github.com/triggerd/triggerd/internal/base/loop, github.com/triggerd/triggerd/internal/text, github.com/triggerd/triggerd/pkg/tracker]
          deny:
            - {pkg: github.com/triggerd/triggerd, desc: helpers are below pkg/trigger}
        services:
          files: ["**/internal/{editplan,maintenance,service,stream,wording}/**", "!$test"]
          list-mode: lax
          deny:
            - {pkg: github.com/triggerd/triggerd/pkg/trigger/engine, desc: the engine builds on these}
            - {pkg: github.com/triggerd/triggerd/internal/provider, desc: providers build on these}
            - {pkg: github.com/triggerd/triggerd/internal/provider/githubapi, desc: providers build on these}
            - {pkg: github.com/triggerd/triggerd/internal/runner, desc: the runner builds on these}
            - {pkg: github.com/triggerd/triggerd/internal/cli/bench, desc: benchmarks build on these}
        providers:
          files: ["**/internal/{githubapi,provider}/**", "!$test"]
          list-mode: lax
          deny:
            - {pkg: github.com/triggerd/triggerd/internal/provider/githubsync, desc: GitHub is one provider among others}
            - {pkg: github.com/triggerd/triggerd/internal/api, desc: the API builds on providers}
            - {pkg: github.com/triggerd/triggerd/pkg/server$, desc: the server builds on providers}
            - {pkg: github.com/triggerd/triggerd/internal/runner, desc: the runner builds on providers}
        convert:
          files: ["**/internal/cli/convert/*.go", "!$test"]
          list-mode: lax
          deny:
            - {pkg: os, desc: the converter does no I/O}
            - {pkg: net, desc: the converter does no I/O}
            - {pkg: github.com/triggerd/triggerd/pkg/server, desc: the converter needs no server}
        runner:
          files: ["**/internal/runner/**", "!$test"]
          list-mode: lax
          deny:
            - {pkg: github.com/triggerd/triggerd/pkg/server, desc: the runner knows the server by its API}
            - {pkg: github.com/triggerd/triggerd/pkg/trigger/engine, desc: the runner knows the server by its API}
            - {pkg: github.com/alecthomas/kong, desc: flags belong to internal/cli}
        # The command line: cli/internal/* <- the groups of commands <- cli <- cmd.
        commands:
          files: ["**/internal/cli/*/**"]
          list-mode: lax
          allow: [github.com/triggerd/triggerd/internal/cli/internal/]
          deny:
            - {pkg: github.com/triggerd/triggerd/internal/cli, desc: groups of commands share only internal/cli/internal}
        below-cli:
          files: ["!**/internal/cli/**", "!**/cmd/triggerd/*.go", "!**/chaos/nomanual/*.go"]
          list-mode: lax
          deny:
            - {pkg: github.com/triggerd/triggerd/internal/cli, desc: the command line is the top layer of the product}
        program:
          files: ["**/cmd/triggerd/*.go"]
          list-mode: strict
          allow: [$gostd, github.com/triggerd/triggerd/internal/cli$, github.com/triggerd/triggerd/docs$]
        embedded-manual:
          files: ["!**/cmd/triggerd/*.go"]
          list-mode: lax
          deny:
            - {pkg: github.com/triggerd/triggerd/docs$, desc: editing a page must rebuild only the program}
        product:
          files: ["!**/internal/{testing,tools}/**", "!$test"]
          list-mode: lax
          deny:
            - {pkg: github.com/triggerd/triggerd/internal/testing, desc: test support is the top layer}
            - {pkg: github.com/triggerd/triggerd/internal/tools, desc: build tools are the top layer}
        # The engine's rooms: rows <- meter <- admission, links, outsiders, waiting, writeback <- actions, projections, runs.
        rooms:
          files: ["**/pkg/trigger/engine/internal/{rows,admission,links,meter,outsiders,waiting,writeback}/*.go", "!$test"]
          list-mode: lax
          allow: [github.com/triggerd/triggerd/internal/engine/rows, github.com/triggerd/triggerd/internal/engine/meter]
          deny:
            - {pkg: github.com/triggerd/triggerd/pkg/trigger/engine, desc: these rooms know only the packages rows and meter}
        tracker:
          files: ["**/pkg/tracker/*.go", "!$test"]
          list-mode: strict
          allow: [$gostd, github.com/google/uuid, golang.org/x/text, github.com/triggerd/triggerd/internal/text/address, github.com/triggerd/triggerd/internal/text/duedate, github.com/triggerd/triggerd/internal/text/lazyregexp]
          deny:
            - {pkg: net/http, desc: the board does no I/O}
            - {pkg: os, desc: the board does no I/O}
        trigger:
          files: ["**/pkg/trigger/*.go", "!$test"]
          list-mode: strict
          allow:
            - $gostd
            - github.com/triggerd/triggerd/internal/model/ruletype
            - github.com/triggerd/triggerd/internal/text
            - github.com/triggerd/triggerd/internal/base
            - github.com/triggerd/triggerd/internal/base/cron
            - github.com/triggerd/triggerd/pkg/tracker
            - github.com/google/uuid
          deny:
            - {pkg: net, desc: the engine knows no network}
            - {pkg: database/sql, desc: the engine knows no database}
        match:
          files: ["**/pkg/trigger/match/*.go", "!$test"]
          list-mode: strict
          allow:
            - $gostd
            - github.com/triggerd/triggerd/internal/model/ruletype
            - github.com/triggerd/triggerd/pkg/tracker
            - github.com/triggerd/triggerd/pkg/trigger$
            - github.com/triggerd/triggerd/internal/text
            - github.com/triggerd/triggerd/internal/base/cron
            - github.com/triggerd/triggerd/internal/model/retired
            - cel.dev/cel-go
            - github.com/bmatcuk/doublestar/v4
            - github.com/ncruces/go-strftime
          deny:
            - {pkg: net, desc: the engine knows no network}
            - {pkg: database/sql, desc: the engine knows no database}
        board:
          files: ["**/pkg/trigger/board/*.go", "**/internal/{loop,stream,maintenance}/*.go", "!$test"]
          list-mode: strict
          allow:
            - $gostd
            - github.com/triggerd/triggerd/internal/store/member
            - github.com/triggerd/triggerd/internal/text/lazyregexp
            - github.com/triggerd/triggerd/pkg/tracker
            - github.com/triggerd/triggerd/pkg/trigger$
            - github.com/triggerd/triggerd/pkg/trigger/board
            - github.com/triggerd/triggerd/internal/base
            - github.com/triggerd/triggerd/internal/store/storeports
            - github.com/triggerd/triggerd/internal/store/chain
            - github.com/triggerd/triggerd/internal/store/declared
            - github.com/triggerd/triggerd/internal/store/failures
            - github.com/triggerd/triggerd/internal/base/loop
            - github.com/google/uuid
            - github.com/rs/zerolog
          deny:
            - {pkg: net, desc: the engine knows no network}
        engine:
          files: ["**/pkg/trigger/engine/*.go", "**/pkg/trigger/engine/internal/**", "!$test"]
          list-mode: strict
          allow:
            - $gostd
            - github.com/triggerd/triggerd/internal/rule/actionfield
            - github.com/triggerd/triggerd/internal/rule/naming
            - github.com/triggerd/triggerd/internal/model/ruletype
            - github.com/triggerd/triggerd/internal/store/storeports
            - github.com/triggerd/triggerd/internal/engine/closing
            - github.com/triggerd/triggerd/internal/store/declared
            - github.com/triggerd/triggerd/internal/store/history
            - github.com/triggerd/triggerd/internal/engine/limits
            - github.com/triggerd/triggerd/internal/store/member
            - github.com/triggerd/triggerd/internal/engine/oldpaths
            - github.com/triggerd/triggerd/internal/app/outboxwait
            - github.com/triggerd/triggerd/internal/engine/pace
            - github.com/triggerd/triggerd/internal/engine/timers
            - github.com/triggerd/triggerd/internal/engine/writestate
            - github.com/triggerd/triggerd/internal/rule/editplan
            - github.com/triggerd/triggerd/internal/rule/message
            - github.com/triggerd/triggerd/internal/engine/unblock
            - github.com/triggerd/triggerd/internal/store/restored
            - github.com/triggerd/triggerd/internal/store/rowscan
            - github.com/triggerd/triggerd/internal/base/cron
            - github.com/triggerd/triggerd/pkg/trigger/engine/internal
            - github.com/triggerd/triggerd/pkg/tracker
            - github.com/triggerd/triggerd/pkg/trigger$
            - github.com/triggerd/triggerd/pkg/trigger/match
            - github.com/triggerd/triggerd/pkg/trigger/board
            - github.com/triggerd/triggerd/internal/base
            - github.com/triggerd/triggerd/internal/store/chain
            - github.com/triggerd/triggerd/internal/base/loop
            - github.com/triggerd/triggerd/internal/text
            - github.com/triggerd/triggerd/internal/engine/maintenance
            - github.com/triggerd/triggerd/internal/engine/stream
            - github.com/google/uuid
            - github.com/rs/zerolog
          deny:
            - {pkg: net, desc: the engine knows no network}
            - {pkg: database/sql, desc: the engine knows no database}
        ops:
          files: ["**/pkg/trigger/ops/*.go", "!$test"]
          list-mode: strict
          allow:
            - $gostd
            - github.com/triggerd/triggerd/internal/engine/maintenance
            - github.com/triggerd/triggerd/internal/engine/limits
            - github.com/triggerd/triggerd/internal/text/rate
            - github.com/triggerd/triggerd/internal/text/exprtext
            - github.com/triggerd/triggerd/internal/text/address
            - github.com/triggerd/triggerd/pkg/tracker
            - github.com/triggerd/triggerd/pkg/trigger$
            - github.com/triggerd/triggerd/internal/rule/wording
            - github.com/triggerd/triggerd/internal/rule
            - github.com/triggerd/triggerd/internal/store/storeports
            - github.com/triggerd/triggerd/internal/store/declared
            - github.com/triggerd/triggerd/internal/store/history
            - github.com/triggerd/triggerd/internal/store/member
            - github.com/triggerd/triggerd/internal/store/majority
            - github.com/triggerd/triggerd/internal/store/failures
            - github.com/triggerd/triggerd/internal/store/rowscan
            - github.com/triggerd/triggerd/internal/store/suspects
            - github.com/triggerd/triggerd/internal/text/shellword
            - github.com/triggerd/triggerd/internal/plan$
            - github.com/triggerd/triggerd/internal/plan/repair$
            - github.com/triggerd/triggerd/internal/base
            - github.com/triggerd/triggerd/internal/base/loop
            - github.com/triggerd/triggerd/internal/text/duedate
            - github.com/triggerd/triggerd/internal/text/duration
            - github.com/triggerd/triggerd/internal/model/display
            - github.com/triggerd/triggerd/internal/text/slackmarkup
            - github.com/triggerd/triggerd/internal/text/lazyregexp
            - github.com/triggerd/triggerd/internal/engine/oldpaths
            - github.com/triggerd/triggerd/internal/app/outboxwait
            - github.com/triggerd/triggerd/internal/engine/pace
            - github.com/triggerd/triggerd/internal/engine/timers
            - github.com/triggerd/triggerd/internal/engine/writestate
            - github.com/triggerd/triggerd/internal/rule/editplan
            - github.com/triggerd/triggerd/pkg/trigger/board
            - github.com/triggerd/triggerd/pkg/trigger/match
            - github.com/triggerd/triggerd/pkg/trigger/engine
            - github.com/google/uuid
            - github.com/rs/zerolog
          deny:
            - {pkg: net, desc: the engine knows no network}
            - {pkg: database/sql, desc: the engine knows no database}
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
        boardmem:
          files: ["**/pkg/boardmem/*.go", "!$test"]
          list-mode: strict
          allow:
            - $gostd
            - github.com/triggerd/triggerd/pkg/tracker
            - github.com/triggerd/triggerd/pkg/trigger$
            - github.com/triggerd/triggerd/internal/service/legacy/legacystore
            - github.com/triggerd/triggerd/internal/base
            - github.com/triggerd/triggerd/internal/store/bsondoc
            - github.com/triggerd/triggerd/internal/store/failures
            - github.com/triggerd/triggerd/internal/store/storeformat
            - github.com/tidwall/btree
            - go.etcd.io/bbolt
            - go.mongodb.org/mongo-driver/v2/x/bsonx/bsoncore
            - go.mongodb.org/mongo-driver/v2/bson
        boardmongo:
          files: ["**/pkg/boardmongo/*.go", "!$test"]
          list-mode: strict
          allow:
            - $gostd
            - github.com/triggerd/triggerd/pkg/tracker
            - github.com/triggerd/triggerd/pkg/trigger$
            - github.com/triggerd/triggerd/internal/service/legacy/legacystore
            - github.com/triggerd/triggerd/internal/base
            - github.com/triggerd/triggerd/internal/store/chain
            - github.com/triggerd/triggerd/internal/store/majority
            - github.com/triggerd/triggerd/internal/store/failures
            - github.com/triggerd/triggerd/internal/store/bsondoc
            - github.com/triggerd/triggerd/internal/text
            - github.com/triggerd/triggerd/internal/store/storeformat
            - go.mongodb.org/mongo-driver/v2
            - golang.org/x
            - github.com/google/uuid
        launch:
          files: ["**/pkg/launch/*.go", "!$test"]
          list-mode: strict
          allow:
            - $gostd
            - github.com/triggerd/triggerd/internal/base/rest
            - github.com/triggerd/triggerd/pkg/tracker
            - github.com/triggerd/triggerd/pkg/trigger$
            - github.com/triggerd/triggerd/internal/rule/wording
            - github.com/triggerd/triggerd/internal/rule/botcheck
            - github.com/triggerd/triggerd/internal/rule/message
            - github.com/triggerd/triggerd/internal/base/signature
            - github.com/triggerd/triggerd/internal/provider/githubapi$
            - github.com/rabbitmq/amqp091-go
            - github.com/triggerd/triggerd/internal/base/task
            - github.com/triggerd/triggerd/internal/text
        server:
          files: ["**/pkg/server/**/*.go", "!$test"]
          list-mode: lax
          deny:
            - {pkg: github.com/triggerd/triggerd/pkg/boardmongo, desc: the server knows stores by their ports}
            - {pkg: github.com/triggerd/triggerd/pkg/boardmem, desc: the server knows stores by their ports}
            - {pkg: go.mongodb.org, desc: the server knows stores by their ports}
            - {pkg: github.com/triggerd/triggerd/cmd, desc: imports point one way}
        web:
          files: ["**/internal/web/*.go", "**/internal/web/internal/**", "!$test"]
          list-mode: lax
          deny:
            - {pkg: github.com/triggerd/triggerd/pkg/server$, desc: the server has the pages}
            - {pkg: github.com/triggerd/triggerd/pkg/trigger/engine, desc: pages call the API}
        editor:
          files: ["**/internal/web/internal/editor/*.go", "!$test"]
          list-mode: lax
          deny:
            - {pkg: net/http, desc: package web has the handlers}
            - {pkg: html/template, desc: package web has the templates}
        ruletype:
          files: ["**/internal/model/ruletype/*.go", "**/internal/text/exprtext/*.go", "!$test"]
          list-mode: strict
          allow: [$gostd]
        lint:
          files: ["**/internal/rule/{chain,lint}/*.go", "!$test"]
          list-mode: lax
          deny:
            - {pkg: github.com/triggerd/triggerd/pkg/server, desc: the server asks for the warnings}
        words:
          files: ["**/internal/rule/*.go", "**/internal/rule/words/*.go", "!$test"]
          list-mode: strict
          allow:
            - $gostd
            - github.com/triggerd/triggerd/internal/base/cron
            - github.com/triggerd/triggerd/internal/rule/editplan
            - github.com/triggerd/triggerd/internal/rule$
            - github.com/triggerd/triggerd/internal/rule/actionfield
            - github.com/triggerd/triggerd/internal/rule/phrasebook
            - github.com/triggerd/triggerd/internal/model/ruletype
            - github.com/triggerd/triggerd/internal/text
            - github.com/triggerd/triggerd/internal/rule/wording
            - github.com/triggerd/triggerd/pkg/tracker
            - github.com/triggerd/triggerd/pkg/trigger$
            - github.com/triggerd/triggerd/pkg/trigger/match
        api:
          files: ["**/internal/api/*.go", "!$test"]
          list-mode: lax
          deny:
            - {pkg: github.com/triggerd/triggerd/pkg/server$, desc: a command uses the API without a replica}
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
