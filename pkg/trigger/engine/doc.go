// Package engine runs triggers. It relays the changes of cards into a tenant's log, matches the
// log's events, writes a row for each match, and executes the rows.
//
// A program that embeds the engine needs only these names:
//   - [New] builds an [Engine] from [Params]: a store, a [trigger.Launcher] and a sealer.
//   - [Engine.Start] and [Engine.Stop] run the engine. Any number of replicas can share a MongoDB.
//   - [ApplyBoardChange] and [ApplyCardChange] apply a change of a board or a card that the program keeps itself.
//   - Engine.Board edits the cards that triggerd keeps, with Edit, Comment and Delete. See [Board].
//   - Engine.Events.Send sends a custom event. See [Events] and [SendParams].
//   - Engine.Runs takes a bot's Report, a person's Answer, and the request to Stop a run. See [Runs].
//
// The stores are in packages boardmongo and boardmem. Package apply loads a triggers.yaml, and package ops
// retries failed rows.
//
// The examples show a first launch, a one-shot label, a failed row with its retry, and a feed.
// This package is meant for import; see docs/embedding.md. The notes for contributors are in docs/dev/engine.md.
package engine
