// Package boardmongo is the store on MongoDB 6.0 or newer.
//
// A program that embeds the engine needs only these names:
//   - [Connect] opens a [Store] for engine.New. [Params] has a connection string, or the program's own client.
//   - [Store.SchemaApply] creates the indexes. Call it at each start, and [Store.Close] at the end.
//   - [InsertBoardChange], [InsertCardChange] and [InsertEvent] send a board's change, a card's change or a custom
//     event in the program's own transaction. Pass them [Store.Database].
//
// The other methods of [Store] serve the engine.
//
// The store needs neither transactions nor change streams. Reads and writes use majority concern, and every
// command has a timeout. If the answer to a write is lost, a read finds out whether it was applied.
//
// This package is meant for import; see docs/embedding.md. The collections are listed in docs/dev/replica.md.
package boardmongo
