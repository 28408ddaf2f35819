package appdb

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/triggerd/triggerd/internal/app/postgres/schema"
	"github.com/triggerd/triggerd/internal/model/pgoutbox"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// PostgreSQL's SQLSTATE codes, and classes of them.
const (
	classConnection    = "08"
	classAuthorization = "28"
	classShutdown      = "57P"
	codeReadOnly       = "25006"
	codeNoDatabase     = "3D000"
	codeNoSchema       = "3F000"
	codeNoFunction     = "42883"
	codeNoColumn       = "42703"
	codeNoPrivilege    = "42501"
)

const (
	flag          = "--application-postgres (TRIGGERD_APPLICATION_POSTGRES)"
	installAdvice = "Run the SQL that `triggerd postgres schema` prints, as the owner of the application's tables."
)

// sqlState returns the code of an error that the server has sent, or "".
func sqlState(err error) string {
	if sent, ok := errors.AsType[*pgconn.PgError](err); ok {
		return sent.Code
	}
	return ""
}

func isConnectError(err error) bool {
	_, ok := errors.AsType[*pgconn.ConnectError](err)
	return ok
}

// isUnreachable reports whether a call has failed before the schema's function could respond.
func isUnreachable(err error) bool {
	code := sqlState(err)
	return isConnectError(err) || code == "" || strings.HasPrefix(code, classConnection) || strings.HasPrefix(code, classShutdown)
}

// isBrokenConnection reports whether a connection that had worked has failed. err may be nil.
func isBrokenConnection(err error) bool {
	return err != nil && isUnreachable(err) && !isConnectError(err)
}

// needsNewConnections reports whether a new connection may succeed where one of the pool has failed. A restart or a proxy
// closes the idle connections. After a switchover, they stay open, but lead to a standby. err may be nil.
func needsNewConnections(err error) bool {
	return isBrokenConnection(err) || sqlState(err) == codeReadOnly
}

// explain returns the cause of a call's error, and the next step.
func (db *DB) explain(ctx context.Context, err error) error {
	code := sqlState(err)
	switch {
	case strings.HasPrefix(code, classAuthorization), isConnectError(err) && code == codeNoPrivilege:
		return &pgoutbox.Error{Cause: "it rejects the login: " + db.text(err), Next: "Check the user and the password in " + flag + ", pg_hba.conf, and the role's CONNECT privilege."}
	case code == codeNoDatabase:
		return &pgoutbox.Error{Cause: db.text(err), Next: "Check the database's name in " + flag + "."}
	case errors.Is(err, context.DeadlineExceeded), pgconn.Timeout(err):
		return &pgoutbox.Error{Cause: "it doesn't respond in time", Next: "Check the database's load and locks, and the host and the port in " + flag + "."}
	case isUnreachable(err):
		return &pgoutbox.Error{Cause: "it can't be reached: " + db.text(err), Next: "Check that the database runs, and the host, the port and sslmode in " + flag + "."}
	case code == codeReadOnly:
		return &pgoutbox.Error{Cause: "it is read-only: " + db.text(err), Next: "After a switchover, triggerd continues once the address leads to the new primary. Otherwise, put the primary's address into " + flag + "."}
	case code == codeNoSchema:
		return &pgoutbox.Error{Cause: "the database has no schema triggerd", Next: installAdvice}
	case code == codeNoPrivilege:
		grant := fmt.Sprintf("select triggerd.grant_reader('%s')", strings.ReplaceAll(db.role, "'", "''"))
		return &pgoutbox.Error{Cause: "the role " + db.role + " lacks a grant: " + db.text(err), Next: "As the owner of the application's tables, run `" + grant + "`."}
	case code == codeNoFunction, code == codeNoColumn:
		if versions, err := send(ctx, db, callTimeout, pgx.RowTo[int], selectVersion, nil); err == nil && versions[0] != schema.Version {
			return checkVersion(versions[0])
		}
		return &pgoutbox.Error{Cause: "the schema triggerd is incomplete: " + db.text(err), Next: installAdvice}
	}
	return &pgoutbox.Error{Cause: "a call has failed: " + db.text(err), Next: "PostgreSQL's log has the details."}
}

// text returns the message of the server, or else of the driver, on one line and without the password.
func (db *DB) text(err error) string {
	text := err.Error()
	if sent, ok := errors.AsType[*pgconn.PgError](err); ok {
		text = sent.Message
	} else if isConnectError(err) { // the driver has a line for each address and TLS mode
		text = strings.TrimSpace(text[strings.LastIndexByte(text, '\n')+1:])
	}
	if db.password != "" {
		text = strings.ReplaceAll(text, db.password, redact.Mask)
	}
	return tracker.ClipWithin(redact.OneLine(redact.URI(text, db.url)), textMaxBytes)
}

// checkVersion returns an error unless the database's schema has this program's version.
func checkVersion(version int) error {
	cause := fmt.Sprintf("the schema triggerd has version %d, and this program needs version %d", version, schema.Version)
	switch {
	case version > schema.Version:
		return &pgoutbox.Error{Cause: cause, Next: "The schema is newer: upgrade triggerd."}
	case version < schema.Version:
		return &pgoutbox.Error{Cause: cause, Next: installAdvice}
	}
	return nil
}
