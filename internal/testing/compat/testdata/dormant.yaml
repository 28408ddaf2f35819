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
        pull_requests: true
        comments: true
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
      - name: state
        on: {board: hello}
        when: card.finished
        do: {create: {board: results, title: "state ${card.title}"}}
      - name: timer
        on: {board: hello}
        when: card.finished
        for: 1s
        do: {create: {board: results, title: "timer ${card.title}"}}
      - name: sweep
        on: {board: hello, schedule: "0 0 29 2 *"}
        when: card.finished
        do: {create: {board: results, title: "sweep ${card.title}"}}
      - name: change
        on: {board: hello, kinds: [card.created, card.edited, card.labeled, card.moved, card.deleted]}
        do: {create: {board: results, title: "${event.kind} ${card.title}"}}
      - name: bot
        on: {board: hello, kinds: [card.labeled], actors: ["helper[bot]"]}
        do: {create: {board: results, title: "bot ${card.title}"}}
