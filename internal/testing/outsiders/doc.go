// Package outsiders tests the guarantee W15 for all trackers, on a running server.
package outsiders
