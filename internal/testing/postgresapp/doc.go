// Package postgresapp tests replicas beside an application on a real PostgreSQL: the reader, the waits of timers and
// savings, and the problems. Most tests run in virtual time, which stands still while a query is under way.
package postgresapp
