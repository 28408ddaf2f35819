// Package application tests triggerd beside an application that keeps its own cards: changes come in, and the feed
// returns the results (docs/your-application.md).
package application
