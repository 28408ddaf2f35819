// Package app is how an application's changes arrive: the readers of MongoDB's outboxes and of PostgreSQL, the SQL
// schema, and package keyed, which applies each change.
//
// The room is in layer 6 of docs/dev/architecture.md. Its packages may import engine and the layers below it.
package app
