# Each launch creates a card on the board results, so a lost or repeated launch shows there.
tenants:
  - id: acme
    boards:
      - {name: work, columns: [{id: todo}]}
      - {name: timed, columns: [{id: todo}]}
      - {name: results, columns: [{id: todo}]}
    bots:
      - {name: repaired, kind: pull}
      - {name: broken, kind: pull}
    triggers:
      - name: for
        on: {board: timed}
        if: {columns: [todo]}
        for: 30m
        do: {create: {board: results, title: "for ${card.name}"}}
      - name: idle
        on: {board: timed}
        if: {columns: [todo]}
        idle: 30m
        do: {create: {board: results, title: "idle ${card.name}"}}
      - name: stale
        on: {board: timed}
        if: {columns: [todo]}
        idle: 60d
        do: {create: {board: results, title: "stale ${card.name}"}}
      - name: sweep
        on: {board: work, kinds: [card.edited]}
        when: card.number % 30 == 0
        do: {create: {board: results, title: "sweep ${card.name}"}}
      - name: alert
        on: {kinds: [triggerd.problem_opened, triggerd.problem_cleared]}
        do: {create: {board: results, title: "${event.kind} ${event.problem.id}"}}
