// Package store has what both stores and their readers share: optional ports, formats, archives, sealed secrets, and
// views of stored data, such as a card's history and a member's view. The stores are pkg/boardmongo and
// pkg/boardmem.
//
// The room is in layer 4 of docs/dev/architecture.md. Its packages may import pkg/trigger and the layers below it.
package store
