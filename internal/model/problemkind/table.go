package problemkind

var (
	critical = []string{"critical"}
	warning  = []string{"warning"}
	info     = []string{"info"}
	// A pause is a warning if triggerd has made it, and a hold if max_per_card has.
	infoOrWarning = []string{"info", "warning"}
)

const gone = "{rule} refers to something that no longer exists"

// Table has every kind, the worst first. A kind without a title gets it from ops.Trouble.titleVariant.
var Table = []Kind{
	{Code: "no_majority", Severities: critical, Section: "docs/troubleshooting.md#the-database-has-no-majority"},
	{
		Code: "shard_down", Severities: critical, Section: "docs/reference/sharding.md#when-a-shard-is-down",
		Title: "a shard of the database doesn't respond, so the tenants on that shard wait",
	},
	{
		Code: "no_replica", Severities: critical, Section: "docs/ops/deploy.md#health-checks-probes-and-graceful-shutdown", NoAlert: true,
		Title: "no server is running, so nothing is launched", Commands: []string{"serve"},
	},
	{
		Code: "secret_sealed", Severities: critical, Section: "docs/ops/security.md#the-seal-key-encrypt-secrets-at-rest",
		Title: "{count} of bots and connections can't be decrypted", Counts: "secret",
	},
	{
		Code: "log_not_read", Severities: critical, Section: "docs/troubleshooting.md#events-are-not-matched", NoAlert: true, Polled: true,
		Title: "{count} not processed", Counts: "event", Commands: []string{"tenants show {tenant}"},
	},
	{
		Code: "events_not_logged", Severities: critical, Section: "docs/troubleshooting.md#events-are-not-matched", NoAlert: true,
		Title: "{count} not in the log yet", Counts: "event", Commands: []string{"fsck"},
	},
	{
		Code: "overdue", Severities: critical, Section: "docs/troubleshooting.md#timers-or-schedules-are-late",
		Title: "{count} of timers, schedules or runs overdue", Counts: "check",
	},
	{
		Code: "postgres_unavailable", Severities: critical, Section: "docs/reference/postgres-operations.md#problems",
		Title: "the application's PostgreSQL can't be read, so its timers wait",
	},
	{
		Code: "postgres_unset", Severities: critical, Section: "docs/reference/postgres-operations.md#problems",
		Title: "{count} without the URL of the application's PostgreSQL, so timers wait", Counts: "replica",
	},
	{
		Code: "postgres_late", Severities: critical, Section: "docs/reference/postgres-operations.md#problems",
		Title: "changes have waited in the application's PostgreSQL for over a minute",
	},
	{
		Code: "failed", Severities: warning, Section: "docs/troubleshooting.md#retry-a-failed-launch",
		Title: "{launches} failed", Commands: []string{"launches show {launch}"},
	},
	{
		Code: "reconcile", Severities: critical, Section: "docs/troubleshooting.md#unconfirmed-launches",
		Title: "{launches} unconfirmed: the bot may have started", Commands: []string{"launches show {launch}"},
	},
	{
		Code: "needs_input", Severities: info, Section: "docs/bots.md#questions-and-answers",
		Title: "{count} of {bot} waiting for input", Counts: "run", Commands: []string{"runs show {launch}", "runs answer {launch} 'TEXT'"},
	},
	{
		Code: "hook_failing", Severities: warning, Section: "docs/trackers.md#when-the-tracker-fails", Polled: true,
		Title: "the connection {connection} can't sync with its tracker", Commands: []string{"connections check {connection}"},
	},
	{
		Code: "webhook_refused", Severities: warning, Section: "docs/events.md#rejected-requests", Polled: true,
		Title: "the connection {connection} rejected the latest webhook", Commands: []string{"connections check {connection}"},
	},
	{
		Code: "payload_omitted", Severities: warning, Section: "docs/reference/connections.md#omitted-payloads", Polled: true,
		Title: "the connection {connection} left out the payload of a webhook", Commands: []string{"connections deliveries {connection}"},
	},
	{
		Code: "outbox_index_missing", Severities: warning, Section: "docs/event-outbox.md#dropped-indexes", AlertPerCause: true, Polled: true,
		Title: "an outbox can't be read",
	},
	{
		Code: "outbox_rejected", Severities: warning, Section: "docs/event-outbox.md#rejected-documents", AlertPerCause: true,
		Title: "{count} in event_outbox rejected, such as _id {document}", Counts: "document",
	},
	{Code: "board_changes_stuck", Severities: warning, Section: "docs/reference/board-changes.md#rejected-snapshots", AlertPerCause: true},
	{Code: "card_changes_stuck", Severities: warning, Section: "docs/reference/card-changes.md#stuck-changes", AlertPerCause: true},
	{
		Code: "postgres_broken", Severities: warning, Section: "docs/reference/postgres-operations.md#problems", AlertPerCause: true,
		Title: "a query or a watch in the application's PostgreSQL is broken",
	},
	{
		Code: "postgres_not_imported", Severities: warning, Section: "docs/reference/postgres-operations.md#problems",
		Title: "the application's PostgreSQL no longer copies {count}, whose timers wait", Counts: "tenant",
	},
	{
		Code: "postgres_tenant_unknown", Severities: warning, Section: "docs/reference/postgres-operations.md#problems",
		Title: "triggerd lacks {count} whose changes wait in the application's PostgreSQL", Counts: "tenant",
	},
	{Code: "postgres_stuck", Severities: warning, Section: "docs/reference/postgres-operations.md#stuck-cards-and-boards", AlertPerCause: true},
	{
		Code: "postgres_left_out", Severities: warning, Section: "docs/reference/postgres-operations.md#values-that-are-left-out",
		Title: "{count} from the application's PostgreSQL arrived without an invalid value", Counts: "record",
	},
	{
		Code: "reference_broken", Severities: warning, Section: "docs/reference/problems.md#kinds-of-problems",
		Title: "{owner} refers to something deleted", Member: gone,
	},
	{
		Code: "label_vanished", Severities: warning, Section: "docs/trackers.md#renamed-labels-and-deleted-issues", Polled: true,
		Title: "{owner} names a label that has vanished", Member: gone, Commands: []string{"triggers show {trigger}"},
	},
	{
		Code: "repository_unfollowed", Severities: warning, Section: "docs/trackers.md#a-rule-for-a-repository-that-is-not-connected", Polled: true,
		Title: "{owner} names only repositories that are not connected", Member: gone, Commands: []string{"triggers show {trigger}"},
	},
	{
		Code: "token_read_only", Severities: warning, Section: "docs/trackers.md#a-token-that-cant-write", Polled: true,
		Title: "the connection {connection} can't write to its tracker", Commands: []string{"connections check {connection}"},
	},
	{
		Code: "subscription_failing", Severities: warning, Section: "docs/reference/expressions.md#evaluation-errors",
		Title: "trigger {trigger} can't be evaluated", Member: "the condition of {rule} can't be evaluated", Commands: []string{"triggers show {trigger}"},
	},
	{
		Code: "subscription_paused", Severities: infoOrWarning, Section: "docs/reference/launch-control.md#storm-guard",
		Title: "trigger {trigger} is paused", Member: "{rule} was paused automatically, and does nothing until you resume it",
	},
	{
		Code: "run_limit", Severities: warning, Section: "docs/customers.md#usage",
		Title: "members' triggers don't fire", Member: "your triggers do nothing, because {cause}", Commands: []string{"tenants usage {tenant}"},
	},
	{
		Code: "blocker_cycle", Severities: warning, Section: "docs/reference/launch-control.md#wait-for-blockers",
		Title: "blockers form a cycle, so launches wait forever", Commands: []string{"launches ls --state waiting", "cards edit CARD --blocked-by ''"},
	},
	{
		Code: "unwarned", Severities: warning, Section: "docs/reference/closing.md#the-warning",
		Title: "{count} not closed, because the warning never reached the tracker", Counts: "issue",
		Commands: []string{"launches ls --state waiting --reason unwarned", "launches ls --state failed"},
	},
	{
		Code: "budget_uncounted", Severities: warning, Section: "docs/agents.md#limit-spending-with-a-daily-budget",
		Title: "the daily budget of {bot} has no effect", Commands: []string{"stats", "bots edit {bot} --daily-tokens N"},
	},
	{
		Code: "red_base", Severities: warning, Section: "docs/pull-requests.md#when-the-base-branch-fails-the-tests",
		Title: "{count} waiting for the base branch of {repository}", Counts: "launch", Commands: []string{"launches show {launch}"},
	},
	{
		Code: "stranded", Severities: info, Section: "docs/reference/runners.md#stranded-work",
		Title: "work is stranded on {instance} in {dir}",
	},
	{
		Code: "unconnected", Severities: info, Section: "docs/trackers.md#cards-without-a-connection",
		Title: "timers and sweeps wait for {count} without a connection", Counts: "card",
		Commands: []string{"launches ls --state waiting --reason unconnected", "connections ls"},
	},
	{
		Code: "answered", Severities: info, Section: "docs/reference/closing.md#answers-to-a-warning",
		Title: "{count} not closed, because somebody has answered the warning", Counts: "issue",
		Commands: []string{"launches ls --state waiting --reason answered", "launches ls --state held"},
	},
	{
		Code: "held", Severities: infoOrWarning, Section: "docs/troubleshooting.md#release-a-held-or-stuck-launch",
		Title: "{count} of trigger {trigger} held: {hold}", Counts: "launch",
		Member:   "{rule} has reached its daily limit for a card, and further runs for that card wait for you",
		Commands: []string{"launches show {launch}", "launches release --all --state held {selector}"},
	},
	{
		Code: "always_busy", Severities: warning, Section: "docs/reference/http-requests.md#busy-bots-429-too-many-requests",
		Title: "{launches} rejected for over an hour, such as {launch}", Commands: []string{"launches show {launch}", "launches discard {launch}"},
	},
	{
		Code: "retrying", Severities: warning, Section: "docs/http-bots.md#responses-and-retries",
		Title: "{launches} failing, and will be retried", Commands: []string{"launches show {launch}"},
	},
	{
		Code: "waiting", Severities: []string{"critical", "warning", "info"}, Section: "docs/troubleshooting.md#why-didnt-my-trigger-fire-or-my-bot-start",
		Title: "{launches} waiting", Commands: []string{"launches show {launch}"},
	},
	{
		Code: "paused", Severities: infoOrWarning, Section: "docs/troubleshooting.md#emergency-stop-pause-all-launches",
		Title: "launches of {bot} are paused", Commands: []string{"resume --tenant {tenant} --bot {bot}"},
	},
}
