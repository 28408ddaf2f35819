// Package boardmongo is the store on MongoDB 6.0 or newer.
//
// A program that embeds the engine needs only these names:
//   - [Connect] opens a [Store] for engine.New. [Params] has a connection string, or the program's own client.
//   - [Store.SchemaApply] creates the indexes. Call it at each start, and [Store.Close] at the end.
//   - [InsertBoardChange], [InsertCardChange] and [InsertEvent] send a board's change, a card's change or a custom
//     event in the program's own transaction. Pass them [Store.Database].
//
// The store needs neither transactions nor change streams. Reads and writes use majority concern, and every
// command has a timeout. If the answer to a write is lost, a read finds out whether it was applied.
//
// This package is meant for import; see docs/embedding.md.
//
// # Collections
//
// schema.go defines the indexes. The embedded store uses the same names and fields. Each _id is in parentheses.
//
//   - boards, bots, hooks, projections, trigger_subscriptions (tenant/name): Configuration.
//   - cards (tenant/card): The card, its comments and dropped_comments, links, the events that its pulls have had,
//     attachments, blockers and approvals, its pending events, recent moves, former_boards, action_marks, label uses
//     (settings) and the state on its tracker (upstream).
//   - board_events (tenant/seq, 12 digits): The event log.
//   - board_outbox (The sender's): Snapshots of declared boards that applications have inserted, until they are applied.
//   - card_outbox (The sender's): Changes of keyed cards that applications have inserted (ADR 50), until they are applied.
//   - event_outbox (The sender's): Events that other programs have inserted (ADR 39), until they are sent. Only on
//     MongoDB.
//   - tenant_heads (tenant): The latest seq, the cursor, the members' usage, and the watches on holes and poison events.
//   - trigger_effects (tenant/seq|trigger): The rows. A launch also holds its run and the replies to it.
//   - run_outputs (Same as the row): The bounded log of the row's runs.
//   - lanes (tenant/bot:id): When a lane's rows are due.
//   - bot_instances (tenant/bot/name): Processes that fetch a bot's launches.
//   - usage (tenant/day): Launches per day, for two days.
//   - bulk_decisions, bulk_rows (tenant/id): Bulk operations and their row lists, for a day.
//   - board_lists (tenant/board:kind:version-digest): The people and labels of declared boards (ADR 55).
//   - hook_states (tenant/hook/…): Sync progress, GitHub's rate limits and recent webhooks.
//   - receipts (tenant/…): Webhook ids and the latest state and feedback of each pull request for 30 days, and
//     idempotency keys for a day. One receipt has the problems that were announced.
//   - audit (tenant/id): The audit log.
//   - pauses (//, /tenant/ or /tenant/bot): Paused launches.
//   - tenants, api_tokens, replicas, fleet (/id): Tenants, hashes of tokens and invitations, heartbeats and fleet
//     metrics.
//   - schema (format): The data format.
package boardmongo
