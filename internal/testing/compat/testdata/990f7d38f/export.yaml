# yaml-language-server: $schema=http://localhost:8080/triggers.schema.json
# The tenant acme of triggerd. When this file is applied, secrets are read only for bots and hooks that don't
# exist yet; stored ones are kept.
tenants:
  - id: acme
    name: Acme
    launches_per_day: 1000
    boards:
      - name: app
        columns: [{id: open}, {id: done, terminal: true}]
      - name: issues
        columns: [{id: open}, {id: ready}, {id: done, terminal: true}]
      - name: plan
        columns: [{id: next}, {id: done, terminal: true}]
      - name: work
        columns: [{id: todo}, {id: doing}, {id: review}, {id: done, terminal: true}]
    bots:
      - name: agent
        url: http://127.0.0.1:41737/agent
        reports: true
        silent_after: 2h
        stop_url: http://127.0.0.1:41737/stop
        max_duration: 6h
        may:
          - read
          - move
          - comment
        secret: {env: ACME_BOT_AGENT_SECRET, initial: true}
      - name: away
        url: http://127.0.0.1:41737/away
        secret: {env: ACME_BOT_AWAY_SECRET, initial: true}
      - name: broker
        url: http://127.0.0.1:41737/broker
        secret: {env: ACME_BOT_BROKER_SECRET, initial: true}
      - name: down
        url: http://127.0.0.1:41737/down
        secret: {env: ACME_BOT_DOWN_SECRET, initial: true}
      - name: good
        url: http://127.0.0.1:41737/good
        secret: {env: ACME_BOT_GOOD_SECRET, initial: true}
      - name: metered
        kind: pull
        daily_budget:
          cost: 1
          currency: EUR
          tokens: 1000000
      - name: paused
        url: http://127.0.0.1:41737/paused
        secret: {env: ACME_BOT_PAUSED_SECRET, initial: true}
      - name: pull
        kind: pull
      - name: refuses
        url: http://127.0.0.1:41737/refuses
        secret: {env: ACME_BOT_REFUSES_SECRET, initial: true}
      - name: unattended
        kind: pull
        silent_after: 2h
      - name: unsafe
        url: http://127.0.0.1:41737/unsafe
        replay: unsafe
        secret: {env: ACME_BOT_UNSAFE_SECRET, initial: true}
    hooks:
      - name: app
        provider: github
        board: app
        columns: {open: open, closed: done}
        repositories:
          - octo/app
        comments: true
        server: http://127.0.0.1:37473
        writes:
          comments: "off"
        link_pull_requests: true
        review_bots:
          - critic[bot]
        ignore_checks:
          - codecov/*
        secret: {env: ACME_HOOK_APP_SECRET, initial: true}
        token: {env: ACME_HOOK_APP_TOKEN, initial: true}
      - name: ci
        provider: webhook
        auth: hmac
        auth_header: X-Signature
        event:
          each: data.builds
          kind: build.failed
        secret: {env: ACME_HOOK_CI_SECRET, initial: true}
      - name: github
        provider: github
        board: issues
        columns: {open: open, closed: done}
        comments: true
        commands: true
        payload: true
        server: http://127.0.0.1:41737
        link_pull_requests: true
        secret: {env: ACME_HOOK_GITHUB_SECRET, initial: true}
    subscriptions:
      - name: action
        on: {board: work}
        if: {labels_all: [action]}
        do:
          move: doing
          comment: 'Seen: ${card.title}'
      - name: answered
        on: {board: work}
        if: {labels_all: [answered]}
        bot: agent
      - name: approval
        on: {board: work}
        if: {labels_all: [approval]}
        bot: good
        approve: true
      - name: approved
        on: {board: issues}
        if: {labels_all: [approved]}
        bot: good
        outsiders: hold
      - name: blocked
        on: {board: work}
        if: {labels_all: [blocked]}
        bot: good
        wait_for_blockers: true
      - name: budget
        on: {board: work}
        if: {labels_all: [budget]}
        bot: metered
      - name: build
        on: {kinds: [build.failed]}
        do:
          create:
            board: work
            column: todo
            title: A build failed
      - name: command
        on: {board: work, command: fix}
        bot: good
      - name: deferred
        on: {board: work}
        if: {labels_all: [deferred]}
        bot: agent
      - name: discarded
        on: {board: work}
        if: {labels_all: [discarded]}
        bot: refuses
      - name: done
        on: {board: work}
        if: {labels_all: [done]}
        bot: good
        args:
          task: Do ${card.title}
      - name: failed
        on: {board: work}
        if: {labels_all: [failed]}
        bot: refuses
      - name: held
        on: {board: work}
        if: {labels_all: [held]}
        bot: good
      - name: later
        on: {board: work}
        if: {labels_all: [later]}
        bot: good
        for: 3d
      - name: logged
        on: {board: work}
        if: {labels_all: [logged]}
        bot: metered
      - name: ordered
        on: {board: work}
        if: {labels_all: [ordered]}
        bot: broker
        order: trigger
      - name: outsider
        on: {board: issues}
        if: {labels_all: [bug]}
        bot: good
        outsiders: hold
      - name: paid
        on: {kinds: [order.paid]}
        do:
          add_labels:
            - paid
      - name: paused
        on: {board: work}
        if: {labels_all: [paused]}
        bot: paused
      - name: permission
        on: {board: work}
        if: {labels_all: [permission]}
        bot: unattended
      - name: promoted
        on: {board: work}
        if: {labels_all: [promoted]}
        bot: good
        mode: promote
      - name: pull
        on: {board: work}
        if: {labels_all: [pull]}
        bot: pull
        args:
          repository: octo/hello
      - name: question
        on: {board: work}
        if: {labels_all: [question]}
        bot: agent
      - name: reconcile
        on: {board: work}
        if: {labels_all: [reconcile]}
        bot: unsafe
      - name: retry
        on: {board: work}
        if: {labels_all: [retry]}
        bot: down
      - name: round
        on: {kinds: [pull_request.changes_requested], board: issues}
        bot: good
        approve: true
        rounds: 3
      - name: running
        on: {board: work}
        if: {labels_all: [running]}
        bot: agent
        then:
          started:
            move: doing
          succeeded:
            move: review
            comment: Ready for review
      - name: spent
        on: {board: work}
        if: {labels_all: [spent]}
        bot: away
        consume: [spent]
      - name: threads
        on: {kinds: [pull_request.changes_requested], board: app}
        bot: good
        approve: true
        rounds: 3
      - name: timer
        on: {board: work}
        if: {labels_all: [timer]}
        bot: good
        for: 55s
      - name: unread
        on: {board: work}
        if: {labels_all: [unread]}
        do:
          add_labels:
            - seen
      - name: yearly
        on: {schedule: 0 9 29 2 *, zone: Europe/Berlin}
        bot: good
    projections:
      - name: mirror
        from: work
        to: plan
        columns: {doing: next, done: done}
