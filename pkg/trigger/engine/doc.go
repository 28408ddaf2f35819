// Package engine runs triggers. It relays the changes of cards into a tenant's log, matches the
// log's events, writes a row for each match, and executes the rows.
//
// A program that embeds the engine needs only these names:
//   - [New] builds an [Engine] from [Params]: a store, a [trigger.Launcher] and a sealer.
//   - [Engine.Start] and [Engine.Stop] run the engine. Any number of replicas can share a MongoDB.
//   - [ApplyCardChange] applies a change of a card that the program keeps itself. Engine.Board edits the
//     cards that triggerd keeps.
//   - Engine.Events sends custom events.
//
// The stores are in packages boardmongo and boardmem. Package apply loads a triggers.yaml, and package ops
// retries failed rows.
//
// The examples show a first launch, a one-shot label, a failed row with its retry, and a feed.
// This package is meant for import; see docs/embedding.md. The rest of this comment is for contributors.
//
// The engine knows no database, no HTTP and no broker: it works through the ports of
// packages trigger and tracker.
//
// # Terms
//
//   - A row is an effect: the work that follows from one event and one subscription.
//   - A lane is the queue of a bot's rows. Its mark says when the next one is due.
//   - A claim takes rows for the time of a lease. Each write to a row carries the
//     claim's id, its fence, and is rejected if another replica has taken the row.
//   - To settle a row is to store the result of an attempt. A row is parked if it
//     waits for a person then.
//   - To preclaim rows is to insert them as claimed by the worker of the same process.
//   - The worker of a replica has slots, for concurrent attempts (admission.Pool).
//     A bot has slots too, for concurrent runs (trigger.Slots, max_running).
//
// # The row
//
// trigger.Effect is the row. Only pkg/trigger and the stores name its fields as strings, which a test enforces. Other
// code reads a view (trigger/views.go), and writes a Step from a typed constructor. `make docs` lists those steps.
//
// Effect.Job says what a row does:
//
//   - Launch, promotion: Sends a launch, or writes the bot onto the card.
//   - do, then: Applies an action (ADR 25).
//   - Projection: Moves a card's mirror.
//   - Write-back, progress: Writes an event's changes, or a launch's status, to the card's tracker. It also applies
//     commands (ADR 37) (outbound/commands.go).
//   - Look-up: Applies a webhook that needs a call to its tracker, because a handler never makes one. Its event has the
//     seq 0.
//   - Event: Matches a poison event again, or a custom event that waits for its card (ADR 34).
//
// engine/checks.go lists the checks before a launch, in order. They only read. The worker stores the first obstacle, a
// preview runs the list on a row that is not stored, and explain repeats the checks that leave a row pending. A fetch
// with repositories adds one more, in engine/repository.go.
//
// No worker claims a waiting (ADR 27) row. When a row's announce_at comes, the announcer carries out the duties in
// runs/announcer.go: it ends waits and silent runs, inserts missing "then" rows, and appends events about the row.
//
// A deferred launch is a pending row of the next generation, with run.deferral (trigger/deferral.go), so older replicas
// resume it too.
//
// Rounds (ADR 37) are derived from each row's received.
//
// # The tail's review
//
// Some events change rows that already exist. The tail applies these changes before it moves the cursor, so they are
// repeated after a crash (review.go). Apart from comments and finished cards, it reads no rows unless one of the
// tenant's triggers needs that.
//
//   - A trusted person comments: The card's runs get a reply, which may answer a question (ADR 26).
//   - A card leaves, with on_leave: Unsent rows end, and the announcer stops runs.
//   - A card is finished or deleted: The question of a run that has exited is closed (finished.go).
//   - The conditions of "for" stop holding: The waiting row ends.
//   - A pull request has an event, or a run succeeds or fails: A pending or held round ends if it has become needless.
//   - A blocker is finished or removed: The announcer checks the blocked rows.
//
// # The preclaim ring
//
// Under load, most rows are never claimed separately. The tail asks the worker in its own process how much room it has,
// inserts that many rows already claimed, and hands them over. The evaluator calls the tail to match an event again.
// This ring is why the three share a package. A preclaimed row gets no lane mark unless its lease is shorter than a
// minute; the lane sweep marks it if it stays claimed.
//
// # Shortcuts
//
// TestCommandsOfOneChange names the database commands of a lone change. Each shortcut below is a cache: without it, the
// replica reads the same data from the store. ADR 31 says when one is worth having.
//
//   - The relay reads neither the card nor the log (board/insert.go). Condition: it has inserted all earlier pending
//     events itself. The unique index on event ids rejects a second insert.
//   - The tail gets card events from the relay (engine/handover.go). Condition: same process and same primary, within a
//     second.
//   - The tail doesn't read the head (engine/handover.go). Condition: the events follow the cursor that it has written,
//     or that their allocation returned.
//   - A preclaimed row uses the tail's trigger and the card as written (engine/claimview.go). Condition: they are at
//     most viewMaxAge old, like the reads that the rows of any claim share.
//   - A one-shot label skips the search for competing rows (engine/claimview.go). Condition: its batch has no other row
//     of the event that wants a label.
//   - The tail doesn't read the board to learn whether a move finishes a card (engine/finished.go). Condition: it has
//     read the board within a minute. A reply checks again.
//   - A move to the bottom of another column reads no neighbors (board/place.go). Condition: the position follows the
//     clock and this replica's latest position in the column.
//
// On MongoDB, one command reads a batch's triggers, projections, connections and likely bots, and one reads a moved
// card with its board (boardmongo/combined.go). An event's writer has priority (ADR 3) in matching it
// (engine/writerturn.go). Both use optional interfaces of the store, which a wrapper that embeds trigger.Store hides.
//
// # Custom and wrapped stores
//
// New logs a warning for each missing optional interface that a feature or a guard needs. Some guards need more of the
// store than the fields of an Evaluator or an EffectWorker declare. At its first use, each looks for a trigger.Store
// behind its ports, and keeps it. If there is none, it logs which guards are off (engine/capabilities.go).
//
// # Payloads
//
// The webhook handler puts a connection's payload into the request's context (tracker.WithWebhook), and a look-up row
// stores and restores it. The board adds it to each pending event, and the relay moves it to the event's data. A card
// with 1 MiB of pending payloads is relayed before its next change. Effect.EventFor withholds a payload whose text
// nobody has approved.
//
// # Crash recovery
//
//   - A crash after the card's write leaves a pending event. Sweeper relays it within 8 seconds, or later
//     on a slow database.
//   - A crash after allocating a seq leaves a hole as well. The event gets a new number, and the tail closes the hole.
//   - A crash after the event's insert leaves the event in the log and on its card. Sweeper removes it from the card.
//   - A crash after inserting some rows leaves an unmoved cursor. The batch is repeated, and finds those rows.
//   - A crash after a claim or a request leaves a claimed row. After the lease, another worker retries under the same
//     idempotency key. For an unsafe bot that may have the request, the row goes to reconcile.
//   - A crash after consuming a label leaves the plan on the row, the use on the card. The next attempt launches.
//   - A crash after an action's write leaves its mark on the card. The next attempt finds the mark, and only ends the
//     row.
//   - A crash after a run's report leaves a step without its "then" row. The announcer inserts the row.
//   - A crash after a settle leaves possibly an unmarked lane. The lane sweep marks it within 5 seconds.
//
// When the response to a write is lost, triggerd reads to find out whether it was applied. A conditional write that
// matches nothing is repeated, or its document is read again: if that has not changed, it is an error (rows/update.go).
//
// # Internal packages
//
// This package has the tail, the worker and a launch. The other subjects are in internal/:
//
//   - actions: do, then and promotions, with the checks that only a do needs. engine/actions.go connects it.
//   - digests: The cards of a digest at the time of its launch.
//   - outsiders: Whether an outsider's event or text holds a row; approvals of a card's text.
//   - projections: The rows that move and create mirrors.
//   - writeback: Which events are written to a tracker, and the rows that call one.
//   - rows: Creating, writing and waking rows; lanes, pauses and causes.
//   - gate: Whether a lane may claim: pauses, limits, tokens and back-off.
//   - batchsize, turnwait: Where a batch of the tail ends, and the wait for another replica's batch.
//   - wakeups, pollpace: Which tenants the tail drains next, and how often the tail and the worker poll.
//   - meter: The count of members' runs, and their monthly limit.
//   - backlog: How many bulk actions may begin while their writes wait.
//   - keyed: The changes of an application's cards.
//   - admission: How many rows of a lane may begin: slots, the queue and circuit breakers. No I/O.
//   - waiting: Waits, the end of pauses, schedules and the lane sweep.
//   - links: Pull requests on cards, and custom events.
//   - outbox: The loop that reads the event outbox.
//   - rounds: A launch's story and its pull requests' feedback; whether an event starts a round.
//   - runs: Reports, replies, stops, then and the announcer.
package engine
