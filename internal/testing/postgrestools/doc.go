// Package postgrestools runs the printed schema for PostgreSQL, and the guide's queries and watches, through the tools with
// which applications migrate. It has only a test of the soak.
package postgrestools
