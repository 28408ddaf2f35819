// Package postgresphp runs a small PHP application that follows the guide for PostgreSQL, beside the built triggerd. The
// application uses PDO, writes in autocommit, and asks for lastInsertId(). The package has only a test of the soak.
package postgresphp
