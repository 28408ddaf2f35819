// Package runs has the commands that list, follow, answer and decide on a bot's work: runs and launches.
package runs
