// Package resource has the commands that are the same for boards, bots, connections, triggers and projections.
package resource
