// Package schema has the SQL that an application on PostgreSQL installs. The SQL notes the application's writes, turns
// them into card changes and board changes, and tells the feed's handler what to write.
//
//	a write -> notes -> collect() -> outbox -> triggerd -> feed -> receive() -> the handler
//	                       |                                          |
//	                       +---------------- copies ------------------+
//
// An ordinary transaction only inserts into notes, so it has nothing to wait for. Only collect and receive lock or
// change copies.
package schema

import (
	_ "embed"
	"fmt"
	"strings"
)

// Version is what triggerd.version() returns once [SQL] has run. Raise it with every change to a released file.
const Version = 1

// The SQLSTATEs of the schema's own errors.
const (
	// CodeWrongIsolation means that collect was not called under READ COMMITTED.
	CodeWrongIsolation = "TD001"
	// CodeSetup means a mistake in how the application installs or calls the schema.
	CodeSetup = "TD002"
)

var (
	//go:embed tables.sql
	tables string
	//go:embed states.sql
	states string
	//go:embed define.sql
	define string
	//go:embed watch.sql
	watch string
	//go:embed note.sql
	note string
	//go:embed changes.sql
	changes string
	//go:embed collect.sql
	collect string
	//go:embed outbox.sql
	outbox string
	//go:embed tenants.sql
	tenants string
	//go:embed pending.sql
	pending string
	//go:embed receive.sql
	receive string
	//go:embed status.sql
	status string
	//go:embed advice.sql
	advice string
	//go:embed grants.sql
	grants string
)

// frame makes one statement of the files, so that they apply all or nothing, whichever tool runs them.
const frame = `-- triggerd's schema for an application on PostgreSQL, version %[1]d.
-- Run it as the owner of the application's tables. Running a later version upgrades the schema, and keeps its data.
do $triggerd$ begin

if current_setting('server_version_num')::integer < 140000 then
  raise 'triggerd: the schema needs PostgreSQL 14 or later' using errcode = '%[2]s';
end if;
if to_regnamespace('triggerd') is null then
  create schema triggerd;
end if;
if to_regprocedure('triggerd.version()') is not null then
  if triggerd.version() > %[1]d then
    raise 'triggerd: the database has version %% of the schema, and this is version %[1]d. Print the schema with a later triggerd',
      triggerd.version() using errcode = '%[2]s';
  end if;
end if;

-- The version is a function, so that a dump without data keeps it.
create or replace function triggerd.version() returns integer language sql stable as 'select %[1]d';

%[3]s
end $triggerd$;
`

// SQL returns the statement that installs or upgrades the schema.
func SQL() string {
	files := []string{tables, states, define, watch, note, changes, collect, outbox, tenants, pending, receive, status, advice, grants}
	return fmt.Sprintf(frame, Version, CodeSetup, strings.Join(files, "\n"))
}
