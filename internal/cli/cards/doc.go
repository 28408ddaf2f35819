// Package cards has the commands for cards and what happens to them: cards, events and browse.
package cards
