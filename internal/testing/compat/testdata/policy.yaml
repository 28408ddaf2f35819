policy: housekeeping
tenants:
  - id: acme
    boards:
      - {name: hello, columns: [{id: todo}, {id: done, terminal: true}]}
      - {name: results, columns: [{id: todo}]}
    connections:
      - name: github
        provider: github
        server: http://github.example
        repositories: [octo/hello]
        import_closed: true
        board: hello
        columns: {open: todo, closed: done}
        secret: {env: GITHUB_SECRET}
        token: {env: GITHUB_TOKEN}
    triggers:
      - name: lock
        on: {board: hello, schedule: "0 0 29 2 *"}
        when: card.finished && !card.locked
        do: {lock: true}
      # The others create a card on the board results.
      - name: sweep
        on: {board: hello, schedule: "0 0 29 2 *"}
        when: card.finished || card.title in ["Local", "Open"]
        do: {create: {board: results, title: "sweep ${card.title}"}}
      - name: timer
        on: {board: hello}
        if: {labels_all: [watched]}
        for: 30d
        do: {create: {board: results, title: "timer ${card.title}"}}
      - name: original
        on: {board: hello, kinds: [card.labeled]}
        do: {create: {board: results, title: "labeled ${card.title}"}}
      - name: separate
        on: {board: hello, kinds: [card.assigned]}
        do: {create: {board: results, title: "assigned ${card.title}"}}
