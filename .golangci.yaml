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
    # tracker <- trigger <- match <- engine <- ops <- server/api <- server <- cmd
    # boardmongo, boardmem and launch import tracker and trigger alone.
    # `$` ends a path: without it a package is allowed with all below it.
    depguard:
      rules:
        tracker:
          files: ["**/pkg/tracker/*.go", "!$test"]
          list-mode: strict
          allow: [$gostd, github.com/google/uuid, golang.org/x/text, github.com/triggerd/triggerd/internal/text/githubaddr]
          deny:
            - {pkg: net/http, desc: the board does no I/O}
            - {pkg: os, desc: the board does no I/O}
        trigger:
          files: ["**/pkg/trigger/*.go", "!$test"]
          list-mode: strict
          allow:
            - $gostd
            - github.com/triggerd/triggerd/internal/text/cron
            - github.com/triggerd/triggerd/internal/text/duration
            - github.com/triggerd/triggerd/internal/text/format1
            - github.com/triggerd/triggerd/internal/text/redact
            - github.com/triggerd/triggerd/internal/base/retry
            - github.com/triggerd/triggerd/pkg/tracker
          deny:
            - {pkg: net, desc: the engine knows no network}
            - {pkg: database/sql, desc: the engine knows no database}
        match:
          files: ["**/pkg/trigger/match/*.go", "!$test"]
          list-mode: strict
          allow:
            - $gostd
            - github.com/triggerd/triggerd/pkg/tracker
            - github.com/triggerd/triggerd/pkg/trigger$
            - github.com/triggerd/triggerd/internal/text/redact
            - cel.dev/cel-go
          deny:
            - {pkg: net, desc: the engine knows no network}
            - {pkg: database/sql, desc: the engine knows no database}
        board:
          files: ["**/pkg/trigger/board/*.go", "**/internal/base/loop/*.go", "**/internal/service/{stream,maintenance}/*.go", "!$test"]
          list-mode: strict
          allow:
            - $gostd
            - github.com/triggerd/triggerd/pkg/tracker
            - github.com/triggerd/triggerd/pkg/trigger$
            - github.com/triggerd/triggerd/pkg/trigger/board
            - github.com/triggerd/triggerd/internal/base/batch
            - github.com/triggerd/triggerd/internal/base/clone
            - github.com/triggerd/triggerd/internal/base/loop
            - github.com/triggerd/triggerd/internal/base/retry
            - github.com/triggerd/triggerd/internal/base/startstop
            - github.com/google/uuid
            - github.com/rs/zerolog
          deny:
            - {pkg: net, desc: the engine knows no network}
        engine:
          files: ["**/pkg/trigger/engine/*.go", "!$test"]
          list-mode: strict
          allow:
            - $gostd
            - github.com/triggerd/triggerd/pkg/tracker
            - github.com/triggerd/triggerd/pkg/trigger$
            - github.com/triggerd/triggerd/pkg/trigger/match
            - github.com/triggerd/triggerd/pkg/trigger/board
            - github.com/triggerd/triggerd/internal/base/batch
            - github.com/triggerd/triggerd/internal/text/format1
            - github.com/triggerd/triggerd/internal/base/loop
            - github.com/triggerd/triggerd/internal/service/maintenance
            - github.com/triggerd/triggerd/internal/service/stream
            - github.com/triggerd/triggerd/internal/base/retry
            - github.com/triggerd/triggerd/internal/base/startstop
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
            - github.com/triggerd/triggerd/pkg/tracker
            - github.com/triggerd/triggerd/pkg/trigger$
            - github.com/triggerd/triggerd/internal/wording
            - github.com/triggerd/triggerd/internal/base/loop
            - github.com/triggerd/triggerd/pkg/trigger/board
            - github.com/triggerd/triggerd/pkg/trigger/match
            - github.com/triggerd/triggerd/pkg/trigger/engine
            - github.com/triggerd/triggerd/internal/base/retry
            - github.com/google/uuid
            - github.com/rs/zerolog
          deny:
            - {pkg: net, desc: the engine knows no network}
            - {pkg: database/sql, desc: the engine knows no database}
        storetest:
          files: ["**/pkg/trigger/storetest/*.go", "!$test"]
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
            - github.com/triggerd/triggerd/internal/compat/legacy/legacystore
            - github.com/triggerd/triggerd/internal/base/batch
            - github.com/triggerd/triggerd/internal/store/bsondoc
            - github.com/triggerd/triggerd/internal/base/clone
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
            - github.com/triggerd/triggerd/internal/compat/legacy/legacystore
            - github.com/triggerd/triggerd/internal/base/batch
            - github.com/triggerd/triggerd/internal/store/bsondoc
            - github.com/triggerd/triggerd/internal/text/redact
            - github.com/triggerd/triggerd/internal/store/storeformat
            - go.mongodb.org/mongo-driver/v2
            - golang.org/x
            - github.com/google/uuid
        launch:
          files: ["**/pkg/launch/*.go", "!$test"]
          list-mode: strict
          allow:
            - $gostd
            - github.com/triggerd/triggerd/pkg/tracker
            - github.com/triggerd/triggerd/pkg/trigger$
            - github.com/triggerd/triggerd/internal/wording
            - github.com/triggerd/triggerd/internal/secret/signature
            - github.com/triggerd/triggerd/internal/provider/githubapi$
            - github.com/rabbitmq/amqp091-go
            - github.com/triggerd/triggerd/internal/text/redact
        server:
          files: ["**/pkg/server/**/*.go", "!$test"]
          list-mode: lax
          deny:
            - {pkg: github.com/triggerd/triggerd/pkg/boardmongo, desc: the server knows stores by their ports}
            - {pkg: github.com/triggerd/triggerd/pkg/boardmem, desc: the server knows stores by their ports}
            - {pkg: go.mongodb.org, desc: the server knows stores by their ports}
            - {pkg: github.com/triggerd/triggerd/cmd, desc: imports point one way}
        web:
          files: ["**/pkg/server/web/*.go", "!$test"]
          list-mode: lax
          deny:
            - {pkg: github.com/triggerd/triggerd/pkg/server$, desc: the server has the pages}
            - {pkg: github.com/triggerd/triggerd/pkg/trigger/engine, desc: pages call the API}
        api:
          files: ["**/pkg/server/api/*.go", "!$test"]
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
      - path: _test\.go|storetest/|internal/testing/enginetest/|internal/testing/servertest/|internal/testing/testdb/|internal/testing/chaos/|internal/testing/story/
        linters: [gosec, noctx, unparam]
      - path: deprecated\.go|internal/compat/legacy/legacystore/
        linters: [revive]
        text: exported # their comments name the replacement
      - path: deprecated(_test)?\.go|internal/compat/legacy/|internal/testing/compat/
        text: SA1019 # they implement and test the deprecated names
      - text: 'SA1019: .*\.Vars is deprecated' # the product still sends them
        linters: [staticcheck]
      - path: internal/testing/servertest/store\.go
        text: exported method # each is one of trigger.Store, which says what it does
      - path: internal/testing/enginetest/
        linters: [tparallel] # the runner calls t.Parallel

formatters:
  enable: [gofumpt, gci]
  settings:
    gci:
      sections: [standard, default, localmodule]
