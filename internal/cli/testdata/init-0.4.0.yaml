# From an issue to a merged pull request, on the board hello.
# After a change, run: triggerd apply -f triggers.yaml
# The board's columns follow the tracker, and the server keeps the connection's token, so neither is here.

bots:
  # It runs on your machine: triggerd bots run --bot agent --agent claude --pull-request
  - name: agent
    kind: pull
    retry_runs: 2             # a run that fails, for example with its runner, is started again

triggers:
  # A card that enters this column starts the agent. Moving it back stops the agent.
  - name: start
    on: {board: hello, to: ready}
    bot: agent
    wait_for_blockers: true   # the issues that block it are finished first
    outsiders: hold           # an outsider's text waits for a maintainer's approval
    then:
      started: {move: in-progress}
      succeeded: {move: review, remove_labels: [agent-failed]}
      failed: {move: backlog, add_labels: [agent-failed]}

  # A comment such as "/fix use the cache", on the issue or its pull request, starts another round.
  - name: fix
    on: {board: hello, command: fix}
    bot: agent
    max_per_card: 20          # launches in 24 hours
    outsiders: hold
    then:
      started: {move: in-progress}
      succeeded: {move: review, remove_labels: [agent-failed]}
      failed: {move: review, add_labels: [agent-failed]}

  # So do requested changes, failed checks and a conflict.
  - name: revise
    on:
      board: hello
      kinds: [pull_request.changes_requested, pull_request.checks_failed, pull_request.conflicted]
    if: {columns: [in-progress, review]}
    rounds: 3                 # in a row; then it waits for a person
    bot: agent
    max_per_card: 20          # launches in 24 hours
    outsiders: hold
    then:
      started: {move: in-progress}
      succeeded: {move: review, remove_labels: [agent-failed]}
      failed: {move: review, add_labels: [agent-failed]}

  # Merging the card's last open pull request finishes it.
  - name: finish
    on: {board: hello, kinds: [pull_request.merged]}
    when: card.open_pull_requests == 0
    do: {move: done}

  # Closing it without a merge returns the card.
  - name: back
    on: {board: hello, kinds: [pull_request.closed]}
    if: {columns: [in-progress, review]}
    when: card.open_pull_requests == 0
    do: {move: backlog}
