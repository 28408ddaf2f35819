// Package connections has the commands that connect trackers: github, connect and connections.
package connections
