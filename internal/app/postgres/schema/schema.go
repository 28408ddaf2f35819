// Package schema has the SQL that an application on PostgreSQL installs. The SQL notes the application's writes, turns
// them into card changes and board changes, and tells the feed's handler what to write.
//
//	a write -> notes -> collect() -> outbox -> triggerd -> ticket -> receive() -> the handler
//	                       |                                            |
//	                       +----------------- copies -------------------+
//
// An ordinary transaction only inserts notes, so it has nothing to wait for. Only collect and receive lock or
// change copies.
package schema

import (
	"embed"
	"strconv"
	"strings"
)

// Version is what triggerd.version() returns once [SQL] has run. Raise it with every change to a released file.
const Version = 2

// The SQLSTATEs of the schema's own errors.
const (
	// CodeWrongIsolation means that collect was not called under READ COMMITTED.
	CodeWrongIsolation = "TD001"
	// CodeSetup means a mistake in how the application installs or calls the schema.
	CodeSetup = "TD002"
)

//go:embed *.sql
var files embed.FS

// parts are the files in the order in which they run. None may contain what a migration tool or its language would
// interpret, such as a question mark or a backslash.
var parts = []string{
	"upgrade_before", "tables", "values", "states", "define", "watched", "watch", "moves", // what the application sets up
	"note", "patches", // the application's transaction
	"changes", "steps", "cards", "boards", "sort", "collect", // from notes to changes
	"outbox", "repair", "tenants", "pending", "receive", "status", "plans", "advice",
	"offers", "tickets", "links", "provision", // the handler and the link
	"upgrade", "grants",
}

// SQL returns the statement that installs or upgrades the schema. It is one statement, so that it applies all or nothing,
// whichever tool runs it.
func SQL() string {
	texts := make([]string, len(parts))
	for i, name := range parts {
		texts[i] = read(name)
	}
	return strings.NewReplacer("@VERSION@", strconv.Itoa(Version), "@FILES@", strings.Join(texts, "\n")).Replace(read("frame"))
}

func read(name string) string {
	text, err := files.ReadFile(name + ".sql")
	if err != nil {
		panic(err) // the file is embedded
	}
	return string(text)
}
