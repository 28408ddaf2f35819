tenants:
  - id: acme
    boards:
      - {name: hello, columns: [{id: todo}, {id: done, terminal: true}]}
    connections:
      - name: github
        provider: github
        server: http://github.example
        repositories: [octo/hello]
        pull_requests: true
        comments: true
        board: hello
        columns: {open: todo, closed: done}
        secret: {env: GITHUB_SECRET}
        token: {env: GITHUB_TOKEN}
    triggers:
      - name: close
        on: {board: hello, cards: issues}
        if: {labels_all: [stale]}
        for: 2s
        outsiders: allow
        do: {move: done}
      # The others run for all cards.
      - name: warn
        on: {board: hello, cards: issues, kinds: [card.unassigned]}
        outsiders: allow
        do: {add_labels: [stale]}
      - name: lock
        on: {board: hello, cards: pull_requests, kinds: [card.unassigned]}
        outsiders: allow
        do: {lock: true}
      - name: unlock
        on: {board: hello, cards: pull_requests, kinds: [card.unassigned]}
        when: card.locked
        outsiders: allow
        do: {lock: false}
