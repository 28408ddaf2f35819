# yaml-language-server: $schema=../triggers.schema.json
# Launches an HTTP bot when a GitHub issue gets the label ship-it. Secrets come from the
# environment. docs/reference/triggers-yaml.md describes every field.
tenants:
  - id: acme
    boards:
      - {name: issues, columns: [{id: open}, {id: done, terminal: true}]}
    bots:
      - {name: implementer, url: "http://127.0.0.1:9000/launch", secret: {env: IMPLEMENTER_SECRET}}
    connections:
      - {name: github, provider: github, board: issues, columns: {open: open, closed: done}, secret: {env: GITHUB_WEBHOOK_SECRET}}
    triggers:
      - {name: fix-bugs-once, on: {board: issues}, if: {columns: [open], labels_all: [ship-it]}, bot: implementer, consume: [ship-it]}
