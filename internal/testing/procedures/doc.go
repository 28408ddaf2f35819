// Package procedures follows the manual's steps for backups, restores, upgrades and rollbacks with the built binary,
// beside an application that keeps writing.
package procedures
