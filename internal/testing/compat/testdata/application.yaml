tenants:
  - id: acme
    boards:
      - {name: work, columns: [{id: todo}, {id: ready}, {id: done, terminal: true}]}
    bots:
      - {name: app, url: "http://application.example/feed", secret: {env: APP_SECRET}}
      - {name: limited, url: "http://application.example/limited", secret: {env: APP_SECRET}, for_members: true, rate: 1/h}
    triggers:
      - {name: sync, feed: true, bot: app}
      - {name: notify, on: {board: work, to: ready}, bot: limited}
      - {name: timer, on: {board: work}, if: {labels_all: [watched]}, for: 30d, do: {comment: Overdue.}}
