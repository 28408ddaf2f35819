// Package bots has the commands that manage a bot or act as one, and init, which sets up a clone for a bot.
package bots
