# Written by `make docs` from the operations of internal/api.
components:
  schemas:
    AMQPSpec:
      additionalProperties: false
      properties:
        exchange:
          description: the exchange; without one, the message goes to the queue that routing_key names
          maxLength: 255
          type: string
        routing_key:
          description: the routing key
          maxLength: 255
          type: string
      type: object
    Account:
      additionalProperties: false
      properties:
        chooses_column:
          type: boolean
        hook_id:
          type: string
        login:
          type: string
        presumed:
          type: string
        repo:
          type: string
      type: object
    ActionEntry:
      additionalProperties: false
      properties:
        id:
          type: string
        outcome:
          type: string
        short:
          description: the result in a few words
          type: string
        state:
          type: string
        then:
          description: its key in then, such as succeeded
          type: string
      required:
        - id
        - then
        - state
        - short
      type: object
    ActionRef:
      additionalProperties: false
      properties:
        effect:
          type: string
        launch:
          type: string
        since:
          description: the beginning of the undo's period
          format: date-time
          type: string
        then:
          type: string
        undoes:
          description: the trigger whose changes an undo reverted. launch is then undo
          type: string
      required:
        - effect
      type: object
    Actor:
      additionalProperties: false
      properties:
        id:
          type: string
        kind:
          type: string
        name:
          type: string
        via:
          type: string
      required:
        - kind
        - id
      type: object
    AnswerBody:
      additionalProperties: false
      properties:
        question:
          description: "the question that you have read: run.detail, or else run.text; the answer is rejected if the run has asked another one since"
          format: multiline
          maxLength: 32768
          type: string
        text:
          format: multiline
          maxLength: 4096
          minLength: 1
          type: string
      required:
        - text
      type: object
    Answered:
      additionalProperties: false
      properties:
        effect:
          $ref: "#/components/schemas/Effect"
          description: the launch; it is pending if the answer starts a new run
        id:
          description: the id of the reply, and of its comment
          type: string
      required:
        - id
        - effect
      type: object
    AppBody:
      additionalProperties: false
      properties:
        code:
          description: the code, which is valid for an hour
          maxLength: 255
          minLength: 1
          type: string
        follow:
          description: as in connect-github
          items:
            maxLength: 1000
            type: string
          maxItems: 1000
          minItems: 1
          type: array
      required:
        - code
        - follow
      type: object
    ApplyBody:
      additionalProperties: false
      properties:
        adopt:
          description: take the triggers that the file lists from other policies. The file must have a policy
          type: boolean
        dry_run:
          description: check the file and list what would change, but change nothing
          type: boolean
        file:
          description: the contents of a triggers.yaml
          format: multiline
          maxLength: 1048576
          type: string
        prune:
          description: delete the triggers that the file has dropped, instead of disabling them. The file must have a policy
          type: boolean
        secrets:
          description: the secrets that the file refers to
          items:
            $ref: "#/components/schemas/ApplySecret"
          maxItems: 20000
          type: array
        unmanaged:
          description: nobody keeps the text as a file, so don't record that a file manages its triggers
          type: boolean
      required:
        - file
      type: object
    ApplySecret:
      additionalProperties: false
      properties:
        env:
          description: the environment variable that the file names
          maxLength: 4096
          type: string
        file:
          description: or the path that the file names, written the same way
          maxLength: 4096
          type: string
        text:
          description: the secret, without trailing line breaks; no response contains it
          format: multiline
          maxLength: 4096
          type: string
      required:
        - text
      type: object
    Assignee:
      additionalProperties: false
      properties:
        name:
          type: string
        on_tracker:
          description: a connected tracker knows the person by this name
          type: boolean
      required:
        - name
      type: object
    Attachment:
      additionalProperties: false
      properties:
        comment_id:
          type: string
        name:
          type: string
        url:
          type: string
      required:
        - name
        - url
      type: object
    AttemptError:
      additionalProperties: false
      properties:
        at:
          format: date-time
          type: string
        attempt:
          format: int64
          type: integer
        evaluation:
          type: string
        host:
          type: string
        member_message:
          type: string
        message:
          type: string
        said:
          type: string
        status:
          format: int64
          type: integer
        subscription:
          type: string
        took_ms:
          format: int64
          type: integer
      required:
        - at
        - attempt
        - message
      type: object
    AuditChange:
      additionalProperties: false
      properties:
        after:
          description: absent if the call deleted the object
        before:
          description: the object as the API showed it; absent if the call created it
        id:
          type: string
        kind:
          type: string
        name:
          description: what people call the object; for a bulk decision, its action and progress
          type: string
      required:
        - kind
        - id
      type: object
    AuditEntry:
      additionalProperties: false
      properties:
        address:
          type: string
        at:
          format: date-time
          type: string
        changes:
          items:
            $ref: "#/components/schemas/AuditChange"
          type: array
        ended_at:
          format: date-time
          type: string
        id:
          type: string
        method:
          type: string
        object:
          $ref: "#/components/schemas/AuditObject"
          description: what the call was about, if it has no changes
        operation:
          description: the operation's id in this document
          type: string
        outcome:
          description: "begun: the call is still running, or its replica died; it may have changed something"
          enum:
            - begun
            - done
            - refused
            - failed
          type: string
        path:
          type: string
        role:
          type: string
        status:
          format: int64
          type: integer
        tenant_id:
          type: string
        token_id:
          description: absent if a command worked on the database directly
          type: string
        token_name:
          type: string
        truncated:
          description: the path, the list of changes, or their before and after were too long and are incomplete
          type: boolean
      required:
        - id
        - at
        - token_name
        - role
        - operation
        - method
        - path
        - outcome
        - changes
      type: object
    AuditObject:
      additionalProperties: false
      properties:
        kind:
          type: string
        name:
          description: absent if the call was to create the object, and its body was invalid
          type: string
      required:
        - kind
      type: object
    Backlog:
      additionalProperties: false
      properties:
        at_once:
          description: how many launches can be in progress together
          format: int64
          type: integer
        bot:
          type: string
        by_member:
          description: the bot belongs to the members
          type: boolean
        each_ms:
          description: "how long a launch and its run take: the mean of the latest 25"
          format: int64
          type: integer
        outage_id:
          description: "in the report of all tenants: the id of the cause in outages that blocks the queue"
          type: string
        queued:
          $ref: "#/components/schemas/Count"
          description: the launches that are pending, or wait for an earlier launch
        rate:
          description: the limit on how often they start
          type: string
        seconds_left:
          description: an estimate that ignores new launches; absent if there is none
          format: int64
          type: integer
        stopped:
          description: why the queue has no expected end
          type: string
        tenant:
          type: string
      required:
        - tenant
        - bot
        - queued
      type: object
    BaseWait:
      additionalProperties: false
      properties:
        card_id:
          maxLength: 255
          minLength: 1
          type: string
        red_base:
          description: the commit that the deferral has named
          maxLength: 64
          minLength: 1
          type: string
      required:
        - card_id
        - red_base
      type: object
    Blocker:
      additionalProperties: false
      properties:
        finished:
          description: it is in a terminal column, and no longer blocks
          type: boolean
        id:
          type: string
        local:
          description: it was set here; otherwise only the external tracker lists it
          type: boolean
        name:
          type: string
        title:
          type: string
      required:
        - id
        - name
        - title
        - finished
        - local
      type: object
    Board:
      additionalProperties: false
      properties:
        columns:
          description: left to right; at least one, unless an application has declared the board
          items:
            $ref: "#/components/schemas/Column"
          maxItems: 100
          type: array
        name:
          description: "the identity: unique among the tenant's resources of its kind, and it never changes"
          maxLength: 1000
          pattern: ^[A-Za-z0-9_-]{1,64}$
          type: string
        status:
          $ref: "#/components/schemas/BoardStatus"
          readOnly: true
        title:
          description: what pages and messages call the board instead of its name; it can be changed at any time
          maxLength: 100
          type: string
      required:
        - status
        - name
        - columns
      type: object
    BoardCard:
      additionalProperties: false
      properties:
        assignees:
          items:
            type: string
          type: array
        blocked_by:
          description: the ids of the cards that block it, set here or on the external tracker
          items:
            type: string
          type: array
        board:
          type: string
        bot:
          type: string
        bot_args:
          additionalProperties:
            type: string
          type: object
        column:
          type: string
        comments:
          description: the number of comments
          format: int64
          type: integer
        created_at:
          format: date-time
          type: string
        display_name:
          description: what people call a keyed card in its application, such as NW-103
          type: string
        due:
          description: the due date, such as 2027-03-31
          type: string
        external:
          $ref: "#/components/schemas/External"
        id:
          type: string
        key:
          description: the application's id of a keyed card; key:T-17 names that card
          type: string
        labels:
          items:
            type: string
          type: array
        lacks:
          $ref: "#/components/schemas/Lacking"
          description: "instead of a run: the column's trigger that would fire if the card had the right labels"
        links:
          description: short strings that name something elsewhere, such as a pull request's URL
          items:
            type: string
          type: array
        lock_reason:
          description: why it is locked, if that is known
          type: string
        locked:
          description: the conversation is locked, on the tracker or by an action
          type: boolean
        milestone:
          description: the issue's milestone; read-only
          type: string
        mirror_of:
          $ref: "#/components/schemas/Mirror"
        name:
          description: octo/hello#12 for the card of an issue; otherwise the board and a number, such as work-7
          type: string
        opened_at:
          description: when the card's issue was created. In expressions, this is card.created_at
          format: date-time
          type: string
        position:
          description: a column is sorted by position, compared as strings, then by id
          type: string
        priority:
          description: the issue's priority; read-only
          type: string
        pull_request:
          $ref: "#/components/schemas/PullFields"
          description: set if the card is a pull request; read-only
        pull_request_states:
          additionalProperties:
            type: string
          description: open, closed or merged, for each link whose pull request a hook has reported
          type: object
        rev:
          format: int64
          type: integer
        run:
          $ref: "#/components/schemas/Effect"
          description: the card's launch in progress, or else its latest
        run_url:
          description: the latest link that a run of the card has reported, such as a pull request
          type: string
        title:
          type: string
        type:
          description: the issue's type; read-only
          type: string
        updated_at:
          format: date-time
          type: string
        url:
          description: a keyed card's own address in its application, which overrides the board's card_url
          type: string
        version:
          description: the version of the application's latest change
          format: int64
          type: integer
      required:
        - id
        - name
        - rev
        - board
        - column
        - title
        - labels
        - assignees
        - comments
        - created_at
        - updated_at
      type: object
    BoardChange:
      additionalProperties: false
      properties:
        board:
          description: "the application's id of the board: up to 64 letters, digits, underscores and hyphens"
          oneOf:
            - type: string
            - type: integer
        card_url:
          description: the http or https address of a card in the application, with {key} or ${card.key}
          maxLength: 1000
          type: string
        columns:
          description: left to right. A column that is left out is retired
          items:
            $ref: "#/components/schemas/DeclaredColumn"
          maxItems: 100
          type: array
        delete:
          description: retires the board, until a higher version brings it back
          type: boolean
        labels:
          description: the labels that rules may use. An empty list allows none. Without the list, rules may use any label
          items:
            $ref: "#/components/schemas/DeclaredLabel"
          maxItems: 1000
          type: array
        one_assignee:
          description: a card has at most one assignee, so assigning a person replaces the former one
          type: boolean
        people:
          description: the people whom rules may use. An empty list allows nobody. Without the list, rules may use anybody
          items:
            $ref: "#/components/schemas/DeclaredPerson"
          maxItems: 5000
          type: array
        time_zone:
          description: the IANA zone of the board's dates, such as Asia/Tokyo. A new trigger without a zone takes it. An unknown zone is ignored, with a warning
          maxLength: 1000
          type: string
        title:
          description: what people call the board
          maxLength: 8388608
          oneOf:
            - type: string
            - type: integer
          x-replaces-invalid-characters: true
        version:
          description: the highest version wins; gaps are fine
          format: int64
          type: integer
      required:
        - board
        - version
      type: object
    BoardChangeResult:
      additionalProperties: false
      properties:
        board:
          type: string
        duplicate:
          description: the board already had this version or a higher one, so nothing has changed
          type: boolean
        version:
          description: the change's version
          format: int64
          type: integer
        warnings:
          description: what triggerd has ignored of the board's latest change
          items:
            $ref: "#/components/schemas/Warning"
          type: array
      required:
        - board
        - version
        - duplicate
      type: object
    BoardColumn:
      additionalProperties: false
      properties:
        cards:
          description: "by position. If there are too many: the latest of a terminal column, the first of others, and those that run or need a person"
          items:
            $ref: "#/components/schemas/BoardCard"
          type: array
        count:
          description: how many cards it has, capped at 10000
          format: int64
          type: integer
        id:
          description: cards, triggers and hooks refer to it; it never changes
          pattern: ^[a-z0-9][a-z0-9-]{0,62}$
          type: string
        name:
          description: the display name; by default the id
          maxLength: 63
          type: string
        retired:
          description: the application has removed the column, which still has cards
          type: boolean
        terminal:
          description: cards in this column are finished
          type: boolean
        triggers:
          description: the triggers that name the column
          items:
            type: string
          type: array
      required:
        - count
        - cards
        - triggers
        - id
      type: object
    BoardLabel:
      additionalProperties: false
      properties:
        group:
          description: adding the label removes the other labels of this group, such as Priority
          type: string
        id:
          description: the label's id in card changes, triggers and the feed
          oneOf:
            - type: string
            - type: integer
        name:
          description: the display name
          type: string
        terminal:
          description: cards with this label are finished
          type: boolean
      required:
        - id
      type: object
    BoardPerson:
      additionalProperties: false
      properties:
        id:
          description: the person's id in card changes, triggers and the feed
          oneOf:
            - type: string
            - type: integer
        name:
          description: the display name
          type: string
      required:
        - id
      type: object
    BoardRequest:
      additionalProperties: false
      properties:
        columns:
          description: left to right; at least one, unless an application has declared the board
          items:
            $ref: "#/components/schemas/Column"
          maxItems: 100
          type: array
        name:
          description: "the identity: unique among the tenant's resources of its kind, and it never changes"
          maxLength: 1000
          pattern: ^[A-Za-z0-9_-]{1,64}$
          type: string
        status:
          $ref: "#/components/schemas/BoardStatus"
          readOnly: true
        title:
          description: what pages and messages call the board instead of its name; it can be changed at any time
          maxLength: 100
          type: string
      required:
        - name
        - columns
      type: object
    BoardStatus:
      additionalProperties: false
      properties:
        card_url:
          description: the address of a card in the application
          maxLength: 1000
          type: string
        dangling:
          description: "only in the response to a change: references that the change broke"
          items:
            $ref: "#/components/schemas/Dangling"
          maxItems: 1000
          type: array
        declared:
          description: an application owns the board, so only board changes edit or delete it
          type: boolean
        one_assignee:
          description: a card has at most one assignee
          type: boolean
        retired:
          description: the application has deleted the board. Lists omit it
          type: boolean
        retired_columns:
          description: the columns that the application has removed, and that still have cards; omitted in lists
          items:
            $ref: "#/components/schemas/Column"
          maxItems: 1000
          type: array
        revision:
          format: int64
          type: integer
        terminal_labels:
          description: the ids of the labels that finish a card
          items:
            maxLength: 1000
            type: string
          maxItems: 1000
          type: array
        time_zone:
          description: the zone that a new trigger without a zone takes
          maxLength: 1000
          type: string
        title:
          description: what people call the declared board
          maxLength: 1000
          type: string
        updated_at:
          format: date-time
          maxLength: 1000
          type: string
        version:
          description: the version of the latest board change
          format: int64
          type: integer
        warnings:
          description: what triggerd has ignored of the latest board change
          items:
            $ref: "#/components/schemas/Warning"
          maxItems: 1000
          type: array
      required:
        - revision
        - updated_at
      type: object
    BoardSums:
      additionalProperties: false
      properties:
        asks:
          description: runs that need input, and launches that need approval or are unconfirmed
          format: int64
          type: integer
        failed:
          description: launches and runs that failed
          format: int64
          type: integer
        running:
          format: int64
          type: integer
      required:
        - running
        - asks
        - failed
      type: object
    BoardTrigger:
      additionalProperties: false
      properties:
        approve:
          description: require approval before each launch
          type: boolean
        args:
          additionalProperties:
            type: string
          description: string arguments that are sent to the bot
          maxProperties: 50
          type: object
        bot:
          description: the bot to launch, or to record on the card. Required without do; responses always have it
          type: string
        compact:
          description: "with feed: a launch has only its ids, the event's kind and actor, state and comment, and never the card's description"
          type: boolean
        consume:
          description: "one-shot labels: a launch removes them from the card"
          items:
            maxLength: 255
            type: string
          maxItems: 100
          type: array
        digest:
          description: "with a schedule and a board: send one launch that lists the matching cards, instead of one for each card"
          type: boolean
        disabled:
          description: a trigger fires only for events that happen while it is enabled
          type: boolean
        do:
          $ref: "#/components/schemas/CardAction"
          description: an action to apply instead of launching a bot
        everywhere:
          description: it names no column that cards enter
          type: boolean
        feed:
          description: launch the bot with the card's state after every change of a keyed card. A tenant has at most one feed, without conditions or limits
          type: boolean
        for:
          description: fire once when the conditions have held this long without a break, such as 90m or 3d
          maxLength: 63
          type: string
        idle:
          description: "like for, but a change or comment by a person or a run postpones it. With a schedule: only cards without activity for this long"
          maxLength: 63
          type: string
        if:
          $ref: "#/components/schemas/Conditions"
          description: conditions on the card's state
        max_per_card:
          description: the maximum number of launches for one card within 24 hours; further ones are held for approval. 0 means no limit. By default 5 for work, none for Slack, and otherwise 100
          format: int64
          maximum: 1000
          minimum: 0
          type: integer
        max_per_minute:
          description: the trigger is paused if it matches more often within a minute; 0 means no limit. By default 100 for work and for actions on a tracker's cards. Any other trigger is paused beyond 10,000 matches within an hour
          format: int64
          maximum: 10000
          minimum: 0
          type: integer
        missed:
          description: "what to do about missed scheduled times. once: launch the latest one late; skip: launch none"
          enum:
            - once
            - skip
          type: string
        mode:
          description: "direct: launch the bot; promote: record the bot on the card"
          enum:
            - direct
            - promote
          type: string
        name:
          description: "the identity: unique among the tenant's resources of its kind, and it never changes"
          pattern: ^[a-z0-9][a-z0-9-]{0,62}$
          type: string
        "on":
          $ref: "#/components/schemas/EventFilter"
          description: the events that can fire it
        on_hold:
          description: its launches wait because it or its bot is paused
          type: boolean
        on_leave:
          description: "what happens if the card is taken back. keep: nothing; cancel: an unsent launch ends; stop: a run is stopped, too. By default stop with then, and otherwise keep"
          enum:
            - keep
            - cancel
            - stop
          type: string
        order:
          description: "send launches in the order of their events, each after the one before was accepted. card: those of each card; trigger: all"
          enum:
            - card
            - trigger
          type: string
        outsiders:
          description: what an event does if its actor lacks triage access on the tracker. hold and ignore also hold a launch while the card has such a person's text without an approval. By default hold for a bot, which ignores their comments; allow for an action or Slack; and ignore for a command, or an action that looks for one in a comment or copies its text
          enum:
            - hold
            - allow
            - ignore
          type: string
        overlap:
          description: "what to do if an earlier launch is still in progress at a scheduled time. skip: launch nothing; queue: the launch waits"
          enum:
            - skip
            - queue
          type: string
        rank:
          description: if several triggers consume the same one-shot label, the lowest rank gets it. The actions of one event apply by rank, lowest first, and then by name
          format: int64
          maximum: 2147483647
          minimum: -2147483648
          type: integer
        rounds:
          description: react to checks, conflicts and other triggers' runs that it has caused. After this many launches for a card without a person's comment, review or release, the next is held. Events that pile up during a run give one further round
          format: int64
          maximum: 100
          minimum: 0
          type: integer
        then:
          $ref: "#/components/schemas/Then"
          description: actions to apply when the bot's run starts, asks or ends
        title:
          description: what pages and messages call the trigger instead of its name; it can be changed at any time
          maxLength: 100
          type: string
        to_column:
          description: "with promote: the column that the card moves to; by default it stays"
          type: string
        vars:
          additionalProperties:
            type: string
          deprecated: true
          description: like args, which new triggers use, but sent in the launch's field vars
          maxProperties: 50
          type: object
        wait_for_blockers:
          description: the launch waits until the cards that block its card are finished or deleted
          type: boolean
        when:
          description: a condition, written in CEL
          format: multiline
          maxLength: 4096
          type: string
      required:
        - name
      type: object
    BoardView:
      additionalProperties: false
      properties:
        columns:
          items:
            $ref: "#/components/schemas/BoardColumn"
          type: array
        declared:
          description: an application owns the board
          type: boolean
        name:
          type: string
        partial:
          description: "with text: the search stopped early, and more cards may match"
          type: boolean
        seq:
          description: the latest event in the log when the board was read; stream-events after it returns what has changed since
          format: int64
          type: integer
        sums:
          $ref: "#/components/schemas/BoardSums"
          description: launches for cards of the board, at most 500 of each kind
        terminal_labels:
          description: the ids of the labels that finish a card
          items:
            type: string
          type: array
        title:
          description: what people call the board, if it has a title
          type: string
        triggers:
          description: the enabled triggers that cards of the board can fire, by name
          items:
            $ref: "#/components/schemas/BoardTrigger"
          type: array
      required:
        - name
        - columns
        - triggers
        - seq
        - sums
      type: object
    Bot:
      additionalProperties: false
      properties:
        amqp:
          $ref: "#/components/schemas/AMQPSpec"
          description: where a bot of the kind amqp publishes its launches
        answer:
          $ref: "#/components/schemas/BotAnswer"
          description: how to interpret the service's responses
        body:
          description: "a custom request body, for services that expect their own format: JSON or a string. Expressions in ${…} are evaluated"
        daily_budget:
          $ref: "#/components/schemas/Budget"
          description: "with reports: once runs have used this much in a day (UTC), new launches wait"
        for_members:
          description: members' triggers may launch the bot, with their own args. Not for a feed's bot, or one whose url or unescaped body takes args
          type: boolean
        github:
          $ref: "#/components/schemas/GitHubSpec"
          description: the workflow that a bot of the kind github starts
        handler:
          description: "with the kind http, in place of url and secret: launches go to the server's --application-handler, as tickets through the application's PostgreSQL"
          type: boolean
        headers:
          additionalProperties:
            format: multiline
            maxLength: 4096
            type: string
          description: custom request headers. ${secret} in a value is replaced with the bot's secret; launches are then not signed
          maxProperties: 50
          type: object
        inputs:
          description: the args that the bot takes. The rule editor has a field for each, and a member's trigger can have no others
          items:
            $ref: "#/components/schemas/BotInput"
          maxItems: 20
          type: array
        kind:
          description: "how the bot is launched. http: with an HTTP request; slack: a message to a channel; github: a GitHub Actions workflow; pull: the bot fetches its launches and needs no URL; echo: a built-in practice bot that says hello; amqp: a message to a broker, such as RabbitMQ"
          enum:
            - http
            - slack
            - github
            - pull
            - echo
            - amqp
          type: string
        max_duration:
          description: "with reports, or a GitHub workflow: how long a run may take, without its waits for an answer, such as 2h. A longer run is stopped and fails"
          maxLength: 63
          type: string
        max_running:
          description: "with reports, or a GitHub workflow: the maximum number of concurrent runs; other launches wait"
          format: int64
          maximum: 1000
          minimum: 1
          type: integer
        may:
          description: what a run may do to its own card, with its report URL as the token. By default read, move and comment for the kind pull, and otherwise nothing. An empty list is stored as none
          items:
            enum:
              - read
              - move
              - comment
              - label
              - none
            type: string
          maxItems: 5
          type: array
        method:
          description: "with the kind http: POST (the default), PUT, PATCH, DELETE or GET. GET and DELETE send no body unless body is set"
          maxLength: 16
          type: string
        name:
          description: "the identity: unique among the tenant's resources of its kind, and it never changes"
          maxLength: 1000
          pattern: ^[a-z0-9][a-z0-9-]{0,62}$
          type: string
        names:
          description: "with the kind http and the default body: the body also has names, with the card's link and the display names of the card, its board, and the body's columns, labels and people"
          type: boolean
        needs_card:
          description: the action applies to the trigger's card, so a schedule without cards can't launch it. By default true for an offered action without inputs
          type: boolean
        rate:
          description: "with the kind http: the most requests per s, m or h, across all replicas, such as 300/m. Further launches wait"
          maxLength: 63
          type: string
        record:
          description: "with the kind http or slack: launches keep the beginning of each request and response, without secrets"
          type: boolean
        replay:
          description: "safe: the bot ignores a second launch with the same idempotency key; unsafe: it would start twice, as bots of the kind github always do"
          enum:
            - safe
            - unsafe
          type: string
        reports:
          description: the bot reports the progress and result of its runs, so that lost runs are detected
          type: boolean
        retry_for:
          description: how long a failing launch is retried; it gets at least five attempts. A feed's launch is retried until it succeeds
          maxLength: 1000
          type: string
        retry_runs:
          description: "with reports, or a GitHub workflow: how often a failed or lost run is started again; by default never"
          format: int64
          maximum: 10
          minimum: 0
          type: integer
        route:
          description: "with the kind pull: who gets a launch while no worker runs for the person who caused it. any: a worker that is not for a person; actor: the launch waits"
          enum:
            - any
            - actor
          type: string
        secret:
          description: the secret. If it is omitted, the stored one is kept, or a new one is generated and shown once
          maxLength: 4096
          type: string
        silent_after:
          description: "with reports, or a GitHub workflow: how long a run may be silent before it counts as lost"
          maxLength: 1000
          type: string
        status:
          $ref: "#/components/schemas/BotStatus"
          readOnly: true
        stop_url:
          description: "with reports: a URL that receives a signed POST when a person stops a run"
          maxLength: 2048
          type: string
        title:
          description: what the rule editor calls the bot among the actions, such as Create a card. For a members' bot, the name that members read
          maxLength: 100
          type: string
        url:
          description: an http or https URL; for the kind amqp, amqp://USER@HOST/VHOST or amqps://…, with the password as the secret. ${secret} is replaced with the bot's secret. For the kind http, the path and the query may have expressions in ${…}. A path or query that may contain a token is shown as /***; send that back to keep it
          maxLength: 2048
          type: string
      required:
        - status
        - name
      type: object
    BotAnswer:
      additionalProperties: false
      properties:
        accepted:
          description: "a CEL expression: whether a response with 2xx or one of statuses means that the service accepted the launch; by default it does"
          format: multiline
          maxLength: 4096
          type: string
        run_id:
          description: a CEL expression for the run's id; by default the response's run_id
          format: multiline
          maxLength: 4096
          type: string
        run_url:
          description: a CEL expression for the run's URL; by default the response's url
          format: multiline
          maxLength: 4096
          type: string
        statuses:
          description: "further HTTP statuses that count like 2xx, such as 302 or 409: any 3xx or 4xx except 401, 403, 408, 425 and 429. No redirect is followed"
          items:
            format: int64
            type: integer
          maxItems: 50
          type: array
      type: object
    BotHealth:
      additionalProperties: false
      properties:
        backlog:
          $ref: "#/components/schemas/Backlog"
          description: absent if no launch is queued
        bot:
          type: string
        by:
          description: who paused it
          type: string
        cause:
          description: the latest error, or why it is paused
          type: string
        counted_from:
          description: "set if there were too many launches to count them all: the days are counted from here on"
          format: date-time
          type: string
        days:
          description: the last seven days, the latest last
          items:
            $ref: "#/components/schemas/Period"
          type: array
        heard_at:
          description: when it last accepted a launch, or asked for one
          format: date-time
          type: string
        instances:
          description: the workers that are running
          format: int64
          type: integer
        max_running:
          description: how many may run at once; absent if there is no limit
          format: int64
          type: integer
        next_try:
          description: when a failed launch is retried
          format: date-time
          type: string
        reconcile:
          $ref: "#/components/schemas/Count"
          description: unconfirmed launches
        running:
          $ref: "#/components/schemas/Count"
        since:
          description: when it began to reject launches or fail, or was paused
          format: date-time
          type: string
        state:
          description: "unknown: there was no launch in the last seven days"
          enum:
            - unknown
            - answers
            - refuses
            - fails
            - paused
          type: string
        took_ms:
          description: "how long it takes to accept a launch: the median of the latest 25"
          format: int64
          type: integer
        waiting:
          $ref: "#/components/schemas/Count"
      required:
        - bot
        - state
        - running
        - waiting
        - reconcile
        - days
      type: object
    BotInput:
      additionalProperties: false
      properties:
        name:
          description: the name of the arg
          maxLength: 63
          type: string
        optional:
          description: a member's trigger may leave it out
          type: boolean
        title:
          description: the label of the rule editor's field; by default the name
          maxLength: 100
          type: string
        type:
          description: text (the default) takes variables. A column, person or label is one of the board input, or else of the trigger's board
          enum:
            - text
            - board
            - column
            - person
            - label
          type: string
      required:
        - name
      type: object
    BotRequest:
      additionalProperties: false
      properties:
        amqp:
          $ref: "#/components/schemas/AMQPSpec"
          description: where a bot of the kind amqp publishes its launches
        answer:
          $ref: "#/components/schemas/BotAnswer"
          description: how to interpret the service's responses
        body:
          description: "a custom request body, for services that expect their own format: JSON or a string. Expressions in ${…} are evaluated"
        daily_budget:
          $ref: "#/components/schemas/Budget"
          description: "with reports: once runs have used this much in a day (UTC), new launches wait"
        for_members:
          description: members' triggers may launch the bot, with their own args. Not for a feed's bot, or one whose url or unescaped body takes args
          type: boolean
        github:
          $ref: "#/components/schemas/GitHubSpec"
          description: the workflow that a bot of the kind github starts
        handler:
          description: "with the kind http, in place of url and secret: launches go to the server's --application-handler, as tickets through the application's PostgreSQL"
          type: boolean
        headers:
          additionalProperties:
            format: multiline
            maxLength: 4096
            type: string
          description: custom request headers. ${secret} in a value is replaced with the bot's secret; launches are then not signed
          maxProperties: 50
          type: object
        inputs:
          description: the args that the bot takes. The rule editor has a field for each, and a member's trigger can have no others
          items:
            $ref: "#/components/schemas/BotInput"
          maxItems: 20
          type: array
        kind:
          description: "how the bot is launched. http: with an HTTP request; slack: a message to a channel; github: a GitHub Actions workflow; pull: the bot fetches its launches and needs no URL; echo: a built-in practice bot that says hello; amqp: a message to a broker, such as RabbitMQ"
          enum:
            - http
            - slack
            - github
            - pull
            - echo
            - amqp
          type: string
        max_duration:
          description: "with reports, or a GitHub workflow: how long a run may take, without its waits for an answer, such as 2h. A longer run is stopped and fails"
          maxLength: 63
          type: string
        max_running:
          description: "with reports, or a GitHub workflow: the maximum number of concurrent runs; other launches wait"
          format: int64
          maximum: 1000
          minimum: 1
          type: integer
        may:
          description: what a run may do to its own card, with its report URL as the token. By default read, move and comment for the kind pull, and otherwise nothing. An empty list is stored as none
          items:
            enum:
              - read
              - move
              - comment
              - label
              - none
            type: string
          maxItems: 5
          type: array
        method:
          description: "with the kind http: POST (the default), PUT, PATCH, DELETE or GET. GET and DELETE send no body unless body is set"
          maxLength: 16
          type: string
        name:
          description: "the identity: unique among the tenant's resources of its kind, and it never changes"
          maxLength: 1000
          pattern: ^[a-z0-9][a-z0-9-]{0,62}$
          type: string
        names:
          description: "with the kind http and the default body: the body also has names, with the card's link and the display names of the card, its board, and the body's columns, labels and people"
          type: boolean
        needs_card:
          description: the action applies to the trigger's card, so a schedule without cards can't launch it. By default true for an offered action without inputs
          type: boolean
        rate:
          description: "with the kind http: the most requests per s, m or h, across all replicas, such as 300/m. Further launches wait"
          maxLength: 63
          type: string
        record:
          description: "with the kind http or slack: launches keep the beginning of each request and response, without secrets"
          type: boolean
        replay:
          description: "safe: the bot ignores a second launch with the same idempotency key; unsafe: it would start twice, as bots of the kind github always do"
          enum:
            - safe
            - unsafe
          type: string
        reports:
          description: the bot reports the progress and result of its runs, so that lost runs are detected
          type: boolean
        retry_for:
          description: how long a failing launch is retried; it gets at least five attempts. A feed's launch is retried until it succeeds
          maxLength: 1000
          type: string
        retry_runs:
          description: "with reports, or a GitHub workflow: how often a failed or lost run is started again; by default never"
          format: int64
          maximum: 10
          minimum: 0
          type: integer
        route:
          description: "with the kind pull: who gets a launch while no worker runs for the person who caused it. any: a worker that is not for a person; actor: the launch waits"
          enum:
            - any
            - actor
          type: string
        secret:
          description: the secret. If it is omitted, the stored one is kept, or a new one is generated and shown once
          maxLength: 4096
          type: string
        silent_after:
          description: "with reports, or a GitHub workflow: how long a run may be silent before it counts as lost"
          maxLength: 1000
          type: string
        status:
          $ref: "#/components/schemas/BotStatus"
          readOnly: true
        stop_url:
          description: "with reports: a URL that receives a signed POST when a person stops a run"
          maxLength: 2048
          type: string
        title:
          description: what the rule editor calls the bot among the actions, such as Create a card. For a members' bot, the name that members read
          maxLength: 100
          type: string
        url:
          description: an http or https URL; for the kind amqp, amqp://USER@HOST/VHOST or amqps://…, with the password as the secret. ${secret} is replaced with the bot's secret. For the kind http, the path and the query may have expressions in ${…}. A path or query that may contain a token is shown as /***; send that back to keep it
          maxLength: 2048
          type: string
      required:
        - name
      type: object
    BotStats:
      additionalProperties: false
      properties:
        bot:
          type: string
        cards_started:
          description: the bot's first launches for their cards
          format: int64
          type: integer
        cost_unknown:
          description: how many of the launches have reported no cost
          format: int64
          type: integer
        daily_budget:
          $ref: "#/components/schemas/Budget"
        failed:
          description: how many of the launches ended with a failed or lost run
          format: int64
          type: integer
        median_seconds_to_merge:
          description: from the report of a pull request to its merge
          format: int64
          type: integer
        pull_requests_closed:
          description: without a merge. Absent like pull_requests_merged
          format: int64
          type: integer
        pull_requests_merged:
          description: absent if the fate of all its pull requests is unknown
          format: int64
          type: integer
        pull_requests_opened:
          description: those that this bot reported first
          format: int64
          type: integer
        pull_requests_unknown:
          description: those whose fate is unknown, such as without a connection that links them
          format: int64
          type: integer
        questions:
          description: including requests for permission
          format: int64
          type: integer
        rounds:
          description: its later launches for a card, and those that a pull request caused
          format: int64
          type: integer
        runs:
          description: launches that began. Their retries don't count
          format: int64
          type: integer
        usage:
          $ref: "#/components/schemas/RunUsage"
          description: what was reported in the period. An absent number is unknown
        used_today:
          $ref: "#/components/schemas/RunUsage"
          description: "with a budget: what was reported since midnight UTC"
      required:
        - bot
        - runs
        - cards_started
        - rounds
        - failed
        - questions
        - pull_requests_opened
      type: object
    BotStatus:
      additionalProperties: false
      properties:
        by_member:
          description: a member has created it, so members may change it
          type: boolean
        dangling:
          description: fields that refer to something deleted
          items:
            maxLength: 1000
            type: string
          maxItems: 1000
          type: array
        revision:
          format: int64
          type: integer
        rotating_since:
          description: when the rotation of the secret began; until it ends, two secrets sign the launches
          format: date-time
          maxLength: 1000
          type: string
        updated_at:
          format: date-time
          maxLength: 1000
          type: string
        warnings:
          description: settings that can't take effect
          items:
            $ref: "#/components/schemas/Warning"
          maxItems: 1000
          type: array
      required:
        - revision
        - updated_at
      type: object
    BotTest:
      additionalProperties: false
      properties:
        accepted:
          type: boolean
        answer:
          description: an excerpt of the response, with possible secrets removed
          type: string
        error:
          description: why the launch was not accepted
          type: string
        exchange:
          $ref: "#/components/schemas/Exchange"
          description: the HTTP request and its response, as a launch records them
        run_id:
          type: string
        status:
          description: the HTTP status of the response
          format: int64
          type: integer
        took_ms:
          format: int64
          type: integer
        url:
          description: the run's URL
          type: string
      required:
        - accepted
        - took_ms
      type: object
    BotWeek:
      additionalProperties: false
      properties:
        bot:
          type: string
        counted_from:
          description: "set if there were too many launches to count them all: the week is counted from here on"
          format: date-time
          type: string
        failed:
          description: how many of them failed and wait for a person
          format: int64
          type: integer
        from:
          format: date-time
          type: string
        launches:
          description: those that the bot accepted, and those that failed
          format: int64
          type: integer
      required:
        - bot
        - from
        - launches
        - failed
      type: object
    BotsHealth:
      additionalProperties: false
      properties:
        items:
          description: by name
          items:
            $ref: "#/components/schemas/BotHealth"
          type: array
      required:
        - items
      type: object
    Budget:
      additionalProperties: false
      properties:
        cost:
          description: the cost, such as 20
          exclusiveMinimum: 0
          format: double
          type: number
        currency:
          description: costs in other currencies are ignored
          maxLength: 63
          type: string
        tokens:
          description: input and output tokens together
          format: int64
          minimum: 1
          type: integer
      type: object
    Bulk:
      additionalProperties: false
      properties:
        action:
          type: string
        applied:
          format: int64
          type: integer
        by:
          type: string
        cards:
          description: the card of each effect in sample
          items:
            $ref: "#/components/schemas/BulkCard"
          type: array
        corrected:
          description: "with replay: how many effects would send a rejected body again, although their template or args have changed"
          format: int64
          type: integer
        count:
          description: the number of effects
          format: int64
          type: integer
        created_at:
          format: date-time
          type: string
        digest:
          description: a hash of the effects and their versions; run requires it
          type: string
        done:
          format: int64
          type: integer
        exceeds_budget:
          description: how many launches start although their bot has reached its daily budget
          format: int64
          type: integer
        filter:
          $ref: "#/components/schemas/EffectFilter"
        finished:
          type: boolean
        held:
          description: how many of the applied effects were held instead of queued
          format: int64
          type: integer
        id:
          type: string
        last:
          description: the last id
          type: string
        left_out:
          description: "with matching or causes: how many effects were excluded"
          format: int64
          type: integer
        left_out_sample:
          description: the first of these
          items:
            $ref: "#/components/schemas/BulkLeftOut"
          type: array
        more:
          description: "more effects matched than one bulk decision may have: prepare another one afterwards"
          type: boolean
        note:
          type: string
        only:
          $ref: "#/components/schemas/Selection"
        per_minute:
          format: int64
          type: integer
        refused:
          description: effects that had changed since the decision was prepared
          format: int64
          type: integer
        sample:
          description: the first ids
          items:
            type: string
          type: array
        stopped:
          type: boolean
        tenants:
          description: "in a decision about all tenants: how many of them have these effects"
          format: int64
          type: integer
      required:
        - id
        - action
        - filter
        - by
        - count
        - digest
        - sample
        - done
        - applied
        - refused
        - stopped
        - finished
        - created_at
      type: object
    BulkBody:
      additionalProperties: false
      properties:
        action:
          enum:
            - replay
            - rerun
            - discard
            - release
          type: string
        causes:
          description: only effects that wait for one of these causes (get-causes, get-failures). A replay then excludes failures that a later run has made good, and finished cards
          items:
            maxLength: 16
            type: string
          maxItems: 100
          type: array
        corrected:
          description: "with rerun: only rejected launches whose template or args have changed since. Excludes failures that a later run has made good, and finished cards"
          type: boolean
        except:
          description: exclude the effects with these ids
          items:
            maxLength: 256
            type: string
          maxItems: 200
          type: array
        filter:
          $ref: "#/components/schemas/BulkFilter"
        ids:
          description: only effects with one of these ids or idempotency keys, or one of the causes
          items:
            maxLength: 256
            type: string
          maxItems: 200
          type: array
        matching:
          description: "with replay and rerun: exclude effects that would not be launched if their event happened now, because their card or trigger has changed; also failures that a later run has made good, and finished cards"
          type: boolean
        note:
          maxLength: 1000
          type: string
        per_minute:
          description: how many launches may start per minute; by default there is no limit except the bot's max_running
          format: int64
          maximum: 1000
          minimum: 1
          type: integer
        text:
          description: only effects with this text in the card's name or title, or in the error
          maxLength: 200
          type: string
      required:
        - action
        - filter
      type: object
    BulkCard:
      additionalProperties: false
      properties:
        name:
          type: string
        title:
          type: string
      type: object
    BulkChanged:
      additionalProperties: false
      properties:
        items:
          description: in the order of the cards
          items:
            $ref: "#/components/schemas/CardResult"
          type: array
      required:
        - items
      type: object
    BulkFilter:
      additionalProperties: false
      properties:
        bot:
          maxLength: 120
          pattern: ^[a-z0-9~-]*$
          type: string
        newer_than:
          maxLength: 20
          type: string
        older_than:
          maxLength: 20
          type: string
        reason:
          enum:
            - not_due
            - blocked
            - order
            - unconnected
            - unwarned
            - answered
            - issue_open
            - card_changes
            - restore_paused
            - exhausted
            - permanent
            - lease_exhausted
            - poison
            - run_failed
            - run_lost
            - paused
            - storm
            - disabled
            - deleted
            - changed
            - bot_deleted
            - no_body
            - approval
            - card_limit
            - rounds
            - outsider
            - outsider_edit
            - not_planned
          type: string
        state:
          enum:
            - pending
            - running
            - failed
            - done
            - reconcile
            - held
            - waiting
          type: string
        subscription:
          maxLength: 120
          pattern: ^[a-z0-9~-]*$
          type: string
      required:
        - state
      type: object
    BulkLabelBody:
      additionalProperties: false
      properties:
        add:
          items:
            maxLength: 255
            minLength: 1
            type: string
          maxItems: 100
          type: array
        cards:
          description: without duplicates
          items:
            description: an issue (octo/hello#12, its URL, or a key such as ENG-1), a board and the card's number (work-7), a display name, or a card's id
            maxLength: 255
            type: string
          maxItems: 500
          minItems: 1
          type: array
        remove:
          items:
            maxLength: 255
            minLength: 1
            type: string
          maxItems: 100
          type: array
      required:
        - cards
      type: object
    BulkLeftOut:
      additionalProperties: false
      properties:
        card:
          type: string
        card_id:
          type: string
        id:
          type: string
        outcome:
          type: string
        reason:
          type: string
        title:
          type: string
        why:
          type: string
      required:
        - id
      type: object
    BulkMoveBody:
      additionalProperties: false
      properties:
        at:
          description: which end of the column the cards go to, in request order. By default cards that are already in the column keep their positions, and the others go to the bottom
          enum:
            - top
            - bottom
          type: string
        board:
          description: the board that all of the cards are on
          maxLength: 64
          pattern: ^[A-Za-z0-9_-]+$
          type: string
        cards:
          description: without duplicates
          items:
            description: an issue (octo/hello#12, its URL, or a key such as ENG-1), a board and the card's number (work-7), a display name, or a card's id
            maxLength: 255
            type: string
          maxItems: 500
          minItems: 1
          type: array
        column:
          description: the column's id or name
          maxLength: 64
          minLength: 1
          type: string
      required:
        - board
        - column
        - cards
      type: object
    BulkProgress:
      additionalProperties: false
      properties:
        items:
          description: by name
          items:
            $ref: "#/components/schemas/Progress"
          type: array
      required:
        - items
      type: object
    Card:
      additionalProperties: false
      properties:
        assignees:
          items:
            type: string
          type: array
        blocked_by:
          description: the ids of the cards that block it, set here or on the external tracker
          items:
            type: string
          type: array
        board:
          type: string
        body:
          type: string
        bot:
          type: string
        bot_args:
          additionalProperties:
            type: string
          type: object
        column:
          type: string
        comments:
          description: the number of comments
          format: int64
          type: integer
        created_at:
          format: date-time
          type: string
        display_name:
          description: what people call a keyed card in its application, such as NW-103
          type: string
        due:
          description: the due date, such as 2027-03-31
          type: string
        external:
          $ref: "#/components/schemas/External"
        id:
          type: string
        key:
          description: the application's id of a keyed card; key:T-17 names that card
          type: string
        labels:
          items:
            type: string
          type: array
        links:
          description: short strings that name something elsewhere, such as a pull request's URL
          items:
            type: string
          type: array
        lock_reason:
          description: why it is locked, if that is known
          type: string
        locked:
          description: the conversation is locked, on the tracker or by an action
          type: boolean
        milestone:
          description: the issue's milestone; read-only
          type: string
        mirror_of:
          $ref: "#/components/schemas/Mirror"
        name:
          description: octo/hello#12 for the card of an issue; otherwise the board and a number, such as work-7
          type: string
        opened_at:
          description: when the card's issue was created. In expressions, this is card.created_at
          format: date-time
          type: string
        position:
          description: a column is sorted by position, compared as strings, then by id
          type: string
        priority:
          description: the issue's priority; read-only
          type: string
        pull_request:
          $ref: "#/components/schemas/PullFields"
          description: set if the card is a pull request; read-only
        pull_request_states:
          additionalProperties:
            type: string
          description: open, closed or merged, for each link whose pull request a hook has reported
          type: object
        rev:
          format: int64
          type: integer
        title:
          type: string
        type:
          description: the issue's type; read-only
          type: string
        updated_at:
          format: date-time
          type: string
        url:
          description: a keyed card's own address in its application, which overrides the board's card_url
          type: string
        version:
          description: the version of the application's latest change
          format: int64
          type: integer
      required:
        - body
        - id
        - name
        - rev
        - board
        - column
        - title
        - labels
        - assignees
        - comments
        - created_at
        - updated_at
      type: object
    CardAction:
      additionalProperties: false
      properties:
        add_labels:
          description: labels to add
          items:
            maxLength: 255
            type: string
          maxItems: 100
          type: array
        assign:
          description: people to assign
          items:
            maxLength: 255
            type: string
          maxItems: 100
          type: array
        comment:
          description: a comment to add
          format: multiline
          maxLength: 4096
          type: string
        create:
          $ref: "#/components/schemas/NewCard"
          description: a new card; the trigger needs no card of its own for it
        due:
          description: "the card's due date: a time from the event such as 3d, a date such as 2027-03-31, or none"
          maxLength: 4096
          type: string
        lock:
          description: true locks the conversation, after the action's other changes; false unlocks it
          type: boolean
        lock_reason:
          description: "with lock: resolved, off-topic, too heated or spam"
          maxLength: 63
          type: string
        move:
          description: the column to move the card to, by name or id. Skipped if a person has moved the card since
          maxLength: 4096
          type: string
        remove_labels:
          description: labels to remove
          items:
            maxLength: 255
            type: string
          maxItems: 100
          type: array
        unassign:
          description: people to unassign
          items:
            maxLength: 255
            type: string
          maxItems: 100
          type: array
      type: object
    CardBody:
      additionalProperties: false
      properties:
        assignees:
          items:
            maxLength: 255
            minLength: 1
            type: string
          maxItems: 100
          type: array
        blocked_by:
          description: the cards that have to be finished first
          items:
            description: an issue (octo/hello#12, its URL, or a key such as ENG-1), a board and the card's number (work-7), a display name, or a card's id
            maxLength: 255
            type: string
          maxItems: 50
          type: array
        board:
          maxLength: 64
          pattern: ^[A-Za-z0-9_-]+$
          type: string
        body:
          description: at most 256 KiB
          format: multiline
          maxLength: 262144
          type: string
        column:
          description: the column's id or name
          maxLength: 64
          minLength: 1
          type: string
        due:
          description: the due date, such as 2027-03-31
          maxLength: 63
          type: string
        labels:
          items:
            maxLength: 255
            minLength: 1
            type: string
          maxItems: 100
          type: array
        links:
          description: short strings that name something elsewhere, such as a pull request's URL; each at most 255 bytes
          items:
            maxLength: 1000
            type: string
          maxItems: 50
          type: array
        title:
          description: at most 1024 bytes
          maxLength: 1024
          minLength: 1
          type: string
      required:
        - board
        - column
        - title
      type: object
    CardChange:
      additionalProperties: false
      properties:
        actor:
          description: the person who made the change, or bot:NAME for a change that fires no ordinary rule. Without it, the change counts as a nameless person's
          oneOf:
            - type: string
            - type: integer
        add_labels:
          description: labels to add
          items:
            oneOf:
              - type: string
              - type: integer
          maxItems: 1000
          type: array
        assign:
          description: people to assign
          items:
            oneOf:
              - type: string
              - type: integer
          maxItems: 1000
          type: array
        at:
          description: when the application made the change. The storm guard counts the change in that minute. A repeat may have another time
          format: date-time
          maxLength: 1000
          type: string
        board:
          description: the board to move the card to
          oneOf:
            - type: string
            - type: integer
        body:
          description: a long body is cut
          format: multiline
          maxLength: 8388608
          type: string
          x-replaces-invalid-characters: true
        bulk:
          description: changes with the same id count as one for the storm guard, and are bulk work
          oneOf:
            - type: string
            - type: integer
        cause:
          description: the key of the launch that the change carries out. It overrides actor, and triggers react as to that launch's then. An unknown key is ignored
          oneOf:
            - type: string
            - type: integer
        comment:
          description: a comment to add; a long one is cut
          format: multiline
          maxLength: 8388608
          type: string
          x-replaces-invalid-characters: true
        create:
          $ref: "#/components/schemas/CardContent"
          description: creates the card, with version 1
        delete:
          description: deletes the card at any higher version
          type: boolean
        display_name:
          description: what people call the card, such as NW-103
          maxLength: 8388608
          oneOf:
            - type: string
            - type: integer
          x-replaces-invalid-characters: true
        due:
          description: the due date, such as 2027-03-31; none, an empty string or remove_due removes it, but null keeps it
          maxLength: 1000
          type:
            - string
            - "null"
        import:
          $ref: "#/components/schemas/CardContent"
          description: sets the whole card at any higher version, and starts only timers
        key:
          description: the application's id of the card, unique in the tenant; at most 250 bytes
          oneOf:
            - type: string
            - type: integer
        locked:
          description: locks or unlocks the conversation
          type: boolean
        move:
          description: the column to move the card to, by id or name
          oneOf:
            - type: string
            - type: integer
        refusal:
          description: the change takes back a result that the application didn't store. It overrides actor and cause
          type: boolean
        remove_due:
          description: removes the due date
          type: boolean
        remove_labels:
          description: labels to remove
          items:
            oneOf:
              - type: string
              - type: integer
          maxItems: 1000
          type: array
        state:
          $ref: "#/components/schemas/CardState"
          description: the application's card after the change. If the copy equals it, the feed doesn't launch for the change
        title:
          description: a long title is cut, and an empty one becomes the key
          format: multiline
          maxLength: 8388608
          type: string
          x-replaces-invalid-characters: true
        unassign:
          description: people to unassign
          items:
            oneOf:
              - type: string
              - type: integer
          maxItems: 1000
          type: array
        url:
          description: the card's own address, which overrides the board's card_url; an empty string removes it
          maxLength: 1000
          type: string
        version:
          description: "counts the card's changes: 1, 2, 3"
          format: int64
          type: integer
      required:
        - key
        - version
      type: object
    CardChangeResult:
      additionalProperties: false
      properties:
        card:
          $ref: "#/components/schemas/Card"
          description: the card after the change; absent if it is deleted
        duplicate:
          description: the card already had this version or a higher one, so nothing has changed
          type: boolean
        key:
          type: string
        version:
          description: the change's version
          format: int64
          type: integer
      required:
        - key
        - version
        - duplicate
      type: object
    CardContent:
      additionalProperties: false
      properties:
        active_at:
          description: "only for import: the time of the latest activity, from which idle counts"
          format: date-time
          maxLength: 1000
          type: string
        assignees:
          description: the assigned people
          items:
            oneOf:
              - type: string
              - type: integer
          maxItems: 1000
          type: array
        author:
          description: "only for import: the person who created the card"
          oneOf:
            - type: string
            - type: integer
        blocked_by:
          description: the cards that have to be finished first, such as key:T-16
          items:
            oneOf:
              - type: string
              - type: integer
          maxItems: 1000
          type: array
        board:
          description: the board's name
          oneOf:
            - type: string
            - type: integer
        body:
          description: a long body is cut
          format: multiline
          maxLength: 8388608
          type: string
          x-replaces-invalid-characters: true
        column:
          description: the column's id or name
          oneOf:
            - type: string
            - type: integer
        created_at:
          description: "only for import: when the card was created"
          format: date-time
          maxLength: 1000
          type: string
        display_name:
          description: what people call the card, such as NW-103
          maxLength: 8388608
          oneOf:
            - type: string
            - type: integer
          x-replaces-invalid-characters: true
        due:
          description: the due date, such as 2027-03-31
          maxLength: 1000
          type:
            - string
            - "null"
        labels:
          description: the labels
          items:
            oneOf:
              - type: string
              - type: integer
          maxItems: 1000
          type: array
        links:
          description: short strings that name something elsewhere, such as a pull request's URL
          items:
            oneOf:
              - type: string
              - type: integer
          maxItems: 1000
          type: array
        locked:
          description: whether the conversation is locked. Without it, an existing card keeps its lock
          type: boolean
        title:
          description: a long title is cut, and an empty one becomes the key
          format: multiline
          maxLength: 8388608
          type: string
          x-replaces-invalid-characters: true
        url:
          description: the card's own address, which overrides the board's card_url
          maxLength: 1000
          type: string
      required:
        - board
        - column
      type: object
    CardDetail:
      additionalProperties: false
      properties:
        assignees:
          items:
            type: string
          type: array
        attachments:
          description: the files on the card's issue
          items:
            $ref: "#/components/schemas/Attachment"
          type: array
        blocked_by:
          description: the ids of the cards that block it, set here or on the external tracker
          items:
            type: string
          type: array
        blockers:
          description: the cards of blocked_by that exist
          items:
            $ref: "#/components/schemas/Blocker"
          type: array
        board:
          type: string
        body:
          type: string
        bot:
          type: string
        bot_args:
          additionalProperties:
            type: string
          type: object
        column:
          type: string
        column_gone:
          description: "the card's board or column was deleted: move the card to another column"
          type: boolean
        comments:
          description: the number of comments
          format: int64
          type: integer
        created_at:
          format: date-time
          type: string
        display_name:
          description: what people call a keyed card in its application, such as NW-103
          type: string
        due:
          description: the due date, such as 2027-03-31
          type: string
        effects:
          description: the latest 20 effects, newest first; …/effects lists all
          items:
            $ref: "#/components/schemas/Effect"
          type: array
        external:
          $ref: "#/components/schemas/External"
        files:
          $ref: "#/components/schemas/PullFiles"
          description: the paths that the card's pull request changes, if they have been read; not for bots and runs
        id:
          type: string
        key:
          description: the application's id of a keyed card; key:T-17 names that card
          type: string
        labels:
          items:
            type: string
          type: array
        links:
          description: short strings that name something elsewhere, such as a pull request's URL
          items:
            type: string
          type: array
        lock_reason:
          description: why it is locked, if that is known
          type: string
        locked:
          description: the conversation is locked, on the tracker or by an action
          type: boolean
        milestone:
          description: the issue's milestone; read-only
          type: string
        mirror_of:
          $ref: "#/components/schemas/Mirror"
        name:
          description: octo/hello#12 for the card of an issue; otherwise the board and a number, such as work-7
          type: string
        opened_at:
          description: when the card's issue was created. In expressions, this is card.created_at
          format: date-time
          type: string
        pending_change:
          $ref: "#/components/schemas/PendingChange"
          description: a keyed card's first change that has yet to be applied; not for bots, runs and members
        position:
          description: a column is sorted by position, compared as strings, then by id
          type: string
        priority:
          description: the issue's priority; read-only
          type: string
        pull_request:
          $ref: "#/components/schemas/PullFields"
          description: set if the card is a pull request; read-only
        pull_request_states:
          additionalProperties:
            type: string
          description: open, closed or merged, for each link whose pull request a hook has reported
          type: object
        rev:
          format: int64
          type: integer
        run_url:
          description: the latest link that a run among the effects has reported, such as a pull request
          type: string
        title:
          type: string
        type:
          description: the issue's type; read-only
          type: string
        updated_at:
          format: date-time
          type: string
        url:
          description: a keyed card's own address in its application, which overrides the board's card_url
          type: string
        usage:
          $ref: "#/components/schemas/UsageSum"
          description: what the card's runs have used of their models; absent if none has reported it
        version:
          description: the version of the application's latest change
          format: int64
          type: integer
      required:
        - effects
        - body
        - id
        - name
        - rev
        - board
        - column
        - title
        - labels
        - assignees
        - comments
        - created_at
        - updated_at
      type: object
    CardEditBody:
      additionalProperties: false
      properties:
        blocked_by:
          description: replaces the blockers that were set here; those from the external tracker stay
          items:
            description: an issue (octo/hello#12, its URL, or a key such as ENG-1), a board and the card's number (work-7), a display name, or a card's id
            maxLength: 255
            type: string
          maxItems: 50
          type: array
        body:
          description: at most 256 KiB
          format: multiline
          maxLength: 262144
          type: string
        due:
          description: the due date, such as 2027-03-31; none or an empty string removes it. Read-only for an issue on Gitea, Linear or Jira
          maxLength: 63
          type: string
        links:
          description: replaces the links; a merged pull request that closed the card's issue stays
          items:
            maxLength: 1000
            type: string
          maxItems: 50
          type: array
        title:
          description: at most 1024 bytes
          maxLength: 1024
          minLength: 1
          type: string
      type: object
    CardPlan:
      additionalProperties: false
      properties:
        before:
          $ref: "#/components/schemas/SavedSteps"
          description: "with compare: the steps under the saved triggers, if they differ"
        board:
          type: string
        cut:
          description: "why further steps are missing: a limit of the plan, or the engine's loop guard"
          type: string
        id:
          type: string
        name:
          type: string
        pull_request:
          type: boolean
        steps:
          items:
            $ref: "#/components/schemas/CardStep"
          type: array
        title:
          type: string
      required:
        - id
        - name
        - title
        - board
        - steps
      type: object
    CardResult:
      additionalProperties: false
      properties:
        detail:
          description: why the change was rejected
          type: string
        id:
          description: the card's id, or its name in the request if it was not found by that name
          type: string
        name:
          type: string
        result:
          description: "unknown: the database did not respond, and the card may have changed"
          enum:
            - changed
            - unchanged
            - not_found
            - refused
            - unknown
          type: string
        rev:
          format: int64
          type: integer
      required:
        - id
        - result
      type: object
    CardState:
      additionalProperties: false
      properties:
        assignees:
          description: the assigned people, in any order
          items:
            oneOf:
              - type: string
              - type: integer
          maxItems: 1000
          type: array
        column:
          description: the column's id
          oneOf:
            - type: string
            - type: integer
        due:
          description: the due date, such as 2027-03-31
          maxLength: 1000
          type:
            - string
            - "null"
        labels:
          description: the labels, in any order
          items:
            oneOf:
              - type: string
              - type: integer
          maxItems: 1000
          type: array
        locked:
          description: the conversation is locked
          type: boolean
      required:
        - column
      type: object
    CardStep:
      additionalProperties: false
      properties:
        add_labels:
          items:
            type: string
          type: array
        assign:
          items:
            type: string
          type: array
        at:
          description: when the step is due
          format: date-time
          type: string
        closes:
          description: it closes the issue or pull request on its tracker
          type: boolean
        comment:
          type: boolean
        creates:
          description: it creates another card
          type: boolean
        due:
          description: the new due date, or none
          type: string
        error:
          description: why the condition or the action fails
          type: string
        finishes:
          description: it moves a local card into a terminal column
          type: boolean
        hold:
          description: the reason for which the launch or action is held or waits, such as approval
          type: string
        launch:
          description: the bot that it launches
          type: string
        locks:
          description: it locks the conversation
          type: boolean
        locks_card_only:
          description: it locks the card, but the connection can't lock the issue
          type: boolean
        may_close:
          description: a project's workflow, or a status that is not known yet, may close the issue
          type: boolean
        move:
          description: the name of the new column
          type: string
        old_warning:
          description: the closing's warning predates the connection, so the check of the history may spare the issue
          type: boolean
        projection:
          description: the projection that mirrors the move
          type: string
        promote:
          description: the bot that it records on the card
          type: string
        remove_labels:
          items:
            type: string
          type: array
        reopens:
          type: boolean
        text:
          description: the step in a few words
          type: string
        trigger:
          description: empty for a projection
          type: string
        unassign:
          items:
            type: string
          type: array
        unlocks:
          type: boolean
      required:
        - at
        - trigger
        - text
        - closes
        - locks
      type: object
    CardValue:
      additionalProperties: false
      properties:
        after:
          description: the value after the trigger's change, if there was one
          type: string
        before:
          description: the value before the trigger's change, if there was one
          type: string
        card:
          type: string
        field:
          enum:
            - column
            - label
            - assignee
            - due
            - lock
          type: string
        trigger:
          description: the trigger that has changed the value since, if that is why
          type: string
        why:
          description: why the value is left
          type: string
      required:
        - card
        - field
      type: object
    Cause:
      additionalProperties: false
      properties:
        chain:
          items:
            $ref: "#/components/schemas/CauseLink"
          type: array
        depth:
          format: int64
          type: integer
      type: object
    CauseCount:
      additionalProperties: false
      properties:
        at_least:
          description: there may be more
          type: boolean
        causes:
          format: int64
          type: integer
      required:
        - causes
      type: object
    CauseLink:
      additionalProperties: false
      properties:
        card_id:
          type: string
        subscription_id:
          type: string
      required:
        - subscription_id
        - card_id
      type: object
    CauseList:
      additionalProperties: false
      properties:
        causes:
          items:
            $ref: "#/components/schemas/EffectCause"
          type: array
        failures:
          $ref: "#/components/schemas/Failures"
          description: "with shared: more about the causes of the failed effects"
        hooks:
          description: hooks that can't sync with GitHub, or rejected their latest webhook; none if a filter is set
          items:
            $ref: "#/components/schemas/Trouble"
          type: array
        late:
          description: what should have been launched by now, and is waiting or being retried; none if a filter is set
          items:
            $ref: "#/components/schemas/Trouble"
          type: array
        more:
          description: there are more than 100 causes
          type: boolean
        other:
          description: all other problems of get-status, such as a pause; none if a filter is set
          items:
            $ref: "#/components/schemas/Trouble"
          type: array
        outbox:
          description: rejected documents of the event outbox, for an admin also those of no tenant; none if a filter is set
          items:
            $ref: "#/components/schemas/Trouble"
          type: array
        stranded:
          description: worktrees of finished cards with work that exists nowhere else; none if a filter is set
          items:
            $ref: "#/components/schemas/Trouble"
          type: array
      required:
        - causes
      type: object
    CauseShares:
      additionalProperties: false
      properties:
        members:
          $ref: "#/components/schemas/CauseTotals"
          description: the causes with by_member
        operator:
          $ref: "#/components/schemas/CauseTotals"
      required:
        - operator
        - members
      type: object
    CauseTotals:
      additionalProperties: false
      properties:
        causes:
          format: int64
          type: integer
        launches:
          format: int64
          type: integer
        tenants:
          format: int64
          type: integer
      required:
        - launches
        - tenants
        - causes
      type: object
    Change:
      additionalProperties: false
      properties:
        action:
          type: string
        adopted:
          type: boolean
        details:
          items:
            type: string
          type: array
        dropped:
          type: boolean
        forecast:
          items:
            type: string
          type: array
        id:
          type: string
        kind:
          type: string
        name:
          type: string
        next:
          items:
            format: date-time
            type: string
          type: array
        notes:
          items:
            type: string
          type: array
        socket:
          type: boolean
        tenant:
          type: string
        upcoming:
          type: boolean
        warnings:
          items:
            $ref: "#/components/schemas/Warning"
          type: array
      required:
        - tenant
        - kind
        - name
        - action
      type: object
    ChangeResult:
      additionalProperties: false
      properties:
        effects:
          items:
            $ref: "#/components/schemas/Effect"
          type: array
        read:
          description: whether the change has been matched yet, which takes a moment. Also false if the change is too old to tell
          type: boolean
      required:
        - read
        - effects
      type: object
    Check:
      additionalProperties: false
      properties:
        base:
          type: string
        finished_at:
          format: date-time
          type: string
        log:
          type: string
        name:
          type: string
        provisional:
          type: boolean
        rerun:
          type: boolean
        state:
          type: string
        summary:
          type: string
        url:
          type: string
        waits:
          type: boolean
        workflow:
          type: string
      required:
        - name
        - state
      type: object
    Checked:
      additionalProperties: false
      properties:
        steps:
          items:
            $ref: "#/components/schemas/Step"
          type: array
      required:
        - steps
      type: object
    Column:
      additionalProperties: false
      properties:
        id:
          description: cards, triggers and hooks refer to it; it never changes
          maxLength: 1000
          pattern: ^[A-Za-z0-9_-]{1,64}$
          type: string
        name:
          description: the display name; by default the id
          maxLength: 63
          type: string
        terminal:
          description: cards in this column are finished
          type: boolean
      required:
        - id
      type: object
    Comment:
      additionalProperties: false
      properties:
        actor:
          $ref: "#/components/schemas/Actor"
        at:
          format: date-time
          type: string
        body:
          type: string
        excerpt:
          description: body is only the beginning of the comment
          type: boolean
        id:
          type: string
        outsider:
          description: the author lacks triage access on the tracker
          type: boolean
        url:
          description: the comment on the tracker that it comes from
          type: string
      required:
        - id
        - actor
        - at
        - body
      type: object
    CommentBody:
      additionalProperties: false
      properties:
        body:
          description: at most 4 KiB; a card keeps 200 comments of 256 KiB in total, and drops those of outsiders first, then the oldest
          format: multiline
          maxLength: 4096
          minLength: 1
          type: string
      required:
        - body
      type: object
    CommentText:
      additionalProperties: false
      properties:
        answer_to:
          type: string
        markdown:
          type: string
        text:
          type: string
        url:
          type: string
      required:
        - text
      type: object
    Condition:
      additionalProperties: false
      properties:
        extra:
          items:
            type: string
          type: array
        found:
          type: string
        has:
          items:
            type: string
          type: array
        held:
          type: boolean
        lacks:
          items:
            type: string
          type: array
        name:
          type: string
        operand:
          description: the first operand of && in when that is false, or else all of when
          type: string
        short:
          type: string
        wanted:
          type: string
      required:
        - name
        - wanted
        - found
        - held
      type: object
    Conditions:
      additionalProperties: false
      properties:
        assignees:
          description: the card has one of these assignees
          items:
            maxLength: 255
            type: string
          maxItems: 100
          type: array
        columns:
          description: the card is in one of these columns
          items:
            maxLength: 1000
            type: string
          maxItems: 100
          type: array
        labels_all:
          description: the card has all of these labels
          items:
            maxLength: 255
            type: string
          maxItems: 100
          type: array
        labels_any:
          description: the card has one of these labels
          items:
            maxLength: 255
            type: string
          maxItems: 100
          type: array
        labels_none:
          description: the card has none of these labels
          items:
            maxLength: 255
            type: string
          maxItems: 100
          type: array
      type: object
    ConnectBody:
      additionalProperties: false
      properties:
        address:
          description: the URL at which GitHub reaches this server. The steps name it if this server was started without --public-url
          maxLength: 2048
          type: string
        board:
          description: the board that receives the cards; by default one named after what is connected. It is created if it does not exist
          maxLength: 63
          pattern: ^[a-z0-9][a-z0-9-]{0,62}$
          type: string
        columns:
          description: names of the columns of a new board, unless a project has statuses
          items:
            maxLength: 1000
            type: string
          maxItems: 100
          type: array
        follow:
          description: "what to connect: repositories such as octo/hello, owners such as octo, their URLs, or the URL of one project"
          items:
            maxLength: 1000
            type: string
          maxItems: 1000
          type: array
        import_closed:
          description: closed items that are not locked become cards, too. Only sweeps that lock see them
          type: boolean
        minimal:
          description: turn on no blockers, links of pull requests or commands. An existing connection keeps those that it has
          type: boolean
        payload:
          description: events that a webhook caused have its JSON as event.data
          type: boolean
        pull_requests:
          description: pull requests become cards, too
          type: boolean
        token:
          description: a token for GitHub. Without one, triggerd keeps its stored token, or else only receives webhooks
          maxLength: 4096
          type: string
          writeOnly: true
      type: object
    Connected:
      additionalProperties: false
      properties:
        address:
          description: the URL that the tracker must send webhooks to
          type: string
        hook:
          $ref: "#/components/schemas/Hook"
          description: with its secret, if that is new
        steps:
          items:
            $ref: "#/components/schemas/Step"
          type: array
      required:
        - hook
        - address
        - steps
      type: object
    Cost:
      additionalProperties: false
      properties:
        cost:
          format: double
          type: number
        currency:
          type: string
      required:
        - cost
      type: object
    Count:
      additionalProperties: false
      properties:
        at_least:
          description: there may be more
          type: boolean
        "n":
          format: int64
          type: integer
      required:
        - "n"
      type: object
    CreatedCard:
      additionalProperties: false
      properties:
        card:
          type: string
        card_id:
          type: string
        title:
          description: the card's first title
          type: string
      required:
        - card_id
        - card
        - title
      type: object
    CustomEvent:
      additionalProperties: false
      properties:
        card:
          description: "the card that the event is about: its name, its id or one of its links"
          maxLength: 1000
          type: string
        data:
          description: any JSON value of up to 128 KiB; by default an empty object
          format: verbatim
        id:
          description: the sender's id of the event, up to 255 bytes. An event counts once, however often it is sent
          maxLength: 1000
          type: string
        kind:
          description: a prefix of your own, a dot and a name, such as ci.failed
          maxLength: 1000
          type: string
      required:
        - id
        - kind
      type: object
    Dangling:
      additionalProperties: false
      properties:
        field:
          description: the field with the reference
          maxLength: 1000
          type: string
        kind:
          enum:
            - subscription
            - projection
            - hook
          type: string
        name:
          maxLength: 1000
          type: string
      required:
        - kind
        - name
        - field
      type: object
    DayStats:
      additionalProperties: false
      properties:
        cost_unknown:
          description: how many launches began and have reported no cost
          format: int64
          type: integer
        costs:
          description: one for each currency that was reported
          items:
            $ref: "#/components/schemas/Cost"
          type: array
        day:
          format: date
          type: string
        pull_requests_merged:
          format: int64
          type: integer
      required:
        - day
        - pull_requests_merged
      type: object
    Decided:
      additionalProperties: false
      properties:
        action:
          type: string
        at:
          format: date-time
          type: string
        by:
          type: string
        by_name:
          description: the name that an application has declared for that person
          type: string
        note:
          type: string
      required:
        - action
        - by
        - at
      type: object
    DeclaredColumn:
      additionalProperties: false
      properties:
        id:
          description: "the application's id of the column: up to 64 letters, digits, underscores and hyphens"
          oneOf:
            - type: string
            - type: integer
        name:
          description: the display name
          maxLength: 8388608
          oneOf:
            - type: string
            - type: integer
          x-replaces-invalid-characters: true
        terminal:
          description: cards in this column are finished
          type: boolean
      required:
        - id
      type: object
    DeclaredLabel:
      additionalProperties: false
      properties:
        group:
          description: adding the label removes the other labels of this group, such as Priority
          maxLength: 8388608
          oneOf:
            - type: string
            - type: integer
          x-replaces-invalid-characters: true
        id:
          description: the label's id in card changes, triggers and the feed
          oneOf:
            - type: string
            - type: integer
        name:
          description: the display name
          maxLength: 8388608
          oneOf:
            - type: string
            - type: integer
          x-replaces-invalid-characters: true
        terminal:
          description: cards with this label are finished
          type: boolean
      required:
        - id
      type: object
    DeclaredPerson:
      additionalProperties: false
      properties:
        id:
          description: the person's id in card changes, triggers and the feed
          oneOf:
            - type: string
            - type: integer
        name:
          description: the display name
          maxLength: 8388608
          oneOf:
            - type: string
            - type: integer
          x-replaces-invalid-characters: true
      required:
        - id
      type: object
    Deferral:
      additionalProperties: false
      properties:
        count:
          format: int64
          type: integer
        fails_at:
          format: date-time
          type: string
        red_base:
          type: string
        red_since:
          format: date-time
          type: string
        since:
          format: date-time
          type: string
        until:
          format: date-time
          type: string
      required:
        - since
        - count
        - until
      type: object
    Deleted:
      additionalProperties: false
      properties:
        dangling:
          description: references that the deletion broke
          items:
            $ref: "#/components/schemas/Dangling"
          type: array
        notes:
          description: what the deletion does to unfinished launches
          items:
            type: string
          type: array
      required:
        - dangling
      type: object
    Departure:
      additionalProperties: false
      properties:
        at:
          format: date-time
          type: string
        board:
          description: the board of that column, if the card has changed boards
          type: string
        by:
          $ref: "#/components/schemas/Actor"
          description: who changed the card
        column:
          description: the name of the column that it was moved to
          type: string
        how:
          enum:
            - moved
            - changed
            - deleted
          type: string
        stops:
          description: the change also stops the launch's run
          type: boolean
      required:
        - how
        - by
        - at
      type: object
    Difference:
      additionalProperties: false
      properties:
        before:
          $ref: "#/components/schemas/Totals"
          description: the totals under the saved triggers
        cards:
          description: how many cards have other steps
          format: int64
          type: integer
        spared:
          description: the cards that have steps only under the saved triggers
          items:
            $ref: "#/components/schemas/CardPlan"
          type: array
        text:
          description: the totals that differ, as a sentence
          type: string
      required:
        - text
        - before
        - cards
      type: object
    DisplayNames:
      additionalProperties: false
      properties:
        cards:
          additionalProperties:
            $ref: "#/components/schemas/ShownCard"
          description: by the text in the request. A card that doesn't exist is omitted
          type: object
        declared:
          description: "the board is declared; without board: the tenant has such a board. Otherwise people and labels are called by their ids"
          type: boolean
        groups:
          additionalProperties:
            type: string
          description: the groups of those labels that have one, by the label's id
          type: object
        labels:
          additionalProperties:
            type: string
          description: the same for labels
          type: object
        people:
          additionalProperties:
            type: string
          description: the declared names by id, or the id if no people are declared. A person whom the list lacks is omitted
          type: object
      required:
        - declared
        - people
        - labels
        - cards
      type: object
    DryRun:
      additionalProperties: false
      properties:
        can_fire:
          description: the other triggers that its actions can fire
          items:
            type: string
          type: array
        cards:
          description: "with since: how many cards changed"
          format: int64
          type: integer
        caveats:
          description: those parts of the forecast that say which cards, fields or events it lacks
          items:
            type: string
          type: array
        difference:
          description: "with compare: what saving the draft changes in the plan of the next 30 days, if anything"
          type: string
        fired:
          format: int64
          type: integer
        forecast:
          description: what the trigger would do, in a few lines
          items:
            type: string
          type: array
        from:
          description: "with since: the events after this time were considered"
          format: date-time
          type: string
        if_deleted:
          description: "on request: what deleting the trigger does to them"
          items:
            type: string
          type: array
        if_saved:
          description: what saving the draft does to the trigger's unfinished launches
          items:
            type: string
          type: array
        incomplete:
          description: those caveats that are not about the age of the log
          items:
            type: string
          type: array
        log_from:
          description: "with since: the time of the oldest event in the log"
          format: date-time
          type: string
        matching:
          $ref: "#/components/schemas/Matching"
          description: "for idle, and for a schedule with a board: the cards that it would fire for, and when"
        month:
          $ref: "#/components/schemas/MonthlyRuns"
          description: "for a members' trigger: the runs of a month. A trigger on events needs since"
        near:
          description: "with since: how many more cards missed by one condition"
          format: int64
          type: integer
        next:
          format: int64
          type: integer
        notes:
          items:
            type: string
          type: array
        overdue:
          description: how many timers the save makes due. They wait for ten minutes
          format: int64
          type: integer
        sample:
          $ref: "#/components/schemas/Sample"
        verdicts:
          items:
            $ref: "#/components/schemas/DryRunVerdict"
          type: array
        warnings:
          items:
            $ref: "#/components/schemas/Warning"
          type: array
      required:
        - verdicts
        - fired
        - notes
      type: object
    DryRunVerdict:
      additionalProperties: false
      properties:
        actor:
          $ref: "#/components/schemas/Actor"
        at:
          format: date-time
          type: string
        card:
          type: string
        card_id:
          type: string
        conditions:
          items:
            $ref: "#/components/schemas/Condition"
          type: array
        error:
          type: string
        event_id:
          type: string
        event_kind:
          type: string
        event_seq:
          format: int64
          type: integer
        failure:
          description: set if the launch would fail, because the bot's URL can't be filled in
          type: string
        fires:
          type: boolean
        loop_cut:
          type: boolean
        outsider:
          description: "set if the event was reported as an outsider's, or the card now has an outsider's text without an approval: the launch would be held, or the event ignored"
          enum:
            - hold
            - ignore
          type: string
        subscription_id:
          type: string
        summary:
          type: string
        title:
          description: the card's title after the event
          type: string
      required:
        - event_kind
        - card_id
        - at
        - actor
        - event_id
        - event_seq
        - fires
        - summary
        - conditions
      type: object
    Effect:
      additionalProperties: false
      properties:
        accepted_at:
          description: when the bot accepted the launch
          format: date-time
          type: string
        attempts:
          format: int64
          type: integer
        behind:
          description: "waiting: the id of the earlier launch that must be sent first"
          type: string
        blockers:
          description: "waiting: the names of the unfinished cards that block its card"
          items:
            type: string
          type: array
        bot:
          type: string
        by_member:
          description: it is from a member's trigger, so members may decide about it
          type: boolean
        card:
          description: the name that the card had at the event, such as octo/hello#12 or work-7
          type: string
        card_id:
          type: string
        changed:
          description: "in a list with changes, or for one effect of a keyed card: what the action has changed, while the event is kept"
          type: string
        consume:
          items:
            type: string
          type: array
        consumed:
          type: boolean
        corrected:
          description: "failed, or in the response to a retry: the bot's body or the trigger's args have changed since the rejection. A rerun sends the corrected request, and a retry the old one"
          type: boolean
        created:
          $ref: "#/components/schemas/CreatedCard"
          description: "with changed: the card that an action without a card has created"
        created_at:
          format: date-time
          type: string
        decided:
          $ref: "#/components/schemas/Decided"
          description: the latest decision of an operator
        delivery_started_at:
          description: when a launch of an unsafe bot was sent; set while it is unknown whether the bot received it
          format: date-time
          type: string
        display_name:
          description: what the application called the card at the event, such as NW-103
          type: string
        done_at:
          format: date-time
          type: string
        errors:
          items:
            $ref: "#/components/schemas/AttemptError"
          type: array
        event_kind:
          type: string
        event_seq:
          format: int64
          type: integer
        exceeds_budget:
          description: "in the response to a retry or a rerun: it starts although its bot has reached its daily budget"
          type: boolean
        feed:
          description: it is a launch of the feed
          type: boolean
        for_member:
          description: the caller is a member, so its texts have members' words
          type: boolean
        generation:
          format: int64
          type: integer
        hook:
          description: the hook whose effect writes to GitHub
          type: string
        id:
          type: string
        idle:
          description: the trigger's idle, if activity on the card postpones the launch
          type: string
        ignored_blockers:
          description: the tracker's blockers that the launch did not wait for, because they had no card
          items:
            type: string
          type: array
        key:
          description: the idempotency key; every call that takes the id accepts it too
          type: string
        kind:
          type: string
        launch:
          description: the launch that the effect reports on GitHub, or whose then it applies
          type: string
        left:
          $ref: "#/components/schemas/Departure"
          description: the change of the card for which the launch was cancelled or stopped
        made_good_by:
          description: "failed: the launch whose later run has succeeded, so that this one needs no attention"
          type: string
        not_before:
          description: "pending: the time of the next attempt; waiting: when it is due; claimed: when the lease expires; running: when the run counts as lost without another report"
          format: date-time
          type: string
        order_key:
          description: launches with the same key are sent in order
          type: string
        outcome:
          type: string
        over_budget:
          description: "pending: it waits for its bot's daily budget"
          type: boolean
        person:
          description: the person who caused it, and whose worker fetches it
          type: string
        projection:
          type: string
        reason:
          type: string
        replay:
          description: whether a launch may be sent to the bot twice
          type: string
        repository:
          description: the repository whose worker fetches it
          type: string
        retries:
          description: how often retry_runs has started the run again
          format: int64
          type: integer
        run:
          $ref: "#/components/schemas/Run"
          description: what the bot reported about its run
        run_id:
          type: string
        runner_absent:
          description: "running: its unattended runner has stopped reporting"
          type: boolean
        skipped:
          $ref: "#/components/schemas/SkippedMove"
          description: why an action did not move the card
        state:
          type: string
        subscription:
          type: string
        then:
          description: "of an action of then: its key, such as succeeded"
          type: string
        title:
          description: the title that the card had at the event
          type: string
        undeclared:
          $ref: "#/components/schemas/Undeclared"
          description: the labels and people that an action skipped, because the board doesn't declare them; at most 20 of each
        undelivered:
          description: "with changed: the card was deleted or imported before the change reached its application"
          type: boolean
        updated_at:
          format: date-time
          type: string
        waits_for:
          $ref: "#/components/schemas/Wait"
          description: what the effect waits for, unless its reason says so
        worker:
          type: string
        write:
          $ref: "#/components/schemas/WriteResult"
          description: "with changed: whether that has reached the card's tracker"
      required:
        - id
        - key
        - kind
        - state
        - event_seq
        - event_kind
        - card_id
        - attempts
        - generation
        - created_at
        - updated_at
      type: object
    EffectCause:
      additionalProperties: false
      properties:
        action:
          description: the effects are actions of the subscription
          type: boolean
        answers_since:
          description: when the bot accepted a launch again, after the latest of these had failed
          format: date-time
          type: string
        at_least:
          description: there may be more than count
          type: boolean
        bot:
          type: string
        count:
          description: how many effects wait
          format: int64
          type: integer
        effects:
          description: the latest effects
          items:
            $ref: "#/components/schemas/WaitingEffect"
          type: array
        error:
          description: the latest error, or what the bot asks
          type: string
        hook:
          description: the hook that can't write to GitHub
          type: string
        id:
          description: the cause, for filters. It is the same for later effects with this cause
          type: string
        newest:
          format: date-time
          type: string
        next_try:
          description: the bot gets no launches until then, because it keeps failing or is busy
          format: date-time
          type: string
        oldest:
          format: date-time
          type: string
        paused_by:
          description: who paused the trigger
          type: string
        paused_why:
          type: string
        projection:
          type: string
        reason:
          type: string
        said:
          description: the reason that the bot gave
          type: string
        shared_id:
          description: "of failed effects: the id of their cause in get-failures, which is the same in every tenant"
          type: string
        state:
          description: "the state of the effects. running: their bot asks a person"
          enum:
            - running
            - failed
            - reconcile
            - held
          type: string
        status:
          description: the HTTP status of the bot's latest response
          format: int64
          type: integer
        subscription:
          description: what holds the effects, or has a condition that can't be evaluated
          type: string
        texts:
          description: "with shared: how many different errors the failed effects have"
          format: int64
          type: integer
        triggers:
          description: "with hook: the triggers whose changes are among the failed writes, separated by commas"
          type: string
        webhooks:
          description: the effects apply webhooks of the hook after a look-up
          type: boolean
      required:
        - id
        - state
        - count
        - oldest
        - newest
      type: object
    EffectDetail:
      additionalProperties: false
      properties:
        accepted_at:
          description: when the bot accepted the launch
          format: date-time
          type: string
        attempts:
          format: int64
          type: integer
        behind:
          description: "waiting: the id of the earlier launch that must be sent first"
          type: string
        blockers:
          description: "waiting: the names of the unfinished cards that block its card"
          items:
            type: string
          type: array
        bodies_hidden:
          description: the exchanges lack their bodies, because the caller may not edit the bot
          type: boolean
        bot:
          type: string
        by_member:
          description: it is from a member's trigger, so members may decide about it
          type: boolean
        card:
          description: the name that the card had at the event, such as octo/hello#12 or work-7
          type: string
        card_id:
          type: string
        changed:
          description: "in a list with changes, or for one effect of a keyed card: what the action has changed, while the event is kept"
          type: string
        consume:
          items:
            type: string
          type: array
        consumed:
          type: boolean
        corrected:
          description: "failed, or in the response to a retry: the bot's body or the trigger's args have changed since the rejection. A rerun sends the corrected request, and a retry the old one"
          type: boolean
        created:
          $ref: "#/components/schemas/CreatedCard"
          description: "with changed: the card that an action without a card has created"
        created_at:
          format: date-time
          type: string
        decided:
          $ref: "#/components/schemas/Decided"
          description: the latest decision of an operator
        delivery_started_at:
          description: when a launch of an unsafe bot was sent; set while it is unknown whether the bot received it
          format: date-time
          type: string
        display_name:
          description: what the application called the card at the event, such as NW-103
          type: string
        done_at:
          format: date-time
          type: string
        errors:
          items:
            $ref: "#/components/schemas/AttemptError"
          type: array
        event:
          $ref: "#/components/schemas/Event"
        event_kind:
          type: string
        event_seq:
          format: int64
          type: integer
        exceeds_budget:
          description: "in the response to a retry or a rerun: it starts although its bot has reached its daily budget"
          type: boolean
        exchanges:
          description: the recorded requests and responses, oldest first; returned only by get-effect
          items:
            $ref: "#/components/schemas/Exchange"
          type: array
        feed:
          description: it is a launch of the feed
          type: boolean
        for_member:
          description: the caller is a member, so its texts have members' words
          type: boolean
        generation:
          format: int64
          type: integer
        history:
          items:
            $ref: "#/components/schemas/HistoryEntry"
          type: array
        hook:
          description: the hook whose effect writes to GitHub
          type: string
        id:
          type: string
        idle:
          description: the trigger's idle, if activity on the card postpones the launch
          type: string
        ignored_blockers:
          description: the tracker's blockers that the launch did not wait for, because they had no card
          items:
            type: string
          type: array
        key:
          description: the idempotency key; every call that takes the id accepts it too
          type: string
        kind:
          type: string
        launch:
          description: the launch that the effect reports on GitHub, or whose then it applies
          type: string
        left:
          $ref: "#/components/schemas/Departure"
          description: the change of the card for which the launch was cancelled or stopped
        lock:
          description: what the event did to the lock of the conversation, as in the timeline
          type: string
        made_good_by:
          description: "failed: the launch whose later run has succeeded, so that this one needs no attention"
          type: string
        not_before:
          description: "pending: the time of the next attempt; waiting: when it is due; claimed: when the lease expires; running: when the run counts as lost without another report"
          format: date-time
          type: string
        order_key:
          description: launches with the same key are sent in order
          type: string
        outcome:
          type: string
        output:
          description: the bounded log of the launch's runs, without secrets; returned only by get-effect
          type: string
        over_budget:
          description: "pending: it waits for its bot's daily budget"
          type: boolean
        person:
          description: the person who caused it, and whose worker fetches it
          type: string
        projection:
          type: string
        reason:
          type: string
        replay:
          description: whether a launch may be sent to the bot twice
          type: string
        repository:
          description: the repository whose worker fetches it
          type: string
        request:
          $ref: "#/components/schemas/SentRequest"
          description: the latest request to the bot, without its secrets, if it had the default body; returned only by get-effect
        retries:
          description: how often retry_runs has started the run again
          format: int64
          type: integer
        run:
          $ref: "#/components/schemas/Run"
          description: what the bot reported about its run
        run_id:
          type: string
        runner_absent:
          description: "running: its unattended runner has stopped reporting"
          type: boolean
        skipped:
          $ref: "#/components/schemas/SkippedMove"
          description: why an action did not move the card
        state:
          type: string
        subscription:
          type: string
        then:
          description: "of an action of then: its key, such as succeeded"
          type: string
        title:
          description: the title that the card had at the event
          type: string
        undeclared:
          $ref: "#/components/schemas/Undeclared"
          description: the labels and people that an action skipped, because the board doesn't declare them; at most 20 of each
        undelivered:
          description: "with changed: the card was deleted or imported before the change reached its application"
          type: boolean
        updated_at:
          format: date-time
          type: string
        wait:
          description: the code of what it waits for, as in explain, such as no_worker
          type: string
        waits:
          description: what an effect that is due waits for, and who can change it
          type: string
        waits_for:
          $ref: "#/components/schemas/Wait"
          description: what the effect waits for, unless its reason says so
        worker:
          type: string
        write:
          $ref: "#/components/schemas/WriteResult"
          description: "with changed: whether that has reached the card's tracker"
      required:
        - history
        - event
        - id
        - key
        - kind
        - state
        - event_seq
        - event_kind
        - card_id
        - attempts
        - generation
        - created_at
        - updated_at
      type: object
    EffectFilter:
      additionalProperties: false
      properties:
        bot_id:
          type: string
        by_member:
          type: boolean
        reason:
          type: string
        state:
          type: string
        subscription_id:
          type: string
        updated_before:
          format: date-time
          type: string
        updated_from:
          format: date-time
          type: string
      type: object
    Ended:
      additionalProperties: false
      properties:
        actions:
          format: int64
          type: integer
        comments:
          description: comments that are on their cards, and are not posted to the tracker
          format: int64
          type: integer
        failed_writes:
          format: int64
          type: integer
        held:
          description: launches that have consumed a label, and are held for an operator instead
          format: int64
          type: integer
        launches:
          format: int64
          type: integer
      type: object
    EndedProcess:
      additionalProperties: false
      properties:
        id:
          description: what the ids of its fetches began with, before a hyphen
          maxLength: 1000
          pattern: ^[A-Za-z0-9]{8,27}$
          type: string
        shut_down:
          description: it was shut down, so its runs are deferred; otherwise they are lost
          type: boolean
      required:
        - id
      type: object
    Ending:
      additionalProperties: false
      properties:
        bot:
          type: string
        effect:
          type: string
        stops:
          description: its run would be stopped; otherwise the launch would be cancelled before it is sent
          type: boolean
        subscription:
          type: string
        title:
          description: the trigger's title
          type: string
      required:
        - effect
        - subscription
      type: object
    Event:
      additionalProperties: false
      properties:
        account:
          $ref: "#/components/schemas/Account"
        action:
          $ref: "#/components/schemas/ActionRef"
        actor:
          $ref: "#/components/schemas/Actor"
        added:
          items:
            type: string
          type: array
        after:
          $ref: "#/components/schemas/Snapshot"
        at:
          format: date-time
          type: string
        before:
          $ref: "#/components/schemas/Snapshot"
        board_id:
          type: string
        bulk:
          type: string
        by_run:
          type: string
        card:
          type: string
        card_id:
          type: string
        card_ref:
          type: string
        card_rev:
          format: int64
          type: integer
        cause:
          $ref: "#/components/schemas/Cause"
        comment:
          $ref: "#/components/schemas/CommentText"
        comment_id:
          type: string
        contains:
          description: the kinds of changes that the edit has made, if there are several
          items:
            type: string
          type: array
        data: {}
        due_only:
          description: the due date has changed, and the title and the body have not
          type: boolean
        eid:
          type: string
        fires:
          type: string
        from_column:
          type: string
        kind:
          type: string
        late_comment:
          type: string
        logged_at:
          format: date-time
          type: string
        mirrors_decision:
          type: boolean
        notice:
          $ref: "#/components/schemas/Notice"
        occurred_at:
          description: when the change, or the one that led to it, happened at its source
          format: date-time
          type: string
        on_behalf_of:
          type: string
        payload:
          type: string
        problem:
          $ref: "#/components/schemas/ProblemReport"
        projected_seq:
          format: int64
          type: integer
        refused:
          description: "the fields of a result that the application didn't store, and has taken back: column, labels, assignees, due or locked"
          items:
            type: string
          type: array
        removed:
          items:
            type: string
          type: array
        requires:
          items:
            type: string
          type: array
        seq:
          format: int64
          type: integer
        source:
          type: string
        started_at:
          format: date-time
          type: string
        tenant_id:
          type: string
        to_column:
          type: string
        traceparent:
          type: string
        tracker_at:
          format: date-time
          type: string
        webhook:
          $ref: "#/components/schemas/Webhook"
      required:
        - tenant_id
        - seq
        - source
        - eid
        - kind
        - at
        - actor
      type: object
    EventBrief:
      additionalProperties: false
      properties:
        actor:
          $ref: "#/components/schemas/Actor"
        at:
          format: date-time
          type: string
        kind:
          type: string
        seq:
          format: int64
          type: integer
      required:
        - seq
        - kind
        - at
        - actor
      type: object
    EventFilter:
      additionalProperties: false
      properties:
        actors:
          description: "who made the change: GitHub logins, names of people as the web UI shows them, or bots, such as bot:fixer"
          items:
            maxLength: 255
            type: string
          maxItems: 100
          type: array
        board:
          description: the board that the card is on, and whose columns the trigger names, by name or id
          maxLength: 1000
          type: string
        cards:
          description: which cards the trigger sees; a local card counts as an issue. By default issues. A trigger that reads a pull_request field, or names an event of a pull request, a launch or another system, sees all, but closes no pull request, and gets only the reviews, closes and merges of linked ones
          enum:
            - issues
            - pull_requests
            - all
          type: string
        command:
          description: a new comment has this command, such as /fix
          maxLength: 64
          type: string
        from:
          description: the column that the card leaves
          maxLength: 1000
          type: string
        kinds:
          description: the event is of one of these kinds, which may be custom ones such as ci.failed
          items:
            maxLength: 1000
            type: string
          maxItems: 100
          type: array
        schedule:
          description: "a cron schedule: minute, hour, day of the month, month and weekday, such as 0 9 * * 1-5"
          format: multiline
          maxLength: 200
          type: string
        sources:
          description: the event is from one of these sources
          items:
            maxLength: 1000
            type: string
          maxItems: 100
          type: array
        to:
          description: the column that the card enters
          maxLength: 1000
          type: string
        zone:
          description: the time zone of the schedule, of an action's due and of dates in expressions, such as Europe/Berlin
          maxLength: 63
          type: string
      type: object
    EventPage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/Event"
          type: array
        next:
          format: int64
          type: integer
      required:
        - items
      type: object
    Exchange:
      additionalProperties: false
      properties:
        accepted:
          description: the bot accepted the launch
          type: boolean
        at:
          description: when the attempt ended; its entry in errors has the same time
          format: date-time
          type: string
        attempt:
          format: int64
          type: integer
        bot_id:
          type: string
        custom_body:
          description: the body is not triggerd's default
          type: boolean
        generation:
          format: int64
          type: integer
        headers:
          additionalProperties:
            type: string
          description: the bot's custom headers, except those with its secret
          type: object
        method:
          type: string
        request:
          description: the first 4 KiB of the request's body; absent for a default body that was accepted
          type: string
        request_cut:
          description: the request's body was longer
          type: boolean
        response:
          description: the first 2 KiB of the response's body
          type: string
        response_cut:
          description: the response's body was longer
          type: boolean
        status:
          description: absent if there was no response
          format: int64
          type: integer
        took_ms:
          format: int64
          type: integer
        url:
          description: without what the bot's url hides
          type: string
      required:
        - at
        - attempt
        - bot_id
        - method
        - url
      type: object
    Explanation:
      additionalProperties: false
      properties:
        actions:
          items:
            $ref: "#/components/schemas/ActionEntry"
          type: array
        answer:
          type: string
        card_id:
          type: string
        distance:
          description: how far the card is from firing the trigger. Each page begins with the lowest
          format: int64
          type: integer
        event:
          $ref: "#/components/schemas/EventBrief"
        failed:
          $ref: "#/components/schemas/Condition"
        latest:
          $ref: "#/components/schemas/Verdict"
        next_step:
          description: details of the wait, and how to end it
          type: string
        notes:
          items:
            type: string
          type: array
        pending_change:
          $ref: "#/components/schemas/PendingChange"
          description: a keyed card's first change that has yet to be applied
        relabel:
          type: string
        row:
          $ref: "#/components/schemas/LogEntry"
        sentence:
          type: string
        short:
          description: the answer in a few words
          type: string
        stage:
          description: 0 starts a bot, 1 a later round, and 2 an action
          format: int64
          type: integer
        subscription:
          type: string
        taker:
          $ref: "#/components/schemas/Taker"
        unrelated:
          description: the card can't fire the trigger, and has not. A feed is unrelated unless its launch has failed
          type: boolean
        verdict:
          $ref: "#/components/schemas/Verdict"
        wait:
          description: the code for what a pending launch waits for
          type: string
      required:
        - card_id
        - subscription
        - answer
        - sentence
      type: object
    Exported:
      additionalProperties: false
      properties:
        file:
          description: the contents of a triggers.yaml
          type: string
        left_out:
          description: what can't be applied and is omitted
          items:
            $ref: "#/components/schemas/LeftOut"
          type: array
        secrets:
          description: the environment variables from which the secrets of new bots and hooks are read
          items:
            type: string
          type: array
      required:
        - file
        - secrets
        - left_out
      type: object
    External:
      additionalProperties: false
      properties:
        id:
          type: string
        key:
          type: string
        number:
          format: int64
          type: integer
        provider:
          type: string
        pull_request:
          type: boolean
        repo:
          type: string
        url:
          type: string
      required:
        - provider
        - repo
        - number
      type: object
    FailureCause:
      additionalProperties: false
      properties:
        bots:
          description: the names of the ten bots with the most of these effects
          items:
            type: string
          type: array
        by_member:
          description: members' triggers or bots have failed
          type: boolean
        corrected:
          description: how many were rejected before their template or args changed. A bulk rerun with corrected sends those
          format: int64
          type: integer
        count:
          format: int64
          type: integer
        effect:
          description: one of the effects
          type: string
        error:
          description: the latest error of that effect
          type: string
        first:
          description: the first error that is still stored
          format: date-time
          type: string
        host:
          description: where the requests went. Without a host, the cause has the name of the bot, trigger, projection or connection
          type: string
        id:
          description: the same in every tenant. It selects these effects in the field causes of a bulk decision
          type: string
        last:
          description: the latest error
          format: date-time
          type: string
        reason:
          type: string
        status:
          description: the HTTP status of each effect's latest response
          format: int64
          type: integer
        tenants:
          format: int64
          type: integer
        what:
          description: the cause in a few words
          type: string
        worst_tenants:
          description: the ten tenants with the most of these effects
          items:
            type: string
          type: array
      required:
        - id
        - what
        - count
        - tenants
        - worst_tenants
        - first
        - last
        - effect
      type: object
    Failures:
      additionalProperties: false
      properties:
        at_least:
          description: not all effects were read, so each count may be higher
          type: boolean
        causes:
          description: up to 100, the largest first. Those of members come last
          items:
            $ref: "#/components/schemas/FailureCause"
          type: array
        count:
          description: how many effects have failed
          format: int64
          type: integer
        more_causes:
          description: how many further causes the totals include
          format: int64
          type: integer
        outages:
          $ref: "#/components/schemas/Outages"
          description: the causes of launches that have not failed yet, and wait for a failing receiver; absent if there are none
        shares:
          $ref: "#/components/schemas/CauseShares"
          description: divides the totals; absent if members have no cause
        tenants:
          description: how many tenants have such effects
          format: int64
          type: integer
      required:
        - causes
        - count
        - tenants
      type: object
    Features:
      additionalProperties: false
      properties:
        connection:
          description: a tracker is connected, so cards can have pull requests, outsiders and locks
          type: boolean
        declared_boards:
          description: an application declares at least one board
          type: boolean
        limited_runs:
          description: runs_per_month applies to the tenant's members, and so do its limits on speed
          type: boolean
        new_cards:
          description: an action can create a card. False if all boards are declared
          type: boolean
      required:
        - connection
        - declared_boards
        - new_cards
      type: object
    FetchBody:
      additionalProperties: false
      properties:
        busy:
          description: return immediately and without launches. An instance without a free slot uses this to renew the other fields
          type: boolean
        ended:
          description: earlier processes of this instance that are certainly gone. The runs that they still hold end
          items:
            $ref: "#/components/schemas/EndedProcess"
          maxItems: 20
          type: array
        fetch:
          description: "a new id for each fetch. Reuse it until you get a response: a retry returns the same launches"
          maxLength: 1000
          pattern: ^[A-Za-z0-9-]{8,64}$
          type: string
        for:
          description: fetch only the launches that these people caused, and those of keeps. The names are as in a trigger's on.actors
          items:
            maxLength: 255
            type: string
          maxItems: 20
          type: array
        instance:
          description: the name of the instance that fetches. At most 100 can fetch at the same time
          maxLength: 100
          minLength: 1
          pattern: ^[!-~]+$
          type: string
        keeps:
          description: the ids of cards whose launches are reserved for this instance, until it omits them or has not fetched for 90 seconds
          items:
            maxLength: 255
            type: string
          maxItems: 100
          type: array
        list_finished:
          description: list the finished cards among keeps in the response
          type: boolean
        max:
          default: 1
          description: the maximum number of launches to return
          format: int64
          maximum: 100
          minimum: 1
          type: integer
        repositories:
          description: fetch only the launches of these repositories, each as OWNER/NAME or a URL
          items:
            maxLength: 255
            type: string
          maxItems: 100
          type: array
        resume:
          description: the launches that are deferred for one of these red bases become due
          items:
            $ref: "#/components/schemas/BaseWait"
          maxItems: 100
          type: array
        stranded:
          description: the worktrees of finished cards that need attention, until the instance omits them or has not fetched for 90 seconds
          items:
            $ref: "#/components/schemas/Stranded"
          maxItems: 20
          type: array
        wait:
          description: how many seconds to wait for a launch
          format: int64
          maximum: 60
          minimum: 0
          type: integer
      required:
        - fetch
        - instance
      type: object
    FetchedLaunch:
      additionalProperties: false
      properties:
        attempt:
          format: int64
          type: integer
        body:
          description: what a bot of the kind http receives
        generation:
          format: int64
          type: integer
        key:
          description: the same in every attempt
          type: string
      required:
        - key
        - attempt
        - generation
        - body
      type: object
    FetchedPage:
      additionalProperties: false
      properties:
        features:
          description: "with launches: red_base says that their reports may have that field"
          items:
            type: string
          type: array
        finished:
          description: "with list_finished: the cards of keeps that are in a terminal column or do not exist"
          items:
            type: string
          type: array
        launches:
          items:
            $ref: "#/components/schemas/FetchedLaunch"
          type: array
        silent_after_seconds:
          description: a run that does not report for this long is lost, and the instance must stop it
          format: int64
          type: integer
      required:
        - launches
        - silent_after_seconds
      type: object
    FiredBrief:
      additionalProperties: false
      properties:
        at:
          format: date-time
          type: string
        card:
          type: string
        card_id:
          type: string
        effect:
          type: string
      required:
        - effect
        - at
      type: object
    FleetEffect:
      additionalProperties: false
      properties:
        accepted_at:
          description: when the bot accepted the launch
          format: date-time
          type: string
        attempts:
          format: int64
          type: integer
        behind:
          description: "waiting: the id of the earlier launch that must be sent first"
          type: string
        blockers:
          description: "waiting: the names of the unfinished cards that block its card"
          items:
            type: string
          type: array
        bot:
          type: string
        by_member:
          description: it is from a member's trigger, so members may decide about it
          type: boolean
        card:
          description: the name that the card had at the event, such as octo/hello#12 or work-7
          type: string
        card_id:
          type: string
        changed:
          description: "in a list with changes, or for one effect of a keyed card: what the action has changed, while the event is kept"
          type: string
        consume:
          items:
            type: string
          type: array
        consumed:
          type: boolean
        corrected:
          description: "failed, or in the response to a retry: the bot's body or the trigger's args have changed since the rejection. A rerun sends the corrected request, and a retry the old one"
          type: boolean
        created:
          $ref: "#/components/schemas/CreatedCard"
          description: "with changed: the card that an action without a card has created"
        created_at:
          format: date-time
          type: string
        decided:
          $ref: "#/components/schemas/Decided"
          description: the latest decision of an operator
        delivery_started_at:
          description: when a launch of an unsafe bot was sent; set while it is unknown whether the bot received it
          format: date-time
          type: string
        display_name:
          description: what the application called the card at the event, such as NW-103
          type: string
        done_at:
          format: date-time
          type: string
        errors:
          items:
            $ref: "#/components/schemas/AttemptError"
          type: array
        event_kind:
          type: string
        event_seq:
          format: int64
          type: integer
        exceeds_budget:
          description: "in the response to a retry or a rerun: it starts although its bot has reached its daily budget"
          type: boolean
        feed:
          description: it is a launch of the feed
          type: boolean
        for_member:
          description: the caller is a member, so its texts have members' words
          type: boolean
        generation:
          format: int64
          type: integer
        hook:
          description: the hook whose effect writes to GitHub
          type: string
        id:
          type: string
        idle:
          description: the trigger's idle, if activity on the card postpones the launch
          type: string
        ignored_blockers:
          description: the tracker's blockers that the launch did not wait for, because they had no card
          items:
            type: string
          type: array
        key:
          description: the idempotency key; every call that takes the id accepts it too
          type: string
        kind:
          type: string
        launch:
          description: the launch that the effect reports on GitHub, or whose then it applies
          type: string
        left:
          $ref: "#/components/schemas/Departure"
          description: the change of the card for which the launch was cancelled or stopped
        made_good_by:
          description: "failed: the launch whose later run has succeeded, so that this one needs no attention"
          type: string
        not_before:
          description: "pending: the time of the next attempt; waiting: when it is due; claimed: when the lease expires; running: when the run counts as lost without another report"
          format: date-time
          type: string
        order_key:
          description: launches with the same key are sent in order
          type: string
        outcome:
          type: string
        over_budget:
          description: "pending: it waits for its bot's daily budget"
          type: boolean
        person:
          description: the person who caused it, and whose worker fetches it
          type: string
        projection:
          type: string
        reason:
          type: string
        replay:
          description: whether a launch may be sent to the bot twice
          type: string
        repository:
          description: the repository whose worker fetches it
          type: string
        retries:
          description: how often retry_runs has started the run again
          format: int64
          type: integer
        run:
          $ref: "#/components/schemas/Run"
          description: what the bot reported about its run
        run_id:
          type: string
        runner_absent:
          description: "running: its unattended runner has stopped reporting"
          type: boolean
        skipped:
          $ref: "#/components/schemas/SkippedMove"
          description: why an action did not move the card
        state:
          type: string
        subscription:
          type: string
        tenant:
          type: string
        then:
          description: "of an action of then: its key, such as succeeded"
          type: string
        title:
          description: the title that the card had at the event
          type: string
        undeclared:
          $ref: "#/components/schemas/Undeclared"
          description: the labels and people that an action skipped, because the board doesn't declare them; at most 20 of each
        undelivered:
          description: "with changed: the card was deleted or imported before the change reached its application"
          type: boolean
        updated_at:
          format: date-time
          type: string
        waits_for:
          $ref: "#/components/schemas/Wait"
          description: what the effect waits for, unless its reason says so
        worker:
          type: string
        write:
          $ref: "#/components/schemas/WriteResult"
          description: "with changed: whether that has reached the card's tracker"
      required:
        - tenant
        - id
        - key
        - kind
        - state
        - event_seq
        - event_kind
        - card_id
        - attempts
        - generation
        - created_at
        - updated_at
      type: object
    Foreseen:
      additionalProperties: false
      properties:
        bot:
          type: string
        does:
          description: what the trigger's do would do, instead of launching a bot
          type: string
        place:
          description: the place in line, if the bot is full
          format: int64
          type: integer
        promotes:
          description: the bot is assigned to the card, not launched
          type: boolean
        short:
          description: the same in a few words
          type: string
        spends:
          description: the labels that the launch consumes
          items:
            type: string
          type: array
        subscription:
          type: string
        then:
          description: what the trigger would do during and after the run
          items:
            $ref: "#/components/schemas/ForeseenAction"
          type: array
        title:
          description: the trigger's title, if it has one
          type: string
        wait:
          description: the code for what the launch would wait for, as in explain
          type: string
        why:
          description: why the launch would not begin immediately, as in explain
          type: string
      required:
        - subscription
        - bot
      type: object
    ForeseenAction:
      additionalProperties: false
      properties:
        does:
          type: string
        then:
          description: its key in then, such as succeeded
          type: string
      required:
        - then
        - does
      type: object
    Gap:
      additionalProperties: false
      properties:
        cards:
          description: how many cards lack the fields
          format: int64
          type: integer
        connection:
          description: the connection whose import has not ended
          type: string
        reason:
          description: a code for what is missing
          type: string
        text:
          type: string
      required:
        - reason
        - text
      type: object
    GitHubSpec:
      additionalProperties: false
      properties:
        event:
          description: "instead of workflow: the type of a repository_dispatch event, which starts the workflows that listen for it"
          maxLength: 100
          type: string
        id_input:
          description: the workflow input that receives the launch's id. With the id in its run-name, triggerd finds the run even if GitHub's response is lost
          maxLength: 255
          type: string
        ref:
          description: the branch or tag on which the workflow runs, such as main
          maxLength: 255
          type: string
        repository:
          description: the repository, such as octo/hello, or its URL
          maxLength: 255
          type: string
        workflow:
          description: the file of a workflow with workflow_dispatch, such as implement.yml. Its inputs are the trigger's args
          maxLength: 255
          pattern: ^[A-Za-z0-9._-]+\.ya?ml$
          patternDescription: the name of a file in .github/workflows, such as implement.yml
          type: string
      required:
        - repository
      type: object
    Grant:
      additionalProperties: false
      properties:
        role:
          enum:
            - editor
            - viewer
          type: string
        tenant:
          type: string
      required:
        - tenant
        - role
      type: object
    Guard:
      additionalProperties: false
      properties:
        discard_sweep:
          maxLength: 1000
          type: string
        discard_to:
          format: int64
          type: integer
        discarded_at:
          format: date-time
          maxLength: 1000
          type: string
        from_seq:
          format: int64
          type: integer
        storm_from:
          format: date-time
          maxLength: 1000
          type: string
        storm_to:
          format: date-time
          maxLength: 1000
          type: string
      type: object
    HealthReport:
      additionalProperties: false
      properties:
        backlogs:
          description: the queues of bots that are long or late
          items:
            $ref: "#/components/schemas/Backlog"
          type: array
        failures:
          $ref: "#/components/schemas/Failures"
          description: the causes of the failed effects, also of omitted tenants
        members:
          $ref: "#/components/schemas/MemberProblems"
          description: "in the report of all tenants: counts the troubles with by_member, which come last, and those of omitted tenants"
        more_tenants:
          type: boolean
        omitted_at_least:
          description: there may be more than these numbers
          type: boolean
        omitted_failing:
          description: how many of those have failed or unconfirmed effects, a failing trigger or connection, or a storm
          format: int64
          type: integer
        omitted_tenants:
          description: how many tenants with unfinished work or a problem were not checked, apart from those of members
          format: int64
          type: integer
        outages:
          $ref: "#/components/schemas/Outages"
          description: "in the report of all tenants: why launches wait for a failing receiver, also in omitted tenants"
        progress:
          description: bulk work that is under way, which is no problem
          items:
            $ref: "#/components/schemas/Progress"
          type: array
        troubles:
          description: the worst first; empty if there are no problems
          items:
            $ref: "#/components/schemas/Trouble"
          type: array
      required:
        - troubles
      type: object
    HistoryEntry:
      additionalProperties: false
      properties:
        action:
          type: string
        at:
          format: date-time
          type: string
        attempts:
          format: int64
          type: integer
        by:
          type: string
        card_rev:
          format: int64
          type: integer
        from:
          type: string
        id:
          type: string
        note:
          type: string
        outcome:
          type: string
        reason:
          type: string
        run_id:
          type: string
        started_at:
          format: date-time
          type: string
      required:
        - id
        - action
        - by
        - at
        - from
        - attempts
      type: object
    Hook:
      additionalProperties: false
      properties:
        app_id:
          description: the id of a GitHub App, whose private key is the token
          format: int64
          minimum: 1
          type: integer
        attribution:
          description: an action's comment begins with a line that names its trigger
          type: boolean
        auth:
          description: "provider webhook: how requests are authenticated. standard: Standard Webhooks; hmac: an HMAC-SHA256 of the body; bearer: the secret itself; slack: Slack's signature"
          enum:
            - standard
            - hmac
            - bearer
            - slack
          type: string
        auth_header:
          description: the header that has the HMAC or the token; by default X-Hub-Signature-256 or Authorization
          maxLength: 100
          type: string
        blockers:
          description: the issues that block an issue on the tracker become its card's blockers. If omitted, true for a new connection to a tracker other than Jira, and otherwise unchanged
          type: boolean
        board:
          description: the board that receives the cards. Required, except with provider webhook
          maxLength: 1000
          type: string
        bot_accounts:
          description: logins whose changes and comments count as a bot's. Not for GitHub, which marks its bots
          items:
            maxLength: 1000
            type: string
          maxItems: 100
          type: array
        columns:
          $ref: "#/components/schemas/HookColumns"
          description: columns of that board. Required with it
        commands:
          description: trusted people can comment /triggerd why, stop, approve or retry. If omitted, true for a new connection to a tracker other than Jira, and otherwise unchanged
          type: boolean
        comments:
          description: the issues' comments appear on the cards, fire card.commented, and answer questions. If omitted, true for a new connection to a tracker or Slack, and otherwise unchanged
          type: boolean
        event:
          $ref: "#/components/schemas/HookEvent"
          description: "provider webhook: the custom event that a request stands for"
        ignore_checks:
          description: names of checks or workflows that don't count; * matches any text
          items:
            maxLength: 1000
            type: string
          maxItems: 100
          type: array
        import_closed:
          description: "GitHub, Gitea and Forgejo, with a token: closed items that are not locked become cards, too. Until a person changes such a card, only sweeps that lock see it"
          type: boolean
        include_restricted:
          description: "Jira: issues with a security level and internal notes reach the board. With auth slack: every event is stored. All viewers of the tenant can then read them"
          type: boolean
        link_pull_requests:
          description: link a pull request to the card of each issue that it closes, and to the card of a run that reports it. Its reviews, checks and merge are then events of those cards
          type: boolean
        name:
          description: "the identity: unique among the tenant's resources of its kind, and it never changes"
          maxLength: 1000
          pattern: ^[a-z0-9][a-z0-9-]{0,62}$
          type: string
        payload:
          description: an event that a webhook caused has that webhook's JSON as event.data
          type: boolean
        project:
          description: "the URL of a GitHub project that the board follows: its statuses are the columns. It needs a token"
          maxLength: 255
          type: string
        provider:
          description: where the webhooks come from, such as github; webhook turns any system's requests into custom events
          maxLength: 1000
          minLength: 1
          type: string
        pull_requests:
          description: pull requests become cards, too
          type: boolean
        repositories:
          description: the repositories whose issues become cards, such as octo/hello, or octo/* for all of an owner's. By default, every repository that sends webhooks here; with a project, only the issues on it
          items:
            maxLength: 1000
            type: string
          maxItems: 1000
          type: array
        review_bots:
          description: logins whose reviews reach the prompt as machine text, and start nothing
          items:
            maxLength: 1000
            type: string
          maxItems: 100
          type: array
        secret:
          description: the secret. If it is omitted, the stored one is kept, or a new one is generated and shown once
          maxLength: 4096
          type: string
        server:
          description: the URL of the tracker, such as a GitHub Enterprise Server. With auth slack and a token, that of Slack; by default https://slack.com
          maxLength: 2048
          type: string
        status:
          $ref: "#/components/schemas/HookStatus"
          readOnly: true
        status_labels:
          description: "Gitea and Forgejo: the scope of the exclusive labels that stand for the columns, such as status for status/ready"
          maxLength: 63
          type: string
        token:
          description: a token for the tracker, the private key of the GitHub App app_id, or with auth slack an app-level token for Socket Mode. It is never shown; without it the stored one is kept
          format: multiline
          maxLength: 4096
          type: string
          writeOnly: true
        writes:
          $ref: "#/components/schemas/HookWrites"
          description: what triggerd writes to the tracker, if it has a token
      required:
        - status
        - name
        - provider
      type: object
    HookColumns:
      additionalProperties: false
      properties:
        closed:
          description: the column for closed issues. Saving makes it terminal
          maxLength: 1000
          type: string
        not_planned:
          description: a second terminal column, for issues that are closed as not planned or as duplicates, and pull requests that are closed without a merge. A new connection takes the board's column Dropped or Canceled, and a file that omits the field keeps it
          maxLength: 1000
          type: string
        open:
          description: the column for open issues
          maxLength: 1000
          type: string
      required:
        - open
        - closed
      type: object
    HookDelivery:
      additionalProperties: false
      properties:
        at:
          format: date-time
          type: string
        bad_signature:
          type: boolean
        event:
          description: such as issues.labeled
          type: string
        id:
          description: the sender's id of the delivery
          type: string
        payload_omitted:
          description: it was accepted, but its events lack its payload
          type: boolean
        repository:
          type: string
        signed:
          description: it was rejected although its signature was valid
          type: boolean
        status:
          enum:
            - accepted
            - duplicate
            - ignored
            - refused
          type: string
        webhook:
          description: GitHub's id of the webhook
          format: int64
          type: integer
        why:
          description: why it was ignored or rejected, and what to do
          type: string
      required:
        - at
        - status
      type: object
    HookEvent:
      additionalProperties: false
      properties:
        card:
          description: the name, the id or a link of the event's card. If no card has it, the event has no card
          maxLength: 4096
          type: string
        each:
          description: a list of objects in CEL, such as data.alerts. Each item becomes an event, and is the data that the other fields read
          maxLength: 4096
          type: string
        id:
          description: the event's id, such as ${data.build.id}. By default the sender's id with auth standard and slack, and otherwise a hash of the body, which counts for ten minutes
          maxLength: 4096
          type: string
        kind:
          description: the event's kind, such as ci.failed or alert.${data.status}. Required, except with auth slack
          maxLength: 4096
          type: string
        when:
          description: a condition in CEL on data and headers; other requests are ignored
          format: multiline
          maxLength: 4096
          type: string
      type: object
    HookGitHub:
      additionalProperties: false
      properties:
        asked_at:
          description: when the tracker was last polled for all changes
          format: date-time
          maxLength: 1000
          type: string
        import:
          $ref: "#/components/schemas/HookImport"
          description: the latest import of issues
        missed:
          description: how many changes were found that the tracker had not delivered
          format: int64
          type: integer
        missed_at:
          description: when the latest of them was found
          format: date-time
          maxLength: 1000
          type: string
        next_at:
          description: when it is polled next
          format: date-time
          maxLength: 1000
          type: string
        problem:
          description: why triggerd can't read everything that it should, and what to do
          maxLength: 1000
          type: string
        repositories:
          description: how many repositories are followed
          format: int64
          type: integer
      required:
        - repositories
      type: object
    HookImport:
      additionalProperties: false
      properties:
        began_at:
          format: date-time
          maxLength: 1000
          type: string
        done:
          description: how many issues and pull requests were read
          format: int64
          type: integer
        ended_at:
          format: date-time
          maxLength: 1000
          type: string
        total:
          description: the estimated total
          format: int64
          type: integer
      required:
        - began_at
        - done
        - total
      type: object
    HookRequest:
      additionalProperties: false
      properties:
        app_id:
          description: the id of a GitHub App, whose private key is the token
          format: int64
          minimum: 1
          type: integer
        attribution:
          description: an action's comment begins with a line that names its trigger
          type: boolean
        auth:
          description: "provider webhook: how requests are authenticated. standard: Standard Webhooks; hmac: an HMAC-SHA256 of the body; bearer: the secret itself; slack: Slack's signature"
          enum:
            - standard
            - hmac
            - bearer
            - slack
          type: string
        auth_header:
          description: the header that has the HMAC or the token; by default X-Hub-Signature-256 or Authorization
          maxLength: 100
          type: string
        blockers:
          description: the issues that block an issue on the tracker become its card's blockers. If omitted, true for a new connection to a tracker other than Jira, and otherwise unchanged
          type: boolean
        board:
          description: the board that receives the cards. Required, except with provider webhook
          maxLength: 1000
          type: string
        bot_accounts:
          description: logins whose changes and comments count as a bot's. Not for GitHub, which marks its bots
          items:
            maxLength: 1000
            type: string
          maxItems: 100
          type: array
        columns:
          $ref: "#/components/schemas/HookColumns"
          description: columns of that board. Required with it
        commands:
          description: trusted people can comment /triggerd why, stop, approve or retry. If omitted, true for a new connection to a tracker other than Jira, and otherwise unchanged
          type: boolean
        comments:
          description: the issues' comments appear on the cards, fire card.commented, and answer questions. If omitted, true for a new connection to a tracker or Slack, and otherwise unchanged
          type: boolean
        event:
          $ref: "#/components/schemas/HookEvent"
          description: "provider webhook: the custom event that a request stands for"
        ignore_checks:
          description: names of checks or workflows that don't count; * matches any text
          items:
            maxLength: 1000
            type: string
          maxItems: 100
          type: array
        import_closed:
          description: "GitHub, Gitea and Forgejo, with a token: closed items that are not locked become cards, too. Until a person changes such a card, only sweeps that lock see it"
          type: boolean
        include_restricted:
          description: "Jira: issues with a security level and internal notes reach the board. With auth slack: every event is stored. All viewers of the tenant can then read them"
          type: boolean
        link_pull_requests:
          description: link a pull request to the card of each issue that it closes, and to the card of a run that reports it. Its reviews, checks and merge are then events of those cards
          type: boolean
        name:
          description: "the identity: unique among the tenant's resources of its kind, and it never changes"
          maxLength: 1000
          pattern: ^[a-z0-9][a-z0-9-]{0,62}$
          type: string
        payload:
          description: an event that a webhook caused has that webhook's JSON as event.data
          type: boolean
        project:
          description: "the URL of a GitHub project that the board follows: its statuses are the columns. It needs a token"
          maxLength: 255
          type: string
        provider:
          description: where the webhooks come from, such as github; webhook turns any system's requests into custom events
          maxLength: 1000
          minLength: 1
          type: string
        pull_requests:
          description: pull requests become cards, too
          type: boolean
        repositories:
          description: the repositories whose issues become cards, such as octo/hello, or octo/* for all of an owner's. By default, every repository that sends webhooks here; with a project, only the issues on it
          items:
            maxLength: 1000
            type: string
          maxItems: 1000
          type: array
        review_bots:
          description: logins whose reviews reach the prompt as machine text, and start nothing
          items:
            maxLength: 1000
            type: string
          maxItems: 100
          type: array
        secret:
          description: the secret. If it is omitted, the stored one is kept, or a new one is generated and shown once
          maxLength: 4096
          type: string
        server:
          description: the URL of the tracker, such as a GitHub Enterprise Server. With auth slack and a token, that of Slack; by default https://slack.com
          maxLength: 2048
          type: string
        status:
          $ref: "#/components/schemas/HookStatus"
          readOnly: true
        status_labels:
          description: "Gitea and Forgejo: the scope of the exclusive labels that stand for the columns, such as status for status/ready"
          maxLength: 63
          type: string
        token:
          description: a token for the tracker, the private key of the GitHub App app_id, or with auth slack an app-level token for Socket Mode. It is never shown; without it the stored one is kept
          format: multiline
          maxLength: 4096
          type: string
          writeOnly: true
        writes:
          $ref: "#/components/schemas/HookWrites"
          description: what triggerd writes to the tracker, if it has a token
      required:
        - name
        - provider
      type: object
    HookStatus:
      additionalProperties: false
      properties:
        dangling:
          description: fields that refer to something deleted
          items:
            maxLength: 1000
            type: string
          maxItems: 1000
          type: array
        github:
          $ref: "#/components/schemas/HookGitHub"
          description: the state of the sync with the tracker, whichever it is, if there is a token. Omitted in lists
        has_token:
          description: triggerd has a token for the tracker, or the private key of a GitHub App
          type: boolean
        path:
          description: the path that webhooks are sent to; empty for a Slack hook that has a token and no secret
          maxLength: 1000
          type: string
        revision:
          format: int64
          type: integer
        rotating_since:
          description: when the rotation of the secret began; until it ends, two secrets are accepted
          format: date-time
          maxLength: 1000
          type: string
        updated_at:
          format: date-time
          maxLength: 1000
          type: string
        warnings:
          description: "in the response to an edit: a warning if the server has changed"
          items:
            $ref: "#/components/schemas/Warning"
          maxItems: 1000
          type: array
      required:
        - path
        - revision
        - updated_at
      type: object
    HookWrites:
      additionalProperties: false
      properties:
        assignees:
          description: assignees that an action adds or removes
          enum:
            - "on"
            - "off"
          type: string
        checks:
          description: a check run for each launch on the latest commit of a pull request. It needs a GitHub App
          enum:
            - "on"
            - "off"
          type: string
        close_pull_requests:
          description: "moving a pull request's card closes or reopens the pull request. A trigger also needs on.cards: pull_requests or all"
          enum:
            - "on"
            - "off"
          type: string
        comments:
          description: one comment for each launch, updated with its progress, and the comments of actions and runs
          enum:
            - "on"
            - "off"
          type: string
        labels:
          description: labels that are added or removed here, or consumed by a trigger
          enum:
            - "on"
            - "off"
          type: string
        moves:
          description: moving a card here changes its status on the project, or closes or reopens the issue
          enum:
            - "on"
            - "off"
          type: string
      type: object
    Inbox:
      additionalProperties: false
      properties:
        at_least:
          description: "there may be more: only the latest 100 effects of each state are searched, or 1000 with texts"
          type: boolean
        items:
          items:
            $ref: "#/components/schemas/InboxItem"
          type: array
        problems:
          description: the problems that have no item, such as a bot that is down or a broken connection
          items:
            $ref: "#/components/schemas/ProblemReport"
          type: array
      required:
        - items
      type: object
    InboxItem:
      additionalProperties: false
      properties:
        answer_at_url:
          description: the question is answered on that page
          type: boolean
        at:
          description: since when it waits
          format: date-time
          type: string
        body:
          description: "with texts: the description that the release of an outsider's hold approves, with the title"
          type: string
        bot:
          type: string
        card:
          type: string
        card_id:
          type: string
        card_rev:
          description: "with texts: the revision of that title and description, for the release"
          format: int64
          type: integer
        cause:
          description: as in get-causes
          type: string
        comment:
          description: "with texts: the comment that fired a held launch"
          type: string
        id:
          description: stays the same while the item waits; another question of the same run has another id
          type: string
        kind:
          enum:
            - question
            - hold
            - review
            - trouble
            - stranded
            - absent
            - deferred
          type: string
        launch:
          description: the effect's id
          type: string
        people:
          description: the person who caused the launch and, with texts, the card's assignees
          items:
            type: string
          type: array
        permission:
          description: the question was asked with confirm, as a request for permission is
          type: boolean
        pull_request:
          $ref: "#/components/schemas/PullStatus"
          description: its title, checks and verdicts come only with texts
        question:
          description: "with texts: the whole question, as Markdown"
          type: string
        reason:
          type: string
        state:
          type: string
        summary:
          description: the question or the error, on one line
          type: string
        title:
          type: string
        trigger:
          type: string
        unchanged:
          description: "with texts: the run has exited without a change"
          type: boolean
        url:
          description: a page about the run
          type: string
      required:
        - id
        - kind
      type: object
    Instance:
      additionalProperties: false
      properties:
        at:
          description: when it last fetched
          format: date-time
          type: string
        for:
          description: the people whose launches it fetches
          items:
            type: string
          type: array
        has:
          description: the launches that it holds
          items:
            $ref: "#/components/schemas/Effect"
          type: array
        keeps:
          items:
            type: string
          type: array
        name:
          type: string
        repositories:
          description: the repositories whose launches it fetches; absent if it fetches all
          items:
            type: string
          type: array
      required:
        - name
        - at
        - has
      type: object
    Lacking:
      additionalProperties: false
      properties:
        bot:
          type: string
        condition:
          $ref: "#/components/schemas/Condition"
        subscription:
          type: string
      required:
        - subscription
        - bot
        - condition
      type: object
    LaunchBody:
      properties:
        args:
          additionalProperties:
            type: string
          type: object
        bot:
          $ref: "#/components/schemas/LaunchBot"
        card:
          $ref: "#/components/schemas/LaunchCard"
        cards:
          items:
            $ref: "#/components/schemas/ProtocolDigestCard"
          type: array
        comment:
          $ref: "#/components/schemas/LaunchComment"
        effect_id:
          type: string
        event:
          $ref: "#/components/schemas/LaunchEvent"
        names:
          $ref: "#/components/schemas/ProtocolBodyNames"
        report_url:
          type: string
        slack_text:
          type: string
        state:
          $ref: "#/components/schemas/LaunchState"
        subscription:
          $ref: "#/components/schemas/LaunchSubscription"
        tenant_id:
          type: string
        total:
          format: int64
          type: integer
        type:
          type: string
        vars:
          additionalProperties:
            type: string
          type: object
      required:
        - type
        - effect_id
        - tenant_id
        - event
        - subscription
        - bot
        - args
      type: object
    LaunchBot:
      properties:
        id:
          type: string
        name:
          type: string
      required:
        - id
        - name
      type: object
    LaunchCard:
      properties:
        author:
          $ref: "#/components/schemas/ProtocolAuthor"
        body:
          type: string
        branch:
          type: string
        external:
          $ref: "#/components/schemas/ProtocolExternal"
        id:
          type: string
        key:
          type: string
        name:
          type: string
        pull_request:
          type: string
        rev:
          format: int64
          type: integer
        title:
          type: string
        url:
          type: string
      required:
        - id
        - name
        - rev
        - title
        - body
      type: object
    LaunchComment:
      properties:
        at:
          format: date-time
          type: string
        by:
          type: string
        id:
          type: string
        mentions:
          items:
            type: string
          type: array
        text:
          type: string
        url:
          type: string
      required:
        - id
        - by
        - at
        - text
      type: object
    LaunchEvent:
      properties:
        account:
          $ref: "#/components/schemas/ProtocolAccount"
        action:
          $ref: "#/components/schemas/ProtocolActionRef"
        actor:
          $ref: "#/components/schemas/ProtocolActor"
        added:
          items:
            type: string
          type: array
        after:
          $ref: "#/components/schemas/ProtocolSnapshot"
        answers:
          items:
            $ref: "#/components/schemas/ProtocolReply"
          type: array
        at:
          format: date-time
          type: string
        before:
          $ref: "#/components/schemas/ProtocolSnapshot"
        board_id:
          type: string
        bulk:
          type: string
        by_run:
          type: string
        card:
          type: string
        card_id:
          type: string
        card_ref:
          type: string
        card_rev:
          format: int64
          type: integer
        cause:
          $ref: "#/components/schemas/ProtocolCause"
        column_names:
          additionalProperties:
            type: string
          type: object
        command:
          $ref: "#/components/schemas/ProtocolCommand"
        command_by:
          $ref: "#/components/schemas/ProtocolAuthor"
        comment:
          $ref: "#/components/schemas/ProtocolCommentText"
        comment_id:
          type: string
        comments:
          items:
            $ref: "#/components/schemas/LaunchComment"
          type: array
        contains:
          description: the kinds of changes that the edit has made, if there are several
          items:
            type: string
          type: array
        data: {}
        display_names:
          $ref: "#/components/schemas/LaunchNames"
        due_only:
          description: the due date has changed, and the title and the body have not
          type: boolean
        eid:
          type: string
        feedback:
          items:
            $ref: "#/components/schemas/LaunchFeedback"
          type: array
        fires:
          type: string
        from_column:
          type: string
        id:
          type: string
        kind:
          type: string
        late_comment:
          type: string
        logged_at:
          format: date-time
          type: string
        mirrors_decision:
          type: boolean
        notice:
          $ref: "#/components/schemas/ProtocolNotice"
        occurred_at:
          description: when the change, or the one that led to it, happened at its source
          format: date-time
          type: string
        on_behalf_of:
          type: string
        payload:
          type: string
        problem:
          $ref: "#/components/schemas/ProtocolProblemReport"
        projected_seq:
          format: int64
          type: integer
        refused:
          description: "the fields of a result that the application didn't store, and has taken back: column, labels, assignees, due or locked"
          items:
            type: string
          type: array
        removed:
          items:
            type: string
          type: array
        requires:
          items:
            type: string
          type: array
        seq:
          format: int64
          type: integer
        source:
          type: string
        started_at:
          format: date-time
          type: string
        story:
          $ref: "#/components/schemas/ProtocolStory"
        tenant_id:
          type: string
        to_column:
          type: string
        traceparent:
          type: string
        tracker_at:
          format: date-time
          type: string
        trigger_titles:
          additionalProperties:
            type: string
          type: object
        webhook:
          $ref: "#/components/schemas/ProtocolWebhook"
      required:
        - id
        - tenant_id
        - seq
        - source
        - eid
        - kind
        - at
        - actor
      type: object
    LaunchFeedback:
      properties:
        base:
          type: string
        bot_reviews:
          items:
            $ref: "#/components/schemas/LaunchComment"
          type: array
        cancelled_checks:
          items:
            $ref: "#/components/schemas/ProtocolCheck"
          type: array
        checks_left_out:
          format: int64
          type: integer
        conflicts:
          type: boolean
        failed_checks:
          items:
            $ref: "#/components/schemas/ProtocolCheck"
          type: array
        head:
          type: string
        left_out:
          format: int64
          type: integer
        pull_request:
          type: string
        pushed_by:
          type: string
        reviews:
          items:
            $ref: "#/components/schemas/LaunchReview"
          type: array
        threads:
          items:
            $ref: "#/components/schemas/LaunchThread"
          type: array
      required:
        - pull_request
      type: object
    LaunchNames:
      properties:
        actor:
          type: string
        added:
          items:
            type: string
          type: array
        card:
          type: string
        from_board:
          type: string
        removed:
          items:
            type: string
          type: array
      type: object
    LaunchReview:
      properties:
        at:
          format: date-time
          type: string
        by:
          type: string
        comments:
          items:
            $ref: "#/components/schemas/ProtocolInlineComment"
          type: array
        commit:
          type: string
        id:
          type: string
        mentions:
          items:
            type: string
          type: array
        new:
          type: boolean
        text:
          type: string
        url:
          type: string
        verdict:
          type: string
      required:
        - verdict
        - id
        - by
        - at
        - text
      type: object
    LaunchState:
      properties:
        assignees:
          items:
            type: string
          type: array
        column:
          type: string
        due:
          type: string
        key:
          type: string
        labels:
          items:
            type: string
          type: array
        locked:
          type: boolean
        rev:
          format: int64
          type: integer
        version:
          format: int64
          type: integer
      required:
        - key
        - version
        - rev
        - column
        - labels
        - assignees
        - due
        - locked
      type: object
    LaunchSubscription:
      properties:
        for:
          type: string
        id:
          type: string
        idle:
          type: string
        name:
          type: string
        revision:
          format: int64
          type: integer
      required:
        - id
        - name
        - revision
      type: object
    LaunchThread:
      properties:
        comments:
          items:
            $ref: "#/components/schemas/ProtocolThreadComment"
          type: array
        left_out:
          format: int64
          type: integer
        line:
          format: int64
          type: integer
        old_side:
          type: boolean
        outdated:
          type: boolean
        path:
          type: string
        start_line:
          format: int64
          type: integer
      required:
        - comments
        - path
      type: object
    LeftOut:
      additionalProperties: false
      properties:
        kind:
          type: string
        name:
          type: string
        why:
          type: string
      required:
        - kind
        - name
        - why
      type: object
    Leftover:
      additionalProperties: false
      properties:
        name:
          type: string
        tenant:
          type: string
      required:
        - tenant
        - name
      type: object
    ListedCard:
      additionalProperties: false
      properties:
        assignees:
          items:
            type: string
          type: array
        blocked_by:
          description: the ids of the cards that block it, set here or on the external tracker
          items:
            type: string
          type: array
        board:
          type: string
        bot:
          type: string
        bot_args:
          additionalProperties:
            type: string
          type: object
        column:
          type: string
        column_gone:
          description: "the card's board or column was deleted: move the card to another column"
          type: boolean
        comments:
          description: the number of comments
          format: int64
          type: integer
        created_at:
          format: date-time
          type: string
        display_name:
          description: what people call a keyed card in its application, such as NW-103
          type: string
        due:
          description: the due date, such as 2027-03-31
          type: string
        external:
          $ref: "#/components/schemas/External"
        id:
          type: string
        key:
          description: the application's id of a keyed card; key:T-17 names that card
          type: string
        labels:
          items:
            type: string
          type: array
        links:
          description: short strings that name something elsewhere, such as a pull request's URL
          items:
            type: string
          type: array
        lock_reason:
          description: why it is locked, if that is known
          type: string
        locked:
          description: the conversation is locked, on the tracker or by an action
          type: boolean
        milestone:
          description: the issue's milestone; read-only
          type: string
        mirror_of:
          $ref: "#/components/schemas/Mirror"
        name:
          description: octo/hello#12 for the card of an issue; otherwise the board and a number, such as work-7
          type: string
        opened_at:
          description: when the card's issue was created. In expressions, this is card.created_at
          format: date-time
          type: string
        position:
          description: a column is sorted by position, compared as strings, then by id
          type: string
        priority:
          description: the issue's priority; read-only
          type: string
        pull_request:
          $ref: "#/components/schemas/PullFields"
          description: set if the card is a pull request; read-only
        pull_request_states:
          additionalProperties:
            type: string
          description: open, closed or merged, for each link whose pull request a hook has reported
          type: object
        rev:
          format: int64
          type: integer
        title:
          type: string
        type:
          description: the issue's type; read-only
          type: string
        updated_at:
          format: date-time
          type: string
        url:
          description: a keyed card's own address in its application, which overrides the board's card_url
          type: string
        version:
          description: the version of the application's latest change
          format: int64
          type: integer
      required:
        - id
        - name
        - rev
        - board
        - column
        - title
        - labels
        - assignees
        - comments
        - created_at
        - updated_at
      type: object
    Load:
      additionalProperties: false
      properties:
        at:
          description: the start of the hour
          format: date-time
          type: string
        connection:
          type: string
        seconds:
          format: double
          type: number
      required:
        - connection
        - at
        - seconds
      type: object
    LogEntry:
      additionalProperties: false
      properties:
        answer:
          type: string
        attempts:
          format: int64
          type: integer
        card:
          type: string
        card_id:
          type: string
        changed:
          description: "in a trigger's log: what its action has changed, while the event is kept"
          type: string
        created:
          $ref: "#/components/schemas/CreatedCard"
          description: "with changed: the card that an action without a card has created"
        created_at:
          format: date-time
          type: string
        decided:
          $ref: "#/components/schemas/Decided"
        event_kind:
          type: string
        event_seq:
          format: int64
          type: integer
        id:
          type: string
        last_error:
          type: string
        outcome:
          type: string
        reason:
          type: string
        refused:
          description: the card's application didn't store some fields of the change. changed then ends by naming them
          type: boolean
        run_id:
          type: string
        sentence:
          type: string
        short:
          description: the answer in a few words
          type: string
        state:
          type: string
        title:
          description: the card's title at the event
          type: string
        undelivered:
          description: the card was deleted or imported before the change reached its application. changed then ends by saying so
          type: boolean
        undone:
          description: set if an undo has reverted the change. changed then begins with these words
          enum:
            - undone
            - partly undone
          type: string
        updated_at:
          format: date-time
          type: string
        waits_for:
          $ref: "#/components/schemas/Wait"
          description: what the launch waits for, unless its reason says so
        write:
          $ref: "#/components/schemas/WriteResult"
          description: "with changed: whether that has reached the card's tracker"
      required:
        - id
        - event_seq
        - event_kind
        - card_id
        - answer
        - sentence
        - state
        - attempts
        - created_at
        - updated_at
      type: object
    MadeToken:
      additionalProperties: false
      properties:
        all_boards:
          description: the member has access even if a board lists people without them
          type: boolean
        bot:
          type: string
        created_at:
          format: date-time
          type: string
        expires_at:
          format: date-time
          type: string
        id:
          type: string
        invitation:
          description: it is an invitation that nobody has accepted yet
          type: boolean
        link:
          description: an invitation's link; only its path if the server was started without --public-url
          type: string
        name:
          type: string
        other_tenants:
          description: the further tenants of a session by single sign-on
          items:
            $ref: "#/components/schemas/Grant"
          type: array
        revoked_at:
          format: date-time
          type: string
        role:
          enum:
            - admin
            - editor
            - member
            - viewer
            - bot
          type: string
        session:
          description: it was created when a browser signed in, and is revoked when that signs out
          type: boolean
        status:
          enum:
            - active
            - expired
            - revoked
          type: string
        tenant:
          type: string
        token:
          description: the token itself, or an invitation's code; it is never shown again
          type: string
      required:
        - token
        - id
        - name
        - role
        - status
        - created_at
      type: object
    Matching:
      additionalProperties: false
      properties:
        at:
          description: the time for which the cards, as they are now, were checked
          format: date-time
          type: string
        busy:
          description: how many more are skipped, because an earlier launch of the trigger is held or in progress
          format: int64
          type: integer
        cards:
          description: the first 50, or with all the first 10,000
          items:
            $ref: "#/components/schemas/MatchingCard"
          type: array
        due_now:
          description: "for timers: how many of these cards are due now"
          format: int64
          type: integer
        errors:
          description: for how many more cards the conditions can't be evaluated
          format: int64
          type: integer
        forecast:
          description: "for a run for all cards: what it would do, in a few lines"
          items:
            type: string
          type: array
        overdue:
          description: "for timers: how many of these cards the save makes due. They wait for ten minutes"
          format: int64
          type: integer
        total:
          description: how many cards the trigger would fire for
          format: int64
          type: integer
        unchanged:
          description: "for a run for all cards: how many of these cards the action would leave as they are"
          format: int64
          type: integer
      required:
        - at
        - total
        - cards
      type: object
    MatchingCard:
      additionalProperties: false
      properties:
        due_at:
          description: when the trigger would fire for it, unless something happens
          format: date-time
          type: string
        error:
          description: set if the conditions can't be evaluated for the card
          type: string
        failure:
          description: set if the launch would fail, because the bot's URL can't be filled in
          type: string
        id:
          type: string
        name:
          type: string
        outsider:
          description: set if the launch would be held or ignored, by the trust that the tracker has reported
          enum:
            - hold
            - ignore
          type: string
        title:
          type: string
        unchanged:
          description: the action would leave the card as it is. A sweep lists such cards last
          type: boolean
        undecided:
          description: "the card may not match: the conditions read fields that triggerd has yet to ask the tracker for"
          type: boolean
      required:
        - id
        - name
        - title
        - due_at
      type: object
    Me:
      additionalProperties: false
      properties:
        bot:
          type: string
        name:
          description: the name of the token
          type: string
        other_tenants:
          description: the further tenants of a session by single sign-on
          items:
            $ref: "#/components/schemas/Grant"
          type: array
        role:
          enum:
            - admin
            - editor
            - member
            - viewer
            - bot
          type: string
        session:
          description: the token was created when a browser signed in
          type: boolean
        tenant:
          description: the token's tenant; absent for admins
          type: string
        token_id:
          type: string
      required:
        - name
        - role
      type: object
    MemberLimits:
      additionalProperties: false
      properties:
        bots:
          anyOf:
            - maximum: 1000000000
              minimum: 0
              type: integer
            - enum:
                - unlimited
              type: string
          description: the maximum number of members' bots
        runs_per_month:
          anyOf:
            - maximum: 1000000000
              minimum: 0
              type: integer
            - enum:
                - unlimited
              type: string
          description: how often members' triggers may fire in a calendar month (UTC); 0 suspends them
        triggers:
          anyOf:
            - maximum: 1000000000
              minimum: 0
              type: integer
            - enum:
                - unlimited
              type: string
          description: the maximum number of members' triggers
      type: object
    MemberProblem:
      additionalProperties: false
      properties:
        bot:
          description: the bot that is broken
          type: string
        by_member:
          description: a members' trigger or bot is broken, so the members can fix it
          type: boolean
        count:
          description: how many launches or other things are affected; at least 1
          format: int64
          type: integer
        effect:
          description: the latest of its effects, if it has any
          type: string
        id:
          description: the same for each opening and clearing with this cause
          type: string
        kind:
          description: as in get-status, or more if the limit of openings was reached
          type: string
        subscription:
          description: the trigger that is broken
          type: string
        summary:
          description: what is wrong and why, on one line
          type: string
        url:
          description: the page that shows it
          type: string
      required:
        - id
        - kind
        - summary
        - count
      type: object
    MemberProblems:
      additionalProperties: false
      properties:
        at_least:
          description: there may be more
          type: boolean
        problems:
          description: a tenant that was not checked counts as one
          format: int64
          type: integer
        tenants:
          format: int64
          type: integer
      required:
        - problems
        - tenants
      type: object
    Mirror:
      additionalProperties: false
      properties:
        board_id:
          type: string
        card_id:
          type: string
      required:
        - board_id
        - card_id
      type: object
    Missing:
      additionalProperties: false
      properties:
        bot:
          type: string
        extra:
          items:
            type: string
          type: array
        found:
          type: string
        has:
          items:
            type: string
          type: array
        held:
          type: boolean
        lacks:
          items:
            type: string
          type: array
        name:
          type: string
        operand:
          description: the first operand of && in when that is false, or else all of when
          type: string
        short:
          type: string
        subscription:
          type: string
        wanted:
          type: string
      required:
        - subscription
        - bot
        - name
        - wanted
        - found
        - held
      type: object
    MonthlyRuns:
      additionalProperties: false
      properties:
        exceeds:
          description: these runs alone are more than runs_per_month
          type: boolean
        runs:
          description: "in 30 days: for the cards as they are now, or at the pace of the past events"
          format: int64
          type: integer
        text:
          description: the same as a line of the forecast
          type: string
      required:
        - runs
        - text
      type: object
    MonthlyUsage:
      additionalProperties: false
      properties:
        member_runs:
          description: the firings of members' triggers without cut loops, and members' test launches and reruns
          format: int64
          type: integer
        month:
          description: a calendar month in UTC, such as 2027-01
          type: string
      required:
        - month
        - member_runs
      type: object
    MoveBody:
      additionalProperties: false
      properties:
        after:
          description: the card above
          maxLength: 255
          type: string
        at:
          enum:
            - top
            - bottom
          type: string
        before:
          description: the card below
          maxLength: 255
          type: string
        column:
          description: a column of the card's board, by id or name
          maxLength: 64
          minLength: 1
          type: string
      required:
        - column
      type: object
    NamesBody:
      additionalProperties: false
      properties:
        add:
          items:
            maxLength: 255
            minLength: 1
            type: string
          maxItems: 100
          type: array
        remove:
          items:
            maxLength: 255
            minLength: 1
            type: string
          maxItems: 100
          type: array
      type: object
    NewCard:
      additionalProperties: false
      properties:
        assignees:
          description: the people to assign
          items:
            maxLength: 255
            type: string
          maxItems: 100
          type: array
        board:
          description: the board; by default that of on.board
          maxLength: 1000
          type: string
        body:
          description: the description
          format: multiline
          maxLength: 4096
          type: string
        column:
          description: the column, by name or id; by default the first
          maxLength: 4096
          type: string
        due:
          description: "the new card's due date: a time from the event such as 7d, or a date"
          maxLength: 4096
          type: string
        issue:
          description: open an issue on the board's tracker, which the card follows. Only for a schedule without a board
          type: boolean
        labels:
          description: the labels
          items:
            maxLength: 255
            type: string
          maxItems: 100
          type: array
        links:
          description: the links, such as a pull request's URL
          items:
            maxLength: 255
            type: string
          maxItems: 50
          type: array
        repository:
          description: "with issue: the repository, or Linear's team. Required unless the connection names exactly one"
          maxLength: 255
          type: string
        title:
          description: the title
          maxLength: 1024
          type: string
      required:
        - title
      type: object
    NewTenantBody:
      additionalProperties: false
      properties:
        id:
          maxLength: 64
          minLength: 1
          pattern: ^[A-Za-z0-9_-]+$
          type: string
        member_limits:
          $ref: "#/components/schemas/MemberLimits"
          description: limits for the tenant's members; a missing field has the server's default
        name:
          description: the display name, which is cut at 200 characters
          maxLength: 4000
          minLength: 1
          type: string
      required:
        - id
        - name
      type: object
    NewTokenBody:
      additionalProperties: false
      properties:
        all_boards:
          description: "with a member's invitation: the person may see all of the tenant's boards. By default, the link opens nothing while a board lists people without this name"
          type: boolean
        bot:
          description: the token's bot; required for the role bot
          maxLength: 63
          pattern: ^[a-z0-9][a-z0-9-]*$
          type: string
        invitation:
          description: create a link with which a person gets the token, once. ttl is then that of the link, and 7d by default
          type: boolean
        name:
          description: what the token is for
          maxLength: 100
          minLength: 1
          type: string
        role:
          enum:
            - admin
            - editor
            - member
            - viewer
            - bot
          type: string
        session_ttl:
          description: "with a member's invitation: the access ends this long after acceptance, such as 1h. The link then opens Triggers, and shows no token"
          maxLength: 20
          type: string
        tenant:
          description: the token's tenant; required except for admins
          maxLength: 64
          pattern: ^[A-Za-z0-9_-]+$
          type: string
        ttl:
          description: how long the token is valid, such as 30d; by default it does not expire
          maxLength: 20
          type: string
      required:
        - name
        - role
      type: object
    NoBody:
      additionalProperties: false
      type: object
    NoteBody:
      additionalProperties: false
      properties:
        note:
          description: the reason, in one line of at most 1000 bytes; it is stored
          maxLength: 1000
          type: string
      type: object
    Notice:
      additionalProperties: false
      properties:
        commit:
          type: string
        from_run:
          type: boolean
        name:
          type: string
        pull_request:
          type: string
        result:
          type: string
        review:
          type: string
        url:
          type: string
      type: object
    Outage:
      additionalProperties: false
      properties:
        bots:
          description: the names of the ten bots with the most of these launches
          items:
            type: string
          type: array
        busy:
          description: the receiver keeps responding that it is busy
          type: boolean
        by_member:
          description: members' triggers or bots fail
          type: boolean
        effect:
          description: one of the launches
          type: string
        error:
          description: the latest error of that launch, or of its bot
          type: string
        first:
          description: since when the receiver fails
          format: date-time
          type: string
        host:
          description: where the requests go
          type: string
        id:
          description: the same in every tenant. If the retries end, the failed effects have the cause with this id
          type: string
        last:
          description: the latest error
          format: date-time
          type: string
        status:
          description: the HTTP status of the latest responses; absent if the receiver is busy
          format: int64
          type: integer
        tenant:
          description: the tenant of that launch
          type: string
        tenants:
          format: int64
          type: integer
        waiting:
          description: how many launches wait
          format: int64
          type: integer
        what:
          description: the cause in a few words
          type: string
        worst_tenants:
          description: the ten tenants with the most of these launches
          items:
            type: string
          type: array
      required:
        - id
        - what
        - waiting
        - tenants
        - worst_tenants
        - first
        - last
        - effect
        - tenant
      type: object
    Outages:
      additionalProperties: false
      properties:
        at_least:
          description: not all launches were read, so each count may be higher
          type: boolean
        causes:
          description: up to 100, the largest first. Those of members come last
          items:
            $ref: "#/components/schemas/Outage"
          type: array
        more_causes:
          description: how many further causes the totals include
          format: int64
          type: integer
        shares:
          $ref: "#/components/schemas/CauseShares"
          description: divides the totals; absent if members have no cause
        tenants:
          description: how many tenants have such launches
          format: int64
          type: integer
        waiting:
          description: how many launches wait
          format: int64
          type: integer
      required:
        - causes
        - waiting
        - tenants
      type: object
    Overview:
      additionalProperties: false
      properties:
        counted_from:
          description: "set if there were too many launches to count them all: the hours are counted from here on"
          format: date-time
          type: string
        failed:
          $ref: "#/components/schemas/Count"
        held:
          $ref: "#/components/schemas/Count"
        hours:
          description: the last 24 hours, the latest last
          items:
            $ref: "#/components/schemas/Period"
          type: array
        needs_input:
          $ref: "#/components/schemas/Count"
          description: runs that wait for an answer
        reconcile:
          $ref: "#/components/schemas/Count"
        retrying:
          $ref: "#/components/schemas/Count"
        running:
          $ref: "#/components/schemas/Count"
          description: everything that is being sent or has a run, including working and needs_input
        unread:
          description: changes that have not been processed yet
          format: int64
          type: integer
        usage:
          $ref: "#/components/schemas/UsageSum"
          description: what the launches of the last 24 hours have used of their models; absent if none has reported it
        waiting:
          $ref: "#/components/schemas/Count"
        waiting_since:
          description: since when the oldest waiting launch is due
          format: date-time
          type: string
        week:
          description: "on request: the last seven days of each bot that reports no runs, by name"
          items:
            $ref: "#/components/schemas/BotWeek"
          type: array
        working:
          $ref: "#/components/schemas/Count"
          description: launches whose bot is at work
      required:
        - unread
        - waiting
        - retrying
        - running
        - working
        - needs_input
        - held
        - failed
        - reconcile
        - hours
      type: object
    PageAssignee:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/Assignee"
          type: array
        next:
          type: string
      required:
        - items
      type: object
    PageAuditEntry:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/AuditEntry"
          type: array
        next:
          type: string
      required:
        - items
      type: object
    PageBoard:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/Board"
          type: array
        next:
          type: string
      required:
        - items
      type: object
    PageBoardLabel:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/BoardLabel"
          type: array
        next:
          type: string
      required:
        - items
      type: object
    PageBoardPerson:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/BoardPerson"
          type: array
        next:
          type: string
      required:
        - items
      type: object
    PageBot:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/Bot"
          type: array
        next:
          type: string
      required:
        - items
      type: object
    PageComment:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/Comment"
          type: array
        next:
          type: string
      required:
        - items
      type: object
    PageEffect:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/Effect"
          type: array
        next:
          type: string
      required:
        - items
      type: object
    PageEvent:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/Event"
          type: array
        next:
          type: string
      required:
        - items
      type: object
    PageExplanation:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/Explanation"
          type: array
        next:
          type: string
      required:
        - items
      type: object
    PageFleetEffect:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/FleetEffect"
          type: array
        next:
          type: string
      required:
        - items
      type: object
    PageHook:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/Hook"
          type: array
        next:
          type: string
      required:
        - items
      type: object
    PageHookDelivery:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/HookDelivery"
          type: array
        next:
          type: string
      required:
        - items
      type: object
    PageInstance:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/Instance"
          type: array
        next:
          type: string
      required:
        - items
      type: object
    PageListedCard:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/ListedCard"
          type: array
        next:
          type: string
      required:
        - items
      type: object
    PageLogEntry:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/LogEntry"
          type: array
        next:
          type: string
      required:
        - items
      type: object
    PageMemberProblem:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/MemberProblem"
          type: array
        next:
          type: string
      required:
        - items
      type: object
    PagePause:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/Pause"
          type: array
        next:
          type: string
      required:
        - items
      type: object
    PagePerson:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/Person"
          type: array
        next:
          type: string
      required:
        - items
      type: object
    PagePostgresTenant:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/PostgresTenant"
          type: array
        next:
          type: string
      required:
        - items
      type: object
    PagePreview:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/Preview"
          type: array
        next:
          type: string
      required:
        - items
      type: object
    PageProjection:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/Projection"
          type: array
        next:
          type: string
      required:
        - items
      type: object
    PagePullStatus:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/PullStatus"
          type: array
        next:
          type: string
      required:
        - items
      type: object
    PageReplica:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/Replica"
          type: array
        next:
          type: string
      required:
        - items
      type: object
    PageSubscription:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/Subscription"
          type: array
        next:
          type: string
      required:
        - items
      type: object
    PageSubscriptionStats:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/SubscriptionStats"
          type: array
        next:
          type: string
      required:
        - items
      type: object
    PageSubscriptionVersion:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/SubscriptionVersion"
          type: array
        next:
          type: string
      required:
        - items
      type: object
    PageTenantLogEntry:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/TenantLogEntry"
          type: array
        next:
          type: string
      required:
        - items
      type: object
    PageTenantStatus:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/TenantStatus"
          type: array
        next:
          type: string
      required:
        - items
      type: object
    PageTimelineEntry:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/TimelineEntry"
          type: array
        next:
          type: string
      required:
        - items
      type: object
    PageToken:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/Token"
          type: array
        next:
          type: string
      required:
        - items
      type: object
    Pause:
      additionalProperties: false
      properties:
        admin_only:
          description: only an admin can end or replace the pause
          type: boolean
        at:
          format: date-time
          type: string
        bot:
          type: string
        by:
          type: string
        by_member:
          description: a member has set it, so members may end it
          type: boolean
        note:
          type: string
        scope:
          enum:
            - fleet
            - tenant
            - bot
          type: string
        tenant:
          type: string
      required:
        - scope
        - at
      type: object
    PausesPage:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/Pause"
          type: array
        subscriptions:
          items:
            $ref: "#/components/schemas/SubscriptionPause"
          type: array
      required:
        - items
        - subscriptions
      type: object
    PendingChange:
      additionalProperties: false
      properties:
        cause:
          description: why the change waits or was rejected
          type: string
        document:
          description: the _id of the change in card_outbox
          type: string
        since:
          description: when the change began to wait
          format: date-time
          type: string
        state:
          enum:
            - new
            - waiting
            - rejected
          type: string
        text:
          description: all of this in a sentence
          type: string
        version:
          description: absent if the version can't be read
          format: int64
          type: integer
      required:
        - state
        - document
        - text
      type: object
    Period:
      additionalProperties: false
      properties:
        failed:
          description: how many of them failed and wait for a person
          format: int64
          type: integer
        from:
          format: date-time
          type: string
        launches:
          description: those that the bot accepted, and those that failed
          format: int64
          type: integer
      required:
        - from
        - launches
        - failed
      type: object
    Person:
      additionalProperties: false
      properties:
        name:
          type: string
        saved:
          description: "after revoking: the members' bots and triggers that the person last saved. They keep running"
          items:
            $ref: "#/components/schemas/SavedResource"
          type: array
        tenants:
          description: "after revoking: the tenants that the revoked tokens were for"
          items:
            type: string
          type: array
        tokens:
          items:
            $ref: "#/components/schemas/Token"
          type: array
      required:
        - name
        - tokens
      type: object
    PersonBody:
      additionalProperties: false
      properties:
        name:
          maxLength: 100
          minLength: 1
          type: string
        tenant:
          description: only the tokens that give access to this tenant, including an admin's
          maxLength: 64
          pattern: ^[A-Za-z0-9_-]+$
          type: string
      required:
        - name
      type: object
    PlaceBody:
      additionalProperties: false
      properties:
        after:
          description: the card above
          maxLength: 255
          type: string
        at:
          enum:
            - top
            - bottom
          type: string
        before:
          description: the card below
          maxLength: 255
          type: string
      type: object
    Plan:
      additionalProperties: false
      properties:
        cardless:
          description: the schedules and digests that act on no single card, and so have no steps
          items:
            type: string
          type: array
        cards:
          description: the cards that have steps, by the time of their first step
          items:
            $ref: "#/components/schemas/CardPlan"
          type: array
        days:
          format: int64
          type: integer
        difference:
          $ref: "#/components/schemas/Difference"
          description: "with compare: how this page differs from the plan of the saved triggers"
        from:
          format: date-time
          type: string
        incomplete:
          description: cards or fields that a trigger reads, and that are missing
          items:
            $ref: "#/components/schemas/Gap"
          type: array
        load:
          description: how long the trackers need for the steps of this page
          items:
            $ref: "#/components/schemas/Load"
          type: array
        next:
          description: "set if more cards follow: repeat the request with this as continue"
          type: string
        notes:
          description: caveats about the steps of this page
          items:
            type: string
          type: array
        paused:
          description: the paused triggers, which are played as if they were resumed now
          items:
            type: string
          type: array
        run_limit:
          description: set if members' triggers fire nothing because of runs_per_month. They are played as if it were raised now
          type: string
        scanned:
          description: how many cards this page covers, with or without steps
          format: int64
          type: integer
        shared:
          description: warnings about the file's bots and triggers that another policy uses or owns, or that a closing rule needs
          items:
            type: string
          type: array
        tenant_paused:
          description: the whole tenant is paused, and is played as if it were resumed now
          type: boolean
        totals:
          $ref: "#/components/schemas/Totals"
          description: of this page
        until:
          format: date-time
          type: string
      required:
        - from
        - until
        - days
        - cards
        - scanned
        - totals
      type: object
    PlanBody:
      additionalProperties: false
      properties:
        adopt:
          description: plan the file as an apply with adopt leaves it
          type: boolean
        board:
          description: only the cards of this board
          maxLength: 63
          type: string
        card:
          description: "only this card: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), or the card's id"
          maxLength: 2048
          type: string
        days:
          description: how many days to plan; 30 by default
          format: int64
          maximum: 400
          minimum: 1
          type: integer
        file:
          description: "the contents of a triggers.yaml: plan as if it were applied now. Its secrets are not needed"
          format: multiline
          maxLength: 1048576
          type: string
        prune:
          description: plan the file as an apply with prune leaves it
          type: boolean
      type: object
    PoisonWatch:
      additionalProperties: false
      properties:
        seq:
          format: int64
          type: integer
        since:
          format: date-time
          type: string
        tries:
          format: int64
          type: integer
      required:
        - seq
        - tries
        - since
      type: object
    PolicyPause:
      additionalProperties: false
      properties:
        kept:
          description: the enabled triggers that keep a pause of their own, such as that of a guard or an undo
          items:
            $ref: "#/components/schemas/SubscriptionPause"
          type: array
        policy:
          type: string
        triggers:
          description: the triggers that are paused with the policy, or that the call has resumed. A disabled one is listed only if the call has released or discarded its launches
          items:
            $ref: "#/components/schemas/SubscriptionPause"
          type: array
      required:
        - policy
        - triggers
        - kept
      type: object
    PostgresImport:
      additionalProperties: false
      properties:
        left:
          description: how many boards and cards are known to be left to import
          format: int64
          type: integer
        mark:
          description: the position of the latest change to wait for
          format: int64
          type: integer
        pending:
          description: a change up to the mark has yet to be applied, and is not stuck
          type: boolean
        stuck:
          description: how many of the tenant's boards and cards are stuck
          format: int64
          type: integer
      required:
        - mark
        - pending
        - left
        - stuck
      type: object
    PostgresPruned:
      additionalProperties: false
      properties:
        missing:
          description: how many of them PostgreSQL has no copy of. Those that the queries don't return are deleted soon
          format: int64
          type: integer
        next:
          description: the value of after for the next request; absent after the last
          type: string
      required:
        - missing
      type: object
    PostgresTenant:
      additionalProperties: false
      properties:
        id:
          type: string
      required:
        - id
      type: object
    Practice:
      additionalProperties: false
      properties:
        board:
          type: string
        card:
          description: the name of the card to move to the column ready
          type: string
      required:
        - board
        - card
      type: object
    Preview:
      additionalProperties: false
      properties:
        column:
          description: where the card would be
          type: string
        ends:
          description: earlier launches of the card that on_leave would cancel or stop
          items:
            $ref: "#/components/schemas/Ending"
          type: array
        lacks:
          description: triggers that would not fire because of one condition alone; of a move, those that name the column
          items:
            $ref: "#/components/schemas/Lacking"
          type: array
        starts:
          description: triggers that would launch their bot immediately
          items:
            $ref: "#/components/schemas/Foreseen"
          type: array
        waits:
          description: triggers that would fire, but launch their bot later or never
          items:
            $ref: "#/components/schemas/Foreseen"
          type: array
      required:
        - column
        - starts
        - waits
        - lacks
      type: object
    PreviewBody:
      additionalProperties: false
      properties:
        add:
          items:
            maxLength: 255
            minLength: 1
            type: string
          maxItems: 100
          type: array
        column:
          description: a column of the card's board, by id or name; its current column means a reorder
          maxLength: 64
          type: string
        remove:
          items:
            maxLength: 255
            minLength: 1
            type: string
          maxItems: 100
          type: array
      type: object
    Problem:
      additionalProperties: false
      properties:
        code:
          description: "overloaded: the replica has rejected the request before it changed anything, so it can be repeated after Retry-After. no_majority: too few members of the database respond. address_denied: the tracker's address is outside --bot-networks. version_gap: an earlier change of the card is missing. version_used: other content has used the change's version. tenant_deleting: the tenant is being deleted. conflict: another call has written at the same time. private_board: a board lists people without the member, whose link lacks all_boards"
          type: string
        detail:
          type: string
        errors:
          items:
            $ref: "#/components/schemas/ProblemField"
          type: array
        expected_version:
          description: the next version of a keyed card, if a change had another
          format: int64
          type: integer
        status:
          format: int64
          type: integer
        title:
          type: string
      required:
        - title
        - status
      type: object
    ProblemField:
      additionalProperties: false
      properties:
        code:
          description: "not_found: the field refers to something that does not exist. address_denied: the tracker's address is outside --bot-networks"
          type: string
        field:
          type: string
        line:
          format: int64
          type: integer
        message:
          type: string
      required:
        - field
        - message
      type: object
    ProblemReport:
      additionalProperties: false
      properties:
        by_member:
          description: a members' trigger or bot is broken, so the members can fix it
          type: boolean
        count:
          description: how many launches or other things are affected; at least 1
          format: int64
          type: integer
        id:
          description: the same for each opening and clearing with this cause
          type: string
        kind:
          description: as in get-status, or more if the limit of openings was reached
          type: string
        summary:
          description: what is wrong and why, on one line
          type: string
        url:
          description: the page that shows it
          type: string
      required:
        - id
        - kind
        - summary
        - count
      type: object
    Progress:
      additionalProperties: false
      properties:
        board:
          description: the trigger's board, if it names one
          type: string
        by_member:
          description: the trigger is the members'
          type: boolean
        done:
          description: how many cards got their action or launch; 0 with hook
          format: int64
          type: integer
        done_at_least:
          description: more cards may be done than were counted
          type: boolean
        failed:
          description: for how many of the cards the action or launch has failed, or is unconfirmed
          format: int64
          type: integer
        hook:
          description: set instead of subscription if only writes to this connection's tracker are left
          type: string
        seconds_left:
          description: an estimate; absent if there is none yet, or during a pause
          format: int64
          type: integer
        skipped:
          description: how many of the cards were canceled, or no longer matched
          format: int64
          type: integer
        stopped:
          description: the trigger is paused, disabled or deleted
          type: boolean
        subscription:
          type: string
        tenant:
          type: string
        title:
          description: the trigger's title, if it has one
          type: string
        total:
          description: how many cards there are; 0 if there is no bulk work, or a sweep has selected no card yet
          format: int64
          type: integer
        total_at_least:
          description: there may be more cards than were counted
          type: boolean
      required:
        - tenant
        - done
        - total
      type: object
    Projection:
      additionalProperties: false
      properties:
        columns:
          additionalProperties:
            format: multiline
            maxLength: 4096
            type: string
          description: maps columns of one board to columns of the other; no two map to the same
          maxProperties: 100
          minProperties: 1
          type: object
        disabled:
          description: a projection copies only changes that are made while it is enabled
          type: boolean
        from:
          description: the source board
          maxLength: 1000
          type: string
        name:
          description: "the identity: unique among the tenant's resources of its kind, and it never changes"
          maxLength: 1000
          pattern: ^[a-z0-9][a-z0-9-]{0,62}$
          type: string
        status:
          $ref: "#/components/schemas/ProjectionStatus"
          readOnly: true
        to:
          description: the target board
          maxLength: 1000
          type: string
      required:
        - status
        - name
        - from
        - to
        - columns
      type: object
    ProjectionRequest:
      additionalProperties: false
      properties:
        columns:
          additionalProperties:
            format: multiline
            maxLength: 4096
            type: string
          description: maps columns of one board to columns of the other; no two map to the same
          maxProperties: 100
          minProperties: 1
          type: object
        disabled:
          description: a projection copies only changes that are made while it is enabled
          type: boolean
        from:
          description: the source board
          maxLength: 1000
          type: string
        name:
          description: "the identity: unique among the tenant's resources of its kind, and it never changes"
          maxLength: 1000
          pattern: ^[a-z0-9][a-z0-9-]{0,62}$
          type: string
        status:
          $ref: "#/components/schemas/ProjectionStatus"
          readOnly: true
        to:
          description: the target board
          maxLength: 1000
          type: string
      required:
        - name
        - from
        - to
        - columns
      type: object
    ProjectionStatus:
      additionalProperties: false
      properties:
        active_from_seq:
          description: the projection looks only at events after this number
          format: int64
          type: integer
        dangling:
          description: fields that refer to something deleted
          items:
            maxLength: 1000
            type: string
          maxItems: 1000
          type: array
        revision:
          format: int64
          type: integer
        updated_at:
          format: date-time
          maxLength: 1000
          type: string
      required:
        - active_from_seq
        - revision
        - updated_at
      type: object
    ProtocolAccount:
      properties:
        chooses_column:
          type: boolean
        hook_id:
          type: string
        login:
          type: string
        presumed:
          type: string
        repo:
          type: string
      type: object
    ProtocolActionRef:
      properties:
        effect:
          type: string
        launch:
          type: string
        since:
          description: the beginning of the undo's period
          format: date-time
          type: string
        then:
          type: string
        undoes:
          description: the trigger whose changes an undo reverted. launch is then undo
          type: string
      required:
        - effect
      type: object
    ProtocolActor:
      properties:
        id:
          type: string
        kind:
          type: string
        name:
          type: string
        via:
          type: string
      required:
        - kind
        - id
      type: object
    ProtocolAttachment:
      properties:
        comment_id:
          type: string
        name:
          type: string
        url:
          type: string
      required:
        - name
        - url
      type: object
    ProtocolAuthor:
      properties:
        approved:
          type: boolean
        name:
          type: string
        outsider:
          type: boolean
      type: object
    ProtocolBodyNames:
      properties:
        board:
          description: the board's title. Empty without a board
          type: string
        card:
          description: the card's display name, or else its title. Empty without a card
          type: string
        columns:
          additionalProperties:
            type: string
          description: the names of the body's columns, by id
          type: object
        labels:
          additionalProperties:
            type: string
          description: the names of the body's labels, by id
          type: object
        people:
          additionalProperties:
            type: string
          description: the names of the body's people, by id
          type: object
        url:
          description: where people see the card. Empty without a card, or if the card was deleted
          type: string
      required:
        - card
        - url
        - board
        - columns
        - labels
        - people
      type: object
    ProtocolCause:
      properties:
        chain:
          items:
            $ref: "#/components/schemas/ProtocolCauseLink"
          type: array
        depth:
          format: int64
          type: integer
      type: object
    ProtocolCauseLink:
      properties:
        card_id:
          type: string
        subscription_id:
          type: string
      required:
        - subscription_id
        - card_id
      type: object
    ProtocolCheck:
      properties:
        base:
          type: string
        finished_at:
          format: date-time
          type: string
        log:
          type: string
        name:
          type: string
        provisional:
          type: boolean
        rerun:
          type: boolean
        state:
          type: string
        summary:
          type: string
        url:
          type: string
        waits:
          type: boolean
        workflow:
          type: string
      required:
        - name
        - state
      type: object
    ProtocolCommand:
      properties:
        name:
          type: string
        text:
          type: string
      required:
        - name
        - text
      type: object
    ProtocolCommentText:
      properties:
        answer_to:
          type: string
        markdown:
          type: string
        text:
          type: string
        url:
          type: string
      required:
        - text
      type: object
    ProtocolCost:
      properties:
        cost:
          format: double
          type: number
        currency:
          type: string
      type: object
    ProtocolDigestCard:
      properties:
        assignees:
          items:
            type: string
          type: array
        display_name:
          type: string
        due:
          type: string
        key:
          type: string
        name:
          type: string
        title:
          type: string
        url:
          type: string
      required:
        - name
        - title
        - url
        - due
      type: object
    ProtocolExternal:
      properties:
        id:
          type: string
        key:
          type: string
        number:
          format: int64
          type: integer
        provider:
          type: string
        pull_request:
          type: boolean
        repo:
          type: string
        url:
          type: string
      required:
        - provider
        - repo
        - number
      type: object
    ProtocolInlineComment:
      properties:
        at:
          format: date-time
          type: string
        by:
          type: string
        id:
          type: string
        line:
          format: int64
          type: integer
        mentions:
          items:
            type: string
          type: array
        path:
          type: string
        text:
          type: string
        url:
          type: string
      required:
        - path
        - id
        - by
        - at
        - text
      type: object
    ProtocolNotice:
      properties:
        commit:
          type: string
        from_run:
          type: boolean
        name:
          type: string
        pull_request:
          type: string
        result:
          type: string
        review:
          type: string
        url:
          type: string
      type: object
    ProtocolProblemReport:
      properties:
        by_member:
          description: a members' trigger or bot is broken, so the members can fix it
          type: boolean
        count:
          description: how many launches or other things are affected; at least 1
          format: int64
          type: integer
        id:
          description: the same for each opening and clearing with this cause
          type: string
        kind:
          description: as in get-status, or more if the limit of openings was reached
          type: string
        summary:
          description: what is wrong and why, on one line
          type: string
        url:
          description: the page that shows it
          type: string
      required:
        - id
        - kind
        - summary
        - count
      type: object
    ProtocolReply:
      properties:
        at:
          format: date-time
          type: string
        attachments:
          items:
            $ref: "#/components/schemas/ProtocolAttachment"
          type: array
        by:
          type: string
        confirms:
          type: boolean
        generation:
          format: int64
          type: integer
        id:
          type: string
        launches:
          type: boolean
        missed:
          type: boolean
        "n":
          format: int64
          type: integer
        permission:
          enum:
            - allowed
            - denied
          type: string
        question:
          type: string
        text:
          type: string
        unused:
          type: boolean
        url:
          type: string
      required:
        - "n"
        - id
        - by
        - at
        - text
      type: object
    ProtocolRunText:
      properties:
        at:
          format: date-time
          type: string
        attachments:
          items:
            $ref: "#/components/schemas/ProtocolAttachment"
          type: array
        body:
          type: string
        by:
          type: string
        rev:
          format: int64
          type: integer
        title:
          type: string
      required:
        - rev
        - title
      type: object
    ProtocolRunUsage:
      properties:
        cost:
          format: double
          type: number
        currency:
          type: string
        input_tokens:
          format: int64
          type: integer
        other_costs:
          description: the costs in other currencies, which cost leaves out
          items:
            $ref: "#/components/schemas/ProtocolCost"
          type: array
        output_tokens:
          format: int64
          type: integer
      type: object
    ProtocolRunWork:
      properties:
        branch:
          type: string
        commits:
          format: int64
          type: integer
        conversation:
          type: string
        dir:
          type: string
        model:
          type: string
        notes:
          items:
            type: string
          type: array
        replaced:
          type: string
        uncommitted:
          format: int64
          type: integer
        uncommitted_files:
          items:
            type: string
          type: array
      type: object
    ProtocolSnapshot:
      properties:
        assignees:
          items:
            type: string
          type: array
        blocked_by:
          items:
            type: string
          type: array
        board_id:
          type: string
        column_id:
          type: string
        due:
          type: string
        external:
          $ref: "#/components/schemas/ProtocolExternal"
        incarnation:
          type: string
        label_revs:
          items:
            format: int64
            type: integer
          type: array
        labels:
          items:
            type: string
          type: array
        open_pulls:
          format: int64
          type: integer
        rev:
          format: int64
          type: integer
        title:
          type: string
      required:
        - incarnation
        - rev
        - board_id
        - column_id
        - title
      type: object
    ProtocolStoppedLaunch:
      properties:
        effect_id:
          type: string
        started_by:
          type: string
      required:
        - effect_id
      type: object
    ProtocolStory:
      properties:
        attachments:
          items:
            $ref: "#/components/schemas/ProtocolAttachment"
          type: array
        edited_at:
          format: date-time
          type: string
        entries:
          items:
            $ref: "#/components/schemas/ProtocolStoryEntry"
          type: array
        omitted:
          format: int64
          type: integer
        on_other_pull_request:
          type: boolean
        other_pull_requests:
          items:
            type: string
          type: array
        pull_requests:
          items:
            type: string
          type: array
        started_by:
          type: string
        stopped:
          items:
            $ref: "#/components/schemas/ProtocolStoppedLaunch"
          type: array
      type: object
    ProtocolStoryEntry:
      properties:
        at:
          format: date-time
          type: string
        attachments:
          items:
            $ref: "#/components/schemas/ProtocolAttachment"
          type: array
        bot:
          type: string
        by:
          type: string
        id:
          type: string
        kind:
          type: string
        question:
          type: string
        received_at:
          format: date-time
          type: string
        text:
          type: string
        url:
          type: string
      required:
        - kind
        - at
        - text
      type: object
    ProtocolThreadComment:
      properties:
        at:
          format: date-time
          type: string
        bot:
          type: boolean
        by:
          type: string
        id:
          type: string
        mentions:
          items:
            type: string
          type: array
        review:
          type: string
        text:
          type: string
        url:
          type: string
      required:
        - id
        - by
        - at
        - text
      type: object
    ProtocolWebhook:
      properties:
        omitted:
          description: why the event lacks the webhook's payload
          enum:
            - too_large
            - invalid
            - secret
            - outdated
            - restricted
          type: string
      type: object
    PullFields:
      additionalProperties: false
      properties:
        additions:
          description: the number of added lines
          format: int64
          type: integer
        base:
          description: the branch that receives the changes
          type: string
        deletions:
          description: the number of deleted lines
          format: int64
          type: integer
        draft:
          description: the pull request is a draft
          type: boolean
        head:
          description: the branch that has the changes
          type: string
        merged:
          description: the pull request is merged
          type: boolean
      type: object
    PullFiles:
      additionalProperties: false
      properties:
        paths:
          items:
            type: string
          type: array
        too_many:
          type: boolean
      type: object
    PullStatus:
      additionalProperties: false
      properties:
        checks:
          description: the checks of the latest commit that have failed, were cancelled or have not finished, without their logs
          items:
            $ref: "#/components/schemas/Check"
          type: array
        checks_known:
          description: the tracker has reported the checks of the latest commit
          type: boolean
        conflict:
          description: it can't be merged into its base
          type: boolean
        no_checks:
          description: that commit has none
          type: boolean
        state:
          type: string
        title:
          type: string
        url:
          type: string
        verdicts:
          description: each trusted reviewer's latest verdict
          items:
            $ref: "#/components/schemas/PullVerdict"
          type: array
      required:
        - url
        - state
      type: object
    PullVerdict:
      additionalProperties: false
      properties:
        approved:
          description: false for a request for changes
          type: boolean
        by:
          type: string
        outdated:
          description: it is about an earlier commit
          type: boolean
        url:
          type: string
      required:
        - by
        - approved
      type: object
    Reaction:
      additionalProperties: false
      properties:
        actions:
          format: int64
          type: integer
        command:
          description: the command that undoes all its actions of the period, also those with another cause
          type: string
        comments:
          description: the posted comments of its actions, which stay
          format: int64
          type: integer
        launches:
          format: int64
          type: integer
        queued:
          description: those of the launches that can still start, because their cause stays
          format: int64
          type: integer
        reverted:
          description: those of the actions that this undo reverts
          format: int64
          type: integer
        trigger:
          type: string
      required:
        - trigger
      type: object
    Replica:
      additionalProperties: false
      properties:
        alive:
          description: it sent a heartbeat within the last few seconds
          type: boolean
        at:
          description: the time of its last heartbeat
          format: date-time
          type: string
        busy:
          description: how many it executes now
          format: int64
          type: integer
        name:
          type: string
        slots:
          description: how many launches it can execute concurrently
          format: int64
          type: integer
        started_at:
          format: date-time
          type: string
        version:
          type: string
      required:
        - name
        - alive
        - at
        - slots
        - busy
      type: object
    Reply:
      additionalProperties: false
      properties:
        at:
          format: date-time
          type: string
        attachments:
          items:
            $ref: "#/components/schemas/Attachment"
          type: array
        by:
          type: string
        confirms:
          type: boolean
        generation:
          format: int64
          type: integer
        id:
          type: string
        launches:
          type: boolean
        missed:
          type: boolean
        "n":
          format: int64
          type: integer
        permission:
          enum:
            - allowed
            - denied
          type: string
        question:
          type: string
        text:
          type: string
        unused:
          type: boolean
        url:
          type: string
      required:
        - "n"
        - id
        - by
        - at
        - text
      type: object
    Report:
      properties:
        after:
          format: int64
          type: integer
        card_rev:
          format: int64
          type: integer
        confirm:
          type: boolean
        earlier:
          type: string
        keep_comments:
          type: boolean
        keep_question:
          type: boolean
        other_pull_request:
          type: boolean
        red_base:
          type: string
        run_id:
          type: string
        shut_down:
          type: boolean
        state:
          enum:
            - running
            - needs_input
            - succeeded
            - failed
            - stopped
            - deferred
          type: string
        text:
          type: string
        unattended:
          type: boolean
        until:
          format: date-time
          type: string
        url:
          type: string
        usage:
          $ref: "#/components/schemas/ProtocolRunUsage"
        wait:
          format: int64
          type: integer
        work:
          $ref: "#/components/schemas/ProtocolRunWork"
      type: object
    ReportDeferral:
      properties:
        red_base:
          type: string
        text:
          type: string
        until:
          format: date-time
          type: string
      required:
        - until
      type: object
    ReportResponse:
      properties:
        deferred:
          $ref: "#/components/schemas/ReportDeferral"
          description: set if an earlier report has deferred the run, so that each of its processes learns of that
        edit:
          $ref: "#/components/schemas/ProtocolRunText"
          description: the card's text, if a trusted person has changed it since the report's card_rev
        question:
          description: the run's open question
          type: string
        replies:
          description: the replies after the report's cursor
          items:
            $ref: "#/components/schemas/ProtocolReply"
          type: array
        stop:
          description: "the bot should end the run: a person wants that, or nobody waits for it any more"
          type: boolean
      required:
        - stop
      type: object
    ResolveBody:
      additionalProperties: false
      properties:
        as:
          enum:
            - confirmed
            - send_again
          type: string
        confirm:
          description: "required with send_again: true, to accept that the bot may start twice"
          type: boolean
        delivery_started_at:
          description: "required with send_again: the value that the launch shows"
          format: date-time
          maxLength: 1000
          type: string
        note:
          maxLength: 1000
          type: string
        run_id:
          description: "with confirmed: the bot's id of the run"
          maxLength: 1000
          type: string
      required:
        - as
      type: object
    Result:
      additionalProperties: false
      properties:
        changes:
          items:
            $ref: "#/components/schemas/Change"
          type: array
        differences:
          additionalProperties:
            type: string
          type: object
        dry_run:
          type: boolean
        leftovers:
          items:
            $ref: "#/components/schemas/Leftover"
          type: array
      required:
        - changes
      type: object
    ResumeBody:
      additionalProperties: false
      properties:
        held:
          description: what happens to the held launches; by default release
          enum:
            - release
            - discard
          type: string
      type: object
    Run:
      additionalProperties: false
      properties:
        acknowledged:
          format: int64
          type: integer
        answer_at_url:
          type: boolean
        auto_retry:
          type: boolean
        confirm:
          type: boolean
        days:
          description: the totals so far, for each day in UTC on which they changed
          items:
            $ref: "#/components/schemas/RunDay"
          type: array
        deadline:
          format: date-time
          type: string
        deferral:
          $ref: "#/components/schemas/Deferral"
        detail:
          type: string
        earlier_usage:
          $ref: "#/components/schemas/RunUsage"
        edit:
          $ref: "#/components/schemas/RunText"
        exited:
          type: boolean
        followed:
          type: boolean
        heard_at:
          format: date-time
          type: string
        older_usage:
          $ref: "#/components/schemas/RunUsage"
        progress:
          items:
            $ref: "#/components/schemas/RunLine"
          type: array
        replies:
          items:
            $ref: "#/components/schemas/Reply"
          type: array
        runner_at:
          format: date-time
          type: string
        started_at:
          format: date-time
          type: string
        state:
          type: string
        steps:
          items:
            $ref: "#/components/schemas/RunStep"
          type: array
        stop_at:
          format: date-time
          type: string
        stop_by:
          type: string
        text:
          type: string
        url:
          type: string
        usage:
          $ref: "#/components/schemas/RunUsage"
        work:
          $ref: "#/components/schemas/RunWork"
        worked_ms:
          format: int64
          type: integer
      type: object
    Run-bulk-fleetRequest:
      additionalProperties: false
      properties:
        digest:
          description: the digest of the bulk decision
          maxLength: 64
          type: string
        seconds:
          description: how many seconds the call may run, by default 10; a lower value reports progress more often
          format: int64
          maximum: 10
          minimum: 1
          type: integer
      required:
        - digest
      type: object
    Run-bulkRequest:
      additionalProperties: false
      properties:
        digest:
          description: the digest of the bulk decision
          maxLength: 64
          type: string
        seconds:
          description: how many seconds the call may run, by default 10; a lower value reports progress more often
          format: int64
          maximum: 10
          minimum: 1
          type: integer
      required:
        - digest
      type: object
    RunBody:
      additionalProperties: false
      properties:
        all:
          description: apply the trigger to all cards that meet its conditions now. It approves no text, and holds and max_per_card apply. A schedule with a board needs neither card nor all
          type: boolean
        card:
          description: an issue (octo/hello#12, its URL, or a key such as ENG-1), a board and the card's number (work-7), a display name, or a card's id
          maxLength: 255
          type: string
      type: object
    RunDay:
      additionalProperties: false
      properties:
        at:
          format: date-time
          type: string
        questions:
          format: int64
          type: integer
        usage:
          $ref: "#/components/schemas/RunUsage"
      required:
        - at
      type: object
    RunLine:
      additionalProperties: false
      properties:
        at:
          format: date-time
          type: string
        text:
          type: string
      required:
        - at
        - text
      type: object
    RunStarted:
      additionalProperties: false
      properties:
        cards:
          description: "after a run for all cards: how many match. Their launches are created in the background"
          format: int64
          type: integer
        effect:
          description: the id of the launch, which is created within a second. After a run for all cards it is empty, except for a digest
          type: string
      required:
        - effect
      type: object
    RunStep:
      additionalProperties: false
      properties:
        at:
          format: date-time
          type: string
        generation:
          format: int64
          type: integer
        "n":
          format: int64
          type: integer
        run_id:
          type: string
        state:
          type: string
        text:
          type: string
        url:
          type: string
      required:
        - "n"
        - at
        - state
      type: object
    RunText:
      additionalProperties: false
      properties:
        at:
          format: date-time
          type: string
        attachments:
          items:
            $ref: "#/components/schemas/Attachment"
          type: array
        body:
          type: string
        by:
          type: string
        rev:
          format: int64
          type: integer
        title:
          type: string
      required:
        - rev
        - title
      type: object
    RunUsage:
      additionalProperties: false
      properties:
        cost:
          format: double
          type: number
        currency:
          type: string
        input_tokens:
          format: int64
          type: integer
        other_costs:
          description: the costs in other currencies, which cost leaves out
          items:
            $ref: "#/components/schemas/Cost"
          type: array
        output_tokens:
          format: int64
          type: integer
      type: object
    RunWork:
      additionalProperties: false
      properties:
        branch:
          type: string
        commits:
          format: int64
          type: integer
        conversation:
          type: string
        dir:
          type: string
        model:
          type: string
        notes:
          items:
            type: string
          type: array
        replaced:
          type: string
        uncommitted:
          format: int64
          type: integer
        uncommitted_files:
          items:
            type: string
          type: array
      required:
        - commits
        - uncommitted
      type: object
    Sample:
      additionalProperties: false
      properties:
        card:
          description: absent if the event has no card
          type: string
        results:
          items:
            $ref: "#/components/schemas/SampleResult"
          type: array
      required:
        - results
      type: object
    SampleResult:
      additionalProperties: false
      properties:
        error:
          type: string
        field:
          description: such as when, args.text or do.assign
          type: string
        text:
          description: the beginning of the result. A list's entries are joined with commas
          type: string
      required:
        - field
        - text
      type: object
    SavedResource:
      additionalProperties: false
      properties:
        kind:
          enum:
            - bot
            - trigger
          type: string
        name:
          type: string
        pause:
          description: the method and the path of the request that pauses it
          type: string
        tenant:
          type: string
        title:
          type: string
      required:
        - tenant
        - kind
        - name
        - pause
      type: object
    SavedSteps:
      additionalProperties: false
      properties:
        cut:
          type: string
        steps:
          items:
            $ref: "#/components/schemas/CardStep"
          type: array
      required:
        - steps
      type: object
    SecretBody:
      additionalProperties: false
      properties:
        secret:
          description: the secret. If it is omitted, the stored one is kept, or a new one is generated and shown once
          maxLength: 4096
          type: string
      type: object
    Selection:
      additionalProperties: false
      properties:
        causes:
          items:
            type: string
          type: array
        corrected:
          type: boolean
        ids:
          items:
            type: string
          type: array
        text:
          type: string
      type: object
    SentEvent:
      additionalProperties: false
      properties:
        card:
          description: the name of the event's card
          type: string
        card_id:
          type: string
        duplicate:
          description: the event was sent before, and fires nothing again
          type: boolean
        seq:
          description: the event's number in the tenant's log
          format: int64
          type: integer
      required:
        - seq
        - duplicate
      type: object
    SentRequest:
      additionalProperties: false
      properties:
        body:
          type: string
        headers:
          additionalProperties:
            type: string
          type: object
        method:
          description: absent for POST
          type: string
        url:
          description: absent if the bot fetches its launches, or if it was edited after a request that was not recorded
          type: string
      required:
        - body
      type: object
    ShownCard:
      additionalProperties: false
      properties:
        name:
          description: what stands beside the title, such as work-7 or NW-103; empty if the title stands alone
          type: string
        title:
          type: string
        url:
          description: the card's address in its application, if it has a url, or its board a card_url
          type: string
      required:
        - name
        - title
      type: object
    Skipped:
      additionalProperties: false
      properties:
        from:
          format: date-time
          maxLength: 1000
          type: string
        to:
          format: date-time
          maxLength: 1000
          type: string
        why:
          description: "missed: no replica was running, or the trigger was paused; overlap: an earlier launch was still in progress; run_limit: the members had reached runs_per_month, for some or all of the cards"
          enum:
            - missed
            - overlap
            - run_limit
          type: string
      required:
        - from
        - to
        - why
      type: object
    SkippedMove:
      additionalProperties: false
      properties:
        board:
          description: the board of that column, if the card has changed boards
          type: string
        by:
          $ref: "#/components/schemas/Actor"
          description: who moved the card
        column:
          description: the name of the column that they moved it to
          type: string
        reason:
          enum:
            - person_moved
            - finished
            - later_run
            - other_board
            - retired
          type: string
        to:
          description: the name of the action's column
          type: string
      required:
        - to
        - reason
      type: object
    Snapshot:
      additionalProperties: false
      properties:
        assignees:
          items:
            type: string
          type: array
        blocked_by:
          items:
            type: string
          type: array
        board_id:
          type: string
        column_id:
          type: string
        due:
          type: string
        external:
          $ref: "#/components/schemas/External"
        incarnation:
          type: string
        label_revs:
          items:
            format: int64
            type: integer
          type: array
        labels:
          items:
            type: string
          type: array
        open_pulls:
          format: int64
          type: integer
        rev:
          format: int64
          type: integer
        title:
          type: string
      required:
        - incarnation
        - rev
        - board_id
        - column_id
        - title
      type: object
    Step:
      additionalProperties: false
      properties:
        do:
          description: what to do
          type: string
        link:
          description: where to do it
          type: string
        name:
          description: what was checked
          enum:
            - token
            - app
            - permissions
            - repositories
            - project
            - columns
            - webhook
            - socket
            - deliveries
            - import
            - writes
            - limit
          type: string
        state:
          description: "waits: nothing is wrong, but something is still pending"
          enum:
            - ok
            - waits
            - failed
          type: string
        text:
          description: the result
          type: string
      required:
        - name
        - state
        - text
      type: object
    Stopped:
      additionalProperties: false
      properties:
        accepted_at:
          description: when the bot accepted the launch
          format: date-time
          type: string
        attempts:
          format: int64
          type: integer
        behind:
          description: "waiting: the id of the earlier launch that must be sent first"
          type: string
        blockers:
          description: "waiting: the names of the unfinished cards that block its card"
          items:
            type: string
          type: array
        bot:
          type: string
        by_member:
          description: it is from a member's trigger, so members may decide about it
          type: boolean
        card:
          description: the name that the card had at the event, such as octo/hello#12 or work-7
          type: string
        card_id:
          type: string
        changed:
          description: "in a list with changes, or for one effect of a keyed card: what the action has changed, while the event is kept"
          type: string
        consume:
          items:
            type: string
          type: array
        consumed:
          type: boolean
        corrected:
          description: "failed, or in the response to a retry: the bot's body or the trigger's args have changed since the rejection. A rerun sends the corrected request, and a retry the old one"
          type: boolean
        created:
          $ref: "#/components/schemas/CreatedCard"
          description: "with changed: the card that an action without a card has created"
        created_at:
          format: date-time
          type: string
        decided:
          $ref: "#/components/schemas/Decided"
          description: the latest decision of an operator
        delivery_started_at:
          description: when a launch of an unsafe bot was sent; set while it is unknown whether the bot received it
          format: date-time
          type: string
        display_name:
          description: what the application called the card at the event, such as NW-103
          type: string
        done_at:
          format: date-time
          type: string
        errors:
          items:
            $ref: "#/components/schemas/AttemptError"
          type: array
        event_kind:
          type: string
        event_seq:
          format: int64
          type: integer
        exceeds_budget:
          description: "in the response to a retry or a rerun: it starts although its bot has reached its daily budget"
          type: boolean
        feed:
          description: it is a launch of the feed
          type: boolean
        for_member:
          description: the caller is a member, so its texts have members' words
          type: boolean
        generation:
          format: int64
          type: integer
        hook:
          description: the hook whose effect writes to GitHub
          type: string
        id:
          type: string
        idle:
          description: the trigger's idle, if activity on the card postpones the launch
          type: string
        ignored_blockers:
          description: the tracker's blockers that the launch did not wait for, because they had no card
          items:
            type: string
          type: array
        key:
          description: the idempotency key; every call that takes the id accepts it too
          type: string
        kind:
          type: string
        launch:
          description: the launch that the effect reports on GitHub, or whose then it applies
          type: string
        left:
          $ref: "#/components/schemas/Departure"
          description: the change of the card for which the launch was cancelled or stopped
        made_good_by:
          description: "failed: the launch whose later run has succeeded, so that this one needs no attention"
          type: string
        not_before:
          description: "pending: the time of the next attempt; waiting: when it is due; claimed: when the lease expires; running: when the run counts as lost without another report"
          format: date-time
          type: string
        order_key:
          description: launches with the same key are sent in order
          type: string
        outcome:
          type: string
        over_budget:
          description: "pending: it waits for its bot's daily budget"
          type: boolean
        person:
          description: the person who caused it, and whose worker fetches it
          type: string
        projection:
          type: string
        reason:
          type: string
        replay:
          description: whether a launch may be sent to the bot twice
          type: string
        repository:
          description: the repository whose worker fetches it
          type: string
        retries:
          description: how often retry_runs has started the run again
          format: int64
          type: integer
        run:
          $ref: "#/components/schemas/Run"
          description: what the bot reported about its run
        run_id:
          type: string
        runner_absent:
          description: "running: its unattended runner has stopped reporting"
          type: boolean
        skipped:
          $ref: "#/components/schemas/SkippedMove"
          description: why an action did not move the card
        state:
          type: string
        subscription:
          type: string
        then:
          description: "of an action of then: its key, such as succeeded"
          type: string
        title:
          description: the title that the card had at the event
          type: string
        told:
          description: the bot was notified now; otherwise it is notified when the run next reports
          type: boolean
        undeclared:
          $ref: "#/components/schemas/Undeclared"
          description: the labels and people that an action skipped, because the board doesn't declare them; at most 20 of each
        undelivered:
          description: "with changed: the card was deleted or imported before the change reached its application"
          type: boolean
        updated_at:
          format: date-time
          type: string
        waits_for:
          $ref: "#/components/schemas/Wait"
          description: what the effect waits for, unless its reason says so
        worker:
          type: string
        write:
          $ref: "#/components/schemas/WriteResult"
          description: "with changed: whether that has reached the card's tracker"
      required:
        - told
        - id
        - key
        - kind
        - state
        - event_seq
        - event_kind
        - card_id
        - attempts
        - generation
        - created_at
        - updated_at
      type: object
    Stranded:
      additionalProperties: false
      properties:
        card_id:
          maxLength: 255
          minLength: 1
          type: string
        dir:
          description: the directory on the instance's machine
          maxLength: 1024
          type: string
        reason:
          description: "why it stays, such as: it has 2 uncommitted files"
          maxLength: 500
          type: string
      required:
        - card_id
        - dir
        - reason
      type: object
    Subscription:
      additionalProperties: false
      properties:
        approve:
          description: require approval before each launch
          type: boolean
        args:
          additionalProperties:
            format: multiline
            maxLength: 4096
            type: string
          description: string arguments that are sent to the bot
          maxProperties: 50
          type: object
        bot:
          description: the bot to launch, or to record on the card. Required without do; responses always have it
          maxLength: 1000
          type: string
        compact:
          description: "with feed: a launch has only its ids, the event's kind and actor, state and comment, and never the card's description"
          type: boolean
        consume:
          description: "one-shot labels: a launch removes them from the card"
          items:
            maxLength: 255
            type: string
          maxItems: 100
          type: array
        digest:
          description: "with a schedule and a board: send one launch that lists the matching cards, instead of one for each card"
          type: boolean
        disabled:
          description: a trigger fires only for events that happen while it is enabled
          type: boolean
        do:
          $ref: "#/components/schemas/CardAction"
          description: an action to apply instead of launching a bot
        feed:
          description: launch the bot with the card's state after every change of a keyed card. A tenant has at most one feed, without conditions or limits
          type: boolean
        for:
          description: fire once when the conditions have held this long without a break, such as 90m or 3d
          maxLength: 63
          type: string
        idle:
          description: "like for, but a change or comment by a person or a run postpones it. With a schedule: only cards without activity for this long"
          maxLength: 63
          type: string
        if:
          $ref: "#/components/schemas/Conditions"
          description: conditions on the card's state
        max_per_card:
          description: the maximum number of launches for one card within 24 hours; further ones are held for approval. 0 means no limit. By default 5 for work, none for Slack, and otherwise 100
          format: int64
          maximum: 1000
          minimum: 0
          type: integer
        max_per_minute:
          description: the trigger is paused if it matches more often within a minute; 0 means no limit. By default 100 for work and for actions on a tracker's cards. Any other trigger is paused beyond 10,000 matches within an hour
          format: int64
          maximum: 10000
          minimum: 0
          type: integer
        missed:
          description: "what to do about missed scheduled times. once: launch the latest one late; skip: launch none"
          enum:
            - once
            - skip
          type: string
        mode:
          description: "direct: launch the bot; promote: record the bot on the card"
          enum:
            - direct
            - promote
          type: string
        name:
          description: "the identity: unique among the tenant's resources of its kind, and it never changes"
          maxLength: 1000
          pattern: ^[a-z0-9][a-z0-9-]{0,62}$
          type: string
        "on":
          $ref: "#/components/schemas/EventFilter"
          description: the events that can fire it
        on_leave:
          description: "what happens if the card is taken back. keep: nothing; cancel: an unsent launch ends; stop: a run is stopped, too. By default stop with then, and otherwise keep"
          enum:
            - keep
            - cancel
            - stop
          type: string
        order:
          description: "send launches in the order of their events, each after the one before was accepted. card: those of each card; trigger: all"
          enum:
            - card
            - trigger
          type: string
        outsiders:
          description: what an event does if its actor lacks triage access on the tracker. hold and ignore also hold a launch while the card has such a person's text without an approval. By default hold for a bot, which ignores their comments; allow for an action or Slack; and ignore for a command, or an action that looks for one in a comment or copies its text
          enum:
            - hold
            - allow
            - ignore
          type: string
        overlap:
          description: "what to do if an earlier launch is still in progress at a scheduled time. skip: launch nothing; queue: the launch waits"
          enum:
            - skip
            - queue
          type: string
        rank:
          description: if several triggers consume the same one-shot label, the lowest rank gets it. The actions of one event apply by rank, lowest first, and then by name
          format: int64
          maximum: 2147483647
          minimum: -2147483648
          type: integer
        rounds:
          description: react to checks, conflicts and other triggers' runs that it has caused. After this many launches for a card without a person's comment, review or release, the next is held. Events that pile up during a run give one further round
          format: int64
          maximum: 100
          minimum: 0
          type: integer
        status:
          $ref: "#/components/schemas/SubscriptionStatus"
          readOnly: true
        then:
          $ref: "#/components/schemas/Then"
          description: actions to apply when the bot's run starts, asks or ends
        title:
          description: what pages and messages call the trigger instead of its name; it can be changed at any time
          maxLength: 100
          type: string
        to_column:
          description: "with promote: the column that the card moves to; by default it stays"
          maxLength: 1000
          type: string
        vars:
          additionalProperties:
            format: multiline
            maxLength: 4096
            type: string
          deprecated: true
          description: like args, which new triggers use, but sent in the launch's field vars
          maxProperties: 50
          type: object
        wait_for_blockers:
          description: the launch waits until the cards that block its card are finished or deleted
          type: boolean
        when:
          description: a condition, written in CEL
          format: multiline
          maxLength: 4096
          type: string
      required:
        - status
        - name
      type: object
    SubscriptionImpact:
      additionalProperties: false
      properties:
        if_deleted:
          description: what deleting the trigger does
          items:
            type: string
          type: array
        if_disabled:
          description: what disabling the trigger does, in one clause for each kind
          items:
            type: string
          type: array
      type: object
    SubscriptionPause:
      additionalProperties: false
      properties:
        by:
          type: string
        discarded:
          description: the number of launches discarded so far; more can follow within seconds
          format: int64
          type: integer
        name:
          type: string
        note:
          type: string
        paused:
          type: boolean
        released:
          description: the number of launches released so far; more can follow within seconds
          format: int64
          type: integer
        timers_ended:
          description: the discarded timers that don't start again, because the action closes or locks. To start them, disable and enable the trigger
          format: int64
          type: integer
        timers_restarted:
          description: the discarded timers of an action that start again from zero, if their cards still match
          format: int64
          type: integer
        warning:
          description: "after a resume: the trigger was paused because a label in its labels_none had vanished"
          type: string
      required:
        - name
        - paused
      type: object
    SubscriptionRequest:
      additionalProperties: false
      properties:
        approve:
          description: require approval before each launch
          type: boolean
        args:
          additionalProperties:
            format: multiline
            maxLength: 4096
            type: string
          description: string arguments that are sent to the bot
          maxProperties: 50
          type: object
        bot:
          description: the bot to launch, or to record on the card. Required without do; responses always have it
          maxLength: 1000
          type: string
        compact:
          description: "with feed: a launch has only its ids, the event's kind and actor, state and comment, and never the card's description"
          type: boolean
        consume:
          description: "one-shot labels: a launch removes them from the card"
          items:
            maxLength: 255
            type: string
          maxItems: 100
          type: array
        digest:
          description: "with a schedule and a board: send one launch that lists the matching cards, instead of one for each card"
          type: boolean
        disabled:
          description: a trigger fires only for events that happen while it is enabled
          type: boolean
        do:
          $ref: "#/components/schemas/CardAction"
          description: an action to apply instead of launching a bot
        feed:
          description: launch the bot with the card's state after every change of a keyed card. A tenant has at most one feed, without conditions or limits
          type: boolean
        for:
          description: fire once when the conditions have held this long without a break, such as 90m or 3d
          maxLength: 63
          type: string
        idle:
          description: "like for, but a change or comment by a person or a run postpones it. With a schedule: only cards without activity for this long"
          maxLength: 63
          type: string
        if:
          $ref: "#/components/schemas/Conditions"
          description: conditions on the card's state
        max_per_card:
          description: the maximum number of launches for one card within 24 hours; further ones are held for approval. 0 means no limit. By default 5 for work, none for Slack, and otherwise 100
          format: int64
          maximum: 1000
          minimum: 0
          type: integer
        max_per_minute:
          description: the trigger is paused if it matches more often within a minute; 0 means no limit. By default 100 for work and for actions on a tracker's cards. Any other trigger is paused beyond 10,000 matches within an hour
          format: int64
          maximum: 10000
          minimum: 0
          type: integer
        missed:
          description: "what to do about missed scheduled times. once: launch the latest one late; skip: launch none"
          enum:
            - once
            - skip
          type: string
        mode:
          description: "direct: launch the bot; promote: record the bot on the card"
          enum:
            - direct
            - promote
          type: string
        name:
          description: "the identity: unique among the tenant's resources of its kind, and it never changes"
          maxLength: 1000
          pattern: ^[a-z0-9][a-z0-9-]{0,62}$
          type: string
        "on":
          $ref: "#/components/schemas/EventFilter"
          description: the events that can fire it
        on_leave:
          description: "what happens if the card is taken back. keep: nothing; cancel: an unsent launch ends; stop: a run is stopped, too. By default stop with then, and otherwise keep"
          enum:
            - keep
            - cancel
            - stop
          type: string
        order:
          description: "send launches in the order of their events, each after the one before was accepted. card: those of each card; trigger: all"
          enum:
            - card
            - trigger
          type: string
        outsiders:
          description: what an event does if its actor lacks triage access on the tracker. hold and ignore also hold a launch while the card has such a person's text without an approval. By default hold for a bot, which ignores their comments; allow for an action or Slack; and ignore for a command, or an action that looks for one in a comment or copies its text
          enum:
            - hold
            - allow
            - ignore
          type: string
        overlap:
          description: "what to do if an earlier launch is still in progress at a scheduled time. skip: launch nothing; queue: the launch waits"
          enum:
            - skip
            - queue
          type: string
        rank:
          description: if several triggers consume the same one-shot label, the lowest rank gets it. The actions of one event apply by rank, lowest first, and then by name
          format: int64
          maximum: 2147483647
          minimum: -2147483648
          type: integer
        rounds:
          description: react to checks, conflicts and other triggers' runs that it has caused. After this many launches for a card without a person's comment, review or release, the next is held. Events that pile up during a run give one further round
          format: int64
          maximum: 100
          minimum: 0
          type: integer
        status:
          $ref: "#/components/schemas/SubscriptionStatus"
          readOnly: true
        then:
          $ref: "#/components/schemas/Then"
          description: actions to apply when the bot's run starts, asks or ends
        title:
          description: what pages and messages call the trigger instead of its name; it can be changed at any time
          maxLength: 100
          type: string
        to_column:
          description: "with promote: the column that the card moves to; by default it stays"
          maxLength: 1000
          type: string
        vars:
          additionalProperties:
            format: multiline
            maxLength: 4096
            type: string
          deprecated: true
          description: like args, which new triggers use, but sent in the launch's field vars
          maxProperties: 50
          type: object
        wait_for_blockers:
          description: the launch waits until the cards that block its card are finished or deleted
          type: boolean
        when:
          description: a condition, written in CEL
          format: multiline
          maxLength: 4096
          type: string
      required:
        - name
      type: object
    SubscriptionSpec:
      additionalProperties: false
      properties:
        approve:
          description: require approval before each launch
          type: boolean
        args:
          additionalProperties:
            type: string
          description: string arguments that are sent to the bot
          maxProperties: 50
          type: object
        bot:
          description: the bot to launch, or to record on the card. Required without do; responses always have it
          type: string
        compact:
          description: "with feed: a launch has only its ids, the event's kind and actor, state and comment, and never the card's description"
          type: boolean
        consume:
          description: "one-shot labels: a launch removes them from the card"
          items:
            maxLength: 255
            type: string
          maxItems: 100
          type: array
        digest:
          description: "with a schedule and a board: send one launch that lists the matching cards, instead of one for each card"
          type: boolean
        disabled:
          description: a trigger fires only for events that happen while it is enabled
          type: boolean
        do:
          $ref: "#/components/schemas/CardAction"
          description: an action to apply instead of launching a bot
        feed:
          description: launch the bot with the card's state after every change of a keyed card. A tenant has at most one feed, without conditions or limits
          type: boolean
        for:
          description: fire once when the conditions have held this long without a break, such as 90m or 3d
          maxLength: 63
          type: string
        idle:
          description: "like for, but a change or comment by a person or a run postpones it. With a schedule: only cards without activity for this long"
          maxLength: 63
          type: string
        if:
          $ref: "#/components/schemas/Conditions"
          description: conditions on the card's state
        max_per_card:
          description: the maximum number of launches for one card within 24 hours; further ones are held for approval. 0 means no limit. By default 5 for work, none for Slack, and otherwise 100
          format: int64
          maximum: 1000
          minimum: 0
          type: integer
        max_per_minute:
          description: the trigger is paused if it matches more often within a minute; 0 means no limit. By default 100 for work and for actions on a tracker's cards. Any other trigger is paused beyond 10,000 matches within an hour
          format: int64
          maximum: 10000
          minimum: 0
          type: integer
        missed:
          description: "what to do about missed scheduled times. once: launch the latest one late; skip: launch none"
          enum:
            - once
            - skip
          type: string
        mode:
          description: "direct: launch the bot; promote: record the bot on the card"
          enum:
            - direct
            - promote
          type: string
        "on":
          $ref: "#/components/schemas/EventFilter"
          description: the events that can fire it
        on_leave:
          description: "what happens if the card is taken back. keep: nothing; cancel: an unsent launch ends; stop: a run is stopped, too. By default stop with then, and otherwise keep"
          enum:
            - keep
            - cancel
            - stop
          type: string
        order:
          description: "send launches in the order of their events, each after the one before was accepted. card: those of each card; trigger: all"
          enum:
            - card
            - trigger
          type: string
        outsiders:
          description: what an event does if its actor lacks triage access on the tracker. hold and ignore also hold a launch while the card has such a person's text without an approval. By default hold for a bot, which ignores their comments; allow for an action or Slack; and ignore for a command, or an action that looks for one in a comment or copies its text
          enum:
            - hold
            - allow
            - ignore
          type: string
        overlap:
          description: "what to do if an earlier launch is still in progress at a scheduled time. skip: launch nothing; queue: the launch waits"
          enum:
            - skip
            - queue
          type: string
        rank:
          description: if several triggers consume the same one-shot label, the lowest rank gets it. The actions of one event apply by rank, lowest first, and then by name
          format: int64
          maximum: 2147483647
          minimum: -2147483648
          type: integer
        rounds:
          description: react to checks, conflicts and other triggers' runs that it has caused. After this many launches for a card without a person's comment, review or release, the next is held. Events that pile up during a run give one further round
          format: int64
          maximum: 100
          minimum: 0
          type: integer
        then:
          $ref: "#/components/schemas/Then"
          description: actions to apply when the bot's run starts, asks or ends
        title:
          description: what pages and messages call the trigger instead of its name; it can be changed at any time
          maxLength: 100
          type: string
        to_column:
          description: "with promote: the column that the card moves to; by default it stays"
          type: string
        vars:
          additionalProperties:
            type: string
          deprecated: true
          description: like args, which new triggers use, but sent in the launch's field vars
          maxProperties: 50
          type: object
        wait_for_blockers:
          description: the launch waits until the cards that block its card are finished or deleted
          type: boolean
        when:
          description: a condition, written in CEL
          format: multiline
          maxLength: 4096
          type: string
      type: object
    SubscriptionStats:
      additionalProperties: false
      properties:
        at_least:
          description: there are more than were counted
          type: boolean
        days:
          description: how often it fired on each of the last seven days, oldest first. The last day is the last 24 hours
          items:
            format: int64
            type: integer
          type: array
        days_failed:
          description: how many of these failed or are unconfirmed
          items:
            format: int64
            type: integer
          type: array
        failed:
          description: effects that are failed, also older ones, including the writes of its actions and the events for which it could not be evaluated
          format: int64
          type: integer
        held:
          description: effects that are held, also older ones
          format: int64
          type: integer
        last:
          $ref: "#/components/schemas/FiredBrief"
        later:
          description: effects that wait for a time or a blocker
          format: int64
          type: integer
        moves_skipped:
          description: how many of those in days are actions that skipped their move
          format: int64
          type: integer
        name:
          type: string
        unclear:
          description: effects that are in the state reconcile, also older ones
          format: int64
          type: integer
        unsent:
          description: how many of those in days ended without a launch or an action
          format: int64
          type: integer
        waiting:
          description: how many of these did not start yet
          format: int64
          type: integer
      required:
        - name
        - days
        - days_failed
        - waiting
        - failed
        - unclear
        - held
      type: object
    SubscriptionStatus:
      additionalProperties: false
      properties:
        active_from_seq:
          description: only events after this number can fire it
          format: int64
          type: integer
        by_member:
          description: a member has created it, so members may change it
          type: boolean
        changed_at:
          format: date-time
          maxLength: 1000
          type: string
        changed_by:
          description: who last created, edited, enabled or disabled it
          maxLength: 1000
          type: string
        dangling:
          description: fields that refer to something deleted
          items:
            maxLength: 1000
            type: string
          maxItems: 1000
          type: array
        failing:
          description: the error, if evaluations of the trigger keep failing
          maxLength: 1000
          type: string
        failing_since:
          format: date-time
          maxLength: 1000
          type: string
        guard:
          $ref: "#/components/schemas/Guard"
        managed_by_file:
          description: an applied triggers.yaml has listed it, so applying that file again reverts other edits
          type: boolean
        next:
          description: the next five times of its schedule
          items:
            format: date-time
            maxLength: 1000
            type: string
          maxItems: 1000
          type: array
        notes:
          description: "in the response to a save: what it does to unfinished launches, and how many timers it makes due"
          items:
            maxLength: 1000
            type: string
          maxItems: 1000
          type: array
        paused:
          description: its launches are held until an operator resumes it
          type: boolean
        paused_by:
          maxLength: 1000
          type: string
        paused_by_editor:
          description: it is a member's, but members can't resume it
          type: boolean
        paused_why:
          maxLength: 1000
          type: string
        paused_with_policy:
          description: resuming its policy ends its pause
          type: boolean
        policy:
          description: the policy whose file owns it
          maxLength: 1000
          type: string
        requires:
          description: features that a replica must support to serve it
          items:
            maxLength: 1000
            type: string
          maxItems: 1000
          type: array
        revision:
          format: int64
          type: integer
        skipped:
          $ref: "#/components/schemas/Skipped"
          description: the most recently skipped scheduled times
        updated_at:
          format: date-time
          maxLength: 1000
          type: string
        warnings:
          description: conditions that can never hold; omitted in lists
          items:
            $ref: "#/components/schemas/Warning"
          maxItems: 1000
          type: array
      required:
        - paused
        - active_from_seq
        - revision
        - updated_at
      type: object
    SubscriptionVersion:
      additionalProperties: false
      properties:
        changed_at:
          format: date-time
          type: string
        changed_by:
          description: who saved this version
          type: string
        revision:
          format: int64
          type: integer
        spec:
          $ref: "#/components/schemas/SubscriptionSpec"
          description: the trigger's fields, with its current value of disabled
      required:
        - revision
        - changed_at
        - spec
      type: object
    Summary:
      additionalProperties: false
      properties:
        answered:
          description: the reopened cards that lose their warning's label, as after a person's reopening
          format: int64
          type: integer
        canceled:
          description: the launches that the undone changes have canceled or stopped. They can be rerun
          items:
            type: string
          type: array
        cards:
          description: the number of restored cards
          format: int64
          type: integer
        cards_left:
          description: the number of cards with a value that is left
          format: int64
          type: integer
        close_again:
          description: the reopened issues that still match the trigger
          format: int64
          type: integer
        close_again_after:
          description: how long the trigger waits before it closes those again. Absent for a sweep
          type: string
        comments:
          description: the trigger's posted comments, which stay
          format: int64
          type: integer
        corrections:
          description: the cards that get the comment
          format: int64
          type: integer
        created:
          description: the cards that the trigger created, which stay
          format: int64
          type: integer
        created_cards:
          description: the names of the cards that created counts
          items:
            type: string
          type: array
        discarded:
          description: the trigger's unsent actions. A dry run counts none
          format: int64
          type: integer
        ended:
          $ref: "#/components/schemas/Ended"
          description: the unsent work that the undone changes have caused
        latest_change:
          description: "if the trigger has changed nothing in the period: the time of its latest change"
          format: date-time
          type: string
        launches:
          description: the launches that its changes caused, which stay
          format: int64
          type: integer
        left:
          items:
            $ref: "#/components/schemas/CardValue"
          type: array
        log_begins:
          description: set if the events before this time have expired
          format: date-time
          type: string
        next:
          description: repeat the call with this in the parameter continue, until it is absent. Each response counts and lists only its own step
          type: string
        only_sends:
          description: the trigger has a bot instead of a do, and an undo can't revert what a bot does
          type: boolean
        paused:
          description: the undo pauses the trigger
          type: boolean
        percent:
          description: how much of the period is handled
          format: int64
          type: integer
        reactions:
          description: the other triggers that its changes fired
          items:
            $ref: "#/components/schemas/Reaction"
          type: array
        released:
          description: the launches that began because its changes finished a blocker. Several steps may list the same one
          items:
            type: string
          type: array
        restored:
          items:
            $ref: "#/components/schemas/CardValue"
          type: array
        restricted:
          description: the undo is only for some cards
          type: boolean
        since:
          description: the beginning of the period. Use it to repeat the undo
          format: date-time
          type: string
        titles:
          additionalProperties:
            type: string
          description: the titles of the cards in restored, left and created_cards
          type: object
        unmatched:
          description: "the cards whose changes no replica has matched yet. Triggers can still react to those: repeat the undo later"
          format: int64
          type: integer
      required:
        - since
        - percent
        - discarded
        - cards
        - cards_left
        - comments
        - created
        - launches
      type: object
    Taker:
      additionalProperties: false
      properties:
        effect_id:
          type: string
        label:
          type: string
        subscription:
          type: string
      required:
        - effect_id
        - subscription
        - label
      type: object
    TenantBody:
      additionalProperties: false
      properties:
        launches_per_day:
          description: the maximum number of launches per day (UTC); 0 means no limit. If omitted, the stored one is kept
          format: int64
          maximum: 1000000
          minimum: 0
          type: integer
        member_limits:
          $ref: "#/components/schemas/MemberLimits"
          description: replaces the limits of the tenant's members; {} restores the server's defaults. If omitted, the stored ones are kept
        name:
          description: the display name, which is cut at 200 characters. If omitted, the stored one is kept
          maxLength: 4000
          minLength: 1
          type: string
      type: object
    TenantLogEntry:
      additionalProperties: false
      properties:
        answer:
          type: string
        attempts:
          format: int64
          type: integer
        card:
          type: string
        card_id:
          type: string
        changed:
          description: "in a trigger's log: what its action has changed, while the event is kept"
          type: string
        created:
          $ref: "#/components/schemas/CreatedCard"
          description: "with changed: the card that an action without a card has created"
        created_at:
          format: date-time
          type: string
        decided:
          $ref: "#/components/schemas/Decided"
        event_kind:
          type: string
        event_seq:
          format: int64
          type: integer
        id:
          type: string
        last_error:
          type: string
        outcome:
          type: string
        reason:
          type: string
        refused:
          description: the card's application didn't store some fields of the change. changed then ends by naming them
          type: boolean
        run_id:
          type: string
        sentence:
          type: string
        short:
          description: the answer in a few words
          type: string
        state:
          type: string
        subscription:
          type: string
        title:
          description: the card's title at the event
          type: string
        undelivered:
          description: the card was deleted or imported before the change reached its application. changed then ends by saying so
          type: boolean
        undone:
          description: set if an undo has reverted the change. changed then begins with these words
          enum:
            - undone
            - partly undone
          type: string
        updated_at:
          format: date-time
          type: string
        waits_for:
          $ref: "#/components/schemas/Wait"
          description: what the launch waits for, unless its reason says so
        write:
          $ref: "#/components/schemas/WriteResult"
          description: "with changed: whether that has reached the card's tracker"
      required:
        - subscription
        - id
        - event_seq
        - event_kind
        - card_id
        - answer
        - sentence
        - state
        - attempts
        - created_at
        - updated_at
      type: object
    TenantPauseBody:
      additionalProperties: false
      properties:
        admin_only:
          description: replace the tenant's pause with one that only an admin can end or replace. For admins
          type: boolean
        note:
          description: the reason, in one line of at most 1000 bytes; it is stored
          maxLength: 1000
          type: string
      type: object
    TenantStatus:
      additionalProperties: false
      properties:
        cursor:
          format: int64
          type: integer
        effective_member_limits:
          $ref: "#/components/schemas/MemberLimits"
          description: member_limits, with the server's default for each field that they lack
        hole_since:
          description: since when holes are watched
          format: date-time
          type: string
        lag_events:
          format: int64
          type: integer
        lag_seconds:
          format: double
          type: number
        launches_per_day:
          format: int64
          type: integer
        member_limits:
          $ref: "#/components/schemas/MemberLimits"
          description: the limits that an admin has set for the tenant's members
        member_runs:
          description: the runs of its members in this calendar month (UTC)
          format: int64
          type: integer
        name:
          type: string
        open_holes:
          format: int64
          type: integer
        paused:
          description: its launches are paused
          type: boolean
        poison:
          $ref: "#/components/schemas/PoisonWatch"
        retry_at:
          format: date-time
          type: string
        seq:
          format: int64
          type: integer
        status:
          type: string
        tenant_id:
          type: string
      required:
        - tenant_id
        - seq
        - cursor
        - lag_events
        - lag_seconds
        - open_holes
      type: object
    TenantUsage:
      additionalProperties: false
      properties:
        items:
          description: this month and the 12 before it, newest first
          items:
            $ref: "#/components/schemas/MonthlyUsage"
          type: array
        runs_per_month:
          description: the limit that applies now, which may be the server's default; absent if there is none
          format: int64
          type: integer
      required:
        - items
      type: object
    TenantView:
      additionalProperties: false
      properties:
        deleting_at:
          description: when the deletion began
          format: date-time
          type: string
        id:
          type: string
        launches_per_day:
          description: the maximum number of launches per day (UTC); further ones wait for the next day
          format: int64
          type: integer
        member_limits:
          $ref: "#/components/schemas/MemberLimits"
          description: the limits that an admin has set for the tenant's members
        name:
          type: string
        rev:
          format: int64
          type: integer
        status:
          enum:
            - active
            - deleting
          type: string
        updated_at:
          format: date-time
          type: string
        usage:
          $ref: "#/components/schemas/TenantUsage"
          description: "only in the response to a deletion: the members' runs, which are deleted with the tenant"
      required:
        - id
        - name
        - rev
        - status
        - updated_at
      type: object
    Then:
      additionalProperties: false
      properties:
        failed:
          $ref: "#/components/schemas/CardAction"
          description: when the run fails or is lost, or the launch fails for good
        needs_input:
          $ref: "#/components/schemas/CardAction"
          description: when the run asks a question
        started:
          $ref: "#/components/schemas/CardAction"
          description: when the bot accepts the launch, or first reports
        stopped:
          $ref: "#/components/schemas/CardAction"
          description: when the run is stopped
        succeeded:
          $ref: "#/components/schemas/CardAction"
          description: when the run succeeds
      type: object
    TimelineChange:
      additionalProperties: false
      properties:
        added:
          description: labels or assignees
          items:
            type: string
          type: array
        kind:
          type: string
        removed:
          description: labels or assignees
          items:
            type: string
          type: array
      required:
        - kind
      type: object
    TimelineComment:
      additionalProperties: false
      properties:
        cut:
          description: the comment is longer
          type: boolean
        id:
          type: string
        markdown:
          description: the text with its display names escaped for Markdown, if that differs
          type: string
        outsider:
          description: its author lacks triage access on the tracker
          type: boolean
        text:
          type: string
        url:
          description: the comment on the tracker that it comes from
          type: string
      required:
        - id
        - text
      type: object
    TimelineEffect:
      additionalProperties: false
      properties:
        accepted_at:
          description: when the bot accepted the launch
          format: date-time
          type: string
        answer:
          description: docs/reference/explain.md describes each
          type: string
        attempts:
          format: int64
          type: integer
        behind:
          description: "waiting: the id of the earlier launch that must be sent first"
          type: string
        blockers:
          description: "waiting: the names of the unfinished cards that block its card"
          items:
            type: string
          type: array
        bot:
          type: string
        by_member:
          description: it is from a member's trigger, so members may decide about it
          type: boolean
        card:
          description: the name that the card had at the event, such as octo/hello#12 or work-7
          type: string
        card_id:
          type: string
        changed:
          description: "in a list with changes, or for one effect of a keyed card: what the action has changed, while the event is kept"
          type: string
        consume:
          items:
            type: string
          type: array
        consumed:
          type: boolean
        corrected:
          description: "failed, or in the response to a retry: the bot's body or the trigger's args have changed since the rejection. A rerun sends the corrected request, and a retry the old one"
          type: boolean
        created:
          $ref: "#/components/schemas/CreatedCard"
          description: "with changed: the card that an action without a card has created"
        created_at:
          format: date-time
          type: string
        decided:
          $ref: "#/components/schemas/Decided"
          description: the latest decision of an operator
        delivery_started_at:
          description: when a launch of an unsafe bot was sent; set while it is unknown whether the bot received it
          format: date-time
          type: string
        display_name:
          description: what the application called the card at the event, such as NW-103
          type: string
        done_at:
          format: date-time
          type: string
        errors:
          items:
            $ref: "#/components/schemas/AttemptError"
          type: array
        event_kind:
          type: string
        event_seq:
          format: int64
          type: integer
        exceeds_budget:
          description: "in the response to a retry or a rerun: it starts although its bot has reached its daily budget"
          type: boolean
        feed:
          description: it is a launch of the feed
          type: boolean
        for_member:
          description: the caller is a member, so its texts have members' words
          type: boolean
        generation:
          format: int64
          type: integer
        hook:
          description: the hook whose effect writes to GitHub
          type: string
        id:
          type: string
        idle:
          description: the trigger's idle, if activity on the card postpones the launch
          type: string
        ignored_blockers:
          description: the tracker's blockers that the launch did not wait for, because they had no card
          items:
            type: string
          type: array
        key:
          description: the idempotency key; every call that takes the id accepts it too
          type: string
        kind:
          type: string
        launch:
          description: the launch that the effect reports on GitHub, or whose then it applies
          type: string
        left:
          $ref: "#/components/schemas/Departure"
          description: the change of the card for which the launch was cancelled or stopped
        made_good_by:
          description: "failed: the launch whose later run has succeeded, so that this one needs no attention"
          type: string
        not_before:
          description: "pending: the time of the next attempt; waiting: when it is due; claimed: when the lease expires; running: when the run counts as lost without another report"
          format: date-time
          type: string
        order_key:
          description: launches with the same key are sent in order
          type: string
        outcome:
          type: string
        over_budget:
          description: "pending: it waits for its bot's daily budget"
          type: boolean
        person:
          description: the person who caused it, and whose worker fetches it
          type: string
        projection:
          type: string
        reason:
          type: string
        replay:
          description: whether a launch may be sent to the bot twice
          type: string
        repository:
          description: the repository whose worker fetches it
          type: string
        retries:
          description: how often retry_runs has started the run again
          format: int64
          type: integer
        run:
          $ref: "#/components/schemas/Run"
          description: what the bot reported about its run
        run_id:
          type: string
        runner_absent:
          description: "running: its unattended runner has stopped reporting"
          type: boolean
        skipped:
          $ref: "#/components/schemas/SkippedMove"
          description: why an action did not move the card
        state:
          type: string
        subscription:
          type: string
        then:
          description: "of an action of then: its key, such as succeeded"
          type: string
        title:
          description: the title that the card had at the event
          type: string
        undeclared:
          $ref: "#/components/schemas/Undeclared"
          description: the labels and people that an action skipped, because the board doesn't declare them; at most 20 of each
        undelivered:
          description: "with changed: the card was deleted or imported before the change reached its application"
          type: boolean
        updated_at:
          format: date-time
          type: string
        waits_for:
          $ref: "#/components/schemas/Wait"
          description: what the effect waits for, unless its reason says so
        worker:
          type: string
        write:
          $ref: "#/components/schemas/WriteResult"
          description: "with changed: whether that has reached the card's tracker"
      required:
        - answer
        - id
        - key
        - kind
        - state
        - event_seq
        - event_kind
        - card_id
        - attempts
        - generation
        - created_at
        - updated_at
      type: object
    TimelineEntry:
      additionalProperties: false
      properties:
        action:
          $ref: "#/components/schemas/ActionRef"
          description: the action that made the change
        actor:
          $ref: "#/components/schemas/Actor"
        added:
          description: labels or assignees
          items:
            type: string
          type: array
        also:
          description: the other kinds of changes that the edit or the action made
          items:
            $ref: "#/components/schemas/TimelineChange"
          type: array
        also_body:
          description: "with title: the body has changed too"
          type: boolean
        at:
          format: date-time
          type: string
        board:
          description: the board of a keyed card after the change
          type: string
        comment:
          $ref: "#/components/schemas/TimelineComment"
        due:
          description: the new due date, or none if the change removed it
          type: string
        due_only:
          description: "with due: the title and the body have not changed"
          type: boolean
        effects:
          items:
            $ref: "#/components/schemas/TimelineEffect"
          type: array
        from_board:
          description: the board of from_column, if the card changed boards
          type: string
        from_column:
          type: string
        kind:
          type: string
        lock:
          description: "if the change locked or unlocked the conversation: unlocked, locked, or with a reason such as locked as spam"
          type: string
        missing:
          description: nothing was launched, but each of these triggers missed by one condition
          items:
            $ref: "#/components/schemas/Missing"
          type: array
        notices:
          description: reviews, ended checks or ended workflows, newest first
          items:
            $ref: "#/components/schemas/Notice"
          type: array
        pull_request:
          description: the change created the card of a pull request
          type: boolean
        ran:
          description: the trigger that a person ran manually
          type: string
        refused:
          description: the fields of a result that the application didn't store, and has taken back with this change
          items:
            type: string
          type: array
        removed:
          description: labels or assignees
          items:
            type: string
          type: array
        report:
          $ref: "#/components/schemas/TimelineReported"
          description: the launch that the event reports
        seq:
          format: int64
          type: integer
        title:
          type: string
        to_column:
          type: string
        unread:
          description: the change has not been processed yet
          type: boolean
        write:
          $ref: "#/components/schemas/WriteResult"
          description: whether the change has reached the card's tracker
      required:
        - effects
        - seq
        - kind
        - at
        - actor
      type: object
    TimelineReported:
      additionalProperties: false
      properties:
        bot:
          type: string
        effect:
          type: string
      required:
        - effect
      type: object
    Token:
      additionalProperties: false
      properties:
        all_boards:
          description: the member has access even if a board lists people without them
          type: boolean
        bot:
          type: string
        created_at:
          format: date-time
          type: string
        expires_at:
          format: date-time
          type: string
        id:
          type: string
        invitation:
          description: it is an invitation that nobody has accepted yet
          type: boolean
        name:
          type: string
        other_tenants:
          description: the further tenants of a session by single sign-on
          items:
            $ref: "#/components/schemas/Grant"
          type: array
        revoked_at:
          format: date-time
          type: string
        role:
          enum:
            - admin
            - editor
            - member
            - viewer
            - bot
          type: string
        session:
          description: it was created when a browser signed in, and is revoked when that signs out
          type: boolean
        status:
          enum:
            - active
            - expired
            - revoked
          type: string
        tenant:
          type: string
      required:
        - id
        - name
        - role
        - status
        - created_at
      type: object
    Totals:
      additionalProperties: false
      properties:
        changed:
          format: int64
          type: integer
        closed_issues:
          format: int64
          type: integer
        closed_pull_requests:
          format: int64
          type: integer
        cut:
          format: int64
          type: integer
        failed:
          format: int64
          type: integer
        finished:
          description: local cards that move into a terminal column
          format: int64
          type: integer
        held:
          format: int64
          type: integer
        launches:
          format: int64
          type: integer
        locked:
          format: int64
          type: integer
        may_close:
          format: int64
          type: integer
      required:
        - changed
        - closed_issues
        - closed_pull_requests
        - finished
        - may_close
        - locked
        - launches
        - held
        - failed
        - cut
      type: object
    TrackerBody:
      additionalProperties: false
      properties:
        address:
          description: the URL at which the tracker reaches this server, if that was started without --public-url
          maxLength: 2048
          type: string
        board:
          description: the board that receives the cards; by default one named after what is connected. It is created if it does not exist
          maxLength: 63
          pattern: ^[a-z0-9][a-z0-9-]{0,62}$
          type: string
        columns:
          description: names of the columns of a new board; by default the tracker's statuses
          items:
            maxLength: 1000
            type: string
          maxItems: 100
          type: array
        follow:
          description: "what to connect: the URLs of repositories, or the keys of teams or projects"
          items:
            maxLength: 1000
            type: string
          maxItems: 1000
          type: array
        import_closed:
          description: "Gitea and Forgejo: closed items that are not locked become cards, too. Only sweeps that lock see them"
          type: boolean
        minimal:
          description: a new connection gets no blockers, links of pull requests, commands or default status labels
          type: boolean
        payload:
          description: events that a webhook caused have its JSON as event.data
          type: boolean
        provider:
          description: the tracker, such as gitea
          maxLength: 63
          minLength: 1
          type: string
        pull_requests:
          description: "Gitea and Forgejo: pull requests become cards, too"
          type: boolean
        server:
          description: the URL of the tracker, unless it has a default or follow has it
          maxLength: 2048
          type: string
        status_labels:
          description: as in a hook; for a new one, status by default
          maxLength: 63
          type: string
        token:
          description: a token for the tracker. Without one, triggerd keeps its stored token, or else only receives webhooks
          format: multiline
          maxLength: 4096
          type: string
          writeOnly: true
      required:
        - provider
      type: object
    TriggerDay:
      additionalProperties: false
      properties:
        cards:
          $ref: "#/components/schemas/Count"
          description: how many cards its actions have changed or created
        failed:
          $ref: "#/components/schemas/Count"
          description: its failures that wait for a person, also older ones, including the writes of its actions and the errors of its expressions
        latest:
          $ref: "#/components/schemas/LogEntry"
          description: its latest change, or else its latest launch
        launches:
          $ref: "#/components/schemas/Count"
          description: how many launches its bot has accepted
        name:
          type: string
        title:
          type: string
      required:
        - name
        - cards
        - launches
        - failed
      type: object
    TriggersDay:
      additionalProperties: false
      properties:
        items:
          description: the triggers that have acted or have failures; those with failures first
          items:
            $ref: "#/components/schemas/TriggerDay"
          type: array
      required:
        - items
      type: object
    Trouble:
      additionalProperties: false
      properties:
        action:
          description: the effects are actions of the subscription
          type: boolean
        at_least:
          type: boolean
        board:
          description: "board_changes_stuck, postgres_stuck, postgres_left_out: the board that the change names. reference_broken: the trigger's board, if that was deleted"
          type: string
        bot:
          type: string
        bot_kind:
          type: string
        by_member:
          description: a members' trigger or bot is broken, so the members can fix it
          type: boolean
        card:
          description: the name of its card
          type: string
        cause:
          type: string
        cause_id:
          description: selects exactly these effects in the field causes of a bulk decision
          type: string
        count:
          description: how many effects, or events that were not read
          format: int64
          type: integer
        dir:
          description: "stranded: the worktree's directory"
          type: string
        document:
          description: "outbox_rejected, board_changes_stuck, card_changes_stuck: the _id of one of the documents"
          type: string
        effect:
          description: "the latest of the effects. always_busy: the one that has waited longest"
          type: string
        hook:
          type: string
        instance:
          description: "stranded: the worker that has the worktree"
          type: string
        kind:
          enum:
            - no_majority
            - shard_down
            - no_replica
            - secret_sealed
            - log_not_read
            - events_not_logged
            - overdue
            - postgres_unavailable
            - postgres_unset
            - postgres_late
            - failed
            - reconcile
            - needs_input
            - hook_failing
            - webhook_refused
            - payload_omitted
            - outbox_index_missing
            - outbox_rejected
            - board_changes_stuck
            - card_changes_stuck
            - postgres_broken
            - postgres_not_imported
            - postgres_tenant_unknown
            - postgres_stuck
            - postgres_left_out
            - reference_broken
            - label_vanished
            - repository_unfollowed
            - token_read_only
            - subscription_failing
            - subscription_paused
            - run_limit
            - blocker_cycle
            - unwarned
            - budget_uncounted
            - red_base
            - stranded
            - unconnected
            - answered
            - held
            - always_busy
            - retrying
            - waiting
            - paused
          type: string
        next_step:
          description: "stranded, outbox_index_missing, outbox_rejected, board_changes_stuck, card_changes_stuck, red_base, always_busy, and most kinds that begin with postgres: what to do"
          type: string
        outage_id:
          description: "in the report of all tenants: the id of the cause in outages that counts these launches"
          type: string
        partial:
          description: "hook_failing: only a repository or single issues are affected"
          type: boolean
        policy:
          description: "subscription_paused: the trigger was paused with this policy"
          type: string
        projection:
          type: string
        reason:
          type: string
        repository:
          description: "waiting: the repository for which no worker is running. red_base: the one whose base branch fails its check. hook_failing: the one that is affected"
          type: string
        severity:
          description: "critical: triggerd is not doing its work. warning: something failed. info: it waits for a person or a limit, as configured"
          enum:
            - critical
            - warning
            - info
          type: string
        shared_cause_id:
          description: "failed: the id of the cause in failures, which is the same in every tenant"
          type: string
        since:
          format: date-time
          type: string
        socket:
          description: "hook_failing: the hook connects to Slack in Socket Mode"
          type: boolean
        status:
          format: int64
          type: integer
        subscription:
          type: string
        subscription_title:
          description: the trigger's title, if it has one
          type: string
        tenant:
          type: string
        triggers:
          description: "with hook: the triggers whose changes are among the failed writes, separated by commas"
          type: string
        unprotected:
          description: "subscription_paused: a label in the trigger's labels_none was renamed or deleted"
          type: boolean
        until:
          description: when a pause ends by itself
          format: date-time
          type: string
        webhooks:
          description: the effects apply webhooks of the hook after a look-up
          type: boolean
      required:
        - kind
        - count
      type: object
    Undeclared:
      additionalProperties: false
      properties:
        excess_labels:
          description: the labels that a member's action skipped, because the card has 80
          items:
            type: string
          type: array
        excess_people:
          description: the people whom a member's action skipped, because the card has 80 assignees
          items:
            type: string
          type: array
        labels:
          items:
            type: string
          type: array
        people:
          items:
            type: string
          type: array
      type: object
    UndoBody:
      additionalProperties: false
      properties:
        cards:
          description: undo only the changes of these cards, such as octo/hello#12. The trigger's work on other cards stays held
          items:
            maxLength: 1000
            type: string
          maxItems: 100
          minItems: 1
          type: array
        comment:
          description: a correction to post once on each reopened issue, and wherever the trigger's comment was posted and the undo leaves no value
          format: multiline
          maxLength: 2000
          type: string
        labels:
          description: undo only the changes of cards that have one of these labels now, or had it after the change. On a declared board, give the id or the name. With cards, both must hold
          items:
            maxLength: 1000
            type: string
          maxItems: 20
          minItems: 1
          type: array
        reactions:
          description: also revert what the do of other triggers has changed in reaction
          type: boolean
        since:
          description: "undo the changes from this time on: an age such as 2h, a date, or a time such as 2027-03-31T09:00:00Z. The default zone is UTC. Without it, the undo starts at a schedule's latest sweep that changed a card, or else a day ago"
          maxLength: 63
          minLength: 1
          type: string
      type: object
    UsageSum:
      additionalProperties: false
      properties:
        at_least:
          description: there are too many launches, and the oldest are left out
          type: boolean
        cost:
          format: double
          type: number
        currency:
          type: string
        input_tokens:
          format: int64
          type: integer
        launches:
          description: how many launches have reported usage. That of the others is unknown
          format: int64
          type: integer
        other_costs:
          description: the costs in other currencies, which cost leaves out
          items:
            $ref: "#/components/schemas/Cost"
          type: array
        output_tokens:
          format: int64
          type: integer
      required:
        - launches
      type: object
    Verdict:
      additionalProperties: false
      properties:
        conditions:
          items:
            $ref: "#/components/schemas/Condition"
          type: array
        error:
          type: string
        event_id:
          type: string
        event_seq:
          format: int64
          type: integer
        fires:
          type: boolean
        subscription_id:
          type: string
        summary:
          type: string
      required:
        - event_id
        - event_seq
        - fires
        - summary
        - conditions
      type: object
    Wait:
      additionalProperties: false
      properties:
        code:
          description: the cause, such as no_worker
          type: string
        next_step:
          description: details, and what ends the wait
          type: string
        text:
          description: the cause in a few words
          type: string
      required:
        - code
        - text
      type: object
    WaitingEffect:
      additionalProperties: false
      properties:
        answer_at_url:
          description: the run gets no replies, so its question is answered on that page
          type: boolean
        at:
          description: since when it waits
          format: date-time
          type: string
        attempts:
          format: int64
          type: integer
        card:
          description: the name that the card had at the event
          type: string
        card_id:
          type: string
        delivery_started_at:
          format: date-time
          type: string
        error:
          description: "with shared: the latest error of a failed effect"
          type: string
        id:
          type: string
        question:
          description: the run's open question, whole, as Markdown
          type: string
        runs:
          description: "after a failed run: how often it has run"
          format: int64
          type: integer
        title:
          description: the title that the card had at the event
          type: string
        url:
          description: a page about the run
          type: string
      required:
        - id
        - attempts
        - at
      type: object
    Warning:
      additionalProperties: false
      properties:
        field:
          maxLength: 1000
          type: string
        message:
          maxLength: 1000
          type: string
      required:
        - field
        - message
      type: object
    Webhook:
      additionalProperties: false
      properties:
        omitted:
          description: why the event lacks the webhook's payload
          enum:
            - too_large
            - invalid
            - secret
            - outdated
            - restricted
          type: string
      type: object
    WorkStats:
      additionalProperties: false
      properties:
        at_least:
          description: there are too many runs, and the oldest are left out
          type: boolean
        bots:
          description: by name, including deleted bots that have runs
          items:
            $ref: "#/components/schemas/BotStats"
          type: array
        days:
          description: each day of the period in UTC, oldest first
          items:
            $ref: "#/components/schemas/DayStats"
          type: array
        from:
          format: date-time
          type: string
        oldest_run:
          description: when the oldest run that was read began. Nothing is known about earlier ones
          format: date-time
          type: string
        until:
          format: date-time
          type: string
      required:
        - from
        - until
        - bots
        - days
      type: object
    WriteResult:
      additionalProperties: false
      properties:
        board_only:
          description: each part that is only on the board, with the reason
          items:
            type: string
          type: array
        state:
          description: if the parts of the change differ, the first of these that applies
          enum:
            - failed
            - pending
            - board_only
            - written
          type: string
        text:
          description: the result of all parts, with the reasons
          type: string
      required:
        - state
        - text
      type: object
  securitySchemes:
    token:
      scheme: bearer
      type: http
info:
  description: "Durable board triggers. In paths and fields, a trigger is a `subscription`, and an `effect` is a launch, a projection or a write to GitHub. docs/reference/api.md describes what all operations have in common: strict input, errors, lists, revisions and idempotency keys."
  title: triggerd
  version: "1"
openapi: 3.1.0
paths:
  /r/{tenant}/{event}/{subscription}/{generation}/{mac}:
    post:
      description: Use the launch's report_url unchanged, including its query. It is the credential, so no token is needed.
      operationId: report-run
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            type: string
        - in: path
          name: event
          required: true
          schema:
            type: string
        - in: path
          name: subscription
          required: true
          schema:
            type: string
        - in: path
          name: generation
          required: true
          schema:
            type: string
        - in: path
          name: mac
          required: true
          schema:
            type: string
        - in: query
          name: claim
          schema:
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Report"
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ReportResponse"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      security:
        - {}
      summary: Report a run's progress, question or result.
      tags:
        - bot-protocol
    put:
      description: Use the launch's report_url unchanged, including its query. It is the credential, so no token is needed.
      operationId: replace-run-output
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            type: string
        - in: path
          name: event
          required: true
          schema:
            type: string
        - in: path
          name: subscription
          required: true
          schema:
            type: string
        - in: path
          name: generation
          required: true
          schema:
            type: string
        - in: path
          name: mac
          required: true
          schema:
            type: string
        - in: query
          name: claim
          schema:
            type: string
      requestBody:
        content:
          text/plain:
            schema:
              type: string
      responses:
        "204":
          description: No Content
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      security:
        - {}
      summary: Replace a run's output, with at most 1 MiB.
      tags:
        - bot-protocol
  /v1/apply:
    post:
      operationId: apply-fleet
      parameters:
        - description: the tenant that top-level lists create if there is none yet; home by default
          explode: false
          in: query
          name: first_tenant
          schema:
            description: the tenant that top-level lists create if there is none yet; home by default
            maxLength: 64
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/ApplyBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Result"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Apply a triggers.yaml to all tenants that it describes, or its top-level lists to the only tenant. For admins.
      tags:
        - apply
      x-roles:
        - admin
  /v1/audit:
    get:
      operationId: list-fleet-audit
      parameters:
        - description: the field next of the previous page
          explode: false
          in: query
          name: after
          schema:
            description: the field next of the previous page
            maxLength: 400
            pattern: ^[A-Za-z0-9_-]*$
            type: string
        - explode: false
          in: query
          name: limit
          schema:
            default: 50
            format: int64
            maximum: 100
            minimum: 1
            type: integer
        - description: only calls with this token_name, ignoring case
          explode: false
          in: query
          name: person
          schema:
            description: only calls with this token_name, ignoring case
            maxLength: 255
            type: string
        - description: "only calls that changed this, or tried to: a name or id such as ship or work-7, a kind such as trigger, or both, as in trigger/ship"
          explode: false
          in: query
          name: object
          schema:
            description: "only calls that changed this, or tried to: a name or id such as ship or work-7, a kind such as trigger, or both, as in trigger/ship"
            maxLength: 400
            type: string
        - description: "only calls from this time on: an age such as 7d, a date, or a time such as 2027-03-31T09:00:00Z. The default zone is UTC"
          explode: false
          in: query
          name: since
          schema:
            description: "only calls from this time on: an age such as 7d, a date, or a time such as 2027-03-31T09:00:00Z. The default zone is UTC"
            maxLength: 63
            type: string
        - description: only calls up to this time, written like since. A date includes its day
          explode: false
          in: query
          name: until
          schema:
            description: only calls up to this time, written like since. A date includes its day
            maxLength: 63
            type: string
        - description: true lists each call of a bulk decision, and false only each person's latest. The default is true, or false with a filter
          explode: false
          in: query
          name: steps
          schema:
            description: true lists each call of a bulk decision, and false only each person's latest. The default is true, or false with a filter
            enum:
              - "true"
              - "false"
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageAuditEntry"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: "List the audit log of the installation, newest first: tokens, pauses of all tenants, and tenants that were created, renamed or deleted. With a filter, even an empty page may have a next one. For admins."
      tags:
        - audit
      x-roles:
        - admin
  /v1/backup:
    post:
      operationId: backup-fleet
      responses:
        "200":
          content:
            application/gzip:
              schema:
                contentMediaType: application/octet-stream
                format: binary
                type: string
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Stream a backup of all tenants, for `triggerd restore`. Secrets stay encrypted. For admins.
      tags:
        - backup
      x-roles:
        - admin
  /v1/effects:
    get:
      operationId: list-fleet-effects
      parameters:
        - description: the state of the effects
          explode: false
          in: query
          name: state
          schema:
            default: failed
            description: the state of the effects
            enum:
              - failed
              - reconcile
              - held
            type: string
        - description: only effects that failed, are held or are waiting for this reason
          explode: false
          in: query
          name: reason
          schema:
            description: only effects that failed, are held or are waiting for this reason
            enum:
              - not_due
              - blocked
              - order
              - unconnected
              - unwarned
              - answered
              - issue_open
              - card_changes
              - restore_paused
              - exhausted
              - permanent
              - lease_exhausted
              - poison
              - run_failed
              - run_lost
              - paused
              - storm
              - disabled
              - deleted
              - changed
              - bot_deleted
              - no_body
              - approval
              - card_limit
              - rounds
              - outsider
              - outsider_edit
              - not_planned
            type: string
        - description: only effects that have not changed for this long, such as 90m or 24h
          explode: false
          in: query
          name: older_than
          schema:
            description: only effects that have not changed for this long, such as 90m or 24h
            maxLength: 20
            type: string
        - description: only effects that changed within this time, such as 90m or 24h
          explode: false
          in: query
          name: newer_than
          schema:
            description: only effects that changed within this time, such as 90m or 24h
            maxLength: 20
            type: string
        - description: the field next of the previous page
          explode: false
          in: query
          name: after
          schema:
            description: the field next of the previous page
            maxLength: 500
            type: string
        - explode: false
          in: query
          name: limit
          schema:
            default: 50
            format: int64
            maximum: 100
            minimum: 1
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageFleetEffect"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: List the failed, unconfirmed or held effects of all tenants, by tenant and oldest event first. For admins.
      tags:
        - effects
      x-roles:
        - admin
  /v1/effects/bulk:
    post:
      operationId: prepare-bulk-fleet
      parameters:
        - description: "makes the call safe to repeat for 24 hours: calls with the same key create only one object"
          in: header
          name: Idempotency-Key
          schema:
            maxLength: 255
            minLength: 1
            pattern: ^[!-~]+$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/BulkBody"
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Bulk"
          description: Created
          headers:
            ETag:
              schema:
                description: the revision, for If-Match
                type: string
            Location:
              schema:
                description: the path of the new object
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Prepare a bulk replay, rerun or discard in all tenants. The effects don't change. For admins.
      tags:
        - effects
      x-roles:
        - admin
  /v1/effects/bulk/dry-run:
    post:
      operationId: dry-run-bulk-fleet
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/BulkBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Bulk"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Show what prepare-bulk-fleet would list. Stores nothing. For admins.
      tags:
        - effects
      x-roles:
        - admin
  /v1/effects/bulk/{bulk}:
    get:
      operationId: get-bulk-fleet
      parameters:
        - in: path
          name: bulk
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9-]+$
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Bulk"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Get a bulk decision about all tenants, and its progress. For admins.
      tags:
        - effects
      x-roles:
        - admin
  /v1/effects/bulk/{bulk}/run:
    post:
      operationId: run-bulk-fleet
      parameters:
        - in: path
          name: bulk
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9-]+$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Run-bulk-fleetRequest"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Bulk"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Apply a bulk decision about all tenants for up to 10 seconds. Each tenant's audit log gets its part. For admins.
      tags:
        - effects
      x-roles:
        - admin
  /v1/effects/bulk/{bulk}/stop:
    post:
      operationId: stop-bulk-fleet
      parameters:
        - in: path
          name: bulk
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9-]+$
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Bulk"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Stop a bulk decision about all tenants permanently. For admins.
      tags:
        - effects
      x-roles:
        - admin
  /v1/effects/failures:
    get:
      operationId: get-fleet-failures
      parameters:
        - description: only effects of a trigger with this name
          explode: false
          in: query
          name: subscription
          schema:
            description: only effects of a trigger with this name
            maxLength: 120
            pattern: ^[a-z0-9~-]*$
            type: string
        - description: only effects of a bot with this name
          explode: false
          in: query
          name: bot
          schema:
            description: only effects of a bot with this name
            maxLength: 120
            pattern: ^[a-z0-9~-]*$
            type: string
        - description: only effects that failed for this reason
          explode: false
          in: query
          name: reason
          schema:
            description: only effects that failed for this reason
            enum:
              - exhausted
              - permanent
              - lease_exhausted
              - poison
              - run_failed
              - run_lost
            type: string
        - description: only effects that have not changed for this long, such as 90m or 24h
          explode: false
          in: query
          name: older_than
          schema:
            description: only effects that have not changed for this long, such as 90m or 24h
            maxLength: 20
            type: string
        - description: only effects that changed within this time, such as 90m or 24h
          explode: false
          in: query
          name: newer_than
          schema:
            description: only effects that changed within this time, such as 90m or 24h
            maxLength: 20
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Failures"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Count the failed effects of all tenants by cause, and those that wait for a failing receiver. For admins.
      tags:
        - effects
      x-roles:
        - admin
  /v1/invitation:
    get:
      operationId: get-invitation
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Token"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Get the invitation whose code is sent in place of a token. It stays valid.
      tags:
        - invitation
      x-roles:
        - admin
        - editor
        - member
        - viewer
        - bot
  /v1/invitation/accept:
    post:
      operationId: accept-invitation
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/NoBody"
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/MadeToken"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Accept the invitation whose code is sent in place of a token. This works once, and only this response shows the new token.
      tags:
        - invitation
      x-roles:
        - admin
        - editor
        - member
        - bot
  /v1/me:
    get:
      operationId: get-me
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Me"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Get the name, role and tenant of the caller's token.
      tags:
        - me
      x-roles:
        - admin
        - editor
        - member
        - viewer
        - bot
  /v1/pause:
    delete:
      operationId: resume-fleet
      responses:
        "204":
          description: No Content
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Resume the launches of all tenants. Pauses of individual tenants and bots remain. For admins.
      tags:
        - pauses
      x-roles:
        - admin
    put:
      operationId: pause-fleet
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/NoteBody"
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Pause"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Pause the launches of all tenants. For admins.
      tags:
        - pauses
      x-roles:
        - admin
  /v1/pauses:
    get:
      operationId: list-all-pauses
      parameters:
        - description: the field next of the previous page
          explode: false
          in: query
          name: after
          schema:
            description: the field next of the previous page
            maxLength: 300
            type: string
        - explode: false
          in: query
          name: limit
          schema:
            default: 50
            format: int64
            maximum: 100
            minimum: 1
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PagePause"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: "List the pauses of launches: of all tenants, individual tenants and bots. For admins."
      tags:
        - pauses
      x-roles:
        - admin
  /v1/people:
    get:
      operationId: list-people
      parameters:
        - description: only the tokens that give access to this tenant, including an admin's
          explode: false
          in: query
          name: tenant
          schema:
            description: only the tokens that give access to this tenant, including an admin's
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: only members. An editor has to give this and the tenant
          explode: false
          in: query
          name: role
          schema:
            description: only members. An editor has to give this and the tenant
            enum:
              - member
            type: string
        - description: the field next of the previous page
          explode: false
          in: query
          name: after
          schema:
            description: the field next of the previous page
            maxLength: 600
            pattern: ^[A-Za-z0-9_-]*$
            type: string
        - explode: false
          in: query
          name: limit
          schema:
            default: 50
            format: int64
            maximum: 100
            minimum: 1
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PagePerson"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: List who has access, by name, each with their active tokens, sessions and invitations. For admins, and for editors with their tenant's members.
      tags:
        - people
      x-roles:
        - admin
        - editor
  /v1/people/revoke:
    post:
      operationId: revoke-person
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/PersonBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Person"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Revoke all tokens, sessions and invitations of a name, and return them with the members' bots and triggers that the person last saved. For admins, and for editors with their tenant's members.
      tags:
        - people
      x-roles:
        - admin
        - editor
  /v1/postgres/tenants:
    get:
      operationId: list-postgres-tenants
      parameters:
        - description: the field next of the previous page
          explode: false
          in: query
          name: after
          schema:
            description: the field next of the previous page
            maxLength: 400
            pattern: ^[A-Za-z0-9_-]*$
            type: string
        - explode: false
          in: query
          name: limit
          schema:
            default: 50
            format: int64
            maximum: 100
            minimum: 1
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PagePostgresTenant"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: List the tenants that the application's PostgreSQL feeds. A page can be empty, and still not be the last. For admins.
      tags:
        - postgres
      x-roles:
        - admin
  /v1/replicas:
    get:
      operationId: list-replicas
      parameters:
        - description: the field next of the previous page
          explode: false
          in: query
          name: after
          schema:
            description: the field next of the previous page
            maxLength: 400
            pattern: ^[A-Za-z0-9_-]*$
            type: string
        - explode: false
          in: query
          name: limit
          schema:
            default: 50
            format: int64
            maximum: 100
            minimum: 1
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageReplica"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: List the replicas that sent a heartbeat within the last day. For admins.
      tags:
        - replicas
      x-roles:
        - admin
  /v1/status:
    get:
      operationId: get-fleet-status
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/HealthReport"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: List what needs attention in all tenants. For admins.
      tags:
        - status
      x-roles:
        - admin
  /v1/tenants:
    get:
      operationId: list-tenants
      parameters:
        - description: only tenants with ids after this
          explode: false
          in: query
          name: after
          schema:
            description: only tenants with ids after this
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]*$
            type: string
        - explode: false
          in: query
          name: limit
          schema:
            default: 50
            format: int64
            maximum: 100
            minimum: 1
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageTenantStatus"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: List the tenants, the state of their logs, and this month's runs of their members. For admins.
      tags:
        - tenants
      x-roles:
        - admin
    post:
      operationId: create-tenant
      parameters:
        - description: "makes the call safe to repeat for 24 hours: calls with the same key create only one object"
          in: header
          name: Idempotency-Key
          schema:
            maxLength: 255
            minLength: 1
            pattern: ^[!-~]+$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/NewTenantBody"
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/TenantView"
          description: Created
          headers:
            ETag:
              schema:
                description: the revision, for If-Match
                type: string
            Location:
              schema:
                description: the path of the new object
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Create a tenant. For admins.
      tags:
        - tenants
      x-roles:
        - admin
  /v1/tenants/{tenant}:
    delete:
      operationId: delete-tenant
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the ETag that you read, or several; * accepts any revision
          in: header
          name: If-Match
          schema:
            description: the ETag that you read, or several; * accepts any revision
            maxLength: 64
            type: string
        - description: "true: delete the tenant even if it has unfinished effects"
          explode: false
          in: query
          name: discard
          schema:
            description: "true: delete the tenant even if it has unfinished effects"
            type: boolean
      responses:
        "202":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/TenantView"
          description: Accepted
          headers:
            ETag:
              schema:
                description: the revision, for If-Match
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Delete the tenant with all its data. It stops immediately; the data is deleted within minutes. For admins.
      tags:
        - tenants
      x-roles:
        - admin
    get:
      operationId: get-tenant
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/TenantStatus"
          description: OK
          headers:
            ETag:
              schema:
                description: the revision, for If-Match
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Get a tenant and the state of its log.
      tags:
        - tenants
      x-roles:
        - admin
        - editor
        - member
        - viewer
    put:
      operationId: replace-tenant
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the ETag that you read, or several; * accepts any revision
          in: header
          name: If-Match
          schema:
            description: the ETag that you read, or several; * accepts any revision
            maxLength: 64
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/TenantBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/TenantView"
          description: OK
          headers:
            ETag:
              schema:
                description: the revision, for If-Match
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Replace those of the tenant's fields that the body has. For admins.
      tags:
        - tenants
      x-roles:
        - admin
  /v1/tenants/{tenant}/apply:
    post:
      operationId: apply-tenant
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/ApplyBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Result"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Apply a triggers.yaml that has top-level lists, or describes only this tenant.
      tags:
        - apply
      x-roles:
        - admin
        - editor
  /v1/tenants/{tenant}/assignees:
    get:
      operationId: list-assignees
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: read only this board's cards
          explode: false
          in: query
          name: board
          schema:
            description: read only this board's cards
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the field next of the previous page
          explode: false
          in: query
          name: after
          schema:
            description: the field next of the previous page
            maxLength: 1500
            pattern: ^[A-Za-z0-9_-]*$
            type: string
        - explode: false
          in: query
          name: limit
          schema:
            default: 50
            format: int64
            maximum: 100
            minimum: 1
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageAssignee"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: "List people to suggest as assignees, by name: those who were invited or have signed in, and the assignees and issue authors of the first 200 cards."
      tags:
        - assignees
      x-roles:
        - admin
        - editor
        - member
        - viewer
  /v1/tenants/{tenant}/audit:
    get:
      operationId: list-audit
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the field next of the previous page
          explode: false
          in: query
          name: after
          schema:
            description: the field next of the previous page
            maxLength: 400
            pattern: ^[A-Za-z0-9_-]*$
            type: string
        - explode: false
          in: query
          name: limit
          schema:
            default: 50
            format: int64
            maximum: 100
            minimum: 1
            type: integer
        - description: only calls with this token_name, ignoring case
          explode: false
          in: query
          name: person
          schema:
            description: only calls with this token_name, ignoring case
            maxLength: 255
            type: string
        - description: "only calls that changed this, or tried to: a name or id such as ship or work-7, a kind such as trigger, or both, as in trigger/ship"
          explode: false
          in: query
          name: object
          schema:
            description: "only calls that changed this, or tried to: a name or id such as ship or work-7, a kind such as trigger, or both, as in trigger/ship"
            maxLength: 400
            type: string
        - description: "only calls from this time on: an age such as 7d, a date, or a time such as 2027-03-31T09:00:00Z. The default zone is UTC"
          explode: false
          in: query
          name: since
          schema:
            description: "only calls from this time on: an age such as 7d, a date, or a time such as 2027-03-31T09:00:00Z. The default zone is UTC"
            maxLength: 63
            type: string
        - description: only calls up to this time, written like since. A date includes its day
          explode: false
          in: query
          name: until
          schema:
            description: only calls up to this time, written like since. A date includes its day
            maxLength: 63
            type: string
        - description: true lists each call of a bulk decision, and false only each person's latest. The default is true, or false with a filter
          explode: false
          in: query
          name: steps
          schema:
            description: true lists each call of a bulk decision, and false only each person's latest. The default is true, or false with a filter
            enum:
              - "true"
              - "false"
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageAuditEntry"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: List the tenant's audit log, newest first. With a filter, even an empty page may have a next one. For admins.
      tags:
        - audit
      x-roles:
        - admin
  /v1/tenants/{tenant}/board-changes:
    post:
      operationId: change-board
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/BoardChange"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/BoardChangeResult"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Apply a snapshot of your application's own board. The highest version wins; other content under the board's version gets 409.
      tags:
        - board-changes
      x-roles:
        - admin
        - editor
  /v1/tenants/{tenant}/boards:
    get:
      operationId: list-boards
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the field next of the previous page
          explode: false
          in: query
          name: after
          schema:
            description: the field next of the previous page
            maxLength: 200
            pattern: ^[A-Za-z0-9_-]*$
            type: string
        - explode: false
          in: query
          name: limit
          schema:
            default: 50
            format: int64
            maximum: 100
            minimum: 1
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageBoard"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: List the tenant's boards, by name.
      tags:
        - boards
      x-roles:
        - admin
        - editor
        - member
        - viewer
    post:
      operationId: create-board
      parameters:
        - description: "makes the call safe to repeat for 24 hours: calls with the same key create only one object"
          in: header
          name: Idempotency-Key
          schema:
            maxLength: 255
            minLength: 1
            pattern: ^[!-~]+$
            type: string
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/BoardRequest"
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Board"
          description: Created
          headers:
            ETag:
              schema:
                description: the revision, for If-Match
                type: string
            Location:
              schema:
                description: the path of the new object
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Create a board.
      tags:
        - boards
      x-roles:
        - admin
        - editor
  /v1/tenants/{tenant}/boards/{name}:
    delete:
      operationId: delete-board
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the ETag that you read, or several; * accepts any revision
          in: header
          name: If-Match
          schema:
            description: the ETag that you read, or several; * accepts any revision
            maxLength: 64
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Deleted"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Delete a board. It must not have cards or hooks.
      tags:
        - boards
      x-roles:
        - admin
        - editor
    get:
      operationId: get-board
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Board"
          description: OK
          headers:
            ETag:
              schema:
                description: the revision, for If-Match
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Get a board.
      tags:
        - boards
      x-roles:
        - admin
        - editor
        - member
        - viewer
    put:
      operationId: replace-board
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the ETag that you read, or several; * accepts any revision
          in: header
          name: If-Match
          schema:
            description: the ETag that you read, or several; * accepts any revision
            maxLength: 64
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/BoardRequest"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Board"
          description: OK
          headers:
            ETag:
              schema:
                description: the revision, for If-Match
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Change a board's columns. A column can't be removed while it has cards or a hook uses it.
      tags:
        - boards
      x-roles:
        - admin
        - editor
  /v1/tenants/{tenant}/boards/{name}/labels:
    get:
      operationId: list-board-labels
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: only the entries with this text in their name or group, or with this id; case is ignored
          explode: false
          in: query
          name: search
          schema:
            description: only the entries with this text in their name or group, or with this id; case is ignored
            maxLength: 255
            type: string
        - description: the field next of the previous page
          explode: false
          in: query
          name: after
          schema:
            description: the field next of the previous page
            maxLength: 1500
            pattern: ^[A-Za-z0-9_-]*$
            type: string
        - explode: false
          in: query
          name: limit
          schema:
            default: 50
            format: int64
            maximum: 100
            minimum: 1
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageBoardLabel"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: List the labels that an application has declared for the board, by name.
      tags:
        - boards
      x-roles:
        - admin
        - editor
        - member
        - viewer
  /v1/tenants/{tenant}/boards/{name}/people:
    get:
      operationId: list-board-people
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: only the entries with this text in their name or group, or with this id; case is ignored
          explode: false
          in: query
          name: search
          schema:
            description: only the entries with this text in their name or group, or with this id; case is ignored
            maxLength: 255
            type: string
        - description: the field next of the previous page
          explode: false
          in: query
          name: after
          schema:
            description: the field next of the previous page
            maxLength: 1500
            pattern: ^[A-Za-z0-9_-]*$
            type: string
        - explode: false
          in: query
          name: limit
          schema:
            default: 50
            format: int64
            maximum: 100
            minimum: 1
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageBoardPerson"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: List the people that an application has declared for the board, by name.
      tags:
        - boards
      x-roles:
        - admin
        - editor
        - member
        - viewer
  /v1/tenants/{tenant}/boards/{name}/view:
    get:
      operationId: view-board
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: show only the cards with these ids; launches are then counted only with sums
          explode: false
          in: query
          name: cards
          schema:
            description: show only the cards with these ids; launches are then counted only with sums
            items:
              maxLength: 1000
              type: string
            maxItems: 100
            type: array
        - description: "with cards: count the board's launches too"
          explode: false
          in: query
          name: sums
          schema:
            description: "with cards: count the board's launches too"
            type: boolean
        - description: only cards with this text in the title, up to 200; case is ignored
          explode: false
          in: query
          name: text
          schema:
            description: only cards with this text in the title, up to 200; case is ignored
            maxLength: 255
            type: string
        - description: only cards with each of these words in the title, the name, a label or an assignee, up to 200; case is ignored
          explode: false
          in: query
          name: search
          schema:
            description: only cards with each of these words in the title, the name, a label or an assignee, up to 200; case is ignored
            maxLength: 255
            type: string
        - description: a column for which up to 1000 cards are shown instead of 100
          explode: false
          in: query
          name: long
          schema:
            description: a column for which up to 1000 cards are shown instead of 100
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]*$
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/BoardView"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Get a board with its cards, their latest runs, and the triggers that listen on each column.
      tags:
        - boards
      x-roles:
        - admin
        - editor
        - member
        - viewer
  /v1/tenants/{tenant}/bot-health:
    get:
      operationId: get-bots-health
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/BotsHealth"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Show for each bot whether it accepts launches, and its current activity.
      tags:
        - bot-health
      x-roles:
        - admin
        - editor
        - member
        - viewer
  /v1/tenants/{tenant}/bots:
    get:
      operationId: list-bots
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the field next of the previous page
          explode: false
          in: query
          name: after
          schema:
            description: the field next of the previous page
            maxLength: 200
            pattern: ^[A-Za-z0-9_-]*$
            type: string
        - explode: false
          in: query
          name: limit
          schema:
            default: 50
            format: int64
            maximum: 100
            minimum: 1
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageBot"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: List the tenant's bots, by name.
      tags:
        - bots
      x-roles:
        - admin
        - editor
        - member
        - viewer
        - bot
    post:
      operationId: create-bot
      parameters:
        - description: "makes the call safe to repeat for 24 hours: calls with the same key create only one object"
          in: header
          name: Idempotency-Key
          schema:
            maxLength: 255
            minLength: 1
            pattern: ^[!-~]+$
            type: string
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/BotRequest"
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Bot"
          description: Created
          headers:
            ETag:
              schema:
                description: the revision, for If-Match
                type: string
            Location:
              schema:
                description: the path of the new object
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Create a bot.
      tags:
        - bots
      x-roles:
        - admin
        - editor
        - member
  /v1/tenants/{tenant}/bots/{name}:
    delete:
      operationId: delete-bot
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the ETag that you read, or several; * accepts any revision
          in: header
          name: If-Match
          schema:
            description: the ETag that you read, or several; * accepts any revision
            maxLength: 64
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Deleted"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Delete a bot that no trigger launches. Its unfinished launches go to their triggers' present bots, or are held.
      tags:
        - bots
      x-roles:
        - admin
        - editor
        - member
    get:
      operationId: get-bot
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Bot"
          description: OK
          headers:
            ETag:
              schema:
                description: the revision, for If-Match
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Get a bot.
      tags:
        - bots
      x-roles:
        - admin
        - editor
        - member
        - viewer
        - bot
    put:
      operationId: replace-bot
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the ETag that you read, or several; * accepts any revision
          in: header
          name: If-Match
          schema:
            description: the ETag that you read, or several; * accepts any revision
            maxLength: 64
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/BotRequest"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Bot"
          description: OK
          headers:
            ETag:
              schema:
                description: the revision, for If-Match
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Replace the bot's fields. The secret is kept if none is given, but an edit that sends a token elsewhere requires it again.
      tags:
        - bots
      x-roles:
        - admin
        - editor
        - member
  /v1/tenants/{tenant}/bots/{name}/fetch:
    post:
      operationId: fetch-launches
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/FetchBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/FetchedPage"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Fetch launches for a bot of the kind pull, with long polling. Each is leased to the instance for two minutes; its first report starts the run.
      tags:
        - bots
      x-roles:
        - admin
        - editor
        - bot
  /v1/tenants/{tenant}/bots/{name}/health:
    get:
      operationId: get-bot-health
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/BotHealth"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Show whether the bot accepts launches, and its current activity.
      tags:
        - bots
      x-roles:
        - admin
        - editor
        - member
        - viewer
        - bot
  /v1/tenants/{tenant}/bots/{name}/instances:
    get:
      operationId: list-instances
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageInstance"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: List the instances that fetch the bot's launches, and the launches that each holds.
      tags:
        - bots
      x-roles:
        - admin
        - editor
        - viewer
        - bot
  /v1/tenants/{tenant}/bots/{name}/pause:
    delete:
      operationId: resume-bot
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      responses:
        "204":
          description: No Content
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Resume the bot's launches.
      tags:
        - bots
      x-roles:
        - admin
        - editor
        - member
    put:
      operationId: pause-bot
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/NoteBody"
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Pause"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Pause the bot's launches.
      tags:
        - bots
      x-roles:
        - admin
        - editor
        - member
  /v1/tenants/{tenant}/bots/{name}/secret:
    post:
      operationId: rotate-bot-secret
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the ETag that you read, or several; * accepts any revision
          in: header
          name: If-Match
          schema:
            description: the ETag that you read, or several; * accepts any revision
            maxLength: 64
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/SecretBody"
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Bot"
          description: OK
          headers:
            ETag:
              schema:
                description: the revision, for If-Match
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Start rotating the bot's secret. Both secrets are valid until the rotation ends.
      tags:
        - bots
      x-roles:
        - admin
        - editor
        - member
  /v1/tenants/{tenant}/bots/{name}/secret/next:
    delete:
      operationId: cancel-bot-rotation
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the ETag that you read, or several; * accepts any revision
          in: header
          name: If-Match
          schema:
            description: the ETag that you read, or several; * accepts any revision
            maxLength: 64
            type: string
      responses:
        "204":
          description: No Content
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Cancel the rotation. Only the old secret is valid.
      tags:
        - bots
      x-roles:
        - admin
        - editor
        - member
  /v1/tenants/{tenant}/bots/{name}/secret/previous:
    delete:
      operationId: finish-bot-rotation
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the ETag that you read, or several; * accepts any revision
          in: header
          name: If-Match
          schema:
            description: the ETag that you read, or several; * accepts any revision
            maxLength: 64
            type: string
      responses:
        "204":
          description: No Content
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Finish the rotation. Only the new secret is valid.
      tags:
        - bots
      x-roles:
        - admin
        - editor
        - member
  /v1/tenants/{tenant}/bots/{name}/test:
    post:
      operationId: test-bot
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/BotRequest"
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/BotTest"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Send the bot a launch with a sample card, marked as a test. With a body, the bot is tested as it would be after that edit, or before it is created. Nothing is stored.
      tags:
        - bots
      x-roles:
        - admin
        - editor
        - member
  /v1/tenants/{tenant}/bulk/cards/label:
    post:
      operationId: bulk-label-cards
      parameters:
        - description: the response then has this header once for each part of the change that does not reach the card's tracker, with the reason
          in: header
          name: Triggerd-Board-Only
          schema:
            enum:
              - report
            maxLength: 6
            type: string
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/BulkLabelBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/BulkChanged"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Add labels to up to 500 cards, and remove others. Each card succeeds or fails on its own.
      tags:
        - bulk
      x-roles:
        - admin
        - editor
        - member
  /v1/tenants/{tenant}/bulk/cards/move:
    post:
      operationId: bulk-move-cards
      parameters:
        - description: the response then has this header once for each part of the change that does not reach the card's tracker, with the reason
          in: header
          name: Triggerd-Board-Only
          schema:
            enum:
              - report
            maxLength: 6
            type: string
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/BulkMoveBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/BulkChanged"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Move up to 500 cards of a board to one of its columns. Each card succeeds or fails on its own.
      tags:
        - bulk
      x-roles:
        - admin
        - editor
        - member
  /v1/tenants/{tenant}/card-changes:
    post:
      operationId: change-card
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/CardChange"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/CardChangeResult"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Apply a change of your application's own card. A repeated version changes nothing; a gap, or other content under a used version, gets 409.
      tags:
        - card-changes
      x-roles:
        - admin
        - editor
  /v1/tenants/{tenant}/cards:
    get:
      operationId: list-cards
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: only cards of this board
          explode: false
          in: query
          name: board
          schema:
            description: only cards of this board
            maxLength: 120
            pattern: ^[A-Za-z0-9_~-]*$
            type: string
        - description: only cards of this column, by id or name; requires board
          explode: false
          in: query
          name: column
          schema:
            description: only cards of this column, by id or name; requires board
            maxLength: 64
            type: string
        - description: only cards that a trigger promoted to this bot
          explode: false
          in: query
          name: bot
          schema:
            description: only cards that a trigger promoted to this bot
            maxLength: 120
            pattern: ^[A-Za-z0-9~-]*$
            type: string
        - description: only cards with this label; case is ignored
          explode: false
          in: query
          name: label
          schema:
            description: only cards with this label; case is ignored
            maxLength: 255
            type: string
        - description: only cards with this text in the title or the display name; case is ignored
          explode: false
          in: query
          name: text
          schema:
            description: only cards with this text in the title or the display name; case is ignored
            maxLength: 255
            type: string
        - description: the field next of the previous page
          explode: false
          in: query
          name: after
          schema:
            description: the field next of the previous page
            maxLength: 1000
            type: string
        - explode: false
          in: query
          name: limit
          schema:
            default: 50
            format: int64
            maximum: 100
            minimum: 1
            type: integer
        - description: only cards with this assignee; case is ignored
          explode: false
          in: query
          name: assignee
          schema:
            description: only cards with this assignee; case is ignored
            maxLength: 255
            type: string
        - description: only cards with each of these words in the title, the name, the display name, a label or an assignee; case is ignored
          explode: false
          in: query
          name: search
          schema:
            description: only cards with each of these words in the title, the name, the display name, a label or an assignee; case is ignored
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageListedCard"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: List cards by board, column and position. With a filter, a page can be short or empty before the last one.
      tags:
        - cards
      x-roles:
        - admin
        - editor
        - member
        - viewer
        - bot
    post:
      operationId: create-card
      parameters:
        - description: "makes the call safe to repeat for 24 hours: calls with the same key create only one object"
          in: header
          name: Idempotency-Key
          schema:
            maxLength: 255
            minLength: 1
            pattern: ^[!-~]+$
            type: string
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/CardBody"
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Card"
          description: Created
          headers:
            ETag:
              schema:
                description: the revision, for If-Match
                type: string
            Location:
              schema:
                description: the path of the new object
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Create a card at the bottom of its column.
      tags:
        - cards
      x-roles:
        - admin
        - editor
        - member
  /v1/tenants/{tenant}/cards/{card}:
    delete:
      operationId: delete-card
      parameters:
        - description: the response then has this header once for each part of the change that does not reach the card's tracker, with the reason
          in: header
          name: Triggerd-Board-Only
          schema:
            enum:
              - report
            maxLength: 6
            type: string
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), an application's key (key:T-17), or the card's id; percent-encoded, and a comma may replace each slash
          in: path
          name: card
          required: true
          schema:
            description: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), an application's key (key:T-17), or the card's id; percent-encoded, and a comma may replace each slash
            maxLength: 255
            type: string
        - description: the ETag that you read, or several; * accepts any revision
          in: header
          name: If-Match
          schema:
            description: the ETag that you read, or several; * accepts any revision
            maxLength: 64
            type: string
      responses:
        "204":
          description: No Content
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Delete a card. Its remaining launches end with the outcome card_gone.
      tags:
        - cards
      x-roles:
        - admin
        - editor
        - member
    get:
      operationId: get-card
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), an application's key (key:T-17), or the card's id; percent-encoded, and a comma may replace each slash
          in: path
          name: card
          required: true
          schema:
            description: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), an application's key (key:T-17), or the card's id; percent-encoded, and a comma may replace each slash
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/CardDetail"
          description: OK
          headers:
            ETag:
              schema:
                description: the revision, for If-Match
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Get a card with its latest effects.
      tags:
        - cards
      x-roles:
        - admin
        - editor
        - member
        - viewer
        - bot
    patch:
      operationId: edit-card
      parameters:
        - description: the response then has this header once for each part of the change that does not reach the card's tracker, with the reason
          in: header
          name: Triggerd-Board-Only
          schema:
            enum:
              - report
            maxLength: 6
            type: string
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), an application's key (key:T-17), or the card's id; percent-encoded, and a comma may replace each slash
          in: path
          name: card
          required: true
          schema:
            description: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), an application's key (key:T-17), or the card's id; percent-encoded, and a comma may replace each slash
            maxLength: 255
            type: string
        - description: the ETag that you read, or several; * accepts any revision
          in: header
          name: If-Match
          schema:
            description: the ETag that you read, or several; * accepts any revision
            maxLength: 64
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/CardEditBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Card"
          description: OK
          headers:
            ETag:
              schema:
                description: the revision, for If-Match
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Change a card's title, body, due date, blockers or links.
      tags:
        - cards
      x-roles:
        - admin
        - editor
        - member
  /v1/tenants/{tenant}/cards/{card}/assignees:
    post:
      operationId: assign-card
      parameters:
        - description: the response then has this header once for each part of the change that does not reach the card's tracker, with the reason
          in: header
          name: Triggerd-Board-Only
          schema:
            enum:
              - report
            maxLength: 6
            type: string
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), an application's key (key:T-17), or the card's id; percent-encoded, and a comma may replace each slash
          in: path
          name: card
          required: true
          schema:
            description: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), an application's key (key:T-17), or the card's id; percent-encoded, and a comma may replace each slash
            maxLength: 255
            type: string
        - description: the ETag that you read, or several; * accepts any revision
          in: header
          name: If-Match
          schema:
            description: the ETag that you read, or several; * accepts any revision
            maxLength: 64
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/NamesBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Card"
          description: OK
          headers:
            ETag:
              schema:
                description: the revision, for If-Match
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Add assignees to a card and remove others, in one change.
      tags:
        - cards
      x-roles:
        - admin
        - editor
        - member
  /v1/tenants/{tenant}/cards/{card}/changes/{rev}:
    get:
      operationId: get-change
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), an application's key (key:T-17), or the card's id; percent-encoded, and a comma may replace each slash
          in: path
          name: card
          required: true
          schema:
            description: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), an application's key (key:T-17), or the card's id; percent-encoded, and a comma may replace each slash
            maxLength: 255
            type: string
        - description: the card's revision after the change, from the response to that change
          in: path
          name: rev
          required: true
          schema:
            description: the card's revision after the change, from the response to that change
            format: int64
            minimum: 1
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ChangeResult"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Get the triggers fired by the change that gave the card this revision.
      tags:
        - cards
      x-roles:
        - admin
        - editor
        - member
        - viewer
  /v1/tenants/{tenant}/cards/{card}/comments:
    get:
      operationId: list-comments
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), an application's key (key:T-17), or the card's id; percent-encoded, and a comma may replace each slash
          in: path
          name: card
          required: true
          schema:
            description: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), an application's key (key:T-17), or the card's id; percent-encoded, and a comma may replace each slash
            maxLength: 255
            type: string
        - description: the field next of the previous page
          explode: false
          in: query
          name: after
          schema:
            description: the field next of the previous page
            maxLength: 200
            type: string
        - explode: false
          in: query
          name: limit
          schema:
            default: 50
            format: int64
            maximum: 100
            minimum: 1
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageComment"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: List the card's comments, oldest first.
      tags:
        - cards
      x-roles:
        - admin
        - editor
        - member
        - viewer
    post:
      operationId: create-comment
      parameters:
        - description: "makes the call safe to repeat for 24 hours: calls with the same key create only one object"
          in: header
          name: Idempotency-Key
          schema:
            maxLength: 255
            minLength: 1
            pattern: ^[!-~]+$
            type: string
        - description: the response then has this header once for each part of the change that does not reach the card's tracker, with the reason
          in: header
          name: Triggerd-Board-Only
          schema:
            enum:
              - report
            maxLength: 6
            type: string
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), an application's key (key:T-17), or the card's id; percent-encoded, and a comma may replace each slash
          in: path
          name: card
          required: true
          schema:
            description: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), an application's key (key:T-17), or the card's id; percent-encoded, and a comma may replace each slash
            maxLength: 255
            type: string
        - description: the ETag that you read, or several; * accepts any revision
          in: header
          name: If-Match
          schema:
            description: the ETag that you read, or several; * accepts any revision
            maxLength: 64
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/CommentBody"
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Comment"
          description: Created
          headers:
            Location:
              schema:
                description: the path of the new object
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Comment on a card.
      tags:
        - cards
      x-roles:
        - admin
        - editor
        - member
  /v1/tenants/{tenant}/cards/{card}/comments/{comment}:
    get:
      operationId: get-comment
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), an application's key (key:T-17), or the card's id; percent-encoded, and a comma may replace each slash
          in: path
          name: card
          required: true
          schema:
            description: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), an application's key (key:T-17), or the card's id; percent-encoded, and a comma may replace each slash
            maxLength: 255
            type: string
        - in: path
          name: comment
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9-]+$
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Comment"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Get a comment.
      tags:
        - cards
      x-roles:
        - admin
        - editor
        - member
        - viewer
  /v1/tenants/{tenant}/cards/{card}/effects:
    get:
      operationId: list-card-effects
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), an application's key (key:T-17), or the card's id; percent-encoded, and a comma may replace each slash
          in: path
          name: card
          required: true
          schema:
            description: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), an application's key (key:T-17), or the card's id; percent-encoded, and a comma may replace each slash
            maxLength: 255
            type: string
        - description: the field next of the previous page
          explode: false
          in: query
          name: after
          schema:
            description: the field next of the previous page
            maxLength: 1000
            type: string
        - explode: false
          in: query
          name: limit
          schema:
            default: 50
            format: int64
            maximum: 100
            minimum: 1
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageEffect"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: List the card's effects, newest event first.
      tags:
        - cards
      x-roles:
        - admin
        - editor
        - member
        - viewer
  /v1/tenants/{tenant}/cards/{card}/events:
    get:
      operationId: list-card-events
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), an application's key (key:T-17), or the card's id; percent-encoded, and a comma may replace each slash
          in: path
          name: card
          required: true
          schema:
            description: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), an application's key (key:T-17), or the card's id; percent-encoded, and a comma may replace each slash
            maxLength: 255
            type: string
        - description: the field next of the previous page
          explode: false
          in: query
          name: after
          schema:
            description: the field next of the previous page
            maxLength: 500
            type: string
        - explode: false
          in: query
          name: limit
          schema:
            default: 50
            format: int64
            maximum: 100
            minimum: 1
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageEvent"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: List the card's events in the log, newest first.
      tags:
        - cards
      x-roles:
        - admin
        - editor
        - viewer
  /v1/tenants/{tenant}/cards/{card}/explain:
    get:
      operationId: explain-card
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), an application's key (key:T-17), or the card's id; percent-encoded, and a comma may replace each slash
          in: path
          name: card
          required: true
          schema:
            description: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), an application's key (key:T-17), or the card's id; percent-encoded, and a comma may replace each slash
            maxLength: 255
            type: string
        - description: explain only this trigger
          explode: false
          in: query
          name: subscription
          schema:
            description: explain only this trigger
            maxLength: 63
            pattern: ^[a-z0-9-]*$
            type: string
        - description: "only triggers with names after this: the field next of the previous page"
          explode: false
          in: query
          name: after
          schema:
            description: "only triggers with names after this: the field next of the previous page"
            maxLength: 63
            pattern: ^[a-z0-9-]*$
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageExplanation"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Explain why the card did or did not fire a trigger, or each of the tenant's, up to 100 on a page, nearest first.
      tags:
        - cards
      x-roles:
        - admin
        - editor
        - member
        - viewer
  /v1/tenants/{tenant}/cards/{card}/labels:
    post:
      operationId: label-card
      parameters:
        - description: the response then has this header once for each part of the change that does not reach the card's tracker, with the reason
          in: header
          name: Triggerd-Board-Only
          schema:
            enum:
              - report
            maxLength: 6
            type: string
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), an application's key (key:T-17), or the card's id; percent-encoded, and a comma may replace each slash
          in: path
          name: card
          required: true
          schema:
            description: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), an application's key (key:T-17), or the card's id; percent-encoded, and a comma may replace each slash
            maxLength: 255
            type: string
        - description: the ETag that you read, or several; * accepts any revision
          in: header
          name: If-Match
          schema:
            description: the ETag that you read, or several; * accepts any revision
            maxLength: 64
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/NamesBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Card"
          description: OK
          headers:
            ETag:
              schema:
                description: the revision, for If-Match
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Add labels to a card and remove others, in one change.
      tags:
        - cards
      x-roles:
        - admin
        - editor
        - member
  /v1/tenants/{tenant}/cards/{card}/move:
    post:
      operationId: move-card
      parameters:
        - description: the response then has this header once for each part of the change that does not reach the card's tracker, with the reason
          in: header
          name: Triggerd-Board-Only
          schema:
            enum:
              - report
            maxLength: 6
            type: string
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), an application's key (key:T-17), or the card's id; percent-encoded, and a comma may replace each slash
          in: path
          name: card
          required: true
          schema:
            description: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), an application's key (key:T-17), or the card's id; percent-encoded, and a comma may replace each slash
            maxLength: 255
            type: string
        - description: the ETag that you read, or several; * accepts any revision
          in: header
          name: If-Match
          schema:
            description: the ETag that you read, or several; * accepts any revision
            maxLength: 64
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/MoveBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Card"
          description: OK
          headers:
            ETag:
              schema:
                description: the revision, for If-Match
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Move a card to a column of its board, by default to the bottom.
      tags:
        - cards
      x-roles:
        - admin
        - editor
        - member
  /v1/tenants/{tenant}/cards/{card}/preview:
    post:
      operationId: preview-card
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), an application's key (key:T-17), or the card's id; percent-encoded, and a comma may replace each slash
          in: path
          name: card
          required: true
          schema:
            description: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), an application's key (key:T-17), or the card's id; percent-encoded, and a comma may replace each slash
            maxLength: 255
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/PreviewBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PagePreview"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Show what a move to a column or a change of labels would start. Without either, show it for each column of the card's board. Changes nothing.
      tags:
        - cards
      x-roles:
        - admin
        - editor
        - member
        - viewer
  /v1/tenants/{tenant}/cards/{card}/pull-requests:
    get:
      operationId: list-card-pull-requests
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), an application's key (key:T-17), or the card's id; percent-encoded, and a comma may replace each slash
          in: path
          name: card
          required: true
          schema:
            description: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), an application's key (key:T-17), or the card's id; percent-encoded, and a comma may replace each slash
            maxLength: 255
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PagePullStatus"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: List the card's pull requests with their checks and reviews.
      tags:
        - cards
      x-roles:
        - admin
        - editor
        - member
        - viewer
  /v1/tenants/{tenant}/cards/{card}/reorder:
    post:
      operationId: reorder-card
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), an application's key (key:T-17), or the card's id; percent-encoded, and a comma may replace each slash
          in: path
          name: card
          required: true
          schema:
            description: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), an application's key (key:T-17), or the card's id; percent-encoded, and a comma may replace each slash
            maxLength: 255
            type: string
        - description: the ETag that you read, or several; * accepts any revision
          in: header
          name: If-Match
          schema:
            description: the ETag that you read, or several; * accepts any revision
            maxLength: 64
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/PlaceBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Card"
          description: OK
          headers:
            ETag:
              schema:
                description: the revision, for If-Match
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Move a card to another position in its column.
      tags:
        - cards
      x-roles:
        - admin
        - editor
        - member
  /v1/tenants/{tenant}/cards/{card}/timeline:
    get:
      operationId: get-card-timeline
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), an application's key (key:T-17), or the card's id; percent-encoded, and a comma may replace each slash
          in: path
          name: card
          required: true
          schema:
            description: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), an application's key (key:T-17), or the card's id; percent-encoded, and a comma may replace each slash
            maxLength: 255
            type: string
        - description: the field next of the previous page
          explode: false
          in: query
          name: after
          schema:
            description: the field next of the previous page
            maxLength: 500
            type: string
        - explode: false
          in: query
          name: limit
          schema:
            default: 20
            format: int64
            maximum: 50
            minimum: 1
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageTimelineEntry"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: "List what happened to the card, newest first: each change, with its results. A page can be short before the last one."
      tags:
        - cards
      x-roles:
        - admin
        - editor
        - member
        - viewer
  /v1/tenants/{tenant}/connect:
    post:
      operationId: connect-tracker
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/TrackerBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Connected"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: "Connect another tracker than GitHub: create the board, the hook and the webhooks if they are missing, and check each step. Safe to repeat."
      tags:
        - connect
      x-roles:
        - admin
        - editor
  /v1/tenants/{tenant}/display-names:
    get:
      operationId: get-display-names
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: whose people and labels are meant; by default, any board's
          explode: false
          in: query
          name: board
          schema:
            description: whose people and labels are meant; by default, any board's
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: a person's id; may be repeated
          explode: true
          in: query
          name: person
          schema:
            description: a person's id; may be repeated
            items:
              maxLength: 1000
              type: string
            maxItems: 100
            type: array
        - description: a label's id; may be repeated
          explode: true
          in: query
          name: label
          schema:
            description: a label's id; may be repeated
            items:
              maxLength: 1000
              type: string
            maxItems: 100
            type: array
        - description: a card's name or id, on any board; may be repeated
          explode: true
          in: query
          name: card_name
          schema:
            description: a card's name or id, on any board; may be repeated
            items:
              maxLength: 1000
              type: string
            maxItems: 100
            type: array
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/DisplayNames"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Get the names that an application has declared for some people, labels and cards.
      tags:
        - display-names
      x-roles:
        - admin
        - editor
        - member
        - viewer
  /v1/tenants/{tenant}/effects:
    get:
      operationId: list-effects
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: only effects in this state
          explode: false
          in: query
          name: state
          schema:
            description: only effects in this state
            enum:
              - pending
              - claimed
              - running
              - done
              - failed
              - reconcile
              - held
              - waiting
              - discarded
            type: string
        - description: only effects of this trigger
          explode: false
          in: query
          name: subscription
          schema:
            description: only effects of this trigger
            maxLength: 120
            pattern: ^[a-z0-9~-]*$
            type: string
        - description: only effects of this bot
          explode: false
          in: query
          name: bot
          schema:
            description: only effects of this bot
            maxLength: 120
            pattern: ^[a-z0-9~-]*$
            type: string
        - description: only effects that failed, are held or are waiting for this reason
          explode: false
          in: query
          name: reason
          schema:
            description: only effects that failed, are held or are waiting for this reason
            enum:
              - not_due
              - blocked
              - order
              - unconnected
              - unwarned
              - answered
              - issue_open
              - card_changes
              - restore_paused
              - exhausted
              - permanent
              - lease_exhausted
              - poison
              - run_failed
              - run_lost
              - paused
              - storm
              - disabled
              - deleted
              - changed
              - bot_deleted
              - no_body
              - approval
              - card_limit
              - rounds
              - outsider
              - outsider_edit
              - not_planned
            type: string
        - description: only effects that have not changed for this long, such as 90m or 24h
          explode: false
          in: query
          name: older_than
          schema:
            description: only effects that have not changed for this long, such as 90m or 24h
            maxLength: 20
            type: string
        - description: only effects that changed within this time, such as 90m or 24h
          explode: false
          in: query
          name: newer_than
          schema:
            description: only effects that changed within this time, such as 90m or 24h
            maxLength: 20
            type: string
        - description: "only effects of this card: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), or the card's id"
          explode: false
          in: query
          name: card
          schema:
            description: "only effects of this card: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), or the card's id"
            maxLength: 255
            type: string
        - description: only effects with this text in title or display_name; case is ignored. A page searches 1,000 effects
          explode: false
          in: query
          name: title
          schema:
            description: only effects with this text in title or display_name; case is ignored. A page searches 1,000 effects
            maxLength: 255
            type: string
        - description: the field next of the previous page
          explode: false
          in: query
          name: after
          schema:
            description: the field next of the previous page
            maxLength: 500
            type: string
        - explode: false
          in: query
          name: limit
          schema:
            default: 50
            format: int64
            maximum: 100
            minimum: 1
            type: integer
        - description: also say what each action has changed
          explode: false
          in: query
          name: changes
          schema:
            description: also say what each action has changed
            type: boolean
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageEffect"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: List the tenant's effects, newest event first.
      tags:
        - effects
      x-roles:
        - admin
        - editor
        - member
        - viewer
        - bot
  /v1/tenants/{tenant}/effects/bulk:
    post:
      operationId: prepare-bulk
      parameters:
        - description: "makes the call safe to repeat for 24 hours: calls with the same key create only one object"
          in: header
          name: Idempotency-Key
          schema:
            maxLength: 255
            minLength: 1
            pattern: ^[!-~]+$
            type: string
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/BulkBody"
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Bulk"
          description: Created
          headers:
            ETag:
              schema:
                description: the revision, for If-Match
                type: string
            Location:
              schema:
                description: the path of the new object
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: "Prepare a bulk decision: list the effects that match a filter. The effects don't change."
      tags:
        - effects
      x-roles:
        - admin
        - editor
        - member
  /v1/tenants/{tenant}/effects/bulk/dry-run:
    post:
      operationId: dry-run-bulk
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/BulkBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Bulk"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Show what prepare-bulk would list, and which effects it would exclude. Stores nothing.
      tags:
        - effects
      x-roles:
        - admin
        - editor
        - member
        - viewer
  /v1/tenants/{tenant}/effects/bulk/{bulk}:
    get:
      operationId: get-bulk
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: bulk
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9-]+$
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Bulk"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Get a bulk decision and its progress.
      tags:
        - effects
      x-roles:
        - admin
        - editor
        - member
        - viewer
  /v1/tenants/{tenant}/effects/bulk/{bulk}/run:
    post:
      operationId: run-bulk
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: bulk
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9-]+$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Run-bulkRequest"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Bulk"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Apply a bulk decision for up to 10 seconds. Repeat the call until the decision is finished or stopped.
      tags:
        - effects
      x-roles:
        - admin
        - editor
        - member
  /v1/tenants/{tenant}/effects/bulk/{bulk}/stop:
    post:
      operationId: stop-bulk
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: bulk
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9-]+$
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Bulk"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Stop a bulk decision permanently. Effects that it has changed stay changed.
      tags:
        - effects
      x-roles:
        - admin
        - editor
        - member
  /v1/tenants/{tenant}/effects/causes:
    get:
      operationId: get-causes
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: only this cause
          explode: false
          in: query
          name: cause
          schema:
            description: only this cause
            maxLength: 16
            pattern: ^[0-9a-f]*$
            type: string
        - description: only effects of this bot
          explode: false
          in: query
          name: bot
          schema:
            description: only effects of this bot
            maxLength: 120
            pattern: ^[a-z0-9~-]*$
            type: string
        - description: only effects that have been waiting for less than this time, such as 90m or 24h
          explode: false
          in: query
          name: newer_than
          schema:
            description: only effects that have been waiting for less than this time, such as 90m or 24h
            maxLength: 20
            type: string
        - description: only effects with this text in the card's name or title, or in the error
          explode: false
          in: query
          name: text
          schema:
            description: only effects with this text in the card's name or title, or in the error
            maxLength: 200
            type: string
        - description: how many effects of each cause to list
          explode: false
          in: query
          name: effects
          schema:
            default: 3
            description: how many effects of each cause to list
            format: int64
            maximum: 100
            minimum: 0
            type: integer
        - description: group failed effects as get-failures does, and not by their texts. bot may then have several names, separated by commas
          explode: false
          in: query
          name: shared
          schema:
            description: group failed effects as get-failures does, and not by their texts. bot may then have several names, separated by commas
            type: boolean
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/CauseList"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: "List the effects that need attention, grouped by cause: failed, held, unconfirmed, and runs that need input."
      tags:
        - effects
      x-roles:
        - admin
        - editor
        - member
        - viewer
  /v1/tenants/{tenant}/effects/causes/count:
    get:
      operationId: count-causes
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/CauseCount"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Count the causes for which effects need attention.
      tags:
        - effects
      x-roles:
        - admin
        - editor
        - member
        - viewer
  /v1/tenants/{tenant}/effects/failures:
    get:
      operationId: get-failures
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: only effects of a trigger with this name
          explode: false
          in: query
          name: subscription
          schema:
            description: only effects of a trigger with this name
            maxLength: 120
            pattern: ^[a-z0-9~-]*$
            type: string
        - description: only effects of a bot with this name
          explode: false
          in: query
          name: bot
          schema:
            description: only effects of a bot with this name
            maxLength: 120
            pattern: ^[a-z0-9~-]*$
            type: string
        - description: only effects that failed for this reason
          explode: false
          in: query
          name: reason
          schema:
            description: only effects that failed for this reason
            enum:
              - exhausted
              - permanent
              - lease_exhausted
              - poison
              - run_failed
              - run_lost
            type: string
        - description: only effects that have not changed for this long, such as 90m or 24h
          explode: false
          in: query
          name: older_than
          schema:
            description: only effects that have not changed for this long, such as 90m or 24h
            maxLength: 20
            type: string
        - description: only effects that changed within this time, such as 90m or 24h
          explode: false
          in: query
          name: newer_than
          schema:
            description: only effects that changed within this time, such as 90m or 24h
            maxLength: 20
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Failures"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: "Count the tenant's failed effects by cause: their host, reason and status. Also count those that wait for a failing receiver."
      tags:
        - effects
      x-roles:
        - admin
        - editor
        - member
        - viewer
  /v1/tenants/{tenant}/effects/{effect}:
    get:
      operationId: get-effect
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: "the effect's id, its idempotency key or its short form (event 12 and the trigger ship: 12/ship), percent-encoded; a comma may replace the slash"
          in: path
          name: effect
          required: true
          schema:
            description: "the effect's id, its idempotency key or its short form (event 12 and the trigger ship: 12/ship), percent-encoded; a comma may replace the slash"
            maxLength: 256
            pattern: ^([A-Za-z0-9_-]+/([0-9]{12,}|[0-9a-f-]{36})[|>!][A-Za-z0-9~>-]*(#[0-9]+)?|[0-9]{1,12}(/[a-z0-9:-]+)?)$
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/EffectDetail"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Get an effect with its event and its history.
      tags:
        - effects
      x-roles:
        - admin
        - editor
        - member
        - viewer
        - bot
  /v1/tenants/{tenant}/effects/{effect}/answer:
    post:
      operationId: answer-effect
      parameters:
        - description: "makes the call safe to repeat for 24 hours: calls with the same key create only one object"
          in: header
          name: Idempotency-Key
          schema:
            maxLength: 255
            minLength: 1
            pattern: ^[!-~]+$
            type: string
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: "the effect's id, its idempotency key or its short form (event 12 and the trigger ship: 12/ship), percent-encoded; a comma may replace the slash"
          in: path
          name: effect
          required: true
          schema:
            description: "the effect's id, its idempotency key or its short form (event 12 and the trigger ship: 12/ship), percent-encoded; a comma may replace the slash"
            maxLength: 256
            pattern: ^([A-Za-z0-9_-]+/([0-9]{12,}|[0-9a-f-]{36})[|>!][A-Za-z0-9~>-]*(#[0-9]+)?|[0-9]{1,12}(/[a-z0-9:-]+)?)$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/AnswerBody"
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Answered"
          description: Created
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Answer the open question of a run. The answer is also added to the card as a comment. If the run's process has exited, a new run starts.
      tags:
        - effects
      x-roles:
        - admin
        - editor
        - member
  /v1/tenants/{tenant}/effects/{effect}/discard:
    post:
      operationId: discard-effect
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: "the effect's id, its idempotency key or its short form (event 12 and the trigger ship: 12/ship), percent-encoded; a comma may replace the slash"
          in: path
          name: effect
          required: true
          schema:
            description: "the effect's id, its idempotency key or its short form (event 12 and the trigger ship: 12/ship), percent-encoded; a comma may replace the slash"
            maxLength: 256
            pattern: ^([A-Za-z0-9_-]+/([0-9]{12,}|[0-9a-f-]{36})[|>!][A-Za-z0-9~>-]*(#[0-9]+)?|[0-9]{1,12}(/[a-z0-9:-]+)?)$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/NoteBody"
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/EffectDetail"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Discard an effect that is pending, held, waiting, failed or unconfirmed (reconcile), or stop tracking a running one.
      tags:
        - effects
      x-roles:
        - admin
        - editor
        - member
  /v1/tenants/{tenant}/effects/{effect}/release:
    post:
      operationId: release-effect
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: "the effect's id, its idempotency key or its short form (event 12 and the trigger ship: 12/ship), percent-encoded; a comma may replace the slash"
          in: path
          name: effect
          required: true
          schema:
            description: "the effect's id, its idempotency key or its short form (event 12 and the trigger ship: 12/ship), percent-encoded; a comma may replace the slash"
            maxLength: 256
            pattern: ^([A-Za-z0-9_-]+/([0-9]{12,}|[0-9a-f-]{36})[|>!][A-Za-z0-9~>-]*(#[0-9]+)?|[0-9]{1,12}(/[a-z0-9:-]+)?)$
            type: string
        - description: the revision of the card whose text you have read; an outsider's later edit holds the effect again
          explode: false
          in: query
          name: card_rev
          schema:
            description: the revision of the card whose text you have read; an outsider's later edit holds the effect again
            format: int64
            minimum: 0
            type: integer
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/NoteBody"
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/EffectDetail"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Launch a held effect, even if its trigger is paused, disabled or deleted.
      tags:
        - effects
      x-roles:
        - admin
        - editor
        - member
  /v1/tenants/{tenant}/effects/{effect}/replay:
    post:
      operationId: replay-effect
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: "the effect's id, its idempotency key or its short form (event 12 and the trigger ship: 12/ship), percent-encoded; a comma may replace the slash"
          in: path
          name: effect
          required: true
          schema:
            description: "the effect's id, its idempotency key or its short form (event 12 and the trigger ship: 12/ship), percent-encoded; a comma may replace the slash"
            maxLength: 256
            pattern: ^([A-Za-z0-9_-]+/([0-9]{12,}|[0-9a-f-]{36})[|>!][A-Za-z0-9~>-]*(#[0-9]+)?|[0-9]{1,12}(/[a-z0-9:-]+)?)$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/NoteBody"
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/EffectDetail"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Retry a failed effect. The idempotency key is kept, unless the bot's run failed or was lost. A launch that waits for a red base becomes due.
      tags:
        - effects
      x-roles:
        - admin
        - editor
        - member
  /v1/tenants/{tenant}/effects/{effect}/rerun:
    post:
      operationId: rerun-effect
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: "the effect's id, its idempotency key or its short form (event 12 and the trigger ship: 12/ship), percent-encoded; a comma may replace the slash"
          in: path
          name: effect
          required: true
          schema:
            description: "the effect's id, its idempotency key or its short form (event 12 and the trigger ship: 12/ship), percent-encoded; a comma may replace the slash"
            maxLength: 256
            pattern: ^([A-Za-z0-9_-]+/([0-9]{12,}|[0-9a-f-]{36})[|>!][A-Za-z0-9~>-]*(#[0-9]+)?|[0-9]{1,12}(/[a-z0-9:-]+)?)$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/NoteBody"
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/EffectDetail"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Launch a done or failed effect again, with a new idempotency key and a new body.
      tags:
        - effects
      x-roles:
        - admin
        - editor
        - member
  /v1/tenants/{tenant}/effects/{effect}/resolve:
    post:
      operationId: resolve-effect
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: "the effect's id, its idempotency key or its short form (event 12 and the trigger ship: 12/ship), percent-encoded; a comma may replace the slash"
          in: path
          name: effect
          required: true
          schema:
            description: "the effect's id, its idempotency key or its short form (event 12 and the trigger ship: 12/ship), percent-encoded; a comma may replace the slash"
            maxLength: 256
            pattern: ^([A-Za-z0-9_-]+/([0-9]{12,}|[0-9a-f-]{36})[|>!][A-Za-z0-9~>-]*(#[0-9]+)?|[0-9]{1,12}(/[a-z0-9:-]+)?)$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/ResolveBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/EffectDetail"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: "Resolve an unconfirmed launch: confirm that the bot received it, or send it again."
      tags:
        - effects
      x-roles:
        - admin
        - editor
        - member
  /v1/tenants/{tenant}/effects/{effect}/stop:
    post:
      operationId: stop-effect
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: "the effect's id, its idempotency key or its short form (event 12 and the trigger ship: 12/ship), percent-encoded; a comma may replace the slash"
          in: path
          name: effect
          required: true
          schema:
            description: "the effect's id, its idempotency key or its short form (event 12 and the trigger ship: 12/ship), percent-encoded; a comma may replace the slash"
            maxLength: 256
            pattern: ^([A-Za-z0-9_-]+/([0-9]{12,}|[0-9a-f-]{36})[|>!][A-Za-z0-9~>-]*(#[0-9]+)?|[0-9]{1,12}(/[a-z0-9:-]+)?)$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/NoteBody"
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Stopped"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: "Ask the bot to stop a run: immediately if it has a stop_url, and in the response to each report."
      tags:
        - effects
      x-roles:
        - admin
        - editor
        - member
  /v1/tenants/{tenant}/events:
    get:
      operationId: list-events
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: desc starts with the newest
          explode: false
          in: query
          name: order
          schema:
            default: asc
            description: desc starts with the newest
            enum:
              - asc
              - desc
            type: string
        - description: only events after this number (seq); with order=desc only those before it
          explode: false
          in: query
          name: after
          schema:
            default: 0
            description: only events after this number (seq); with order=desc only those before it
            format: int64
            maximum: 999999999999
            minimum: 0
            type: integer
        - explode: false
          in: query
          name: limit
          schema:
            default: 50
            format: int64
            maximum: 100
            minimum: 1
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/EventPage"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: List the events in the tenant's log, oldest first by default.
      tags:
        - events
      x-roles:
        - admin
        - editor
        - viewer
    post:
      operationId: send-event
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/CustomEvent"
        required: true
      responses:
        "202":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/SentEvent"
          description: Accepted
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Send a custom event. A repeat gets the status 200 and fires nothing; the same id with other content gets 409.
      tags:
        - events
      x-roles:
        - admin
        - editor
  /v1/tenants/{tenant}/events/stream:
    get:
      operationId: stream-events
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: begin after this event (seq); without it, with the next one
          explode: false
          in: query
          name: after
          schema:
            description: begin after this event (seq); without it, with the next one
            maxLength: 12
            pattern: ^[0-9]*$
            type: string
        - description: the same; a browser sends it when it reconnects
          in: header
          name: Last-Event-ID
          schema:
            description: the same; a browser sends it when it reconnects
            maxLength: 12
            pattern: ^[0-9]*$
            type: string
      responses:
        "200":
          content:
            text/event-stream:
              schema:
                type: string
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Stream events as they happen, and effects when they change, as server-sent events. `event` messages have an event of the log and its seq as id, `effect` messages an effect as it is now.
      tags:
        - events
      x-roles:
        - admin
        - editor
        - member
        - viewer
  /v1/tenants/{tenant}/events/{seq}:
    get:
      operationId: get-event
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: seq
          required: true
          schema:
            format: int64
            maximum: 999999999999
            minimum: 1
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Event"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Get an event in the tenant's log.
      tags:
        - events
      x-roles:
        - admin
        - editor
        - viewer
  /v1/tenants/{tenant}/example:
    post:
      operationId: add-example
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/NoBody"
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Board"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Create the board example with a few cards and a stale policy, for trying the plan. Existing resources are not changed.
      tags:
        - example
      x-roles:
        - admin
        - editor
  /v1/tenants/{tenant}/export:
    get:
      operationId: export-tenant
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Exported"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Export the tenant as a triggers.yaml, without secrets. Applying it again changes nothing.
      tags:
        - export
      x-roles:
        - admin
        - editor
        - viewer
  /v1/tenants/{tenant}/features:
    get:
      operationId: get-features
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Features"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Get what the tenant has. The web UI offers only the events, conditions and actions that go with it.
      tags:
        - features
      x-roles:
        - admin
        - editor
        - member
        - viewer
  /v1/tenants/{tenant}/github:
    post:
      operationId: connect-github
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/ConnectBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Connected"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: "Connect GitHub: create the board, the hook and the webhooks on GitHub if they are missing, fix existing ones, and check each step. Safe to repeat."
      tags:
        - github
      x-roles:
        - admin
        - editor
  /v1/tenants/{tenant}/hooks:
    get:
      operationId: list-hooks
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the field next of the previous page
          explode: false
          in: query
          name: after
          schema:
            description: the field next of the previous page
            maxLength: 200
            pattern: ^[A-Za-z0-9_-]*$
            type: string
        - explode: false
          in: query
          name: limit
          schema:
            default: 50
            format: int64
            maximum: 100
            minimum: 1
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageHook"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: List the tenant's hooks, by name.
      tags:
        - hooks
      x-roles:
        - admin
        - editor
        - viewer
    post:
      operationId: create-hook
      parameters:
        - description: "makes the call safe to repeat for 24 hours: calls with the same key create only one object"
          in: header
          name: Idempotency-Key
          schema:
            maxLength: 255
            minLength: 1
            pattern: ^[!-~]+$
            type: string
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/HookRequest"
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Hook"
          description: Created
          headers:
            ETag:
              schema:
                description: the revision, for If-Match
                type: string
            Location:
              schema:
                description: the path of the new object
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Create a hook, which receives webhooks for a board.
      tags:
        - hooks
      x-roles:
        - admin
        - editor
  /v1/tenants/{tenant}/hooks/{name}:
    delete:
      operationId: delete-hook
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the ETag that you read, or several; * accepts any revision
          in: header
          name: If-Match
          schema:
            description: the ETag that you read, or several; * accepts any revision
            maxLength: 64
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Deleted"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Delete the hook. Later webhooks get the status 404; the cards are kept.
      tags:
        - hooks
      x-roles:
        - admin
        - editor
    get:
      operationId: get-hook
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Hook"
          description: OK
          headers:
            ETag:
              schema:
                description: the revision, for If-Match
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Get a hook.
      tags:
        - hooks
      x-roles:
        - admin
        - editor
        - viewer
    put:
      operationId: replace-hook
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the ETag that you read, or several; * accepts any revision
          in: header
          name: If-Match
          schema:
            description: the ETag that you read, or several; * accepts any revision
            maxLength: 64
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/HookRequest"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Hook"
          description: OK
          headers:
            ETag:
              schema:
                description: the revision, for If-Match
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Replace the hook's fields. Its secret and token are kept if none is given, but an edit that sends the token elsewhere requires it again.
      tags:
        - hooks
      x-roles:
        - admin
        - editor
  /v1/tenants/{tenant}/hooks/{name}/app:
    post:
      operationId: set-hook-app
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/AppBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Hook"
          description: OK
          headers:
            ETag:
              schema:
                description: the revision, for If-Match
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: "Store the GitHub App that was created from a manifest: the hook authenticates with its key and receives its webhooks."
      tags:
        - hooks
      x-roles:
        - admin
        - editor
  /v1/tenants/{tenant}/hooks/{name}/check:
    get:
      operationId: check-hook
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: "send no requests to the tracker: report only what has arrived, and the progress of the import"
          explode: false
          in: query
          name: lately
          schema:
            description: "send no requests to the tracker: report only what has arrived, and the progress of the import"
            type: boolean
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Checked"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Check the hook's connection to its tracker step by step, and suggest fixes.
      tags:
        - hooks
      x-roles:
        - admin
        - editor
        - viewer
  /v1/tenants/{tenant}/hooks/{name}/deliveries:
    get:
      operationId: list-deliveries
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageHookDelivery"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: List the latest webhooks that the hook received, newest first, with the result of each.
      tags:
        - hooks
      x-roles:
        - admin
        - editor
        - viewer
  /v1/tenants/{tenant}/hooks/{name}/secret:
    post:
      operationId: rotate-hook-secret
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the ETag that you read, or several; * accepts any revision
          in: header
          name: If-Match
          schema:
            description: the ETag that you read, or several; * accepts any revision
            maxLength: 64
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/SecretBody"
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Hook"
          description: OK
          headers:
            ETag:
              schema:
                description: the revision, for If-Match
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Start rotating the hook's secret. Both secrets are valid until the rotation ends.
      tags:
        - hooks
      x-roles:
        - admin
        - editor
  /v1/tenants/{tenant}/hooks/{name}/secret/next:
    delete:
      operationId: cancel-hook-rotation
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the ETag that you read, or several; * accepts any revision
          in: header
          name: If-Match
          schema:
            description: the ETag that you read, or several; * accepts any revision
            maxLength: 64
            type: string
      responses:
        "204":
          description: No Content
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Cancel the rotation. Only the old secret is valid.
      tags:
        - hooks
      x-roles:
        - admin
        - editor
  /v1/tenants/{tenant}/hooks/{name}/secret/previous:
    delete:
      operationId: finish-hook-rotation
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the ETag that you read, or several; * accepts any revision
          in: header
          name: If-Match
          schema:
            description: the ETag that you read, or several; * accepts any revision
            maxLength: 64
            type: string
      responses:
        "204":
          description: No Content
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Finish the rotation. Only the new secret is valid.
      tags:
        - hooks
      x-roles:
        - admin
        - editor
  /v1/tenants/{tenant}/inbox:
    get:
      operationId: get-inbox
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: add whole questions, the texts that releases approve, and assignees to the first 300 items
          explode: false
          in: query
          name: texts
          schema:
            description: add whole questions, the texts that releases approve, and assignees to the first 300 items
            type: boolean
        - description: leave out problems, which cost about as much as get-status
          explode: false
          in: query
          name: items_only
          schema:
            description: leave out problems, which cost about as much as get-status
            type: boolean
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Inbox"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: "List what waits for a person: questions, holds, pull requests to review, failures, and other problems."
      tags:
        - inbox
      x-roles:
        - admin
        - editor
        - member
        - viewer
  /v1/tenants/{tenant}/member-problems:
    get:
      operationId: list-member-problems
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageMemberProblem"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: List the problems of the members' triggers and bots, with the ids and summaries of their alerts.
      tags:
        - member-problems
      x-roles:
        - admin
        - editor
        - member
        - viewer
  /v1/tenants/{tenant}/overview:
    get:
      operationId: get-overview
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: also count the last seven days' launches of each bot that reports no runs
          explode: false
          in: query
          name: week
          schema:
            description: also count the last seven days' launches of each bot that reports no runs
            type: boolean
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Overview"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Count the tenant's launches by current state, and by the hour in which they started over the last 24 hours.
      tags:
        - overview
      x-roles:
        - admin
        - editor
        - viewer
  /v1/tenants/{tenant}/pause:
    delete:
      operationId: resume-tenant
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      responses:
        "204":
          description: No Content
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Resume the tenant's launches. Only an admin can end an admin-only pause.
      tags:
        - pauses
      x-roles:
        - admin
        - editor
    put:
      operationId: pause-tenant
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/TenantPauseBody"
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Pause"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Pause the tenant's launches.
      tags:
        - pauses
      x-roles:
        - admin
        - editor
  /v1/tenants/{tenant}/pauses:
    get:
      operationId: list-pauses
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PausesPage"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: "List what is paused: all tenants, this tenant, its bots and its triggers."
      tags:
        - pauses
      x-roles:
        - admin
        - editor
        - member
        - viewer
  /v1/tenants/{tenant}/plan:
    post:
      operationId: dry-run-plan
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the next of the previous response. Send the same body again
          explode: false
          in: query
          name: continue
          schema:
            description: the next of the previous response. Send the same body again
            maxLength: 4000
            type: string
        - description: "with a file: also plan the saved triggers, and say what differs"
          explode: false
          in: query
          name: compare
          schema:
            description: "with a file: also plan the saved triggers, and say what differs"
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/PlanBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Plan"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: "Show what the triggers do to each card if nobody acts, also with a triggers.yaml that is not applied. Changes nothing. A call works for a few seconds: continue with next."
      tags:
        - plan
      x-roles:
        - admin
        - editor
        - member
        - viewer
  /v1/tenants/{tenant}/policies/{name}/pause:
    post:
      operationId: pause-policy
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/NoteBody"
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PolicyPause"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Pause all triggers of the policy. Their launches and actions are held until it is resumed.
      tags:
        - policies
      x-roles:
        - admin
        - editor
  /v1/tenants/{tenant}/policies/{name}/resume:
    post:
      operationId: resume-policy
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/ResumeBody"
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PolicyPause"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Resume the triggers that were paused with the policy, and release or discard their held launches. Other pauses remain.
      tags:
        - policies
      x-roles:
        - admin
        - editor
  /v1/tenants/{tenant}/postgres/import:
    get:
      operationId: get-postgres-import
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the field mark of an earlier response; by default the present one
          explode: false
          in: query
          name: mark
          schema:
            description: the field mark of an earlier response; by default the present one
            format: int64
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PostgresImport"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Get how far the tenant's changes and imports from PostgreSQL are. For admins.
      tags:
        - postgres
      x-roles:
        - admin
    post:
      operationId: start-postgres-import
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PostgresImport"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Make the application's PostgreSQL send all of the tenant's boards and cards. With --application-handler, that creates the tenant. For admins.
      tags:
        - postgres
      x-roles:
        - admin
  /v1/tenants/{tenant}/postgres/prune:
    post:
      operationId: prune-postgres
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the field next of the previous response
          explode: false
          in: query
          name: after
          schema:
            description: the field next of the previous response
            maxLength: 4000
            pattern: ^[A-Za-z0-9_-]*$
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PostgresPruned"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Delete those of a page of keyed cards and declared boards that the application's queries no longer return. For admins.
      tags:
        - postgres
      x-roles:
        - admin
  /v1/tenants/{tenant}/practice:
    post:
      operationId: start-practice
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/NoBody"
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Practice"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Create a practice board with a card, a trigger, and a built-in bot that asks a question. Existing resources are not changed.
      tags:
        - practice
      x-roles:
        - admin
        - editor
  /v1/tenants/{tenant}/progress:
    get:
      operationId: get-progress
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/BulkProgress"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: List the bulk work in progress, such as sweeps. The counts of done and remaining cards stop at 1,000.
      tags:
        - progress
      x-roles:
        - admin
        - editor
        - member
        - viewer
  /v1/tenants/{tenant}/projections:
    get:
      operationId: list-projections
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the field next of the previous page
          explode: false
          in: query
          name: after
          schema:
            description: the field next of the previous page
            maxLength: 200
            pattern: ^[A-Za-z0-9_-]*$
            type: string
        - explode: false
          in: query
          name: limit
          schema:
            default: 50
            format: int64
            maximum: 100
            minimum: 1
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageProjection"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: List the tenant's projections, by name.
      tags:
        - projections
      x-roles:
        - admin
        - editor
        - viewer
    post:
      operationId: create-projection
      parameters:
        - description: "makes the call safe to repeat for 24 hours: calls with the same key create only one object"
          in: header
          name: Idempotency-Key
          schema:
            maxLength: 255
            minLength: 1
            pattern: ^[!-~]+$
            type: string
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/ProjectionRequest"
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Projection"
          description: Created
          headers:
            ETag:
              schema:
                description: the revision, for If-Match
                type: string
            Location:
              schema:
                description: the path of the new object
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Create a projection, which copies the columns of cards from one board to another.
      tags:
        - projections
      x-roles:
        - admin
        - editor
  /v1/tenants/{tenant}/projections/{name}:
    delete:
      operationId: delete-projection
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the ETag that you read, or several; * accepts any revision
          in: header
          name: If-Match
          schema:
            description: the ETag that you read, or several; * accepts any revision
            maxLength: 64
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Deleted"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Delete the projection. Its remaining effects end with the outcome subscription_gone; the cards are kept.
      tags:
        - projections
      x-roles:
        - admin
        - editor
    get:
      operationId: get-projection
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Projection"
          description: OK
          headers:
            ETag:
              schema:
                description: the revision, for If-Match
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Get a projection.
      tags:
        - projections
      x-roles:
        - admin
        - editor
        - viewer
    put:
      operationId: replace-projection
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the ETag that you read, or several; * accepts any revision
          in: header
          name: If-Match
          schema:
            description: the ETag that you read, or several; * accepts any revision
            maxLength: 64
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/ProjectionRequest"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Projection"
          description: OK
          headers:
            ETag:
              schema:
                description: the revision, for If-Match
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Replace the projection's fields.
      tags:
        - projections
      x-roles:
        - admin
        - editor
  /v1/tenants/{tenant}/projections/{name}/disable:
    post:
      operationId: disable-projection
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the ETag that you read, or several; * accepts any revision
          in: header
          name: If-Match
          schema:
            description: the ETag that you read, or several; * accepts any revision
            maxLength: 64
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/NoBody"
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Projection"
          description: OK
          headers:
            ETag:
              schema:
                description: the revision, for If-Match
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Disable the projection. Its queued effects end with the outcome subscription_disabled.
      tags:
        - projections
      x-roles:
        - admin
        - editor
  /v1/tenants/{tenant}/projections/{name}/enable:
    post:
      operationId: enable-projection
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the ETag that you read, or several; * accepts any revision
          in: header
          name: If-Match
          schema:
            description: the ETag that you read, or several; * accepts any revision
            maxLength: 64
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/NoBody"
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Projection"
          description: OK
          headers:
            ETag:
              schema:
                description: the revision, for If-Match
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Enable the projection for events from now on.
      tags:
        - projections
      x-roles:
        - admin
        - editor
  /v1/tenants/{tenant}/stats/bots:
    get:
      operationId: get-bot-stats
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the length of the period, which ends now
          explode: false
          in: query
          name: since
          schema:
            default: 30d
            description: the length of the period, which ends now
            maxLength: 63
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/WorkStats"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Show what each bot did in a period, and what that cost.
      tags:
        - stats
      x-roles:
        - admin
        - editor
        - viewer
  /v1/tenants/{tenant}/stats/day:
    get:
      operationId: get-day
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/TriggersDay"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Count each trigger's changes and launches in the last 24 hours, and its failures. Counts stop at 1,000.
      tags:
        - stats
      x-roles:
        - admin
        - editor
        - viewer
  /v1/tenants/{tenant}/stats/subscriptions:
    get:
      operationId: list-subscription-stats
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the field next of the previous page
          explode: false
          in: query
          name: after
          schema:
            description: the field next of the previous page
            maxLength: 200
            pattern: ^[A-Za-z0-9_-]*$
            type: string
        - explode: false
          in: query
          name: limit
          schema:
            default: 50
            format: int64
            maximum: 100
            minimum: 1
            type: integer
        - description: only this trigger, on a single page
          explode: false
          in: query
          name: name
          schema:
            description: only this trigger, on a single page
            maxLength: 63
            pattern: ^[a-z0-9-]*$
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageSubscriptionStats"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: List how often each trigger fired recently, and how many of its launches need attention. Paginated like the list of triggers.
      tags:
        - stats
      x-roles:
        - admin
        - editor
        - member
        - viewer
  /v1/tenants/{tenant}/status:
    get:
      operationId: get-status
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/HealthReport"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: "List what needs attention in the tenant: what has failed, is waiting or is paused, by cause."
      tags:
        - status
      x-roles:
        - admin
        - editor
        - viewer
  /v1/tenants/{tenant}/subscription-log:
    get:
      operationId: log-subscriptions
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the field next of the previous page
          explode: false
          in: query
          name: after
          schema:
            description: the field next of the previous page
            maxLength: 500
            type: string
        - explode: false
          in: query
          name: limit
          schema:
            default: 50
            format: int64
            maximum: 100
            minimum: 1
            type: integer
        - description: leave out the timers that wait, or have ended without firing
          explode: false
          in: query
          name: no_timers
          schema:
            description: leave out the timers that wait, or have ended without firing
            type: boolean
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageTenantLogEntry"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: List what all triggers did, newest event first. A page can be short or empty.
      tags:
        - subscription-log
      x-roles:
        - admin
        - editor
        - member
        - viewer
  /v1/tenants/{tenant}/subscriptions:
    get:
      operationId: list-subscriptions
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the field next of the previous page
          explode: false
          in: query
          name: after
          schema:
            description: the field next of the previous page
            maxLength: 200
            pattern: ^[A-Za-z0-9_-]*$
            type: string
        - explode: false
          in: query
          name: limit
          schema:
            default: 50
            format: int64
            maximum: 100
            minimum: 1
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageSubscription"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: List the tenant's triggers, by name.
      tags:
        - subscriptions
      x-roles:
        - admin
        - editor
        - member
        - viewer
    post:
      operationId: create-subscription
      parameters:
        - description: "makes the call safe to repeat for 24 hours: calls with the same key create only one object"
          in: header
          name: Idempotency-Key
          schema:
            maxLength: 255
            minLength: 1
            pattern: ^[!-~]+$
            type: string
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/SubscriptionRequest"
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Subscription"
          description: Created
          headers:
            ETag:
              schema:
                description: the revision, for If-Match
                type: string
            Location:
              schema:
                description: the path of the new object
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Create a trigger.
      tags:
        - subscriptions
      x-roles:
        - admin
        - editor
        - member
  /v1/tenants/{tenant}/subscriptions/dry-run:
    post:
      operationId: dry-run-draft
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: "only events of this card: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), or the card's id"
          explode: false
          in: query
          name: card
          schema:
            description: "only events of this card: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), or the card's id"
            maxLength: 255
            type: string
        - description: the number of events, beginning with the newest; with since the number of cards
          explode: false
          in: query
          name: last
          schema:
            default: 50
            description: the number of events, beginning with the newest; with since the number of cards
            format: int64
            maximum: 1000
            minimum: 1
            type: integer
        - description: "only events before this number: the field next of the previous page"
          explode: false
          in: query
          name: before
          schema:
            description: "only events before this number: the field next of the previous page"
            format: int64
            maximum: 999999999999
            minimum: 0
            type: integer
        - description: "check all events within this period, such as 7d, and return one result for each card: the newest event that fires, or else the nearest miss"
          explode: false
          in: query
          name: since
          schema:
            description: "check all events within this period, such as 7d, and return one result for each card: the newest event that fires, or else the nearest miss"
            maxLength: 20
            type: string
        - description: list up to 10,000 matching cards instead of 50, and with since as many results
          explode: false
          in: query
          name: all
          schema:
            description: list up to 10,000 matching cards instead of 50, and with since as many results
            type: boolean
        - description: also evaluate the trigger's expressions for one card
          explode: false
          in: query
          name: sample
          schema:
            description: also evaluate the trigger's expressions for one card
            type: boolean
        - description: "for a draft: also say what deleting the stored trigger of its name does to unfinished launches"
          explode: false
          in: query
          name: if_deleted
          schema:
            description: "for a draft: also say what deleting the stored trigger of its name does to unfinished launches"
            type: boolean
        - description: "for a draft: also say what saving it changes in the plan"
          explode: false
          in: query
          name: compare
          schema:
            description: "for a draft: also say what saving it changes in the plan"
            type: boolean
        - description: "for a draft: only report its errors and warnings. That reads no event, and waits for no other forecast"
          explode: false
          in: query
          name: check_only
          schema:
            description: "for a draft: only report its errors and warnings. That reads no event, and waits for no other forecast"
            type: boolean
        - description: check at most 1,000 events, and cut the forecast's counts and the comparison early. Each says if it was cut
          explode: false
          in: query
          name: quick
          schema:
            description: check at most 1,000 events, and cut the forecast's counts and the comparison early. Each says if it was cut
            type: boolean
        - description: the time zone of the forecast's times, such as Europe/Berlin. The default is UTC
          explode: false
          in: query
          name: zone
          schema:
            description: the time zone of the forecast's times, such as Europe/Berlin. The default is UTC
            maxLength: 64
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/SubscriptionRequest"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/DryRun"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Show which stored events a draft of a trigger would match. Changes nothing.
      tags:
        - subscriptions
      x-roles:
        - admin
        - editor
        - member
        - viewer
  /v1/tenants/{tenant}/subscriptions/{name}:
    delete:
      operationId: delete-subscription
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the ETag that you read, or several; * accepts any revision
          in: header
          name: If-Match
          schema:
            description: the ETag that you read, or several; * accepts any revision
            maxLength: 64
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Deleted"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Delete the trigger. Its queued launches end with the outcome subscription_gone. A members' trigger's failed launches and events are discarded.
      tags:
        - subscriptions
      x-roles:
        - admin
        - editor
        - member
    get:
      operationId: get-subscription
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Subscription"
          description: OK
          headers:
            ETag:
              schema:
                description: the revision, for If-Match
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Get a trigger.
      tags:
        - subscriptions
      x-roles:
        - admin
        - editor
        - member
        - viewer
    put:
      operationId: replace-subscription
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the ETag that you read, or several; * accepts any revision
          in: header
          name: If-Match
          schema:
            description: the ETag that you read, or several; * accepts any revision
            maxLength: 64
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/SubscriptionRequest"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Subscription"
          description: OK
          headers:
            ETag:
              schema:
                description: the revision, for If-Match
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Replace the trigger's fields. A pause remains; the error in the field failing is cleared.
      tags:
        - subscriptions
      x-roles:
        - admin
        - editor
        - member
  /v1/tenants/{tenant}/subscriptions/{name}/cards:
    get:
      operationId: get-subscription-cards
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: list up to 10,000 cards
          explode: false
          in: query
          name: all
          schema:
            description: list up to 10,000 cards
            type: boolean
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Matching"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Count the cards that a run for all cards would fire the trigger for, and list the first 50.
      tags:
        - subscriptions
      x-roles:
        - admin
        - editor
        - member
        - viewer
  /v1/tenants/{tenant}/subscriptions/{name}/disable:
    post:
      operationId: disable-subscription
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the ETag that you read, or several; * accepts any revision
          in: header
          name: If-Match
          schema:
            description: the ETag that you read, or several; * accepts any revision
            maxLength: 64
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/NoBody"
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Subscription"
          description: OK
          headers:
            ETag:
              schema:
                description: the revision, for If-Match
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Disable the trigger. Its queued effects end with the outcome subscription_disabled.
      tags:
        - subscriptions
      x-roles:
        - admin
        - editor
        - member
  /v1/tenants/{tenant}/subscriptions/{name}/dry-run:
    post:
      operationId: dry-run-subscription
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: "only events of this card: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), or the card's id"
          explode: false
          in: query
          name: card
          schema:
            description: "only events of this card: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), or the card's id"
            maxLength: 255
            type: string
        - description: the number of events, beginning with the newest; with since the number of cards
          explode: false
          in: query
          name: last
          schema:
            default: 50
            description: the number of events, beginning with the newest; with since the number of cards
            format: int64
            maximum: 1000
            minimum: 1
            type: integer
        - description: "only events before this number: the field next of the previous page"
          explode: false
          in: query
          name: before
          schema:
            description: "only events before this number: the field next of the previous page"
            format: int64
            maximum: 999999999999
            minimum: 0
            type: integer
        - description: "check all events within this period, such as 7d, and return one result for each card: the newest event that fires, or else the nearest miss"
          explode: false
          in: query
          name: since
          schema:
            description: "check all events within this period, such as 7d, and return one result for each card: the newest event that fires, or else the nearest miss"
            maxLength: 20
            type: string
        - description: list up to 10,000 matching cards instead of 50, and with since as many results
          explode: false
          in: query
          name: all
          schema:
            description: list up to 10,000 matching cards instead of 50, and with since as many results
            type: boolean
        - description: also evaluate the trigger's expressions for one card
          explode: false
          in: query
          name: sample
          schema:
            description: also evaluate the trigger's expressions for one card
            type: boolean
        - description: "for a draft: also say what deleting the stored trigger of its name does to unfinished launches"
          explode: false
          in: query
          name: if_deleted
          schema:
            description: "for a draft: also say what deleting the stored trigger of its name does to unfinished launches"
            type: boolean
        - description: "for a draft: also say what saving it changes in the plan"
          explode: false
          in: query
          name: compare
          schema:
            description: "for a draft: also say what saving it changes in the plan"
            type: boolean
        - description: "for a draft: only report its errors and warnings. That reads no event, and waits for no other forecast"
          explode: false
          in: query
          name: check_only
          schema:
            description: "for a draft: only report its errors and warnings. That reads no event, and waits for no other forecast"
            type: boolean
        - description: check at most 1,000 events, and cut the forecast's counts and the comparison early. Each says if it was cut
          explode: false
          in: query
          name: quick
          schema:
            description: check at most 1,000 events, and cut the forecast's counts and the comparison early. Each says if it was cut
            type: boolean
        - description: the time zone of the forecast's times, such as Europe/Berlin. The default is UTC
          explode: false
          in: query
          name: zone
          schema:
            description: the time zone of the forecast's times, such as Europe/Berlin. The default is UTC
            maxLength: 64
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/NoBody"
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/DryRun"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Show which stored events the trigger matches as it is now. Changes nothing.
      tags:
        - subscriptions
      x-roles:
        - admin
        - editor
        - member
        - viewer
  /v1/tenants/{tenant}/subscriptions/{name}/enable:
    post:
      operationId: enable-subscription
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the ETag that you read, or several; * accepts any revision
          in: header
          name: If-Match
          schema:
            description: the ETag that you read, or several; * accepts any revision
            maxLength: 64
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/NoBody"
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Subscription"
          description: OK
          headers:
            ETag:
              schema:
                description: the revision, for If-Match
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Enable the trigger for events from now on.
      tags:
        - subscriptions
      x-roles:
        - admin
        - editor
        - member
  /v1/tenants/{tenant}/subscriptions/{name}/impact:
    get:
      operationId: get-subscription-impact
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/SubscriptionImpact"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Say how many timers and unfinished launches end if the trigger is disabled or deleted.
      tags:
        - subscriptions
      x-roles:
        - admin
        - editor
        - member
        - viewer
  /v1/tenants/{tenant}/subscriptions/{name}/log:
    get:
      operationId: log-subscription
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the field next of the previous page
          explode: false
          in: query
          name: after
          schema:
            description: the field next of the previous page
            maxLength: 200
            type: string
        - explode: false
          in: query
          name: limit
          schema:
            default: 50
            format: int64
            maximum: 100
            minimum: 1
            type: integer
        - description: one page of the launches and actions that changed last, without those that never began, such as waiting timers
          explode: false
          in: query
          name: recent
          schema:
            description: one page of the launches and actions that changed last, without those that never began, such as waiting timers
            type: boolean
        - description: leave out the timers that wait, or have ended without firing. A page can then be short or empty
          explode: false
          in: query
          name: no_timers
          schema:
            description: leave out the timers that wait, or have ended without firing. A page can then be short or empty
            type: boolean
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageLogEntry"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: List what the trigger did for each event, newest first.
      tags:
        - subscriptions
      x-roles:
        - admin
        - editor
        - member
        - viewer
  /v1/tenants/{tenant}/subscriptions/{name}/pause:
    post:
      operationId: pause-subscription
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/NoteBody"
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/SubscriptionPause"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Pause the trigger. Its launches are held until it is resumed.
      tags:
        - subscriptions
      x-roles:
        - admin
        - editor
        - member
  /v1/tenants/{tenant}/subscriptions/{name}/progress:
    get:
      operationId: get-subscription-progress
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Progress"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Get how far the trigger's bulk work is, such as a sweep, and how long the rest will take.
      tags:
        - subscriptions
      x-roles:
        - admin
        - editor
        - member
        - viewer
  /v1/tenants/{tenant}/subscriptions/{name}/resume:
    post:
      operationId: resume-subscription
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/ResumeBody"
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/SubscriptionPause"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Resume the trigger, and release or discard its held launches.
      tags:
        - subscriptions
      x-roles:
        - admin
        - editor
        - member
  /v1/tenants/{tenant}/subscriptions/{name}/run:
    post:
      operationId: run-subscription
      parameters:
        - description: "makes the call safe to repeat for 24 hours: calls with the same key create only one object"
          in: header
          name: Idempotency-Key
          schema:
            maxLength: 255
            minLength: 1
            pattern: ^[!-~]+$
            type: string
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/RunBody"
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RunStarted"
          description: Created
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Launch the trigger's bot now, regardless of its conditions, even if it is paused or disabled. Or apply the trigger to all matching cards.
      tags:
        - subscriptions
      x-roles:
        - admin
        - editor
        - member
  /v1/tenants/{tenant}/subscriptions/{name}/undo:
    post:
      operationId: undo-subscription
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the next of the previous response. The period stays that of the first call, and the other fields must be the same
          explode: false
          in: query
          name: continue
          schema:
            description: the next of the previous response. The period stays that of the first call, and the other fields must be the same
            maxLength: 1000
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/UndoBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Summary"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: "Pause the trigger, and revert what its do has changed. The trigger may be deleted. A call works for a few seconds: continue with next."
      tags:
        - subscriptions
      x-roles:
        - admin
        - editor
        - member
  /v1/tenants/{tenant}/subscriptions/{name}/undo/dry-run:
    post:
      operationId: dry-run-undo
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the next of the previous response. The period stays that of the first call, and the other fields must be the same
          explode: false
          in: query
          name: continue
          schema:
            description: the next of the previous response. The period stays that of the first call, and the other fields must be the same
            maxLength: 1000
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/UndoBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Summary"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Show what an undo of the trigger would do. Changes nothing.
      tags:
        - subscriptions
      x-roles:
        - admin
        - editor
        - member
        - viewer
  /v1/tenants/{tenant}/subscriptions/{name}/versions:
    get:
      operationId: list-subscription-versions
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - in: path
          name: name
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
        - description: the field next of the previous page
          explode: false
          in: query
          name: after
          schema:
            description: the field next of the previous page
            maxLength: 400
            pattern: ^[A-Za-z0-9_-]*$
            type: string
        - explode: false
          in: query
          name: limit
          schema:
            default: 50
            format: int64
            maximum: 100
            minimum: 1
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageSubscriptionVersion"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: List the trigger's earlier versions that the audit log has, newest first. Even an empty page may have a next one. For those who may edit the trigger.
      tags:
        - subscriptions
      x-roles:
        - admin
        - editor
        - member
  /v1/tenants/{tenant}/usage:
    get:
      operationId: get-usage
      parameters:
        - in: path
          name: tenant
          required: true
          schema:
            maxLength: 64
            pattern: ^[A-Za-z0-9_-]+$
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/TenantUsage"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Count the runs of members' triggers by month, for billing and for runs_per_month.
      tags:
        - usage
      x-roles:
        - admin
        - editor
        - member
        - viewer
  /v1/tokens:
    get:
      operationId: list-tokens
      parameters:
        - description: the field next of the previous page
          explode: false
          in: query
          name: after
          schema:
            description: the field next of the previous page
            maxLength: 400
            pattern: ^[A-Za-z0-9_-]*$
            type: string
        - explode: false
          in: query
          name: limit
          schema:
            default: 50
            format: int64
            maximum: 100
            minimum: 1
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageToken"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: List the tokens, without their secret values. For admins.
      tags:
        - tokens
      x-roles:
        - admin
    post:
      operationId: create-token
      parameters:
        - description: "makes the call safe to repeat for 24 hours: calls with the same key create only one object"
          in: header
          name: Idempotency-Key
          schema:
            maxLength: 255
            minLength: 1
            pattern: ^[!-~]+$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/NewTokenBody"
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/MadeToken"
          description: Created
          headers:
            ETag:
              schema:
                description: the revision, for If-Match
                type: string
            Location:
              schema:
                description: the path of the new object
                type: string
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Create a token or an invitation. Only this response shows it. For admins, and for editors with their tenant's members.
      tags:
        - tokens
      x-roles:
        - admin
        - editor
  /v1/tokens/{token}:
    get:
      operationId: get-token
      parameters:
        - description: the token's id
          in: path
          name: token
          required: true
          schema:
            description: the token's id
            maxLength: 64
            pattern: ^[A-Za-z0-9-]+$
            patternDescription: the token's id, not its secret value
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Token"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Get a token, without its secret value. For admins, and for editors with their tenant's members.
      tags:
        - tokens
      x-roles:
        - admin
        - editor
  /v1/tokens/{token}/revoke:
    post:
      operationId: revoke-token
      parameters:
        - description: the token's id
          in: path
          name: token
          required: true
          schema:
            description: the token's id
            maxLength: 64
            pattern: ^[A-Za-z0-9-]+$
            patternDescription: the token's id, not its secret value
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Token"
          description: OK
        default:
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes.
      summary: Revoke a token or an invitation. Every replica rejects it from now on. For admins, and for editors with their tenant's members.
      tags:
        - tokens
      x-roles:
        - admin
        - editor
security:
  - token: []
tags:
  - name: apply
  - name: assignees
  - name: audit
  - name: backup
  - name: board-changes
  - name: boards
  - name: bot-health
  - name: bots
  - name: bulk
  - name: card-changes
  - name: cards
  - name: connect
  - name: display-names
  - name: effects
  - name: events
  - name: example
  - name: export
  - name: features
  - name: github
  - name: hooks
  - name: inbox
  - name: invitation
  - name: me
  - name: member-problems
  - name: overview
  - name: pauses
  - name: people
  - name: plan
  - name: policies
  - name: postgres
  - name: practice
  - name: progress
  - name: projections
  - name: replicas
  - name: stats
  - name: status
  - name: subscription-log
  - name: subscriptions
  - name: tenants
  - name: tokens
  - name: usage
  - name: bot-protocol
webhooks:
  launch:
    post:
      description: Verify it with a Standard Webhooks library, and deduplicate by webhook-id. docs/reference/bot-protocol.md describes the fields.
      operationId: launch
      parameters:
        - in: header
          name: webhook-id
          required: true
          schema:
            type: string
        - in: header
          name: webhook-timestamp
          required: true
          schema:
            type: string
        - in: header
          name: webhook-signature
          required: true
          schema:
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/LaunchBody"
        required: true
      responses:
        2XX:
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Report"
          description: The bot accepts the launch. The body is optional.
      security:
        - {}
      summary: The request that launches an HTTP bot, unless the bot has its own method or body.
      tags:
        - bot-protocol
