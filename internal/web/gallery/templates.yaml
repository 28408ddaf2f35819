# The templates of the web UI, which `make docs` also writes into docs/automations.md.
# The board, columns, bots and time zone of a file are examples: Template.Fill replaces them.
# `declared` has texts to replace on a declared board.
# Each of `asks` names an example that the user replaces. The web UI also asks for a schedule and its zone.
- name: urgent
  title: Notify Slack
  about: Post a message when a card gets a label, such as `urgent`.
  asks:
    - {kind: label, label: Label, example: urgent}
    - {kind: text, label: The message begins with, example: "Urgent:"}
  file: |
    bots:
      - {name: slack, kind: slack, url: "https://hooks.slack.com/services/${secret}", secret: {env: SLACK_WEBHOOK}}
    triggers:
      - name: urgent
        on: {board: team, kinds: [card.created, card.labeled]}
        if: {labels_all: [urgent]}
        bot: slack
        args: {text: "Urgent: ${card.title} ${card.url}"}
- name: approved
  title: Move on a label
  about: Move a card when it gets a label, such as `approved`.
  asks:
    - {kind: label, label: Label, example: approved}
    - {kind: column, label: Move it to, example: ready}
  file: |
    triggers:
      - name: approved
        on: {board: team}
        if: {labels_all: [approved]}
        when: "!card.finished"
        outsiders: hold
        do: {move: ready}
- name: crashes
  title: Label by a word
  about: Label new cards whose title contains a word, such as “crash”.
  asks:
    - {kind: words, label: Words in the title, example: crash}
    - {kind: label, label: Label to add, example: bug}
  file: |
    triggers:
      - name: crashes
        on: {board: team, kinds: [card.created]}
        when: fold(card.title).contains("crash")
        do: {add_labels: [bug]}
- name: take-turns
  title: Spread among
  about: Assign each new card to one of several people.
  asks:
    - {kind: people, label: People, example: "ana, bo"}
  file: |
    triggers:
      - name: take-turns
        on: {board: team, kinds: [card.created]}
        when: "!has(card.assignees)"
        do: {assign: ["${['ana', 'bo'][card.number * 618 % 1000 * 2 / 1000]}"]}
- name: review
  title: Ask for a review
  about: Assign a reviewer, and ask for the review in a comment.
  asks:
    - {kind: column, label: Column for reviews, example: review}
    - {kind: person, label: Reviewer, example: octocat}
  declared: {"Does ${card.name} have tests and docs?": "Please review ${card.display_name}."}
  file: |
    triggers:
      - name: review
        on: {board: team, to: review}
        do: {assign: [octocat], comment: "Does ${card.name} have tests and docs?"}
- name: needs-info
  title: Close unanswered cards
  about: Close an unassigned card 14 days after it gets `needs info`, unless its author replies, or someone edits or reopens it. While the label remains, a late reply reopens the card.
  asks:
    - {kind: label, label: Label, example: needs info}
    - {kind: idle, label: Days to wait for an answer, example: 14d, says: 14 days}
    - {kind: column, label: Column for unanswered cards, example: dropped}
    - {kind: column, name: reopen, label: Column for reopened cards, example: todo}
  file: |
    triggers:
      - name: needs-info
        on: {board: team, kinds: [card.commented]}
        when: actor.kind == "human" && actor.login == card.author
        do: {remove_labels: [needs info]}
      - name: needs-info-edited
        on: {board: team, kinds: [card.edited]}
        when: "!card.finished"
        do: {remove_labels: [needs info]}
      - name: needs-info-close
        on: {board: team}
        if: {labels_all: [needs info]}
        when: "!has(card.assignees)"
        for: 14d
        do: {move: dropped}
      - name: needs-info-late
        on: {board: team, kinds: [card.commented]}
        if: {labels_all: [needs info], columns: [dropped]}
        when: actor.kind == "human" && actor.login == card.author
        do: {move: todo}
      - name: needs-info-reopened
        on: {board: team, from: dropped}
        if: {labels_all: [needs info]}
        when: "!card.finished"
        do: {remove_labels: [needs info]}
      - name: needs-info-amended
        on: {board: team, kinds: [card.activity]}
        if: {labels_all: [needs info]}
        when: '!card.finished && event.notice.name == "edited comment" && actor.kind == "human" && actor.login == card.author'
        do: {remove_labels: [needs info]}
- name: stale
  title: Close stale cards
  about: Warn after 60 days without activity. Close a week later, unless someone replies.
  asks:
    - {kind: column, label: Column for abandoned cards, example: dropped}
    - {kind: idle, name: warn, label: Days without activity before the warning, example: 60d, says: 60 days}
    - {kind: idle, name: close, label: Days between the warning and closing, example: 7d, says: a week}
    - {kind: label, name: mark, label: Label that marks a stale card, example: stale}
    - {kind: label, label: Label that keeps a card open, example: pinned}
  declared: {"card.open_pull_requests == 0 && !has(card.milestone) && !card.locked": ""}
  file: |
    triggers:
      - name: stale
        on: {board: team}
        if: {labels_none: [stale, pinned]}
        when: card.open_pull_requests == 0 && !has(card.milestone) && !card.locked
        idle: 60d
        do: {add_labels: [stale], comment: Inactive for 60 days. Reply within a week to keep it open.}
      - name: stale-clear
        on: {board: team, kinds: [card.activity]}
        if: {labels_all: [stale]}
        do: {remove_labels: [stale]}
      - name: stale-close
        on: {board: team}
        if: {labels_all: [stale], labels_none: [pinned]}
        when: card.open_pull_requests == 0 && !has(card.milestone) && !card.locked
        idle: 7d
        do: {move: dropped}
- name: label-paths
  title: Label pull requests by path
  about: Keep a label on the pull requests that change certain files.
  asks:
    - {kind: patterns, label: Paths, example: "docs/**"}
    - {kind: label, label: Label, example: docs}
  file: |
    triggers:
      - name: label-paths
        on: {board: team, cards: pull_requests, kinds: [pull_request.pushed]}
        when: card.pull_request.files.exists(f, glob(f, "docs/**"))
        do: {add_labels: [docs]}
      - name: label-paths-clear
        on: {board: team, cards: pull_requests, kinds: [pull_request.pushed]}
        if: {labels_all: [docs]}
        when: '!card.pull_request.files.exists(f, glob(f, "docs/**"))'
        do: {remove_labels: [docs]}
- name: stale-pulls
  title: Close stale pull requests
  about: Warn after 30 days without activity, except on drafts. Close a week later, unless someone pushes or replies.
  asks:
    - {kind: column, label: Column for abandoned pull requests, example: dropped}
    - {kind: idle, name: warn, label: Days without activity before the warning, example: 30d, says: 30 days}
    - {kind: idle, name: close, label: Days between the warning and closing, example: 7d, says: a week}
    - {kind: label, name: mark, label: Label that marks a stale pull request, example: stale}
    - {kind: label, label: Label that keeps a pull request open, example: pinned}
  file: |
    triggers:
      - name: stale-pulls
        on: {board: team, cards: pull_requests}
        if: {labels_none: [stale, pinned]}
        when: "!card.pull_request.draft && !card.locked"
        idle: 30d
        do: {add_labels: [stale], comment: Inactive for 30 days. Push or reply within a week to keep it open.}
      - name: stale-pulls-clear
        on: {board: team, cards: pull_requests, kinds: [card.activity]}
        if: {labels_all: [stale]}
        do: {remove_labels: [stale]}
      - name: stale-pulls-close
        on: {board: team, cards: pull_requests}
        if: {labels_all: [stale], labels_none: [pinned]}
        when: "!card.pull_request.draft && !card.locked"
        idle: 7d
        do: {move: dropped}
- name: lock
  title: Lock old issues
  about: Lock the conversation of a closed issue after 30 days without activity.
  asks:
    - {kind: idle, label: Days without activity, example: 30d, says: 30 days}
  file: |
    triggers:
      - name: lock
        on: {board: team}
        when: card.finished && !card.locked
        idle: 30d
        do: {lock: true, lock_reason: resolved}
- name: due-tomorrow
  title: Remind of due dates
  about: Comment on the day before a card is due.
  asks:
    - {kind: ahead, label: Days before the due date, example: 1d, says: tomorrow}
  declared: {"This is due": "@${card.assignees} This is due"}
  file: |
    triggers:
      - name: due-tomorrow
        on: {board: team, schedule: "0 9 * * *", zone: Europe/Berlin}
        when: card.due == date(event.at + duration("24h"), "%F", "Europe/Berlin")
        do: {comment: This is due tomorrow.}
- name: digest
  title: Send a digest
  about: Each weekday, list the cards that await review in Slack.
  asks:
    - {kind: column, label: Column for reviews, example: review}
  file: |
    bots:
      - {name: slack, kind: slack, url: "https://hooks.slack.com/services/${secret}", secret: {env: SLACK_WEBHOOK}}
    triggers:
      - name: digest
        on: {board: team, schedule: "0 9 * * 1-5", zone: Europe/Berlin}
        if: {columns: [review]}
        digest: true
        bot: slack
- name: weekly
  title: Open a weekly issue
  about: Add recurring work every Monday.
  asks:
    - {kind: text, label: Title, example: Update dependencies}
  file: |
    triggers:
      - name: weekly
        on: {schedule: "0 9 * * 1", zone: Europe/Berlin}
        do:
          create: {board: team, issue: true, title: 'Update dependencies, week ${date(event.at, "%V", "Europe/Berlin")}'}
- name: deploy
  title: Call a webhook
  about: Send a signed request when a card is finished.
  asks:
    - {kind: column, label: Column for finished cards, example: done}
  file: |
    bots:
      - {name: deploy, url: "https://ci.example.com/deploy", secret: {env: DEPLOY_SECRET}}
    triggers:
      - name: deploy
        on: {board: team, to: done}
        bot: deploy
- name: notify
  title: Report what needs attention
  about: Tell Slack once about each problem, question and held launch.
  file: |
    bots:
      - {name: slack, kind: slack, url: "https://hooks.slack.com/services/${secret}", secret: {env: SLACK_WEBHOOK}}
    triggers:
      - name: tell-ops
        on: {kinds: [triggerd.problem_opened, triggerd.problem_cleared]}
        bot: slack
      - name: tell-us
        on: {kinds: [run.needs_input, effect.held]}
        bot: slack
