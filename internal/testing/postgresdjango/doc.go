// Package postgresdjango runs a small Django application that follows the guide for PostgreSQL, beside the built triggerd.
// It has only a test of the soak.
package postgresdjango
