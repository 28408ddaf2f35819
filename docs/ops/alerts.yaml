# Alert rules for Prometheus: add this file to rule_files. docs/reference/metrics.md describes the metrics.
# Fleet metrics are the same on every replica, so the rules use max. triggerd_fleet_problems counts what
# `triggerd status` lists: critical problems page, warnings open a ticket, and the rest raises no alert.
# The rules for failed launches, unconfirmed launches and storms also read plain counts, which need no health check.
# Members fix their own triggers and bots, so the rules subtract their shares. `max(total - share) or max(total)`
# falls back to the total while no replica reports shares, as before an upgrade.
groups:
  - name: triggerd
    rules:
      - alert: TriggerdDown
        expr: absent(triggerd_worker_slots)
        for: 2m
        labels:
          severity: page
        annotations:
          summary: No replica is running, or none is being scraped.
          action: >-
            Nothing is launched, and webhooks are lost until GitHub is polled again. Start a replica; if it exits, its log says why.
            If one is running, check the scrape configuration.

      - alert: TriggerdSecretsUnreadable
        expr: max(triggerd_fleet_problems{kind="secret_sealed"}) > 0
        for: 1m
        labels:
          severity: page
        annotations:
          summary: Secrets of bots or connections can't be decrypted, so their launches wait and their webhooks are rejected.
          action: >-
            `triggerd status` names the tenants and the cause. Give every replica the seal key that the secrets were stored with. If
            the key is lost, see docs/ops/security.md.

      - alert: TriggerdReconcile
        expr: >-
          (max(triggerd_fleet_effects{state="reconcile"} - triggerd_fleet_member_effects) or max(triggerd_fleet_effects{state="reconcile"})) > 0
          or (max(triggerd_fleet_problems{kind="reconcile"} - triggerd_fleet_member_problems) or max(triggerd_fleet_problems{kind="reconcile"})) > 0
        labels:
          severity: page
        annotations:
          summary: '{{ $value }} launches are unconfirmed: it is unknown whether their bots received them.'
          action: >-
            They are not retried. `triggerd launches ls --tenant ID --state reconcile` lists them. Check whether each bot
            received its launch (`triggerd launches show` prints its key), then run `triggerd launches resolve --confirmed`, or
            `--send-again` if it did not. docs/troubleshooting.md has the steps.

      - alert: TriggerdReadyRowsWait
        expr: >-
          (max(triggerd_fleet_problems{kind="waiting", severity="critical"} - triggerd_fleet_member_problems)
          or max(triggerd_fleet_problems{kind="waiting", severity="critical"})) > 0
        for: 2m
        labels:
          severity: page
        annotations:
          summary: Launches or other rows have been due for more than a minute, and no pause, limit or failing bot explains it.
          action: >-
            `triggerd status` lists them. If triggerd_worker_slots{state="free"} is near zero on all replicas, bots are slow or
            there are too few slots: raise --slots or add replicas. If claims are slow (TriggerdClaimsSlow), check the database.

      - alert: TriggerdWorkersStand
        expr: >-
          (max(triggerd_fleet_effects{state="ready"}) > 0 or max(triggerd_worker_slots{state="free"}) > 0)
          and on() sum(increase(triggerd_worker_rounds_total[5m])) == 0
          and on() sum(increase(triggerd_settles_total[5m])) == 0
        for: 1m
        labels:
          severity: page
        annotations:
          summary: Launches or other rows are ready, or slots are free, and no worker has polled or finished any work for five minutes.
          action: >-
            If triggerd_worker_slots{state="free"} is zero everywhere, all slots wait for bots that don't respond: see
            --attempt-deadline. Otherwise the database does not respond (/readyz is 503 and the log says why; if it can't be reached
            at all, triggerd_store_command_failures_total stops increasing) or the replicas hang: take a goroutine dump of one,
            and restart it. A restart loses nothing.

      - alert: TriggerdTailStands
        expr: max(triggerd_fleet_problems{kind="log_not_read"}) > 0
        for: 2m
        labels:
          severity: page
        annotations:
          summary: A tenant's events have been waiting to be matched for more than a minute.
          action: >-
            `triggerd status` shows which tenants are behind; the log says why ("batch aborted, cursor untouched"). The database may
            reject writes, an event may be failing (it becomes poison after ten minutes), or a feature may be unknown to all
            replicas of an older version: finish the upgrade. See docs/troubleshooting.md.

      - alert: TriggerdEventsNotLogged
        expr: max(triggerd_fleet_problems{kind="events_not_logged"}) > 0
        for: 2m
        labels:
          severity: page
        annotations:
          summary: Card changes are stored, but their events have not reached the log for more than a minute.
          action: >-
            They start nothing until they do, and nothing is lost. The log says why ("sweeper: a round failed"): usually the
            database rejects writes. `triggerd fsck` lists the cards.

      - alert: TriggerdTimersLate
        expr: max(triggerd_fleet_problems{kind="overdue"}) > 0
        for: 5m
        labels:
          severity: page
        annotations:
          summary: Timers, schedules or the events of runs are more than a minute late.
          action: >-
            `triggerd status` shows which tenants are behind. If their counts fall, a backlog is draining. Otherwise search the log
            for "announcer:" and "scheduler:". See docs/troubleshooting.md.

      - alert: TriggerdPostgresNotRead
        expr: max by (kind) (triggerd_fleet_problems{kind=~"postgres_unavailable|postgres_unset|postgres_late"}) > 0
        for: 2m
        labels:
          severity: page
        annotations:
          summary: 'The changes in the application''s PostgreSQL are not read, or are late: {{ $labels.kind }}.'
          action: >-
            No change is lost, but no trigger reacts, and the timers of the affected cards wait. `triggerd status` names the cause and
            the next step. See docs/reference/postgres-operations.md.

      - alert: TriggerdWebhooksFail
        expr: sum(rate(triggerd_webhooks_total{code=~"5.."}[5m])) / sum(rate(triggerd_webhooks_total{code=~"2..|5.."}[5m])) > 0.25
        for: 5m
        labels:
          severity: page
        annotations:
          summary: More than a quarter of the webhook deliveries can't be stored.
          action: >-
            The log says why ("hook:"): the database does not respond, or a replica lacks the seal key. GitHub does not redeliver by
            itself. A connection with a token catches up by polling; otherwise redeliver from the webhook's settings on GitHub.

      - alert: TriggerdHTTPErrors
        expr: >-
          sum(rate(triggerd_http_responses_total{handler=~"api|report|web", code=~"5.."}[5m]))
          / sum(rate(triggerd_http_responses_total{handler=~"api|report|web"}[5m])) > 0.25
        for: 5m
        labels:
          severity: page
        annotations:
          summary: More than a quarter of the requests to the API and the web UI fail.
          action: >-
            Check /readyz and the log of each replica. Usually the database does not respond, or rejects triggerd's user. Clients
            may retry a 503 with the same idempotency key.

      - alert: TriggerdDeadLettersGrow
        expr: >-
          (max(triggerd_fleet_effects{state="failed"} - triggerd_fleet_member_effects) or max(triggerd_fleet_effects{state="failed"})) > 0
          or (max(triggerd_fleet_problems{kind="failed"} - triggerd_fleet_member_problems) or max(triggerd_fleet_problems{kind="failed"})) > 0
        for: 1m
        labels:
          severity: ticket
        annotations:
          summary: Launches or other rows have failed permanently, and no later run has made that good.
          action: >-
            `triggerd launches ls --all-tenants --state failed` lists them, and
            `triggerd status` groups them by cause. Fix the cause, then run `triggerd launches retry`, or `triggerd launches
            discard`. A retry keeps the idempotency key, unless the bot's run failed or was lost. See docs/troubleshooting.md.

      # A failing bot alternates between these kinds as its circuit breaker opens and closes.
      - alert: TriggerdBotFailing
        expr: >-
          (max(triggerd_fleet_problems{kind=~"always_busy|retrying|waiting|paused", severity="warning"} - triggerd_fleet_member_problems)
          or max(triggerd_fleet_problems{kind=~"always_busy|retrying|waiting|paused", severity="warning"})) > 0
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: A bot or GitHub keeps failing, and the requests to it are being retried.
          action: >-
            `triggerd status` names it, with the latest error. Fix or pause it. Its launches wait, and fail when retry_for has
            passed. A launch that is always rejected as busy never fails: discard it, or fix the receiver.

      - alert: TriggerdStormGuard
        expr: >-
          (max(triggerd_fleet_paused_subscriptions{by="storm_guard"} - triggerd_fleet_member_paused_subscriptions)
          or max(triggerd_fleet_paused_subscriptions{by="storm_guard"})) > 0
          or (max(triggerd_fleet_problems{kind="subscription_paused", severity="warning"} - triggerd_fleet_member_problems)
          or max(triggerd_fleet_problems{kind="subscription_paused", severity="warning"})) > 0
        labels:
          severity: ticket
        annotations:
          summary: The storm guard has paused a trigger, and its launches are held.
          action: >-
            `triggerd status` names the trigger. Find what fired it so often, discard the launches that are not wanted, and run
            `triggerd triggers resume`. See docs/reference/launch-control.md.

      - alert: TriggerdCardLimit
        expr: >-
          (max(triggerd_fleet_problems{kind="held", severity="warning"} - triggerd_fleet_member_problems)
          or max(triggerd_fleet_problems{kind="held", severity="warning"})) > 0
        labels:
          severity: ticket
        annotations:
          summary: A trigger has reached max_per_card for a card, and further launches are held.
          action: >-
            `triggerd status` names the trigger. Look for a loop on that card, and release or discard the launches.
            See docs/reference/launch-control.md.

      - alert: TriggerdConfigurationBroken
        expr: >-
          max by (kind) (triggerd_fleet_problems{
            kind=~"hook_failing|webhook_refused|payload_omitted|outbox_index_missing|outbox_rejected|board_changes_stuck|card_changes_stuck|postgres_broken|postgres_not_imported|postgres_tenant_unknown|postgres_stuck|postgres_left_out|reference_broken|label_vanished|repository_unfollowed|token_read_only|subscription_failing|run_limit|blocker_cycle|unwarned|budget_uncounted|red_base"}) > 0
          unless max by (kind) (triggerd_fleet_problems - triggerd_fleet_member_problems) == 0
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: 'A connection, trigger, bot or card needs to be fixed: {{ $labels.kind }}.'
          action: >-
            `triggerd status` names it, and prints the command that shows or fixes the problem. See docs/troubleshooting.md.

      - alert: TriggerdClaimsSlow
        expr: histogram_quantile(0.95, sum by (le) (rate(triggerd_claim_seconds_bucket[5m]))) > 0.25
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: The 95th percentile of claim latency is above 250 ms.
          action: >-
            Compare histogram_quantile over triggerd_store_command_seconds_bucket by command: if all are slow the database is
            short of CPU, memory or disk. If only find and update are, check that the indexes exist (`triggerd schema
            check`) and how large the backlog is (triggerd_fleet_effects).

      - alert: TriggerdFleetNumbersOld
        expr: >-
          min(triggerd_fleet_age_seconds) > 120 or min(triggerd_fleet_problems_age_seconds) > 120
          or (absent(triggerd_fleet_problems) and on() count(triggerd_worker_slots) > 0)
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: The fleet statistics are missing or more than two minutes old, so alerts based on them are unreliable.
          action: >-
            The log says why ("fleet: a round failed"): the database is slow, or an index is missing (`triggerd schema check`).
            If only triggerd_fleet_problems_age_seconds is high, the health check is slow, and failures and storms still raise their alerts.
