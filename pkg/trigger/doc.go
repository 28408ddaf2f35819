// Package trigger is the contract between the engine, the stores and the bots.
//
// A program that embeds the engine needs only these names:
//   - [Tenant], [Bot] with [BotSpec], and [Subscription] with [SubscriptionSpec] and [EventFilter]
//     are its configuration. It saves them in a [Table] of the [Store]. A subscription is a trigger.
//   - [Launcher] is its own kind of bot, which gets a [LaunchRequest], and returns [Launched] or a
//     [LaunchError]. [LaunchBody] is the JSON in the request.
//   - [Effect] is a stored launch, also called a row. [Settle] is the result of an attempt, and a [Decision]
//     retries or discards a failed row.
//   - [Sealer] encrypts secrets. Package seal implements it.
//
// Package engine has runnable examples.
//
// # The other names
//
// The other names are for the engine and for stores. To keep the data elsewhere, implement Store, and
// let package storetest check it.
//
// The package has the stored types (Event, Effect, Subscription, Bot, …), the interfaces
// that a store and a launcher implement (Store, Launcher), and the rules that all
// stores share (Settle.Step, Decision.Step, Effect.Fate, …). The rules are pure
// functions. Nothing here runs by itself. Only Decide does I/O: it repeats a decision
// until no other write comes between its read and its write.
//
// Package match decides which events fire a subscription. Package ops has what
// operators do: replay, discard, pause, explain.
//
// Comments cite guarantees by number and name, such as (W7, one-shot labels).
// docs/guarantees.md has them all.
//
// This package is meant for import; see docs/embedding.md.
package trigger
