// Package serve has the commands that run a server: serve and demo.
package serve
