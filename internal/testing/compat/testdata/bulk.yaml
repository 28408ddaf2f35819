tenants:
  - id: acme
    boards:
      - {name: hello, columns: [{id: todo}, {id: done, terminal: true}]}
      - {name: work, columns: [{id: todo}, {id: wrong}]}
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
      # These two run for all cards. The second is undone.
      - name: stale
        on: {board: hello, kinds: [card.edited]}
        when: "!card.external.pull_request"
        do: {add_labels: [stale]}
      - name: mistake
        on: {board: work, kinds: [card.edited]}
        do: {move: wrong}
      # The others create a card on the board results, so a lost, repeated or wrong launch shows there.
      - name: returned
        on: {board: work, from: wrong, to: todo}
        do: {create: {board: results, title: "returned ${card.name}"}}
      - name: pull
        on: {board: hello, kinds: [card.created, card.edited, card.labeled, card.unlabeled, card.moved]}
        when: card.external.pull_request
        do: {create: {board: results, title: "${event.kind} ${card.title}"}}
      - name: unreviewed
        on: {board: hello}
        if: {labels_all: [ready]}
        idle: 60d
        do: {create: {board: results, title: "unreviewed ${card.title}"}}
