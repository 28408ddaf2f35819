// Package postgresguide runs an application with the code of the guide for PostgreSQL, beside the built triggerd.
// Only the soak uses it. Its own test runs the guide's examples for Rails, Laravel and Prisma.
package postgresguide
