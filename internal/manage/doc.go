// Package manage saves, checks and undoes configuration, and announces its problems. It also provisions tenants and
// delivers tickets for an application on PostgreSQL.
//
// The room is in layer 9 of docs/dev/architecture.md. Its packages may import the layers up to provider, but not
// pkg/server/apply.
package manage
