// Package engine runs triggers. It relays the changes of cards into a tenant's log, matches the
// log's events, writes a row for each match, and executes the rows. New wires the parts on a
// store; Start and Stop run them.
//
// It knows no database, no HTTP and no broker: it works through the ports of
// packages trigger and tracker.
//
// Terms:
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
// This package is meant for import; see docs/embedding.md.
package engine
